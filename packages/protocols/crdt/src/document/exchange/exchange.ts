import { Reader } from "../../bytes/reader.ts";
import { areEqual } from "../../collections.ts";
import {
  CorruptBytesError,
  HistoryForgottenError,
  InvalidUpdateError,
  LimitExceededError,
  ReplicaReusedError,
} from "../../errors.ts";
import type { SequenceOptions } from "../../sequence/options.ts";
import type { MissingCause } from "../../sequence/replicas.ts";
import { covers, type Version } from "../../sequence/version.ts";
import type { Contents } from "../contents/contents.ts";
import { decodedPart, type SequencePart, sequenceOptionsOf } from "../contents/sequences.ts";
import type { Epoch } from "../epoch.ts";
import type { Events } from "../events.ts";
import { readNew, updateOfNew } from "../formats/new-texts.ts";
import { encodeShort } from "../formats/short-update.ts";
import type { StoredDocument } from "../formats/stored-document.ts";
import { encodeUpdate, type Operations, type Section, type Update, withoutRuns } from "../formats/update.ts";
import { countOf, History, isDiscarded, type Run, withoutDeltas } from "../history/history.ts";
import { Change } from "../lattices/change.ts";
import { latticePlugin } from "../lattices/lattice-plugin.ts";
import type { Deltas, ForeignLattices, LatticeState } from "../lattices/lattices.ts";
import { encodeKinds, kindsOf } from "../schema/kinds.ts";
import type { DocumentVersion } from "../version.ts";

/** A replica that lacks more lattice changes, and has sent a summary, gets only their result. */
const DELTAS_MAX = 64;

/** The parts of a document that the exchange of updates needs. */
export interface Replica {
  readonly contents: Contents;
  readonly history: History;
  readonly epoch: Epoch;
}

/**
 * Encodes a replica's own operations from `from` on. `news` contains new operations by other replicas on which the own
 * operations may depend: all operations that arrived since the last such update. The given format is used
 * where possible.
 */
export function ownUpdate(
  replica: Replica,
  self: string,
  from: number,
  news: Version,
  format: "short" | "compact" | undefined,
): Uint8Array {
  const { contents, history, epoch } = replica;
  const runs = history.since(self, from);
  const withState = runs.some(isDiscarded);
  if (format !== undefined && !withState) {
    const short = encodeShort(
      { epoch, causes: news, replica: self, from, runs },
      replica,
      format === "compact",
    );
    if (short !== undefined) return short;
  }
  const parts = new Map<string, Uint8Array>();
  for (const { part, seq } of runs)
    if (part !== undefined && !parts.has(part)) {
      const own = contents.sequences.get(part)!;
      parts.set(part, own.first ? updateOfNew(own.first) : own.engine.ownSince(seq));
    }
  // If deltas were discarded, the update contains the whole lattice state, which also depends on changes by other replicas.
  const causes = withState ? new Map([...history.version()].filter(([id]) => id !== self)) : news;
  const sections = [{ replica: self, from, runs }];
  return encoded(contents, { epoch, withBase: false, causes, lattices: undefined, parts, sections });
}

/** Something from which an update can be created: a document, or its encoded form. */
interface Source {
  readonly epoch: Epoch;
  readonly history: History;
  partAt(key: string): SequencePart;
}

/** Encodes the operations that a replica at a version lacks. Throws the same errors as `missingAt`. */
export function updateSince(replica: Replica, version: DocumentVersion, summary?: Uint8Array): Uint8Array {
  const { contents } = replica;
  const update = missingAt(asSource(replica), version);
  const hasDeltas = !lacksDeltas(update);
  const isFew =
    hasDeltas &&
    update.sections.flatMap(({ runs }) => runs.filter(({ delta }) => delta)).length <= DELTAS_MAX;
  const state =
    summary && !isFew && !contents.lattices.skipsUnknown
      ? latticePlugin.provided?.stateSince(contents.lattices, version.seen, summary, hasDeltas)
      : undefined;
  // The state omits what the reader has, so a replica to which the update is forwarded needs all of that.
  return encoded(contents, state ? { ...update, causes: version.seen } : update, state);
}

function asSource({ contents, history, epoch }: Replica): Source {
  return {
    epoch,
    history,
    partAt: (key) => contents.sequences.get(key)!,
  };
}

/**
 * The operations that a replica at a version lacks. Throws HistoryForgottenError if these operations were discarded. The result
 * is empty if the other replica has discarded more history: this replica must discard the same history first.
 */
function missingAt(source: Source, version: DocumentVersion): Update<Uint8Array> {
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

/**
 * The changes in a stored document that a replica lacks. Only texts and lists with new operations are decoded. If the document
 * is from an earlier epoch, its content cannot be used, so the result only lists the operations.
 */
export function missingChangesIn(stored: StoredDocument, replica: Replica, options: SequenceOptions): Update {
  const { epoch, sections } = stored;
  const { contents, history } = replica;
  const { number, mark } = replica.epoch;
  if (epoch.number < number)
    return { epoch, withBase: false, causes: new Map(), lattices: undefined, parts: new Map(), sections };
  const source = sourceOf(stored, contents, sequenceOptionsOf(options));
  const update = missingAt(source, { epoch: number, mark, seen: history.version() });
  return lacksDeltas(update) ? { ...update, lattices: stored.lattices, lengths: stored.lengths } : update;
}

function sourceOf(stored: StoredDocument, contents: Contents, options: SequenceOptions): Source {
  const { epoch, keys, parts } = stored;
  const sections = contents.lattices.skipsUnknown
    ? withoutRuns(stored.sections, (key) => !contents.has(key))
    : stored.sections;
  const history = new History(Number.POSITIVE_INFINITY, epoch.base);
  for (const { replica, from, runs } of sections) {
    if (from !== history.next(replica)) throw new CorruptBytesError("its operations are not consecutive");
    history.add(replica, runs);
  }
  const numbers = new Map(keys.map((key, at) => [key, at]));
  return {
    epoch,
    history,
    partAt(key) {
      const entry = contents.sequences.get(key)?.entry ?? contents.at(key);
      return decodedPart(entry, parts[numbers.get(key)!]!, options);
    },
  };
}

/** Encodes the operations of some replicas, each from the given number on. */
export function updateFrom(replica: Replica, firsts: Version, causes: Version): Uint8Array {
  return encoded(replica.contents, operationsFrom(asSource(replica), firsts, causes));
}

function operationsFrom(source: Source, firsts: Version, causes: Version): Update<Uint8Array> {
  const { history, epoch } = source;
  const sections = [...firsts.keys()].sort().map((replica) => {
    const from = firsts.get(replica)!;
    return { replica, from, runs: history.since(replica, from) };
  });
  const parts = new Map<string, Uint8Array>();
  for (const [key, seqs] of history.firstSeqs(firsts, firsts.keys())) {
    const part = source.partAt(key);
    parts.set(key, part.first ? updateOfNew(part.first) : part.engine.updateFrom(seqs));
  }
  return { epoch, withBase: false, causes, lattices: undefined, parts, sections };
}

function lacksDeltas({ sections }: Update): boolean {
  return sections.some(({ runs }) => runs.some(isDiscarded));
}

/** Encodes an update with its kinds, and with the state of the lattices if deltas were discarded. */
function encoded(
  { top, lattices, sequences }: Contents,
  update: Update<Uint8Array>,
  state: LatticeState | undefined = lacksDeltas(update) ? lattices.state() : undefined,
): Uint8Array {
  const { epoch, withBase, causes, parts } = update;
  const sections = state
    ? update.sections.map((one) => ({ ...one, runs: withoutDeltas(one.runs) }))
    : update.sections;
  const used = state ? [...state.entries] : [];
  for (const { runs } of sections)
    for (const { delta } of runs) if (delta) for (const [entry] of delta.deltasIn(lattices)) used.push(entry);
  for (const key of parts.keys()) used.push(sequences.get(key)!.entry);
  const only = used.length === 1 ? (used[0]!.part as SequencePart | undefined) : undefined;
  const kinds = only?.kinds ?? encodeKinds(kindsOf(top, used));
  if (only) only.kinds = kinds;
  return encodeUpdate({ epoch, withBase, causes, lattices: state?.lattices, parts, sections, kinds });
}

/** A validated update, which can be applied without failing. */
export interface Checked {
  /** The number of new operations. */
  readonly size: number;
  readonly news: readonly { readonly replica: string; readonly runs: readonly Run[] }[];
  readonly deltas: readonly Deltas[];
  readonly lattices: ForeignLattices | undefined;
  /** New texts with a single insertion, which need no engine. */
  readonly texts: readonly SequencePart[];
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
  const texts: SequencePart[] = [];
  let [fresh, nonEmpty] = [0, 0];
  try {
    const news = newRuns(replica, update.sections, replicasMax);
    const expected = expectedNexts(contents, update.sections, news);
    for (const [key, nexts] of expected) {
      const bytes = update.parts.get(key);
      if (bytes === undefined) throw new InvalidUpdateError(`it has no operations for ${key}`);
      const known = contents.sequences.get(key);
      const text = known ? undefined : newText(replica, key, bytes, nexts);
      if (text !== undefined) {
        contents.admitParts(++fresh, ++nonEmpty);
        texts.push(text);
        continue;
      }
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
    return { size, news, deltas, lattices, texts, staged };
  } catch (error) {
    for (const { engine } of staged.values()) engine.staging.clear();
    throw error;
  }
}

/** In later epochs, a new text begins with a placeholder, and needs an engine. */
function newText(
  { contents, epoch }: Replica,
  key: string,
  operations: Operations,
  nexts: Version,
): SequencePart | undefined {
  const first = epoch.number === 0 && nexts.size === 1 ? readNew(operations, ...[...nexts][0]!) : undefined;
  return first && contents.newText(contents.at(key), first);
}

export function commit({ contents, history }: Replica, checked: Checked, events: Events): void {
  const { staged, deltas, lattices, news } = checked;
  for (const text of checked.texts) {
    contents.adopt(text);
    latticePlugin.provided?.noteChange(text.entry);
    events.filled(text);
  }
  for (const [key, part] of staged) {
    if (!contents.sequences.has(key)) contents.putSequence(part.entry, part);
    part.changes.begin("remote");
    latticePlugin.provided?.noteChange(part.entry);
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
  // The events of a stored change may be unsorted, so encode both changes again. This sorts the events.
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
