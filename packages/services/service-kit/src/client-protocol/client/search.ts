import { Patience, type Random, withoutContext } from "@coterie/node-kit";
import type { Cancel, Clock } from "@coterie/ports";
import type { Line } from "./line.ts";

export interface SearchOwner {
  readonly clock: Clock;
  readonly random: Random;
  /** Whether another attempt may reach another node. */
  readonly hasChoice: boolean;
  /** Whether a call waits. If not, the attempts that have begun continue for the next call, but no others begin. */
  isWanted(): boolean;
  /** Whether the link keeps the process running. */
  isHeld(): boolean;
  /** Connects to a node. The signal closes the line. */
  open(signal: AbortSignal): Promise<Line>;
  onFound(line: Line): void;
  onFailed(error: unknown): void;
}

const backoffMs = { first: 20, max: 1_000 };
/** The time until a further attempt begins. At its start, a client does not know yet how long its link is. */
const staggerMs = { unknown: 500, min: 200, max: 3_000, growth: 2 };
/** TCP, TLS, the upgrade and the greeting. */
const handshakeTrips = 4;
const attemptsMax = 4;
const attemptMs = 5_000;

/**
 * Finds a node that answers. A frozen node accepts connections, and cannot be told from a slow handshake. So further attempts
 * begin while the earlier ones continue, and the first answer wins, as in Happy Eyeballs (RFC 8305).
 */
export class Search {
  readonly #owner: SearchOwner;
  readonly #patience: Patience = new Patience(attemptMs);
  /** Oldest first. */
  #attempts: { readonly since: number; readonly end: AbortController }[] = [];
  /** The attempts since a node last answered a call. */
  #count = 0;
  #staggerMs = 0;
  #cancelNext: Cancel | undefined;

  constructor(owner: SearchOwner) {
    this.#owner = owner;
  }

  /** Whether an attempt is still waiting for its node. */
  get isTrying(): boolean {
    return this.#attempts.length > 0;
  }

  /** Does nothing during a search. `tripMs` is the last known round trip. */
  start(tripMs: number | undefined): void {
    if (this.#cancelNext) return;
    const ms = tripMs === undefined ? staggerMs.unknown : Math.max(staggerMs.min, handshakeTrips * tripMs);
    this.#staggerMs = Math.min(ms, staggerMs.max);
    if (this.#count === 0) withoutContext(() => this.#next());
    else this.#backOff();
  }

  stop(): void {
    if (!this.#cancelNext) return;
    this.#cancelNext();
    this.#cancelNext = undefined;
    for (const { end } of this.#attempts.splice(0)) end.abort();
  }

  /** A greeting is no reason for this, because a node may end each connection at its first call. */
  endBackoff(): void {
    this.#count = 0;
  }

  #backOff(): void {
    const pauseMs = Math.min(backoffMs.max, backoffMs.first * 2 ** (this.#count - 1));
    this.#nextIn(pauseMs * (0.5 + this.#owner.random.float() / 2));
  }

  #nextIn(ms: number): void {
    const { clock } = this.#owner;
    this.#cancelNext?.();
    this.#cancelNext = clock.wake(clock.now() + ms, () => this.#next());
  }

  #next(): void {
    const owner = this.#owner;
    const [oldest, second] = this.#attempts;
    if (!oldest && !owner.isWanted()) return this.stop();
    const ageMs = oldest ? owner.clock.now() - oldest.since : 0;
    // An attempt keeps the process running, so a script needs a moment without any.
    if (ageMs >= this.#patience.ms && !(owner.hasChoice && owner.isWanted() && owner.isHeld())) {
      this.#patience.expired();
      this.stop();
      this.#backOff();
      return owner.onFailed(new Error("a node did not answer"));
    }
    this.#nextIn(owner.hasChoice ? this.#staggerMs : this.#patience.ms - ageMs + 1);
    if (oldest) this.#staggerMs = Math.min(staggerMs.max, staggerMs.growth * this.#staggerMs);
    if (!oldest || (owner.hasChoice && owner.isWanted())) void this.#attempt();
    if (this.#attempts.length <= attemptsMax) return;
    // The oldest attempt continues, in case all handshakes are slow.
    const hasExpired = ageMs >= attemptsMax * this.#patience.ms;
    if (hasExpired) this.#patience.expired();
    const given = hasExpired ? oldest! : second!;
    this.#attempts = this.#attempts.filter((one) => one !== given);
    given.end.abort();
    owner.onFailed(new Error("a node did not answer"));
  }

  async #attempt(): Promise<void> {
    const owner = this.#owner;
    const attempt = { since: owner.clock.now(), end: new AbortController() };
    this.#attempts.push(attempt);
    this.#count++;
    const [outcome] = await Promise.allSettled([owner.open(attempt.end.signal)]);
    if (attempt.end.signal.aborted) return;
    this.#attempts = this.#attempts.filter((one) => one !== attempt);
    if (outcome.status === "rejected") {
      this.#backOff();
      return owner.onFailed(outcome.reason);
    }
    this.#patience.succeeded(owner.clock.now() - attempt.since);
    this.stop();
    owner.onFound(outcome.value);
  }
}
