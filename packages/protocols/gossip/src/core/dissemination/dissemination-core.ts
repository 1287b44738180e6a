import type { Core } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";

/** An item was received for the first time. */
export interface Heard<Item> {
  readonly type: "heard";
  readonly item: Item;
  readonly from: NodeId;
}

/** The core has given up an item, and has counted that in this metric. */
export interface Lost {
  readonly type: "lost";
  readonly metric: "given_up_total" | "crowded_out_total" | "refused_total" | "too_late_total";
}

/** A core that delivers items to every node, by rumors, flooding or a tree. */
export interface DisseminationCore<Item, Message> extends Core<Message, never, Heard<Item> | Lost> {
  /** Whether so many items wait that `tell` should not be called. */
  readonly isBusy?: boolean;
  /** Sends a new item from this node. Its id must never have been used before. */
  tell(item: Item, now: number): void;
  /** Sends the items that only this node may have, because it closes. */
  flush?(now: number): void;
  metrics(): Readonly<Record<string, number>>;
}

/** An application message in transit. Its encoded form is kept, so that forwarding does not encode it again. */
export interface Item<Message> {
  /** Globally unique: node id, its epoch and a counter. */
  readonly id: string;
  readonly payload: Uint8Array;
  readonly message: Message;
}
