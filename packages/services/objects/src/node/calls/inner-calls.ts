// A method that runs again gets the first results of its calls to other objects, and does not repeat their effects. That is right
// only if it also repeats the calls that followed, because one of them may have undone an effect. So a run is _behind_ while it owes
// a call that an earlier run has made, and neither it nor its calls may change anything then.

import { endsWithin } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import type { Effect, InnerFields, Request } from "../../core/calls/messages.ts";
import { errorOf, isFailure, type Outcome } from "../../core/calls/outcome.ts";
import { calleesMax, type EarlierRuns, type Path } from "../../core/calls/recent-ids.ts";
import { fingerprint } from "../../core/fingerprint.ts";
import { OutcomeUnknownError } from "../../errors.ts";
import type { Origin } from "./caller.ts";

/** A call must begin within this share of the time that its method has left. The method then still gets the result. */
const startShare = 0.9;
/** How long a method that has failed waits for the outcomes of the calls that it withdraws. */
const withdrawMs = 1_000;
/** An object stores the latest effects of a run. The calls that undo others come last. */
const effectsMax = 1_000;

interface OpenCall {
  readonly withdraw: () => void;
  /** Resolves when the call has ended. */
  readonly ended: Promise<void>;
}

/** A single effect has undone nothing. But if it came from a later try of a call, the first try must not repeat it. */
const isHarmless = (effects: readonly string[]): boolean =>
  effects.length === 1 && !/\.(?!1$)\d+$/.test(effects[0]!);

export function otherPath({ type, name, method }: Request): Error {
  return new OutcomeUnknownError(
    `The call of ${method} on ${type}/${name} was stopped, because a method that runs again has not repeated a call of its earlier run, which may have undone another. Read the objects to see what has taken effect, and make a new call with a new id. If the arguments of an inner call differ in each run, give that call an id.`,
  );
}

/** The calls that one run of a method makes to other objects. */
export class InnerCalls implements Origin {
  readonly chain: readonly string[];
  /** The calls that have returned a result. */
  returned = 0;
  hasSucceeded = false;
  /** Whether the method of a call has failed. */
  hasFailure = false;
  readonly #clock: Clock;
  readonly #request: Request | undefined;
  readonly #deadline: number;
  /** The same in all runs of the outer call. Undefined in an alarm, whose runs are independent. */
  readonly #origin: string | undefined;
  readonly #earlier: EarlierRuns;
  readonly #counts: Map<string, number> = new Map();
  /** How often this run has made each call, by its key. */
  readonly #made: Map<string, number> = new Map();
  readonly #effects: Set<string> = new Set();
  readonly #callees: Set<string> = new Set();
  readonly #owed: Set<string>;
  readonly #open: Set<OpenCall> = new Set();
  #hasUnknown = false;
  #wasRefused = false;

  constructor(
    clock: Clock,
    object: string,
    request: Request | undefined,
    deadline: number,
    earlier: EarlierRuns = { count: 0, effects: [] },
  ) {
    this.chain = [...(request?.chain ?? []), object];
    this.#clock = clock;
    this.#request = request;
    this.#deadline = deadline;
    this.#origin =
      request?.id === undefined
        ? request && `${request.session}.${request.number}`
        : fingerprint(`${object}\0${request.id}`);
    this.#earlier = isHarmless(earlier.effects) ? { ...earlier, effects: [] } : earlier;
    this.#owed = new Set(this.#earlier.effects);
  }

  get areOpen(): boolean {
    return this.#open.size > 0;
  }

  /** Whether a call may still take effect. */
  get mayCommit(): boolean {
    return this.#hasUnknown || this.areOpen;
  }

  get startBy(): number {
    const now = this.#clock.now();
    return now + (this.#deadline - now) * startShare;
  }

  /** How many runs of the outer call have ended before this one. */
  get run(): number {
    return this.#earlier.count;
  }

  get hasEffect(): boolean {
    return this.#effects.size > 0;
  }

  /** What this run's object stores with the call's id, if the call is an inner call too. */
  get path(): Path {
    const via = this.#request?.via;
    return { via, callees: via && this.hasEffect ? [...this.#callees] : undefined };
  }

  /** What the next run of the outer call must repeat. */
  get effects(): string[] {
    return [...new Set([...this.#earlier.effects, ...this.#effects, ...this.#owed])].slice(-effectsMax);
  }

  get owesCalls(): boolean {
    return this.#owed.size > 0;
  }

  /** Whether the method may rely on an effect that an earlier run has undone. */
  get isBehind(): boolean {
    return this.#wasRefused || (this.hasEffect && this.owesCalls);
  }

  /** Whether the run has left the path of an earlier run for good. */
  get wasRefused(): boolean {
    return this.#wasRefused;
  }

  idOf(call: string): string | undefined {
    if (this.#origin === undefined) return undefined;
    const hash = fingerprint(call);
    const count = (this.#counts.get(hash) ?? 0) + 1;
    this.#counts.set(hash, count);
    return `${this.#origin}.${hash}.${count}`;
  }

  #keyOf(object: string, id: string): string {
    const prefix = `${this.#origin}.`;
    return id.startsWith(prefix) ? id.slice(prefix.length) : fingerprint(`${object}\0${id}`);
  }

  begin(object: string, id: string): InnerFields | undefined {
    const origin = this.#origin;
    if (origin === undefined) return undefined;
    const key = this.#keyOf(object, id);
    const count = (this.#made.get(key) ?? 0) + 1;
    this.#made.set(key, count);
    this.#owed.delete(key);
    const via = [...(this.#request?.via ?? []), `${origin}.${key}`];
    return { origin, via, failureId: `!${fingerprint(`${origin}\0${key}\0${count}`)}.${this.run}` };
  }

  /** A run that is stopped after its first new change could not undo that change, so it is stopped before. */
  get mayChange(): boolean {
    return !(this.#request?.isBehind || this.#wasRefused || this.owesCalls);
  }

  onOutcome(object: string, id: string, outcome: Outcome, effect: Effect, wasBehind: boolean): void {
    if (isFailure(outcome)) {
      this.hasFailure = true;
      this.#wasRefused ||= wasBehind && errorOf(outcome) instanceof OutcomeUnknownError;
    }
    if (effect.hasEffect) this.#effects.add(this.#keyOf(object, id));
    if (effect.hasEffect && this.#callees.size < calleesMax) this.#callees.add(object);
    for (const key of effect.next ?? []) if (!this.#made.has(key)) this.#owed.add(key);
  }

  onCall(result: Promise<unknown>, withdraw: () => void): void {
    const settle = async (): Promise<void> => {
      try {
        await result;
        this.returned++;
      } catch (error) {
        if ((error as { mayCommit?: boolean } | undefined)?.mayCommit !== false) this.#hasUnknown = true;
      }
      this.#open.delete(call);
    };
    const call = { withdraw, ended: settle() };
    this.#open.add(call);
  }

  /** Ends the open calls without effect, as far as that is still possible. */
  async withdraw(stopped: AbortSignal): Promise<void> {
    const open = [...this.#open];
    for (const { withdraw } of open) withdraw();
    const ended = Promise.all(open.map(({ ended }) => ended));
    await endsWithin(this.#clock, ended, { signal: stopped, timeoutMs: withdrawMs });
  }
}
