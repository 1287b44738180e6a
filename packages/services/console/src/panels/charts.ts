import type { Durations, MetricsHistory, MetricsPeriod, MetricsStep } from "@coterie/cluster";
import { linkTo } from "../address.ts";
import type { ConsoleCluster } from "../console-cluster.ts";
import { shortened } from "../format.ts";
import { type Html, html } from "../html.ts";
import type { Link, Panel, Row } from "../panel.ts";
import {
  type Chart,
  momentText,
  rangeText,
  renderChart,
  type TimeAxis,
  timeSpanText,
} from "../views/chart.ts";
import type { DrawnPage } from "../views/list.ts";
import { slowSpellOf } from "./slow-spell.ts";

const title = "History";
const periods: Readonly<Record<MetricsPeriod, string>> = {
  hour: "Last hour",
  day: "Last 24 hours",
  week: "Last 7 days",
};
/** A quick restart is not worth a mention. */
const missedMsMin = 30_000;
const gapsMax = 3;

const linkOf = (period: MetricsPeriod, queue: string | undefined): Link => ({
  panel: title,
  filters: { period, ...(queue !== undefined && { queue }) },
});

/** Charts of what the node has measured. */
export function chartsPanels(cluster: ConsoleCluster): Panel[] {
  const read = cluster.metricsHistory?.bind(cluster);
  if (read === undefined) return [];
  const names = async (signal: AbortSignal): Promise<string[]> =>
    (await read({ period: "week", signal })).queues.map(({ name }) => name);
  const panel: Panel = {
    title,
    columns: ["job", "completed", "failed attempts", "longest wait", "when"],
    filters: [{ name: "queue", label: "Job", any: "all jobs", choices: names }],
    async rows({ filters = {}, within, signal }): Promise<DrawnPage> {
      const queue = filters.queue ?? (within || undefined);
      const period = Object.hasOwn(periods, filters.period ?? "")
        ? (filters.period as MetricsPeriod)
        : "hour";
      const history = await read({ period, queue, signal });
      return { rows: rowsOf(history, queue), drawing: draw(history, queue) };
    },
  };
  return [panel];
}

/** The jobs that have waited longest come first. */
function rowsOf({ queues, period }: MetricsHistory, queue: string | undefined): Row[] {
  return queues
    .filter(({ name }) => name === (queue ?? name))
    .sort((a, b) => b.longestWait.ms - a.longestWait.ms)
    .map(({ name, completed, failedAttempts, longestWait: { ms, at } }) => ({
      id: name,
      cells: [
        { text: name, link: linkOf(period, name) },
        { text: completed },
        { text: failedAttempts },
        timeSpanText(ms),
        ms > 0 ? momentText(at) : "",
      ],
    }));
}

function draw(history: MetricsHistory, queue: string | undefined): Html {
  const { steps, stepMs, period, node } = history;
  const missed = steps.map(({ seenMs }, i) => {
    // The last step is still running.
    if (i === steps.length - 1) return undefined;
    return seenMs === 0 ? "all" : seenMs <= stepMs - missedMsMin ? "part" : undefined;
  });
  const axis: TimeAxis = { from: steps[0]!.at, stepMs, missed };
  const tabs = Object.entries(periods).map(
    ([one, text]) =>
      html`<a href="${linkTo(linkOf(one as MetricsPeriod, queue))}"${one === period && html` aria-current="page"`}>${text}</a>`,
  );
  const subject = queue === undefined ? "All jobs" : `The jobs named ${shortened(queue, 100)}`;
  return html`<nav class="tabs" aria-label="Period" data-key="periods">${tabs}</nav>
<p class="about" data-key="about">${subject}, as node ${node} has seen them, in steps of ${timeSpanText(stepMs)}. Times are in UTC. Point at a chart to read its values. ${gapsText(history, axis)}</p>
<div class="charts" data-key="charts">${chartsOf(history, queue).map((chart) => renderChart(axis, chart))}</div>`;
}

function gapsText({ steps, stepMs }: MetricsHistory, { missed }: TimeAxis): string {
  const gaps: string[] = [];
  for (let first = missed.findIndex(Boolean); first >= 0;) {
    const end = missed.findIndex((kind, i) => i > first && !kind);
    const ms = steps.slice(first, end).reduce((sum, { seenMs }) => sum + stepMs - seenMs, 0);
    const range = rangeText(steps[first]!.at, steps[end]!.at);
    const isWhole = missed.slice(first, end).every((kind) => kind === "all");
    gaps.push(isWhole ? range : `${timeSpanText(ms)} of ${range}`);
    first = missed.findIndex((kind, i) => i > end && kind);
  }
  if (gaps.length === 0) return "";
  const earlier = gaps.length > gapsMax ? ", and earlier times" : "";
  return `The node did not see the shaded times, because it was not running or was cut off: ${gaps.slice(-gapsMax).reverse().join("; ")}${earlier}.`;
}

function chartsOf({ steps, stepMs, queues }: MetricsHistory, queue: string | undefined): Chart[] {
  const counts = (pick: (step: MetricsStep) => number): (number | undefined)[] =>
    steps.map((step) => (step.seenMs > 0 || pick(step) > 0 ? pick(step) : undefined));
  const times = (kind: "wait" | "run" | "write", field: keyof Durations): (number | undefined)[] =>
    steps.map((step) => (step[kind].count > 0 ? step[kind][field] : undefined));
  const finding = (
    values: readonly (number | undefined)[],
    leastMs: number,
    suspects: MetricsHistory["queues"] = [],
  ): string | undefined => {
    const spell = slowSpellOf(values, leastMs);
    if (spell === undefined) return undefined;
    const [from, to] = [steps[spell.first]!.at, steps[spell.last]!.at + stepMs];
    const when =
      spell.last === steps.length - 1 ? `since ${momentText(from)}` : `from ${rangeText(from, to)}`;
    const [worst] = suspects
      .filter(({ longestWait: { at } }) => at >= from && at < to)
      .sort((a, b) => b.longestWait.ms - a.longestWait.ms);
    const who =
      worst && suspects.length > 1 ? ` The jobs named ${shortened(worst.name, 100)} waited longest.` : "";
    return `Slow ${when}: up to ${timeSpanText(spell.highestMs)}, compared with the usual ${timeSpanText(spell.usualMs)}.${who}`;
  };
  const [waits, runs, writes] = [times("wait", "meanMs"), times("run", "meanMs"), times("write", "meanMs")];
  const oldest = steps.map(({ backlog, oldestWaitMs }) => (backlog > 0 ? oldestWaitMs : undefined));
  // A few seconds at the start of a step would give a rate that is far too high.
  const perMinute = counts(
    ({ completed, seenMs }) => (60_000 * completed) / Math.max(10_000, seenMs || stepMs),
  );
  return [
    {
      title: "Waiting time",
      about: "Until a worker takes a ready job, and the age of the oldest one that still waits.",
      isDuration: true,
      lines: [
        { label: "average", tone: "lead", values: waits },
        { label: "max", values: times("wait", "maxMs") },
        { label: "oldest", tone: "warn", values: oldest },
      ],
      // While no worker takes a job, only the age of the oldest one shows the wait.
      finding: finding(
        waits.map((ms, i) => ms ?? oldest[i]),
        1_000,
        queue === undefined ? queues : [],
      ),
    },
    {
      title: "Run time",
      about: "The average of one attempt.",
      isDuration: true,
      lines: [
        { label: "average", tone: "lead", values: runs },
        { label: "max", values: times("run", "maxMs") },
      ],
      finding: finding(runs, 1_000),
    },
    {
      title: "Throughput",
      about: "Completed jobs per minute.",
      lines: [
        { label: "per minute", tone: "lead", values: perMinute },
        { label: "in all", values: counts(({ completed }) => completed) },
      ],
    },
    {
      title: "Backlog",
      about: "Jobs that wait only for a worker.",
      lines: [{ label: "jobs", tone: "lead", values: counts(({ backlog }) => backlog) }],
    },
    {
      title: "Failures",
      about: `The number in ${timeSpanText(stepMs)}.`,
      lines: [
        { label: "failed for good", tone: "bad", values: counts(({ failed }) => failed) },
        { label: "failed attempts", tone: "warn", values: counts(({ failedAttempts }) => failedAttempts) },
      ],
    },
    {
      title: "Write time",
      about: "The average of this node's writes, in all services.",
      isDuration: true,
      lines: [
        { label: "average", tone: "lead", values: writes },
        { label: "all within", values: times("write", "maxMs") },
      ],
      finding: finding(writes, 100),
    },
  ];
}
