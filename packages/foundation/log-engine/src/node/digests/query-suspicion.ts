import { sleep } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { type DigestPart, differingParts, digestsAgree } from "@coterie/state-machine/internal";
import type { Digest } from "../../gen/log.ts";
import type { OpenedLog } from "../open.ts";
import { trialReplay } from "./trial-replay.ts";

export interface QuerySuspicionParts {
  /** Called when a query has changed these parts of the state. */
  readonly confirmed: (parts: readonly DigestPart[]) => void;
  /** Called when no query is known to have caused the difference. */
  readonly cleared: () => void;
}

/** An `apply` that reads the clock gives another state after this pause. */
const betweenReplaysMs = 1_000;
/** After a test, the next one waits this many times as long as its first replay took. */
const restFactor = 10;

/**
 * Finds out whether an unchecked query has made this member's state differ from another's. It has if a replay of the log gives
 * another state, and a second replay confirms it. The state itself stays as it is meanwhile, because it may be the
 * only one that has the acknowledged results.
 */
export class QuerySuspicion {
  readonly #opened: OpenedLog;
  readonly #parts: QuerySuspicionParts;
  /** The members whose difference from this one is not this member's queries' fault, until they agree with it again. */
  #clearedFor: readonly NodeId[] = [];
  #clearedAt = 0;
  #test: AbortController | undefined;
  #restsUntil = Number.NEGATIVE_INFINITY;

  constructor(opened: OpenedLog, parts: QuerySuspicionParts) {
    this.#opened = opened;
    this.#parts = parts;
  }

  get isCleared(): boolean {
    return this.#clearedFor.length > 0;
  }

  get isTesting(): boolean {
    return this.#test !== undefined;
  }

  /** Called when these members have another state than `own` describes. */
  raise(own: Digest, differing: readonly NodeId[]): void {
    if (this.#test) return;
    const test = new AbortController();
    this.#test = test;
    const end = (parts: readonly DigestPart[]): void => {
      if (test.signal.aborted) return;
      this.#test = undefined;
      if (parts.length > 0) return this.#parts.confirmed(parts);
      [this.#clearedFor, this.#clearedAt] = [differing, own.index];
      this.#parts.cleared();
    };
    this.#changedByQueries(own, test.signal).then(end, () => end([]));
  }

  async #changedByQueries(own: Digest, signal: AbortSignal): Promise<readonly DigestPart[]> {
    const { host, machineFields } = this.#opened;
    const { clock } = host;
    const replay = (): Promise<Digest | undefined> =>
      trialReplay(this.#opened, machineFields!.twin!(), own, signal);
    await sleep(clock, Math.max(0, this.#restsUntil - clock.now()), signal);
    const began = clock.now();
    const first = await replay();
    this.#restsUntil = clock.now() + restFactor * (clock.now() - began);
    if (first === undefined || digestsAgree(own, first)) return [];
    await sleep(clock, betweenReplaysMs, signal);
    const second = await replay();
    return second && digestsAgree(first, second) ? differingParts(own, first) : [];
  }

  /** Called when these members have this member's state after that entry. */
  agreed(index: number, equal: readonly NodeId[]): void {
    if (index >= this.#clearedAt) this.#clearedFor = this.#clearedFor.filter((id) => !equal.includes(id));
  }

  /** Called when the state is replaced, and when the member stops. */
  end(): void {
    this.#test?.abort();
    this.#test = undefined;
    this.#clearedFor = [];
  }
}
