import { escapeMarkup } from "@coterie/ports";
import type { Plan } from "../plan/plan.ts";
import { runPlan, type Violation } from "../plan/run.ts";
import type { Suite } from "../suite.ts";
import { describeMessage, type TraceEntry } from "../world/trace.ts";
import { namesOf } from "../world/world.ts";

/** More entries than this make a page slow, so it has only the latest. A message has two. */
const entriesMax = 40_000;
/** A reader can open a message, so the page has more of each than a story has. */
const messageLengthMax = 1_000;

const isShown = ({ what }: TraceEntry): boolean => what !== "disk" && what !== "reached";

/** Repeats a run, and returns a page with its trace and the player of apps/playground: a single file that loads nothing. */
export async function drawDiagram<Node, Call>(
  suite: Suite<Node, Call>,
  {
    plan,
    violation,
    story,
  }: { readonly plan: Plan<Call>; readonly violation: Violation | undefined; readonly story: string },
): Promise<string> {
  const { script, style } = await import("../gen/player.ts");
  const describe =
    suite.describe ?? ((channel, message) => describeMessage(channel, message, messageLengthMax));
  const { trace } = await runPlan(suite, plan, { trace: true, describe });
  // apps/playground/src/failure.ts reads this.
  const run = {
    nodes: namesOf(plan.nodes),
    entries: trace!.entries.filter(isShown).slice(-entriesMax),
    latencyMs: plan.network.delay.minMs + plan.network.delay.meanMs,
    violation: violation && `${violation.kind}: ${violation.message}`,
  };
  // A "<" in the data could end the script element.
  const data = JSON.stringify(run).replaceAll("<", "\\u003c");
  const title = escapeMarkup(`${plan.suite}, seed ${plan.seed}`);
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${title}</title>
<style>${style}</style>
<main>
<div class="title"><h1>${title}</h1><p>Step with the arrow keys. Events are evenly spaced, whatever the time between them.</p></div>
<div id="player"></div>
<section class="report"><h2>Report</h2><pre tabindex="0">${escapeMarkup(story)}</pre></section>
</main>
<script type="application/json" id="run">${data}</script>
<script>${script}</script>
</html>
`;
}
