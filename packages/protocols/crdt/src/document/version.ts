import { checkVersion, describe } from "../arguments.ts";
import { Reader } from "../bytes/reader.ts";
import { Writer } from "../bytes/writer.ts";
import { CorruptBytesError, InvalidArgumentError, InvalidUpdateError } from "../errors.ts";
import { REPLICAS_MAX } from "../sequence/options.ts";
import { checkReplicaId } from "../sequence/replicas.ts";
import { type Version, writeVersion } from "../sequence/version.ts";

/** The id that owns the content kept when history was discarded. In an ApplyReport, it means that an epoch is missing. */
export const BASE = "~";

/** The maximum size of an id in bytes. Version vectors have this limit, and also that of REPLICAS_MAX. */
const REPLICA_ID_BYTES_MAX = 255;
const utf8 = new TextEncoder();

/** The operations that a replica has seen, and its epoch: the number of times that history was discarded. */
export interface DocumentVersion {
  readonly epoch: number;
  readonly mark: number;
  /** The number of operations by replica id. */
  readonly seen: Version;
}

const VERSION = 0xc8;
const FORMAT = 1;

/** In 1.x, a replica with unknown parts added this id to its versions. */
const LENGTHS = "~lengths";

/** Encodes a version, to request missing changes from a peer. Equal versions have equal bytes. Throws InvalidArgumentError. */
export function encodeDocumentVersion(version: DocumentVersion): Uint8Array {
  checkDocumentVersion(version);
  const { epoch, mark, seen } = version;
  const writer = new Writer();
  writer.byte(VERSION);
  writer.byte(FORMAT);
  writer.uint(epoch);
  writer.uint(mark);
  writeVersion(writer, seen);
  return writer.sealed();
}

/** Decodes a version. Throws CorruptBytesError or InvalidUpdateError for other bytes. */
export function decodeDocumentVersion(bytes: Uint8Array): DocumentVersion {
  const reader = Reader.sealed(bytes);
  if (reader.byte() !== VERSION || reader.byte() !== FORMAT)
    throw new CorruptBytesError("they do not hold the version of a document");
  const [epoch, mark, seen] = [reader.uint(), reader.uint(), readVersion(reader)];
  reader.finish();
  seen.delete(LENGTHS);
  return { epoch, mark, seen };
}

export function checkDocumentVersion(version: DocumentVersion): void {
  if (version === null || typeof version !== "object" || !("seen" in version))
    throw new InvalidArgumentError(
      `A document's version must come from version() or decodeDocumentVersion(bytes), not ${describe(version)}.`,
    );
  checkVersion(version.seen);
}

export function joinOf(a: Version, b: Version): Map<string, number> {
  const joined = new Map(a);
  for (const [replica, count] of b) joined.set(replica, Math.max(count, joined.get(replica) ?? 0));
  return joined;
}

export function readVersion(reader: Reader): Map<string, number> {
  const version = new Map<string, number>();
  let before = "";
  const size = reader.count(3);
  if (size > REPLICAS_MAX) throw new CorruptBytesError(`a version names more than ${REPLICAS_MAX} replicas`);
  for (let left = size; left > 0; left--) {
    const replica = readReplica(reader);
    if (replica <= before) throw new CorruptBytesError("the replica ids are not sorted");
    before = replica;
    const count = reader.uint();
    if (count === 0) throw new CorruptBytesError("it contains a replica without operations");
    version.set(replica, count);
  }
  return version;
}

export function readReplica(reader: Reader): string {
  const replica = reader.text();
  checkReceivedReplica(replica);
  return replica;
}

/** Throws InvalidUpdateError unless the id is valid for a replica of a document. */
export function checkReceivedReplica(replica: string): void {
  try {
    checkDocumentReplica(replica);
  } catch (cause) {
    throw new InvalidUpdateError("a replica id in it is not allowed", { cause });
  }
}

/** Throws unless the id is valid for a replica of a document. Causal contexts limit its size in bytes. */
export function checkDocumentReplica(replica: string): void {
  checkReplicaId(replica);
  // A UTF-16 code unit takes at most three bytes, so the size of short ids need not be computed.
  const isLong =
    3 * replica.length > REPLICA_ID_BYTES_MAX && utf8.encode(replica).length > REPLICA_ID_BYTES_MAX;
  if (replica === BASE || isLong)
    throw new InvalidArgumentError(
      `A replica id in a document must not be ${BASE} or exceed ${REPLICA_ID_BYTES_MAX} bytes of UTF-8.`,
    );
}
