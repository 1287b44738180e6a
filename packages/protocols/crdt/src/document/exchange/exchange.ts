import { equalBytes } from "@coterie/ports";
import { isBytes } from "../../bytes/is-bytes.ts";
import { InvalidUpdateError, LimitExceededError, ReplicaReusedError } from "../../errors.ts";
import type { Values } from "../../list/values.ts";
import type { MissingCause } from "../../sequence/replicas.ts";
import type { Version } from "../../sequence/version.ts";
import type { Contents } from "../contents/contents.ts";
import type { SequencePart } from "../contents/sequences.ts";
import type { Entry } from "../entries/entry.ts";
import type { Epoch } from "../epoch.ts";
import type { Events } from "../events.ts";
import { asFirstInsertion } from "../formats/operations.ts";
import type { Operations, Section, Update } from "../formats/outline.ts";
import { countOf, type History, type Run } from "../history/history.ts";
import { type Change, changeEncoder } from "../lattices/change.ts";
import { latticePlugin } from "../lattices/lattice-plugin.ts";
import type { LatticeState } from "../lattices/lattices.ts";

/** The parts of a document that the exchange of updates needs. */
export interface Replica {
  readonly contents: Contents;
  readonly history: History;
  readonly epoch: Epoch;
}

/** A validated update, which can be applied without failing. */
export interface Checked {
  /** The number of new operations. */
  readonly size: number;
  readonly news: readonly { readonly replica: string; readonly runs: readonly Run[] }[];
  readonly changes: ReadonlySet<Change>;
  readonly state: LatticeState | undefined;
  /** Texts and lists that need no engine: new texts with a single insertion, and whole parts from a file. */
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
export function check(replica: Replica, update: Update, replicasMax: number, events: Events): Checked {
  const { contents } = replica;
  const staged = new Map<string, SequencePart>();
  const texts: SequencePart[] = [];
  let [fresh, nonEmpty] = [0, 0];
  try {
    const news = newRuns(replica, update.sections, replicasMax);
    const expected = expectedNexts(contents, update.sections, news);
    for (const [key, nexts] of expected) {
      const incoming = update.parts.get(key);
      if (incoming?.entry === undefined) throw new InvalidUpdateError(`it has no operations for ${key}`);
      const known = contents.sequences.get(key);
      // Only an engine tells listeners how a part has changed.
      const text = known && events.hasListeners ? undefined : withoutEngine(replica, incoming, known, nexts);
      if (text !== undefined) {
        if (!known) contents.admitParts(++fresh, text.length > 0 ? ++nonEmpty : nonEmpty);
        text.key = key;
        texts.push(text);
        continue;
      }
      const part = known ?? contents.newSequence(incoming.entry);
      if (stage(part, incoming, nexts) !== undefined)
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
    const changes = new Set<Change>();
    let size = 0;
    for (const { runs } of news) {
      size += countOf(runs);
      for (const { delta } of runs)
        if (delta?.deltas.length === 0) throw new InvalidUpdateError("a change is empty");
        else if (delta) changes.add(delta);
    }
    return { size, news, changes, state: update.state, texts, staged };
  } catch (error) {
    for (const { engine } of staged.values()) engine.staging.clear();
    throw error;
  }
}

/** Stages the news of a part. Returns the first missing operations, if any. */
export function stage(part: SequencePart, incoming: Operations, nexts?: Version): MissingCause | undefined {
  const { engine } = part;
  const { whole, operations, codec } = incoming;
  if (whole)
    return engine.stage(whole.engine.updateFrom(new Map([...nexts!].map(([id]) => [id, part.next(id)]))));
  if (!codec) return engine.stage(operations!);
  const values = engine.content as Values<never>;
  values.stageWith(codec as never);
  try {
    return engine.stage(operations!);
  } finally {
    values.stageWith(undefined);
  }
}

/** The part after the update, if it can be had without replaying operations. */
function withoutEngine(
  { contents, epoch, history }: Replica,
  { entry, operations, whole }: Operations,
  known: SequencePart | undefined,
  nexts: Version,
): SequencePart | undefined {
  if (whole) {
    // An open part may have undo steps, and a history has content that the file may lack.
    const mayTake = !known?.isOpen && !history.base && (whole.texts ?? whole.emptied) !== undefined;
    const after = mayTake && new Map([...(known?.version() ?? []), ...nexts]);
    return after && sameNexts(whole.version(), after) ? whole.at(entry!) : undefined;
  }
  // In later epochs, a new text begins with a placeholder.
  if (known || epoch.number > 0 || nexts.size !== 1 || isBytes(operations)) return undefined;
  const first = entry!.shape.schema.kind === "text" && asFirstInsertion(operations!, ...[...nexts][0]!);
  return first ? contents.newText(entry!, first) : undefined;
}

export function commit({ contents, history }: Replica, checked: Checked, events: Events): void {
  const { staged, changes, state, news } = checked;
  for (const text of checked.texts) {
    contents.adopt(text, text.key);
    latticePlugin.provided?.noteChange(text.entry);
    events.filled(text);
  }
  for (const [key, part] of staged) {
    if (!contents.sequences.has(key)) contents.putSequence(part.entry, part, key);
    part.changes.begin("remote");
    latticePlugin.provided?.noteChange(part.entry);
    part.engine.staging.commit();
  }
  const touched: Entry[] = state === undefined ? [] : contents.lattices.merge(state);
  if (changes.size > 0) contents.lattices.apply(changes, touched);
  for (const { replica, runs } of news) {
    history.add(replica, runs);
    if (changes.size > 0 || state) history.noteDots(replica, contents.top.context);
  }
  for (const { changes } of staged.values()) changes.end("remote");
  if (events.hasListeners) for (const entry of touched) events.touch(entry.current());
}

/** The new operations of each section. */
function newRuns({ history }: Replica, sections: readonly Section[], replicasMax: number): Checked["news"] {
  const seen = new Set<string>();
  const news: { replica: string; runs: Run[] }[] = [];
  let replicas = history.writers;
  for (const { replica, runs } of sections) {
    if (seen.has(replica)) throw new InvalidUpdateError("it has two sections of one replica");
    seen.add(replica);
    const next = history.next(replica);
    for (const run of runs) compareKnown(history, replica, run, next);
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
function compareKnown(history: History, replica: string, run: Run, next: number): void {
  const end = Math.min(run.from + run.size, next);
  if (run.from >= end) return;
  for (const mine of history.since(replica, run.from, end))
    if (!isSameChange(mine, run)) throw new ReplicaReusedError(replica, mine.from);
}

function isSameChange(mine: Run, theirs: Run): boolean {
  if (mine.part !== theirs.part) return false;
  if (mine.part !== undefined) return mine.seq - mine.from === theirs.seq - theirs.from;
  if (mine.delta?.isResult !== false || theirs.delta?.isResult !== false) return true;
  const bytesOf = changeEncoder.required;
  return theirs.delta.deltas.length > 0 && equalBytes(bytesOf(mine.delta), bytesOf(theirs.delta));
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
