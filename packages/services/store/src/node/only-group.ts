import { StoreOptionError } from "../errors.ts";
import type { Store } from "../store.ts";
import { Group } from "./group.ts";
import { Shards } from "./shards/shards.ts";
import { StoreNode } from "./store-node.ts";
import type { ChangeFeed } from "./watches/change-feed.ts";

/** Throws `StoreOptionError` unless the store has one group, and this node has a copy of it. */
export function onlyGroupOf(store: Store): { readonly group: Group; readonly feed: ChangeFeed } {
  const node = store instanceof StoreNode ? store : undefined;
  const group = node?.base instanceof Shards ? node.base.only : node?.base;
  if (!node || !(group instanceof Group)) throw new StoreOptionError("This needs a store of one group.");
  return { group, feed: node.feed };
}
