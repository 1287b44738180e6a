// Measurements for which each round starts new processes.
import type { Contender } from "@coterie/bench";
import { type FilledNode, fillNode } from "./catch-up.ts";
import type { Checkout } from "./checkout.ts";
import { Deployment, firstWriteMs } from "./coterie.ts";
import type { Kind } from "./process.ts";
import type { Run, Step } from "./run.ts";
import { sample, sampleUnits } from "./steady-state.ts";

const step = (measure: () => Promise<void>): Step => ({ entrants: [], measure });
const againstOf = ({ against, isShort }: Run): Checkout | undefined => (isShort ? undefined : against);

/** The first calls of a lone caller in three new nodes, whose code is not yet optimized. */
export function firstCalls(run: Run, title: string, kind: Kind): Step {
  return step(async () => {
    await using deployment = await Deployment.start(run.ours, "embedded", 3);
    await deployment.open(kind);
    // The very first call may wait for an election.
    await sample(deployment, { callers: 1, calls: 1 });
    await run.settle(1_500);
    const calls = run.isQuick ? 2 : 100;
    const first = await sample(deployment, { callers: 1, calls }, () => run.settle());
    for (const [unit, figure] of Object.entries(sampleUnits))
      run.bench.report({
        case: `${title}, 1 caller, the first ${3 * calls} calls`,
        unit,
        better: figure === "perSecond" ? "higher" : "lower",
        ours: first[figure],
      });
  });
}

export function catchUp(run: Run): Step {
  return step(async () => {
    await using stack = new AsyncDisposableStack();
    const [keys, rounds] = [run.isQuick ? 20_000 : 500_000, Math.ceil(run.rounds / 2)];
    const nodes = new Map<Checkout, FilledNode>();
    const fill = (checkout: Checkout): Promise<boolean> =>
      run.attempt(`filling a node of ${checkout.cluster}`, async () => {
        nodes.set(checkout, stack.use(await fillNode(checkout, keys, rounds)));
      });
    await Promise.all([run.ours, againstOf(run)].map((checkout) => checkout && fill(checkout)));
    const name = `catch-up with ${keys.toLocaleString("en")} keys of 1 KB`;
    await compareTimes(run, name, async (checkout) => nodes.get(checkout)?.catchUpMs() ?? Number.NaN, rounds);
  });
}

export function failover(run: Run, service: string, kind: Kind, callers: number): Step {
  return step(() =>
    compareTimes(run, `longest call after kill -9 of the leader, ${service}`, async (checkout) => {
      await using deployment = await Deployment.start(checkout, "embedded", 3);
      await deployment.open(kind);
      await sample(deployment, { callers, durationMs: run.turnMs / 2 });
      return await deployment.longestCallAfterKill(callers);
    }),
  );
}

export function firstWrite(run: Run, name: string, ids: readonly string[]): Step {
  return step(() => compareTimes(run, name, (checkout) => firstWriteMs(checkout, ids)));
}

async function compareTimes(
  run: Run,
  name: string,
  timeMs: (checkout: Checkout) => Promise<number>,
  rounds: number = run.rounds,
): Promise<void> {
  const against = againstOf(run);
  const measure =
    (checkout: Checkout): Contender =>
    () =>
      run.settle(1_500).then(() => timeMs(checkout));
  await run.bench.compare({
    case: name,
    unit: "ms",
    better: "lower",
    rounds,
    ours: measure(run.ours),
    others: against ? { against: measure(against) } : {},
    peers: {},
  });
}
