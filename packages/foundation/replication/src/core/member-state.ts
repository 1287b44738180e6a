import { type LogCoreEffect, type LogEffect, Persistence, type RecoveredLog } from "@coterie/log-engine";
import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { HardState, type Introduction } from "../gen/leader.ts";
import { groupIdOf, logIdOf } from "./folders/charter.ts";
import { startFounding } from "./folders/founding.ts";
import type { LeaderOptions } from "./leader-options.ts";
import { idleTimeOf } from "./log-time.ts";
import { promiseMsOf, storedPromiseMs } from "./reads/promises.ts";
import {
  type LeaderBody,
  type LeaderEffect,
  type LeaderMessage,
  ReplicationState,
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
    for (const entry of recovered.configurations) this.adopt(entry);
    if (!options.marksFolder) return;
    const { folder: stored } = HardState.decode(recovered.state ?? new Uint8Array());
    const hasNewMark = stored?.mark !== this.folder.mark;
    const promisesMore = promiseMsOf(options) > this.earlierPromiseMs;
    if (hasNewMark || stored?.isRecovered || promisesMore) this.persistence.stateChanged();
    startFounding(this, recovered.state === null, hasNewMark);
    this.hasNamelessLog = this.folder.isCopy && this.log.lastIndex > 0 && logIdOf(this) === undefined;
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
    if (groupId === undefined && logIdOf(this) !== undefined) message.charterId = logIdOf(this);
    if (this.options.marksFolder) message.mark = this.folder.mark;
    if (this.options.marksFolder && this.folder.isOriginal) message.isOriginal = true;
    if (to === this.asker && this.askerMark !== undefined) message.toMark = this.askerMark;
    if (this.transfer && (body.value as { transfer?: boolean }).transfer)
      message.transferTerm = this.transferTerm;
    const { firstMembers, prevLogIndex } = body.value as { firstMembers?: string; prevLogIndex?: number };
    if (firstMembers !== undefined || (prevLogIndex === 0 && this.charter !== undefined))
      message.introduction = this.#introduction(to);
    const idle = this.leader === null ? idleTimeOf(this) : undefined;
    if (idle !== undefined) message.idle = idle;
    if (this.continuation !== undefined) {
      message.continuation = this.continuation;
      if (!this.members.isVoter(to)) message.toNonVoter = true;
    }
    return message;
  }

  #introduction(to: NodeId): Introduction | undefined {
    const { members, charter, role, log } = this;
    if (log.lastIndex === 0) return undefined;
    return {
      added: members.changedAt > 0 && members.all.includes(to),
      toVoter: members.isVoter(to),
      listedMark: members.markOf(to),
      membersIndex: members.all.includes(to) ? members.changedAt : undefined,
      refusedBy: this.disagreeing.get(to)?.mark,
      charter: role === "leader" ? charter?.charter : undefined,
    };
  }

  ask(effect: LogEffect | LeaderEffect | Own): void {
    this.outbox.push(effect as LogCoreEffect<LeaderMessage<Body>, LeaderEffect | Own>);
  }

  /** The term, the vote and the folder, in their stored form. */
  readonly hardState = (): Uint8Array =>
    HardState.encode({
      term: this.term,
      vote: this.vote ?? "",
      voteMark: this.voteMark,
      folder: this.options.marksFolder ? this.folder : undefined,
      groupId: this.groupId,
      charter: this.charter,
      joined: this.hasJoined || undefined,
      aloneAt: this.aloneAt,
      promiseMs: this.options.marksFolder ? storedPromiseMs(this) : undefined,
      continuation: this.continuation,
      idle: idleTimeOf(this),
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
    this.voteMark = vote !== null && vote === this.asker ? this.askerMark : undefined;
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
