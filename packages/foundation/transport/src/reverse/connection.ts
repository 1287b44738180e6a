import type { NodeId } from "@coterie/ports";
import { LinkKind } from "../gen/link.ts";
import type { Connection, ConnectionUser, Sockets } from "../sockets.ts";
import { linkFrame, readLinkFrame } from "../wire/link-frame.ts";
import { reversedHeader } from "../wire/reversed.ts";
import type { Carrier, Carriers } from "./carriers.ts";

export interface ReversedParts {
  readonly peer: NodeId;
  readonly lane: "control" | "bulk";
  readonly number: number;
  readonly sockets: Sockets;
  readonly carriers: Carriers;
}

/** Acts as a link's DEALER, but sends through the ROUTER, over the connection that the peer has made on the same lane. */
export class ReversedConnection implements Connection {
  readonly ended: Promise<void> = Promise.resolve();
  sending = false;
  readonly #parts: ReversedParts;
  readonly #user: ConnectionUser;
  readonly #header: Buffer;
  readonly #urgent: Buffer[][] = [];
  #carrier: Carrier | undefined;
  /** The carrier of the other lane over which the peer was asked for this one. */
  #asked: Carrier | undefined;
  #arrivedBytes = 0;
  #closed = false;

  constructor(parts: ReversedParts, user: ConnectionUser) {
    this.#parts = parts;
    this.#user = user;
    this.#header = reversedHeader(parts.number);
  }

  sendFirst(message: Buffer | Buffer[]): void {
    this.#urgent.push(Array.isArray(message) ? message : [message]);
    this.send();
  }

  send(): void {
    if (!this.sending && !this.#closed) void this.#send();
  }

  listen(): void {
    // The ROUTER is always read.
  }

  close(): void {
    this.#closed = true;
    if (this.#carrier !== undefined) this.#carrier.receiver = undefined;
  }

  /** A ROUTER shows the end of a connection only to a sender, so this sends a bare header. */
  check(): void {
    if (this.#carrier !== undefined && !this.#parts.carriers.isAdmitted(this.#carrier)) this.#user.broken();
    else this.sendFirst([]);
  }

  /** Whether the peer's own data has arrived since the last call. Its replies may wait behind that data. */
  takeArrivals(): boolean {
    const before = this.#arrivedBytes;
    this.#arrivedBytes = this.#carrier?.connection.arrivals?.bytes ?? 0;
    return this.#arrivedBytes > before;
  }

  async #send(): Promise<void> {
    const user = this.#user;
    this.sending = true;
    let isAlive = this.#carrier !== undefined || (await this.#attach());
    while (isAlive && !this.#closed && this.#carrier !== undefined) {
      const urgent = this.#urgent.shift();
      const frame = urgent === undefined ? user.next() : undefined;
      const parts = frame === undefined ? urgent : [frame.bytes, ...frame.lent];
      if (parts === undefined) break;
      isAlive = await this.#write(this.#carrier, this.#header, parts);
      if (frame !== undefined) user[isAlive ? "sent" : "returned"](frame);
    }
    this.sending = false;
    if (this.#closed) return;
    if (isAlive) user.idled();
    else user.broken();
  }

  /** Takes the carrier of the lane, or asks the peer to open one. Resolves with false if the peer has no connection left. */
  async #attach(): Promise<boolean> {
    const { carriers, peer, lane } = this.#parts;
    const carrier = carriers.find(peer, lane);
    if (carrier === undefined) return false;
    const fits = carrier.connection.lane === lane;
    const frame =
      fits || carrier === this.#asked
        ? this.#header
        : linkFrame({ kind: LinkKind.OPEN, bulk: lane === "bulk" });
    this.#asked = carrier;
    if (!(await this.#write(carrier, frame, []))) return this.#attach();
    if (!fits || this.#closed) return true;
    this.#carrier = carrier;
    carrier.receiver = (header, reply) => {
      const message = header.equals(this.#header) ? readLinkFrame(reply) : undefined;
      if (message !== undefined) this.#user.received(message);
    };
    return true;
  }

  async #write(carrier: Carrier, frame: Buffer, rest: readonly Uint8Array[]): Promise<boolean> {
    const { carriers, sockets } = this.#parts;
    const isSent = carriers.isAdmitted(carrier) && (await sockets.reply(carrier.route, frame, rest));
    if (!isSent) carriers.delete(carrier);
    return isSent;
  }
}
