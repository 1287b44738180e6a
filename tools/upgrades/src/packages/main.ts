// The two releases take turns in the folder of each package.
import assert from "node:assert/strict";
import { join } from "node:path";
import { assertRefused, folder, type Release, say, start } from "../trial.ts";
import { checkMixedCommits } from "./commit.ts";
import type * as Program from "./program.ts";

const program = new URL("program.ts", import.meta.url);
await using last = await start<typeof Program>("last", program, "packages");
await using today = await start<typeof Program>("today", program, "packages");
const lastFormat = await last.call("raiseFormat", join(folder, "empty"));

async function check(name: string, first: Release): Promise<void> {
  const directory = join(folder, `${name}-${first}`);
  const written: string[] = [];
  const continueWith = async (release: Release): Promise<void> => {
    const items = Array.from({ length: 40 }, (_, i) => `${release} ${written.length + i}`);
    assert.deepEqual(await { last, today }[release].call("append", name, directory, items), written);
    written.push(...items);
  };

  for (const release of [first, "today", "last", "last", "today"] as const) await continueWith(release);
  const isNewer = (await today.call("raiseFormat", directory)) > lastFormat;
  await continueWith("today");
  if (isNewer) await assertRefused(directory, () => continueWith("last"));
  else await continueWith("last");
  await continueWith("today");
  say(`ok    ${name}, begun by ${first}; ${isNewer ? "refused" : "same format"} after raiseFormat`);
}

await checkMixedCommits();
for (const name of await today.call("names"))
  for (const first of ["last", "today"] as const)
    await check(name, first).catch((error: Error) => {
      say(`FAIL  ${name}, begun by ${first}: ${error.message}`);
      process.exitCode = 1;
    });
