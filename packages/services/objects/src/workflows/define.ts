import { chooseOptions, type NoFaults, OptionError, type Storable } from "@coterie/host";
import { hooksKey, type WorkflowHooks } from "../core/runtime.ts";
import type { ObjectDefinition } from "../definition.ts";
import { advance, isReplayed, park, type Workflow } from "./advance.ts";
import { backOff } from "./attempts.ts";
import { after, workflowTable } from "./limits.ts";
import {
  cancel,
  create,
  type Driver,
  sharedMethods,
  start,
  starts,
  type WorkflowMethods,
} from "./methods.ts";
import {
  type Address,
  type HistoryItem,
  hasEnded,
  type OpenStep,
  type Outcome,
  type RunObject,
  type StoredRun,
} from "./state.ts";
import type { RunFunction, RunStatus, WorkflowOptions } from "./types.ts";

export type WorkflowDefinition<Input, Result> = ObjectDefinition<
  StoredRun,
  WorkflowMethods<Input, Result>,
  HistoryItem,
  RunStatus,
  Record<never, never>
>;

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
  const driver: Driver = {
    version: workflow.version,
    advance: (object, cancelNow) => advance(object, workflow, cancelNow),
    needsReplay: (object) => !isReplayed(object),
  };
  const hooks: WorkflowHooks = {
    starts,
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
    methods: { ...sharedMethods(driver), ...internalMethods(workflow, driver) } as never,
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

/** The methods that runs and tasks call. */
function internalMethods(
  workflow: Workflow,
  driver: Driver,
): Record<string, (object: RunObject, ...args: never[]) => unknown> {
  return {
    _resume: async (object) => void (object.state.run && (await advance(object, workflow))),
    _startChild: async (object, parent: Address, { value }: Outcome) =>
      void (await start(object, driver, value, parent)),
    async _cancelChild(object, parent?: Address) {
      // A cancellation can overtake the start. The child then exists as cancelled, tells its parent so, and the start does
      // nothing. Earlier releases do not name the parent.
      const isNew = object.state.run === null;
      if (isNew) create(object, driver, undefined, parent);
      await cancel(object, driver, "The parent no longer waits for this run.", isNew);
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
