import { plant } from "@coterie/simulation/plant";
import { planted as inWorlds } from "../../simulation/planted.ts";
import { planted as inTests } from "../planted.ts";

/** Bugs from the package's tables, each with a scope that reveals it. */
export const bugs = {
  "tells-before-durable": "2pc-crashes",
  "hears-before-it-has-recovered": "2pc-crashes",
  "commits-a-part": "2pc-crashes",
  "uncertain-says-abort": "2pc-timeouts",
  "presumes-commit": "2pc-timeouts",
  "no-majority": "3pc-new-leader",
  "ignores-earlier-attempts": "3pc-new-leader",
  "accepts-some-votes": "paxos-commit",
  "closing-aborts-a-decision": "2pc-closing",
  "forced-before-the-sync": "2pc-operator",
};

const all = [
  ...inWorlds,
  ...inTests.map((bug) => ({ ...bug, file: new URL(`../../${bug.file}`, import.meta.url) })),
];

export const plantBug = (name) => plant(all.find((bug) => bug.name === name));
