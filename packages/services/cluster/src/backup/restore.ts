import { serveDocuments } from "@coterie/crdt-sync";
import type { Host } from "@coterie/host";
import type { RaftGroupsHandle } from "@coterie/raft";
import type { Origin } from "../node/origin.ts";
import { type ServicesOptions, unknownService, versionOfService } from "../node/services.ts";
import { type BackupHeader, newerBackup, readBackup } from "./backup-file.ts";

/** Opens a backup for reading. It is read twice. */
export type BackupSource = () => AsyncIterable<Uint8Array>;

/**
 * Checks a backup, and writes it to the disk of a node that has not begun its cluster yet. After a crash, the next start repeats
 * this. Throws `ClusterBackupError`, the signal's reason, and the disk's errors.
 */
export async function restoreBackup(
  source: BackupSource,
  parts: {
    readonly host: Host;
    readonly raft: RaftGroupsHandle;
    readonly origin: Origin;
    readonly options: ServicesOptions;
    readonly signal: AbortSignal;
  },
): Promise<BackupHeader> {
  const { host, raft, origin, options, signal } = parts;
  const read = async function* (): AsyncIterable<Uint8Array> {
    for await (const chunk of source()) {
      signal.throwIfAborted();
      yield chunk;
    }
  };
  const versions = new Map<string, number>();
  const { services, tokens } = await readBackup(read(), async (part) => {
    if ("group" in part) versions.set(part.group, part.version);
  });
  const unknown = unknownService(services);
  if (unknown !== undefined)
    throw newerBackup(undefined, `The backup has the service ${unknown}, which this release does not have`);
  for (const [service, version] of versions)
    if (version > (await versionOfService(host, service)))
      throw newerBackup(undefined, `The backup needs version ${version} of the service ${service}`);
  await origin.update({ restored: services, restoredTokens: tokens, isFromBackup: true });
  await using documents = services.includes("documents")
    ? await serveDocuments(host, options.documents)
    : null;
  return await readBackup(read(), async (part) => {
    if ("group" in part) return raft.beginFrom(part.group, part);
    const chunks: Uint8Array[] = [];
    for await (const chunk of part.chunks) chunks.push(chunk);
    await documents?.import({ name: part.document, bytes: Buffer.concat(chunks) }, { signal });
  });
}
