import type { Dot } from "@coterie/clocks";
import { checkCount, describe } from "../arguments.ts";
import { InvalidArgumentError } from "../errors.ts";
import { Gap } from "./gap.ts";
import type { Places } from "./places.ts";
import type { Position } from "./position.ts";

/** A place among the children of a parent. `index` is the node's index after the move. `before` and `after` name a sibling. */
export type TreePlace =
  "first" | "last" | { readonly index: number } | { readonly before: string } | { readonly after: string };

/** The position that puts a node at a place. Throws InvalidArgumentError if the parent has no such place. */
export function positionAt(
  places: Places,
  node: string,
  parent: string,
  place: TreePlace,
  dot: Dot,
): Position {
  const order = places.orderOf(parent);
  const isChild = places.parentOf(node) === parent;
  const own = isChild ? order.indexOf(places.sibling(node)) : order.size;
  // From here on, indexes do not count the node itself.
  const index = indexAt(place, order.size - (isChild ? 1 : 0), (sibling) => {
    if (sibling === node || places.parentOf(sibling) !== parent)
      throw new InvalidArgumentError(
        `${describe(node)} cannot be placed next to ${describe(sibling)}. Name another child of ${describe(parent)}.`,
      );
    const at = order.indexOf(places.sibling(sibling));
    return at > own ? at - 1 : at;
  });
  const [left, right] = [index - 1, index].map((at) => order.at(at < own ? at : at + 1));
  return new Gap(left, right, dot).position(order);
}

function indexAt(place: TreePlace, last: number, indexOf: (sibling: string) => number): number {
  if (place === "first") return 0;
  if (place === "last") return last;
  if (typeof place === "object" && place !== null && Object.keys(place).length === 1) {
    if ("before" in place) return indexOf(place.before);
    if ("after" in place) return indexOf(place.after) + 1;
    if ("index" in place) {
      if (checkCount("index", place.index, 0) <= last) return place.index;
      throw new InvalidArgumentError(`Index ${place.index} is out of range: use an index from 0 to ${last}.`);
    }
  }
  throw new InvalidArgumentError(
    'A place must be exactly one of "first", "last", { index }, { before } and { after }.',
  );
}
