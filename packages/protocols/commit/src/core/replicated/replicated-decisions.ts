import type { NodeId } from "@coterie/ports";
import type { Message } from "../../gen/commit.ts";
import { Alarm, Backoff, intervalOf, type Pace } from "../alarm.ts";
import { type CommitEffect, sendTo } from "../effects.ts";
import type { Site, TransactionId } from "../transaction-id.ts";
import { type Deployment, hasRun, registrationOf } from "./registrations.ts";

export interface ReplicatedDecisionsOptions extends Pace {
  readonly node: NodeId;
  readonly voters: readonly NodeId[];
  readonly deployment?: Deployment | undefined;
  readonly learned: (transaction: TransactionId, commit: boolean, now: number) => void;
}

interface Question {
  commit: boolean;
  /** For a commit, the participants that have prepared. Otherwise, the one that asks. */
  participants: readonly Site[];
  /** Decisions that the log can discard. They are sent along with this question until the log has answered. */
  ended: readonly TransactionId[];
  /** Index of the log member to ask next. */
  turn: number;
  readonly backoff: Backoff;
}

/**
 * Two-phase commit with decisions in a replicated log. The coordinator proposes to commit once all participants have prepared;
 * participants that get no decision propose to abort. The first entry in the log wins, and both sides get its result.
 */
export class ReplicatedDecisions {
  readonly #options: ReplicatedDecisionsOptions;
  readonly #emit: (effect: CommitEffect) => void;
  readonly #questions: Map<TransactionId, Question> = new Map();
  readonly #alarm: Alarm = new Alarm();
  /** Decisions that the log can discard. They are sent along with the next question. */
  #ended: TransactionId[] = [];

  constructor(options: ReplicatedDecisionsOptions, emit: (effect: CommitEffect) => void) {
    this.#options = options;
    this.#emit = emit;
  }

  get deadline(): number {
    return this.#alarm.at;
  }

  ended(id: TransactionId): void {
    this.#ended.push(id);
    // Dropping an entry only means that the log keeps a decision for longer than necessary.
    if (this.#ended.length > endedMax) this.#ended.shift();
  }

  ask(id: TransactionId, commit: boolean, now: number, participants: readonly Site[]): void {
    let question = this.#questions.get(id);
    if (question === undefined) {
      const { node, voters } = this.#options;
      // If this node is a member of the log, it asks itself first, to save a message.
      const turn = Math.max(0, voters.indexOf(node));
      question = {
        commit,
        participants,
        ended: [],
        turn,
        backoff: new Backoff(intervalOf(this.#options), now),
      };
      this.#questions.set(id, question);
    } else if (question.commit || !commit) return;
    question.commit = commit;
    question.participants = participants;
    this.#send(id, question);
  }

  #send(id: TransactionId, question: Question): void {
    const { voters, deployment } = this.#options;
    const to = voters[question.turn++ % voters.length];
    if (to === undefined) return;
    question.ended = [...question.ended, ...this.#ended].slice(-endedMax);
    this.#ended = [];
    const { commit, ended, participants } = question;
    // The voter checks this, because the log may be replaced while the question is repeated.
    const proof = !commit &&
      deployment &&
      hasRun(id) && { registration: registrationOf(deployment.name, id) };
    const value = { commit, ended: [...ended], participants: [...participants], ...proof };
    this.#emit(sendTo(to, id, { $case: "decide", value }));
    this.#alarm.by(question.backoff.at);
  }

  /** Ends a request that the log has refused. Returns whether there was one. */
  refused(id: TransactionId, commit: boolean = false): boolean {
    return this.#questions.get(id)?.commit === commit && this.#questions.delete(id);
  }

  receive(from: NodeId, { transaction, kind }: Message, now: number): void {
    if (kind?.$case === "outcome") {
      this.#questions.delete(transaction);
      this.#options.learned(transaction, kind.value, now);
    } else if (kind?.$case === "decide" && this.#options.voters.includes(this.#options.node))
      this.#emit({ type: "decide", transaction, ...kind.value, asker: from });
    else if (kind?.$case === "lookUp" && this.#options.voters.includes(this.#options.node))
      this.#emit({ type: "look-up", transaction, asker: from });
    else if (kind?.$case === "askSince" && this.#options.voters.includes(this.#options.node))
      this.#emit({ type: "tell-age", transaction, asker: from });
  }

  /** Sends the log's decision to the node that asked. Null: the log cannot know it. */
  answered(
    asker: NodeId,
    transaction: TransactionId,
    commit: boolean | null,
    askedToCommit: boolean = false,
  ): void {
    if (commit === null) this.#emit(sendTo(asker, transaction, { $case: "unknown", value: askedToCommit }));
    else this.#emit(sendTo(asker, transaction, { $case: "outcome", value: commit }));
  }

  tellAge(asker: NodeId, transaction: TransactionId, since: number): void {
    this.#emit(sendTo(asker, transaction, { $case: "decidesSince", value: since }));
  }

  lookedUp(asker: NodeId, registration: TransactionId, isRegistered: boolean): void {
    this.#emit(sendTo(asker, registration, { $case: "registered", value: isRegistered }));
  }

  advance(now: number): void {
    this.#alarm.reset();
    for (const [id, question] of this.#questions) {
      if (question.backoff.due(now)) this.#send(id, question);
      this.#alarm.by(question.backoff.at);
    }
  }
}

const endedMax = 10_000;
