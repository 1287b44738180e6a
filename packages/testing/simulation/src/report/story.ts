import { isError } from "@coterie/node-kit";
import { tellAnswers } from "../plan/answers.ts";
import { describeStep, type Plan } from "../plan/plan.ts";
import type { Outcome } from "../plan/run.ts";
import type { TraceEntry } from "../world/trace.ts";

/** How many entries of the trace a story includes. */
const lastEntries = 40;

/** How many warnings a story includes. */
const warningsMax = 20;

export const noChecks =
  "RESULTS WERE NOT CHECKED, because the suite has no `workload.judge`, `invariants` or `converged`";

/** Describes a run: the violation, the plan without its calls, and the last events before the violation. */
export function tellStory(plan: Plan, outcome: Outcome, hasChecks = true): string {
  const { violation, digest, events, virtualMs } = outcome;
  const lines = [
    `${plan.suite}, seed ${plan.seed}, ${plan.nodes} nodes: ${violation ? "VIOLATION" : "no violation"}`,
  ];
  if (violation) {
    const where = violation.node ? ` at ${violation.node}` : "";
    lines.push(`${violation.kind}${where}, ${violation.atMs.toFixed(3)} ms: ${violation.message}`);
    const { cause } = violation;
    if (isError(cause) && cause.stack) lines.push(cause.stack);
  }
  lines.push(`digest ${digest}, ${events} events, ${(virtualMs / 1000).toFixed(1)} virtual seconds`);
  lines.push(judgedInWords(outcome));
  lines.push(`${count(outcome.overlap.calls, "call")} overlapped a fault`);
  for (const [name, { times, reason }] of outcome.exceptions)
    lines.push(`exception ${name}, ${count(times, "time")}: ${reason}`);
  lines.push(...warningsInWords(outcome));
  if (!hasChecks) lines.push(noChecks);
  const calls = plan.steps.filter((step) => step.do === "call");
  const faults = plan.steps.filter((step) => step.do !== "call");
  lines.push(
    "",
    `The plan: ${count(calls.length, "call")}, ${networkInWords(plan)},${settingsInWords(plan)} and ${count(faults.length, "fault")}:`,
  );
  for (const step of calls.length <= 20 ? plan.steps : faults)
    lines.push(`  ${step.atMs.toFixed(0).padStart(7)} ms  ${describeStep(step)}`);
  const entries = outcome.trace?.entries ?? [];
  if (entries.length > 0) {
    lines.push("", "Last events:");
    for (const entry of lastOf(entries))
      lines.push(`  ${entry.atMs.toFixed(3).padStart(11)} ms  ${tell(entry)}`);
  }
  return lines.join("\n");
}

/** What was checked in a run without a violation. */
function judgedInWords({ answers, faults }: Outcome): string {
  const met = [...faults].map(([kind, times]) => `${times} ${kind}`).join(", ") || "none";
  if (answers.size === 0) return `NO CALLS WERE MADE, so there is nothing to check; faults: ${met}`;
  const silent = [...answers].filter(([, { answered }]) => answered === 0).map(([kind]) => kind);
  const missing =
    silent.length > 0 ? `; NOT CHECKED, because no call was answered: ${silent.join(", ")}` : "";
  return `answered: ${tellAnswers(answers)}; faults: ${met}${missing}`;
}

/** Faults cause many warnings that differ only in numbers, such as ids and durations. These share a line. */
function warningsInWords({ warnings = [] }: Outcome): string[] {
  // The numbers of a line and a column stay, because they tell the uses of ambient functions apart.
  const kinds = Map.groupBy(warnings, ({ text }) => text.replace(/(?<![:\d])\d+/g, "#"));
  const lines = Array.from(kinds.values(), ([first, ...similar]) => {
    const { nodes, times, text } = first!;
    const where = nodes.length > 0 ? ` at ${nodes.join(", ")}` : "";
    const more = similar.length > 0 ? `, and ${similar.length} like it` : "";
    return `warning${where}, ${count(times, "time")}${more}: ${text}`;
  });
  return lines.length > warningsMax ? [...lines.slice(0, warningsMax), "report.warnings has more"] : lines;
}

function settingsInWords({ settings = {} }: Plan): string {
  return Object.entries(settings)
    .map(([name, value]) => ` ${name} ${value},`)
    .join("");
}

function lastOf(entries: readonly TraceEntry[]): readonly TraceEntry[] {
  return entries.filter(({ what }) => what !== "disk" && what !== "reached").slice(-lastEntries);
}

function networkInWords({ network, spread = 1 }: Plan): string {
  const { delay, loss, duplicate, reorder, bytesPerMs, uplinkBytesPerMs, openingRoundTrips } = network;
  const parts = [`messages take ${delay.minMs} ms and ${delay.meanMs} ms more on average`];
  if (spread > 1) parts.push(`on some links up to ${spread} times that`);
  if (loss > 0) parts.push(`${percent(loss)} are lost`);
  if (duplicate > 0) parts.push(`${percent(duplicate)} arrive twice`);
  if (reorder > 0) parts.push(`${percent(reorder)} arrive out of order`);
  if (bytesPerMs > 0) parts.push(`links carry ${bytesPerMs} bytes/ms`);
  if (uplinkBytesPerMs) parts.push(`a node's links share ${uplinkBytesPerMs} bytes/ms`);
  if (openingRoundTrips) parts.push(`connections open in ${count(openingRoundTrips, "round trip")}`);
  return parts.join(", ");
}

function count(number: number, what: string): string {
  return `${number} ${what}${number === 1 ? "" : "s"}`;
}

function percent(p: number): string {
  return `${Math.round(p * 1000) / 10} %`;
}

export function tell({ what, node, peer, message, text }: TraceEntry): string {
  switch (what) {
    case "sent":
      return `${node} -> ${peer}  #${message} ${text ?? ""}`;
    case "delivered":
      return `${node} <- ${peer}  #${message}`;
    case "lost":
      return `${node} -x ${peer}  #${message} ${text}`;
    case "fault":
    case "note":
    case "lifted":
      return text ?? what;
    default:
      return `${node ?? "a node"} ${what}${text ? `: ${text}` : ""}`;
  }
}
