import { BusyError, Waiting, withoutContext } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { insist, SessionRequests } from "@coterie/service-kit/internal";
import type { Grant } from "../core/locks.ts";
import type { Result } from "../core/machine.ts";
import type { Claims } from "../core/sessions.ts";
import { DeniedError, FullError, LockBusyError, LockLostError, LockTimeoutError } from "../errors.ts";
import type { CoordinationLog, LockOptions, Sessions } from "../options.ts";

/** A lock that this node holds. */
export interface HeldLock {
  readonly request: number;
  readonly name: string;
  readonly token: number;
  readonly lost: AbortController;
}

interface Timeouts {
  /** For one command. */
  readonly timeoutMs: number;
  /** The default wait for a lock. */
  readonly lockTimeoutMs: number;
}

interface LockRequest {
  readonly name: string;
  readonly mayWait: boolean;
  /** Whether the caller waits longer than for one command. Such a request outlasts an overload. */
  readonly isPatient: boolean;
  readonly places: number;
  readonly delayMs: number;
  /** The node that held the lock when it was requested. */
  holder: string | undefined;
}

/**
 * This node's requests for locks. Each request is sent to the group once per session. The next renewal makes up for lost
 * messages: it tells the group which requests this node still needs, and returns the locks that the node holds.
 */
export class Locker {
  readonly #log: CoordinationLog;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #lockTimeoutMs: number;
  readonly #sessions: Sessions;
  readonly #requests: SessionRequests<LockRequest>;
  readonly #tokens: Waiting<number>;
  readonly #held: Map<number, HeldLock> = new Map();
  /** For each lock: how many requests of this node wait, and when one was last granted. */
  readonly #lines: Map<string, { size: number; grantedAt: number }> = new Map();
  /** When any request of this node was last granted. */
  #grantedAt = Number.NEGATIVE_INFINITY;
  #last = 0;
  /** Why no more locks will be granted. */
  #failure: Error | undefined;

  constructor(
    log: CoordinationLog,
    clock: Clock,
    { timeoutMs, lockTimeoutMs }: Timeouts,
    sessions: Sessions,
  ) {
    this.#log = log;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#lockTimeoutMs = lockTimeoutMs;
    this.#sessions = sessions;
    this.#tokens = new Waiting(clock);
    this.#requests = new SessionRequests(
      () => sessions.session,
      (session, number, request) => this.#send(session, number, request),
    );
  }

  /** A new number for a lock request or a cache request. */
  newNumber(): number {
    return ++this.#last;
  }

  /** Waits for a lock. Throws `LockBusyError`, `LockTimeoutError`, `FullError` or the signal's reason. */
  async acquire(name: string, options: LockOptions): Promise<HeldLock> {
    const { signal, timeoutMs = this.#lockTimeoutMs, holders = 1, delayMs = 0 } = options;
    signal?.throwIfAborted();
    if (this.#failure) throw this.#failure;
    const number = this.newNumber();
    const mayWait = timeoutMs > 0;
    const places = Math.min(holders, Number.MAX_SAFE_INTEGER);
    const isPatient = options.timeoutMs === undefined || timeoutMs > this.#timeoutMs;
    const request: LockRequest = { name, mayWait, isPatient, places, delayMs, holder: undefined };
    const timedOut = (): Error => new LockTimeoutError(name, limitMs, request.holder);
    const limitMs = mayWait ? timeoutMs : this.#timeoutMs;
    const wait = (ms: number): Promise<number> => this.#tokens.wait(number, { signal }, ms, { timedOut });
    const line = this.#lines.get(name) ?? { size: 0, grantedAt: Number.NEGATIVE_INFINITY };
    this.#lines.set(name, line);
    line.size++;
    // In a burst, the default timeout starts again whenever one of this node's requests ahead of this request is granted.
    const waitOn = (error: unknown): Promise<number> => {
      const grantedAt = request.holder === undefined ? this.#grantedAt : line.grantedAt;
      const leftMs = grantedAt + limitMs - this.#clock.now();
      if (!(error instanceof LockTimeoutError && leftMs > 0)) throw error;
      return wait(leftMs).catch(waitOn);
    };
    const granted = options.timeoutMs === undefined ? wait(limitMs).catch(waitOn) : wait(limitMs);
    this.#requests.add(number, request);
    try {
      const held = { request: number, name, token: await granted, lost: new AbortController() };
      line.grantedAt = this.#grantedAt = this.#clock.now();
      // If the lease has expired since the lock was granted, another node has the lock or will soon get it.
      if (!this.#sessions.isAlive) throw new LockLostError(name, held.token);
      this.#held.set(number, held);
      return held;
    } catch (error) {
      // A refused request has left nothing to release.
      if (error instanceof BusyError) this.#requests.delete(number);
      else void this.release(number);
      throw error;
    } finally {
      if (--line.size === 0) this.#lines.delete(name);
    }
  }

  async #send(session: number, number: number, request: LockRequest): Promise<void> {
    // The lock was lost with an earlier session, and its work is being stopped.
    if (this.#held.has(number)) return;
    const { name, mayWait, places, delayMs } = request;
    const command = {
      type: "acquire",
      session,
      request: number,
      name,
      mayWait,
      places,
      delayMs,
      isOneOfMany: true,
    } as const;
    const wait = { timeoutMs: this.#timeoutMs, endsAtSilence: true };
    const propose = (longer: object): Promise<Result> => this.#log.propose(command, { ...wait, ...longer });
    const result = await (request.isPatient ? insist(propose) : propose({})).catch((error: Error) => {
      if (!request.isPatient && isOverload(error)) this.#tokens.refuse(number, error);
      // A gateway would refuse the request again.
      if (error.name === "AccessDeniedError") this.#tokens.refuse(number, error);
      throw error;
    });
    // The request is sent again after the next renewal.
    if (isFull(result) && mayWait) throw new FullError("this node has too many requests for locks");
    // The answer may arrive after the session has ended.
    if ("token" in result) this.onGrant({ session, request: number, token: result.token });
    else if ("heldBy" in result) {
      request.holder = result.heldBy;
      if (!mayWait) this.#tokens.refuse(number, new LockBusyError(name, result.heldBy));
    } else if ("refused" in result && result.refused === "session") this.#sessions.end(session);
    else if ("refused" in result && result.refused === "denied")
      this.#tokens.refuse(number, new DeniedError(result.right, result.path));
    else this.#tokens.refuse(number, new FullError("this node has too many requests for locks"));
  }

  /** Must be called when the group has granted a lock to any node. */
  onGrant({ session, request, token }: Grant): void {
    if (session === this.#sessions.session) this.#onToken(request, token);
  }

  #onToken(number: number, token: number): void {
    // A token is useless if the lease may have expired. The next renewal returns the token again.
    if (this.#sessions.isAlive) this.#tokens.answer(number, token);
  }

  /** The requests that this node still needs, and the highest request number so far. */
  get current(): { readonly live: Iterable<number>; readonly upTo: number } {
    return { live: this.#requests.numbers, upTo: this.#last };
  }

  /** Whether this node holds a lock with a `delayMs`. */
  get holdsWithDelay(): boolean {
    return [...this.#held.keys()].some((number) => (this.#requests.get(number)?.delayMs ?? 0) > 0);
  }

  onRenewed(claims: Claims): void {
    for (const [number, token] of claims) if (token > 0) this.#onToken(number, token);
    this.#requests.repeat();
  }

  onLapsed(): void {
    for (const { name, token, lost } of this.#held.values())
      withoutContext(() => lost.abort(new LockLostError(name, token)));
  }

  /** Ends a request, and releases the lock if it is held. Never throws: if the command is lost, the next renewal repeats it. */
  async release(number: number): Promise<void> {
    this.#requests.delete(number);
    this.#held.delete(number);
    const { session } = this.#sessions;
    if (session === undefined) return;
    const release = { type: "release", session, request: number } as const;
    await this.#log.propose(release, { timeoutMs: this.#timeoutMs, endsAtSilence: true }).catch(() => {});
  }

  /** Ends all waits, and aborts all work that needs a lock. */
  stop(error: Error): void {
    this.#failure = error;
    this.#tokens.refuseAll(() => error);
    for (const { lost } of this.#held.values()) withoutContext(() => lost.abort(error));
  }
}

function isFull(result: object): boolean {
  return "refused" in result && result.refused === "full";
}

/** The general code comes from a gateway that has no room for more requests. Those wait for their turn. */
function isOverload(error: Error): boolean {
  return error instanceof BusyError && !error.mayCommit && error.code !== "COTERIE_BUSY";
}
