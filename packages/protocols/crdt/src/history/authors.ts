import { refuseUnknown } from "../arguments.ts";
import { syncResult } from "../callbacks.ts";
import { firstIndex, getOrCreate } from "../collections.ts";
import { idsOf, keysOf } from "../document/contents/reading.ts";
import type { DocumentState } from "../document/document-state.ts";
import type { Entry, ReadablePart } from "../document/entries/entry.ts";
import { type Epoch, epochAfter } from "../document/epoch.ts";
import type { Run } from "../document/history/history.ts";
import { checkNotErased, type PastPart, readingAt } from "../document/history/time-travel.ts";
import { BASE, checkDocumentVersion, type DocumentVersion } from "../document/version.ts";
import { labelOf } from "../drawn-ids.ts";
import type { Engine } from "../sequence/engine.ts";
import { eachElement, pastOf } from "../sequence/history/time-travel.ts";
import type { Version } from "../sequence/version.ts";
import type { Units } from "../text/units.ts";
import { type Content, engineOf, stateOf, type VersionOf } from "./content.ts";
import { checkTextVersion } from "./restore.ts";

/** The fields, keys and list indexes that lead to a part of `value()`. */
export type ValuePath = readonly (string | number)[];

/** A text or rich text, split into pieces by the user who inserted them. */
export interface AuthoredText {
  readonly path: ValuePath;
  readonly pieces: readonly { readonly text: string; readonly user: string | undefined }[];
}

/** Names the user who made an operation. Operations are numbered from 0 for each replica, as `version()` counts them. */
export type UserOf = (replica: string, operation: number) => string | undefined;

export interface AuthorsOptions<C extends Content = Content> {
  /** Default: the current version. */
  readonly version?: VersionOf<C> | undefined;
  /** Default: `labelOf(replica)`, or undefined for text from before history was discarded. */
  readonly userOf?: UserOf | undefined;
}

/** Operations `[from, to)` of a replica, and the user who made them. */
export interface Credit {
  readonly replica: string;
  readonly from: number;
  readonly to: number;
  readonly user: string;
}

const byReplica: UserOf = (replica) => (replica.startsWith(`${BASE} `) ? undefined : labelOf(replica));

/**
 * Who inserted each piece of each non-empty text and rich text. O(history). Throws HistoryNotKeptError and UnknownVersionError
 * like `at`.
 */
export function authors<C extends Content>(content: C, options: AuthorsOptions<C> = {}): AuthoredText[] {
  refuseUnknown("authors", options, ["version", "userOf"]);
  return keyedAuthors(content, options).map(({ path, pieces }) => ({ path, pieces }));
}

/**
 * Discarding history replaces the operations of all texts. Call this function just before: it returns who has made the
 * replacements, for later calls of `userOf`.
 */
export function creditsAfterForgetting(content: Content, userOf: UserOf = byReplica): Credit[] {
  const state = stateOf(content);
  if (state === undefined) return [];
  const next = epochAfter(state.epoch, state.history.version());
  const credits: Credit[] = [];
  for (const { key, pieces } of keyedAuthors(content, { userOf })) {
    let from = 0;
    for (const { text, user } of pieces) {
      const to = from + text.length;
      if (user !== undefined) credits.push({ replica: baseReplica(next, key), from, to, user });
      from = to;
    }
  }
  return credits;
}

/** The name under which `userOf` is asked for a text as it was when an epoch began. The operation is the index in that text. */
function baseReplica({ number, mark }: Epoch, key: string): string {
  return `${BASE} ${number}.${mark} ${key}`;
}

function keyedAuthors(
  content: Content,
  { version, userOf = byReplica }: AuthorsOptions,
): (AuthoredText & { readonly key: string })[] {
  const state = stateOf(content);
  if (state === undefined) {
    const engine = engineOf(content);
    const at = version === undefined ? engine.version() : checkTextVersion(version);
    const pieces = piecesOf(engine, at, userOf);
    return pieces.length === 0 ? [] : [{ key: "", path: [], pieces }];
  }
  if (version !== undefined) checkDocumentVersion(version as DocumentVersion);
  const reading = version === undefined ? state.contents : readingAt(state, version as DocumentVersion);
  const runs = runsByPart(state);
  const found: (AuthoredText & { key: string })[] = [];
  eachText(reading.top, [], ({ key }, part, path) => {
    const { engine } = state.contents.sequences.get(key)!;
    const base = baseReplica(state.epoch, key);
    const own = runs.get(key);
    const at = version === undefined ? engine.version() : (part as PastPart).version;
    const pieces = piecesOf(engine, at, (replica, seq) =>
      replica === BASE ? userOf(base, seq) : userOf(replica, operationOf(own!.get(replica)!, seq)),
    );
    found.push({ key, path, pieces });
  });
  return found;
}

function eachText(
  entry: Entry,
  path: ValuePath,
  visit: (entry: Entry, part: ReadablePart, path: ValuePath) => void,
): void {
  const { shape, part } = entry;
  if (shape.isPart) {
    const isText = shape.sequence?.kind === "text" || shape.sequence?.kind === "richText";
    if (isText && part !== undefined && part.length > 0) visit(entry, part, path);
  } else if (shape.isList) {
    const items = entry.field(shape.numberOf("items")!);
    for (const [index, id] of idsOf(entry).entries()) eachText(items.under(id), [...path, index], visit);
  } else if (shape.values !== undefined)
    for (const key of keysOf(entry)) eachText(entry.under(key), [...path, key], visit);
  else for (const [at, name] of shape.names.entries()) eachText(entry.field(at), [...path, name], visit);
}

/** For each text or list and each replica: its runs of operations there, in order. */
function runsByPart({ history }: DocumentState): Map<string, Map<string, Run[]>> {
  const parts = new Map<string, Map<string, Run[]>>();
  for (const replica of history.replicas())
    for (const run of history.since(replica, 0)) {
      if (run.part === undefined) continue;
      const runs = getOrCreate(parts, run.part, () => new Map<string, Run[]>());
      getOrCreate(runs, replica, () => []).push(run);
    }
  return parts;
}

/** Converts the number of an operation in a text to its number in the document. */
function operationOf(runs: readonly Run[], seq: number): number {
  const run = runs[firstIndex(0, runs.length, (at) => runs[at]!.seq + runs[at]!.size > seq)]!;
  return run.from + seq - run.seq;
}

function piecesOf(engine: Engine, version: Version, userOf: UserOf): AuthoredText["pieces"] {
  checkNotErased(engine, version);
  const { sequence } = engine;
  const units = engine.content as Units;
  const pieces: { text: string; user: string | undefined }[] = [];
  eachElement(sequence, [pastOf(sequence, version)], (replica, first, size, [isThere]) => {
    if (!isThere) return;
    const id = sequence.replicas.id(replica);
    const start = sequence.log.contentOf(replica, first);
    for (let i = 0; i < size;) {
      const [from, end] = [i, i + units.runLength(replica, start + i, size - i)];
      if (units.isDropped(replica, start + i) || units.hides(replica, start + i)) i = end;
      for (let begin = from; i < end; begin = i) {
        const user = syncResult("userOf", userOf(id, first + i));
        do i++;
        while (i < end && userOf(id, first + i) === user);
        const text = units.read(replica, start + begin, start + i);
        const last = pieces.at(-1);
        if (last !== undefined && last.user === user) last.text += text;
        else pieces.push({ text, user });
      }
    }
  });
  return pieces;
}
