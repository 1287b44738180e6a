import { chooseOptions, type NoFaults, OptionError, type Storable } from "@coterie/host";
import { hooksKey, type WorkflowHooks } from "../core/runtime.ts";
import type { ObjectDefinition } from "../definition.ts";
import { advance, isReplayed, park, type Workflow } from "./advance.ts";
import { backOff } from "./attempts.ts";
import { WorkflowNotFoundError, WorkflowUsageError } from "./errors.ts";
import { after, checkName, eventsMax, shortened, storable, workflowTable } from "./limits.ts";
import {
  type Address,
  type HistoryItem,
  hasEnded,
  isTurn,
  keyOf,
  type OpenStep,
  type Outcome,
  type RunObject,
  type RunState,
  type StoredRun,
} from "./state.ts";
import { describeStep } from "./steps.ts";
import type { RunFunction, RunInfo, RunStatus, RunSummary, WorkflowOptions } from "./types.ts";

/** The methods of a run's object. */
export type WorkflowMethods<Input, Result> = {
  /** Starts the run, and returns true. Returns false, and does nothing, if a run with this id exists. */
  start(
    object: RunObject,
    ...input: undefined extends Input ? [input?: Input] : [input: Input]
  ): Promise<boolean>;
  /** Stores an event until the run waits for it. Returns false if the run has ended. */
  send(object: RunObject, name: string, value?: unknown): Promise<boolean>;
  /** Returns false if the run has ended or is cancelled already. With `force`, the run ends at once, without compensation. */
  cancel(object: RunObject, reason?: string, options?: { readonly force?: boolean }): Promise<boolean>;
  /** Lets a run that is parked after too many lost attempts try again. Returns false if it is not parked. */
  resume(object: RunObject): Promise<boolean>;
  /** Returns null if there is no run with this id. */
  inspect(
    object: RunObject,
    options?: { readonly before?: number | undefined },
  ): Promise<RunInfo<Result> | null>;
};

export type WorkflowDefinition<Input, Result> = ObjectDefinition<
  StoredRun,
  WorkflowMethods<Input, Result>,
  HistoryItem,
  RunStatus,
  Record<never, never>
>;

const inspectedStepsMax = 50;

/** Defines a workflow. Register it like a type of object: each run is an object, whose name is the id of the run. */
export function defineWorkflow<Input = undefined, Result = unknown, Check = NoFaults>(
  definition: WorkflowOptions & { readonly run: RunFunction<Input, Result> } & Storable<
      { input: Input; result: Result },
      Check,
      unknown
    >,
): WorkflowDefinition<Input, Result> {
  const workflow = workflowOf(definition);
  const onAlarm = (object: RunObject): unknown => object.state.run && advance(object, workflow);
  const hooks: WorkflowHooks = {
    starts: ["start", "_startChild"],
    onAlarmLost(object: RunObject, lostAttempts) {
      const { run } = object.state;
      if (run && !hasEnded(run))
        park(object, `Its node has failed during ${lostAttempts} attempts to run the workflow's function.`);
      return onAlarm(object);
    },
  };
  return {
    ...{ [hooksKey]: hooks },
    initial: { run: null },
    version: workflow.version,
    methods: { ...publicMethods(workflow), ...internalMethods(workflow) } as never,
    onAlarm,
  };
}

function workflowOf(definition: WorkflowOptions & { readonly run: RunFunction<never, unknown> }): Workflow {
  if (typeof definition?.run !== "function")
    throw new OptionError("defineWorkflow needs a function: defineWorkflow({ async run(run, input) {} }).");
  const { run, ...given } = definition;
  const { earlier, ...options } = chooseOptions("defineWorkflow", given, workflowTable);
  const functions = new Map([[options.version, run]]);
  for (const [version, old] of Object.entries(earlier)) {
    if (!/^[1-9]\d*$/.test(version) || Number(version) >= options.version || typeof old !== "function")
      throw new OptionError(
        `earlier must map versions below ${options.version} to functions; "${version}" does not.`,
      );
    functions.set(Number(version), old);
  }
  return { ...options, functions };
}

function publicMethods(workflow: Workflow): WorkflowMethods<unknown, unknown> {
  return {
    start: (object, input) => start(object, workflow, input),
    async send(object, name, value) {
      checkName(name, "The name of an event");
      const run = existing(object);
      if (hasEnded(run)) return false;
      const item = object.items.add({ value: storable(value, `The value of event "${name}"`) });
      const isAwaited =
        run.status === "running" && run.open.some((step) => step.kind === "event" && step.name === name);
      if (run.events.length >= eventsMax && !isAwaited)
        throw new WorkflowUsageError(
          `The run has not taken its last ${eventsMax} events. Send "${name}" again later.`,
        );
      run.events.push({ name, item, at: object.now });
      await advance(object, workflow);
      return true;
    },
    async cancel(object, reason = "The run was cancelled.", options = {}) {
      if (typeof reason !== "string") throw new OptionError("The reason of a cancellation must be a string.");
      const { force } = chooseOptions("cancel", options, { force: { default: false } });
      return cancel(object, workflow, shortened(reason, 500), force);
    },
    async resume(object) {
      const run = existing(object);
      if (!run.isParked) return false;
      run.isParked = undefined;
      for (const step of run.open) step.lostAttempts = undefined;
      await advance(object, workflow);
      return true;
    },
    async inspect(object, { before } = {}) {
      const { run } = object.state;
      if (run === null) return null;
      // A replay shows whether this node's code matches the history.
      if (!hasEnded(run) && !isReplayed(object)) {
        const { alarm } = object;
        const wasBlocked = run.status === "blocked";
        await advance(object, workflow);
        if (wasBlocked && run.status === "blocked" && alarm !== null) object.setAlarm({ at: alarm });
      }
      const page = await object.items.page({ before, limit: inspectedStepsMax, newestFirst: true });
      const first = page.at(-1)?.number ?? 0;
      return {
        ...summaryOf(object.name, run),
        result: run.result,
        steps: page
          .toReversed()
          .flatMap(({ value }) => (isTurn(value) && value.cause.type === "end" ? value.cause.step : [])),
        before: first > run.inputItem + 1 ? first : undefined,
        waitingFor: run.open
          .slice(0, inspectedStepsMax)
          .map((step) => ({ ...describeStep(run, step), until: step.until })),
        events: run.events.map(({ name }) => name),
      };
    },
  };
}

/** The methods that runs, tasks, `resultOf` and `listRuns` call. */
function internalMethods(
  workflow: Workflow,
): Record<string, (object: RunObject, ...args: never[]) => unknown> {
  return {
    _resume: async (object) => void (object.state.run && (await advance(object, workflow))),
    _summary: ({ name, state: { run } }, withResult: boolean) =>
      run && { ...summaryOf(name, run), result: withResult ? run.result : undefined },
    _startChild: async (object, parent: Address, { value }: Outcome) =>
      void (await start(object, workflow, value, parent)),
    async _cancelChild(object, parent?: Address) {
      // A cancellation can overtake the start. The child then exists as cancelled, tells its parent so, and the start does
      // nothing. Earlier releases do not name the parent.
      const isNew = object.state.run === null;
      if (isNew) create(object, workflow, undefined, parent);
      await cancel(object, workflow, "The parent no longer waits for this run.", isNew);
    },
    async _report(object, address: Address, outcome: Outcome) {
      const { run } = object.state;
      if (run?.key === address.runKey && run.stopping?.some(({ number }) => number === address.step)) {
        run.stopping = run.stopping.filter(({ number }) => number !== address.step);
        return advance(object, workflow);
      }
      const step = stepAt(object, address);
      if (step === undefined || step.report !== undefined) return;
      step.report = { item: object.items.add(outcome), at: object.now };
      // The result may be that of the attempt which has parked the run.
      if (step.kind === "step") object.state.run!.isParked = undefined;
      await advance(object, workflow);
    },
    /** An attempt has waited for its turn, and now counts if it is lost. Returns whether it may run. */
    async _begin(object, address: Address, attempt: number, timeoutMs: number) {
      const step = stepAt(object, address);
      if (step?.attempts !== attempt || !step.isQueued || step.isStopping) return false;
      Object.assign(step, { isQueued: undefined, until: after(object.now, timeoutMs) });
      await advance(object, workflow);
      return true;
    },
    /** A node has aborted an attempt because the run had to move. That attempt does not count as lost. */
    async _interrupted(object, address: Address, attempt: number) {
      const step = stepAt(object, address);
      if (step === undefined) return;
      if (step.attempts === attempt && !step.isBackingOff) backOff(step, object.now);
      else if (step.lostAttempts) step.lostAttempts = step.lostAttempts - 1 || undefined;
      object.state.run!.isParked = undefined;
      await advance(object, workflow);
    },
  };
}

function stepAt({ state: { run } }: RunObject, { runKey, step }: Address): OpenStep | undefined {
  return run?.key === runKey ? run.open.find(({ number }) => number === step) : undefined;
}

function create(object: RunObject, { version }: Workflow, input: unknown, parent?: Address): void {
  const { type, name, now: startedAt, objects } = object;
  const key = keyOf(objects.prefix, type, name, startedAt);
  const inputItem = object.items.add({ value: storable(input, "The input of the run") });
  object.state.run = {
    key,
    version,
    startedAt,
    parent,
    inputItem,
    status: "running",
    turns: 0,
    digest: key,
    open: [],
    events: [],
    outbox: [],
  };
}

async function start(
  object: RunObject,
  workflow: Workflow,
  input: unknown,
  parent?: Address,
): Promise<boolean> {
  if (object.state.run !== null) return false;
  create(object, workflow, input, parent);
  await advance(object, workflow);
  return true;
}

async function cancel(
  object: RunObject,
  workflow: Workflow,
  reason: string,
  force: boolean,
): Promise<boolean> {
  const run = existing(object);
  if (hasEnded(run) || (run.cancellation !== undefined && !force)) return false;
  run.cancellation ??= { reason, isDelivered: false };
  run.isParked = undefined;
  await advance(object, workflow, force ? reason : undefined);
  return true;
}

function existing({ type, name, state }: RunObject): RunState {
  if (state.run === null) throw notFound(type, name);
  return state.run;
}

export function notFound(type: string, id: string): WorkflowNotFoundError {
  return new WorkflowNotFoundError(
    `${type} has no run "${id}". It was not started, or was deleted after keepMs.`,
  );
}

function summaryOf(id: string, { status, version, startedAt, endedAt, error }: RunState): RunSummary {
  return { id, status, version, startedAt, endedAt, error };
}
