import {
  type ConsensusEvents,
  type ConsensusStatus,
  type FollowerSummary,
  type LeaderInspection,
  type Members,
  nextInstant,
} from "@coterie/log-engine";
import { linksOf } from "@coterie/log-engine/internal";
import type { Host } from "@coterie/node-kit";
import type { Cancel, Channel, NodeId } from "@coterie/ports";
import type { MessageBody } from "../consensus-protocol.ts";
import type { LeaderCore } from "../core/leader-core.ts";

export interface MemberContactParts {
  readonly host: Pick<Host, "id" | "clock" | "transport" | "info">;
  readonly group: string;
  readonly electionTimeoutMs: number;
  readonly core: Pick<LeaderCore<MessageBody, never>, "inspection" | "contact">;
  readonly changed: (event: ConsensusEvents["contact"]) => void;
}

/** What a host has logged about another one, and when one of its groups last found that host silent. */
interface Logged {
  readonly isSilent: boolean;
  readonly foundAt: number;
}

/** By the links of a host, which all its groups share. */
const logs: WeakMap<object, Map<NodeId, Logged>> = new WeakMap();
const loggedMax = 4_096;
/** Groups that find a host silent within this many election timeouts of each other have seen the same failure. */
const sameFailureTimeouts = 10;

type LeaderStatus = Required<Pick<ConsensusStatus, "answering" | "followers">>;

/** The objects are frozen, because all callers share them. */
function leaderStatusOf(summaries: ReadonlyMap<NodeId, FollowerSummary>): LeaderStatus {
  const answering = [...summaries].map(([id, { answers }]) => [id, answers]);
  return {
    answering: Object.freeze(Object.fromEntries(answering)),
    followers: Object.freeze(Object.fromEntries(summaries)),
  };
}

/** Reports which members answer a leader. It sends nothing, and has a timer only while the leader sends messages anyway. */
export class MemberContact {
  readonly #parts: MemberContactParts;
  /** The silent members, each with the time of its last answer. */
  readonly #silent: Map<NodeId, number | undefined> = new Map();
  /** The members that this leader has reported in its term. An earlier leader may have reported any other one as silent. */
  readonly #reported: Set<NodeId> = new Set();
  /** The term that this member leads. */
  #term: number | undefined;
  #cancel: Cancel | undefined;
  #isStopped = false;
  /** The last result of `status`, and what it was made from. */
  #shown: LeaderStatus | undefined;
  #shownMembers: Members | undefined;
  readonly #summaries: Map<NodeId, FollowerSummary> = new Map();

  constructor(parts: MemberContactParts) {
    this.#parts = parts;
  }

  /** Returns the channel, on which each message of a leader now causes a later check. */
  overhear<Message>(channel: Channel<Message>): Channel<Message> {
    const send = channel.send.bind(channel);
    channel.send = (to, message, options) => {
      this.checkSoon();
      return send(to, message, options);
    };
    return channel;
  }

  /** Called with the term that this member leads, or without one if it does not lead. */
  leads(term: number | undefined): void {
    if (term === this.#term || this.#isStopped) return;
    this.#term = term;
    this.#silent.clear();
    this.#reported.clear();
    this.#cancel?.();
    this.#cancel = undefined;
    this.checkSoon();
  }

  stop(): void {
    this.leads(undefined);
    this.#isStopped = true;
  }

  /** A leader's part of `status()`. Services call that for each request, so the result is reused until it changes. */
  status(inspection: LeaderInspection): LeaderStatus | undefined {
    if (this.#term === undefined || inspection.role !== "leader") return undefined;
    const { core, host } = this.#parts;
    const { members, commitIndex } = inspection;
    const now = host.clock.now();
    if (this.#shownMembers !== members) {
      this.#shownMembers = members;
      this.#summaries.clear();
      this.#shown = undefined;
    }
    for (const id of members.all) {
      if (id === host.id) continue;
      const lag = Math.max(0, commitIndex - inspection.matchIndex(id));
      const answers = !this.#silent.has(id) && core.contact(id, now).answeredAt !== undefined;
      const votes = members.isVoter(id) && !inspection.isUncounted?.(id);
      const last = this.#summaries.get(id);
      if (last?.lag === lag && last.answers === answers && last.votes === votes) continue;
      this.#summaries.set(id, Object.freeze({ lag, answers, votes }));
      this.#shown = undefined;
    }
    this.#shown ??= leaderStatusOf(this.#summaries);
    return this.#shown;
  }

  checkSoon(): void {
    if (this.#term === undefined || this.#cancel !== undefined) return;
    const { host, electionTimeoutMs } = this.#parts;
    this.#cancel = host.clock.wake(nextInstant(host.clock.now(), electionTimeoutMs / 2), () => {
      this.#cancel = undefined;
      this.#check();
    });
  }

  #others(): NodeId[] {
    const { id, members } = this.#parts.core.inspection;
    return members.all.filter((member) => member !== id);
  }

  #check(): void {
    const { core, host } = this.#parts;
    const others = this.#others();
    const all = others.length > 0 ? [...others, host.id] : [];
    for (const id of this.#reported) {
      if (all.includes(id)) continue;
      this.#reported.delete(id);
      this.#silent.delete(id);
    }
    for (const member of all) {
      // A listener may have closed the member.
      if (this.#term === undefined || core.inspection.role !== "leader") return;
      const now = host.clock.now();
      const { answeredAt, isSilent } =
        member === host.id ? { answeredAt: now, isSilent: false } : core.contact(member, now);
      const isAwaited = this.#silent.has(member) || !this.#reported.has(member);
      if (isSilent && !this.#silent.has(member)) {
        this.#silent.set(member, answeredAt);
        this.#logSilence(member, answeredAt !== undefined);
      } else if (!isSilent && isAwaited && answeredAt !== this.#silent.get(member)) {
        this.#silent.delete(member);
        this.#logReturn(member);
      } else continue;
      this.#reported.add(member);
      this.#parts.changed({ member, answers: !isSilent });
    }
  }

  get #logged(): Map<NodeId, Logged> {
    const links = linksOf(this.#parts.host.transport);
    if ((logs.get(links)?.size ?? loggedMax) >= loggedMax) logs.set(links, new Map());
    return logs.get(links)!;
  }

  /** A leader that the member has never answered may only be late to find a failure that is known. */
  #logSilence(peer: NodeId, hadAnswered: boolean): void {
    const { host, group, electionTimeoutMs } = this.#parts;
    const { isSilent = false, foundAt = Number.NEGATIVE_INFINITY } = this.#logged.get(peer) ?? {};
    const isLater = host.clock.now() > foundAt + sameFailureTimeouts * electionTimeoutMs;
    const isNews = isSilent ? hadAnswered && isLater : hadAnswered || isLater;
    this.#logged.set(peer, { isSilent: isSilent || isNews, foundAt: host.clock.now() });
    const text = `Node ${peer} does not answer ${host.id}, the leader of group "${group}".`;
    if (isNews) host.info?.(text, { event: "member-silent", group, peer });
  }

  #logReturn(peer: NodeId): void {
    const { host, group } = this.#parts;
    const logged = this.#logged.get(peer);
    if (!logged?.isSilent) return;
    this.#logged.set(peer, { ...logged, isSilent: false });
    const text = `Node ${peer} answers ${host.id}, the leader of group "${group}", again.`;
    host.info?.(text, { event: "member-answers", group, peer });
  }
}
