import { walkedBugs } from "@coterie/consensus-suites/test/search/walked-bugs";
import { plant } from "@coterie/simulation/plant";
import { planted as inWorlds } from "../../simulation/planted.ts";
import { planted as inTests } from "../planted.ts";

/** Bugs that need several rare events at once. A bug with several rows changes each of these places. */
const walked = [
  {
    name: "keeps-its-ballot-after-a-change",
    find: "s.members !== s.askedMembers",
    replace: "false",
  },
  { name: "borrows-from-a-witness", find: "!s.witnesses.has(peer) && ", replace: "" },
  { name: "borrows-from-a-witness", find: " || s.options.isWitness) return;", replace: ") return;" },
  { name: "borrows-from-a-witness", find: "kind === EntryKind.WITHHELD", replace: "false" },
].map((bug) => ({ ...bug, file: new URL("../../src/core/log/prepare.ts", import.meta.url) }));

/** Bugs from the package's tables, each with a scope that reveals it. */
export const bugs = {
  "accepted-forgotten": "synod-crashes",
  "promise-forgotten": "synod-crashes",
  "answered-before-sync": "synod-crashes",
  "earliest-value-proposed": "synod-three-ballots",
  "late-promises-count": "synod-three-ballots",
  "ballots-added-up": "synod-two-proposers",
  "replaced-folder-votes": "synod-lost-folder",
  "copy-founds": "synod-two-lost-folders",
  "founded-in-one-round": "synod-stale-standing",
  "votes-under-two-charters": "synod-two-charters",
  "adoption-asks-a-majority": "synod-adoption",
  "leads-with-its-own-log": "stale-log",
  "longest-log-counts": "stale-log",
  "inquiry-answered-before-the-sync": "synod-inquiry",
  ...Object.fromEntries([...walked, ...walkedBugs].map(({ name }) => [name, "paxos-walks"])),
};

const all = [
  ...inWorlds,
  ...walked,
  ...walkedBugs,
  ...inTests.map((bug) => ({ ...bug, file: new URL(`../../${bug.file}`, import.meta.url) })),
];

export const plantBug = (name) => all.filter((bug) => bug.name === name).map(plant);
