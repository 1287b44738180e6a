import type { Cancel, Channel, Host, NodeId } from "@coterie/host";
import type { Consensus } from "@coterie/log-engine";
import { errorText } from "@coterie/node-kit";
import { jsonCodec } from "@coterie/transport";
import { type MemberChange, type MemberPolicy, Reconciler } from "./reconciler.ts";

type Member = Consensus<never, unknown, never, unknown>;

/** What a member reports about itself. */
type State = "voter" | "learner" | "unconfirmed" | "emptied" | "stopped";

const reportEveryMs = 500;
/** A member that has not reported for this long counts as stopped. */
const silentMs = 2_000;

/**
 * Whether the leader may count this member as a voter although its disk is new. Either another voter has known its earlier disk,
 * or it does not know the group's members: the first voters are not in the log.
 */
export function hasLostVote(member: Pick<Member, "status">): boolean {
  const { lostDiskSeenBy, voters } = member.status();
  return lostDiskSeenBy !== undefined || voters.length === 0;
}

/** Each member regularly tells the others its state on this channel. */
export function openReports(host: Host, group: string): Channel<State> {
  return host.transport.open(`votes/${group}`, jsonCodec<State>());
}

/** The optional members are the policy for all other changes, such as those that an operator asks for. */
export interface VoteKeeperOptions extends Partial<MemberPolicy> {
  /** The name of the group. */
  readonly group: string;
  /** The members that should vote. Other learners are never promoted. Default: those that vote, or have lost their votes. */
  readonly voters?: () => readonly NodeId[];
}

/**
 * Keeps the members of a group that has no gossip. It promotes each learner that should vote once the learner has caught up. A
 * voter that has started with an empty folder first becomes a learner, so that no member relies on its earlier votes. A new
 * leader continues after either step.
 */
export class VoteKeeper implements Disposable {
  readonly #host: Host;
  readonly #member: Member;
  readonly #options: VoteKeeperOptions;
  readonly #channel: Channel<State>;
  readonly #reports: Map<NodeId, { readonly state: State; readonly at: number }> = new Map();
  /** The members that were seen to lose their votes. Each member keeps this list, in case it becomes the leader. */
  readonly #returning: Set<NodeId> = new Set();
  readonly #reconciler: Reconciler;
  /** The changes that the options' policy has not asked for, each with the message for its success. */
  readonly #own: WeakMap<MemberChange, string> = new WeakMap();
  readonly #stopListening: () => void;
  #cancel: Cancel = () => {};
  #isClosed = false;
  #warning = "";

  /** Returns undefined for a log that has no elected leader, or that only follows a group. */
  static open(host: Host, log: object, options: VoteKeeperOptions): VoteKeeper | undefined {
    const isMember = "changeMembers" in log && "inspect" in log;
    return isMember ? new VoteKeeper(host, log as Member, options) : undefined;
  }

  private constructor(host: Host, member: Member, options: VoteKeeperOptions) {
    this.#host = host;
    this.#member = member;
    this.#options = options;
    this.#reconciler = new Reconciler(member as never, {
      ...options,
      next: () => this.#next(),
      ended: (change, error) => this.#ended(change, error),
    });
    this.#channel = openReports(host, options.group);
    this.#channel.receive((from, state) => {
      const { members } = member.inspect();
      if (members.all.includes(from)) this.#reports.set(from, { state, at: host.clock.now() });
      if (state === "emptied" && members.isVoter(from)) this.#returning.add(from);
      else if (state === "voter" || !members.all.includes(from)) this.#returning.delete(from);
    });
    this.#stopListening = member.on("lost-disk", () =>
      this.#warn(
        `${host.id} has started with an empty folder, and has no vote. The leader restores the vote once ${host.id} has caught up. Keep the other members running until then.`,
      ),
    );
    this.#tick();
  }

  /** Whether this member should vote, but its vote does not count yet. */
  get awaitsVote(): boolean {
    const { id } = this.#host;
    if (this.#ownState() === "voter") return false;
    return this.#member.inspect().members.isVoter(id) || this.#wanted().includes(id);
  }

  /** Whether a member runs and its vote counts. Undefined if it has never reported. */
  isVoting(id: NodeId): boolean | undefined {
    const state = this.#stateOf(id);
    return state === undefined ? undefined : state === "voter";
  }

  #wanted(): readonly NodeId[] {
    return this.#options.voters?.() ?? [...this.#returning];
  }

  #stateOf(id: NodeId): State | undefined {
    if (id === this.#host.id) return this.#ownState();
    const report = this.#reports.get(id);
    return report && this.#host.clock.now() - report.at > silentMs ? "stopped" : report?.state;
  }

  #ownState(): State {
    const { id, members, isUnconfirmed } = this.#member.inspect();
    if (isUnconfirmed) return hasLostVote(this.#member) ? "emptied" : "unconfirmed";
    return members.isVoter(id) ? "voter" : "learner";
  }

  #tick(): void {
    const { clock } = this.#host;
    this.#cancel = clock.wake(clock.now() + reportEveryMs, () => this.#tick());
    const state = this.#ownState();
    if (state === "emptied") this.#returning.add(this.#host.id);
    else if (state === "voter") this.#returning.delete(this.#host.id);
    this.#report(state);
    void this.step();
  }

  /** Makes the next change now, instead of within half a second. Never throws. */
  async step(): Promise<void> {
    if (this.#isClosed) return;
    await this.#reconciler
      .step()
      .catch((error) => this.#warn(`The members cannot be changed yet: ${errorText(error)}`));
  }

  #report(state: State): void {
    const { id, leader, members } = this.#member.inspect();
    for (const to of new Set([...members.all, leader ?? id])) if (to !== id) this.#channel.send(to, state);
  }

  /** The next member to demote or to promote. */
  #misplaced(): NodeId | undefined {
    const { members, isUncounted } = this.#member.inspect();
    // A report may be outdated, so the protocol's last message must agree with it.
    const needsChange = (id: NodeId): boolean =>
      this.#stateOf(id) === "emptied"
        ? members.isVoter(id) && isUncounted?.(id) === true
        : this.#stateOf(id) === "learner" && members.learners.includes(id) && isUncounted?.(id) !== true;
    const found = members.all.filter(needsChange);
    return found.length === 0 ? undefined : this.#wanted().find((id) => found.includes(id));
  }

  async #next(): Promise<MemberChange | undefined> {
    const [member, options] = [this.#member, this.#options];
    if (this.#misplaced() === undefined && (await options.next?.()) === undefined) return undefined;
    const committed = member.inspect().commitIndex;
    // The options may depend on entries that a new leader has not applied yet.
    await member.barrier();
    const id = this.#misplaced();
    const { voters, learners } = member.status();
    const votes = id !== undefined && voters.includes(id);
    if (id === undefined || (!votes && member.inspect().matchIndex(id) < committed)) return options.next?.();
    const others = (ids: readonly NodeId[]): NodeId[] => ids.filter((other) => other !== id);
    const change: MemberChange = votes
      ? { type: "voters", voters: others(voters), learners: [...learners, id] }
      : { type: "voters", voters: [...voters, id], learners: others(learners) };
    this.#own.set(change, votes ? "" : `${id} has caught up, and now votes.`);
    return change;
  }

  #ended(change: MemberChange, error: Error | undefined): unknown {
    const success = this.#own.get(change);
    if (success === undefined) return this.#options.ended?.(change, error);
    if (error) throw error;
    return success && this.#warn(success);
  }

  #warn(text: string): void {
    if (!this.#isClosed && text !== this.#warning) this.#host.warn(text);
    this.#warning = text;
  }

  [Symbol.dispose](): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#cancel();
    this.#stopListening();
    try {
      this.#report("stopped");
    } catch {
      // The host was closed first. The other members notice the silence.
    }
    this.#channel[Symbol.dispose]();
  }
}
