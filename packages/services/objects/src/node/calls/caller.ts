import { BusyError, reserveShare, StoppedError, TimeoutError, Waiting } from "@coterie/node-kit";
import { Sending } from "@coterie/node-kit/rpc";
import type { Cancel } from "@coterie/ports";
import { checkCall } from "../../call-checks.ts";
import type { Effect, InnerFields, Probe, Request, Response } from "../../core/calls/messages.ts";
import { errorOf, isFailure, type Outcome, resultOf, sequenceOf } from "../../core/calls/outcome.ts";
import { demandName } from "../../core/keys.ts";
import { messageBytesMax, waitingLengthMax } from "../../core/limits.ts";
import type { Member } from "../../core/placement.ts";
import { awaitsEnd, isReading } from "../../core/runtime.ts";
import { demandSize, encode } from "../../core/values/json.ts";
import type { CallOptions } from "../../definition.ts";
import { CallCycleError, ObjectVersionError, OutcomeUnknownError, UnknownMethodError } from "../../errors.ts";
import { timeoutMsMax } from "../../options.ts";
import type { Parts } from "../parts.ts";
import type { Registry } from "../placement/registry.ts";
import type { SendOptions } from "../wiring.ts";
import { demandSuccess, unknownType, withdrawn } from "./call-errors.ts";
import { endWithCall, traceCall } from "./call-spans.ts";
import { canStandIn, patienceOf, standInAddress, standInMember } from "./stand-in.ts";

/** The method from which a call is made. */
export interface Origin {
  readonly chain: readonly string[];
  /** Returns an id that is the same if the method runs again and makes the same call. */
  idOf(call: string): string | undefined;
  /** Called for each call with an id. Returns undefined in an alarm. */
  begin(object: string, id: string): InnerFields | undefined;
  /** Whether the method has yet to repeat calls of an earlier run. */
  readonly owesCalls: boolean;
  readonly mayChange: boolean;
  onOutcome(object: string, id: string, outcome: Outcome, effect: Effect, wasBehind: boolean): void;
  /** The time by which a call that is made now must have begun. */
  readonly startBy: number;
  /** Whether the method has returned. A call that it has not awaited then goes on like any other call. */
  readonly hasSucceeded: boolean;
  /** Called for each call that is sent. `withdraw` asks the call's node to end it without effect. */
  onCall(result: Promise<unknown>, withdraw: () => void): void;
}

type Send = (to: string, message: Request | Probe, options?: SendOptions) => void;
type Target = Pick<Member, "id" | "session">;

interface Call
  extends Pick<Request, "number" | "type" | "name" | "method" | "values" | "id" | "ageMs" | "chain"> {
  /** What the request takes from the caller's context. */
  readonly context: Pick<Request, "trace" | "usesReserve">;
  readonly object: string;
  readonly sending: Sending;
  /** The length of the arguments. */
  readonly length: number;
  readonly deadline: number;
  readonly origin: Origin | undefined;
  readonly inner: InnerFields | undefined;
  isBehind: boolean;
  /** From this time on, the process stores the call itself instead of waiting for a worker. Undefined if it cannot. */
  readonly standInAt: number | undefined;
  since: number;
  /** How often the call has begun again, because its `since` was too old. */
  restarts: number;
  startBy: number | undefined;
  version: number;
  /** The node that has the current attempt; undefined between attempts. */
  target: Target | undefined;
  attempt: number;
  tries: number;
  /** Whether an earlier attempt may have had an effect, or may still have one. */
  isRetry: boolean;
  /** When the current attempt was sent. */
  sentAt: number;
  /** The nodes that have failed while they had an attempt. */
  lostWith: readonly Target[];
  /** Whether the latest probe has found that the object belongs on another node. */
  isMisplaced: boolean;
  isWithdrawn: boolean;
  /** When the next probe or attempt is sent. */
  dueAt: number;
}

const probeMs = 500;
const tickMs = 10;
const chainMax = 32;
/** A method that ends its process must not be tried on one node after another. */
const lostAttemptsMax = 3;
const restartsMax = 3;

/** Sends the calls of this node to the nodes of their objects, and retries them until they have an outcome. */
export class Caller {
  readonly #parts: Parts;
  readonly #registry: Registry;
  readonly #send: Send;
  readonly #channel = {
    send: (to: string, request: Request, options?: SendOptions): boolean => {
      this.#send(to, request, options);
      return true;
    },
  };
  readonly #waiting: Waiting<Outcome>;
  readonly #calls: Map<number, Call> = new Map();
  readonly #byAttempt: Map<number, Call> = new Map();
  /** The numbers of the calls that wait for each object, lowest first. */
  readonly #byObject: Map<string, Set<number>> = new Map();
  readonly #failures = {
    timedOut: (number: number, ms: number): Error => this.#timedOut(number, ms),
    aborted: (number: number): void => this.#abandon(this.#calls.get(number)!),
  };
  #numbers = 0;
  #waitingLength = 0;
  #attempts = 0;
  #revision = 0;
  #wakeAt = Number.POSITIVE_INFINITY;
  #cancelWake: Cancel = () => {};

  constructor(parts: Parts, registry: Registry, send: Send) {
    this.#parts = parts;
    this.#registry = registry;
    this.#send = send;
    this.#waiting = new Waiting(parts.host.clock);
  }

  get size(): number {
    return this.#calls.size;
  }

  /** Returns the version of the type. Throws `UnknownMethodError` and `ObjectOptionError`. */
  demandObject(type: string, name: string): number {
    const { types } = this.#parts;
    const known = types.get(type);
    if (known === undefined) throw unknownType(type, types.keys());
    demandName(name);
    return known.version;
  }

  /** The lowest version that may run a call. A type that only other nodes define can be called too. */
  #versionFor(type: string, name: string, method: string): number {
    const { types } = this.#parts;
    if (
      !types.has(type) &&
      (this.#registry.knows(type) || this.#registry.isStale || this.#isForChild(method))
    ) {
      demandName(name);
      return 1;
    }
    const version = this.demandObject(type, name);
    const isRun = this.#registry.placement.isWorkflow(type);
    return isRun && !types.get(type)!.workflow?.starts.includes(method) ? 1 : version;
  }

  /** The caller of `cancel` also cancels the run's children, whose types no running process may know. */
  #isForChild(method: string): boolean {
    return method === "_cancelChild" && this.#parts.options.runs === false;
  }

  async call(
    type: string,
    name: string,
    method: string,
    args: readonly unknown[] = [],
    options: CallOptions = {},
    origin?: Origin,
  ): Promise<unknown> {
    const { host, types, wiring, stopped, counters, options: settings } = this.#parts;
    const version = this.#versionFor(type, name, method);
    checkCall(method, args, options);
    const isWorkflow = types.get(type)?.workflow !== undefined;
    wiring.demand(isWorkflow && isReading(method) ? "read" : "write", type);
    const values = [
      encode(options.caller, "The caller"),
      ...Array.from(args, (arg) => encode(arg, "An argument")),
    ];
    const joined = values.join();
    demandSize(joined, "The list of arguments", messageBytesMax);
    options.signal?.throwIfAborted();
    if (stopped.aborted) throw new StoppedError("The objects of this node were closed.");
    const object = `${type}/${name}`;
    const chain = origin?.chain ?? [];
    if (chain.includes(object) || chain.length >= chainMax)
      throw new CallCycleError(
        `The calls ${[...chain, object].join(" -> ")} form a cycle, or a chain of more than ${chainMax}. Return the value instead, or make the call in background work.`,
      );
    const numbers = this.#byObject.get(object) ?? new Set();
    // A call that waits for a run must leave room for the run's own calls.
    const isCrowded = numbers.size + 2 > settings.queueMax / 2 || this.size + 2 > settings.callsMax / 2;
    if (isCrowded && awaitsEnd(method, values)) values.pop();
    if (numbers.size >= settings.queueMax) throw busy(object, settings.queueMax);
    if (this.#calls.size >= settings.callsMax) throw busy("objects", settings.callsMax);
    if (this.#waitingLength + joined.length > waitingLengthMax)
      throw new BusyError(
        "The arguments of this node's waiting calls are too large together. Wait for some calls, then retry.",
      );
    const timeoutMs = Math.min(options.timeoutMs ?? settings.timeoutMs, timeoutMsMax);
    const number = ++this.#numbers;
    const mayStandIn =
      settings.runs === false && (isWorkflow || this.#isForChild(method)) && canStandIn(method);
    const isRun = isWorkflow || this.#registry.placement.isWorkflow(type);
    const traced = traceCall(type, name, method, options, isRun);
    const id = options.id ?? origin?.idOf(JSON.stringify([object, method, values]));
    const call: Call = {
      number,
      type,
      name,
      method,
      values,
      chain,
      object,
      length: joined.length,
      version,
      id,
      inner: id === undefined ? undefined : origin?.begin(object, id),
      isBehind: false,
      ageMs: options.ageMs,
      context: { trace: traced?.context, usesReserve: reserveShare() > 0 || undefined },
      since: this.#since,
      restarts: 0,
      standInAt: mayStandIn ? host.clock.now() + patienceOf(method, values, timeoutMs) : undefined,
      deadline: host.clock.now() + timeoutMs,
      origin,
      startBy: origin?.startBy,
      target: undefined,
      attempt: 0,
      tries: 0,
      isRetry: false,
      sending: new Sending(),
      sentAt: 0,
      lostWith: [],
      isMisplaced: false,
      isWithdrawn: false,
      dueAt: 0,
    };
    counters.calls++;
    this.#calls.set(number, call);
    this.#waitingLength += call.length;
    this.#byObject.set(object, numbers.add(number));
    const ended = this.#waiting.wait(number, options, timeoutMs, this.#failures);
    if (traced?.span) endWithCall(traced.span, ended);
    origin?.onCall(ended.then(demandSuccess), () => this.#withdraw(call));
    // The calls that the method starts together with this one may be those that it owes.
    if (origin?.owesCalls)
      void Promise.resolve().then(() => this.#calls.has(number) && !call.target && this.#try(call));
    else this.#try(call);
    const outcome = demandSuccess(await ended);
    options.onSequence?.(sequenceOf(outcome));
    return resultOf(outcome);
  }

  get #since(): number {
    return Math.max(this.#parts.store.revision, this.#revision, this.#registry.revision);
  }

  #ownerOf({ type, name, version, standInAt }: Call): Target | undefined {
    const { host, session } = this.#parts;
    if (this.#registry.isStale) return undefined;
    const owner = this.#registry.placement.owner(type, name, version);
    return standInAt === undefined || (owner && host.clock.now() < standInAt)
      ? owner
      : standInMember(session);
  }

  /** In a process that runs no objects, the list of nodes may show only now that a call has the wrong type. */
  #wrongType({ type, method }: Call): Error | undefined {
    const { types, options } = this.#parts;
    const registry = this.#registry;
    if (options.runs !== false || registry.isStale || this.#isForChild(method)) return undefined;
    if (!types.has(type)) return registry.knows(type) ? undefined : unknownType(type, types.keys());
    if (!types.get(type)!.workflow || !registry.placement.isPlainObject(type)) return undefined;
    return new UnknownMethodError(`The type ${type} is not a workflow in the processes that run it.`);
  }

  #try(call: Call): void {
    const { host, session, counters } = this.#parts;
    if (call.isWithdrawn) return this.#refuse(call, withdrawn(call));
    if (call.tries === 0) {
      const error = this.#wrongType(call);
      if (error) return this.#refuse(call, error);
      call.since = this.#since;
      call.isBehind = call.inner !== undefined && !call.origin!.mayChange;
    }
    const { number, since, type, name, method, values, id, ageMs, chain, version } = call;
    const now = host.clock.now();
    call.isMisplaced = false;
    call.sentAt = now;
    call.target = this.#ownerOf(call);
    this.#checkAt(call, now + probeMs);
    if (call.target === undefined) return;
    // A stand-in need not store the outcome of a read, and its token may not allow that.
    const isRetry = call.isRetry && !(call.target.id === standInAddress && isReading(method));
    if (call.tries++ > 0) counters.retries++;
    const attempt = ++this.#attempts;
    call.attempt = attempt;
    this.#byAttempt.set(attempt, call);
    const [floor = number] = this.#byObject.get(call.object)!;
    const [to, timeoutMs] = [call.target.session, Math.ceil(call.deadline - now)];
    call.sending.send<Request>(this.#channel, call.target.id, {
      kind: "call",
      session,
      attempt,
      number,
      floor,
      since,
      to,
      type,
      name,
      version,
      method,
      values,
      id,
      ageMs,
      chain,
      isRetry,
      timeoutMs,
      startMs: call.startBy === undefined ? undefined : Math.floor(call.startBy - now),
      isBehind: call.isBehind || undefined,
      ...call.inner,
      ...call.context,
    });
  }

  #withdraw(call: Call): void {
    if (!this.#calls.has(call.number)) return;
    call.isWithdrawn = true;
    if (call.target) this.#probe(call, call.target);
    else this.#refuse(call, withdrawn(call));
  }

  #probe({ attempt, isWithdrawn }: Call, target: Target): void {
    this.#send(target.id, {
      kind: "probe",
      session: this.#parts.session,
      attempt,
      withdraw: isWithdrawn || undefined,
    });
  }

  /** Ends a call whose caller has stopped waiting. The call of a method must not begin after that. */
  #abandon(call: Call): void {
    this.#end(call.number);
    if (call.origin?.hasSucceeded === false && call.target)
      this.#probe({ ...call, isWithdrawn: true }, call.target);
  }

  #refuse({ number }: Call, error: Error): void {
    this.#end(number);
    this.#waiting.refuse(number, error);
  }

  /** Only the response to the current attempt counts, because an earlier attempt does not know of the later ones. */
  receive(response: Response, from?: string): void {
    const call = this.#byAttempt.get(response.attempt);
    if (call === undefined || response.session !== this.#parts.session) return;
    if (from !== undefined && from !== call.target?.id) return;
    const mayBeLate = response.kind === "rejected" && call.startBy !== undefined && call.origin!.hasSucceeded;
    if (mayBeLate && errorOf(response.outcome) instanceof TimeoutError) {
      call.startBy = undefined;
      this.#giveUpAttempt(call, false);
      return this.#try(call);
    }
    if (response.kind === "done") this.#revision = Math.max(this.#revision, response.revision);
    if (response.kind === "done" && this.#mayRestart(call, response.outcome)) {
      call.since = this.#since;
      call.restarts++;
      this.#giveUpAttempt(call, false);
      return this.#try(call);
    }
    if (response.kind === "done" || (response.kind === "rejected" && !call.isRetry)) {
      if (call.inner && response.kind === "done")
        call.origin!.onOutcome(call.object, call.id!, response.outcome, response, call.isBehind);
      this.#end(call.number);
      this.#waiting.answer(call.number, response.outcome);
      return;
    }
    const cause = response.kind === "rejected" ? errorOf(response.outcome) : undefined;
    if (cause !== undefined && !(cause instanceof BusyError)) {
      const text = `The retry of a call to ${call.object} failed, and an earlier attempt may have taken effect: ${cause.message}`;
      return this.#refuse(call, new OutcomeUnknownError(text, { cause }));
    }
    this.#giveUpAttempt(call, response.kind === "unknown");
    if (response.kind === "redirected" && response.version > call.version) {
      call.version = response.version;
      this.#try(call);
    } else
      this.#checkAt(call, this.#parts.host.clock.now() + Math.min(probeMs, tickMs * 2 ** (call.tries - 1)));
  }

  /**
   * A client does not hear of every revision, so a busy object may take its new call for one that it has forgotten. If no earlier
   * attempt can have had an effect, the call may begin again.
   */
  #mayRestart({ isRetry, since, restarts }: Call, outcome: Outcome): boolean {
    if (isRetry || restarts >= restartsMax || !isFailure(outcome) || since >= this.#since) return false;
    return errorOf(outcome) instanceof OutcomeUnknownError;
  }

  #giveUpAttempt(call: Call, mayCommit: boolean): void {
    this.#byAttempt.delete(call.attempt);
    call.target = undefined;
    call.isRetry ||= mayCommit;
  }

  /** Called when the list of nodes has changed. A node that is still listed finishes or redirects its attempts itself. */
  onPlacement(): void {
    const { host, options, session } = this.#parts;
    const { crashed, placement } = this.#registry;
    const { members } = placement;
    const isListed = ({ id, session }: Target): boolean =>
      id === standInAddress || members.get(id)?.session === session;
    // An overloaded cluster loses many leases at once, and its nodes come back. That says nothing about the call.
    const hasFailed = ({ sentAt }: Call, target: Target): boolean =>
      target.session !== session &&
      (members.has(target.id) ||
        crashed.includes(target.session) ||
        host.clock.now() - sentAt >= options.leaseMs / 2);
    for (const call of this.#calls.values()) {
      const { target } = call;
      if (target && isListed(target)) continue;
      if (target && hasFailed(call, target))
        call.lostWith = [
          ...call.lostWith.filter((other) => other.session !== target.session && !isListed(other)),
          target,
        ];
      this.#giveUpAttempt(call, target !== undefined);
      if (call.lostWith.length < lostAttemptsMax) this.#try(call);
      else this.#giveUpCall(call);
    }
  }

  #giveUpCall(call: Call): void {
    const { counters, warn } = this.#parts;
    const text = `The call of ${call.method} on ${call.object} was given up, because ${lostAttemptsMax} nodes have failed while they had it. Check whether the method crashes or blocks its process.`;
    counters.calls_given_up++;
    warn("lost calls", text);
    this.#refuse(call, new OutcomeUnknownError(text));
  }

  #checkAt(call: Call, at: number): void {
    call.dueAt = at;
    this.#wakeBy(at);
  }

  #wakeBy(at: number): void {
    if (at >= this.#wakeAt) return;
    this.#cancelWake();
    this.#wakeAt = at;
    this.#cancelWake = this.#parts.host.clock.wake(at, () => this.#tick());
  }

  #tick(): void {
    const now = this.#parts.host.clock.now();
    let next = Number.POSITIVE_INFINITY;
    for (const call of this.#calls.values()) {
      if (call.dueAt <= now && call.target) {
        call.dueAt = now + probeMs;
        const { id } = call.target;
        this.#probe(call, call.target);
        // A node that is listed but unreachable keeps the call only while it is the owner. It has until the next probe to
        // tell all nodes that it holds the object.
        const wasMisplaced = call.isMisplaced;
        const owner = this.#ownerOf(call)?.id;
        call.isMisplaced = owner !== id && id !== standInAddress;
        if (call.target && call.isMisplaced && (wasMisplaced || owner === standInAddress))
          this.#giveUpAttempt(call, true);
      }
      if (call.dueAt <= now) this.#try(call);
      next = Math.min(next, call.dueAt);
    }
    this.#wakeAt = Number.POSITIVE_INFINITY;
    this.#wakeBy(Math.max(next, now + tickMs));
  }

  #timedOut(number: number, timeoutMs: number): Error {
    const call = this.#calls.get(number)!;
    const { object, type, name, method, version, target, isRetry } = call;
    this.#abandon(call);
    const mayCommit = (isRetry || target !== undefined) && !call.sending.withdraw();
    if (
      !mayCommit &&
      version > (this.#parts.types.get(type)?.version ?? 1) &&
      !this.#registry.placement.owner(type, name, version)
    )
      return new ObjectVersionError(
        `The state of ${object} has version ${version}, and no running node has that version. Start a node with the newer code.`,
      );
    const hasNoWorker =
      !this.#registry.isStale && this.#registry.placement.newest(type) === 0 && call.standInAt === undefined;
    const hint = hasNoWorker
      ? `No running process defines ${type}. Start one that does.`
      : "Are most voters up?";
    return new TimeoutError(
      `The call of ${method} on ${object} had no result within ${timeoutMs} ms. ${hint}`,
      { mayCommit },
    );
  }

  #end(number: number): void {
    const call = this.#calls.get(number)!;
    const numbers = this.#byObject.get(call.object)!;
    call.sending.withdraw();
    this.#calls.delete(number);
    this.#waitingLength -= call.length;
    this.#byAttempt.delete(call.attempt);
    numbers.delete(number);
    if (numbers.size === 0) this.#byObject.delete(call.object);
  }

  close(cause: unknown): void {
    this.#cancelWake();
    for (const number of [...this.#calls.keys()]) this.#end(number);
    this.#waiting.refuseAll(
      () =>
        new StoppedError("The objects of this node were closed before the call had a result.", {
          mayCommit: true,
          cause,
        }),
    );
  }
}

export function busy(what: string, max: number): BusyError {
  return new BusyError(`${max} calls are already waiting for ${what}. Wait for some of them, then retry.`);
}
