import type { NodeId } from "@coterie/ports";

// Two items that cross a cycle at the same time can prune different links of it, and so split the tree. Therefore only one sender
// at a time prunes the shared tree, and only with items that are far enough apart. That tree has short paths only for its first
// sender, so a node that keeps competing for it builds a tree of its own.

/** Decides which tree this node's items take, and which items may prune a tree. */
export class TreeChoice {
  readonly #self: NodeId;
  readonly #settleMs: number;
  #pruner: NodeId | undefined;
  #prunerUntil = Number.NEGATIVE_INFINITY;
  #prunesAgainAt = Number.NEGATIVE_INFINITY;
  #hasHeardOther = false;
  /** How many of this node's items have followed an item of another sender. */
  #contested = 0;
  /** When this node's own tree is ready. Undefined until it has sent the item that builds it. */
  #readyAt: number | undefined;

  /** The duplicates of an item usually arrive within `settleMs`. */
  constructor(self: NodeId, settleMs: number) {
    this.#self = self;
    this.#settleMs = settleMs;
  }

  /** Called for each new item. Of the recent senders on the shared tree, the lowest id prunes it, so that all nodes agree. */
  saw(sender: NodeId, isShared: boolean, now: number): void {
    this.#hasHeardOther ||= sender !== this.#self;
    if (!isShared || (now < this.#prunerUntil && sender > this.#pruner!)) return;
    this.#pruner = sender;
    this.#prunerUntil = now + this.#settleMs;
  }

  prunesShared(sender: NodeId): boolean {
    return sender === this.#pruner;
  }

  /** The marks of this node's next item. `crossingMs` returns how long an item may take to reach all nodes. */
  next(neighbours: number, crossingMs: () => number, now: number): { onOwnTree?: true; keepsLinks?: true } {
    if (this.#hasHeardOther) this.#contested++;
    this.#hasHeardOther = false;
    // The first item floods all links. After twice as many contested items, the average stays below one and a half copies.
    if (this.#readyAt === undefined && this.#contested > 2 * neighbours) {
      this.#readyAt = now + this.#settleMs;
      return { onOwnTree: true };
    }
    const tree = now >= (this.#readyAt ?? Number.POSITIVE_INFINITY) ? ({ onOwnTree: true } as const) : {};
    if (now < this.#prunesAgainAt) return { ...tree, keepsLinks: true };
    this.#prunesAgainAt = now + Math.min(crossingMs(), this.#settleMs);
    return tree;
  }
}
