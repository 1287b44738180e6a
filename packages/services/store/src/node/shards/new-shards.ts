import type { Host } from "@coterie/node-kit";
import { type Method, RemoteError, type Rpc } from "@coterie/node-kit/rpc";
import { jsonCodec } from "@coterie/node-kit/wire";
import type { NodeId } from "@coterie/ports";
import { type LeaseId, leaseFields } from "../../core/lease-id.ts";
import type { PlacementPlan } from "../replicas/replica-placement.ts";
import type { ShardReplica } from "../replicas/shard-replica.ts";

/** Returns the option `groups` of a node. */
const groupsMethod: Method<null, number> = { name: "Groups", request: jsonCodec(), response: jsonCodec() };

const askOptions = { timeoutMs: 2_000, retryMs: 500 };
/** A member that is silent for longer is down, and delays no migration. It refuses calls if it starts with too few groups. */
const restartMs = 60_000;
const leasesAtOnce = 256;

/** Whether a shard has never owned keys, as far as this node knows. */
export const isNew = (shards: readonly ShardReplica[], index: number): boolean =>
  index > 0 && shards[index]!.summary.reach === 0;

/** Prepares a shard for its first keys. The store may have got that shard only recently, one member at a time. */
export class NewShards {
  readonly #host: Host;
  readonly #shards: readonly ShardReplica[];
  readonly #plan: PlacementPlan | undefined;
  readonly #rpc: Rpc;
  /** When each silent member was first and last asked. */
  #silent: ReadonlyMap<NodeId, { readonly since: number; readonly askedAt: number }> = new Map();

  constructor(host: Host, shards: readonly ShardReplica[], rpc: Rpc, plan: PlacementPlan | undefined) {
    this.#host = host;
    this.#shards = shards;
    this.#plan = plan;
    this.#rpc = rpc;
    this.#rpc.serve(groupsMethod, async () => shards.length);
  }

  /** Resolves with whether `source`, which this node leads, may give keys to a shard now. Throws the log's errors. */
  async prepare(source: ShardReplica, to: number): Promise<boolean> {
    if (!isNew(this.#shards, to)) return true;
    if (!(await this.#isOpenEverywhere(source, to))) return false;
    const copied = new Map<LeaseId, number>();
    const copy = (): Promise<boolean> => copyLeases(source, this.#shards[to]!, copied);
    // A renewal during the first pass may have found no copy to renew.
    return (await copy()) && (copied.size === 0 || copy());
  }

  /** A member without the shard could not read its keys, and would not renew its leases. */
  async #isOpenEverywhere(source: ShardReplica, to: number): Promise<boolean> {
    const { clock, id: own } = this.#host;
    const voters = new Set([...this.#shards[0]!.voters, ...source.voters]);
    const members = new Set([...voters, ...(this.#plan?.members() ?? []).map(({ id }) => id)]);
    members.delete(own);
    const askedAt = clock.now();
    const silent = new Map<NodeId, { readonly since: number; readonly askedAt: number }>();
    const hasShard = async (id: NodeId): Promise<boolean> => {
      try {
        return (await this.#rpc.call(id, groupsMethod, null, askOptions)) > to;
      } catch (error) {
        // A voter with a single group does not serve the method.
        if (error instanceof RemoteError && error.remoteCode === "ERR_UNKNOWN_METHOD" && voters.has(id))
          return false;
        const before = this.#silent.get(id);
        const since = before && askedAt - before.askedAt < restartMs ? before.since : askedAt;
        silent.set(id, { since, askedAt });
        return askedAt - since >= restartMs;
      }
    };
    const answers = await Promise.all([...members].map(hasShard));
    this.#silent = silent;
    return !answers.includes(false);
  }

  close(): void {
    this.#rpc[Symbol.dispose]();
  }
}

/** Copies the leases whose deadlines are not in `copied`, and adds them to it. Resolves with whether all were accepted. */
async function copyLeases(
  source: ShardReplica,
  target: ShardReplica,
  copied: Map<LeaseId, number>,
): Promise<boolean> {
  // The state then has all earlier renewals, and the current time.
  await source.propose({ type: "tick" });
  const { state } = source;
  if (!state) return false;
  const leases = [...state.leases].filter(({ exactId, deadline }) => copied.get(exactId) !== deadline);
  for (let i = 0; i < leases.length; i += leasesAtOnce) {
    const live = leases.slice(i, i + leasesAtOnce).filter(({ deadline }) => deadline > state.time);
    const copies = live.map(({ exactId, ttlMs, deadline }) => {
      copied.set(exactId, deadline);
      return target.propose({ type: "grant", ...leaseFields(exactId), ttlMs, leftMs: deadline - state.time });
    });
    if ((await Promise.all(copies)).some(({ refused }) => refused !== undefined)) return false;
  }
  return true;
}
