import { createReadStream } from "node:fs";
import type { StoreClient } from "../../client/client.ts";
import { ClusterUnreachableError } from "../../errors.ts";
import { note } from "../../terminal.ts";
import { openBackup } from "./backup-kind.ts";
import type { OtherNodes } from "./other-nodes.ts";
import { isStandardOutput, type Write, writeOutput } from "./output-file.ts";

async function* writtenTo(write: Write, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    await write(chunk);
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
  check(path === "-" ? process.stdin : createReadStream(path), others);

/** Writes the backup, and checks it. */
async function receive(client: StoreClient, write: Write, others?: OtherNodes): Promise<string> {
  try {
    return await check(writtenTo(write, await client.backup()), others);
  } catch (error) {
    const { code } = error as { readonly code?: string };
    if (code === "CLUSTER_BACKUP")
      throw new ClusterUnreachableError(
        `The backup was not saved, because its check failed: ${(error as Error).message}`,
      );
    if (error instanceof ClusterUnreachableError)
      throw new ClusterUnreachableError(
        `${error.message}\nA backup needs a majority of the voters. Without one, stop a node and copy its data folder.`,
        { cause: error },
      );
    const isCut = code === "BACKUP" || error instanceof TypeError;
    if (!isCut) throw error;
    throw new ClusterUnreachableError("The connection to the node broke during the backup: try again.", {
      cause: error,
    });
  }
}

/** Takes a backup of a running cluster. */
export async function backup(
  client: StoreClient,
  path: string,
  say: (text: string) => void,
  others?: OtherNodes,
): Promise<void> {
  const isPiped = isStandardOutput(path);
  const contents = await writeOutput(path, (write) => receive(client, write, others));
  if (isPiped) note(`the output has ${contents}`);
  else say(`${path} has ${contents}`);
}
