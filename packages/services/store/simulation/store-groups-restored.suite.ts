import { awaitsVote } from "@coterie/service-kit/internal";
import type { Shards } from "../src/node/shards/shards.ts";
import type { Member } from "./member.ts";
import { faults } from "./moves.ts";
import { suite as groups } from "./store-groups.suite.ts";

/** The same promises, while one folder after another is replaced with an older copy. Every start lists the same voters. */
export const suite: typeof groups = {
  ...groups,
  name: "store-groups-restored",
  settings: { ...groups.settings, sharesJournal: [0, 1] },
  faults: [...faults, "wipe"],
  // A folder that is lost during the first start may need an operator.
  startMs: () => 3_000,
  hasCaughtUp,
};

function hasCaughtUp({ store }: Member): boolean {
  return (store.base as Shards).all.every((shard) => {
    const { id, leader } = shard.status();
    const { log, voters } = shard;
    if (leader === null || voters.length === 0) return false;
    return !voters.includes(id) || (log !== undefined && !awaitsVote(log as Required<typeof log>));
  });
}
