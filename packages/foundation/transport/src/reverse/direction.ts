import type { NodeId } from "@coterie/ports";
import type { Carrier, Carriers } from "./carriers.ts";

/** How one node reaches another. */
export type Way = "unknown" | "dialed" | "reversed";

/** What the links of a peer have learned about the network between the two nodes. */
export interface Ways {
  /** How this node has last reached the peer. */
  there: Way;
  /** How the peer reaches this node. */
  back: Way;
  /** The refusal that came from the peer's address while the peer itself was connected. */
  refusal: string | undefined;
}

/** How long a first dial may make no progress while a carrier is ready. A handshake adds its round trips. */
const patienceMs = 500;
const handshakeRoundTrips = 4;

/** Decides whether a link's next connection is dialed or reversed. It performs no I/O. */
export class Direction {
  readonly #ways: Ways;
  readonly #carriers: Carriers;
  readonly #carrier: () => Carrier | undefined;
  /** Set by a failure, for the next attempt only. */
  #next: Way | undefined;
  /** The tick of the first failure since the link was up. */
  #failedAt: number | undefined;

  constructor(peer: NodeId, lane: "control" | "bulk", ways: Ways, carriers: Carriers) {
    this.#ways = ways;
    this.#carriers = carriers;
    this.#carrier = () => carriers.find(peer, lane);
  }

  /** Whether the peer is connected, and a failed attempt is no sign that it has ended. */
  get expectsFailure(): boolean {
    return this.#ways.there !== "dialed" && this.#carrier() !== undefined;
  }

  /** An attempt begins. Returns whether it is reversed. */
  begin(): boolean {
    const way = this.#next ?? this.#ways.there;
    this.#next = undefined;
    return way === "reversed" && this.#carrier() !== undefined;
  }

  reverse(): void {
    this.#next = "reversed";
  }

  /** When a dial gives way to a carrier. A peer that has been dialed before gets the full time. */
  stalledAt(progressedAt: number): number {
    const carrier = this.#ways.there === "dialed" ? undefined : this.#carrier();
    if (carrier === undefined) return Number.POSITIVE_INFINITY;
    return Math.max(progressedAt, carrier.readyAt) + patienceMs + handshakeRoundTrips * carrier.roundTripMs;
  }

  /** An attempt has failed. Returns whether a reversed one should follow at once. */
  failed(wasReversed: boolean, begunAt: number, reason: string | undefined): boolean {
    this.#failedAt ??= this.#carriers.now;
    const carrier = this.#carrier();
    if (carrier === undefined) return false;
    // Usually, a peer that has been dialed before has ended or is cut off. Its carrier must outlive the failures.
    const isInDoubt =
      this.#ways.there === "dialed" &&
      (carrier.connection.heardAt <= this.#failedAt || carrier.readyAt > begunAt);
    this.#next = wasReversed || isInDoubt ? "dialed" : "reversed";
    if (this.#next === "reversed" && reason) this.#ways.refusal = reason;
    return this.#next === "reversed";
  }

  /** Whether this refusal of a dial is known to come from another node than the peer. */
  isFromStranger(reason: string | undefined): boolean {
    return this.#ways.there === "reversed" && reason !== undefined && reason === this.#ways.refusal;
  }

  /** A dialed connection works. This node may have dialed a restarted peer before it learned of the restart. */
  dialAnswered(): void {
    if (this.#ways.there === "unknown") this.#ways.there = "dialed";
  }

  succeeded(wasReversed: boolean): void {
    this.#failedAt = undefined;
    this.#ways.there = wasReversed ? "reversed" : "dialed";
  }
}
