import {
  BusyError,
  type LogStatus,
  type OnceOptions,
  OutcomeUnknownError,
  type ProposeOptions,
  type ReadOptions,
  Session,
} from "@coterie/log-engine";
import { Deadline } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import {
  AnswerForgottenError,
  encodePooled,
  SessionExpiredError,
  type Urgency,
} from "@coterie/state-machine";
import type { ErrorClasses } from "../errors.ts";
import type { CallOptions, Link } from "./link.ts";

/** The result of a log's method, with the position of the node that has answered. */
export interface LogReply<Value> {
  readonly value: Value;
  readonly index: number;
  readonly leader: string | null;
}

export interface OpenedSession {
  readonly id: number;
  /** Every command carries them. They are encoded, because a gateway needs them only once for each connection. */
  readonly signatures: Uint8Array;
}

export interface Proposal {
  readonly command: Uint8Array;
  /** The highest index in any reply that the client has got. */
  readonly seen: number;
  readonly once?: OnceOptions | undefined;
  readonly signatures?: Uint8Array;
}

export interface Reading extends Pick<ReadOptions, "consistency" | "maxStalenessMs"> {
  readonly query: unknown;
  readonly seen: number;
}

export interface RemoteLogOptions<Command> {
  /** The name of the service at the gateway. */
  readonly service: string;
  /** The default time limit of a call. */
  readonly timeoutMs: number;
  /** Whether a command may safely be applied twice. It then needs no session, and is sent before all others. For renewals. */
  readonly isRepeatable?: (command: Command) => boolean;
  /** As in the state machine. */
  readonly urgencyOf?: (command: Command) => Urgency | undefined;
  readonly errors?: ErrorClasses;
}

/** The default of the option `sessions.answersMax` of a log. */
const answersMax = 1_024;
const callOptionsFor: Readonly<Record<Urgency, CallOptions>> = {
  first: { isUrgent: true },
  "in-order": { isPatient: true },
};
const pending = { pendingMax: 500_000, pendingBytesMax: 256 * 1024 * 1024 };

/**
 * A replicated log as a client sees it. Commands go through a session of the log, so a command that the link sends again takes
 * effect once. Every call carries the highest index that the client has seen, so no read goes back in time.
 */
export class RemoteLog<Command, Result, Query, Answer> {
  readonly link: Link;
  readonly #options: RemoteLogOptions<Command>;
  #seen = 0;
  #leader: string | null = null;
  #session: Session<Command, Result> | undefined;
  #opening: Promise<void> | undefined;
  /** The number of commands that wait for the session. */
  #waiting = 0;
  /** Has a second session, for commands that overtake those which the first session holds. */
  #bypass: RemoteLog<Command, Result, Query, Answer> | undefined;

  constructor(link: Link, options: RemoteLogOptions<Command>) {
    this.link = link;
    this.#options = options;
  }

  /** The highest index that this client has seen. A service's own methods pass it to `catchUp`. */
  get seen(): number {
    return this.#seen;
  }

  /** Calls a method of this service that returns a `LogReply`. */
  async call<Value>(method: string, argument: unknown, options: CallOptions = {}): Promise<Value> {
    const { service, errors } = this.#options;
    const timeoutMs = options.timeoutMs ?? (options.isPoll ? undefined : this.#options.timeoutMs);
    const all = { ...(errors && { errors }), ...options, timeoutMs };
    const { value, index, leader } = await this.link.call<LogReply<Value>>(
      `${service}.${method}`,
      argument,
      all,
    );
    this.#seen = Math.max(this.#seen, index);
    this.#leader = leader;
    return value;
  }

  /** `isBackground` applies only to a repeatable command. */
  async propose(
    command: Command,
    options: Pick<CallOptions, keyof Wait | "isBackground" | "timeLimit"> = {},
  ): Promise<Result> {
    const { signal, timeoutMs, timeLimit, isBackground = false } = options;
    if (this.#options.isRepeatable?.(command)) {
      const proposal: Proposal = { command: encodePooled(command), seen: this.#seen };
      return this.call("propose", proposal, {
        signal,
        timeoutMs,
        isBackground,
        isChange: true,
        isUrgent: true,
      });
    }
    const urgency = this.#options.urgencyOf?.(command);
    if (urgency === "first" && this.#session && Session.isHolding(this.#session))
      return this.#overtake(command, options);
    const deadline = new Deadline(this.link.clock, { signal, timeoutMs }, this.#options.timeoutMs);
    let hasWaited = false;
    for (let wait: Wait = { signal, timeoutMs: timeoutMs ?? deadline.timeoutMs }; ; wait = deadline.left) {
      const session = this.#session;
      try {
        // The commands that have waited for the session go first.
        if (session && (hasWaited || this.#waiting === 0))
          return await session.propose(command, {
            ...wait,
            timeLimit,
            ...(urgency && callOptionsFor[urgency]),
          });
        hasWaited = true;
        this.#waiting++;
        try {
          await this.#openSession(deadline);
        } finally {
          this.#waiting--;
        }
      } catch (error) {
        if (!isOfSession(error)) throw error;
        if (this.#session === session) this.#session = this.#opening = undefined;
        // Otherwise the session had ended before it got this command, because it was idle for too long.
        if ((error as { readonly mayCommit?: boolean }).mayCommit) throw lostSession();
      }
    }
  }

  async #overtake(command: Command, wait: Wait): Promise<Result> {
    this.#bypass ??= new RemoteLog(this.link, this.#options);
    this.#bypass.#seen = this.#seen;
    const result = await this.#bypass.propose(command, wait);
    this.#seen = Math.max(this.#seen, this.#bypass.#seen);
    return result;
  }

  /** Begins to open the session for a command that is likely to follow, which then needs one round trip less. */
  prepare(): void {
    this.#attempt().catch(() => {});
  }

  #attempt(): Promise<void> {
    this.#opening ??= this.call<OpenedSession>("session", null, { isBackground: true, isUrgent: true }).then(
      (opened) => {
        this.#session = this.#sessionOf(opened);
      },
      (error: unknown) => {
        this.#opening = undefined;
        throw error;
      },
    );
    return this.#opening;
  }

  /** Waits for one attempt, which all callers share. */
  async #openSession(deadline: Deadline): Promise<void> {
    deadline.left.signal?.throwIfAborted();
    const opening = this.#attempt();
    const release = this.link.hold();
    try {
      await deadline.race(opening, "");
    } catch (error) {
      if ((error as Error | undefined)?.name !== "TimeoutError" || deadline.left.signal?.aborted) throw error;
      if (deadline.left.timeoutMs === 0) throw this.link.timedOut(deadline.timeoutMs, false);
    } finally {
      release();
    }
  }

  #sessionOf({ id, signatures }: OpenedSession): Session<Command, Result> {
    return new Session<Command, Result>(id, {
      encode: encodePooled,
      propose: (
        command,
        {
          once,
          signal,
          timeoutMs = 0,
          timeLimit,
          isUrgent = false,
          isPatient = false,
        }: ProposeOptions & CallOptions,
      ) => {
        const proposal: Proposal = { command, seen: this.#seen, once, signatures };
        const options = { signal, timeoutMs, timeLimit, isChange: true, isUrgent, isPatient };
        return this.call<Result>("propose", proposal, options).catch(rethrowWithOutcome);
      },
      // The log ends idle sessions.
      close: async () => {},
      clock: this.link.clock,
      limits: { ...pending, timeoutMs: this.#options.timeoutMs },
      answersMax,
      busy: (what) => new BusyError(what),
      timedOut: (timeoutMs, mayCommit = false) => this.link.timedOut(timeoutMs, mayCommit),
    });
  }

  read(query: Query, { consistency, maxStalenessMs, signal, timeoutMs }: ReadOptions = {}): Promise<Answer> {
    const reading: Reading = { query, seen: this.#seen, consistency, maxStalenessMs };
    // On a node, a stale read with no time answers at once. A client needs a round trip.
    const left = consistency === "stale" && timeoutMs === 0 ? undefined : timeoutMs;
    return this.call("read", reading, { signal, timeoutMs: left });
  }

  async barrier({ signal, timeoutMs }: Wait = {}): Promise<void> {
    await this.call("barrier", null, { signal, timeoutMs });
  }

  status(): LogStatus {
    const index = this.#seen;
    const indexes = { commitIndex: index, appliedIndex: index, lastIndex: index, snapshotIndex: 0 };
    return { id: this.link.id, group: this.#options.service, leader: this.#leader, ...indexes };
  }

  metrics(): Readonly<Record<string, number>> {
    return { applied_index: this.#seen };
  }
}

const isOfSession = (error: unknown): error is Error =>
  error instanceof SessionExpiredError || error instanceof AnswerForgottenError;

/** A refused command had no effect, unless the link has sent it before. The session knows about its own earlier attempts. */
function rethrowWithOutcome(error: unknown): never {
  throw isOfSession(error) && !("mayCommit" in error) ? Object.assign(error, { mayCommit: false }) : error;
}

function lostSession(): Error {
  const message =
    "The client was cut off for so long that the cluster has forgotten whether the command took effect. Retry it only if it is idempotent.";
  return Object.assign(new OutcomeUnknownError(), { message });
}
