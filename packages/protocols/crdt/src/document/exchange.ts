import { Reader } from "../bytes/reader.ts";
import { areEqual } from "../collections.ts";
import {
  HistoryForgottenError,
  InvalidUpdateError,
  LimitExceededError,
  ReplicaReusedError,
} from "../errors.ts";
import type { Engine } from "../sequence/engine.ts";
import type { MissingCause, Replicas } from "../sequence/replicas.ts";
import { covers, type Version } from "../sequence/version.ts";
import { Change } from "./change.ts";
import type { Contents } from "./contents.ts";
import type { Epoch } from "./epoch.ts";
import type { Events } from "./events.ts";
import { countOf, type History, isDiscarded, type Run } from "./history.ts";
import type { Deltas, ForeignLattices } from "./lattices.ts";
import type { SequencePart } from "./sequences.ts";
import { encodeShort } from "./short-format.ts";
import { encodeUpdate, type Section, type Update } from "./update-format.ts";
import type { DocumentVersion } from "./version.ts";

/** The parts of a document that the exchange of updates needs. */
export interface Replica {
  readonly contents: Contents;
  readonly history: History;
  readonly epoch: Epoch;
}

/**
 * Encodes a replica's own operations from `from` on. `news` contains new operations by other replicas on which the own
 * operations may depend: all operations that arrived since the last such update. If `known` is set, the short format is used
 * where possible.
 */
export function ownUpdate(
  replica: Replica,
  self: string,
  from: number,
  news: Version,
  known: Replicas | undefined,
): Uint8Array {
  const { contents, history, epoch } = replica;
  const runs = history.since(self, from);
  const withState = runs.some(isDiscarded);
  if (known !== undefined && !withState) {
    const short = encodeShort({ epoch, causes: news, replica: self, from, runs }, contents, known);
    if (short !== undefined) return short;
  }
  const parts = new Map<string, Uint8Array>();
  for (const { part, seq } of runs)
    if (part !== undefined && !parts.has(part))
      parts.set(part, contents.sequences.get(part)!.engine.ownSince(seq));
  // If deltas were discarded, the update contains the whole lattice state, which also depends on changes by other replicas.
  const causes = withState ? new Map([...history.version()].filter(([id]) => id !== self)) : news;
  const sections = [{ replica: self, from, runs }];
  return encodeUpdate(withLattices(asSource(replica), { epoch, withBase: false, causes, parts, sections }));
}

/** Something from which an update can be created: a document, or its encoded form. */
export interface Source {
  readonly epoch: Epoch;
  readonly history: History;
  engineAt(key: string): Engine;
  lattices(): Uint8Array;
}

/** Encodes the operations that a replica at a version lacks. Throws the same errors as `missingAt`. */
export function updateSince(replica: Replica, version: DocumentVersion): Uint8Array {
  return encodeUpdate(missingAt(asSource(replica), version));
}

function asSource({ contents, history, epoch }: Replica): Source {
  return {
    epoch,
    history,
    engineAt: (key) => contents.sequences.get(key)!.engine,
    lattices: () => contents.lattices.encoded(),
  };
}

/**
 * The operations that a replica at a version lacks. Throws HistoryForgottenError if these operations were discarded. The result
 * is empty if the other replica has discarded more history: this replica must discard the same history first.
 */
export function missingAt(source: Source, version: DocumentVersion): Update<Uint8Array> {
  const { history, epoch } = source;
  if (version.epoch > epoch.number)
    return { epoch, withBase: false, causes: new Map(), lattices: undefined, parts: new Map(), sections: [] };
  const withBase = version.epoch === epoch.number - 1;
  if (!covers(version.seen, epoch.base) || version.epoch < epoch.number - 1)
    throw new HistoryForgottenError("The replica lacks discarded history.");
  if (version.epoch === epoch.number && version.mark !== epoch.mark)
    throw new HistoryForgottenError("The replica discarded history at another version.");
  const firsts = new Map<string, number>();
  // The update may depend on any operation that both replicas know. The receiver checks the start of the epoch separately.
  const causes = new Map<string, number>();
  for (const id of history.replicas()) {
    const [seen, next] = [version.seen.get(id) ?? 0, history.next(id)];
    if (seen < next) firsts.set(id, seen);
    if (seen > 0 && Math.min(seen, next) !== epoch.base.get(id)) causes.set(id, Math.min(seen, next));
  }
  return { ...operationsFrom(source, firsts, causes), withBase };
}

/** Encodes the operations of some replicas, each from the given number on. */
export function updateFrom(replica: Replica, firsts: Version, causes: Version): Uint8Array {
  return encodeUpdate(operationsFrom(asSource(replica), firsts, causes));
}

function operationsFrom(source: Source, firsts: Version, causes: Version): Update<Uint8Array> {
  const { history, epoch } = source;
  const sections = [...firsts.keys()].sort().map((replica) => {
    const from = firsts.get(replica)!;
    return { replica, from, runs: history.since(replica, from) };
  });
  const parts = new Map<string, Uint8Array>();
  for (const [key, seqs] of history.firstSeqs(firsts, firsts.keys()))
    parts.set(key, source.engineAt(key).updateFrom(seqs));
  return withLattices(source, { epoch, withBase: false, causes, parts, sections });
}

/** Adds the whole lattice state if deltas in the update were discarded. */
function withLattices(source: Source, update: Omit<Update<Uint8Array>, "lattices">): Update<Uint8Array> {
  const isLacking = update.sections.some(({ runs }) => runs.some(isDiscarded));
  return { ...update, lattices: isLacking ? source.lattices() : undefined };
}

/** A validated update, which can be applied without failing. */
export interface Checked {
  /** The number of new operations. */
  readonly size: number;
  readonly news: readonly { readonly replica: string; readonly runs: readonly Run[] }[];
  readonly deltas: readonly Deltas[];
  readonly lattices: ForeignLattices | undefined;
  readonly staged: ReadonlyMap<string, SequencePart>;
}

/** The first missing operations that an update depends on. */
export function missingCause({ history }: Replica, update: Update): MissingCause | undefined {
  const wanted = new Map(update.causes);
  for (const { replica, from } of update.sections)
    wanted.set(replica, Math.max(from, wanted.get(replica) ?? 0));
  for (const [replica, to] of wanted) {
    const next = history.next(replica);
    if (next < to) return { replica, from: next, to };
  }
  return undefined;
}

/** Validates an update and stages the edits to texts and lists. If this throws, nothing remains staged. */
export function check(replica: Replica, update: Update, replicasMax: number): Checked {
  const { contents } = replica;
  const staged = new Map<string, SequencePart>();
  let [fresh, nonEmpty] = [0, 0];
  try {
    const news = newRuns(replica, update.sections, replicasMax);
    const expected = expectedNexts(contents, update.sections, news);
    for (const [key, nexts] of expected) {
      const bytes = update.parts.get(key);
      if (bytes === undefined) throw new InvalidUpdateError(`it has no operations for ${key}`);
      const known = contents.sequences.get(key);
      const part = known ?? contents.newSequence(contents.at(key));
      if (part.engine.stage(bytes) !== undefined)
        throw new InvalidUpdateError(`operations for ${key} depend on missing ones`);
      staged.set(key, part);
      if (known === undefined)
        contents.admitParts(++fresh, part.engine.staging.growth() > 0 ? ++nonEmpty : nonEmpty);
      if (!sameNexts(part.engine.staging.nexts(), nexts))
        throw new InvalidUpdateError(`operations for ${key} do not match its sections`);
      if (nexts.size > 0) continue;
      // All of these operations were known before, and are equal to the known ones.
      staged.delete(key);
      part.engine.staging.clear();
    }
    const lattices = update.lattices && contents.lattices.read(new Reader(update.lattices), update.lengths);
    const deltas = news.flatMap(({ runs }) =>
      runs.flatMap(({ delta }) => (delta === undefined ? [] : [delta.deltasIn(contents.lattices)])),
    );
    const size = countOf(news.flatMap(({ runs }) => runs));
    return { size, news, deltas, lattices, staged };
  } catch (error) {
    for (const { engine } of staged.values()) engine.staging.clear();
    throw error;
  }
}

export function commit({ contents, history }: Replica, checked: Checked, events: Events): void {
  const { staged, deltas, lattices, news } = checked;
  for (const [key, part] of staged) {
    if (!contents.sequences.has(key)) contents.putSequence(part.entry, part);
    part.changes.begin("remote");
    part.engine.staging.commit();
  }
  const touched = lattices === undefined ? [] : contents.lattices.merge(lattices);
  for (const delta of deltas) {
    contents.lattices.apply(delta);
    if (events.hasListeners) for (const [entry] of delta) touched.push(entry.current());
  }
  for (const { replica, runs } of news) history.add(replica, runs);
  for (const { changes } of staged.values()) changes.end("remote");
  if (events.hasListeners) for (const entry of new Set(touched)) events.touch(entry);
}

/** The new operations of each section. */
function newRuns(
  { contents, history }: Replica,
  sections: readonly Section[],
  replicasMax: number,
): Checked["news"] {
  const seen = new Set<string>();
  const news: { replica: string; runs: Run[] }[] = [];
  let replicas = history.writers;
  for (const { replica, runs } of sections) {
    if (seen.has(replica)) throw new InvalidUpdateError("it has two sections of one replica");
    seen.add(replica);
    const next = history.next(replica);
    for (const run of runs) compareKnown(contents, history, replica, run, next);
    const fresh = runs.flatMap((run) => {
      const skip = Math.max(0, next - run.from);
      if (skip >= run.size) return [];
      const seq = run.part === undefined ? 0 : run.seq + skip;
      return [{ ...run, from: run.from + skip, size: run.size - skip, seq }];
    });
    if (fresh.length === 0) continue;
    if (next === 0 && ++replicas > replicasMax)
      throw new LimitExceededError(`The document would have more than ${replicasMax} replicas.`);
    news.push({ replica, runs: fresh });
  }
  return news;
}

/**
 * Operations with the same number must be equal; otherwise two writers share a replica id. This function compares the part and,
 * for lattices, the delta. Texts and lists compare their own operations during staging.
 */
function compareKnown(contents: Contents, history: History, replica: string, run: Run, next: number): void {
  const end = Math.min(run.from + run.size, next);
  if (run.from >= end) return;
  for (const mine of history.since(replica, run.from, end))
    if (!isSameChange(contents, mine, run)) throw new ReplicaReusedError(replica, mine.from);
}

function isSameChange({ lattices }: Contents, mine: Run, theirs: Run): boolean {
  if (mine.part !== theirs.part) return false;
  if (mine.part !== undefined) return mine.seq - mine.from === theirs.seq - theirs.from;
  if (mine.delta === undefined || theirs.delta === undefined) return true;
  if (areEqual(mine.delta.bytes, theirs.delta.bytes)) return true;
  // Older releases did not sort the events of a change, so encode both changes again. This sorts the events.
  const [known, received] = [mine.delta.deltasIn(lattices), theirs.delta.deltasIn(lattices)];
  // Parts that the schema lacks are not decoded, so both lists may be empty.
  return known.length + received.length === 0 || areEqual(Change.of(known).bytes, Change.of(received).bytes);
}

/** For each part in the update, and each replica with new operations in that part: the expected next sequence number. */
function expectedNexts(
  contents: Contents,
  sections: readonly Section[],
  news: Checked["news"],
): Map<string, Map<string, number>> {
  const expected = new Map<string, Map<string, number>>();
  for (const { runs } of sections)
    for (const { part } of runs) if (part !== undefined) expected.set(part, new Map());
  for (const { replica, runs } of news)
    for (const { part, seq, size } of runs) {
      if (part === undefined) continue;
      const nexts = expected.get(part)!;
      if ((nexts.get(replica) ?? contents.sequences.get(part)?.next(replica) ?? 0) !== seq)
        throw new InvalidUpdateError(`the operations of ${replica} in ${part} are not consecutive`);
      nexts.set(replica, seq + size);
    }
  return expected;
}

function sameNexts(a: Version, b: Version): boolean {
  return a.size === b.size && [...a].every(([replica, next]) => b.get(replica) === next);
}
