import type { Configuration, FirstMembers } from "@coterie/log-engine";
import { weightOf } from "@coterie/log-engine/internal";
import type { Host } from "@coterie/node-kit";
import type { Cancel, Channel, NodeId } from "@coterie/ports";

/** An election takes a few election timeouts. If there is no leader after this many timeouts, something is wrong. */
const timeoutsMax = 10;
const patienceMsMin = 10_000;

/** Warns the operator when a group has no leader, because callers would otherwise wait without knowing why. */
export class NoLeaderWarning {
  readonly #host: Omit<Host, "epoch">;
  readonly #group: string;
  readonly #patienceMs: number;
  readonly #voters: () => readonly NodeId[];
  readonly #reason: () => string | undefined;
  readonly #obstacle: () => string | undefined;
  readonly #heard: Set<NodeId> = new Set();
  /** Set while there is no leader. */
  #cancel: Cancel | undefined;
  #isStopped = false;

  /** `reason` replaces the whole warning, and `obstacle` its guess at the cause. */
  constructor(
    host: Omit<Host, "epoch">,
    group: string,
    electionTimeoutMs: number,
    voters: () => readonly NodeId[],
    reason: () => string | undefined = () => undefined,
    obstacle: () => string | undefined = () => undefined,
  ) {
    this.#obstacle = obstacle;
    this.#reason = reason;
    this.#host = host;
    this.#group = group;
    this.#patienceMs = Math.max(patienceMsMin, timeoutsMax * electionTimeoutMs);
    this.#voters = voters;
    this.hasLeader(false);
  }

  /** Returns the channel, and notes which members send messages while there is no leader. */
  overhear<Message>(channel: Channel<Message>): Channel<Message> {
    const receive = channel.receive.bind(channel);
    channel.receive = (receiver) =>
      receive((from, message) => {
        if (this.#cancel) this.#heard.add(from);
        receiver(from, message);
      });
    return channel;
  }

  hasLeader(has: boolean): void {
    if (this.#isStopped || has === (this.#cancel === undefined)) return;
    this.#cancel?.();
    this.#cancel = undefined;
    this.#heard.clear();
    // A simulated `warn` has a clock whose timers do not change the run, so that saved plans replay.
    const { clock } = (this.#host.warn as { simulated?: Pick<Host, "clock"> }).simulated ?? this.#host;
    if (!has) this.#cancel = clock.wake(clock.now() + this.#patienceMs, () => this.#warn());
  }

  #warn(): void {
    const { id } = this.#host;
    const voters = this.#voters();
    if (!voters.includes(id)) return;
    const silent = voters.filter((voter) => voter !== id && !this.#heard.has(voter));
    const who = silent.length > 0 ? `hears nothing from ${silent.join(", ")}` : "hears all others";
    const cause =
      this.#obstacle() ??
      `Most of ${voters.join(", ")} must agree on one, and ${id} ${who}. Are they up, with this group open, and are their addresses right?`;
    const text = `Group "${this.#group}" has had no leader for ${this.#patienceMs / 1_000} s. ${cause}`;
    this.#host.warn(this.#reason() ?? text);
  }

  /** Stops the warnings for good, even if the member only learns later that there is no leader. */
  stop(): void {
    this.hasLeader(true);
    this.#isStopped = true;
  }
}

const failedTermsMax = 4;
/** When a host has last warned of elections. Many groups have the same problem at once, so it warns once a minute. */
const warnedAt: WeakMap<Host["clock"], number> = new WeakMap();

/** Warns the operator when one term after another ends without a commit. */
export class ElectionsWarning {
  readonly #host: Pick<Host, "clock" | "warn">;
  readonly #group: string;
  #term = 0;
  #commitIndex = -1;
  #failed = 0;

  constructor(host: Pick<Host, "clock" | "warn">, group: string) {
    this.#host = host;
    this.#group = group;
  }

  entered(term: number, commitIndex: number): void {
    if (term === this.#term) return;
    this.#failed = commitIndex === this.#commitIndex ? this.#failed + 1 : 0;
    this.#term = term;
    this.#commitIndex = commitIndex;
    if (this.#failed !== failedTermsMax) return;
    const { clock } = this.#host;
    if (clock.now() - (warnedAt.get(clock) ?? Number.NEGATIVE_INFINITY) < 60_000) return;
    warnedAt.set(clock, clock.now());
    this.#host.warn(
      `${failedTermsMax} elections in a row have given group "${this.#group}" no working leader, so its members now wait longer for each other. Check their disks, their load and the network between them.`,
    );
  }
}

/** The warning of a sole member that goes on from a copy of its folder. */
export function adoptedItselfWarning(group: string, id: NodeId): string {
  return `The folder of ${id} is a copy: it was restored from a backup, or moved. Group "${group}" has no other member, so it goes on from the copy, without any later writes. Do not start the original folder again.`;
}

/** The warning when a node returns that a recovery has removed from the group. */
export function oldNodeWarning(group: string, id: NodeId, old: NodeId): string {
  return `Group "${group}" was recovered, and ${id} refuses ${old}, whose folder is from before the recovery. The old nodes may serve outdated data as a group of their own. Stop ${old}, and keep its folder, which may have writes that the recovery has lost. Then start it with an empty folder and voters: [], and add it to the group.`;
}

/** The warning when another node's log belongs to a second history with the same name. */
export function otherHistoryWarning(group: string, id: NodeId, other: NodeId): string {
  return `Group "${group}" was begun twice, or continues from an adopted copy. ${id} and ${other} have different histories, so they ignore each other. Keep all folders, because each history may have acknowledged writes. Choose the history to continue. Start the nodes of the other one with empty folders.`;
}

/** The warning when a node with a new folder finds that it is a member already. */
export function joinWarning(group: string, id: NodeId, member: NodeId): string {
  return `${id} has an empty folder, but does not begin group "${group}", because ${member} counts it as a member of that group already. It joins that group. To begin again without the old data, empty the folders of all members.`;
}

/** The warning for options of the first start that match neither the group's first members nor its current members. */
export function otherOptionsWarning(
  id: NodeId,
  options: FirstMembers & { readonly group: string },
  first: Configuration | undefined,
  now: Configuration,
): string | undefined {
  const { group, witness, commitQuorum, weights, priorities } = options;
  const fits: Record<string, (stored: Configuration) => boolean> = {
    // The folder has confirmed that this node is a witness, even if the group has not added it yet.
    witness: ({ voters }) => witness === id || witness === voters.find((voter) => voter.witness)?.id,
    commitQuorum: (stored) => commitQuorum === (stored.commitQuorum || undefined),
    weights: ({ voters }) =>
      voters.every((voter) => {
        const { set, weight } = weightOf(voter.id, weights ?? []);
        return set === voter.set && weight === voter.weight;
      }),
    priorities: ({ voters }) =>
      (options.voters.length === 0 && Object.keys(priorities ?? {}).length === 0) ||
      voters.every((voter) => (priorities?.[voter.id] ?? 0) === (voter.priority ?? 0)),
  };
  if (now.voters.length === 0 && witness !== undefined && witness !== id)
    return `${id} joins group "${group}" as a full member, because the option witness names ${witness}. If ${id} should be the witness, move its folder aside, and pass its own id.`;
  const stored = [first ?? now, now].filter(({ voters }) => voters.length > 0);
  // A founder that lists the voters describes the whole group, so an option that it leaves out may differ too.
  const isWhole = options.voters.length > 0 && stored.length === 2;
  const names = Object.keys(fits).filter(
    (name) => (isWhole || options[name as keyof FirstMembers] !== undefined) && !stored.some(fits[name]!),
  );
  if (stored.length === 0 || names.length === 0) return undefined;
  return `Group "${group}" has stored another value for ${names.join(" and ")}, and keeps it: the option counts only when a group begins. To change it, call changeMembers on the leader.`;
}
