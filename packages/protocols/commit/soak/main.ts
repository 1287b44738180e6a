// Sends SIGKILL to nodes and database servers at every step of transactions over PostgreSQL, MariaDB and SQLite. Fails if a
// transaction is half done, contradicts its reported outcome, or is in doubt a minute after the process is running again.
import { parseArgs } from "node:util";
import { postgresPrograms } from "@coterie/test-support/postgres-server";
import { hasMariadb } from "../test/support/mariadb-server.ts";
import { type Round, World } from "./world.ts";

const { values } = parseArgs({
  options: {
    kills: { type: "string", default: "1000" },
    // Most of a round is waiting, so several sets of nodes and servers run at the same time.
    parallel: { type: "string", default: "4" },
  },
});
const [kills, parallel] = [Number(values.kills), Number(values.parallel)];
if (![kills, parallel].every((count) => Number.isInteger(count) && count > 0))
  throw new Error("--kills and --parallel must be positive integers.");
if (!hasMariadb || postgresPrograms === undefined)
  throw new Error("This needs PostgreSQL and MariaDB (Debian: install postgresql and mariadb-server).");

const rounds: Round[] = [];
const outcomes: unknown[] = [];
let left = kills;
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => (left = 0));

async function run(): Promise<void> {
  await using stack = new AsyncDisposableStack();
  try {
    const world = await World.create(stack);
    while (left-- > 0) if (rounds.push(await world.round()) % 50 === 0) console.log(`${rounds.length} kills`);
    outcomes.push(...world.outcomes);
  } catch (error) {
    left = 0;
    process.exitCode = 1;
    console.error(error);
  }
}

function counted(names: readonly unknown[]): string {
  const groups = Map.groupBy(names, String);
  return [...groups]
    .map(([name, { length }]) => `${name}: ${length}`)
    .sort()
    .join(", ");
}

await Promise.all(Array.from({ length: parallel }, run));
const times = rounds.map(({ settleMs }) => Math.round(settleMs)).sort((a, b) => a - b);
console.log(`Victims: ${counted(rounds.map(({ victim }) => victim))}`);
console.log(`Steps: ${counted(rounds.map(({ point }) => point))}`);
console.log(`Outcomes: ${counted(outcomes.map((outcome) => outcome ?? "coordinator killed"))}`);
console.log(`Restarts with a prepared transaction: ${rounds.filter((round) => round.leftPrepared).length}`);
console.log(`Time to settle: median ${times[times.length >> 1]} ms, maximum ${times.at(-1)} ms`);
console.log(`${rounds.length} kills, ${process.exitCode ? "FAILED" : "no violation"}`);
process.exit();
