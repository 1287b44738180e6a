import { refuseUnknown } from "@coterie/options";
import { InvalidOptionError, NoNodesError } from "../errors.ts";
import { type HashOptions, type Key, KeyHash } from "../hash/key.ts";
import { digest } from "../hash/murmur3.ts";
import type { Node, PlacedNode } from "../node.ts";
import { checkedHash, checkedInteger } from "../options.ts";
import type { Placement } from "../placement.ts";
import { Roster } from "../roster.ts";

/** Always throws `NoNodesError`. This is a function, so that it can be used after `??`. */
export function throwNoNodes(): never {
  throw new NoNodesError();
}

/**
 * The common part of all strategies. Each strategy implements `owner` itself, because it is the hot path: a method shared by
 * several classes becomes slow in all of them once a process uses two strategies.
 */
export abstract class Strategy implements Placement {
  abstract readonly strategy: string;
  readonly hashing: string;
  protected readonly roster: Roster;
  protected readonly keys: KeyHash;
  #fingerprint: { revision: number; text: string } | undefined;

  /** @param known the names of the strategy's own options */
  constructor(options: HashOptions, known: readonly string[] = []) {
    refuseUnknown(`new ${new.target.name}`, options, ["hash", "seed", ...known], InvalidOptionError);
    this.keys = new KeyHash(options);
    this.hashing = this.keys.name;
    this.roster = new Roster(this.keys);
  }

  get size(): number {
    return this.roster.size;
  }

  get revision(): number {
    return this.roster.revision;
  }

  has(id: string): boolean {
    return this.roster.has(id);
  }

  nodes(): readonly PlacedNode[] {
    return this.roster.sorted().map((index) => this.roster.node(index));
  }

  hash(key: Key): number {
    return this.keys.of(key);
  }

  abstract owner(key: Key): string;

  ownerAt(hash: number): string {
    const index = this.indexAt(checkedHash(hash));
    return this.roster.ids[index] ?? throwNoNodes();
  }

  owners(key: Key, count: number): string[] {
    return this.#ownersAt(this.keys.of(key), count);
  }

  ownersAt(hash: number, count: number): string[] {
    return this.#ownersAt(checkedHash(hash), count);
  }

  add(node: string | Node): void {
    this.roster.append(this.roster.admit(node));
  }

  remove(id: string): void {
    this.roster.delete(this.roster.indexOf(id));
  }

  fingerprint(): string {
    if (this.#fingerprint?.revision !== this.revision) {
      const nodes = this.nodes().map(({ id, weight, zone }) => [id, weight, zone ?? null]);
      const parts = [`${this.strategy}-v1`, this.hashing, this.describe(), digest(JSON.stringify(nodes))];
      this.#fingerprint = { revision: this.revision, text: parts.filter((part) => part !== "").join("/") };
    }
    return this.#fingerprint.text;
  }

  /** The index of the node that owns a hash. Without nodes it may return any number. */
  protected abstract indexAt(hash: number): number;
  /** The indices of a hash's owners, spread over the zones. `count` is at least 1, and at most the number of nodes. */
  protected abstract choose(hash: number, count: number): number[];

  /** The options that affect owners, as part of the fingerprint. */
  protected describe(): string {
    return "";
  }

  #ownersAt(hash: number, count: number): string[] {
    checkedInteger("count", count, 1, Number.MAX_SAFE_INTEGER);
    if (this.size === 0) throwNoNodes();
    const chosen = this.choose(hash, Math.min(count, this.size));
    const owners = new Array<string>(chosen.length);
    for (let at = 0; at < chosen.length; at++) owners[at] = this.roster.ids[chosen[at]!]!;
    return owners;
  }
}
