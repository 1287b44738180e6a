// The searches of group.pml with their bounds, and the planted bugs that its replay must reject.
import { join } from "node:path";
import type { PlantedBug } from "@coterie/simulation";
import type { Search, Specification } from "@coterie/test-support/specification";
import type { Defines } from "@coterie/test-support/spin";
import { bug } from "../simulation/bug.ts";
import { firstMembers } from "../simulation/planted-first-members.ts";
import { newDisk } from "../simulation/planted-new-disk.ts";
import { restoredFolder } from "../simulation/planted-restored.ts";

const faultless = { WIPES: 0, RESTORES: 0, CHANGES: 0, RECOVERIES: 0, MISFIT: 0 };
/** FIRST and MISFIT are sets of nodes, with one bit for each. */
const three = { ...faultless, NODES: 3, FIRST: 0b111, FOUNDED: 1, TERMS: 2 };

/** A search that finds no violation, a state that it reaches, and the rules without which it finds a violation. */
function scenario(
  name: string,
  bounds: Defines,
  goal: string,
  rules: Readonly<Record<string, string>>,
): Search[] {
  const defines = { ...three, ...bounds };
  return [
    { name, defines },
    { name: `${name}, goal`, defines: { ...defines, GOAL: goal }, violates: "goalIsNotReached" },
    ...Object.entries(rules).map(([rule, violates]) => ({
      name: `${name}, ${rule}`,
      defines: { ...defines, [rule]: 1 },
      violates,
    })),
  ];
}

const searches: readonly Search[] = [
  ...scenario(
    "founding",
    { FOUNDED: 0, WIPES: 1, ENTRIES: 1 },
    "COMMITTED(1) && disk[1] == 2 && status[1] == CONFIRMED",
    {
      NO_DISK_IDENTITY: "oneLeaderPerTerm",
      NO_WAIT_FOR_ALL: "oneLeaderPerTerm",
    },
  ),
  ...scenario(
    "different lists",
    { NODES: 4, FIRST: 0b1110, MISFIT: 0b0011, TERMS: 1, ENTRIES: 1 },
    "COMMITTED(1)",
    {
      NO_FINGERPRINT: "oneLeaderPerTerm",
    },
  ),
  ...scenario(
    "lost disk",
    { WIPES: 1, CHANGES: 2, ENTRIES: 4 },
    "COMMITTED(3) && disk[1] == 2 && role[1] == LEADER",
    {
      NO_APPLIED_INDEX: "oneLeaderPerTerm",
    },
  ),
  ...scenario(
    "removed voter",
    { WIPES: 1, CHANGES: 2, SHRINKS: 1, ENTRIES: 4 },
    "disk[1] == 2 && status[1] == CONFIRMED && COMMITTED(3) && last[2] == 0",
    {
      NO_FLOOR: "oneLeaderPerTerm",
    },
  ),
  ...scenario(
    "exchange",
    { FIRST: 0b011, WIPES: 1, CHANGES: 1, ENTRIES: 3 },
    "COMMITTED(3) && voters[3] == 5 && wipes == 1",
    {},
  ),
  ...scenario(
    "one restored",
    { RESTORES: 1, ENTRIES: 2 },
    "restores == 1 && IN(1, victims) && COMMITTED(2) && status[1] == CONFIRMED",
    {
      NO_RESTORE_CHECK: "oneLeaderPerTerm",
      NO_NEW_ENTRY: "oneLeaderPerTerm",
    },
  ),
  ...scenario(
    "two restored",
    { RESTORES: 2, ENTRIES: 1 },
    "COMMITTED(1) && reporters[0] == 6 && reporters[1] == 5",
    {
      NO_SURE_QUORUM: "oneLeaderPerTerm",
    },
  ),
  ...scenario(
    "restored in a pair",
    { NODES: 2, FIRST: 0b11, RESTORES: 1, TERMS: 3, ENTRIES: 3 },
    "COMMITTED(1) && status[1] == COMPARED && hasVoted[1]",
    {},
  ),
  ...scenario(
    "recovery",
    { RECOVERIES: 1, TERMS: 3, ENTRIES: 3 },
    "latestRecovery == 2 && termOf[3] == 3 && !CURRENT(3)",
    {
      NO_RECOVERY_MARK: "committedEntriesStay",
    },
  ),
];

function change(name: string, what: string, file: string, find: string, replace: string): PlantedBug {
  return bug(name, what, `core/${file}.ts`, { find, replace }, 0);
}

const bugs: readonly PlantedBug[] = [
  ...newDisk,
  ...restoredFolder,
  // In these runs, a node with other first members stops before a leader adds it. The suite raft-first-members finds that bug.
  ...firstMembers.filter(({ name }) => name !== "follows-strangers"),
  change(
    "takes-silence-for-welcome",
    "counts after eight lost greetings",
    "lost-disks/greetings",
    "asked.at = s.now;",
    'asked.at = s.now; asked.times = (asked.times ?? 0) + 1; if (asked.times > 8) asked.answer ??= "welcome";',
  ),
  change(
    "does-not-wait-for-all",
    "counts as soon as a majority has welcomed it",
    "lost-disks/greetings",
    "hasWaited: s.now >= patientUntil",
    "hasWaited: true",
  ),
  change(
    "does-not-store-marks",
    "forgets the other members' disks in a restart",
    "lost-disks/greetings",
    "mark);\n  s.persistence.stateChanged();",
    "mark);",
  ),
  change(
    "forgets-marks-again",
    "drops marks when it applies a configuration again",
    "lost-disks/disk-identity",
    "this.compared = metIndex;",
    "this.compared = 0;",
  ),
  change(
    "counts-new-disks",
    "commits with the acknowledgement of an unconfirmed member",
    "replication/replication",
    "progress === undefined || progress.isUnconfirmed ? 0",
    "progress === undefined ? 0",
  ),
  change(
    "compares-in-its-old-term",
    "may vote again in a term that it has forgotten",
    "lost-disks/restored-folder",
    "Math.max(term + 1, ...(mustSkipTerms || continues ? proposals : []))",
    "term",
  ),
  change(
    "ignores-floors",
    "counts before its log has the entry that a welcome names",
    "lost-disks/greetings",
    'verdict.kind !== "confirm"',
    'verdict.kind === "wait"',
  ),
  change(
    "trusts-one-survivor",
    "compares logs although two restored members were a quorum",
    "lost-disks/restore-verdict",
    "if (!areAllRestored && canCommit",
    "if (sure.length > 9 && canCommit",
  ),
  change(
    "follows-the-lost-members",
    "listens to members from before a recovery",
    "lost-disks/recovered-group",
    "return isEarlier;",
    "return false;",
  ),
].map((one) => ({ ...one, withinSeeds: 180 }));

export const specification: Specification<PlantedBug> = {
  file: join(import.meta.dirname, "group.pml"),
  program: join(import.meta.dirname, "main.ts"),
  searches,
  bugs,
};
