// Compares BFT with Raft: the same number of members, each a process on loopback with its own folder (more than four share
// four processes), and clients in the members' processes; durable commands of 1 KB. `--quick`: only four members;
// `--members=31`: only this size; `--clients=64`: only this number of clients, in three rounds.
import type { Bench } from "@coterie/bench";
import { Members } from "./groups.ts";

export const peers: Readonly<Record<string, string>> = {};

interface Plan {
  readonly count: number;
  readonly clients: readonly number[];
  readonly rounds: number;
  readonly durationMs: number;
}

const plans: readonly Plan[] = [
  { count: 4, clients: [1, 64, 2_048], rounds: 3, durationMs: 2_500 },
  { count: 7, clients: [1, 64, 2_048], rounds: 1, durationMs: 2_500 },
  { count: 31, clients: [1, 256], rounds: 1, durationMs: 20_000 },
];

export async function run(bench: Bench): Promise<void> {
  const quick = bench.args.includes("--quick");
  const members = numberOf(bench, "--members");
  const only = numberOf(bench, "--clients");
  const chosen = plans.filter(({ count }) => members === undefined || count === members);
  for (const plan of quick ? [{ ...plans[0]!, rounds: 1 }] : chosen) {
    await using ours = await Members.start(plan.count, "bft");
    await using theirs = await Members.start(plan.count, "raft");
    if (only !== undefined) {
      await compare(bench, ours, theirs, only, { ...plan, rounds: 3, durationMs: 4_000 });
      continue;
    }
    for (const clients of plan.clients) await compare(bench, ours, theirs, clients, plan);
    await reportBreakdown(bench, ours, plan);
  }
}

function numberOf({ args }: Bench, flag: string): number | undefined {
  const text = args.find((arg) => arg.startsWith(`${flag}=`))?.slice(flag.length + 1);
  if (text === undefined) return undefined;
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`${flag} must be a positive whole number.`);
  return Number(text);
}

async function compare(
  bench: Bench,
  ours: Members,
  theirs: Members,
  clients: number,
  { count, rounds, durationMs }: Plan,
): Promise<void> {
  const waits = new Map<Members, number[]>([
    [ours, []],
    [theirs, []],
  ]);
  const contender = (members: Members) => async (): Promise<number> => {
    const { perSecond, medianMs } = await members.load(clients, durationMs);
    waits.get(members)!.push(medianMs);
    return perSecond;
  };
  const name = `${count} members, ${clients} ${clients === 1 ? "client" : "clients"}`;
  await bench.compare({
    case: name,
    unit: "commands/s",
    better: "higher",
    rounds,
    ours: contender(ours),
    peers: { raft: contender(theirs) },
  });
  const median = (members: Members): number =>
    waits.get(members)!.sort((a, b) => a - b)[Math.floor(rounds / 2)]!;
  bench.report({
    case: `${name}: median`,
    unit: "ms",
    better: "lower",
    ours: median(ours),
    peers: { raft: median(theirs) },
  });
}

/** Breaks down the time of a single command, which waits for four disk writes in sequence; Raft's waits for one or two. */
async function reportBreakdown(bench: Bench, members: Members, { count, durationMs }: Plan): Promise<void> {
  const before = await members.disk();
  const { done, medianMs, processorMs } = await members.load(1, durationMs);
  const after = await members.disk();
  const syncs = after.syncs - before.syncs;
  const report = (what: string, unit: string, ours: number): void =>
    bench.report({ case: `${count} members, 1 client: ${what}`, unit, better: "lower", ours });
  report("writes of a member for one command", "syncs", syncs / done);
  report("one write", "ms", (after.syncMs - before.syncMs) / syncs);
  report("processor for one command, all members", "ms", processorMs);
  report("the whole", "ms", medianMs);
}
