import type { BlockSource, RenderedDocument } from "../reading/document-reader.ts";
import type { Leaf } from "./block-text.ts";

type Ids = readonly (string | undefined)[];

/** Returns a random id for a new container. */
export function createId(): string {
  return Math.random().toString(36).slice(2, 10);
}

/** Whether two blocks are in equal containers that start at the same block. */
export function hasSameContainers(a: Leaf, b: Leaf, beforeA?: Leaf, beforeB?: Leaf): boolean {
  return (
    a.path.length === b.path.length &&
    a.path.every(
      ({ node }, depth) =>
        node.sameMarkup(b.path[depth]!.node) &&
        startsContainer(a, beforeA, depth) === startsContainer(b, beforeB, depth),
    )
  );
}

function startsContainer({ path }: Leaf, before: Leaf | undefined, depth: number): boolean {
  return before?.path[depth]?.pos !== path[depth]!.pos;
}

/** The range of changed blocks, between equal blocks at the start and at the end. */
export interface Region {
  readonly from: number;
  readonly oldTo: number;
  readonly newTo: number;
}

/**
 * Assigns ids to the containers of the changed blocks. A container keeps the id that one of its blocks had. If a container was
 * split, all blocks in its second part get a new id, so the region may grow. `origins` has the index that each
 * block had before, unless the block is new.
 */
export function assignContainerIds(
  shown: RenderedDocument,
  next: readonly Leaf[],
  region: Region,
  origins: readonly (number | undefined)[],
): { readonly region: Region; readonly ids: readonly (readonly string[])[] } {
  const { sources } = shown;
  let { from, newTo } = region;
  const shift = region.oldTo - region.newTo;
  const previousSource = (index: number): BlockSource | undefined => sources[origins[index] ?? -1];
  // Also includes the previous block if both blocks are in a container that only the schema required so far.
  while (from > 0 && from < newTo && isUnnamedAround(next, from, sources[from - 1]!.ids)) from--;
  const ids: string[][] = [];
  let before: Ids = from > 0 ? sources[from - 1]!.ids : [];
  for (let index = from; index < next.length; index++) {
    const leaf = next[index]!;
    const own = leaf.path.map((_, depth) => {
      if (!startsContainer(leaf, next[index - 1], depth)) return before[depth]!;
      return findContainerId(next, index, depth, previousSource, before[depth]) ?? createId();
    });
    if (index >= newTo) {
      const { ids: had, length } = previousSource(index)!;
      // A container that only the schema requires stays unwritten.
      const isRequired = (depth: number): boolean =>
        had[depth] === undefined &&
        (before[depth] === undefined || (length === 0 && startsContainer(leaf, next[index - 1], depth)));
      if (own.every((id, depth) => id === had[depth] || isRequired(depth))) break;
      newTo = index + 1;
    }
    ids.push(own);
    before = own;
  }
  return { region: { from, oldTo: newTo + shift, newTo }, ids };
}

function isUnnamedAround(next: readonly Leaf[], from: number, before: Ids): boolean {
  const leaf = next[from];
  return (
    leaf?.path.some(
      (_, depth) => !startsContainer(leaf, next[from - 1], depth) && before[depth] === undefined,
    ) ?? false
  );
}

/** Finds an id that a block of this container had before. Skips the id of the previous container. */
function findContainerId(
  next: readonly Leaf[],
  first: number,
  depth: number,
  previousSource: (index: number) => BlockSource | undefined,
  taken: string | undefined,
): string | undefined {
  for (let index = first; index < next.length; index++) {
    if (next[index]!.path[depth]?.pos !== next[first]!.path[depth]!.pos) return undefined;
    const id = previousSource(index)?.ids[depth];
    if (id !== undefined && id !== taken) return id;
  }
  return undefined;
}
