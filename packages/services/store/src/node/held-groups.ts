// For the code that keeps a store within its share of a disk or a heap.
import type { Wait } from "@coterie/ports";
import type { Command, Result } from "../core/commands.ts";
import type { HistoryAges } from "../core/keyspace/history-ages.ts";
import type { ExplainFull } from "../errors.ts";
import type { Store } from "../store.ts";
import { Group } from "./group.ts";
import { Shards } from "./shards/shards.ts";
import { StoreNode } from "./store-node.ts";

/** This node's copy of a shard, or of a store without shards. */
export interface HeldGroup {
  readonly state: {
    readonly keyspace: Readonly<Record<"bytes" | "historyBytes" | "revision" | "compacted", number>>;
  };
  propose(command: { readonly type: "compact"; readonly revision: number }, wait?: Wait): Promise<Result>;
}

export interface AgedGroup {
  readonly state: HeldGroup["state"] & { readonly ages?: HistoryAges | undefined };
  propose(command: Command, wait?: Wait): Promise<Result>;
}

export const storingAges = (ages: HistoryAges): Command => ({ type: "tick", ages }) as Command;

/** Lets `fullnessOf` report the share of a quota. With undefined, it reports the share of the store's limit. */
export function reportFullness(store: Store, share: () => number | undefined, explain?: ExplainFull): void {
  if (!(store instanceof StoreNode)) return;
  if (explain) store.base.explainFull = explain;
  const ofLimit = store.base.fullness!.bind(store.base);
  store.base.fullness = async (wait) => share() ?? ofLimit(wait);
}

/** The copies by the number of their shard. Undefined for a shard that this node does not hold. */
export function heldGroupsOf(store: Store): readonly (HeldGroup | undefined)[] {
  const base = store instanceof StoreNode ? store.base : undefined;
  if (base instanceof Shards) return base.all.map((shard) => shard.held && shard.local);
  return base instanceof Group ? [base] : [];
}

/** Resolves when this node has applied more commands. Throws once the store has stopped. */
export function nextChangeOf(store: Store): Promise<void> {
  const { feed } = store as StoreNode;
  feed.check();
  return feed.next();
}
