/**
 * The formats 3 and 7, up to 1.2.0, which name each part by its key: its path as JSON. Values have no lengths.
 *
 * An update is UPDATE, 3, flags, the epoch and its mark, the dependencies, the epoch's base and the state of the lattices if flagged,
 * the parts [key, update], and the runs. Each lattice change follows its run, unless there is a state. The kinds are a part.
 *
 * A document is DOCUMENT, 3, flags and a body: the start of the history if flagged, the epoch, the state of the lattices, the parts
 * [key, document], and the runs, with their changes if there is a history.
 *
 * Format 7 wraps either, and adds the length of each lattice. In a document, a 0 and the kinds may follow the lengths.
 */
import { Reader } from "../bytes/reader.ts";
import type { Contents } from "../document/contents/contents.ts";
import { sequenceOptionsOf } from "../document/contents/sequences.ts";
import type { Entry } from "../document/entries/entry.ts";
import { UnknownPartError } from "../document/entries/key-lookup.ts";
import type { Epoch } from "../document/epoch.ts";
import { Feature } from "../document/feature.ts";
import { DOCUMENT, UPDATE } from "../document/formats/head.ts";
import { forReceived } from "../document/formats/lattice-format.ts";
import type { Operations, Section, Update } from "../document/formats/outline.ts";
import { storedPart } from "../document/formats/parts.ts";
import { readSections } from "../document/formats/runs.ts";
import type { DecodeOptions, Stored } from "../document/formats/stored.ts";
import type { Run } from "../document/history/history.ts";
import { latticePlugin } from "../document/lattices/lattice-plugin.ts";
import { type AnyLattices, eventsIn, type LatticeState } from "../document/lattices/lattices.ts";
import { decodeKinds, type Kinds } from "../document/schema/kinds.ts";
import { codecFor } from "../document/schema/stored-codecs.ts";
import { readVersion } from "../document/version.ts";
import { CorruptBytesError, InvalidUpdateError } from "../errors.ts";
import { type Compression, inflate } from "../sequence/formats/body.ts";
import type { Version } from "../sequence/version.ts";
import type { Encoded, KeyedLattices, readShortChange } from "./keyed-lattices.ts";
import { Places } from "./places.ts";

const KEYED_FORMAT = 3;
const LENGTHS_FORMAT = 7;
/** A document in this format is one in the current format without history and custom codecs. Its context is wrapped in a block. */
export const COMPACT_FORMAT = 8;
const KINDS_KEY = "[0]";

const [WITH_BASE, WITH_STATE] = [1, 2];
const [COMPRESSED, WITH_HISTORY] = [1, 2];

export interface Keyed {
  readonly epoch: Epoch;
  readonly withBase: boolean;
  readonly causes: Version;
  readonly base: { readonly seen: Version; readonly state: Encoded } | undefined;
  readonly state: Encoded | undefined;
  readonly parts: ReadonlyMap<string, Uint8Array>;
  readonly sections: readonly Section[];
  readonly changes: ReadonlyMap<Run, Encoded>;
  kinds: Kinds | undefined;
}

export const legacyLattices: Feature<{
  readonly KeyedLattices: typeof KeyedLattices;
  readonly readShortChange: typeof readShortChange;
}> = new Feature();

/** Only a program with all types of parts can tell which of them the bytes of 0.3.0 fit. */
export const kindInference: Feature<(keyed: Keyed, top: Entry) => Kinds | undefined> = new Feature();

export function readKeyed(bytes: Uint8Array, compression: Compression | undefined, isWrapped = false): Keyed {
  const reader = Reader.sealed(bytes);
  const [kind, format] = [reader.byte(), reader.byte()];
  if (kind !== DOCUMENT && kind !== UPDATE)
    throw new CorruptBytesError("they are not an update of a document");
  if (format === KEYED_FORMAT) return readBody(reader, kind === DOCUMENT, compression);
  if (format !== LENGTHS_FORMAT || isWrapped)
    throw new CorruptBytesError(`format ${format} is not known to this version`);
  const inner = reader.block();
  if (inner[0] !== kind) throw new CorruptBytesError("they wrap another kind of bytes");
  const keyed = readKeyed(inner, compression, true);
  for (const one of keyed.state ? [keyed.state] : keyed.changes.values()) {
    const lengths = Array.from({ length: reader.count() }, () => reader.uint());
    const end = kind === DOCUMENT ? lengths.indexOf(0) : -1;
    if (end >= 0) keyed.kinds = decodeKinds(Uint8Array.from(lengths.splice(end).slice(1)));
    one.lengths = lengths;
  }
  reader.finish();
  return keyed;
}

function readBody(outer: Reader, isDocument: boolean, compression: Compression | undefined): Keyed {
  const flags = outer.byte();
  if (flags > (WITH_BASE | WITH_STATE)) throw new CorruptBytesError("they have unknown flags");
  const reader = isDocument && flags & COMPRESSED ? inflate(outer, compression) : outer;
  const block = (): Encoded => ({ bytes: reader.block() });
  const base = isDocument && flags & WITH_HISTORY ? { seen: readVersion(reader), state: block() } : undefined;
  const [number, mark, none] = [reader.uint(), reader.uint(), new Map<string, number>()];
  const causes = isDocument ? none : readVersion(reader);
  const withBase = !isDocument && (flags & WITH_BASE) !== 0;
  const epoch = { number, mark, base: isDocument || withBase ? readVersion(reader) : none };
  const state = isDocument || flags & WITH_STATE ? block() : undefined;
  const parts = new Map<string, Uint8Array>();
  for (let left = reader.count(2); left > 0; left--) parts.set(reader.text(), reader.block());
  const kinds = parts.get(KINDS_KEY);
  parts.delete(KINDS_KEY);
  const changes = new Map<Run, Encoded>();
  const sections = readSections(reader, [...parts.keys()], (run) => {
    const change = base || !state ? block() : undefined;
    if (change?.bytes.length ? run.size > 1 : !state)
      throw new InvalidUpdateError("a change of lattices is not a single operation");
    if (change?.bytes.length) changes.set(run, change);
  });
  return {
    epoch,
    withBase,
    causes,
    base,
    state,
    parts,
    sections,
    changes,
    kinds: kinds && decodeKinds(kinds),
  };
}

/** Calls `read`, which must change nothing but the shape. Without kinds, it may be repeated with inferred ones. */
function withPlaces<T>(keyed: Keyed, lattices: AnyLattices, read: (places: Places) => T): T {
  const places = new Places(lattices, keyed.kinds);
  try {
    return read(places);
  } catch (error) {
    if (places.guessed) throw new UnknownPartError(`the codec of ${places.guessed.key}`, { cause: error });
    keyed.kinds = keyed.kinds ? undefined : kindInference.provided?.(keyed, lattices.top);
    if (keyed.kinds === undefined) throw error;
    return withPlaces(keyed, lattices, read);
  }
}

function stateIn(
  state: Encoded | undefined,
  places: Places,
  lattices: AnyLattices,
): LatticeState | undefined {
  if (!state?.bytes.length) return undefined;
  if (legacyLattices.provided) return new legacyLattices.provided.KeyedLattices(places).state(state);
  lattices.readContext(new Reader(state.bytes).block());
  return undefined;
}

/** The runs with local keys, and with their changes. */
function sectionsIn(
  { sections, changes }: Keyed,
  places: Places,
  keys: ReadonlyMap<string, string>,
): Section[] {
  const local = (run: Run): Run => {
    const change = changes.get(run);
    const delta = change && new (forReceived(legacyLattices).KeyedLattices)(places).change(change);
    return { ...run, part: run.part && keys.get(run.part)!, delta };
  };
  return sections.map((section) => ({ ...section, runs: section.runs.map(local) }));
}

export function decodeKeyedUpdate(bytes: Uint8Array, lattices: AnyLattices): Update {
  const keyed = readKeyed(bytes, undefined);
  return withPlaces(keyed, lattices, (places) => {
    const [parts, keys] = [new Map<string, Operations>(), new Map<string, string>()];
    for (const [key, operations] of keyed.parts) {
      const { entry, layout } = places.at(key);
      keys.set(key, entry.key);
      parts.set(entry.key, { entry, operations, codec: codecFor(entry.shape, layout) });
    }
    const state = stateIn(keyed.state, places, lattices);
    return { ...keyed, parts, state, sections: sectionsIn(keyed, places, keys) };
  });
}

export function readKeyedDocument({ lattices }: Contents, bytes: Uint8Array, options: DecodeOptions): Stored {
  const keyed = readKeyed(bytes, options.compression);
  const partOptions = sequenceOptionsOf(options);
  return withPlaces(keyed, lattices, (places) => {
    const indexes = new Map<string, string>();
    const parts = [...keyed.parts].map(([key, stored], at) => {
      const { entry, layout } = places.at(key);
      indexes.set(key, at as never);
      return storedPart(entry, stored, layout, partOptions);
    });
    const [state, first] = [keyed.state, keyed.base?.state].map((one) => stateIn(one, places, lattices));
    const events = first && eventsIn(first.context);
    const start = events?.size
      ? latticePlugin.required.encodeState(lattices.top, { ...first!, events })
      : undefined;
    const base = keyed.base && { seen: keyed.base.seen, lattices: start };
    return { epoch: keyed.epoch, sections: sectionsIn(keyed, places, indexes), parts, state, base };
  });
}
