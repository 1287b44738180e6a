// The folder format of apps that Coterie 1.0.0 has generated: all groups began with the cluster, and there is no `stack/groups`.
import type { Disk } from "@coterie/ports";

/** Where the protocols keep the data of a group or a synod, under its name. */
const folders = ["raft", "paxos", "zab", "synod"];

/** Whether this folder has opened the group. Without a stored list, such an app must have done that. */
export async function hasOpened(disk: Disk, name: string): Promise<boolean> {
  const lists = await Promise.all(folders.map((folder) => disk.list(folder)));
  return lists.some((names) => names.includes(name));
}
