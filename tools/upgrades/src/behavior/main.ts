// Runs each program on both releases, on a node and through a client.
import { readFileSync } from "node:fs";
import { inspect, isDeepStrictEqual } from "node:util";
import { say, start } from "../trial.ts";
import type { Role } from "./behavior.ts";
import type * as Program from "./program.ts";

const page = readFileSync(new URL("../../../../docs/operations/upgrades.md", import.meta.url), "utf8");
const program = new URL("program.ts", import.meta.url);

function fail(text: string): void {
  say(`FAIL     ${text}`);
  process.exitCode = 1;
}

async function compare(role: Role): Promise<void> {
  await using last = await start<typeof Program>("last", program, role);
  await using today = await start<typeof Program>("today", program, role);
  for (const [title, { promised, change }] of await today.call("list")) {
    const [before, now] = await Promise.all([last, today].map((release) => release.call("run", title, role)));
    const results = `${role}: ${title}: was ${inspect(before)}, is ${inspect(now)}`;
    if (!isDeepStrictEqual(now, promised)) fail(`${results}, but the manual promises ${inspect(promised)}`);
    else if (isDeepStrictEqual(before, now)) say(`ok       ${role}: ${title}`);
    else if (change && page.includes(change)) say(`changed  ${results}`);
    else fail(`${results}, but the page on upgrades does not say ${change ? `"${change}"` : "so"}`);
  }
}

await Promise.all([compare("node"), compare("client")]);
