import type { LinkStatus } from "@coterie/transport";
import type { Timeline } from "../time/timeline.ts";
import { Connection } from "./connection.ts";
import type { Wire } from "./wire.ts";

/** What one process has for one peer: a connection for each lane that it has used. */
export class Link {
  readonly wire: Wire;
  readonly reverse: Link;
  readonly lanes: { control?: Connection; bulk?: Connection } = {};
  readonly #timeline: Timeline;
  readonly #connections: Connection[] = [];

  constructor(timeline: Timeline, there: Wire, back: Wire, reverse?: Link) {
    this.#timeline = timeline;
    this.wire = there;
    this.reverse = reverse ?? new Link(timeline, back, there, this);
  }

  /** Returns the connection of a lane, for a message. */
  use(lane: keyof Link["lanes"]): Connection {
    this.catchUp();
    let connection = this.lanes[lane];
    if (connection === undefined) {
      connection = new Connection(this.#timeline, this.wire, this.reverse.wire);
      this.lanes[lane] = connection;
      this.#connections.push(connection);
    }
    connection.use();
    return connection;
  }

  /** Call this before a wire or one of the two processes changes. */
  catchUp(): void {
    for (const connection of this.#connections) connection.catchUp();
    for (const connection of this.reverse.#connections) connection.catchUp();
  }

  /** Changes the wire's model or disturbances. When a disturbance ends, new messages may overtake delayed ones. */
  change(act: (wire: Wire) => void): void {
    const { wire } = this;
    const before = wire.factor;
    this.catchUp();
    act(wire);
    wire.factor = 1;
    for (const { factor } of wire.disturbances) wire.factor = Math.max(wire.factor, factor);
    if (wire.factor < before) for (const connection of this.#connections) connection.forgetOrder();
  }

  /** The process has ended, or has removed the peer. */
  reset(): void {
    this.catchUp();
    for (const connection of this.#connections) connection.reset();
    this.reverse.wire.arrivedAt = Number.NEGATIVE_INFINITY;
    this.reverse.wire.arrivedBytes = 0;
  }

  isTransferring(channel: string): boolean {
    const { silentMs, roundTripMs = 0 } = this.status();
    if (silentMs > 3_000 + 2 * roundTripMs) return false;
    return (
      this.#connections.some((one) => one.isSending(channel)) ||
      this.reverse.#connections.some((one) => one.isArriving(channel))
    );
  }

  status(): LinkStatus {
    this.catchUp();
    const { now } = this.#timeline;
    const { arrivedAt, arrivedBytes } = this.reverse.wire;
    let roundTripMs: number | undefined;
    let bytesPerSecond: number | undefined;
    let [queuedBytes, deliveredBytes] = [0, 0];
    for (const connection of this.#connections) {
      const { window } = connection;
      const rate = window.bytesPerSecond(now);
      if (rate !== undefined) bytesPerSecond = (bytesPerSecond ?? 0) + rate;
      roundTripMs ??= window.roundTripMs;
      queuedBytes += connection.queuedBytes;
      deliveredBytes += connection.deliveredBytes;
    }
    return {
      silentMs: now - arrivedAt,
      roundTripMs,
      bytesPerSecond,
      queuedBytes,
      deliveredBytes,
      receivedBytes: arrivedBytes,
      isOpening: this.lanes.control?.isOpening ?? false,
    };
  }
}
