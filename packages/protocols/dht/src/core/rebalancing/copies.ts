import type { TableStatus } from "../../gen/dht.ts";
import { straight } from "../identifiers.ts";
import type { Arc } from "../placement/member-placement.ts";
import { RangeSet } from "../placement/range-set.ts";

/** One node's reply about an arc. */
export interface Source {
  /** The founding date of its table if it is complete in the whole arc, otherwise 0. */
  readonly foundedAt: number;
  readonly table: TableStatus | undefined;
}

export interface Copies {
  readonly complete: number;
  /** Includes inherited copies, which may all stem from one node. */
  readonly all: number;
}

/** Counts the copies of the arc's least replicated part. Arcs merge when members fail, so the parts have different holders. */
export function countCopies({ after, upTo }: Arc, sources: readonly Source[], foundedAt: number): Copies {
  const usable = sources.filter(({ table }) => foundedAt > 0 && !table?.cutOff);
  const whole = usable.filter((one) => one.foundedAt === foundedAt).length;
  const partial = usable.flatMap(({ table, foundedAt: own }) =>
    own === 0 && table?.foundedAt === foundedAt
      ? { complete: new RangeSet(table.complete), inherited: new RangeSet(table.inherited) }
      : [],
  );
  // The count can only fall where a span ends.
  const ends = partial.flatMap((one) => [...one.complete.spans, ...one.inherited.spans].map(({ to }) => to));
  const ids = straight(after, upTo).flatMap(({ from, to }) => [
    from,
    ...ends.filter((id) => id > from && id < to),
  ]);
  const least = (has: (one: (typeof partial)[number], id: number) => boolean): number =>
    whole + Math.min(...ids.map((id) => partial.filter((one) => has(one, id)).length));
  return {
    complete: least((one, id) => one.complete.has(id)),
    all: least((one, id) => one.complete.has(id) || one.inherited.has(id)),
  };
}
