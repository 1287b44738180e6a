import { check, wordAt } from "../bytes/check.ts";
import { readIds } from "../bytes/ids.ts";
import { checkBytes, kind } from "../bytes/kind.ts";
import { assertEncoding, Reader, readCheck } from "../bytes/reader.ts";
import { writeCheck, writeInteger } from "../bytes/writer.ts";
import { InvalidArgumentError, MalformedBytesError } from "../errors.ts";
import { cellsOf } from "./cells.ts";
import { allocate } from "./counters.ts";
import { Roster } from "./roster.ts";
import { fromCells, type ReadonlyVersionVector, type VersionVector } from "./version-vector.ts";

/*
 * kind | n | n times: length of id (one byte), id in UTF-8 | n counters | checksum (four bytes)
 *
 * The part before the counters is the roster's header. It is encoded once per roster, and recognized when the next vector of
 * the same replicas is decoded. Encoding therefore mostly copies memory, and decoding mostly compares it.
 */

/** Returns the maximum number of bytes that `encodeVersionVectorInto` needs for a vector. O(1). */
export function versionVectorBytesMax(vector: ReadonlyVersionVector): number {
  const { roster, counters } = cellsOf(vector);
  return roster.header().bytes.length + counters.length * 8 + checkBytes;
}

/**
 * Writes the canonical encoding into `target` at offset `at`, and returns the next offset. Use this for messages that contain a
 * vector. Throws `InvalidArgumentError` unless `versionVectorBytesMax` bytes are free.
 */
export function encodeVersionVectorInto(
  vector: ReadonlyVersionVector,
  target: Uint8Array,
  at: number,
): number {
  const { roster, counters } = cellsOf(vector);
  const header = roster.header();
  const fits = Number.isInteger(at) && at >= 0 && target.length - at >= versionVectorBytesMax(vector);
  if (!fits)
    throw new InvalidArgumentError("The target is too short: it needs versionVectorBytesMax() bytes.");
  target.set(header.bytes, at);
  const start = at + header.bytes.length;
  const end = writeCounters(target, start, counters);
  return writeCheck(target, end, check(target, start, end, header.check));
}

function writeCounters(target: Uint8Array, from: number, counters: Float64Array): number {
  let at = from;
  for (let i = 0; i < counters.length; i++) {
    const counter = counters[i]!;
    if (counter < 0x4000) {
      const low = counter | 0;
      if (low < 0x80) target[at++] = low;
      else {
        target[at] = low | 0x80;
        target[at + 1] = low >>> 7;
        at += 2;
      }
    } else at = writeInteger(target, at, counter);
  }
  return at;
}

/** The buffer to which encodings of common size are written before they are copied. */
const scratch = new Uint8Array(16_384);

/** Encodes a vector. Equal vectors have equal bytes on every machine. O(n). */
export function encodeVersionVector(vector: ReadonlyVersionVector): Uint8Array {
  const bytesMax = versionVectorBytesMax(vector);
  const target = bytesMax <= scratch.length ? scratch : new Uint8Array(bytesMax);
  return target.slice(0, encodeVersionVectorInto(vector, target, 0));
}

/** Decodes the result of `encodeVersionVector`. Throws `MalformedBytesError` for anything else. */
export function decodeVersionVector(bytes: Uint8Array): VersionVector {
  assertEncoding(bytes, kind.versionVector);
  const known = findRecentRoster(bytes);
  const roster = known ?? readRoster(bytes);
  const header = roster.header();
  const end = bytes.length - checkBytes;
  if (readCheck(bytes) !== check(bytes, header.bytes.length, end, header.check))
    throw new MalformedBytesError("The checksum does not match", end);
  const counters = readCounters(bytes, header.bytes.length, end, roster.ids.length);
  if (known === undefined) remember(roster);
  return fromCells({ roster, counters });
}

function readCounters(bytes: Uint8Array, from: number, end: number, count: number): Float64Array {
  if (count > end - from) throw new MalformedBytesError("The encoding is truncated", end);
  const counters = allocate(count);
  let at = from;
  for (let i = 0; i < count; i++) {
    let counter = bytes[at++]!;
    if (counter >= 0x80) {
      const next = bytes[at++]!;
      // Two bytes hold numbers up to 2^14 - 1. A last byte of 0 is not the shortest form.
      if (next >= 0x80 || next === 0) {
        at = readLong(bytes, at - 2, counters, i);
        continue;
      }
      counter += next * 0x80 - 0x80;
    }
    if (counter === 0) throw new MalformedBytesError("A counter is 0", at);
    counters[i] = counter;
  }
  if (at !== end) throw new MalformedBytesError("Unexpected bytes after the counters", at);
  return counters;
}

function readLong(bytes: Uint8Array, from: number, counters: Float64Array, slot: number): number {
  let counter = 0;
  let scale = 1;
  for (let at = from; at < from + 8 && at < bytes.length; at++) {
    const byte = bytes[at]!;
    counter += (byte & 0x7f) * scale;
    scale *= 128;
    if (byte >= 0x80) continue;
    if (byte === 0 || counter > Number.MAX_SAFE_INTEGER) break;
    counters[slot] = counter;
    return at + 1;
  }
  throw new MalformedBytesError("Invalid counter: must be at most 2^53 - 1 and in its shortest form", from);
}

function readRoster(bytes: Uint8Array): Roster {
  const reader = new Reader(bytes, kind.versionVector, false);
  const ids = readIds(reader);
  // Not slice(), which for a Node.js Buffer returns a view of the message.
  return new Roster(ids, new Uint8Array(bytes.subarray(0, reader.offset)));
}

/** Cache of the last decoded rosters, limited in number and bytes. */
const recentRosters: Roster[] = [];
const recentMax = 8;
const recentBytesMax = 65_536;

/** Index for the next new roster. It cycles through all but the first roster, which is the most recently used. */
let nextRecent = 0;

function remember(roster: Roster): void {
  if (roster.header().bytes.length > recentBytesMax) return;
  recentRosters[nextRecent] = roster;
  nextRecent = 1 + (nextRecent % (recentMax - 1));
}

function findRecentRoster(bytes: Uint8Array): Roster | undefined {
  for (let i = 0; i < recentRosters.length; i++) {
    const roster = recentRosters[i]!;
    if (!startsWith(bytes, roster)) continue;
    if (i > 0) {
      recentRosters[i] = recentRosters[0]!;
      recentRosters[0] = roster;
    }
    return roster;
  }
  return undefined;
}

function startsWith(bytes: Uint8Array, roster: Roster): boolean {
  const start = roster.header().bytes;
  if (start.length + checkBytes > bytes.length) return false;
  // Compares the end first, because different groups rarely have the same last id.
  for (let at = Math.max(0, start.length - 8); at < start.length; at++)
    if (bytes[at] !== start[at]) return false;
  return start.length > viewedFrom
    ? startsWithWords(bytes, roster.words())
    : startsWithBytes(bytes, roster.words());
}

/** Header length from which a DataView is faster than combining single bytes. */
const viewedFrom = 128;

function startsWithWords(bytes: Uint8Array, words: Int32Array): boolean {
  const view = new DataView(bytes.buffer, bytes.byteOffset, words.length * 4);
  for (let i = 0; i < words.length; i++) if (view.getInt32(i * 4, true) !== words[i]) return false;
  return true;
}

function startsWithBytes(bytes: Uint8Array, words: Int32Array): boolean {
  for (let i = 0, at = 0; i < words.length; i++, at += 4) if (wordAt(bytes, at) !== words[i]) return false;
  return true;
}
