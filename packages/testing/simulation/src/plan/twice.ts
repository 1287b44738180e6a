import type { Event } from "../machine.ts";
import type { Suite } from "../suite.ts";
import type { Plan } from "./plan.ts";
import { type Outcome, runPlan, type Violation } from "./run.ts";

/**
 * Runs a plan twice and compares the digests after every event. A difference is a violation (`not deterministic`), which names
 * the first event that differs.
 */
export async function runTwice<Node, Call>(
  suite: Suite<Node, Call>,
  plan: Plan<Call>,
): Promise<Outcome<Call>> {
  const digests: number[] = [];
  const first = await runPlan(suite, plan, { onEvent: (_, digest) => void digests.push(digest) });
  let index = 0;
  let difference: { readonly at: number; readonly event: Event } | undefined;
  const second = await runPlan(suite, plan, {
    onEvent: (event, digest) => {
      if (difference === undefined && digest !== digests[index]) difference = { at: index, event };
      index++;
    },
  });
  if (difference === undefined && first.digest === second.digest) return first;
  const at = difference?.at ?? digests.length;
  const before = await eventAt(suite, plan, at);
  const violation: Violation = {
    kind: "not deterministic",
    message:
      `two runs with the same seed differ at event ${at}: ${before} in one, ${describeEvent(difference?.event)} in the other. ` +
      "Something other than the plan has an effect: ambient time or randomness, state outside the nodes, or real input and output.",
    atMs: difference?.event.at ?? first.virtualMs,
    node: difference?.event.machine?.id,
  };
  return { ...first, violation };
}

async function eventAt<Node, Call>(suite: Suite<Node, Call>, plan: Plan<Call>, at: number): Promise<string> {
  let index = 0;
  let found: Event | undefined;
  await runPlan(suite, plan, {
    onEvent: (event) => {
      if (index++ === at) found = event;
    },
    eventsMax: at,
  });
  return describeEvent(found);
}

function describeEvent(event: Event | undefined): string {
  if (event === undefined) return "no event";
  const { kind, machine, at } = event;
  return `a ${kind} event${machine ? ` of ${machine.id}` : ""} at ${at.toFixed(3)} ms`;
}
