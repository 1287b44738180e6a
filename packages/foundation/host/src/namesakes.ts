import type { Clock, Host, NodeId, Transport } from "@coterie/node-kit";

const rememberedMax = 1_000;
/** The shortest time between two questions to one peer. */
const askEveryMs = 1_000;

interface Refuser {
  address: string;
  /** Whether the guard has found that the peer takes this node for a namesake. The peer's silence does not change that. */
  isFound: boolean;
  /** Infinity while a question is open. */
  askAt: number;
  isReported: boolean;
}

export interface NamesakesParts {
  readonly id: NodeId;
  readonly clock: Clock;
  readonly discover: Transport["discover"];
  readonly warn: NonNullable<Host["warn"]>;
}

/**
 * The peers that refuse this node as a namesake: their cluster was founded by other folders with the ids of this node's
 * founders. No message passes between the two, so a protocol would take such a peer for a node that is down.
 */
export class Namesakes {
  readonly #parts: NamesakesParts;
  readonly #refusers: Map<NodeId, Refuser> = new Map();

  constructor(parts: NamesakesParts) {
    this.#parts = parts;
  }

  /** The guard has compared identities with the peer, and has found that this node is a namesake. */
  found(peer: NodeId, address: string): void {
    const refuser = this.#refuserAt(peer, address);
    if (refuser !== undefined) refuser.isFound = true;
  }

  /** The peer has refused this node. Its reason is only a text, so this node asks for its identity. */
  refusedBy(peer: NodeId, address: string): void {
    const refuser = this.#refuserAt(peer, address);
    if (refuser !== undefined) this.#ask(refuser);
  }

  /** A process with this id has been admitted, so the peer has been emptied. */
  admitted(peer: NodeId): void {
    this.#refusers.delete(peer);
  }

  /** For a founder that would begin a group without this voter. It must call again, because each call may ask the peer again. */
  holdsBack(voter: NodeId): boolean {
    const refuser = this.#refusers.get(voter);
    if (refuser === undefined) return false;
    this.#ask(refuser);
    const { id, warn } = this.#parts;
    if (refuser.isFound && !refuser.isReported)
      warn(
        `Node ${id} begins no group, because the voter ${voter} has refused it: ${voter} knows other folders of ${id}'s peers, and may have data that they have lost. To keep that data, stop the nodes with new folders, and empty them again. If they were a majority, call recoverQuorum on the survivor with the latest log, which a dry run on each shows. Then start them one at a time with voters: [], and call addVoter for each. To begin without the data, start ${voter} with an empty folder and the list of voters. Or stop ${voter}, and then restart the emptied nodes with that list.`,
        { peer: voter },
      );
    refuser.isReported = refuser.isFound;
    return refuser.isFound;
  }

  #refuserAt(peer: NodeId, address: string): Refuser | undefined {
    if (!this.#refusers.has(peer) && this.#refusers.size < rememberedMax)
      this.#refusers.set(peer, {
        address,
        isFound: false,
        askAt: Number.NEGATIVE_INFINITY,
        isReported: false,
      });
    const refuser = this.#refusers.get(peer);
    if (refuser?.isFound === false) refuser.address = address;
    return refuser;
  }

  /** The guard judges the answer, and calls `found`. */
  #ask(refuser: Refuser): void {
    const { clock, discover } = this.#parts;
    if (refuser.isFound || clock.now() < refuser.askAt) return;
    refuser.askAt = Number.POSITIVE_INFINITY;
    const ended = (): void => {
      refuser.askAt = clock.now() + askEveryMs;
    };
    discover(refuser.address).then(ended, ended);
  }
}
