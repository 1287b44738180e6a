import { walkedBugs } from "@coterie/consensus-suites/test/search/walked-bugs";
import { plant } from "@coterie/simulation/plant";
import { planted as inTests } from "../planted.ts";

const all = [
  ...inTests.map((bug) => ({ ...bug, file: new URL(`../../${bug.file}`, import.meta.url) })),
  ...walkedBugs,
];

/** The walks reveal each of these bugs. */
export const bugs = Object.fromEntries(all.map(({ name }) => [name, "zab-walks"]));

export const plantBug = (name) => plant(all.find((bug) => bug.name === name));
