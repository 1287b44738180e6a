import type { FollowedMember } from "@coterie/log-engine";
import {
  BusyError,
  Events,
  errorText,
  type Host,
  isError,
  StoppedError,
  TimeoutError,
} from "@coterie/node-kit";
import { callHandler, hookOf } from "@coterie/node-kit/internal";
import type { Clock, NodeId, Wait } from "@coterie/ports";
import { ChangeWaiter, type SessionDemand, SessionKeeper, waitForGroup } from "@coterie/service-kit/internal";
import { coordinationFloor, type Listener } from "../core/machine.ts";
import type { LocksPage, SessionsPage } from "../core/overview.ts";
import type { Renewal } from "../core/sessions.ts";
import { FullError, LockLostError } from "../errors.ts";
import type { Files, ListOptions } from "../files.ts";
import {
  type CoordinationLog,
  checkLock,
  checkOptionNames,
  type LockOptions,
  type Sessions,
  type Times,
} from "../options.ts";
import { anySignal } from "./any-signal.ts";
import { passBarrier } from "./barrier.ts";
import { Caches } from "./caches.ts";
import type { LongPoll } from "./clients/long-poll.ts";
import type { Observer } from "./clients/topics.ts";
import { FileTree } from "./files.ts";
import { type HeldLock, Locker } from "./locker.ts";
import { type Names, ServiceNames } from "./names.ts";
import { Overview, type SessionsOptions } from "./overview.ts";
import { FileRights, type Rights } from "./rights.ts";

/** The lock that protects the work. */
export interface Holding {
  readonly name: string;
  /**
   * The fencing token. Pass it to the resources that the work changes. It rises whenever a free lock is granted, so the holders
   * of a semaphore or a shared lock may have the same token.
   */
  readonly token: number;
  /**
   * Aborted with a `LockLostError` before another node can get the lock, according to this node's clock. A suspended process
   * notices the loss only when it resumes. The token protects resources in this case.
   */
  readonly signal: AbortSignal;
}

/** Work that only one process does at a time. */
export type Work<Result> = (holding: Holding) => Result | Promise<Result>;

export interface CoordinationEvents {
  /** The group has ended this node's session and removed its ephemeral files. The next session is being opened. */
  expired: { readonly session: number };
}

/** One node's access to the coordination service. */
export interface Coordination extends AsyncDisposable {
  /** A replicated tree of small files. */
  readonly files: Files;
  /** Service discovery. */
  readonly names: Names;
  /** Access rights to files, if the group has rights enabled. */
  readonly rights: Rights;
  /** The replicated log, for its status and metrics. */
  readonly log: CoordinationLog;
  /**
   * Waits for the lock, does the work, and resolves with its result. Locks are granted first come, first served. Throws
   * `LockBusyError`, `LockTimeoutError`, `LockLostError`, `FullError`, `BusyError`, the signal's reason, or the work's error.
   */
  withLock<Result>(name: string, work: Work<Result>, options?: LockOptions): Promise<Result>;
  /**
   * Waits without limit until this node is the leader, and does the work. If the node loses the leadership, it waits to become
   * the leader again and restarts the work. Resolves once the work has finished while this node was the leader. If the
   * call has a signal, or the leadership was lost, an error of the work is also printed as a warning.
   */
  lead<Result>(name: string, work: Work<Result>, options?: Pick<Wait, "signal">): Promise<Result>;
  /** Lists the locks that are held or not free yet, in pages of at most 1,000. */
  locks(options?: ListOptions): Promise<LocksPage>;
  /** Lists the sessions of all nodes, oldest first, in pages of at most 1,000. */
  sessions(options?: SessionsOptions): Promise<SessionsPage>;
  /**
   * Ends a session. Its node aborts the work of its locks first. If the node does not respond, the session ends with its lease.
   * Resolves once the locks are released and the ephemeral files are removed; with false if there was no such session. Throws
   * `OptionError`, `TimeoutError`, and the log's errors.
   */
  endSession(id: number, wait?: Wait): Promise<boolean>;
  /** Waits until `count` nodes have called `barrier` with this name. Each name can be used only once. */
  barrier(name: string, count: number, wait?: Wait): Promise<void>;
  /** Returns a function that removes the listener. */
  on<Name extends keyof CoordinationEvents>(
    name: Name,
    listener: (event: CoordinationEvents[Name]) => void,
  ): () => void;
}

/** How the session of a gateway's client differs from a node's: it exists only while something needs it. */
export interface ClientSession extends SessionDemand {
  /** Whether an error of the log is final. */
  isFinal(error: unknown): boolean;
  /** Called when the client will have no more sessions. Its watches need none, so they go on. */
  onFailed(): void;
}

const warningLengthMax = 8_000;

export class CoordinationNode implements Coordination {
  readonly log: CoordinationLog;
  readonly files: FileTree;
  readonly names: ServiceNames;
  readonly rights: FileRights;
  readonly #id: NodeId;
  readonly #host: Host;
  readonly #overview: Overview;
  readonly #clock: Clock;
  readonly #sessions: Sessions;
  readonly #locker: Locker;
  readonly #caches: Caches;
  readonly #longPoll: LongPoll;
  readonly #events: Events<CoordinationEvents> = new Events<CoordinationEvents>({ expired: true });
  readonly #works: Set<Promise<unknown>> = new Set();
  readonly #followers: FollowedMember<unknown>["followers"] | undefined;
  readonly #observers: Set<Observer> = new Set();
  #closing: Promise<void> | undefined;
  /** How long aborted work may still take. */
  #worksUntil = Number.POSITIVE_INFINITY;

  /** `followers` serves nodes without a vote. */
  constructor(
    host: Host,
    log: CoordinationLog,
    longPoll: LongPoll,
    options: Times,
    followers?: FollowedMember<unknown>["followers"],
    client?: ClientSession,
  ) {
    this.#followers = followers;
    this.#longPoll = longPoll;
    if (longPoll.observer) this.#observers.add(longPoll.observer);
    const { clock } = host;
    const { timeoutMs, leaseMs, clockDriftMax } = options;
    this.log = log;
    this.#id = host.id;
    this.#host = host;
    this.#overview = new Overview(log, clock, timeoutMs);
    this.#clock = clock;
    this.#sessions = new SessionKeeper({
      log,
      clock,
      leaseMs,
      clockDriftMax,
      commands: {
        open: () => ({ type: "open", client: host.id, ttlMs: leaseMs, version: coordinationFloor }),
        opened: (result) => ("session" in result ? result.session : new FullError("no more sessions")),
        renew: (session) => ({ type: "keep-alive", session, ...this.#renewal() }),
        renewed: (result) => ("claims" in result ? result.claims : undefined),
        close: (session) => ({ type: "close", session }),
      },
      events: {
        extended: (claims = []) => {
          this.#locker.onRenewed(claims);
          this.#caches.onRenewed();
        },
        lapsed: () => this.#locker.onLapsed(),
        ended: (session) => {
          // A revoked session keeps its locks until this node confirms that it has aborted their work.
          log.propose({ type: "close", session }, { timeoutMs }).catch(() => {});
          this.names.onExpired();
          this.#events.emit("expired", { session });
        },
        failed: (error) => {
          this.#locker.stop(error);
          if (client) return client.onFailed();
          this.#longPoll.stop(error);
          for (const observer of this.#observers) observer.stopped?.(error);
        },
      },
      isFinal: client?.isFinal ?? isFinal,
      repeatsLostRenewals: true,
      onDemand: client && {
        isNeeded: () => this.#works.size > 0 || this.#caches.seen !== undefined || client.isNeeded(),
        hold: client.hold,
      },
    });
    this.#locker = new Locker(log, clock, options, this.#sessions);
    const caches = new Caches(log, timeoutMs, this.#sessions, () => this.#locker.newNumber());
    this.#caches = caches;
    if (!client) this.#sessions.start();
    this.files = new FileTree({ log, sessions: this.#sessions, clock, timeoutMs, longPoll, caches });
    this.names = new ServiceNames(host.id, this.files);
    this.rights = new FileRights(log, this.files);
  }

  get session(): number | undefined {
    return this.#sessions.session;
  }

  /** Called by the state machine of this node as it applies the log. */
  readonly listener: Listener = {
    granted: (grant) => {
      this.#locker.onGrant(grant);
      for (const observer of this.#observers) observer.granted?.(grant);
    },
    changed: (revision) => {
      this.#caches.revision = revision;
    },
    awaited: (session) => {
      this.#caches.onAwaited(session);
      for (const observer of this.#observers) observer.awaited?.(session);
    },
    revoked: (session) => {
      // The group refuses the renewal, which ends the session on this node.
      if (session === this.session) this.#sessions.renewNow();
      for (const observer of this.#observers) observer.revoked?.(session);
    },
    applied: (state) => {
      for (const observer of this.#observers) observer.applied?.(state);
    },
  };

  /** Calls the observer until the signal is aborted. */
  observe(observer: Observer, signal: AbortSignal): void {
    this.#observers.add(observer);
    signal.addEventListener("abort", () => this.#observers.delete(observer));
  }

  #renewal(): Renewal {
    const { live, upTo } = this.#locker.current;
    const { seen } = this.#caches;
    return { live: [...live, ...this.#caches.live], upTo, ...(seen !== undefined && { seen }) };
  }

  withLock<Result>(name: string, work: Work<Result>, options: LockOptions = {}): Promise<Result> {
    const done = this.#withLock(name, work, options);
    this.#works.add(done);
    const forget = (): void => void this.#works.delete(done);
    done.then(forget, forget);
    return done;
  }

  async #withLock<Result>(name: string, work: Work<Result>, options: LockOptions): Promise<Result> {
    checkLock(name, work, options);
    if (this.#closing) throw closedError();
    this.#sessions.start();
    const held = await this.#locker.acquire(name, options);
    try {
      return await this.#perform(held, work, options.signal);
    } finally {
      const released = this.#locker.release(held.request);
      // Without a majority, the release takes long. A caller that has lost the lock should not wait for the release.
      if (!held.lost.signal.aborted) await released;
    }
  }

  async #perform<Result>(
    { name, token, lost }: HeldLock,
    work: Work<Result>,
    signal: AbortSignal | undefined,
  ): Promise<Result> {
    using stop = signal && anySignal(lost.signal, signal);
    const isLost = (): boolean => lost.signal.reason instanceof LockLostError || !this.#sessions.isAlive;
    try {
      const run = (): unknown => work({ name, token, signal: (stop ?? lost).signal });
      const { watch } = hookOf(this.#host);
      const result = (await (watch ? watch({ kind: "lock", name }, run) : run())) as Result;
      if (!isLost()) return result;
    } catch (cause) {
      if (!isLost() || cause === lost.signal.reason) throw cause;
      throw new LockLostError(name, token, { cause });
    }
    throw new LockLostError(name, token);
  }

  async lead<Result>(name: string, work: Work<Result>, options: Pick<Wait, "signal"> = {}): Promise<Result> {
    checkOptionNames("lead", options);
    const { signal } = options;
    checkLock(name, work, {});
    const lead = (own: Work<unknown>): Promise<unknown> => this.#lead(name, own, signal);
    const { reloader } = hookOf(this.#host);
    return (
      reloader && !signal?.aborted ? reloader.lead(name, work, lead, signal) : lead(work)
    ) as Promise<Result>;
  }

  async #lead(name: string, work: Work<unknown>, signal: AbortSignal | undefined): Promise<unknown> {
    const watched: Work<unknown> = async (holding) => {
      try {
        return await callHandler(this.#host, { describe: () => ({ kind: "lead", name }) }, () =>
          work(holding),
        );
      } catch (error) {
        // `lead` itself drops the error after a lost leadership. A caller that passes a signal often drops all errors.
        const mayBeDropped = signal !== undefined || holding.signal.aborted || !this.#sessions.isAlive;
        if (mayBeDropped && !isAbortOf(holding.signal, error))
          this.#host.warn(
            `The work of lead(${JSON.stringify(name)}) has failed: ${errorText(error, "stack").slice(0, warningLengthMax)}`,
          );
        throw error;
      }
    };
    for (;;) {
      try {
        return await this.withLock(name, watched, { signal, timeoutMs: Number.POSITIVE_INFINITY });
      } catch (error) {
        if (!(error instanceof LockLostError)) throw error;
        signal?.throwIfAborted();
      }
    }
  }

  locks(options: ListOptions = {}): Promise<LocksPage> {
    return this.#overview.locks(options);
  }

  sessions(options: SessionsOptions = {}): Promise<SessionsPage> {
    return this.#overview.sessions(options);
  }

  endSession(id: number, wait: Wait = {}): Promise<boolean> {
    return this.#overview.endSession(id, wait);
  }

  async barrier(name: string, count: number, wait: Wait = {}): Promise<void> {
    checkOptionNames("barrier", wait);
    const { signal, timeoutMs } = wait;
    const late = new AbortController();
    const timedOut = (): void =>
      late.abort(
        new TimeoutError(`Fewer than ${count} nodes have reached the barrier ${name} in time.`, {
          mayCommit: false,
        }),
      );
    const cancel =
      timeoutMs === undefined ? undefined : this.#clock.wake(this.#clock.now() + timeoutMs, timedOut);
    try {
      using stop = anySignal(signal, late.signal);
      await passBarrier(this.files, this.#id, name, count, stop.signal);
    } finally {
      cancel?.();
    }
  }

  on<Name extends keyof CoordinationEvents>(
    name: Name,
    listener: (event: CoordinationEvents[Name]) => void,
  ): () => void {
    return this.#events.on(name, listener);
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** The first half of closing: grants no more locks, aborts the work that holds some, and waits for it. */
  async finishWork(wait: Wait): Promise<void> {
    this.#locker.stop(closedError());
    if (this.#works.size > 0) await this.#worksEnded(wait);
  }

  async #worksEnded({ signal, timeoutMs = Number.POSITIVE_INFINITY }: Wait): Promise<void> {
    this.#worksUntil = Math.min(this.#worksUntil, this.#sessions.until);
    const ended = new ChangeWaiter(this.#clock);
    void Promise.allSettled(this.#works).then(() => ended.onChange());
    await ended.next([signal], Math.min(this.#worksUntil, this.#clock.now() + timeoutMs));
  }

  /** Aborts work that needs a lock, and waits until the work or the lease ends. Until then, no other node gets the locks. */
  async #close(): Promise<void> {
    this.#sessions.stop(closedError());
    this.#longPoll.stop(closedError());
    await this.#worksEnded({});
    // Closing the session would skip the delay of a lock whose work still runs. The session expires instead.
    if (!this.#locker.holdsWithDelay)
      await waitForGroup(this.#host, this.log, this.#sessions.closesWithinMs, () => this.#sessions.close());
    await this.#followers?.drain?.();
    this.#followers?.[Symbol.dispose]();
    await this.log[Symbol.asyncDispose]();
  }
}

const closedError = (): Error => new StoppedError("The coordination service was closed on this node.");

/** Whether a log error is final. Other errors are temporary: there is no majority, or the member is busy. */
function isFinal(error: unknown): boolean {
  if (error instanceof StoppedError) return true;
  const { mayCommit } = error as { mayCommit?: boolean };
  return !(error instanceof TimeoutError || error instanceof BusyError || mayCommit === true);
}

/** Whether the work has only stopped as its signal told it to. */
function isAbortOf({ aborted, reason }: AbortSignal, error: unknown): boolean {
  return (
    aborted &&
    (error === reason || (isError(error) && (error.cause === reason || error.name === "AbortError")))
  );
}
