import { StoppedError } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { limits } from "../core/limits.ts";
import type { Answer, Query } from "../core/machine.ts";
import type { State } from "../core/state.ts";
import { continueAfter, isUnchanged } from "../node/clients/long-poll.ts";
import { Topics } from "../node/clients/topics.ts";
import type { CoordinationLog } from "../options.ts";

/** The polls of a gateway's clients. */
export class Polls extends Topics {
  readonly #log: CoordinationLog;
  /** The revision at which all watches were last woken. */
  #progress = 0;
  #failure: Error | undefined;

  constructor(log: CoordinationLog, clock: Clock) {
    super(clock);
    this.#log = log;
  }

  /** Resolves with the answer to a query once it has something new. */
  async answer(query: Query, signal: AbortSignal): Promise<Answer> {
    for (let next = query, isLast = false; ;) {
      signal.throwIfAborted();
      if (this.#failure) throw new StoppedError(this.#failure.message);
      using interest = this.interestIn(query);
      const answer = await this.#log.read(next, { consistency: "stale" });
      if (isLast || !isUnchanged(next, answer) || isDue(query, answer)) return answer;
      await interest.woken(signal);
      next = continueAfter(next, interest.skipOthers(answer));
      // The client's rate bounds only its calls. So only a session's one poll for news may wait again.
      isLast = query.type !== "news" || interest.isShared();
    }
  }

  override applied(state: State): void {
    super.applied(state);
    if (state.revision - this.#progress < progressStep()) return;
    this.#progress = state.revision;
    this.wakeWatches();
  }

  override stopped(error: Error): void {
    this.#failure = error;
    super.stopped(error);
  }
}

/** A quiet watch learns its position after this many revisions. Otherwise the group would forget the revision where it resumes. */
const progressStep = (): number => limits.changesMax / 4;

/** Whether the client needs an answer that has no changes: its session is over, or its watch should move on. */
function isDue(query: Query, answer: Answer): boolean {
  if (answer === null) return true;
  if (typeof answer !== "object") return false;
  if (query.type === "changes" && "upTo" in answer) return answer.upTo - query.after >= progressStep();
  return "isRevoked" in answer;
}
