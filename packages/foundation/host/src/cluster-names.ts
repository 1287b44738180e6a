import type { Host, NodeId } from "@coterie/node-kit";

const rememberedMax = 10_000;
const warningsMax = 100;

/** Remembers the cluster names that admitted peers have given, and warns when data crosses between two names. */
export class ClusterNames implements NonNullable<Host["clusterNames"]> {
  readonly #id: NodeId;
  readonly #own: string;
  readonly #warn: NonNullable<Host["warn"]>;
  /** By id and address, because two clusters may use the same ids. */
  readonly #names: Map<string, string> = new Map();
  /** The connected peers that have another name. */
  readonly #others: Map<NodeId, string> = new Map();
  readonly #reported: Set<string> = new Set();

  constructor(id: NodeId, own: string, warn: NonNullable<Host["warn"]>) {
    this.#id = id;
    this.#own = own;
    this.#warn = warn;
  }

  /** `name` is undefined for a peer without a host. `isLinked` is false if this node has only asked for the peer's id. */
  note(peer: NodeId, address: string, name: string | undefined, isLinked: boolean): void {
    remember(this.#names, `${peer} ${address}`, name);
    if (isLinked) remember(this.#others, peer, name === this.#own ? undefined : name);
  }

  nameOf(peer: NodeId, address: string): string | undefined {
    return this.#names.get(`${peer} ${address}`);
  }

  received(peer: NodeId, part: string): void {
    const name = this.#others.get(peer);
    if (name === undefined || this.#reported.has(name) || this.#reported.size >= warningsMax) return;
    this.#reported.add(name);
    this.#warn(
      `Node ${this.#id} of cluster "${this.#own}" exchanges data with ${peer} of cluster "${name}", through ${part}. If the two clusters must stay apart, pass sameClusterOnly: true to createHost, and give each its own secret.`,
      { peer },
    );
  }
}

function remember(names: Map<string, string>, key: string, name: string | undefined): void {
  names.delete(key);
  if (name === undefined) return;
  if (names.size >= rememberedMax) names.delete(names.keys().next().value!);
  names.set(key, name);
}
