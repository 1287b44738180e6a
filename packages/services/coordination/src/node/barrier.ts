import { OptionError } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import { ConflictError } from "../errors.ts";
import type { Files } from "../files.ts";
import { removeLater } from "./remove-later.ts";
import { writeOwnFile } from "./write-own-file.ts";

const folder = "/barriers";
/** The name of the file that marks an open barrier. No node can have this name. */
const open = "(open)";

/** Removes the file with which a node has reached a barrier. */
export function leaveBarrier(files: Files, id: NodeId, name: string): Promise<void> {
  return removeLater(files, `${folder}/${name}/${id}`, () => false);
}

/**
 * Resolves once `count` nodes have reached the barrier. The first node that sees this opens the barrier permanently. So all
 * nodes pass, even if some have left or stopped by then.
 */
export async function passBarrier(
  files: Files,
  id: NodeId,
  name: string,
  count: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  if (!(Number.isSafeInteger(count) && count >= 1))
    throw new OptionError(`count must be a whole number of nodes from 1, not ${String(count)}.`);
  const at = `${folder}/${name}`;
  const changes = files.watch(at, { signal });
  try {
    await writeOwnFile(files, `${at}/${id}`, "", { signal });
    for await (const _ of changes) {
      const names = await namesIn(files, at, signal);
      if (names.includes(open)) return;
      // The session ended while this node waited.
      if (!names.includes(id)) await writeOwnFile(files, `${at}/${id}`, "", { signal });
      if (names.length < count || (await nodesAmong(files, at, names, signal)) < count) continue;
      await files.write(`${at}/${open}`, "", { ifRevision: 0, signal }).catch((error) => {
        if (!(error instanceof ConflictError)) throw error;
      });
      return;
    }
  } catch (error) {
    // This node has not passed the barrier, so the others must not count it.
    void leaveBarrier(files, id, name);
    throw error;
  }
}

/** Only ephemeral files stand for nodes. The barrier `deploy/schema` leaves a folder in that of `deploy`. */
async function nodesAmong(
  files: Files,
  path: string,
  names: readonly string[],
  signal: AbortSignal | undefined,
): Promise<number> {
  let count = 0;
  for (const name of names)
    if ((await files.read(`${path}/${name}`, { consistency: "stale", signal }))?.isEphemeral) count++;
  return count;
}

async function namesIn(files: Files, path: string, signal: AbortSignal | undefined): Promise<string[]> {
  const all: string[] = [];
  for (let after: string | undefined; ;) {
    const { names, next } = await files.list(path, { after, signal });
    all.push(...names);
    if (next === undefined) return all;
    after = next;
  }
}
