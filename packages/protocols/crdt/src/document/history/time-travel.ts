import { HistoryNotKeptError } from "../../errors.ts";
import type { Engine } from "../../sequence/engine.ts";
import type { Joinable } from "../../sequence/events/changes.ts";
import { isErasedSince } from "../../sequence/history/time-travel.ts";
import { checkKnown, covers, type Version } from "../../sequence/version.ts";
import { idsOf, Reading } from "../contents/reading.ts";
import type { PartChange, SequencePart } from "../contents/sequences.ts";
import type { ReadablePart } from "../entries/entry.ts";
import type { Replica } from "../exchange/exchange.ts";
import type { Change } from "../lattices/change.ts";
import { encodedLattices, latticePlugin } from "../lattices/lattice-plugin.ts";
import type { AnyLattices } from "../lattices/lattices.ts";
import type { AnyChange } from "../schema/schema.ts";
import { BASE, type DocumentVersion } from "../version.ts";
import { stepsBetween } from "../views/shown-order.ts";
import { type Base, isDiscarded, sizeOf } from "./history.ts";

/** Throws HistoryNotKeptError if a text or list has content in a version that a replica without history has erased since. */
export function checkNotErased({ sequence, content }: Engine, version: Version): void {
  if (isErasedSince(sequence, content, version))
    throw new HistoryNotKeptError("The version has content that was erased.");
}

export class PastPart implements ReadablePart {
  readonly version: Version;
  readonly #part: SequencePart;
  #value: Joinable | undefined;

  constructor(part: SequencePart, version: Version) {
    this.version = version;
    this.#part = part;
  }

  get length(): number {
    return this.value().length;
  }

  value(): Joinable {
    if (this.#value !== undefined) return this.#value;
    checkNotErased(this.#part.engine, this.version);
    this.#value = this.#part.valueAt(this.version);
    return this.#value;
  }
}

/**
 * Reconstructs a document at a version. Texts and lists can show earlier versions themselves. Lattices are rebuilt from the
 * start of the history. O(history). Throws HistoryNotKeptError if the history does not reach back to the version, and
 * UnknownVersionError if this replica lacks changes in the version.
 */
export function readingAt(replica: Replica, version: DocumentVersion): Reading<PastPart> {
  const { contents, history } = replica;
  const base = baseFor(replica, version);
  checkKnown(version.seen, (id) => history.next(id));
  const reading = new Reading<PastPart>(contents.root, base.lattices);
  const changes: Change[] = [];
  for (const [id, seen] of version.seen)
    for (const run of history.since(id, base.seen.get(id) ?? 0)) {
      if (run.from >= seen) break;
      if (isDiscarded(run)) throw new HistoryNotKeptError("The history since then exceeded historyBytesMax.");
      if (run.delta !== undefined) changes.push(run.delta.within(reading.top));
    }
  reading.lattices.apply(changes);
  const counts = history.countsAt(version.seen);
  for (const [key, part] of contents.sequences) {
    const kept = part.next(BASE);
    const seen = new Map([...(counts.get(key) ?? []), [BASE, kept]]);
    reading.putSequence(reading.at(key), new PastPart(part, seen));
  }
  return reading;
}

export function changesBetween(
  replica: Replica,
  before: DocumentVersion,
  after: DocumentVersion,
): AnyChange[] {
  const [was, is] = [readingAt(replica, before), readingAt(replica, after)];
  const changes: AnyChange[] = [];
  for (const [key, part] of replica.contents.sequences) {
    if (part.entry.isHidden) continue;
    const [from, to] = [was.sequences.get(key)!.version, is.sequences.get(key)!.version];
    const { path, schema } = part;
    const list = part.entry.above?.shape.isList;
    const [old, fresh] = list ? [was, is].map((reading) => idsOf(reading.at(key).above!)) : [];
    const change: PartChange = old ? { steps: stepsBetween(old, fresh!) } : part.changesBetween(from, to);
    if (change.steps.length + (change.formatted?.length ?? 0) > 0)
      changes.push({ path, kind: schema.kind, ...change } as AnyChange);
  }
  return [...changes, ...(latticePlugin.provided?.changesBetween(was.lattices, is.lattices) ?? [])];
}

/**
 * The start of the history once everything before a version has been discarded. This is the version itself or, if that version
 * cannot be reconstructed, the current version.
 */
export function baseAt(replica: Replica, version: DocumentVersion, discardsMoves: boolean): Base {
  const { history, contents } = replica;
  let seen = version.seen;
  let lattices: AnyLattices;
  try {
    ({ lattices } = readingAt(replica, version));
  } catch (error) {
    if (!(error instanceof HistoryNotKeptError)) throw error;
    seen = history.version();
    ({ lattices } = new Reading(contents.root, encodedLattices(contents.lattices)));
  }
  if (discardsMoves) lattices.forget(sizeOf(version.seen));
  return { seen, lattices: encodedLattices(lattices) };
}

function baseFor({ history, epoch }: Replica, { epoch: number, mark, seen }: DocumentVersion): Base {
  const { base } = history;
  if (base === undefined) throw new HistoryNotKeptError("This document keeps no history.");
  if (number !== epoch.number || mark !== epoch.mark)
    throw new HistoryNotKeptError("The version is from before history was last discarded.");
  if (!covers(seen, base.seen))
    throw new HistoryNotKeptError("The version is older than the history that is kept.");
  return base;
}
