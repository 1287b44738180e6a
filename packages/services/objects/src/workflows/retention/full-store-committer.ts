import { endsWithin, sleep } from "@coterie/node-kit";
import { StoreLimitError } from "@coterie/store";
import { isFullError } from "@coterie/store/internal/face";
import type { Request } from "../../core/calls/messages.ts";
import type { ObjectKeys } from "../../core/keys.ts";
import { isReading } from "../../core/runtime.ts";
import type { Commit } from "../../core/storage/draft.ts";
import { shareOf, shares } from "../../core/storage/reserve-shares.ts";
import { runIn } from "../search/run-index.ts";
import { hasEnded } from "../state.ts";
import type { DeletionParts } from "./delete-run.ts";
import type { FinishedRuns } from "./finished-runs.ts";

type Calls = readonly {
  readonly job: { readonly request: Request | undefined; readonly deadline: number };
}[];

/** How long a commit waits for finished runs to be deleted. */
const patienceMs = 5_000;
const retryMs = 500;
const favouredMax = 64;
/** A run that commits nothing for this long leaves its place to another. */
const favouredMs = 30_000;

/** Finds room for the commits of calls in a full store: in its reserve, or in place of finished runs. */
export class FullStoreCommitter {
  readonly #parts: DeletionParts;
  readonly #finishedRuns: FinishedRuns;
  /** The runs that have found their share full, in that order, by the keys of their records. */
  readonly #favoured: Map<string, { readonly line: string; readonly until: number }> = new Map();

  constructor(parts: DeletionParts, finishedRuns: FinishedRuns) {
    this.#parts = parts;
    this.#finishedRuns = finishedRuns;
  }

  /** Like `Committer.commit`. */
  async commit(
    keys: ObjectKeys,
    commit: Commit,
    calls: Calls,
    deadline: number | undefined,
  ): Promise<number | undefined> {
    const { host, types, committer, stopped } = this.#parts;
    const { clock } = host;
    const isRun = types.get(keys.type)?.workflow !== undefined;
    const began = clock.now();
    let share: number = commit.makesRoom ? shares.whole : 0;
    let until = began + patienceMs;
    for (const { job } of calls) {
      const { request } = job;
      // A read stores its outcome only in a retry. Otherwise it must not lend a share to a start.
      if (!isRun || !isReading(request?.method ?? ""))
        share = Math.max(share, shareOf(request, keys.name, isRun));
      else if (request!.isRetry) share = Math.max(share, shares.end);
      // The caller should learn that the store is full before its time is up.
      until = Math.min(until, (began + job.deadline) / 2);
    }
    if (this.#favoured.has(keys.record) && !goesOn(commit)) this.#favoured.delete(keys.record);
    const mayBeFavoured = share >= shares.run && share < shares.end;
    for (;;) {
      try {
        const revision = await committer.commit(commit.txn, share, deadline);
        if (isRun && revision !== undefined) this.#noteWaiters(keys, commit, calls);
        return revision;
      } catch (error) {
        if (!isFullError(error)) throw error;
        const before = share;
        if (mayBeFavoured) share = Math.max(share, goesOn(commit) ? this.#favour(keys, commit) : shares.end);
        if (share > before) continue;
        if (clock.now() >= until) throw isRun ? withAdvice(error) : error;
        const pass = this.#finishedRuns.makeRoom();
        // A long pass makes room before it ends.
        const relief = (await endsWithin(clock, pass, { timeoutMs: retryMs })) && (await pass);
        if (relief === "none") throw isRun ? withAdvice(error) : error;
        if (relief === "soon")
          await sleep(clock, Math.max(0, Math.min(retryMs, until - clock.now())), stopped);
      }
    }
  }

  /** `runs.result` asks for a summary with the result. */
  #noteWaiters(keys: ObjectKeys, commit: Commit, calls: Calls): void {
    for (const { job } of calls)
      if (job.request?.method === "_summary" && job.request.values[1] === "true")
        this.#finishedRuns.onAsked(keys, job.request.session, goesOn(commit));
  }

  /**
   * Returns the share of a run that has not ended. If all runs grew together, they could fill the reserve before any has ended. So
   * they form a line, in which each gets more than the next. Children have their own lines, because their parents wait for them.
   */
  #favour({ type, record: key }: ObjectKeys, { record }: Commit): number {
    const now = this.#parts.host.clock.now();
    const line = `${type} ${runIn(record!)!.parent?.type ?? ""}`;
    let place = 1;
    for (const [otherKey, other] of this.#favoured) {
      if (otherKey === key) break;
      if (other.until <= now) this.#favoured.delete(otherKey);
      else if (other.line === line) place++;
    }
    if (place > favouredMax) return shares.run;
    this.#favoured.set(key, { line, until: now + favouredMs });
    return shares.run + (shares.favoured - shares.run) / place;
  }
}

const withAdvice = (error: unknown): Error =>
  new StoreLimitError(
    `${(error as Error).message} Failed runs stay until you retry them, or give their workflow keepMs.`,
  );

function goesOn({ record }: Commit): boolean {
  const run = record && runIn(record);
  return run ? !hasEnded(run) : false;
}
