import type { PlantedBug } from "@coterie/simulation";
import { bug } from "./bug.ts";

const suite = "raft-histories";

/** Bugs that let a vote, a term, a snapshot or a lease outlive the folder or the history that it belongs to. */
export const histories: readonly PlantedBug[] = [
  bug(
    "histories-merged",
    "lets a copy from another history follow the group",
    "../../../foundation/replication/src/core/membership/disagreement.ts",
    { find: "hasOtherGroupId(s, groupId) || ", replace: "" },
    60,
    suite,
  ),
  bug(
    "installs-an-abandoned-snapshot",
    "takes a snapshot from any history, even as the leader",
    "../../../foundation/log-engine/src/snapshots/exchange.ts",
    {
      // Two checks guard a recovered leader. These properties override both.
      find: "install: (from, meta, origin) => {",
      replace: `accepts: (_from, { hasState }) => hasState !== parts.isWitness,
        begin: async (meta) => (store.isWriting ? null : store.receive(meta)),
        install: (from, meta, origin) => {`,
    },
    200,
    suite,
  ),
  bug(
    "campaigns-despite-its-promise",
    "lets `campaign` begin an election while a lease relies on this member",
    "../../../foundation/replication/src/core/leader-core.ts",
    { find: "s.wantsToCampaign = now < promiseEnd(s);", replace: "s.wantsToCampaign = false;" },
    200,
    "raft-handovers",
  ),
];
