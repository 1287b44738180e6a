// Counts what one call costs three nodes, and compares that with costs.txt. The INTERNALS of the services explain the counts.
// After a deliberate change, `COSTS=write npx ava test/services/costs.cases.ts` rewrites the table.
import { readFileSync, writeFileSync } from "node:fs";
import test from "ava";
import { type Cost, CountedCluster, columns, operations } from "../support/counted-cluster.ts";

const file = new URL("./costs.txt", import.meta.url);
const backgroundFactors: Partial<Cost> = { reads: 3, packets: 5, timers: 5 };

function isClose(name: keyof Cost, found: number, stated: number, callers: number): boolean {
  // Periodic work, such as leases and the scheduler's reads, may or may not fall into a measurement.
  const background = (callers === 1 ? 0.15 : 0.03) * (backgroundFactors[name] ?? 1);
  const margin = 0.1 * stated + background;
  // A count that has fallen far must be written down too, or it could rise again unnoticed.
  return found <= stated + margin && found >= stated - 2 * margin;
}

const labelOf = (operation: string, setup: string, callers: number | string): string =>
  `${operation.padEnd(10)}${setup.padEnd(9)}${String(callers).padStart(7)}`;
const lineOf = (label: string, cells: readonly string[]): string =>
  `${label}${cells.map((cell) => cell.padStart(14)).join("")}\n`;
const cellsOf = (cost: Cost): string[] =>
  columns.map((name) => cost[name].toFixed(name === "log bytes" ? 0 : 2));

test("costs: each operation takes the log entries, syncs, reads, client calls, log bytes, packets and timers of the table [slow]", async (t) => {
  const lines = readFileSync(file, "utf8").split("\n");
  const differences: string[] = [];
  let table = lineOf(labelOf("operation", "setup", "callers"), columns);
  for (const setup of ["embedded", "client"] as const) {
    using cluster = await CountedCluster.start(setup);
    for (const [operation, open] of Object.entries(operations)) {
      const costOf = await cluster.open(open);
      for (const callers of [1, 64]) {
        const cost = await costOf(callers);
        const label = labelOf(operation, setup, callers);
        const stated =
          lines
            .find((line) => line.startsWith(label))
            ?.split(/ +/)
            .slice(3) ?? [];
        table += lineOf(label, cellsOf(cost));
        for (const [i, name] of columns.entries())
          if (!isClose(name, Number(cellsOf(cost)[i]), Number(stated[i]), callers))
            differences.push(
              `${operation}, ${setup}, ${callers}: ${cellsOf(cost)[i]} ${name}, not ${stated[i]}`,
            );
        t.true(cost.entries + cost.reads > 0, label);
      }
    }
  }
  t.log(table);
  if (process.env.COSTS === "write") writeFileSync(file, table);
  else t.deepEqual(differences, [], "If these costs are intended, run this test with COSTS=write.");
});
