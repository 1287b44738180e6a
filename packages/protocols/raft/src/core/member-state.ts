import type { NodeId, Random } from "@coterie/host";
import { type LogCoreEffect, type LogEffect, Persistence, type RecoveredLog } from "@coterie/log-engine";
import { HardState } from "../gen/leader.ts";
import type { LeaderOptions } from "./leader-options.ts";
import { isUnconfirmed } from "./lost-disks/disk-identity.ts";
import { groupIdOf } from "./membership/first-members.ts";
import {
  type LeaderBody,
  type LeaderEffect,
  type LeaderMessage,
  ReplicationState,
  storedVoteIn,
} from "./replication-state.ts";
import { noteEndOfTerm } from "./timeouts.ts";

/** A member's state and its outgoing messages, with the protocol's own message types. */
export class MemberState<Body extends { $case: string; value: unknown }, Own> extends ReplicationState {
  readonly persistence: Persistence<LeaderMessage<Body>, LeaderEffect | Own>;
  readonly outbox: LogCoreEffect<LeaderMessage<Body>, LeaderEffect | Own>[] = [];
  #announced: Extract<LeaderEffect, { type: "role" }> | undefined;

  constructor(options: LeaderOptions, random: Random, recovered: RecoveredLog, now: number) {
    super(options, random, recovered, now);
    this.persistence = new Persistence(recovered.log.lastIndex);
    if (recovered.replaced) this.persistence.reset(recovered.snapshot);
    if (this.identity !== null && storedVoteIn(recovered).born === undefined) this.persistence.stateChanged();
    for (const entry of recovered.configurations) this.adopt(entry);
  }

  send(to: NodeId, body: NoInfer<Body> | LeaderBody, term: number = this.term): void {
    const message = this.#message(to, term, body);
    if (this.persistence.stateIsDurable) this.outbox.push({ type: "send", to, message });
    else this.persistence.whenDurable.push({ type: "send", to, message });
  }

  sendOnceDurable(to: NodeId, body: NoInfer<Body> | LeaderBody, index: number): void {
    if (index <= this.persistence.stable) return this.send(to, body);
    this.persistence.whenDurable.push({ type: "send", to, message: this.#message(to, this.term, body) });
  }

  #message(to: NodeId, term: number, body: Body | LeaderBody): LeaderMessage<Body> {
    const groupId = groupIdOf(this);
    const message: LeaderMessage<Body> =
      groupId === undefined ? { term, body: body as Body } : { term, body: body as Body, groupId };
    if (isUnconfirmed(this)) message.newborn = true;
    if (this.transfer && (body.value as { transfer?: boolean }).transfer)
      message.transferTerm = this.transferTerm;
    const { index, all } = this.members;
    if (index > 0 && this.group && (body.value as { firstMembers?: string }).firstMembers && all.includes(to))
      message.added = true;
    if (this.continuation !== undefined) {
      message.continuation = this.continuation;
      if (!this.members.isVoter(to)) message.toNonVoter = true;
    }
    return message;
  }

  ask(effect: LogEffect | LeaderEffect | Own): void {
    this.outbox.push(effect as LogCoreEffect<LeaderMessage<Body>, LeaderEffect | Own>);
  }

  /** The term, the vote and the folders' identities, in their stored form. */
  readonly hardState = (): Uint8Array =>
    HardState.encode({
      term: this.term,
      vote: this.vote ?? "",
      birth: this.identity?.written,
      ...this.group?.written,
      continuation: this.continuation,
      wasStopped: this.wasStopped,
    }).finish();

  setTerm(term: number, vote: NodeId | null): void {
    this.log.demand(term >= this.term, `term falls from ${this.term} to ${term}`);
    this.log.demand(
      term > this.term || this.vote === null || this.vote === vote,
      `second vote in term ${term}: ${vote} after ${this.vote}`,
    );
    this.log.demand(Number.isSafeInteger(term), `term ${term} is not a safe integer`);
    if (term > this.term) noteEndOfTerm(this);
    this.term = term;
    this.vote = vote;
    if (vote === this.id) this.wasStopped = undefined;
    this.persistence.stateChanged();
  }

  /** If the role, term or leader has changed since the last drain, reports this once. */
  announce(): void {
    const { role, term, leader } = this;
    const last = this.#announced;
    if (role === last?.role && term === last.term && leader === last.leader) return;
    this.#announced = { type: "role", role, term, leader };
    this.ask(this.#announced);
  }
}
