import type { Disk } from "@coterie/ports";
import { type Change, hashOf, type Stored } from "./stored.ts";

const protocols = ["raft", "paxos", "zab"];

/** Finds the groups that the register lacks: in a folder of 1.x, in one that a restore has written, and after damage. */
export async function groupsOnDisk(disk: Disk, stored: Stored): Promise<Change[]> {
  const found: Change[] = [];
  const isKnown = (name: string): boolean => stored.knows(hashOf(name));
  const top = await disk.list("");
  // A user may have put a file where a folder is expected.
  const list = async (folder: string): Promise<readonly string[]> =>
    top.includes(folder.split("/")[0]!) ? disk.list(folder).catch(nothingIfFile) : [];
  for (const protocol of protocols) {
    const shared = `${protocol}-groups`;
    if ((await list(shared)).length > 0) found.push({ type: "unlisted", folder: shared });
    for (const group of await list(protocol)) {
      const name = `${protocol}/${group}`;
      if (isKnown(name) || isKnown(`${shared}/${group}`)) continue;
      // A group of a shared journal has only its snapshots here.
      const parts = await list(name);
      if (parts.includes("destroyed")) found.push({ type: "released", name });
      else if (parts.includes("journal")) found.push({ type: "group", name });
    }
  }
  for (const file of await list("synod"))
    if (!file.includes("~") && !isKnown(`synod/${file}`))
      found.push({ type: "group", name: `synod/${file}` });
  return found;
}

function nothingIfFile(error: Error): readonly string[] {
  if (error.name === "FileNotFoundError") return [];
  throw error;
}
