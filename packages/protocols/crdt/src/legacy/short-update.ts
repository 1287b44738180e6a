/**
 * The formats 5 and 8, up to 1.2.0, of one replica's own changes. Values have no lengths.
 *
 * Layout: UPDATE, the format, the table of ids, twice the number of dependencies plus one if the epoch and its mark follow, the
 * dependencies, the first operation's number, the runs, and a checksum. A lattice change begins with twice the number of its deltas
 * plus one. Any other run begins with twice the number of a part, or with 0, a path and the operations, and ends with its size.
 *
 * In format 8, paths have signatures, and a first part with the number 1 is that of the writer's previous operation.
 */
import { isBytes } from "../bytes/is-bytes.ts";
import { readName } from "../bytes/names.ts";
import { Reader } from "../bytes/reader.ts";
import type { Entry } from "../document/entries/entry.ts";
import { below, UnknownPartError } from "../document/entries/key-lookup.ts";
import { checkedId, UPDATE, useIds } from "../document/formats/head.ts";
import { forReceived } from "../document/formats/lattice-format.ts";
import type { Known, Operations, UnknownReplica, Update } from "../document/formats/outline.ts";
import { idOfDigest } from "../document/formats/update.ts";
import type { Run } from "../document/history/history.ts";
import type { AnyLattices } from "../document/lattices/lattices.ts";
import { checkRoot, fieldFor } from "../document/schema/hidden-fields.ts";
import { codecFor } from "../document/schema/stored-codecs.ts";
import { checkReceivedReplica } from "../document/version.ts";
import { CorruptBytesError, InvalidUpdateError } from "../errors.ts";
import { readDigest } from "../sequence/replicas.ts";
import { COMPACT_FORMAT, legacyLattices } from "./keyed.ts";
import { type Place, placeWith } from "./places.ts";

const SHORT_FORMAT = 5;
const [PART, LEAVE, MARK, ROOT] = [0, 2, 3, 7];

export function isShort(bytes: Uint8Array): boolean {
  return isBytes(bytes) && bytes[0] === UPDATE && (bytes[1] === SHORT_FORMAT || bytes[1] === COMPACT_FORMAT);
}

export function epochOfShort(bytes: Uint8Array): number {
  const reader = Reader.sealed(bytes);
  reader.raw(2);
  for (let left = reader.count(2); left > 0; left--) if (reader.text() === "") readDigest(reader);
  return reader.uint() % 2 === 1 ? reader.uint() : 0;
}

export function decodeShort(bytes: Uint8Array, { contents, history }: Known): Update | UnknownReplica {
  const reader = Reader.sealed(bytes);
  const isCompact = reader.raw(2)[1] === COMPACT_FORMAT;
  const ids: string[] = [];
  for (let left = reader.count(2); left > 0; left--) {
    const id = reader.text() || idOfDigest(reader, history.known);
    if (typeof id !== "string") return id;
    ids.push(checkedId(id));
  }
  const writer = useIds(reader, ids)[0]!;
  checkReceivedReplica(writer);
  const head = reader.uint();
  const [number, mark] = head % 2 === 1 ? [reader.uint(), reader.uint()] : [0, 0];
  const causes = new Map<string, number>();
  for (let left = Math.floor(head / 2); left > 0; left--) causes.set(reader.id(), reader.uint());
  const from = reader.uint();
  const nextPlace = pathsIn(reader, contents.lattices, isCompact);
  const parts = new Map<string, Operations>();
  const named: { readonly key: string; seq: number }[] = [];
  const runs: Run[] = [];
  for (let next = from; reader.left > 0; next += runs.at(-1)!.size) {
    const head = reader.uint();
    if (head % 2 === 1) {
      const delta = forReceived(legacyLattices).readShortChange(reader, nextPlace, (head - 1) / 2);
      runs.push({ from: next, size: 1, part: undefined, seq: 0, delta });
      continue;
    }
    let part = named[head / 2 - 1];
    if (head === 0 || (isCompact && head === 2 && named.length === 0)) {
      const same = head === 0 ? undefined : contents.sequences.get(history.partAt(writer, from - 1) ?? "");
      const place = head === 0 ? nextPlace() : same && placeWith(same.entry, undefined);
      const key = place?.entry.key ?? "";
      if (parts.has(key)) throw new InvalidUpdateError("it names a part twice");
      const [length, seq] = [Math.floor(reader.uint() / 4), reader.uint()];
      const operations = { ids, writer, seq, bytes: reader.take(length) };
      parts.set(key, {
        operations,
        entry: place?.entry,
        codec: place && codecFor(place.entry.shape, place.layout),
      });
      part = { key, seq };
      named.push(part);
    }
    const size = reader.uint();
    if (!part || size === 0 || !Number.isSafeInteger(next + size))
      throw new InvalidUpdateError("a run is invalid");
    runs.push({ from: next, size, part: part.key, seq: part.seq, delta: undefined });
    part.seq += size;
  }
  const epoch = { number, mark, base: new Map<string, number>() };
  return { epoch, withBase: false, causes, parts, sections: [{ replica: writer, from, runs }] };
}

/** Each path is relative to the previous one. A step has its kind in the lowest two bits, and the length of a name. */
function pathsIn(reader: Reader, lattices: AnyLattices, isCompact: boolean): () => Place {
  let at: Entry | undefined;
  let signature: number | undefined;
  return () => {
    if (at === undefined && isCompact) {
      signature = reader.uint();
      checkRoot(lattices, signature);
    }
    at ??= lattices.top;
    for (;;) {
      const step = reader.uint();
      if (step === MARK && at.isKey) return placeWith(at.mark, undefined);
      if (step === ROOT && lattices.top.shape.isPart) return placeWith(lattices.top, signature);
      if (step % 4 >= LEAVE) {
        at = step === LEAVE ? at.above : undefined;
        if (at === undefined) throw new CorruptBytesError("a relative path leads nowhere");
        continue;
      }
      const name = isCompact ? readName(reader, step) : reader.textOf(Math.floor(step / 4));
      const hasKind: boolean = isCompact && at.shape.values === undefined;
      if (hasKind) signature = reader.uint();
      const next: Entry | undefined = hasKind ? fieldFor(lattices, at, name, signature!) : below(at, name);
      if (next === undefined || (step % 4 === PART && !next.shape.isPart))
        throw new UnknownPartError(`${JSON.stringify(name)} in ${at.key}`);
      if (step % 4 === PART) return placeWith(next, signature);
      at = next;
    }
  };
}
