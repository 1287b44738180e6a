import { createReadStream, fsync } from "node:fs";
import { type FileHandle, open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { promisify } from "node:util";
import type { StoreClient } from "../client/client.ts";
import { ClusterUnreachableError } from "../errors.ts";
import { openBackup } from "./backup-kind.ts";
import type { OtherNodes } from "./other-nodes.ts";

async function* writtenTo(file: FileHandle, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    await file.writeFile(chunk);
    yield chunk;
  }
}

/** Reads a backup to its end, as a restore would. Resolves with a description of its contents. */
async function check(source: AsyncIterable<Uint8Array>, others?: OtherNodes): Promise<string> {
  const { isOfCluster, chunks } = await openBackup(source);
  if (others && !isOfCluster) return others.checkBackup(chunks);
  const { cluster, services, bytes } = await (await import("@coterie/cluster")).checkBackup(chunks);
  return `a backup of cluster ${cluster}, ${bytes} bytes: ${services.join(", ") || "no service is in use"}`;
}

export const checkFile = (path: string, others?: OtherNodes): Promise<string> =>
  check(createReadStream(path), others);

/** Writes the backup to the file, and checks it. */
async function receive(client: StoreClient, file: FileHandle, others?: OtherNodes): Promise<string> {
  try {
    return await check(writtenTo(file, await client.backup()), others);
  } catch (error) {
    const { code } = error as { readonly code?: string };
    if (code === "CLUSTER_BACKUP")
      throw new ClusterUnreachableError(
        `The backup was not saved, because its check failed: ${(error as Error).message}`,
      );
    const isCut = code === "BACKUP" || error instanceof TypeError;
    if (!isCut) throw error;
    throw new ClusterUnreachableError("The connection to the node broke during the backup: try again.", {
      cause: error,
    });
  }
}

async function syncFolder(path: string): Promise<void> {
  if (process.platform === "win32") return;
  const folder = await open(path);
  await promisify(fsync)(folder.fd).finally(() => folder.close());
}

/**
 * Takes a backup of a running cluster. The file gets its name only when it is complete and on disk, so that an earlier backup
 * with the same name is kept until then.
 */
export async function backup(
  client: StoreClient,
  path: string,
  say: (text: string) => void,
  others?: OtherNodes,
): Promise<void> {
  const temporary = `${path}.${process.pid}.part`;
  const file = await open(temporary, "wx", 0o600);
  try {
    const contents = await receive(client, file, others);
    // Under Yarn's Plug'n'Play, file handles have no working `sync`.
    await promisify(fsync)(file.fd);
    await file.close();
    await rename(temporary, path);
    await syncFolder(dirname(path));
    say(`${path} has ${contents}`);
  } catch (error) {
    await file.close();
    await rm(temporary, { force: true });
    throw error;
  }
}
