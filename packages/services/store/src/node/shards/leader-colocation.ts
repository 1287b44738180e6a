import type { Changeable } from "@coterie/log-engine/internal";
import type { Host } from "@coterie/node-kit";
import type { Cancel, NodeId } from "@coterie/ports";
import type { ShardReplica } from "../replicas/shard-replica.ts";

const lookEveryMs = 500;
/** After a transfer, this node leaves the shard's leadership alone for this long. A transfer delays the shard's writes. */
const restMs = 10_000;
/** Shards are busy if together they have this fraction of the changes that make a single shard hot. */
const busyShare = 0.1;

/** A local replica at one moment. */
interface Sample {
  readonly shard: ShardReplica;
  readonly log: Changeable;
  readonly leader: NodeId | null;
  /** Equal for shards with the same voters. */
  readonly voters: string;
  readonly written: number;
  readonly hotWrites: number;
}

/**
 * Gives busy shards with the same voters one leader: the leader of the first of these shards. Their entries then travel in the
 * same messages and share disk syncs. With different leaders, each node sends small batches to every other node and syncs for
 * each of them, which costs all nodes more than one leader's additional work.
 */
export class LeaderColocation {
  readonly #host: Host;
  readonly #shards: readonly ShardReplica[];
  #before: ReadonlyMap<ShardReplica, Sample> = new Map();
  readonly #transferredAt: Map<ShardReplica, number> = new Map();
  #cancel: Cancel = () => {};

  constructor(host: Host, shards: readonly ShardReplica[]) {
    this.#host = host;
    this.#shards = shards;
    this.#look();
  }

  #look(): void {
    const { clock } = this.#host;
    const samples = this.#shards.flatMap((shard) => sampleOf(shard) ?? []);
    for (const voters of new Set(samples.map((sample) => sample.voters))) {
      const alike = samples.filter((sample) => sample.voters === voters);
      if (this.#isBusy(alike)) this.#colocate(alike.filter(({ log }) => sharesJournal(log)));
    }
    this.#before = new Map(samples.map((sample) => [sample.shard, sample]));
    this.#cancel = clock.wake(clock.now() + lookEveryMs, () => this.#look());
  }

  #isBusy(samples: readonly Sample[]): boolean {
    let changes = 0;
    // After a snapshot was restored, the count starts at 0 again.
    for (const { shard, written } of samples)
      changes += Math.max(0, written - (this.#before.get(shard)?.written ?? written));
    return (changes * 1_000) / lookEveryMs >= busyShare * samples[0]!.hotWrites;
  }

  #colocate([first, ...others]: readonly Sample[]): void {
    const { id, clock } = this.#host;
    const to = first?.leader;
    // A new leader may be temporary, for example while an operator moves all leaders away from a node.
    if (!to || to === id || to !== this.#before.get(first.shard)?.leader) return;
    for (const { shard, log, leader } of others) {
      if (leader !== id || !mayLead(shard, log, to, id)) continue;
      if (clock.now() - (this.#transferredAt.get(shard) ?? Number.NEGATIVE_INFINITY) < restMs) continue;
      this.#transferredAt.set(shard, clock.now());
      void transfer(log, to);
    }
  }

  close(): void {
    this.#cancel();
  }
}

function sampleOf(shard: ShardReplica): Sample | undefined {
  const { log, state } = shard;
  if (!log || !state) return undefined;
  const { leader, voters } = log.status();
  const { written, limits } = state;
  return { shard, log, leader, voters: String([...voters].sort()), written, hotWrites: limits.hotWrites };
}

/** Only a log with its own journal counts disk syncs. Such logs share nothing, so one leader would not help them. */
function sharesJournal(log: Changeable): boolean {
  return log.metrics !== undefined && log.metrics().disk_syncs_total === undefined;
}

/** False if the node would soon give up the leadership again: it is about to leave the shard, is slow, or has a lower priority. */
function mayLead(shard: ShardReplica, log: Changeable, node: NodeId, leader: NodeId): boolean {
  const { members, isPoorLeader } = log.inspect?.() ?? {};
  if (isPoorLeader?.(node)) return false;
  if (members && members.priority(node) < members.priority(leader)) return false;
  return shard.planned?.includes(node) ?? true;
}

async function transfer(log: Changeable, to: NodeId): Promise<void> {
  try {
    await log.transferLeadership(to, { leaderOnly: true });
  } catch {
    // The shard works with any leader. If it stays busy, a later look tries again.
  }
}
