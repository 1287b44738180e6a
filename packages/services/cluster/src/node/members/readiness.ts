import type { Membership } from "@coterie/gossip";
import type { Deadline, Host } from "@coterie/node-kit";
import type { Rpc } from "@coterie/node-kit/rpc";
import type { Chosen } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import { collectReports, type Group, type OpenGroups } from "@coterie/service-kit/internal/node";
import { oddUpTo } from "../../core/next-change.ts";
import type { VotingOptions } from "../../options.ts";
import { awaitsVote } from "../../peers/groups.ts";
import { hasDisk } from "../../peers/metadata.ts";
import { problemsOf } from "../../problems/problem-watch.ts";
import type { ShardKeeper } from "./shard-keeper.ts";

const answerMs = 1_000;
/** Gossip declares a stopped node failed within this time. */
const detectionMs = 60_000;
/** After `steadyMs`, a leader promotes spares within this time, unless another spare is behind or the leader wants fewer voters. */
const promotionMs = 15_000;
const probeEveryMs = 10_000;
const probeMs = 5_000;

export interface ReadinessParts {
  readonly host: Host;
  readonly membership: Membership;
  readonly rpc: Rpc;
  readonly groups: OpenGroups;
  readonly shards: Pick<ShardKeeper, "missing" | "elsewhere">;
  readonly voting: Chosen<VotingOptions>;
  readonly isLeaving: (id: NodeId) => boolean;
  readonly demandOpen: () => void;
}

/**
 * Finds out whether the next node may be stopped. A load balancer asks the same question as a deployment, so a node waits for
 * other nodes only if that wait ends by itself, and only until it has been ready once.
 */
export class Readiness {
  readonly #parts: ReadinessParts;
  /** When this node was first found to have caught up. */
  #caughtUpAt: number | undefined;
  #wasReady = false;
  #probedAt: number = Number.NEGATIVE_INFINITY;
  #hasProbeFailed = false;

  constructor(parts: ReadinessParts) {
    this.#parts = parts;
  }

  /** Called once this node has caught up. Resolves with whether it had to wait. Throws `TimeoutError` and `StoppedError`. */
  async waitForVoters(deadline: Deadline, allVoters: boolean): Promise<boolean> {
    for (let known: string | undefined; ;) {
      const obstacle = await this.#obstacle(deadline, allVoters);
      this.#parts.demandOpen();
      if (obstacle === undefined) return known !== undefined;
      // If the deadline has cut the questions short, a healthy voter may have had no time to answer.
      if (known === undefined || deadline.clock.now() < deadline.at) known = obstacle;
      await deadline.pause(known);
    }
  }

  /** Why the next node must not be stopped; undefined if there is no reason. */
  async #obstacle(deadline: Deadline, allVoters: boolean): Promise<string | undefined> {
    const { host, groups, shards } = this.#parts;
    const { id } = host;
    const missing = this.#wasReady ? undefined : shards.missing;
    if (missing !== undefined) return `Node ${id} is still getting its replica of the shard ${missing}.`;
    const vacancy = this.#wasReady ? undefined : await this.#vacancy(deadline);
    if (vacancy !== undefined) return `Node ${id} has caught up, but ${vacancy}`;
    this.#wasReady = true;
    const absent = allVoters
      ? await this.#absentVoters([...groups.keys(), ...Object.keys(shards.elsewhere())], deadline)
      : [];
    if (absent.length === 0) return undefined;
    return `Node ${id} is ready, but the vote of ${absent.join(", ")} does not count. Do not stop another node.`;
  }

  /** Describes a vote that this spare is about to get. */
  async #vacancy(deadline: Deadline): Promise<string | undefined> {
    const { host, membership, groups, voting, isLeaving } = this.#parts;
    const alive = membership.alive();
    const hasDisks = alive.some((member) => hasDisk(member));
    const mayVote = (id: NodeId): boolean =>
      alive.some((member) => member.id === id && hasDisk(member) === hasDisks) && !isLeaving(id);
    const asSpare = [...groups].filter(([, group]) => !group.status().voters.includes(host.id));
    if (asSpare.length === 0 || !mayVote(host.id)) return undefined;
    this.#caughtUpAt ??= host.clock.now();
    const waitedMs = host.clock.now() - this.#caughtUpAt;
    for (const [, group] of waitedMs < voting.steadyMs + promotionMs ? asSpare : []) {
      const { voters, learners } = group.status();
      const spares = new Set([host.id, ...learners.filter(mayVote)]);
      if (Math.min(voting.voters, oddUpTo(voters.length + spares.size)) > voters.length)
        return "it is not a voter yet, and the cluster has too few voters.";
    }
    const names = asSpare.map(([name]) => name);
    // No spare replaces a voter that the other nodes can still reach.
    const absent = (await this.#absentVoters(names, deadline)).filter(
      (id) => waitedMs < detectionMs || !alive.some((member) => member.id === id),
    );
    if (absent.length === 0) return undefined;
    return `it has not replaced the voter ${absent.join(", ")}, which does not answer. Start that node, remove it, or wait for replaceAfterMs.`;
  }

  /** The other voters of these groups that do not answer, or do not take part. Gossip would notice that too late. */
  async #absentVoters(names: readonly string[], deadline: Deadline): Promise<NodeId[]> {
    const { host, membership, rpc, groups, shards } = this.#parts;
    const elsewhere = shards.elsewhere();
    const votersOf = (name: string): readonly NodeId[] =>
      (groups.get(name)?.status() ?? elsewhere[name])?.voters ?? [];
    const asked = [...new Set(names.flatMap(votersOf))].filter((id) => id !== host.id);
    const reports = await collectReports(rpc, asked, { ...deadline.rest(), silenceMs: answerMs });
    const takesPart = (id: NodeId, name: string): boolean => {
      const { leader = null, voters = [], isChanging } = reports.get(id)?.groups[name] ?? {};
      if (problemsOf(membership.member(id)?.metadata ?? {}).length > 0) return false;
      return leader !== null && voters.includes(id) && !isChanging;
    };
    return asked.filter((id) => names.some((name) => votersOf(name).includes(id) && !takesPart(id, name)));
  }

  /**
   * Whether this node can do its work, for the metrics. An idle group sends no messages and may not notice a problem, so this
   * also starts a read in each group, whose outcome later calls report.
   */
  isWorking(): boolean {
    const { host, groups } = this.#parts;
    const all = [...groups.values()];
    if (host.clock.now() >= this.#probedAt + probeEveryMs) {
      this.#probedAt = host.clock.now();
      void Promise.allSettled(all.map(async (group) => group.barrier({ timeoutMs: probeMs }))).then(
        (reads) => {
          // A shard may have moved away meanwhile.
          const held = new Set(groups.values());
          this.#hasProbeFailed = reads.some(({ status }, i) => status === "rejected" && held.has(all[i]!));
        },
      );
    }
    const hasProblem = this.#hasProbeFailed || host.failed.aborted || (host.health?.problems.length ?? 0) > 0;
    const serves = (group: Group): boolean => {
      const { leader, isDiverged } = group.status();
      return leader !== null && !isDiverged && !awaitsVote(group);
    };
    return !hasProblem && all.every(serves);
  }
}
