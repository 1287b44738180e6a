import { majority } from "../placement/member-placement.ts";
import type { TableEffect } from "../table-core.ts";
import type { KademliaReplica } from "./kademlia-replica.ts";
import type { Search } from "./search.ts";

/** Maximum number of keys that are checked at a time. */
const askedMax = 16;
const none: Set<string> = new Set();

export interface DeletionCheckParts {
  readonly copies: number;
  /** With `auto`, the node discards a value if the nearest nodes that have stayed lack it. Otherwise it stops. */
  readonly whenAwayTooLong: "auto" | "stop" | "discard" | "keep";
  /** Asks the nodes nearest to a key for their entries. */
  readonly search: (key: string, done: (search: Search) => void) => void;
  readonly tell: (effect: TableEffect) => void;
}

/**
 * Checks a node's values if it was away so long that other nodes have dropped tombstones. Until the nodes nearest to a key have
 * been asked, its value is neither returned to readers nor sent to other nodes.
 */
export class DeletionCheck {
  readonly #replica: KademliaReplica;
  readonly #parts: DeletionCheckParts;
  /** Keys still to be checked. Undefined if the node was not away that long, or all keys have been checked. */
  #keys: Set<string> | undefined;
  #waiting: string[] = [];
  #asked = 0;
  #isAsking = false;
  #hasStopped = false;

  constructor(replica: KademliaReplica, parts: DeletionCheckParts) {
    this.#replica = replica;
    this.#parts = parts;
  }

  get #unverified(): Set<string> {
    if (!this.#replica.isStale) this.#keys = undefined;
    else this.#keys ??= new Set([...this.#replica.store.values()].map(({ entry }) => entry.key));
    return this.#keys ?? none;
  }

  get isDone(): boolean {
    return this.#unverified.size === 0;
  }

  has(key: string): boolean {
    return this.#unverified.has(key);
  }

  /** Another node has sent the current entry of this key. If it was merged, the old part still needs its check. */
  verified(key: string): void {
    if (this.#replica.ownPart(key) === this.#replica.store.get(key)) this.#unverified.delete(key);
  }

  /** Checks all keys, unless that is already running. */
  start(): void {
    if (this.#asked === 0 && this.#waiting.length === 0) this.#waiting = [...this.#unverified];
    this.#next();
  }

  #next(): void {
    // A search may end immediately and call this method again. The loop of the first call then continues.
    if (this.#isAsking) return;
    this.#isAsking = true;
    while (this.#asked < askedMax && this.#waiting.length > 0) {
      const key = this.#waiting.pop()!;
      if (!this.has(key)) continue;
      this.#asked++;
      this.#parts.search(key, (search) => {
        this.#asked--;
        if (this.has(key) && !this.#hasStopped) this.#judge(key, search);
        this.#next();
      });
    }
    this.#isAsking = false;
  }

  /** If no verified node has the value, it was deleted or only absent nodes had it. No node can tell which. */
  #judge(key: string, { nearest, answers }: Search): void {
    const [replica, { copies, whenAwayTooLong, tell }] = [this.#replica, this.#parts];
    const { members, forgottenMs = 0 } = replica.state;
    const near = nearest.slice(0, copies).map(({ node }) => answers.get(node)!.said);
    const all = [...answers.values()].map(({ said }) => said);
    // Too few replies, or a holder has missed no dropped tombstone and is about to notice that. The next round asks again.
    if (1 + near.length < majority(Math.max(1, members))) return;
    if (all.some(({ seenWallMs }) => seenWallMs !== undefined && seenWallMs >= forgottenMs)) return;
    const found = all.flatMap(({ entry }) => entry ?? []);
    const own = replica.ownPart(key);
    const isStored = !replica.copy(found).full;
    // The key may have been deleted and written again.
    const isOutdated = own && isStored && found.some(({ stamp }) => replica.mayBeDeleted(own, stamp));
    const isInDoubt = own && own === replica.ownPart(key) && (found.length === 0 || isOutdated);
    if (isInDoubt && members > 1 && whenAwayTooLong !== "keep") {
      const witnesses = near.filter(({ unverified }) => !unverified).length;
      const isLacking = isOutdated ? witnesses === near.length : witnesses > 0;
      const mayDiscard = whenAwayTooLong === "discard" || (whenAwayTooLong === "auto" && isLacking);
      const isLasting = !own.deleted && own.expiresAtMs === undefined;
      this.#hasStopped = isLasting && !mayDiscard;
      if (this.#hasStopped) return tell({ type: "awayTooLong", key });
      if (isLasting) tell({ type: "warning", kind: "dropsValues" });
      if (!own.deleted || isLacking) replica.discard(own);
    }
    this.#unverified.delete(key);
  }
}
