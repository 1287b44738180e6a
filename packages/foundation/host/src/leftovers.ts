import { hash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileDisk } from "@coterie/storage";

// A folder is often moved in two passes: one while the node runs, and one after it has stopped. If the second pass deletes nothing,
// the copy also has the files that the node has deleted in between: snapshots of destroyed groups, markers of unfinished steps, or
// a database's write-ahead log. They would count as current. So a node that closes lists its files in its stamp. The stamp has had
// another name during the first pass, so a second stamp shows that one copy was written over another.
//
// The calls are synchronous, because the program may have filled Node's pool.

/** The listed files by their paths. A tiny file, such as a journal's extent, has a hash of its content, and any other has null. */
type FileList = Record<string, string | null>;

/** Where leftovers are kept, in case one of them was not the node's. */
export const leftoversFolder = "leftovers";
const tinyBytes = 64;
const entriesMax = 100_000;

/** The files in the subfolders, except those of the host itself. Throws if there are too many to look at. */
function filesIn(directory: string): string[] {
  const files: string[] = [];
  const folders = [""];
  let entries = 0;
  for (const folder of folders)
    for (const entry of readdirSync(join(directory, folder), { withFileTypes: true })) {
      if (++entries > entriesMax) throw new RangeError(`${directory} has more than ${entriesMax} files`);
      const path = folder + entry.name;
      if (entry.isDirectory() && path !== leftoversFolder && path !== "lost+found") folders.push(`${path}/`);
      else if (entry.isFile() && folder !== "" && folder !== "host/") files.push(path);
    }
  return files;
}

/** The content itself may be a secret of the program, and more users may be able to read the stamp. */
function contentOf(path: string): string | null {
  return statSync(path).size <= tinyBytes ? hash("sha256", readFileSync(path), "base64").slice(0, 8) : null;
}

/** Writes the list into a stamp. An incomplete list is no valid JSON, so it needs no sync. */
export function listFiles(directory: string, stamp: string): void {
  const list = filesIn(directory).map((path) => [path, contentOf(join(directory, path))]);
  writeFileSync(join(directory, stamp), JSON.stringify(Object.fromEntries(list)), { flag: "r+" });
}

/** The files that were there before the list's, and that the list lacks. None, unless all listed files are as they were. */
function leftoversOf(directory: string, stamp: string): string[] {
  try {
    const list: FileList = JSON.parse(readFileSync(join(directory, stamp), "utf8"));
    const listed = Object.entries(list);
    if (listed.some(([path, content]) => contentOf(join(directory, path)) !== content)) return [];
    const topOf = (path: string): string => path.slice(0, path.indexOf("/"));
    const tops = new Set(listed.map(([path]) => topOf(path)));
    const changedAt = (path: string): number => statSync(join(directory, path)).mtimeMs;
    const listedAt = changedAt(stamp);
    return filesIn(directory).filter(
      (path) => !Object.hasOwn(list, path) && tops.has(topOf(path)) && changedAt(path) <= listedAt,
    );
  } catch {
    return [];
  }
}

/** Durably moves the leftovers aside, and returns how many there were. After a crash, the next call continues. */
export async function setLeftoversAside(directory: string, stamp: string): Promise<number> {
  const leftovers = leftoversOf(directory, stamp);
  for (const path of leftovers) {
    const target = join(directory, leftoversFolder, path);
    mkdirSync(dirname(target), { recursive: true, mode: 0o700 });
    rmSync(target, { force: true });
    renameSync(join(directory, path), target);
  }
  const disk = fileDisk(directory);
  for (const folder of new Set(leftovers.map((path) => dirname(path)))) await disk.syncFolder(folder);
  return leftovers.length;
}
