import { deleteOldest, errorText } from "@coterie/node-kit";
import type { Encounter, Greeting, NodeId } from "@coterie/transport";
import {
  areNamesakes,
  type ClusterIdentity,
  founderIds,
  includesMajority,
  isBound,
  isSameCluster,
  mayHaveReplaced,
  meet,
  refusalAfterRecovery,
} from "./cluster-identity.ts";
import type { ClusterNames } from "./cluster-names.ts";
import type { Namesakes } from "./namesakes.ts";

/** What a node tells the peer about itself on each new link, as JSON. */
interface Introduction {
  readonly cluster: string;
  readonly epoch: number;
  readonly lineage: ClusterIdentity;
  /** A random text that tells apart two starts with the same epoch. */
  readonly start?: string | undefined;
  /** Set while the node has neither begun to found a cluster nor met one. */
  readonly undecided?: true;
}

export interface ClusterGuardParts {
  readonly id: NodeId;
  readonly cluster: string;
  readonly epoch: number;
  /** A random text for this start. */
  readonly start?: string | undefined;
  /** The identity that is stored in the node's folder. */
  readonly lineage: ClusterIdentity;
  /** Whether the node may be undecided. See the option of `createHost`. Default: false. */
  readonly undecided?: boolean | undefined;
  /** Whether peers with another cluster name, or with none, are refused. Default: false. */
  readonly sameClusterOnly?: boolean | undefined;
  /** Learns the cluster name of each peer that is not refused. */
  readonly names?: Pick<ClusterNames, "note" | "whyReused">;
  /** Learns which peers take this node for a namesake. */
  readonly namesakes?: Pick<Namesakes, "found" | "admitted">;
  /** Called when the identity has changed, to store it for the node's next start. */
  readonly learned: (lineage: ClusterIdentity) => void;
  /** Called when a peer was admitted. */
  readonly met: () => void;
  /** Called when the identity is settled, or the node founds a cluster, to send `said` to peers that may not know yet. */
  readonly announce: (peers: readonly NodeId[], said: string) => void;
}

/** What is known about an admitted peer. */
interface Met {
  /** The epoch of its last known start. */
  readonly epoch: number;
  readonly start: string | undefined;
  /** The mark of the folder that it ran on. */
  readonly mark: string;
  /** Whether it had merged marks with other nodes, or was settled. */
  readonly isBound: boolean;
}

/** The maximum number of peers whose last start is remembered. */
const rememberedMax = 10_000;

/** The refused node recognizes these words, so they belong to the wire format. */
const outdatedText = (id: NodeId, epoch: number): string =>
  `${id} runs on an older state of its folder: this is its start ${epoch},`;

/** Tells each peer which cluster this node belongs to, and admits only peers of the same cluster. */
export class ClusterGuard implements Greeting {
  readonly #parts: ClusterGuardParts;
  #identity: ClusterIdentity;
  /** Two undecided nodes do not merge their marks, because they would then look like a cluster of their own. */
  #isUndecided: boolean;
  readonly #met = new Map<NodeId, Met>();
  /** Peers that this node was configured to connect to. */
  readonly #configured = new Set<NodeId>();
  #electors: readonly NodeId[] = [];
  /** The addresses of the refused peers that run Coterie 1.x. The transport limits their number. */
  readonly #oldReleases = new Map<NodeId, string>();

  constructor(parts: ClusterGuardParts) {
    this.#parts = parts;
    this.#identity = parts.lineage;
    this.#isUndecided = parts.undecided === true && !isBound(parts.lineage);
  }

  /** What the node currently knows about its cluster. */
  get lineage(): ClusterIdentity {
    return this.#identity;
  }

  say(): Uint8Array {
    return new TextEncoder().encode(this.#introduction());
  }

  #introduction(): string {
    const { cluster, epoch, start } = this.#parts;
    const said: Introduction = { cluster, epoch, start, lineage: this.#identity };
    return JSON.stringify(this.#isUndecided ? ({ ...said, undecided: true } satisfies Introduction) : said);
  }

  /** Handles an announcement that a peer has sent over an existing link. */
  onAnnouncement(peer: NodeId, said: string): void {
    this.judge(peer, new TextEncoder().encode(said), "admits");
  }

  judge(peer: NodeId, bytes: Uint8Array | undefined, how: Encounter, address = ""): string | undefined {
    let said: Introduction | undefined;
    try {
      said = bytes && read(bytes);
    } catch (error) {
      return `it cannot be read which cluster ${peer} belongs to: ${errorText(error)}`;
    }
    const refusal =
      this.#otherName(peer, said?.cluster) ??
      (how === "admits" ? this.#parts.names?.whyReused(peer, address, said?.cluster) : undefined) ??
      (said && (this.#outdated(peer, said) ?? this.#foreign(peer, said, how, address)));
    if (refusal !== undefined) return refusal;
    this.#parts.names?.note(peer, address, said?.cluster, how !== "found");
    // A peer that `discover` found has not decided yet whether to admit this node, so the two have not met.
    if (how === "found") return undefined;
    this.#oldReleases.delete(peer);
    // If the peer runs on a copy of a folder, its epoch is not remembered. The transport may still refuse this peer because the
    // original node is running, and the original must not be refused later because its epoch is lower than the copy's.
    const areUndecided = this.#isUndecided && said?.undecided && !said.lineage.copied;
    if (said === undefined || areUndecided || isSameCluster(this.#identity, said.lineage))
      this.#remember(peer, said);
    this.#parts.met();
    this.#settle();
    return undefined;
  }

  /** Call this when the transport has refused a peer that runs Coterie 1.x. */
  metOldRelease(peer: NodeId, address: string): void {
    this.#oldReleases.set(peer, address);
  }

  /** Such a peer still counts after it has stopped, because the upgrade stops it. */
  foundingObstacle(): string | undefined {
    const [first] = this.#oldReleases;
    if (first === undefined || this.#identity.settled || this.#electors.length > 0) return undefined;
    return `${this.#parts.id} has met ${first[0]} at ${first[1]}, which runs Coterie 1.x and may hold the cluster's data. So it founds and restores nothing. Upgrade that node: see "From 1.x" in the manual's page on upgrades. If it belongs to another cluster, correct the address, and restart ${this.#parts.id}.`;
  }

  /** Call this when the node was told to connect to the peer or, with `isPeer` false, to disconnect from it. */
  told(peer: NodeId, isPeer = true): void {
    if (isPeer) this.#configured.add(peer);
    else this.#configured.delete(peer);
  }

  /** Introduces this node to the configured peers that it has not met. The new link ends their pause before reconnecting. */
  contactPeers(): void {
    const unmet = [...this.#configured].filter((peer) => !this.#met.has(peer));
    this.#parts.announce(unmet, this.#introduction());
  }

  /**
   * Call this when a majority of `electors` has committed a decision together with this node. The cluster's identity is fixed
   * once this node has also met all its configured peers: other groups in the cluster may also make decisions.
   */
  settle(electors: readonly NodeId[]): void {
    this.#isUndecided = false;
    this.#electors = electors;
    this.#settle();
  }

  /** Fixes the identity of a cluster that this node begins alone. Returns false if it has other founders, or an obstacle. */
  begin(): boolean {
    const { settled, founders, mark } = this.#identity;
    if (settled) return founders.every((founder) => founder === mark);
    if (this.foundingObstacle() !== undefined) return false;
    this.#learn({ ...this.#identity, settled: true });
    return true;
  }

  /**
   * Makes this node decided, and tells the other founders, which then merge their marks with its own. Returns whether all of
   * them have reported that they are bound to this node's cluster.
   */
  found(founders: readonly NodeId[]): boolean {
    if (!this.#parts.undecided) return true;
    this.#isUndecided = false;
    const others = founders.filter((id) => id !== this.#parts.id);
    this.#parts.announce(others, this.#introduction());
    return others.every((id) => this.#met.get(id)?.isBound);
  }

  #settle(): void {
    // A node that is the only elector may belong to a new cluster whose nodes have not met yet.
    if (this.#identity.settled || this.#electors.length < 2) return;
    for (const peer of this.#configured) if (!this.#met.has(peer)) return;
    if (includesMajority(this.#identity, this.#electors)) this.#learn({ ...this.#identity, settled: true });
  }

  #otherName(peer: NodeId, name: string | undefined): string | undefined {
    const { id, cluster, sameClusterOnly } = this.#parts;
    if (!sameClusterOnly || name === cluster) return undefined;
    return `${id} belongs to cluster ${cluster} and has the option sameClusterOnly, but ${peer} belongs to ${name === undefined ? "none" : `cluster ${name}`}. If an address was reused, there is nothing to do. Otherwise, correct the address or the cluster name`;
  }

  /** The reason for refusing a peer whose folder was reset to an earlier state, so that its later promises are lost. */
  #outdated(peer: NodeId, { epoch, start, lineage }: Introduction): string | undefined {
    const last = this.#met.get(peer);
    if (last?.mark !== lineage.mark || epoch > last.epoch) return undefined;
    if (epoch === last.epoch && start === last.start) return undefined;
    return `${outdatedText(peer, epoch)} and start ${last.epoch} was heard before. It has forgotten what it promised since. It catches up at its next start, which openCluster makes by itself. If it is still refused, start it with an empty folder`;
  }

  /** Whether a peer's reason for refusing this node is that the peer has known a later start of this node. */
  provesOutdated(reason: string): boolean {
    return reason.includes(outdatedText(this.#parts.id, this.#parts.epoch));
  }

  #foreign(
    peer: NodeId,
    { cluster, lineage, undecided }: Introduction,
    how: Encounter,
    address: string,
  ): string | undefined {
    const { id, cluster: own } = this.#parts;
    const verdict = meet(this.#identity, lineage, how !== "comes");
    if (cluster !== own) {
      // A node with its own cluster name is a client: it may connect to clusters but belongs to none of them.
      if (!this.#identity.settled || !lineage.settled) return undefined;
    } else if (verdict.same === "unknown")
      return `${id} runs on a copy of its folder, and accepts connections from its cluster only after a node of it has admitted this one. If ${id} was moved or restored from a backup, this ends once it has dialed a running node, so check its peers or seeds. Until then, a copy that was its group's only voter answers from its old data`;
    else if (verdict.same) {
      if (how !== "found" && !(undecided && this.#isUndecided)) this.#learn(verdict.identity);
      if (how !== "found") this.#parts.namesakes?.admitted(peer);
      return undefined;
    }
    const identity = this.#identity;
    if (
      cluster === own &&
      areNamesakes(identity, lineage) &&
      mayHaveReplaced(identity, peer) &&
      !((identity.recoveries ?? 0) > (lineage.recoveries ?? 0))
    )
      this.#parts.namesakes?.found(peer, address);
    const recovery = cluster === own ? refusalAfterRecovery(this.#identity, lineage) : undefined;
    if (recovery !== undefined) return recovery;
    const why = "why" in verdict ? verdict.why : "they have different names";
    const newer = founderIds(lineage.settled ? this.#identity : lineage);
    const steps =
      areNamesakes(identity, lineage) !== areNamesakes(lineage, identity)
        ? `if ${newer} have lost their folders and should join again, stop them all, empty their folders once more, and start them one at a time, each after the one before has connected to the cluster`
        : `if ${peer} and ${id} belong together, start the one whose data is not needed on an empty folder`;
    // Both nodes report this text, each from its own point of view.
    return `${id} belongs to cluster ${own} of ${founderIds(this.#identity)}, and ${peer} to another, cluster ${cluster} of ${founderIds(lineage)}: ${why}. Correct the address; or, ${steps}`;
  }

  #learn(identity: ClusterIdentity): void {
    const before = this.#identity;
    if (JSON.stringify(before) === JSON.stringify(identity)) return;
    this.#identity = identity;
    this.#isUndecided = false;
    this.#parts.learned(identity);
    // Peers that this node met while both were undecided have not merged marks with it yet.
    const isNewlyBound = this.#parts.undecided && !isBound(before);
    if ((identity.settled && !before.settled) || isNewlyBound)
      this.#parts.announce([...this.#met.keys()], this.#introduction());
  }

  #remember(peer: NodeId, said: Introduction | undefined): void {
    this.#met.delete(peer);
    if (this.#met.size >= rememberedMax) deleteOldest(this.#met);
    this.#met.set(peer, {
      epoch: said?.epoch ?? 0,
      start: said?.start,
      mark: said?.lineage.mark ?? "",
      isBound: said === undefined || isBound(said.lineage),
    });
  }
}

/** Throws if the bytes are not an introduction. */
function read(bytes: Uint8Array): Introduction {
  const said = JSON.parse(new TextDecoder().decode(bytes)) as Introduction;
  const { mark, founders } = said.lineage;
  if (typeof mark !== "string" || !Array.isArray(founders) || founders.length > 100)
    throw new TypeError("a mark or the founders are missing");
  return said;
}
