import type { Clock } from "@coterie/host";
import { ChangeWaiter } from "@coterie/service-kit";
import type { Answer, Question } from "../core/machine.ts";
import type { CoordinationLog } from "../options.ts";

export interface Until {
  readonly signal?: AbortSignal | undefined;
  /** A time on this node's clock. */
  readonly deadline: number;
}

/** Waits for changes of the state. */
export interface LongPoll {
  /** Resolves with the answer to a query. If nothing has changed, first waits for a change or the deadline. */
  poll(query: Question, until: Until): Promise<Answer>;
  /** Must be called when the state may have changed. */
  onChange(): void;
  /** Ends all waits: there will be no more changes. */
  stop(error: Error): void;
}

/** Reads this node's own copy of the state. */
export class LocalLongPoll extends ChangeWaiter implements LongPoll {
  readonly #log: CoordinationLog;

  constructor(log: CoordinationLog, clock: Clock) {
    super(clock);
    this.#log = log;
  }

  async poll(query: Question, { signal, deadline }: Until): Promise<Answer> {
    signal?.throwIfAborted();
    this.check();
    const { count } = this;
    // A watch sees every change in this member's copy of the state, so reading this copy is sufficient.
    const answer = await this.#log.read(query, { consistency: "stale" });
    if (isUnchanged(query, answer)) {
      await this.next([signal], deadline, count);
      signal?.throwIfAborted();
      this.check();
    }
    return answer;
  }
}

/** Whether the answer says that nothing has changed. */
export function isUnchanged(query: Question, answer: Answer): boolean {
  if (typeof answer === "boolean") return !answer;
  if (answer === null) return query.type === "news";
  if (typeof answer === "number" || "refused" in answer) return false;
  if ("isNews" in answer) return !answer.isNews;
  if (query.type === "changes" && "changes" in answer)
    return answer.changes.length === 0 && answer.forgotten <= query.after;
  return false;
}

/** The query that continues after this answer. */
export function continueAfter(query: Question, answer: Answer): Question {
  if (answer === null || typeof answer !== "object") return query;
  if (query.type === "changes" && "upTo" in answer) return { ...query, after: answer.upTo };
  if (query.type === "news" && "isNews" in answer) return { ...query, after: answer.revision };
  return query;
}
