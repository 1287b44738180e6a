import type { Socket } from "node:net";
import type { Frame } from "../gen/mpi.ts";
import { type Parcel, pack, recordBytes } from "./records.ts";
import { writeRemainder } from "./remainder.ts";
import { type SharedMemory, slotBytes, slotsMax } from "./shared-memory.ts";

/** Bodies up to this length are sent with their frame. */
const shortBytes = 1 << 13;
/** Length of the parts in which a long body is sent if there is no shared memory. */
const partLength = 1 << 16;
/** Emptied slots are reported with the next frame, or on their own at this number. Each report wakes the other process. */
const releaseAfter: number = slotsMax / 2;

/** The queue of frames to one process. */
export class Outgoing {
  readonly #reader: number;
  readonly #memory: SharedMemory | undefined;
  #socket: Socket | undefined;
  #isShared = false;
  readonly #queue: Parcel[] = [];
  /** Number of bytes that were already sent from the first body in the queue. */
  #sent = 0;
  #slot = 0;
  #free: number = slotsMax;
  #hasLeft = false;
  /** Number of the other process's slots that were emptied and not reported yet. */
  #emptied = 0;
  /** The latest writes, which the operating system may not have accepted yet, and their position in the stream. */
  readonly #writes: Buffer[] = [];
  #writesFrom = 0;
  #writesUntil = 0;

  constructor(reader: number, memory: SharedMemory | undefined) {
    this.#reader = reader;
    this.#memory = memory;
  }

  /** Called when the process has connected. `isShared`: whether it can read the shared memory. */
  join(socket: Socket, isShared: boolean): void {
    this.#socket = socket;
    this.#isShared = isShared;
    socket.on("drain", () => this.#proceed());
    this.#proceed();
    this.#reportEmptied();
  }

  /** Whether all frames have left this process. */
  get isFlushed(): boolean {
    return this.#hasLeft || (this.#queue.length === 0 && !this.#socket?.writableLength);
  }

  /** Called when this process has emptied a slot of the other process. */
  emptied(): void {
    this.#emptied++;
    this.#reportEmptied();
  }

  #reportEmptied(): void {
    if (this.#emptied >= releaseAfter && this.#socket && !this.#hasLeft)
      this.#write(this.#socket, undefined, undefined);
  }

  /** Writes the frames that have not left this process to a file, and stops sending. Does nothing if that fails. */
  handOver(path: string): void {
    if (this.isFlushed) return;
    const queued = this.#queue.map((parcel, at) => {
      const sent = at === 0 ? this.#sent : 0;
      const part = parcel.body.length > 0 ? parcel.body.subarray(sent) : undefined;
      return recordBytes(sent === 0 ? parcel : undefined, part, 0);
    });
    if (writeRemainder(path, this.#writesFrom, [...this.#writes, ...queued])) this.leave();
  }

  #write(socket: Socket, frame: Parcel | undefined, part: Uint8Array | number | undefined): void {
    const bytes = recordBytes(frame, part, this.#emptied);
    this.#emptied = 0;
    socket.write(bytes);
    this.#writes.push(bytes);
    this.#writesUntil += bytes.length;
    const accepted = this.#writesUntil - socket.writableLength;
    while (this.#writes.length > 0 && this.#writesFrom + this.#writes[0]!.length <= accepted)
      this.#writesFrom += this.#writes.shift()!.length;
  }

  /** Called when the reader has emptied this number of slots. */
  release(slots: number): void {
    this.#free += slots;
    this.#proceed();
  }

  /** Discards the queue, because the process has ended. */
  leave(): void {
    this.#hasLeft = true;
    this.#queue.length = 0;
    this.#writes.length = 0;
  }

  /** Returns `false` if the process has ended. */
  send(message: Frame): boolean {
    if (this.#hasLeft) return false;
    this.#queue.push(pack(message));
    this.#proceed();
    const last = this.#queue.at(-1);
    // Copies the payload, because the sender may change it after this call.
    if (last && !last.isLent)
      this.#queue[this.#queue.length - 1] = { ...last, body: new Uint8Array(last.body), isLent: true };
    return true;
  }

  #proceed(): void {
    while (this.#socket !== undefined && this.#queue.length > 0 && this.#sendFirst(this.#socket)) {
      this.#queue.shift();
      this.#sent = 0;
    }
  }

  /** Returns `false` if the other process must empty slots first. */
  #sendFirst(socket: Socket): boolean {
    const parcel = this.#queue[0]!;
    const { body } = parcel;
    if (body.length <= shortBytes) {
      this.#write(socket, parcel, body.length > 0 ? body : undefined);
      return true;
    }
    while (this.#sent < body.length) {
      if (this.#isShared ? this.#free === 0 : socket.writableNeedDrain) return false;
      const part = this.#takePart(body);
      this.#write(socket, this.#sent === 0 ? parcel : undefined, part);
      this.#sent += typeof part === "number" ? part : part.length;
    }
    return true;
  }

  /** The next part of a body: its length in shared memory, or the bytes themselves. */
  #takePart(body: Uint8Array): Uint8Array | number {
    const shared = body.subarray(this.#sent, this.#sent + slotBytes);
    this.#isShared &&= this.#memory!.write(this.#reader, this.#slot, shared);
    if (!this.#isShared) return shared.subarray(0, partLength);
    this.#slot = (this.#slot + 1) % slotsMax;
    this.#free--;
    return shared.length;
  }
}
