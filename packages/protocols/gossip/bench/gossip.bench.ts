import type { Bench } from "@coterie/bench";
import { alone } from "./alone.ts";
import { broadcast } from "./broadcast/compare.ts";
import { detection } from "./detection.ts";
import { dissemination } from "./dissemination.ts";
import { idle } from "./idle.ts";
import { join } from "./join.ts";
import { lifeguard } from "./lifeguard.ts";
import { memberlist } from "./memberlist/compare.ts";
import { peerLists } from "./peer-lists.ts";
import { scale } from "./scale.ts";

export const peers: Readonly<Record<string, string>> = {};

/** The parts of the suite. Without arguments all of them run. */
const parts: Readonly<Record<string, (bench: Bench) => Promise<void> | void>> = {
  alone,
  broadcast,
  detection,
  dissemination,
  idle,
  join,
  lifeguard,
  memberlist,
  "peer-lists": peerLists,
  scale,
};

export async function run(bench: Bench): Promise<void> {
  const named = bench.args.filter((arg) => Object.hasOwn(parts, arg));
  for (const [name, part] of Object.entries(parts))
    if (named.length === 0 || named.includes(name)) await part(bench);
}
