import type { NodeId } from "@coterie/ports";

/** A node's state only moves to the right, so the later one wins a merge, and a removal is final. */
const states = ["joining", "member", "leaving", "removed"] as const;
export type NodeState = (typeof states)[number];

export interface Entry {
  id: NodeId;
  address: string;
  zone?: string | undefined;
  state: NodeState;
}

/** One node's copy of the roster, as it is stored and sent. */
export interface Copy {
  readonly founders: readonly NodeId[];
  readonly nodes: Entry[];
  /** Whether this folder has founded the cluster. A replacement has only the founder's id. */
  isFounder: boolean;
  /** Whether this folder has founded the cluster, or has received its data. */
  hasData: boolean;
  /** The host's `restoredAt` when this folder last joined. Default: 0. */
  restoredAt?: number;
  /** Set if this folder has founded the cluster, or claims to. Old stored rosters lack it. */
  mark?: number;
  /** The first folder that this one has met under each id, with its mark. */
  met?: readonly (readonly [NodeId, mark: number | null])[];
  /** For each node, a count that rises with each new address or zone. Old stored rosters lack it. */
  moves?: readonly (readonly [NodeId, count: number])[];
}

/** What a merge takes from another copy. */
export type Sent = Pick<Copy, "founders" | "nodes" | "moves">;

/** One copy's word on where a node is. Without a count, `moves` is 0. */
interface Location {
  readonly address: string;
  readonly zone: string | undefined;
  readonly moves: number;
}

export const placeOf = ({ address, zone }: Pick<Entry, "address" | "zone">): string =>
  zone === undefined ? address : `${address} ${zone}`;

/** A node's own word always wins. Its count overtakes the other one, because an empty or restored folder may count too few moves. */
function overtake(own: Location, other: Location): Location {
  const moves = Math.max(1, own.moves, other.moves + Number(placeOf(other) !== placeOf(own)));
  return { ...own, moves };
}

/** An address without a count never wins. A tie needs one winner everywhere: if that is the wrong one, its node overtakes it. */
function later(known: Location, told: Location): Location {
  const winsTie = told.moves === known.moves && told.moves > 0 && placeOf(told) > placeOf(known);
  return told.moves > known.moves || winsTie ? told : known;
}

/** Merges what the node `from` has sent into the copy of the node `self`. */
export function mergeEntries(own: Copy, self: NodeId, from: NodeId, sent: Sent): void {
  const [ownMoves, sentMoves] = [new Map(own.moves), new Map(sent.moves)];
  for (const entry of sent.nodes) {
    const { id } = entry;
    if (!own.nodes.some((node) => node.id === id)) own.nodes.push({ ...entry });
    const kept = own.nodes.find((node) => node.id === id)!;
    if (states.indexOf(entry.state) > states.indexOf(kept.state)) kept.state = entry.state;
    const known = { address: kept.address, zone: kept.zone, moves: ownMoves.get(id) ?? 0 };
    const told = { address: entry.address, zone: entry.zone, moves: sentMoves.get(id) ?? 0 };
    const { address, zone, moves } =
      id === from ? overtake(told, known) : id === self ? overtake(known, told) : later(known, told);
    kept.address = address;
    if (zone === undefined) delete kept.zone;
    else kept.zone = zone;
    if (moves > 0) ownMoves.set(id, moves);
  }
  own.moves = [...ownMoves];
}
