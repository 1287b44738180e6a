// npm run nx -- day @coterie/tasks [--seed 0] [--hours 24] [--processes 50]
import { parseArgs } from "node:util";
import { plant } from "@coterie/simulation/plant";

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "0" },
    hours: { type: "string", default: "24" },
    processes: { type: "string", default: "50" },
  },
});
const [seed, hours, processes] = [Number(values.seed), Number(values.hours), Number(values.processes)];
if (
  ![seed, hours, processes].every(Number.isSafeInteger) ||
  seed < 0 ||
  hours < 6 ||
  hours > 24 ||
  processes < 3
)
  throw new Error("Give whole numbers: --seed from 0, --hours from 6 to 24, and --processes from 3.");

const hourMs = 3_600_000;
const heartbeatMs = 30_000;

// Nodes without a vote poll four times a second, and there is no option for it. In 24 hours that would be 16 million requests.
plant({
  name: "slow-polls",
  what: "Nodes without a vote poll as rarely as the leader sends heartbeats.",
  file: new URL("../../../foundation/log-engine/src/follow/channels.ts", import.meta.url),
  find: "export const heartbeatMs = 250;",
  replace: `export const heartbeatMs = ${heartbeatMs};`,
  withinSeeds: 1,
});
const { runDay } = await import("./day/day.ts");

const { violations, counts, repetitions, events } = await runDay(seed, {
  processes,
  durationMs: hours * hourMs,
  eveningMs: Math.ceil(hours / 3) * hourMs,
  leaseMs: 1_200_000,
  heartbeatMs,
  addEveryMs: 180_000,
  faultEveryMs: 360_000,
  scheduleMinutes: 10,
  onHour: (hour, events) => console.error(`hour ${hour}: ${events} events`),
});
const sorted = (numbers: Record<string, number>): object =>
  Object.fromEntries(Object.entries(numbers).sort());
console.log(sorted(counts));
console.log("Repetitions:", sorted(repetitions));
for (const violation of violations.slice(0, 20)) console.log(violation);
const { user, system } = process.cpuUsage();
console.log(
  `${hours} hours, ${processes} processes, ${events} events, ${Math.round((user + system) / 1e6)} s of processor time, ${violations.length} violations`,
);
process.exitCode = violations.length > 0 ? 1 : 0;
