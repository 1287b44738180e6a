import type { LateAnswers } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";

/** Called with the reply, or with undefined after the last timeout. A late reply may still follow. */
type Settle<Answer> = (answer: Answer | undefined, now: number) => void;

/** How long to wait for a reply before a node counts as silent. */
export interface Patience {
  /** How often the request is sent. */
  readonly attempts: number;
  /** How many timeouts each attempt lasts. */
  readonly waits: number;
  /** A reply still counts if it is late by at most this many timeouts. */
  readonly late: number;
}

interface Open<Question, Answer> {
  readonly to: NodeId;
  readonly question: Question;
  readonly settle: Settle<Answer>;
  readonly patience: Patience;
  /** Number of timeouts that have passed. */
  readonly waited: number;
  readonly askedAt: number;
  readonly dueAt: number;
}

export interface RequestsOptions<Question> {
  /** How long to wait for a reply before the request is sent again. */
  readonly timeoutMs: number;
  readonly attempts: number;
  /** A reply still counts if it is late by at most this many timeouts. Default: 0. */
  readonly late?: number;
  /** Request numbers start after this one, so that replies to an earlier process of this node are not accepted. */
  readonly after: number;
  /** A timeout does not count while a slow link carries the request or its reply. */
  readonly lateAnswers?: LateAnswers | undefined;
  readonly send: (to: NodeId, number: number, question: Question) => void;
}

/** Pending requests to other nodes. */
export class Requests<Question, Answer> {
  readonly #options: RequestsOptions<Question>;
  /** All requests have the same timeout, so the first one is due next. */
  readonly #open: Map<number, Open<Question, Answer>> = new Map();
  #last: number;

  constructor(options: RequestsOptions<Question>) {
    this.#options = options;
    this.#last = options.after;
  }

  get deadline(): number {
    for (const { dueAt } of this.#open.values()) return dueAt;
    return Number.POSITIVE_INFINITY;
  }

  ask(to: NodeId, question: Question, now: number, settle: Settle<Answer>, more?: Patience): void {
    const { attempts, timeoutMs, late = 0 } = this.#options;
    const patience = more ?? { attempts, waits: 1, late };
    this.#send(++this.#last, {
      to,
      question,
      settle,
      patience,
      waited: 0,
      askedAt: now,
      dueAt: now + timeoutMs,
    });
  }

  /** Handles a reply. Unexpected replies are ignored. */
  answered(from: NodeId, number: number, answer: Answer, now: number): void {
    const open = this.#open.get(number);
    if (open?.to !== from) return;
    this.#open.delete(number);
    if (this.#open.size === 0) this.#options.lateAnswers?.clear();
    else this.#options.lateAnswers?.answered(from, open.askedAt, now);
    open.settle(answer, now);
  }

  advance(now: number): void {
    const { timeoutMs, lateAnswers } = this.#options;
    const dueAt = now + timeoutMs;
    for (const [number, open] of this.#open) {
      if (open.dueAt > now) return;
      this.#open.delete(number);
      if (lateAnswers?.mayArrive(open.to, open.askedAt, timeoutMs, now)) {
        this.#open.set(number, { ...open, dueAt });
        continue;
      }
      const { attempts, waits, late } = open.patience;
      const next = { ...open, waited: open.waited + 1, dueAt };
      const isOver = next.waited >= attempts * waits;
      if (!isOver && next.waited % waits === 0) this.#send(number, next);
      else if (next.waited < attempts * waits + late) this.#open.set(number, next);
      if (next.waited === attempts * waits) open.settle(undefined, now);
    }
  }

  #send(number: number, open: Open<Question, Answer>): void {
    this.#open.set(number, open);
    this.#options.send(open.to, number, open.question);
  }
}
