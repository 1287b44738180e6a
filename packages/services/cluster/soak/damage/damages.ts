import { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join, relative } from "node:path";
import type { Random } from "@coterie/host";
import { pick } from "@coterie/simulation";

/** Draws a kind of file first, so that the many documents do not crowd out the few journals. Returns a relative path. */
export function drawFile(random: Random, directory: string): string {
  const entries = readdirSync(directory, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile() && !entry.name.endsWith(".draft"));
  const paths = files.map(({ parentPath, name }) => relative(directory, join(parentPath, name)));
  // The node only keeps the files in `damaged`, and never reads them.
  const used = paths.filter((path) => !path.startsWith("damaged")).sort();
  const kinds = [...Map.groupBy(used, kindOf)];
  // The logs and the states hold most of what was acknowledged.
  const logs = kinds.filter(([kind]) => /^raft-groups.*(journal|snapshot)$|^state/.test(kind));
  return pick(random, pick(random, random.float() < 0.5 ? logs : kinds)[1]);
}

export const kindOf = (path: string): string =>
  path.replace(/(documents|raft)\/.*\//, "$1/*/").replace(/\d{16}/, "N");

/** A random offset before the zeros with which journals are filled. */
function drawOffset(random: Random, bytes: Uint8Array): number {
  return random.between(
    0,
    Math.max(
      0,
      bytes.findLastIndex((byte) => byte !== 0),
    ),
  );
}

/** The ways to damage a file. `older` is an earlier content of the file. */
export const damages: Record<string, (path: string, random: Random, older: Uint8Array) => unknown> = {
  async "a flipped bit"(path, random) {
    const bytes = readFileSync(path);
    const at = drawOffset(random, bytes);
    await using file = await open(path, "r+");
    if (at < bytes.length)
      await file.write(Uint8Array.of(bytes[at]! ^ (1 << random.between(0, 7))), 0, 1, at);
  },
  "a cut end": (path, random) => truncateSync(path, drawOffset(random, readFileSync(path))),
  "a missing file": (path) => rmSync(path),
  "an older copy"(path, random, older) {
    // A running node keeps writing to a file that was replaced, but not to one that was overwritten.
    if (random.float() < 0.5) rmSync(path);
    writeFileSync(path, older);
  },
};
