// npm run bench -- aging [ROW...]
// Repeats each operation beyond its limits. A late call may take 1.5 times the CPU time of an early one, and the heap must stay
// level. A tenfold burst may cost 15 times as much.
// In the rows of `sizes`, an operation of a CRDT may take 3 times as long with 40,000 entries as with 400, unless the row names it
// as a scan.
// The rows of `limits` fill a limit in bytes with its smallest items. The heap and the buffers may then take twice the limit,
// unless the option states a higher cost per item.
// An argument selects a row, such as `raft.propose`, or all rows of a package, such as `raft`.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Bench } from "@coterie/bench";
import type { Filled, LimitRow } from "./aging/limits.ts";
import type { Age, Burst, Cost, Result } from "./aging/measure.ts";
import type { Row } from "./aging/row.ts";
import { SIZES, type SizeRow } from "./aging/sizes.ts";

export const peers = {};

const AGE_RATIO_MAX = 1.5;
const BURST_RATIO_MAX = 15;
const SIZE_RATIO_MAX = 3;
/** Memory in relation to a limit that counts it, to any other limit, and to the cost that the manual states. */
const MEMORY_RATIO_MAX = { counted: 1.5, other: 2, stated: 1.25 };
/** Smaller figures are noise, such as newly compiled code or a miss of the processor's cache. */
const NOISE = { growthBytes: 500_000, burstBytes: 200_000, burstMs: 2, callUs: 0.2 };

const FLAGS = [
  "--expose-gc",
  "--max-old-space-size=512",
  // Threads that collect in the background would add their time to whichever calls come next.
  "--single-threaded-gc",
  // A forced collection would otherwise shrink the young generation, and slow down the next calls.
  "--min-semi-space-size=32",
];

/** The rows are in several files, so that a row's process loads only the packages that it needs. */
const rows: Record<string, (Row | SizeRow | LimitRow) & { readonly file: string }> = {};
const rowsUrl = new URL("aging/rows/", import.meta.url);
for (const file of readdirSync(rowsUrl).map((name) => new URL(name, rowsUrl).href))
  for (const [name, row] of Object.entries<Row | SizeRow | LimitRow>((await import(file)).rows))
    rows[name] = { ...row, file };

export async function run(bench: Bench): Promise<void> {
  const failed: string[] = [];
  const names = bench.args.length > 0 ? bench.args.flatMap(select) : Object.keys(rows);
  let cpuMs = 0;
  for (const name of names) {
    const result = measureApart(name);
    const { age, bursts, costs = [], filled, failure, warning } = result;
    const { grows, operations = {} } = rows[name] as Partial<Row & SizeRow>;
    const misses = [
      ...(age ? ageMisses(age, grows) : []),
      ...(bursts ? burstMisses(...bursts) : []),
      ...costs.filter(({ operation }) => !operations[operation]!.scans).flatMap(sizeMisses),
      ...(filled ? limitMisses(filled, rows[name] as LimitRow) : []),
      ...(failure ? [failure] : []),
    ];
    bench.note(
      `${name}: ${misses.length > 0 ? `MISSED: ${misses.join("; ")}` : "met"} (${whole((result.cpuMs ?? 0) / 1_000)} s)`,
    );
    if (age) bench.note(`  age: ${describeAge(age, grows)}`);
    for (const burst of bursts ?? []) bench.note(`  burst: ${describeBurst(burst)}`);
    for (const cost of costs) bench.note(`  ${describeCost(cost, operations[cost.operation]!.scans)}`);
    if (filled) bench.note(`  ${describeFilled(filled, rows[name] as LimitRow)}`);
    if (warning) bench.note(`  first warning: ${warning}`);
    if (misses.length > 0) failed.push(name);
    cpuMs += result.cpuMs ?? 0;
  }
  bench.note(`The rows took ${whole(cpuMs / 1_000)} s of CPU time.`);
  bench.note(failed.length > 0 ? `These rows miss a goal: ${failed.join(" ")}` : "All rows meet the goals.");
  bench.report({ case: `${names.length} rows`, unit: "that miss", better: "lower", ours: failed.length });
}

function select(wanted: string): string[] {
  if (wanted in rows) return [wanted];
  const names = Object.keys(rows).filter((name) => `${name}.`.startsWith(`${wanted}.`));
  if (names.length > 0) return names;
  throw new Error(`there is no row "${wanted}"; there are: ${Object.keys(rows).join(", ")}`);
}

function measureApart(name: string): Result {
  const folder = mkdtempSync(join(tmpdir(), "aging-"));
  const script = join(import.meta.dirname, "aging/row-process.ts");
  const child = spawnSync(
    process.execPath,
    [...process.execArgv, ...FLAGS, script, name, folder, rows[name]!.file],
    {
      encoding: "utf8",
      env: { NODE_COMPILE_CACHE: join(tmpdir(), "coterie-aging-cache"), ...process.env },
      timeout: 300_000,
      killSignal: "SIGKILL",
    },
  );
  rmSync(folder, { recursive: true, force: true });
  const lines = child.stdout.split("\n").filter((line) => line.startsWith("{"));
  const result: Result = Object.assign({}, ...lines.map((line) => JSON.parse(line)));
  if (child.status === 0) return result;
  const reason = child.error?.message ?? /^.*error\b.*: .*/im.exec(child.stderr)?.[0] ?? child.stderr;
  return { ...result, failure: `the process ended: ${reason}` };
}

function ageMisses({ earlyUs, lateUs, growthBytes, bytesPerCall }: Age, grows?: string): string[] {
  const misses: string[] = [];
  if (lateUs > AGE_RATIO_MAX * earlyUs)
    misses.push(`a late call takes ${tenths(lateUs / earlyUs)} times the CPU time`);
  if (!grows && growthBytes > NOISE.growthBytes) misses.push(`each call keeps ${whole(bytesPerCall)} bytes`);
  return misses;
}

function burstMisses(small: Burst, large: Burst): string[] {
  const misses = [small, large]
    .filter(({ lost }) => lost > 0)
    .map(({ lost, calls }) => `${whole(lost)} of ${whole(calls)} calls are lost and not counted`);
  const time = large.cpuMs / Math.max(small.cpuMs, NOISE.burstMs);
  const memory = large.bytes / Math.max(small.bytes, NOISE.burstBytes);
  if (time > BURST_RATIO_MAX) misses.push(`ten times the burst takes ${whole(time)} times the CPU time`);
  if (memory > BURST_RATIO_MAX) misses.push(`ten times the burst takes ${whole(memory)} times the memory`);
  return misses;
}

const ratioOf = ({ smallUs, largeUs }: Cost): number => largeUs / Math.max(smallUs, NOISE.callUs);

function sizeMisses(cost: Cost): string[] {
  return ratioOf(cost) > SIZE_RATIO_MAX
    ? [`${cost.operation} takes ${tenths(ratioOf(cost))} times as long`]
    : [];
}

function limitMisses(
  { bytes, items = 0 }: Filled,
  { limitBytes, countsMemory, statedBytes }: LimitRow,
): string[] {
  const { counted, other, stated } = MEMORY_RATIO_MAX;
  if (statedBytes !== undefined)
    return bytes > stated * statedBytes * items ? [`an item takes more than ${statedBytes} bytes`] : [];
  return bytes > (countsMemory ? counted : other) * limitBytes ? ["the limit takes too much memory"] : [];
}

function describeFilled({ bytes, items }: Filled, { limitBytes }: LimitRow): string {
  const each = items ? `, ${whole(items)} items of ${whole(bytes / items)} bytes` : "";
  return `${tenths(bytes / limitBytes)} times the limit of ${whole(limitBytes)} bytes${each}`;
}

function describeCost(cost: Cost, scans?: string): string {
  const times = [cost.smallUs, cost.largeUs].map(
    (us, at) => `${tenths(us).padStart(8)} µs at ${whole(SIZES[at]!)}`,
  );
  const ratio = `${tenths(ratioOf(cost)).padStart(6)} times${scans ? ` (scans: ${scans})` : ""}`;
  return `${cost.operation.padEnd(44)}${times.join("")}${ratio}`;
}

function describeAge({ calls, earlyUs, lateUs, bytesPerCall }: Age, grows?: string): string {
  const heap = `${whole(bytesPerCall)} bytes per call${grows ? ` (${grows})` : ""}`;
  return `${whole(calls)} calls, ${tenths(earlyUs)} µs early, ${tenths(lateUs)} µs late, ${heap}`;
}

function describeBurst({ calls, cpuMs, bytes, refused, dropped }: Burst): string {
  const parts = [`${whole(calls)} calls`, `${tenths(cpuMs)} ms`, `${tenths(bytes / 1e6)} MB`];
  for (const [code, count] of Object.entries(refused)) parts.push(`${whole(count)} refused with ${code}`);
  if (dropped > 0) parts.push(`${whole(dropped)} counted as dropped`);
  return parts.join(", ");
}

const whole = (figure: number): string => (Math.round(figure) || 0).toLocaleString("en-US");
const tenths = (figure: number): string => Math.max(figure, 0).toFixed(1);
