import type { Detail, Fact, Offer, Section, Span } from "../detail.ts";
import { counted, distanceText, numberText, shortened, spanText } from "../format.ts";
import type { Cell, TextCell, Tone } from "../panel.ts";
import {
  idOf,
  nameText,
  type RunRow,
  type RunView,
  runLink,
  runsLink,
  runsTitle,
  typeText,
  workerCell,
} from "./inspection.ts";
import { linkToJob } from "./job-cells.ts";
import { partId, runActions } from "./run-actions.ts";

type Step = RunView["steps"][number];

const tones: Readonly<Record<RunRow["status"] | Step["status"], Tone>> = {
  running: "lead",
  blocked: "warn",
  completed: "good",
  failed: "bad",
  cancelled: "quiet",
  retrying: "warn",
  queued: "quiet",
  waiting: "lead",
  stopped: "quiet",
};

export const statusCell = ({ status }: RunRow | Step): TextCell => ({
  text: status,
  as: "badge",
  tone: tones[status],
});

export const canRetry = ({ status }: RunRow): boolean => status === "failed" || status === "blocked";
export const isUnfinished = ({ status }: RunRow): boolean => status === "running" || status === "blocked";
const isOpen = ({ status }: Step): boolean => !["completed", "failed", "stopped"].includes(status);

const kindText = (kind: Step["kind"]): string => (kind === "task" ? "job" : kind);

/** What an open step waits for. */
function waitText({ kind, name, status, until, attempts }: Step, now: number): string {
  const when = until === undefined ? "" : until <= now ? "now" : distanceText(until, now);
  if (status === "queued") return `its turn to run “${name}”`;
  if (status === "retrying") return `attempt ${attempts + 1} of “${name}”, which is due ${when}`;
  if (kind === "sleep") return `the sleep “${name}”, which ends ${when}`;
  return `the ${kindText(kind)} “${name}”${when && kind !== "step" ? `, which times out ${when}` : ""}`;
}

/** The step that has ended the run, if a step has. The function may have caught the errors of others. */
function failedStep({ status, steps, failure }: RunView): Step | undefined {
  if (status !== "failed") return undefined;
  return steps.findLast(
    ({ status, name, kind, error }) =>
      status === "failed" &&
      failure?.details.includes(kind === "event" ? (error?.line ?? "") : `Step "${name}" has failed: `),
  );
}

function summaryOf(run: RunView, now: number): string | undefined {
  const step = failedStep(run);
  if (step)
    return `The ${kindText(step.kind)} “${step.name}” has failed. “Retry” continues there, and keeps the earlier outputs.`;
  if (run.status === "failed") return "The workflow's function has thrown an error. “Retry” continues there.";
  if (run.isParked) return "The run is parked, because its attempts were lost with their processes.";
  if (run.status === "blocked") return "The run cannot continue with the code that its worker has.";
  if (!isUnfinished(run)) return undefined;
  if (run.isCancelling) return "The run is being cancelled.";
  if (run.isQueued) return "The run waits for its turn, because of the workflow's limits.";
  const open = run.steps.filter(isOpen);
  if (open.length === 0) return run.stepCount === 0 ? "The run waits for a worker to begin it." : undefined;
  const more = open.length > 3 ? `, and ${numberText(open.length - 3)} more` : "";
  const waits = open.slice(0, 3).map((one) => waitText(one, now));
  return `The run waits for ${waits.join("; ")}${more}.`;
}

const sendOffer = (run: RunView, { name }: Step): Offer => ({
  label: runActions.sendAwaited,
  ids: [idOf(run), partId(name)],
  button: `Send “${shortened(name, 30)}”`,
});

const awaitsEvent = (step: Step): boolean => step.kind === "event" && isOpen(step);

function offersOf(run: RunView): Offer[] {
  const { retry, upgrade, resume, cancel, end, send } = runActions;
  const awaited = new Map(run.steps.filter(awaitsEvent).map((step) => [step.name, step]));
  const newest = { label: upgrade, ids: [idOf(run), partId(run.newestVersion)] };
  return [
    ...(run.isParked ? [resume] : canRetry(run) ? [retry] : []),
    ...(canRetry(run) && run.newestVersion > run.version ? [newest] : []),
    ...[...awaited.values()].slice(0, 2).map((step) => sendOffer(run, step)),
    ...(isUnfinished(run) ? [send] : []),
    ...(isUnfinished(run) && !run.isCancelling ? [cancel] : []),
    ...(run.isCancelling || (run.newestVersion === 0 && isUnfinished(run)) || run.status === "blocked"
      ? [end]
      : []),
  ];
}

function spanOf(run: RunView, step: Step, isCause: boolean, now: number): Span {
  const { number, name, kind, status, attempts, lostAttempts, error, result, child, taskId, until } = step;
  const task = taskId === undefined ? undefined : linkToJob(taskId);
  const facts: Fact[] = [
    { label: "Started", value: step.startedAt === undefined ? undefined : { at: step.startedAt } },
    { label: "Ended", value: step.endedAt === undefined ? undefined : { at: step.endedAt } },
    {
      label: status === "retrying" ? "Next attempt" : kind === "sleep" ? "Ends" : "Times out",
      value: until === undefined ? undefined : { at: until },
    },
    { label: "Attempts", value: attempts || undefined },
    { label: "Attempts lost with their process", value: lostAttempts || undefined },
    { label: "Child", value: child && { text: `${child.type} ${child.name}`, link: runLink(child) } },
    { label: "Job", value: task && { text: `#${taskId}`, link: task } },
  ];
  const notes: Cell[] = [
    ...(child ? [{ text: `child ${child.type}`, link: runLink(child) }] : []),
    ...(kind !== "step" && !child
      ? [{ text: task ? `job #${taskId}` : kindText(kind), tone: "quiet", link: task } as const]
      : []),
    ...(attempts > 1 ? [{ text: counted(attempts, "attempt"), tone: "warn" } as const] : []),
  ];
  const errorTitle = status === "failed" ? "Error" : "Error of an earlier attempt";
  const retryFrom = { label: runActions.retryFrom, ids: [idOf(run), partId(`${number} ${name}`)] };
  return {
    id: String(number),
    cells: [statusCell(step), name, ...notes],
    from: step.startedAt,
    // The history does not say when a step was stopped.
    to: step.endedAt ?? (status === "stopped" ? step.startedAt : isUnfinished(run) ? undefined : now),
    tone: tones[status],
    isOpen: isCause || status === "retrying",
    sections: [
      { facts },
      ...(error ? [{ title: errorTitle, text: error.details, tone: "bad" } as const] : []),
      ...(result === undefined ? [] : [{ title: "Output", text: result }]),
    ],
    actions: [...(canRetry(run) ? [retryFrom] : []), ...(awaitsEvent(step) ? [sendOffer(run, step)] : [])],
  };
}

function stepsOf(run: RunView, isLatest: boolean, now: number): Section {
  const { steps, stepCount, before, isPartial } = run;
  const cause = failedStep(run);
  const page = runLink(run);
  const notes = [
    steps.length === 0 && "The run has started no steps.",
    steps.length < stepCount && `These are ${numberText(steps.length)} of ${counted(stepCount, "step")}.`,
    isPartial && "The history is too large to be read in full, so steps before the last ones are missing.",
  ];
  const links = [
    ...(before === undefined
      ? []
      : [{ text: "Earlier steps", link: { ...page, filters: { before: `${before}` } } }]),
    ...(isLatest ? [] : [{ text: "Latest steps", link: page }]),
  ];
  return {
    title: "Steps",
    summary: notes.filter(Boolean).join(" "),
    timeline: steps.map((step) => spanOf(run, step, step === cause, now)),
    links: links.length > 0 ? links : undefined,
  };
}

function factsOf(run: RunView, now: number): Fact[] {
  const { startedAt, endedAt, parent, tags, events, worker } = run;
  const tagCells = tags.map(
    (tag): Cell => ({ text: tag, as: "badge", link: { panel: runsTitle, filters: { tag } } }),
  );
  return [
    {
      label: "Workflow",
      value: { text: typeText(run), link: runsLink(run), note: `version ${run.version}` },
    },
    { label: "Started", value: { at: startedAt } },
    { label: "Ended", value: endedAt === undefined ? undefined : { at: endedAt } },
    { label: "Duration", value: spanText(Math.max(0, (endedAt ?? now) - startedAt)) },
    {
      label: "Parent",
      value: parent && { text: `${parent.type} ${nameText(parent)}`, link: runLink(parent) },
    },
    { label: "Worker", value: isUnfinished(run) ? workerCell(worker) : undefined },
    { label: "Tags", value: tagCells },
    { label: "Key", value: run.key },
    { label: "Retries", value: run.retries || undefined },
    { label: "Continued as new", value: run.continuations ? counted(run.continuations, "time") : undefined },
    { label: "Events not taken yet", value: events.length > 0 ? events.join(", ") : undefined },
  ];
}

/** `isLatest`: the page has the latest steps. */
export function runPage(run: RunView, isLatest: boolean, now: number): Detail {
  const { failure, input, result, status } = run;
  const needsWorker = run.newestVersion === 0 && (isUnfinished(run) || canRetry(run));
  const tone = tones[status];
  // A failed step shows the same stack, next to its name.
  const error = failure && {
    title: status === "cancelled" ? "Reason" : "Error",
    summary: failure.line,
    tone,
    text: status === "failed" && !failedStep(run) ? failure.details : undefined,
  };
  const stack = failure &&
    failedStep(run) && { title: "Error of the run", text: failure.details, isFolded: true };
  return {
    title: nameText(run),
    state: statusCell(run),
    summary: summaryOf(run, now),
    warning: needsWorker
      ? `No running process defines ${run.type}. The run cannot continue or be retried until you start one.`
      : undefined,
    links: [
      { text: runsTitle, link: { panel: runsTitle } },
      { text: typeText(run), link: runsLink(run) },
    ],
    revision: run.startedAt,
    actions: offersOf(run),
    facts: factsOf(run, now),
    sections: [
      error,
      stepsOf(run, isLatest, now),
      input !== undefined && { title: "Input", text: input },
      result !== undefined && { title: "Output", text: result },
      run.stream !== undefined && { title: "Stream", text: run.stream },
      stack,
    ].filter((section) => typeof section === "object"),
  };
}
