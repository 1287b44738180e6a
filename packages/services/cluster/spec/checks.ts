// The searches of founding.pml with their bounds, and the planted bugs that its replay must reject.
import { join } from "node:path";
import type { PlantedBug } from "@coterie/simulation";
import type { Search, Specification } from "@coterie/test-support/specification";

/** CHOSEN is the set of the first voters, with one bit for each node. */
const together = { CHOSEN: 0b111, WIPES: 2 };
const restoring = { CHOSEN: 0b001, WIPES: 2 };

const searches: readonly Search[] = [
  { name: "three founders", defines: together },
  {
    name: "three founders, goal",
    defines: {
      ...together,
      GOAL: "data[0] != 0 && disk[0] == 2 && charter[0] == 0 && DISK_IN(data[0], 1) == 2",
    },
    violates: "goalIsNotReached",
  },
  {
    name: "three founders, NO_ALL_FOUNDERS",
    defines: { ...together, NO_ALL_FOUNDERS: 1 },
    violates: "oneCluster",
  },
  {
    name: "three founders, NO_SECOND_ROUND",
    defines: { ...together, NO_SECOND_ROUND: 1 },
    violates: "oneCluster",
  },
  {
    name: "three founders, NO_DISK_IN_CHARTER",
    defines: { ...together, NO_DISK_IN_CHARTER: 1 },
    violates: "firstVoterHasItsDisk",
  },
  { name: "one backup", defines: restoring },
  {
    name: "one backup, goal",
    defines: { ...restoring, GOAL: "data[0] != 0 && disk[0] == 2 && charter[0] == 0" },
    violates: "goalIsNotReached",
  },
  {
    name: "one backup, NO_SINGLE_RESTORER",
    defines: { ...restoring, NO_SINGLE_RESTORER: 1 },
    violates: "oneCluster",
  },
];

function bug(name: string, what: string, find: string, replace: string): PlantedBug {
  return {
    name,
    what,
    file: new URL("../src/core/founding.ts", import.meta.url),
    find,
    replace,
    withinSeeds: 40,
  };
}

const bugs: readonly PlantedBug[] = [
  bug(
    "founds-after-one-round",
    "does not ask the founders again",
    'isConfirmed ? "found" : "confirm"',
    '"found"',
  ),
  bug(
    "founds-with-a-new-disk",
    "adopts a charter that names its earlier disk",
    "answer?.charter?.[id] === own.disk",
    "answer?.charter?.[id]",
  ),
  bug(
    "founds-without-a-disk",
    "gives a vote to a founder without a disk",
    "withDisk.length === 0 || withDisk.length === founders.length",
    "true",
  ),
];

export const specification: Specification<PlantedBug> = {
  file: join(import.meta.dirname, "founding.pml"),
  program: join(import.meta.dirname, "main.ts"),
  searches,
  bugs,
};
