import { plant } from "@coterie/simulation/plant";
import { notFoundYet, planted } from "../../simulation/planted.ts";

/** Bugs from the table of the simulations, each with a scope that reveals it. */
export const bugs = {};

export const plantBug = (name) => plant([...planted, ...notFoundYet].find((bug) => bug.name === name));
