import type { Host, NodeId } from "@coterie/node-kit";
import { deleteOldest } from "@coterie/node-kit";

const rememberedMax = 10_000;
const warningsMax = 100;

/** Remembers the cluster names that admitted peers have given, and warns when data crosses between two names. */
export class ClusterNames implements NonNullable<Host["clusterNames"]> {
  readonly #id: NodeId;
  readonly own: string;
  readonly #warn: NonNullable<Host["warn"]>;
  /** By id and address, because two clusters may use the same ids. */
  readonly #names: Map<string, string> = new Map();
  /** What each peer gave on its last link, and whether this node has merged its data since it had that name. */
  readonly #linked: Map<NodeId, { readonly address: string; readonly name: string; hasMerged: boolean }> =
    new Map();
  readonly #reported: Set<string> = new Set();

  constructor(id: NodeId, own: string, warn: NonNullable<Host["warn"]>) {
    this.#id = id;
    this.own = own;
    this.#warn = warn;
  }

  /** `name` is undefined for a peer without a host. `isLinked` is false if this node has only asked for the peer's id. */
  note(peer: NodeId, address: string, name: string | undefined, isLinked: boolean): void {
    remember(this.#names, `${peer} ${address}`, name);
    if (!isLinked) return;
    const last = this.#linked.get(peer);
    const hasMerged = last?.name === name && last?.hasMerged === true;
    remember(this.#linked, peer, name === undefined ? name : { address, name, hasMerged });
  }

  /**
   * The reason for refusing a host that this node has dialed, if a peer whose data it has merged had another name at that address.
   * A renamed peer is admitted once it dials this node.
   */
  whyReused(peer: NodeId, address: string, name: string | undefined): string | undefined {
    const last = this.#linked.get(peer);
    if (
      !last?.hasMerged ||
      last.address !== address ||
      name === undefined ||
      name === last.name ||
      name === this.own
    )
      return undefined;
    return `${this.#id} knows ${peer} at this address as a node of cluster ${last.name}, but it now belongs to cluster ${name}. If the address was reused, there is nothing to do. Otherwise, give ${peer} the address of ${this.#id}, or restart ${this.#id}`;
  }

  nameOf(peer: NodeId, address: string): string | undefined {
    return this.#names.get(`${peer} ${address}`);
  }

  received(peer: NodeId, part: string): void {
    const linked = this.#linked.get(peer);
    if (linked === undefined) return;
    linked.hasMerged = true;
    const { name } = linked;
    if (name === this.own || this.#reported.has(name) || this.#reported.size >= warningsMax) return;
    this.#reported.add(name);
    this.#warn(
      `Node ${this.#id} of cluster "${this.own}" exchanges data with ${peer} of cluster "${name}", through ${part}. If the two clusters must stay apart, pass sameClusterOnly: true to createHost, and give each its own secret.`,
      { peer },
    );
  }
}

function remember<Name>(names: Map<string, Name>, key: string, name: Name | undefined): void {
  names.delete(key);
  if (name === undefined) return;
  if (names.size >= rememberedMax) deleteOldest(names);
  names.set(key, name);
}
