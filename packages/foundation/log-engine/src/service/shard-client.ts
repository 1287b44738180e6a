import { Deadline, type Host, sleep, TimeoutError } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { encodePooled, values } from "@coterie/state-machine";
import {
  checkedVersion,
  type PreparedEntry,
  type ServiceCommand,
  type ServiceMachine,
  type ServiceOutcome,
  type ServiceQuery,
  type ShardAccess,
  sessionLimits,
} from "@coterie/state-machine/internal";
import { BusyError, CommandTooLargeError, MemberRefusedError, MembersBehindError } from "../errors.ts";
import { nothing } from "../follow/serving/serving.ts";
import { ServiceRequest_Kind as Kind } from "../gen/service.ts";
import { Session } from "../node/proposals/session.ts";
import type { Request, Route } from "./route.ts";

/** The time limit of a call that sets none. */
const defaultMs = 10_000;
const pauseMsMax = 256;
const pending = { pendingMax: 65_536, pendingBytesMax: 256 * 1024 * 1024 };
/** A command whose attempt meets silence and then an expired session has an unknown outcome. So an idle session is replaced early. */
const sessionIdleMs = sessionLimits().sessionTimeoutMs / 2;
const body = values<never>();

/** The errors that a caller gets as their own classes, by the ends of their codes. */
const knownErrors: readonly (readonly [string, { readonly prototype: Error }])[] = [
  ["_BUSY", BusyError],
  ["_COMMAND_TOO_LARGE", CommandTooLargeError],
  ["_MEMBERS_BEHIND", MembersBehindError],
];

export interface ShardClientParts extends Pick<ShardAccess, "name" | "preparedHere"> {
  readonly route: Route;
  /** The caller's release knows which version its commands need. */
  readonly machine: Pick<ServiceMachine, "versionOf">;
}

/** Calls one shard. Commands go through a session, so that each takes effect once, however often the route sends it. */
export class ShardClient implements ShardAccess {
  readonly name: string;
  readonly preparedHere: () => Promise<readonly PreparedEntry[]>;
  readonly #host: Host;
  readonly #route: Route;
  readonly #machine: ShardClientParts["machine"];
  #session: Session<ServiceCommand, ServiceOutcome> | undefined;
  /** When the log has last confirmed the session. */
  #confirmedAt = 0;
  #opening: Promise<void> | undefined;

  constructor(host: Host, { name, route, machine, preparedHere }: ShardClientParts) {
    this.name = name;
    this.preparedHere = preparedHere;
    this.#host = host;
    this.#route = route;
    this.#machine = machine;
  }

  async propose(command: ServiceCommand, wait: Wait = {}): Promise<ServiceOutcome> {
    // The caller may change the command while it waits.
    const encoded = encodePooled(command);
    if (command.op !== "apply" && command.op !== "prepare")
      return this.#send({ kind: Kind.COMMAND, body: encoded }, wait);
    const deadline = new Deadline(this.#host.clock, wait, defaultMs);
    const raisesTo = checkedVersion(this.#machine.versionOf?.(command));
    for (let pauseMs = 4; ; pauseMs = Math.min(2 * pauseMs, pauseMsMax)) {
      const outcome = await this.#proposeOnce(encoded, raisesTo, deadline);
      // A transaction must first give up its other shards, or two could wait for each other.
      if (outcome.is !== "blocked" || command.op === "prepare") return outcome;
      if (this.now() + 2 * pauseMs >= deadline.at)
        throw new TimeoutError(
          `The command has waited in vain for an undecided transaction in ${this.name}: ${outcome.reason}`,
        );
      await this.pause(pauseMs, wait.signal);
    }
  }

  async #proposeOnce(
    encoded: Uint8Array,
    raisesTo: number | undefined,
    deadline: Deadline,
  ): Promise<ServiceOutcome> {
    for (;;) {
      if (this.now() - this.#confirmedAt > sessionIdleMs) this.#session = undefined;
      const session = this.#session;
      try {
        if (session === undefined) {
          await this.#awaitSession(deadline);
          continue;
        }
        const outcome = await session.propose(encoded as never, { ...deadline.left, raisesTo });
        this.#confirmedAt = this.now();
        return outcome;
      } catch (error) {
        if (
          !(error instanceof MemberRefusedError) ||
          !/_(SESSION_EXPIRED|ANSWER_FORGOTTEN)$/.test(error.reason)
        )
          throw error;
        if (this.#session === session) this.#session = undefined;
        // Otherwise the session had ended before it got this command.
        if (error.mayCommit) throw error;
      }
    }
  }

  /** All callers share one attempt, and a caller with time left begins the next. */
  async #awaitSession(deadline: Deadline): Promise<void> {
    this.#opening ??= this.#send<number>({ kind: Kind.OPEN_SESSION, body: nothing }, {})
      .then((id) => {
        this.#session = this.#sessionOf(id);
        this.#confirmedAt = this.now();
      })
      .finally(() => (this.#opening = undefined));
    try {
      await deadline.race(this.#opening, "");
    } catch (error) {
      const { signal, timeoutMs } = deadline.left;
      if (signal?.aborted || (error as Error).name !== "TimeoutError") throw error;
      if (timeoutMs === 0) throw this.#route.timedOut("A proposal", deadline.timeoutMs, false);
    }
  }

  #sessionOf(id: number): Session<ServiceCommand, ServiceOutcome> {
    return new Session(id, {
      encode: (encoded) => encoded as never,
      propose: (encoded, options) =>
        this.#send(
          { kind: Kind.COMMAND, body: encoded, once: options.once, commandVersion: options.raisesTo ?? 0 },
          options,
        ),
      // The log ends idle sessions.
      close: async () => {},
      clock: this.#host.clock,
      limits: { ...pending, timeoutMs: defaultMs },
      answersMax: sessionLimits().answersMax,
      busy: (what) => new BusyError(what),
      timedOut: (timeoutMs, mayCommit = false) => this.#route.timedOut("A proposal", timeoutMs, mayCommit),
    });
  }

  async read(query: ServiceQuery, wait: Wait = {}): Promise<unknown> {
    return this.#send(
      { kind: query.op === "events" ? Kind.POLL : Kind.QUERY, body: encodePooled(query) },
      wait,
    );
  }

  #send<Value>(request: Request, wait: Wait): Promise<Value> {
    return this.#route.send(request, wait, wait.timeoutMs ?? defaultMs).then(body.decode, rethrowAsKnown);
  }

  pause(ms: number, signal?: AbortSignal): Promise<void> {
    return sleep(this.#host.clock, ms * this.#host.random.float(), signal);
  }

  now(): number {
    return this.#host.clock.now();
  }
}

function rethrowAsKnown(error: unknown): never {
  if (!(error instanceof MemberRefusedError) || error.mayCommit) throw error;
  const [, Known] = knownErrors.find(([end]) => error.reason.endsWith(end)) ?? [];
  if (Known === undefined) throw error;
  throw Object.assign(Reflect.construct(Known as never, ["", []]) as Error, { message: error.message });
}
