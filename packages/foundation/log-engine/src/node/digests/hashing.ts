import type { Host } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import type { Replica } from "@coterie/state-machine";
import {
  type DigestRequest,
  type DigestSteps,
  type StateDigest,
  textHash,
} from "@coterie/state-machine/internal";
import { allowanceOf, type Rate } from "../../allowance.ts";
import { type Position, positionOf } from "../../core/log.ts";
import type { Digest } from "../../gen/log.ts";
import type { Applier } from "../applying/applier.ts";

export interface HashingParts {
  readonly host: Pick<Host, "clock" | "random">;
  readonly applier: Pick<Applier, "position" | "isIdle" | "isRestoring">;
  readonly replica: Pick<Replica<never, unknown, never, unknown>, "digest" | "defaultDigest" | "version">;
  /** A hash of the names in the `initial` of a `stateMachine()`. */
  readonly initialFields: number | undefined;
  /** Whether a query might have changed the state unnoticed. */
  readonly followsQuery: () => boolean;
  /** Whether a digest at this moment would be compared or stored. */
  readonly isWanted: () => boolean;
  readonly made: (digest: Digest) => void;
}

/** The first command in each such period of log time is followed by a sample, so all members choose the same command. */
const sampleMs = 2_000;
/** The whole state is hashed once it has not changed for this long. */
const quietMs = 1_000;
/** Each step, of about a millisecond, postpones the next hash of the whole state by this much. */
const restMsPerStep = 200;
const closingStepsMax = 50;
/** The steps that all groups of a host may spend on hashing states again that only queries have touched. */
const againRate: Rate = { perMs: 0.002, savingsMax: 200 };

/** Decides when a member computes the digest of its state. */
export class Hashing {
  readonly #parts: HashingParts;
  #period = -1;
  #sampledAt = Number.NEGATIVE_INFINITY;
  #restsUntil = Number.NEGATIVE_INFINITY;
  #cancel: Cancel | undefined;
  #cancelAgain: Cancel | undefined;
  /** The steps of the last hash of the whole state. */
  #wholeSteps = 1;
  #isHalfDone = false;
  #isStopped = false;

  constructor(parts: HashingParts) {
    this.#parts = parts;
  }

  /** The steps to a digest of the state at the applier's position. They end with undefined if there is none. */
  *steps(request: DigestRequest, isDue = false): Generator<void, Digest | undefined> {
    const { applier, replica, followsQuery } = this.#parts;
    const position = positionOf(applier.position);
    const steps = replica.defaultDigest?.(request);
    const digest = steps ? yield* withoutErrors(steps) : this.#programsDigest(isDue);
    return digest && { ...position, followsQuery: followsQuery(), ...digest };
  }

  #programsDigest(isDue: boolean): StateDigest | undefined {
    const { replica, initialFields } = this.#parts;
    let text: string | undefined;
    try {
      text = replica.digest();
    } catch (error) {
      // A digest need not work on the first states, such as an empty list.
      if (isDue) throw error;
    }
    if (text === undefined) return undefined;
    // Another release may have another digest of a correct state.
    const scheme = `program ${replica.version}`;
    const parts = [{ path: 0, isField: true, hashes: [textHash(text)] }];
    return { scheme, replayScheme: `own ${replica.version} ${initialFields}`, isWhole: true, parts };
  }

  /** Called right after each command. */
  applied({ index, time }: Position): void {
    const period = Math.floor(time / sampleMs);
    if (period === this.#period) return;
    this.#period = period;
    const now = this.#parts.host.clock.now();
    // Log time passes quickly while a member catches up.
    if (now - this.#sampledAt < sampleMs / 4) return;
    this.#sampledAt = now;
    this.now({ sampleAt: index });
  }

  /** Called after every `digestEntries` entries. Throws the errors of a program's own `digest`. */
  due(): void {
    if (this.#parts.isWanted()) this.#step(this.steps({}, true));
  }

  /** Returns false if the digest would take more steps. */
  now(request: DigestRequest, stepsMax: number = Number.POSITIVE_INFINITY): boolean {
    if (!this.#parts.isWanted()) return true;
    const steps = this.steps(request);
    for (let count = 0; count < stepsMax; count++) if (this.#step(steps)) return true;
    return false;
  }

  /** Called when the member closes, between two entries. */
  last(): void {
    if (!this.now({}, closingStepsMax)) this.now({ sampleAt: this.#parts.applier.position.index });
  }

  /** Hashes the whole state once it is quiet. Called after each slice and each restore. */
  soon(): void {
    if (this.#cancel || this.#isStopped) return;
    const { host, applier } = this.#parts;
    this.#hashAt(Math.max(host.clock.now() + quietMs, this.#restsUntil), applier.position, this.steps({}));
  }

  /** Like `soon`, but for a state that should not have changed. That can wait until the host has time for it. */
  again(): void {
    if (this.#cancelAgain || this.#isStopped || (this.#cancel && !this.#isHalfDone)) return;
    const { host } = this.#parts;
    const { clock } = host;
    const allowance = allowanceOf(host, againRate);
    this.#cancelAgain = clock.wake(clock.now() + allowance.reserve(this.#wholeSteps), () => {
      this.#cancelAgain = undefined;
      this.soon();
    });
  }

  /** Called when the state has changed without a command, so that the steps so far are useless. */
  restart(): void {
    if (!this.#isHalfDone) return;
    this.#cancel?.();
    [this.#cancel, this.#isHalfDone] = [undefined, false];
    this.soon();
  }

  #hashAt(at: number, position: Position, steps: Iterator<void, Digest | undefined>, count = 1): void {
    const { applier, isWanted } = this.#parts;
    const { clock } = this.#parts.host;
    this.#cancel = clock.wake(at, () => {
      [this.#cancel, this.#isHalfDone] = [undefined, false];
      if (!applier.isIdle || applier.isRestoring) return;
      if (applier.position !== position) return this.soon();
      if (position.index === 0 || !isWanted()) return;
      this.#restsUntil = Math.max(this.#restsUntil, clock.now()) + restMsPerStep;
      this.#wholeSteps = count;
      if (this.#step(steps)) return;
      this.#hashAt(clock.now() + 1, position, steps, count + 1);
      this.#isHalfDone = true;
    });
  }

  /** Returns whether this was the last step. */
  #step(steps: Iterator<void, Digest | undefined>): boolean {
    const next = steps.next();
    if (next.done && next.value) this.#parts.made(next.value);
    return next.done === true;
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelAgain?.();
    this.#cancel?.();
  }
}

/** A getter in the state may throw, which the next snapshot reports. */
function* withoutErrors(steps: DigestSteps): Generator<void, StateDigest | undefined> {
  try {
    return yield* { [Symbol.iterator]: () => steps };
  } catch {
    return undefined;
  }
}
