import { plant } from "@coterie/simulation/plant";
import { planted as inWorlds } from "../../simulation/planted.ts";
import { planted as inTests } from "../planted.ts";

/** Bugs from the package's tables, each with a scope that reveals it. */
export const bugs = {};

const all = [
  ...inWorlds,
  ...inTests.map((bug) => ({ ...bug, file: new URL(`../../${bug.file}`, import.meta.url) })),
];

export const plantBug = (name) => plant(all.find((bug) => bug.name === name));
