import { InvalidNodeError } from "./errors.ts";

/** A node that keys can be placed on. */
export interface Node {
  /** 1 to 1,024 characters, the same in every process. */
  readonly id: string;
  /** Its share of the keys, relative to the other nodes' weights: 0.001 to 1,000, default 1. `Ketama` takes positive integers. */
  readonly weight?: number | undefined;
  /** Rack, room or region. Replicas are spread over zones. A node without a zone counts as a zone of its own. */
  readonly zone?: string | undefined;
}

/** A node with its defaults filled in. */
export interface PlacedNode {
  readonly id: string;
  readonly weight: number;
  readonly zone: string | undefined;
}

const ID_LENGTH_MAX = 1024;

/** The weights that a strategy accepts. */
export interface Weights {
  readonly description: string;
  includes(weight: number): boolean;
}

const usualWeights: Weights = {
  description: "from 0.001 to 1000",
  includes: (weight) => weight >= 0.001 && weight <= 1000,
};

/** @throws InvalidNodeError */
export function toNode(given: string | Node, weights: Weights = usualWeights): PlacedNode {
  if (typeof given === "string") return { id: checkedName("id", given), weight: 1, zone: undefined };
  if (typeof given !== "object" || given === null)
    throw new InvalidNodeError(
      `A node must be an id or { id, weight, zone }, not ${given === null ? "null" : typeof given}.`,
    );
  const { id, weight = 1, zone } = given;
  if (typeof weight !== "number" || !weights.includes(weight))
    throw new InvalidNodeError(
      `The weight of node "${id}" must be ${weights.description}, not ${typeof weight === "string" ? `the string "${weight}"` : String(weight)}.`,
    );
  if (zone !== undefined) checkedName("zone", zone);
  return { id: checkedName("id", id), weight, zone };
}

/** @throws InvalidNodeError for a weight other than 1, which the strategy does not support */
export function checkedUnweighted(node: PlacedNode, strategy: string): PlacedNode {
  if (node.weight !== 1)
    throw new InvalidNodeError(
      `Node "${node.id}" has weight ${node.weight}, but ${strategy} gives all nodes the same share: leave the weight out, or use a ring, rendezvous or Maglev.`,
    );
  return node;
}

// Ill-formed Unicode is hashed as replacement characters, so two different ids could have the same hashes.
function checkedName(field: string, name: unknown): string {
  if (typeof name !== "string")
    throw new InvalidNodeError(`A node's ${field} must be a string, not ${typeof name}.`);
  if (name.length === 0 || name.length > ID_LENGTH_MAX || !name.isWellFormed())
    throw new InvalidNodeError(`A node's ${field} must have 1 to ${ID_LENGTH_MAX} well-formed characters.`);
  return name;
}
