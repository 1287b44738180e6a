import type { Clock } from "@coterie/ports";
import type { Answer, Question } from "../../core/machine.ts";
import type { CoordinationLog } from "../../options.ts";
import { type Observer, Topics } from "./topics.ts";

export interface Until {
  readonly signal?: AbortSignal | undefined;
  /** A time on this node's clock. */
  readonly deadline: number;
}

/** Waits for changes of the state. */
export interface LongPoll {
  /** Resolves with the answer to a query. If nothing has changed, first waits for a change or the deadline. */
  poll(query: Question, until: Until): Promise<Answer>;
  /** Must get the events of this node's state machine. A client has none. */
  readonly observer?: Observer;
  /** Ends all waits: there will be no more changes. */
  stop(error: Error): void;
}

/** Reads this node's own copy of the state. */
export class LocalLongPoll implements LongPoll {
  readonly observer: Topics;
  readonly #log: CoordinationLog;
  #error: Error | undefined;

  constructor(log: CoordinationLog, clock: Clock) {
    this.observer = new Topics(clock);
    this.#log = log;
  }

  async poll(query: Question, { signal, deadline }: Until): Promise<Answer> {
    this.#check(signal);
    using interest = this.observer.interestIn(query);
    // A watch sees every change in this member's copy of the state, so reading this copy is sufficient.
    const answer = await this.#log.read(query, { consistency: "stale" });
    if (!isUnchanged(query, answer)) return answer;
    await interest.woken(signal, deadline);
    this.#check(signal);
    return interest.skipOthers(answer);
  }

  stop(error: Error): void {
    this.#error ??= error;
    this.observer.stopped(error);
  }

  #check(signal: AbortSignal | undefined): void {
    signal?.throwIfAborted();
    if (this.#error) throw this.#error;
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
