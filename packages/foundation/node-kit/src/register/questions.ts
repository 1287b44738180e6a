import type { Cancel, NodeId } from "@coterie/ports";
import type { Answer, Question, Sender } from "./messages.ts";

const firstRetryMs = 100;
/** A host that starts says nothing until it has a group, so a waiting group must keep asking. */
const urgentRetryMsMax = 1_000;
const retryMsMax = 60_000;

interface Open {
  readonly to: NodeId;
  readonly question: Question;
  readonly answered: (answer: Answer & Sender) => void;
  firstSentAt?: number;
  sentAt: number;
  pauseMs: number;
}

/** Repeats each question until it is answered. An answer was always given after its question was first asked. */
export class Questions {
  readonly #open: Map<number, Open> = new Map();
  #lastId: number;
  /** Whether a group waits for answers. */
  isUrgent = false;

  /** `firstId` must be random, so that answers to an earlier process match no question. */
  constructor(firstId: number) {
    this.#lastId = firstId;
  }

  ask(to: NodeId, question: Question, answered: Open["answered"]): Cancel {
    const id = ++this.#lastId;
    this.#open.set(id, { to, question, answered, sentAt: Number.NEGATIVE_INFINITY, pauseMs: 0 });
    return () => void this.#open.delete(id);
  }

  awaits(from: NodeId, id: number): boolean {
    return this.#open.get(id)?.to === from;
  }

  receive(from: NodeId, answer: Answer & Sender & { readonly id: number }): void {
    const open = this.#open.get(answer.id);
    if (open?.to !== from) return;
    this.#open.delete(answer.id);
    open.answered(answer);
  }

  /** Asks a host again soon, because it has shown that it runs. */
  hurry(host: NodeId): void {
    for (const open of this.#open.values())
      if (open.to === host) open.pauseMs = Math.min(open.pauseMs, firstRetryMs);
  }

  /** Whether a question to this host has been open since that time. */
  isUnansweredSince(host: NodeId, time: number): boolean {
    return [...this.#open.values()].some(
      ({ to, firstSentAt }) => to === host && (firstSentAt ?? Infinity) <= time,
    );
  }

  get deadline(): number {
    let deadline = Number.POSITIVE_INFINITY;
    for (const open of this.#open.values()) deadline = Math.min(deadline, this.#dueAt(open));
    return deadline;
  }

  /** Takes the questions that must be sent now. */
  *due(now: number): Iterable<readonly [to: NodeId, id: number, Question]> {
    for (const [id, open] of this.#open) {
      if (this.#dueAt(open) > now) continue;
      open.firstSentAt ??= now;
      open.sentAt = now;
      open.pauseMs = Math.min(Math.max(2 * open.pauseMs, firstRetryMs), retryMsMax);
      yield [open.to, id, open.question];
    }
  }

  #dueAt({ sentAt, pauseMs }: Open): number {
    return sentAt + (this.isUrgent ? Math.min(pauseMs, urgentRetryMsMax) : pauseMs);
  }
}
