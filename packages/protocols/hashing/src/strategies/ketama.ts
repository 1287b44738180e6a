import { InvalidNodeError, InvalidOptionError } from "../errors.ts";
import type { HashOptions, Key } from "../hash/key.ts";
import { md5 } from "../hash/md5.ts";
import type { Node, PlacedNode, Weights } from "../node.ts";
import { checkedNodes, NODES_MAX } from "../roster.ts";
import { drawDistinct, spreadOverZones } from "./preference.ts";
import { Strategy, throwNoNodes } from "./strategy.ts";

/** Processes that share a placement must use the same options. */
export interface KetamaOptions {
  /** The client to agree with. Default: "libmemcached" with weighted ketama, as in PHP's Memcached and pylibmc. */
  readonly client?: "libmemcached" | "libketama" | undefined;
}

type Client = NonNullable<KetamaOptions["client"]>;

/** What clients do differently. */
interface Rules {
  /** The text from which a server's points are computed. */
  name(id: string): string;
  /** The number of a server's digests, before it is rounded down. `Math.fround` stands where the client has a C float. */
  digests(share: number, servers: number): number;
}

const rules: Readonly<Record<Client, Rules>> = {
  libmemcached: {
    name: (id) => id.replace(/:11211$/, ""),
    digests: (share, servers) => Math.fround(Math.fround(share * 40) * servers),
  },
  libketama: {
    name: (id) => id,
    digests: (share, servers) => Math.fround(share * 40 * servers),
  },
};

/** A weight is often a server's memory in megabytes. */
const wholeWeights: Weights = {
  description: "an integer from 1 to 2^32 - 1, as in other ketama clients",
  includes: (weight) => Number.isInteger(weight) && weight >= 1 && weight <= 0xffffffff,
};

const encoder = /* @__PURE__ */ new TextEncoder();

/**
 * The ring of memcached clients: every key has the same owner as in libmemcached or libketama. A node's id is `host:port`,
 * with the host spelled as in the other clients. Add nodes in the same order as there, because the earlier node gets a point
 * that two nodes have in common. An integer key is hashed as its decimal digits.
 *
 * A node's number of points depends on all weights, so a change can also move keys between nodes that stay.
 *
 * `owner` O(log nodes). The first lookup after a change computes all points again, O(nodes log nodes).
 */
export class Ketama extends Strategy {
  readonly strategy = "ketama";
  readonly #client: Client;
  /** The ids in the order in which they were added. A node's position here is its rank. */
  readonly #order: Set<string> = new Set();
  /** Each point as `hash * NODES_MAX + rank`, in ascending order. */
  #points: Float64Array = new Float64Array(0);
  #indexByRank: number[] = [];
  #builtRevision = 0;

  constructor(nodes: Iterable<string | Node> = [], options: KetamaOptions = {}) {
    super(withMd5(options), ["client"]);
    this.#client = options.client ?? "libmemcached";
    if (!Object.hasOwn(rules, this.#client))
      throw new InvalidOptionError(
        `client must be "libmemcached" or "libketama", not ${String(this.#client)}.`,
      );
    for (const node of checkedNodes(nodes)) this.add(node);
  }

  owner(key: Key): string {
    return this.roster.ids[this.indexAt(this.keys.of(key))] ?? throwNoNodes();
  }

  override nodes(): readonly PlacedNode[] {
    return [...this.#order].map((id) => this.roster.node(this.roster.indexOf(id)));
  }

  override add(node: string | Node): void {
    const admitted = this.roster.admit(node, wholeWeights);
    this.#checkId(admitted.id);
    this.roster.append(admitted);
    this.#order.add(admitted.id);
  }

  override remove(id: string): void {
    super.remove(id);
    this.#order.delete(id);
  }

  protected indexAt(hash: number): number {
    return this.#ownerOf(this.#firstPointFrom(hash));
  }

  /** The nodes in clockwise order. Nodes that are too light to have a point come last. */
  protected choose(hash: number, count: number): number[] {
    const first = this.#firstPointFrom(hash);
    const preference = drawDistinct(this.roster, (step) => this.#ownerOf(first + step), this.#points.length);
    return spreadOverZones(preference, count, this.roster);
  }

  protected override describe(): string {
    return `client=${this.#client}`;
  }

  /** Refuses an id that other clients would read differently. */
  #checkId(id: string): void {
    if (id !== id.trim())
      throw new InvalidNodeError(`Remove the white space around the id ${JSON.stringify(id)}.`);
    const [, address, weight] = /^([^:]+:\d+):(\d+)$/.exec(id) ?? [];
    if (address !== undefined)
      throw new InvalidNodeError(
        `The id "${id}" includes a weight: pass { id: "${address}", weight: ${weight} }.`,
      );
    const { name } = rules[this.#client];
    const same = [name(id), `${id}:11211`].find(
      (other) => this.#order.has(other) && name(other) === name(id),
    );
    if (same !== undefined)
      throw new InvalidNodeError(`"${id}" and "${same}" are the same server: list it once.`);
  }

  #ownerOf(position: number): number {
    return this.#indexByRank[this.#points[position % this.#points.length]! & (NODES_MAX - 1)]!;
  }

  /** The position of the first point at or after a hash; the number of points if there is none. */
  #firstPointFrom(hash: number): number {
    if (this.#builtRevision !== this.revision) this.#build();
    let low = 0;
    let high = this.#points.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#points[middle]! < hash * NODES_MAX) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #build(): void {
    const { name, digests } = rules[this.#client];
    const nodes = this.nodes();
    const total = Math.fround(nodes.reduce((sum, { weight }) => sum + weight, 0));
    const points: number[] = [];
    for (const [rank, { id, weight }] of nodes.entries()) {
      const count = Math.floor(digests(Math.fround(Math.fround(weight) / total), nodes.length));
      for (let digest = 0; digest < count; digest++)
        for (const word of md5(encoder.encode(`${name(id)}-${digest}`)))
          points.push((word >>> 0) * NODES_MAX + rank);
    }
    this.#points = new Float64Array(points).sort();
    this.#indexByRank = nodes.map(({ id }) => this.roster.indexOf(id));
    this.#builtRevision = this.revision;
  }
}

/** @throws InvalidOptionError */
function withMd5(options: KetamaOptions & HashOptions): HashOptions {
  if (typeof options !== "object" || options === null)
    throw new InvalidOptionError("Options must be an object.");
  if (options.hash !== undefined || options.seed !== undefined)
    throw new InvalidOptionError(
      "Ketama always uses MD5, as other clients do: leave out hash and seed, or use a HashRing.",
    );
  const bytes = (key: Uint8Array): number => md5(key)[0] >>> 0;
  return {
    ...options,
    hash: { name: "ketama-md5", bytes, integer: (key) => bytes(encoder.encode(String(key))) },
  };
}
