import { createServer, type Server, type Socket } from "node:net";
import { availableParallelism } from "node:os";
import { sleep } from "@coterie/node-kit";
import type { Cancel, Channel, Clock, NodeId, Receiver } from "@coterie/ports";
import type { Frame } from "../gen/mpi.ts";
import { BusyPolling } from "./busy-polling.ts";
import { greetingBytes, type Place, readFrom } from "./incoming.ts";
import { Outgoing } from "./outgoing.ts";
import { remainderPath } from "./remainder.ts";
import { SharedMemory } from "./shared-memory.ts";

/** How long to wait before reporting a closed socket. If a process has failed, the launcher gets its exit code first. */
const graceMs = 250;
/** How often to check for unsent frames when closing, if they cannot be written to a file. */
const flushEveryMs = 10;

const farewell: Frame = { number: 0, arrived: 0, taken: 0, kind: { $case: "farewell", value: true } };

export interface LocalTransportOptions {
  readonly nodes: readonly NodeId[];
  readonly rank: number;
  readonly clock: Clock;
}

/**
 * The transport between processes on one machine: sockets for frames, shared memory for long payloads. It is reliable and
 * ordered. Each process connects to every other process to read its frames.
 */
export class LocalTransport implements Channel<Frame>, AsyncDisposable {
  readonly name = "mpi";
  readonly #options: LocalTransportOptions;
  #memory: SharedMemory | undefined;
  readonly #outgoing: Map<NodeId, Outgoing> = new Map();
  readonly #server: Server;
  readonly #sockets: Set<Socket> = new Set();
  readonly #polling: BusyPolling;
  #receiver: Receiver<Frame> = () => {};
  #path = "";
  /** The processes that have neither connected nor ended. */
  readonly #absent: Set<NodeId> = new Set();
  readonly #allPresent: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly #timers: Cancel[] = [];
  #isClosed = false;

  constructor(options: LocalTransportOptions) {
    const { nodes, clock } = options;
    this.#options = options;
    this.#polling = new BusyPolling(clock, nodes.length <= availableParallelism());
    this.#server = createServer((socket) => this.#greet(socket));
  }

  /**
   * Listens at a new path, in a folder that only this user can access. Resolves with the address that the other processes need to
   * connect.
   */
  async listen(path: string): Promise<string> {
    const { nodes, rank } = this.#options;
    const memory = SharedMemory.create(`coterie-mpi-${process.pid}`);
    this.#memory = memory;
    this.#path = path;
    for (const [reader, id] of nodes.entries())
      if (reader !== rank) this.#outgoing.set(id, new Outgoing(reader, memory));
    for (const id of this.#outgoing.keys()) this.#absent.add(id);
    await new Promise<void>((resolve, reject) => {
      this.#server.once("error", reject);
      this.#server.listen(path, resolve);
    });
    return JSON.stringify({ socket: path, memory: memory?.path } satisfies Place);
  }

  /**
   * `addresses`: the addresses of all processes, in the order of their ranks; empty for a process that has ended. Resolves when
   * all other processes have connected or ended. From then on, frames leave without a turn of this process's event loop.
   */
  connect(addresses: readonly string[]): Promise<void> {
    const { nodes, rank } = this.#options;
    for (const [other, address] of addresses.entries()) {
      const id = nodes[other]!;
      const outgoing = this.#outgoing.get(id);
      if (outgoing === undefined) continue;
      if (address === "") this.#onEnded(id);
      else
        this.#keep(
          readFrom(JSON.parse(address) as Place, {
            reader: rank,
            arrived: (frame) => this.#receiver(id, frame),
            active: () => this.#polling.arrived(),
            emptied: () => outgoing.emptied(),
            released: (slots) => outgoing.release(slots),
            ended: () => this.#onEnded(id),
          }),
        );
    }
    return this.#absent.size === 0 ? Promise.resolve() : this.#allPresent.promise;
  }

  /** A process that exits without disposing of its communicator sends no farewell of its own. */
  #onEnded(id: NodeId): void {
    if (this.#isClosed) return;
    const { clock } = this.#options;
    this.#outgoing.get(id)!.leave();
    this.#markPresent(id);
    this.#timers.push(clock.wake(clock.now() + graceMs, () => this.#receiver(id, farewell)));
  }

  #markPresent(id: NodeId): void {
    this.#absent.delete(id);
    if (this.#absent.size === 0) this.#allPresent.resolve();
  }

  /** Called when a process has connected to read frames. */
  #greet(socket: Socket): void {
    this.#keep(socket);
    socket.once("data", (greeting: Buffer) => {
      const id = this.#options.nodes[greeting.readUInt16LE(0)]!;
      const outgoing = this.#outgoing.get(id)!;
      outgoing.join(socket, greeting[greetingBytes - 1] === 1);
      socket.on("close", () => outgoing.leave());
      this.#markPresent(id);
    });
  }

  #keep(socket: Socket): void {
    this.#sockets.add(socket);
    // The process has ended, and the socket closes next.
    socket.on("error", () => {});
    socket.on("close", () => this.#sockets.delete(socket));
  }

  send(to: NodeId, message: Frame): boolean {
    this.#polling.sent();
    return this.#outgoing.get(to)?.send(message) ?? false;
  }

  receive(receiver: Receiver<Frame>): void {
    this.#receiver = receiver;
  }

  async drained(): Promise<void> {}

  /** Stops receiving. Frames in the queue are still sent. */
  [Symbol.dispose](): void {
    this.#receiver = () => {};
  }

  /** Leaves the unsent frames in files for their readers. Synchronous, so that it also works while the process exits. */
  handOver(): void {
    for (const [reader, id] of this.#options.nodes.entries())
      this.#outgoing.get(id)?.handOver(remainderPath(this.#path, reader));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { clock } = this.#options;
    this[Symbol.dispose]();
    this.#polling[Symbol.dispose]();
    this.handOver();
    while (![...this.#outgoing.values()].every(({ isFlushed }) => isFlushed))
      await sleep(clock, flushEveryMs);
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const cancel of this.#timers) cancel();
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
    this.#memory?.[Symbol.dispose]();
  }
}
