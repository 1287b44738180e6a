// Fills an empty store with keys that keep their revisions, and leases that keep their ids.
import {
  type Command,
  leaseFields,
  type Result,
  type ServerCommand,
  toLatin1,
} from "@coterie/store/internal/face";
import type { Calls } from "../../calls.ts";
import { EtcdError } from "../../errors.ts";
import { Acknowledged } from "../../gen/etcd.ts";
import { ImportRequest, type KeyRecord, type LeaseRecord } from "../../gen/transfer.ts";
import { statusOf } from "../../grpc/status.ts";
import type { Backend } from "../backend.ts";
import { done } from "../kv/kv.ts";

export interface Source {
  leases(): Promise<readonly LeaseRecord[]>;
  /** Called twice, and yields the same keys both times. */
  keys(): AsyncIterable<KeyRecord> | Iterable<KeyRecord>;
}

export type Piece = Pick<ImportRequest, "keys" | "leases">;

/** How far an import skips ahead by default. A client that resumes a watch then learns that its revision is compacted. */
export const defaultBump = 1_000_000_000;
/** Leaves room for the revisions that follow an import. */
export const revisionMax: number = 2 ** 52;
const pieceBytes = 1 << 19;
const recordBytes = 64;
const leasesInPiece = 256;

/** Splits a source into pieces. Leases and their keys come last, so that they do not expire during a long import. */
export async function* piecesOf(source: Source): AsyncIterable<Piece> {
  yield* keyPieces(source, false);
  const leases = await source.leases();
  for (let i = 0; i < leases.length; i += leasesInPiece)
    yield { keys: [], leases: leases.slice(i, i + leasesInPiece) };
  if (leases.length > 0) yield* keyPieces(source, true);
}

async function* keyPieces(source: Source, areLeased: boolean): AsyncIterable<Piece> {
  let [keys, bytes] = [[] as KeyRecord[], 0];
  for await (const record of source.keys()) {
    if ((record.lease !== "0") !== areLeased) continue;
    const size = record.key.length + record.value.length + recordBytes;
    if (keys.length > 0 && bytes + size > pieceBytes) {
      yield { keys, leases: [] };
      [keys, bytes] = [[], 0];
    }
    keys.push(record);
    bytes += size;
  }
  yield { keys, leases: [] };
}

/** Stores a piece. Storing it again is harmless. */
export async function loadPiece(
  { keys, leases }: Piece,
  revision: number,
  propose: (command: Command | ServerCommand) => Promise<Result>,
): Promise<void> {
  const grants = leases.map(({ ID, TTL }) =>
    propose({ type: "grant", ttlMs: TTL * 1_000, ...leaseFields(ID), version: 2 }),
  );
  for (const result of await Promise.all(grants)) if (result.refused !== "exists") done(result);
  const entries = keys.map(({ key, value, createRevision, modRevision, version, lease }) => ({
    key: toLatin1(key),
    value: toLatin1(value),
    created: createRevision,
    revision: modRevision,
    version,
    ...leaseFields(lease),
  }));
  done(await propose({ type: "load", revision, entries }));
}

function isValid({ importer, revision, keys, leases }: ImportRequest): boolean {
  const isKey = ({ key, version, createRevision, modRevision }: KeyRecord): boolean =>
    key.length > 0 &&
    version > 0 &&
    createRevision > 0 &&
    createRevision <= modRevision &&
    modRevision <= revision;
  const isLease = ({ ID, TTL }: LeaseRecord): boolean => ID !== "0" && TTL > 0 && TTL <= 9_000_000_000;
  return (
    /^[\w-]{1,64}$/.test(importer) &&
    revision > 0 &&
    revision <= revisionMax &&
    keys.every(isKey) &&
    leases.length <= leasesInPiece &&
    leases.every(isLease)
  );
}

/** Adds the call that `copy` uses. An import can begin only in a store without keys. */
export function addImport(calls: Calls, backend: Backend): void {
  calls.unary("Maintenance/Import", ImportRequest, Acknowledged, async (request, caller) => {
    await backend.catchUp();
    await backend.authorize(caller, (rights) => rights.requireRoot());
    if (!isValid(request)) throw new EtcdError(statusOf("InvalidArgument"), "invalid piece of an import");
    const { importer, revision, isLast } = request;
    if (backend.shared.importer !== importer)
      await backend.updateShared((shared) => {
        if (backend.store.metrics().store_keys !== 0)
          throw new EtcdError(statusOf("FailedPrecondition"), "an import needs a store without keys");
        return { ...shared, importer };
      });
    await loadPiece(request, revision, (command) =>
      backend.propose(command, caller, (rights) => rights.requireRoot()),
    );
    if (isLast) await backend.updateShared((shared) => ({ ...shared, importer: undefined }));
    return { header: backend.header() };
  });
}
