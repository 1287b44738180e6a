import { type ConsensusEvents, nextInstant } from "@coterie/log-engine";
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

  /** Whether each other member answers. Undefined unless this member leads. */
  get answering(): Record<NodeId, boolean> | undefined {
    const { core, host } = this.#parts;
    if (this.#term === undefined || core.inspection.role !== "leader") return undefined;
    const answers = (id: NodeId): boolean =>
      !this.#silent.has(id) && core.contact(id, host.clock.now()).answeredAt !== undefined;
    return Object.fromEntries(this.#others().map((id) => [id, answers(id)]));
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
