import { majority } from "../placement/member-placement.ts";
import type { KademliaReplica } from "./kademlia-replica.ts";
import type { Search } from "./search.ts";

/** Maximum number of keys that are checked at a time. */
const askedMax = 16;
const none: Set<string> = new Set();

/**
 * Checks a node's values if it was away so long that other nodes have dropped tombstones. Until the nodes nearest to a key have
 * been asked, its value is neither returned to readers nor sent to other nodes.
 */
export class DeletionCheck {
  readonly #replica: KademliaReplica;
  readonly #copies: number;
  /** Asks the nodes nearest to a key for their entries. */
  readonly #search: (key: string, done: (search: Search) => void) => void;
  /** Keys still to be checked. Undefined if the node was not away that long, or all keys have been checked. */
  #keys: Set<string> | undefined;
  #waiting: string[] = [];
  #asked = 0;
  #isAsking = false;

  constructor(
    replica: KademliaReplica,
    copies: number,
    search: (key: string, done: (search: Search) => void) => void,
  ) {
    this.#replica = replica;
    this.#copies = copies;
    this.#search = search;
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
      this.#search(key, (search) => {
        this.#asked--;
        if (this.has(key)) this.#judge(key, search);
        this.#next();
      });
    }
    this.#isAsking = false;
  }

  /** Drops the value as deleted if no other owner has it, and at least one of them has complete data. */
  #judge(key: string, { nearest, answers }: Search): void {
    const { members } = this.#replica.state;
    const near = nearest.slice(0, this.#copies).map(({ node }) => answers.get(node)!.said);
    // Too few replies: the next round asks again.
    if (1 + near.length < majority(Math.max(1, members))) return;
    const found = [...answers.values()].flatMap(({ said }) => said.entry ?? []);
    const own = this.#replica.ownPart(key);
    const witnesses = near.filter(({ unverified }) => !unverified).length;
    const isStored = !this.#replica.copy(found).full;
    const isDeleted = found.length === 0 && witnesses > 0;
    // The key may have been deleted and written again. But a node that was away too may share a write that the others lack.
    const isOutdated = own && isStored && found.some(({ stamp }) => this.#replica.mayBeDeleted(own, stamp));
    if (own && members > 1 && (isDeleted || (isOutdated && witnesses === near.length)))
      this.#replica.discard(own);
    this.#unverified.delete(key);
  }
}
