import type { Host } from "@coterie/node-kit";

// A node that has deleted its replica of a shard looks like a new node. If it opened the shard with the first voters again, it
// could begin a second, empty shard, alone or with other nodes that have left. So the node first creates an empty file with the
// shard's name, and from then on opens the shard without voters.

const folder = "left-shards";

/** Whether this node has ever begun to delete its replica of the shard. */
export async function hasLeftShard({ disk }: Pick<Host, "disk">, name: string): Promise<boolean> {
  return (await disk.list(folder)).includes(name);
}

/** Resolves once the note is durable. */
export async function noteLeftShard({ disk }: Host, name: string): Promise<void> {
  await disk.createFolder(folder);
  const file = await disk.open(`${folder}/${name}`, { create: true });
  await file.close();
  await disk.syncFolder(folder);
}
