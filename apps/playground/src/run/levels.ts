import type { FaultLevel } from "../link.ts";
import type { Setup } from "./setup.ts";

/** A level of random faults, as the reader sees it. */
export interface Level {
  readonly name: FaultLevel;
  readonly label: string;
  readonly about: string;
}

const levels: readonly Level[] = [
  { name: "none", label: "None", about: "Only your own actions disturb the nodes." },
  { name: "network", label: "Network", about: "At random, links are cut, slow down or lose messages." },
  { name: "crashes", label: "Also crashes", about: "At random, links fail, and nodes crash or pause." },
  {
    name: "disks",
    label: "Also disks",
    about: "At random, links fail, nodes crash, and disks slow down, fail to sync, or lose or tear a write.",
  },
];

export const levelsOf = ({ hasDisks }: Setup): readonly Level[] =>
  levels.filter(({ name }) => hasDisks || name !== "disks");
