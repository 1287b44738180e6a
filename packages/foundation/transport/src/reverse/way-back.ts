import { LinkKind } from "../gen/link.ts";
import { unusedMs } from "../link/outgoing.ts";
import { linkFrame } from "../wire/link-frame.ts";
import type { CarriedConnections, Dialed } from "./carried.ts";
import type { Ways } from "./direction.ts";

/** How long an unused link stays open for a peer that cannot dial this node. No call waits longer by default. */
const keptMs = 600_000;

/** The side of a dialed link that lets its peer send back over it. */
export class WayBack {
  readonly #ways: Ways;
  readonly #carried: CarriedConnections;
  /** Undefined unless the link is up, and its peer can reverse connections. */
  #dialed: Dialed | undefined;
  /** When the peer last sent anything over a reversed connection, even a heartbeat. */
  #carriedAt = Number.NEGATIVE_INFINITY;
  #hasCarried = false;
  #hasAsked = false;

  constructor(ways: Ways, carried: CarriedConnections) {
    this.#ways = ways;
    this.#carried = carried;
  }

  /** Whether the peer may send at any time. */
  get isExpected(): boolean {
    return this.#dialed !== undefined && (this.#ways.back !== "dialed" || this.#hasCarried);
  }

  /** Whether the link must stay open, because the peer may have no other way to this node. */
  isNeeded(now: number, usedAt: number): boolean {
    if (now - this.#carriedAt < unusedMs) return true;
    const { back } = this.#ways;
    const mayBeOnlyWay = back === "reversed" || (back === "unknown" && this.#dialed !== undefined);
    return mayBeOnlyWay && now - Math.max(usedAt, this.#carriedAt) < keptMs;
  }

  /** The idle time that lengthens the link's pauses. It stops growing while the peer can only wait for this link. */
  idleMs(now: number, usedAt: number): number {
    const idleMs = now - Math.max(usedAt, this.#carriedAt);
    return this.#ways.back === "reversed" && idleMs < keptMs ? Math.min(idleMs, 2 * unusedMs) : idleMs;
  }

  open(dialed: Dialed): void {
    this.#dialed = dialed;
  }

  close(): void {
    if (this.#dialed !== undefined) this.#carried.end(this.#dialed.connection);
    this.#dialed = undefined;
    this.#hasAsked = this.#hasCarried = false;
  }

  /** Asks a peer that has never sent anything to connect, which shows whether it needs this link. */
  ask(): void {
    if (this.#ways.back !== "unknown" || this.#hasAsked || this.#dialed === undefined) return;
    this.#hasAsked = true;
    this.#dialed.connection.sendFirst(linkFrame({ kind: LinkKind.OPEN }));
  }

  receive(now: number, header: Buffer, parts: readonly Buffer[]): void {
    if (this.#dialed === undefined) return;
    this.#carriedAt = now;
    this.#hasCarried = true;
    this.#carried.receive(this.#dialed, header, parts);
  }
}
