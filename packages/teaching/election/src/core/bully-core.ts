import type { NodeId } from "@coterie/ports";
import type { Message } from "../gen/election.ts";
import type { ElectionCore, ElectionCoreOptions, ElectionEffect } from "./election-core.ts";
import { LeaderState } from "./leader-state.ts";

/**
 * The role of a node. `follower`: it hears from its leader. `candidate`: it has asked whether a node with a higher id is up.
 * `waiting`: such a node is up and will announce itself.
 */
type Role = "follower" | "candidate" | "waiting" | "leader";

/** Garcia-Molina's Bully algorithm: the running node with the highest id leads, and takes over as soon as it returns. */
export class BullyCore implements ElectionCore {
  readonly state: LeaderState = new LeaderState();
  readonly #options: ElectionCoreOptions;
  /** With this initial role, a node holds an election as soon as it starts. */
  #role: Role = "waiting";
  deadline: number = Number.NEGATIVE_INFINITY;
  #effects: ElectionEffect[] = [];
  sent = 0;

  constructor(options: ElectionCoreOptions) {
    this.#options = options;
  }

  advance(now: number): void {
    if (now < this.deadline) return;
    if (this.#role === "leader") this.#announce(now);
    // No node with a higher id has answered.
    else if (this.#role === "candidate") this.#lead(now);
    else this.#elect(now);
  }

  receive(from: NodeId, { kind }: Message, now: number): void {
    if (from === this.#options.id || kind === undefined) return;
    if (kind.$case === "election") this.#onElection(from, kind.value.term, now);
    else if (kind.$case === "answer") this.#onAnswer(from, kind.value.term, now);
    else if (kind.$case === "coordinator") this.#onCoordinator(from, kind.value.term, now);
  }

  #onElection(from: NodeId, term: number, now: number): void {
    this.state.observeTerm(term);
    if (from > this.#options.id) return;
    if (this.#role === "leader") return this.#send(from, "coordinator", this.state.term);
    this.#send(from, "answer", this.state.latest);
    if (this.#role === "follower") this.#elect(now);
  }

  #onAnswer(from: NodeId, term: number, now: number): void {
    this.state.observeTerm(term);
    if (this.#role === "candidate" && from > this.#options.id)
      this.#become("waiting", now + this.#options.silenceMs);
    // The sender has followed a leader with a later term, and would reject this node's term.
    else if (this.#role === "leader" && term > this.state.term) this.#lead(now);
  }

  #onCoordinator(from: NodeId, term: number, now: number): void {
    const { state } = this;
    if (from < this.#options.id) {
      state.observeTerm(term);
      if (this.#role === "follower") this.#elect(now);
      else if (this.#role === "leader" && term > state.term) this.#lead(now);
    } else if (state.follow(from, term)) this.#become("follower", now + this.#options.silenceMs);
    else this.#send(from, "answer", state.latest);
  }

  #elect(now: number): void {
    this.state.clearLeader();
    const above = this.#others().filter((id) => id > this.#options.id);
    if (above.length === 0) return this.#lead(now);
    for (const id of above) this.#send(id, "election", this.state.latest);
    this.#become("candidate", now + this.#options.answerTimeoutMs);
  }

  #lead(now: number): void {
    this.state.follow(this.#options.id, this.state.latest + 1);
    this.#announce(now);
  }

  #announce(now: number): void {
    for (const id of this.#others()) this.#send(id, "coordinator", this.state.term);
    this.#become("leader", now + this.#options.heartbeatIntervalMs);
  }

  #become(role: Role, until: number): void {
    this.#role = role;
    this.deadline = until;
  }

  #others(): readonly NodeId[] {
    return this.#options.nodes().filter((id) => id !== this.#options.id);
  }

  #send(to: NodeId, $case: "election" | "answer" | "coordinator", term: number): void {
    this.sent++;
    this.#effects.push({ type: "send", to, message: { kind: { $case, value: { term } } } });
  }

  drain(): readonly ElectionEffect[] {
    const effects = [...this.#effects, ...this.state.takeChange()];
    this.#effects = [];
    return effects;
  }
}
