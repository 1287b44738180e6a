// Deletes the objects that a backup no longer needs.
import type { Archive } from "../format/archive.ts";
import { type BaseName, baseName, folders, numberIn, segmentName } from "../format/layout.ts";
import { listMerged, listSingles, mergedName } from "../format/stored-segments.ts";

const deletesAtOnce = 8;

/**
 * Deletes the objects before the segment `first`, and the single segments that are merged. The bases go first, so that an
 * interruption leaves no base without its data.
 */
export async function prune(archive: Archive, bases: readonly BaseName[], first: number): Promise<void> {
  const errors: unknown[] = [];
  const remove = (name: string): Promise<unknown> =>
    archive.remove(name).catch((error: unknown) => errors.push(error));
  let kept = first;
  for (const base of bases) {
    if (base.first >= kept) break;
    await remove(baseName(base));
    if (errors.length > 0) kept = base.first;
  }
  const names: string[] = [];
  for await (const name of unneeded(archive, kept)) {
    if (names.push(name) === deletesAtOnce) await Promise.all(names.splice(0).map(remove));
    // One locked object does not stop the work, but a bucket that denies all deletes does.
    if (errors.length >= deletesAtOnce) break;
  }
  await Promise.all(names.map(remove));
  if (errors.length > 0) throw errors[0];
}

/** Deletes the parts whose base has a `first` from `lowest` to `highest`. */
export async function removeParts(archive: Archive, lowest: number, highest: number): Promise<void> {
  for await (const name of partsBetween(archive, lowest, highest)) await archive.remove(name);
}

async function* partsBetween(archive: Archive, lowest: number, highest: number): AsyncIterable<string> {
  if (lowest > highest) return;
  for await (const name of archive.names(folders.parts)) {
    const number = numberIn(name);
    if (number === undefined || number < lowest) continue;
    if (number > highest) break;
    yield name;
  }
}

async function* unneeded(archive: Archive, first: number): AsyncIterable<string> {
  yield* partsBetween(archive, 0, first - 1);
  const merged = await listMerged(archive, 0);
  yield* merged.filter(({ last }) => last < first).map(mergedName);
  let at = 0;
  for await (const number of listSingles(archive, 0)) {
    while (at < merged.length && merged[at]!.last < number) at++;
    if (number >= first && at === merged.length) return;
    if (number < first || merged[at]!.first <= number) yield segmentName(number);
  }
}
