import type { Host } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { Marker } from "@coterie/service-kit/internal";
import { nextRepair } from "../../core/shards/owner-repair.ts";
import { StoreOptionError } from "../../errors.ts";
import type { GroupParts } from "../group.ts";

/** Exists from the recovery of a store's shards until each key has one owner again. */
export const recoveredShards = (group: string): Marker => new Marker("recovered-shards", group);

/** The only voter waits for nothing but the replay of its logs. */
const wait: Wait = { timeoutMs: 2 ** 30 };

/** Gives each key one owner. This node must be the only voter of all shards. Throws `StoreOptionError`, and the logs' errors. */
export async function repairOwners(
  host: Host,
  shards: readonly GroupParts[],
  pieceBytes: number,
): Promise<void> {
  await Promise.all(shards.map(({ log }) => log.barrier(wait)));
  for (;;) {
    const states = shards.map(({ machine }) => machine.state);
    const repair = nextRepair(states, pieceBytes);
    if (repair === undefined) return;
    const { shard, command, lost } = repair;
    const { refused } = await shards[shard]!.log.propose(command, wait);
    if (refused !== undefined)
      throw new StoreOptionError(
        `The recovered shards disagree about the owners of some keys, and shard ${shard} refuses the repair (${refused}). Recover another node, or restore a backup.`,
      );
    if (lost)
      host.warn(
        `The recovery has lost the keys from ${JSON.stringify(lost.from)} to ${lost.to === null ? "the end" : JSON.stringify(lost.to)}. They had moved between shards, and had not arrived on this node. To get them back, restore a backup.`,
      );
  }
}
