import type { LinkStatus } from "@coterie/ports";
import type { Timeline } from "../time/timeline.ts";
import { Connection } from "./connection.ts";
import type { Wire } from "./wire.ts";

/** The rates of two lanes add up if they were measured within this time. */
const togetherMs = 500;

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
    const connections = this.#connections;
    const paces = connections.map(({ window }) => window.pace);
    const roundTrips = paces.map((pace) => pace.roundTripMs).filter((ms) => ms !== undefined);
    const roundTripMs =
      roundTrips.length > 0
        ? Math.min(...roundTrips)
        : (connections[0]?.roundTripMs ?? connections[1]?.roundTripMs);
    const rates = Number.isFinite(this.wire.bytesPerMs) ? paces.flatMap((pace) => pace.rate(now) ?? []) : [];
    const since = Math.max(...rates.map(({ at }) => at)) - togetherMs - 2 * (roundTripMs ?? 0);
    const rate = rates.reduce((sum, { at, bytesPerSecond }) => (at < since ? sum : sum + bytesPerSecond), 0);
    return {
      silentMs: now - arrivedAt,
      roundTripMs,
      bytesPerSecond: rates.length > 0 ? rate : undefined,
      queuedBytes: connections.reduce((sum, one) => sum + one.queuedBytes, 0),
      deliveredBytes: connections.reduce((sum, one) => sum + one.deliveredBytes, 0),
      receivedBytes: arrivedBytes,
      isOpening: this.lanes.control?.isOpening ?? false,
    };
  }
}
