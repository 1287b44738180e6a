import { InvalidOptionError } from "./errors.ts";
import { HASHES } from "./hash/mix.ts";
import type { CellPlacement, Placement } from "./placement.ts";

/** @throws InvalidOptionError */
export function checkedInteger(name: string, value: number, min: number, max: number): number {
  if (!Number.isSafeInteger(value) || value < min || value > max)
    throw new InvalidOptionError(`${name} must be an integer from ${min} to ${max}, not ${String(value)}.`);
  return value;
}

/** @throws InvalidOptionError */
export function checkedNumber(name: string, value: number, min: number, max: number): number {
  if (typeof value !== "number" || !(value >= min && value <= max))
    throw new InvalidOptionError(`${name} must be a number from ${min} to ${max}, not ${String(value)}.`);
  return value;
}

/** @throws InvalidOptionError */
export function checkedHash(hash: number): number {
  return checkedInteger("A hash", hash, 0, HASHES - 1);
}

/** @throws InvalidOptionError */
export function checkedPlacement<Given extends Placement>(placement: Given): Given {
  if (typeof placement?.ownerAt !== "function")
    throw new InvalidOptionError("A placement must be a HashRing, a Rendezvous or another strategy.");
  return placement;
}

/** @throws InvalidOptionError */
export function checkedCells(placement: CellPlacement): CellPlacement {
  if (!Number.isSafeInteger(checkedPlacement(placement).cells))
    throw new InvalidOptionError(
      `A ${placement.strategy} placement has no cells to plan by: use planKeys, or wrap it in Partitions, which gives keys other owners.`,
    );
  return placement;
}
