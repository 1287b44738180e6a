// Today's release continues the folder of each package, and the last release continues it after a rollback.
import assert from "node:assert/strict";
import { join } from "node:path";
import { assertChecked, check, folder, type Release, start } from "../trial.ts";
import { checkCommits } from "./commit.ts";
import type * as Program from "./program.ts";

const program = new URL("program.ts", import.meta.url);
await using last = await start<typeof Program>("last", program, "packages");
await using today = await start<typeof Program>("today", program, "packages");

async function checkFolder(name: string): Promise<void> {
  const directory = join(folder, name);
  const written: string[] = [];
  const continueWith = async (release: Release): Promise<void> => {
    const items = Array.from({ length: 40 }, (_, i) => `${release} ${written.length + i}`);
    assert.deepEqual(await { last, today }[release].call("append", name, directory, items), written);
    written.push(...items);
  };

  for (const release of ["last", "last", "today", "last", "today"] as const) await continueWith(release);
}

await checkCommits();
for (const name of await today.call("names")) await check(`folder of ${name}`, () => checkFolder(name));
assertChecked();
