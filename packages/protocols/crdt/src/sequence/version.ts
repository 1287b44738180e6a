import { checkVersion } from "../arguments.ts";
import { Reader } from "../bytes/reader.ts";
import { Writer } from "../bytes/writer.ts";
import { CorruptBytesError, UnknownVersionError } from "../errors.ts";
import { checkReplicaId } from "./replicas.ts";

/** The operations that a replica has seen: for each replica id, the number of operations. Omits replicas without operations. */
export type Version = ReadonlyMap<string, number>;

/** The latest state of a version, which is read in constant time. */
export interface Tally {
  /** The number of operations of all replicas. */
  readonly total: number;
  /** The replica whose operations were added last, and the number of its operations. */
  readonly writer: string;
  readonly count: number;
  /** Changes if anything but the numbers of operations changes in the version, such as its epoch. */
  readonly rest?: string;
  /** How often `apply` was called. */
  readonly applies: number;
}

const VERSION = 0xc3;

/** Throws if a version contains unknown operations; `next` returns a replica's next sequence number. */
export function checkKnown(version: Version, next: (replica: string) => number): void {
  for (const [replica, count] of version)
    if (count > next(replica)) throw new UnknownVersionError(replica, next(replica), count);
}

/** Whether a version contains all operations of another version. */
export function covers(version: Version, other: Version): boolean {
  return [...other].every(([replica, count]) => (version.get(replica) ?? 0) >= count);
}

/**
 * Encodes a version, to request missing operations from a peer. Equal versions have equal bytes. Throws InvalidArgumentError.
 */
export function encodeVersion(version: Version): Uint8Array {
  checkVersion(version);
  const writer = new Writer();
  writer.byte(VERSION);
  writeVersion(writer, version);
  return writer.sealed();
}

export function writeVersion(writer: Writer, version: Version): void {
  if (version.size === 0) {
    writer.uint(0);
    return;
  }
  const entries = [...version].filter(([, count]) => count > 0).sort(([a], [b]) => (a < b ? -1 : 1));
  writer.uint(entries.length);
  for (const [replica, count] of entries) {
    writer.text(replica);
    writer.uint(count);
  }
}

/** Decodes a version. Throws CorruptBytesError for other bytes. */
export function decodeVersion(bytes: Uint8Array): Version {
  const reader = Reader.sealed(bytes);
  if (reader.byte() !== VERSION) throw new CorruptBytesError("they do not hold a version");
  const version = new Map<string, number>();
  let before = "";
  for (let left = reader.count(3); left > 0; left--) {
    const replica = reader.text();
    checkReplicaId(replica);
    if (replica <= before) throw new CorruptBytesError("the replica ids are not sorted");
    before = replica;
    version.set(replica, reader.uint());
  }
  reader.finish();
  return version;
}
