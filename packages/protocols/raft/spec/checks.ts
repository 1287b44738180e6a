// The searches of group.pml with their bounds, and the planted bugs that its replay must reject.
import { join } from "node:path";
import type { PlantedBug } from "@coterie/simulation";
import type { Search, Specification } from "@coterie/test-support/specification";
import type { Defines } from "@coterie/test-support/spin";
import { bug } from "../simulation/bug.ts";

const faultless = { WIPES: 0, RESTORES: 0, CHANGES: 0, ADOPTIONS: 0, RECOVERIES: 0 };
/** FIRST is a set of nodes, with one bit for each. With one charter, no further one is drafted. */
const three = { ...faultless, NODES: 3, FIRST: 0b111, BEGUN: 2, CHARTERS: 1, TERMS: 2 };
const sole = { NODES: 2, FIRST: 0b01, BEGUN: 0, CHARTERS: 3 };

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
  ...scenario("founding", { BEGUN: 0, CHARTERS: 3, WIPES: 1, ENTRIES: 2 }, "current == 2 && isLed[2]", {
    NO_UNANIMITY: "leaderHasCommittedEntries",
  }),
  ...scenario("sole founder, emptied", { ...sole, WIPES: 1, ENTRIES: 2 }, "isLed[1] && current == 2", {
    NO_PEERS: "oneHistory",
  }),
  ...scenario(
    "sole founder, restored",
    { ...sole, RESTORES: 1, TERMS: 3, ENTRIES: 3 },
    "baseOf[current] != 0",
    {},
  ),
  ...scenario(
    "record",
    { BEGUN: 1, CHARTERS: 3, WIPES: 1, TERMS: 1, ENTRIES: 2 },
    "isLed[1] && current == 2",
    {},
  ),
  ...scenario("emptied", { WIPES: 1, ENTRIES: 4 }, "mark[1] == 2 && role[1] == ELECTED", {
    NO_MARKS: "oneLeaderPerTerm",
    NO_JOINT_RENEWAL: "leaderHasCommittedEntries",
  }),
  ...scenario("restored", { RESTORES: 1, ENTRIES: 3 }, "mark[1] == 2 && COMMITTED(3) && configOf[3] == 3", {
    NO_NEW_MARK: "oneLeaderPerTerm",
  }),
  ...scenario(
    "changes",
    { WIPES: 1, CHANGES: 2, ENTRIES: 3 },
    "changes == 2 && COMMITTED(3) && wipes == 1",
    {},
  ),
  ...scenario("adoption", { ADOPTIONS: 1, CHARTERS: 2, TERMS: 3, ENTRIES: 3 }, "current == 2", {
    NO_LATEST_LOG: "committedEntriesStay",
  }),
  ...scenario(
    "recovery",
    { RECOVERIES: 1, TERMS: 3, ENTRIES: 4 },
    "latestRecovery == 2 && current == 1 && entries == 4 && !CURRENT(4)",
    { NO_RECOVERY_MARK: "committedEntriesStay" },
  ),
];

function change(name: string, what: string, file: string, find: string, replace: string): PlantedBug {
  return bug(name, what, `core/${file}.ts`, { find, replace }, 180);
}

const bugs: readonly PlantedBug[] = [
  change(
    "counts-any-vote",
    "counts the vote of an unlisted folder",
    "folders/counting",
    "isFor && members.counts(id, folderOf(s, id), isOutgoing)",
    "isFor",
  ),
  change(
    "counts-any-acknowledgement",
    "commits with the acknowledgement of an unlisted folder",
    "folders/counting",
    "members.counts(voter, folderOf(s, voter), isOutgoing) ? reached(voter) : 0",
    "reached(voter)",
  ),
  change(
    "copy-keeps-its-mark",
    "takes a copy for the folder that it was made from",
    "folders/folder-state",
    "if (found.restoredAt === restoredAt) return found;",
    "return found;",
  ),
  change(
    "renews-in-one-entry",
    "replaces a mark without a joint configuration",
    "folders/renewal",
    "    outgoing,\n",
    "    outgoing: [],\n",
  ),
  change(
    "opens-without-promises",
    "opens a charter that the other voters have not promised",
    "folders/founding",
    "unpromised(s, charter).length > 0",
    "false",
  ),
  change(
    "asks-peers-once",
    "opens a charter without asking the peers again",
    "folders/roll-call",
    's.rollCalls.peers = "unasked";',
    "",
  ),
  change(
    "adopts-any-log",
    "adopts a log although another voter has a later one",
    "folders/adoption",
    "lead > 0 || (lead === 0 && id < s.id)",
    "id < s.id",
  ),
  change(
    "adopts-in-the-next-term",
    "uses terms again that the lost history has used",
    "folders/adoption",
    "random.between(2 ** 14, 2 ** 15)",
    "1",
  ),
  change(
    "takes-a-record-for-a-promise",
    "opens every charter at once, as if a founders' record listed it",
    "folders/roll-call",
    "isOpen: staysOpen || opens",
    "isOpen: !charter.adoption",
  ),
  change(
    "follows-the-lost-members",
    "listens to members from before a recovery",
    "membership/recovered-group",
    "return isEarlier;",
    "return false;",
  ),
];

export const specification: Specification<PlantedBug> = {
  file: join(import.meta.dirname, "group.pml"),
  program: join(import.meta.dirname, "main.ts"),
  searches,
  bugs,
};
