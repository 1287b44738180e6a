import { plant } from "@coterie/simulation/plant";
import { planted as inWorlds } from "../../simulation/planted.ts";
import { planted as inTests } from "../planted.ts";

/** Bugs from the package's tables, each with a scope that reveals it. */
export const bugs = {
  "accepted-forgotten": "synod-crashes",
  "promise-forgotten": "synod-crashes",
  "answered-before-sync": "synod-crashes",
  "earliest-value-proposed": "synod-three-ballots",
  "late-promises-count": "synod-three-ballots",
  "ballots-added-up": "synod-two-proposers",
  "leads-with-its-own-log": "stale-log",
  "longest-log-counts": "stale-log",
  "inquiry-answered-before-the-sync": "synod-inquiry",
};

const all = [
  ...inWorlds,
  ...inTests.map((bug) => ({ ...bug, file: new URL(`../../${bug.file}`, import.meta.url) })),
];

export const plantBug = (name) => plant(all.find((bug) => bug.name === name));
