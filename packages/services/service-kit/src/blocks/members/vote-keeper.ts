import type { Consensus } from "@coterie/log-engine";
import { errorText, type Host } from "@coterie/node-kit";
import { jsonCodec } from "@coterie/node-kit/wire";
import type { Cancel, Channel, NodeId } from "@coterie/ports";
import { awaitsVote, type MemberChange, type MemberPolicy, Reconciler } from "./reconciler.ts";

type Member = Consensus<never, unknown, never, unknown>;

/** What a member reports about itself. */
type State = "voter" | "learner" | "unconfirmed" | "stopped";

const reportEveryMs = 500;
/** A member that has not reported for this long counts as stopped. */
const silentMs = 2_000;

/** Each member regularly tells the others its state on this channel. */
export function openReports(host: Host, group: string): Channel<State> {
  return host.transport.open(`votes/${group}`, jsonCodec<State>());
}

/** The optional members are the policy for all other changes, such as those that an operator asks for. */
export interface VoteKeeperOptions extends Partial<MemberPolicy> {
  /** The name of the group. */
  readonly group: string;
  /** The members that should vote. Other learners are never promoted. Default: none. */
  readonly voters?: () => readonly NodeId[];
}

/**
 * Keeps the members of a group that has no gossip. It knows which members run, and promotes each learner that should vote once
 * the learner has caught up.
 */
export class VoteKeeper implements Disposable {
  readonly #host: Host;
  readonly #member: Member;
  readonly #options: VoteKeeperOptions;
  readonly #channel: Channel<State>;
  readonly #reports: Map<NodeId, { readonly state: State; readonly at: number }> = new Map();
  readonly #reconciler: Reconciler;
  /** The changes that the options' policy has not asked for, each with the member that it promotes. */
  readonly #promotions: WeakMap<MemberChange, NodeId> = new WeakMap();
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
      if (member.inspect().members.all.includes(from))
        this.#reports.set(from, { state, at: host.clock.now() });
    });
    this.#tick();
  }

  /** Whether this member should vote, but its vote does not count yet. */
  get awaitsVote(): boolean {
    const state = this.#ownState();
    return state === "unconfirmed" || (state === "learner" && this.#wanted().includes(this.#host.id));
  }

  /** Whether a member runs and its vote counts. Undefined if it has never reported. */
  isVoting(id: NodeId): boolean | undefined {
    const state = this.#stateOf(id);
    return state === undefined ? undefined : state === "voter";
  }

  #wanted(): readonly NodeId[] {
    return this.#options.voters?.() ?? [];
  }

  #stateOf(id: NodeId): State | undefined {
    if (id === this.#host.id) return this.#ownState();
    const report = this.#reports.get(id);
    return report && this.#host.clock.now() - report.at > silentMs ? "stopped" : report?.state;
  }

  #ownState(): State {
    if (awaitsVote(this.#member)) return "unconfirmed";
    return this.#member.inspect().members.isVoter(this.#host.id) ? "voter" : "learner";
  }

  #tick(): void {
    const { clock } = this.#host;
    this.#cancel = clock.wake(clock.now() + reportEveryMs, () => this.#tick());
    this.#report(this.#ownState());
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

  #nextVoter(): NodeId | undefined {
    const running = this.#member.status().learners.filter((id) => this.#stateOf(id) === "learner");
    return running.length === 0 ? undefined : this.#wanted().find((id) => running.includes(id));
  }

  async #next(): Promise<MemberChange | undefined> {
    const [member, options] = [this.#member, this.#options];
    if (this.#nextVoter() === undefined && (await options.next?.()) === undefined) return undefined;
    const committed = member.inspect().commitIndex;
    // The options may depend on entries that a new leader has not applied yet.
    await member.barrier();
    const id = this.#nextVoter();
    if (id === undefined || member.inspect().matchIndex(id) < committed) return options.next?.();
    const change: MemberChange = { type: "voters", voters: [...member.status().voters, id] };
    this.#promotions.set(change, id);
    return change;
  }

  #ended(change: MemberChange, error: Error | undefined): unknown {
    const id = this.#promotions.get(change);
    if (id === undefined) return this.#options.ended?.(change, error);
    if (error) throw error;
    return this.#warn(`${id} has caught up, and now votes.`);
  }

  #warn(text: string): void {
    if (!this.#isClosed && text !== this.#warning) this.#host.warn(text);
    this.#warning = text;
  }

  [Symbol.dispose](): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#cancel();
    try {
      this.#report("stopped");
    } catch {
      // The host was closed first. The other members notice the silence.
    }
    this.#channel[Symbol.dispose]();
  }
}
