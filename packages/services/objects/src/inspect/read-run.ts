import { numberOf } from "../core/keys.ts";
import { decode } from "../core/values/json.ts";
import {
  type HistoryItem,
  hasEnded,
  inputItemOf,
  isTurn,
  type OpenStep,
  type Outcome,
  type RunState,
  type Turn,
} from "../workflows/state.ts";
import { describeStep } from "../workflows/steps/steps.ts";
import type { EndedStep, StepKind } from "../workflows/types.ts";
import { readStream } from "./read-stream.ts";
import { type FoundRecord, keysAt, type Reading, runRow } from "./reading.ts";
import { errorView, valueText } from "./texts.ts";
import type { DetailQuery, ObjectAddress, RunView, StepView } from "./views.ts";

const pageSteps = 100;
const pageItems = 200;
/** A step's start is known only from the turns before it. Of a larger history, only the last items follow. */
const historyBytesMax = 8 * 2 ** 20;
const tailItems = 10;
const valueMax = 20_000;
const stepValueMax = 2_000;

interface PastStep {
  readonly number: number;
  readonly name: string;
  readonly kind: StepKind;
  readonly startedAt: number | undefined;
  readonly end?: EndedStep;
  readonly value?: unknown;
  readonly open?: OpenStep;
}

/** The steps in the history, by their numbers. Steps that a retry has taken back are left out. */
async function readSteps(
  reading: Reading,
  address: ObjectAddress,
  { run, record }: FoundRecord,
): Promise<{ steps: Map<number, PastStep>; isPartial: boolean }> {
  const steps = new Map<number, PastStep>();
  const last = record.i[2];
  let [number, bytes, isPartial] = [0, 0, false];
  const add = ({ cause, at, started, firstNumber }: Turn): void => {
    if (cause.type === "end") {
      const { number, step: end, value } = cause;
      const { name, kind } = end;
      steps.set(number, { number, name, kind, startedAt: steps.get(number)?.startedAt, end, value });
    }
    number = firstNumber ?? number;
    for (const label of isPartial ? [] : started) {
      const name = label.slice(label.indexOf('"') + 1, label.lastIndexOf('"'));
      steps.set(number, { number, name, kind: label.split(" ", 1)[0] as StepKind, startedAt: at });
      number++;
    }
  };
  let next = run.inputItem + 1;
  for (const [before, skippedTo] of [...(run.skipped ?? []), [last + 1, last] as const]) {
    while (next < before) {
      const { entries } = await reading.range(keysAt(address).entries("i", next, before - 1), pageItems);
      for (const { value } of entries) {
        const item = decode(value) as HistoryItem;
        if (isTurn(item)) add(item);
        bytes += value.length;
      }
      next = entries.length === 0 ? before : numberOf(entries.at(-1)!.key) + 1;
      if (bytes > historyBytesMax && next <= last - tailItems)
        [next, isPartial] = [last - tailItems + 1, true];
    }
    next = Math.max(next, skippedTo + 1);
  }
  for (const open of run.open) {
    const { number, name, kind } = open;
    steps.set(number, { number, name, kind, startedAt: steps.get(number)?.startedAt, open });
  }
  return { steps, isPartial };
}

const isQueued = ({ slot }: RunState): boolean => slot !== undefined && slot.status !== "held";

function statusOf(run: RunState, { end, open }: PastStep): StepView["status"] {
  if (end) return end.status;
  if (open === undefined || open.stop) return "stopped";
  if (open.kind !== "step")
    return open.kind === "task" && open.state !== "sent" && isQueued(run) ? "queued" : "waiting";
  if (run.status === "blocked") return "waiting";
  if (open.state === "backing-off") return "retrying";
  return open.state === "running" ? "running" : "queued";
}

function stepView(prefix: string, run: RunState, step: PastStep): StepView {
  const { number, name, kind, startedAt, end, open } = step;
  const { attempts = 0, lostAttempts = 0, error, child } = end ?? (open && describeStep(run, open)) ?? {};
  return {
    ...{ number, name, kind, startedAt, attempts, lostAttempts },
    status: statusOf(run, step),
    endedAt: end?.endedAt,
    until: open?.until,
    error: errorView(error),
    result: valueText(step.value, stepValueMax),
    child: child && { prefix, type: child.type, name: child.id },
    taskId: end?.job?.id ?? open?.taskId,
  };
}

/** Undefined if there is no such run. Throws `ObjectVersionError`. */
export async function readRunView(reading: Reading, query: DetailQuery): Promise<RunView | undefined> {
  const { prefix, type, name, before } = query;
  const found = await reading.run(query);
  if (found === undefined) return undefined;
  const { run, record } = found;
  const { steps, isPartial } = await readSteps(reading, query, found);
  const sorted = [...steps.values()].sort((a, b) => a.number - b.number);
  const all = sorted.filter(({ number }) => before === undefined || number < before);
  const [earlier, page] = [all.slice(0, -pageSteps), all.slice(-pageSteps)];
  const notable = earlier.filter(
    ({ open, end }) => before === undefined && (open || end?.status === "failed"),
  );
  const input = await reading.get(keysAt(query).entry("i", inputItemOf(run)));
  const placement = await reading.placement(prefix);
  return {
    ...runRow(query, run),
    version: run.version,
    newestVersion: placement.newest(type),
    worker: placement.owner(type, name, Math.max(1, record.version))?.id,
    key: run.limitKey,
    input: input ? valueText((decode(input.value) as Outcome).value, valueMax) : undefined,
    result: valueText(run.result, valueMax),
    failure: errorView(run.error),
    steps: [...notable.slice(-pageSteps), ...page].map((step) => stepView(prefix, run, step)),
    stream: await readStream(reading, query, found),
    stepCount: steps.size,
    before: earlier.length > 0 ? page[0]!.number : undefined,
    isPartial,
    events: run.events.map((event) => event.name),
    isParked: run.isParked === true,
    isQueued: isQueued(run),
    isCancelling: run.cancellation !== undefined && !hasEnded(run),
    retries: run.retries ?? 0,
    continuations: run.continuations ?? 0,
  };
}
