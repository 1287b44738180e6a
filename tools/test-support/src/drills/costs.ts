// Reads the table "What one fault costs" of the manual's page on outages.
import { readFileSync } from "node:fs";

export const faults = [
  "clean restart",
  "removal",
  "pause of 1.5 s",
  "kill",
  "network cut",
  "full disk",
] as const;
export type Fault = (typeof faults)[number];

export const isPlanned = (fault: Fault): boolean => fault === "clean restart" || fault === "removal";

/** One row. The page explains the columns. */
export interface Cost {
  readonly followerMs: number;
  readonly leaderMs: number;
  readonly workMs: number;
  readonly mayFail: readonly ("short leases" | "forwarded writes")[];
  readonly mayRunAgain: readonly "the node's work"[];
  readonly logLeaderMs: number;
}

function msIn(cell: string): number {
  if (!/^\d+(\.\d+)? s$/.test(cell)) throw new Error(`"${cell}" must be in seconds, such as "2 s".`);
  return 1_000 * Number.parseFloat(cell);
}

function termsIn<const Term extends string>(cell: string, known: readonly Term[]): Term[] {
  const terms = (cell === "nothing" ? [] : cell.split(", ")) as Term[];
  if (terms.every((term) => known.includes(term))) return terms;
  throw new Error(`"${cell}" must be "nothing", or a list of: ${known.join(", ")}.`);
}

/** Throws if the table promises something that no drill checks. */
export function readCosts(page: URL): Readonly<Record<Fault, Cost>> {
  const table = readFileSync(page, "utf8").match(/^\| Fault .*(\r?\n\|.*)+/m)?.[0] ?? "";
  const [head = [], , ...rows] = table.split("\n").map((line) => line.split(/\s*\|\s*/).slice(1));
  if (rows.map(([fault]) => fault).join() !== faults.join())
    throw new Error(`${page} must have a table with these faults: ${faults.join(", ")}.`);
  const costs = rows.map((row): [string, Cost] => {
    const cell = (column: string): string => row[head.indexOf(column)] ?? `the missing column ${column}`;
    const cost: Cost = {
      followerMs: msIn(cell("Follower")),
      leaderMs: msIn(cell("Leader or client's node")),
      workMs: msIn(cell("Waiting for work")),
      mayFail: termsIn(cell("May fail"), ["short leases", "forwarded writes"]),
      mayRunAgain: termsIn(cell("May run again"), ["the node's work"]),
      logLeaderMs: msIn(cell("Leader of Raft or Paxos alone")),
    };
    return [cell("Fault"), cost];
  });
  return Object.fromEntries(costs) as Record<Fault, Cost>;
}
