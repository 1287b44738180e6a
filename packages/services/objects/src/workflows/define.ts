import { type NoFaults, rebuildError, type Storable } from "@coterie/node-kit";
import { hooksKey, isInvalidInput, resumeMethod, type WorkflowHooks } from "../core/runtime.ts";
import type { ObjectDefinition } from "../definition.ts";
import { advance, isReplayed, park } from "./advance.ts";
import { isLimiter, limiterMethods, onLimiterAlarm } from "./limiter/limiter.ts";
import { after } from "./limits.ts";
import {
  cancel,
  create,
  type Driver,
  orphanedText,
  type RunControls,
  sharedMethods,
  start,
  starts,
} from "./methods.ts";
import { repairMethods } from "./run-retries/retry-methods.ts";
import { asRunMethod, asRunMethods } from "./search/run-index.ts";
import {
  type Address,
  addToStream,
  awaitsCancellation,
  endStream,
  type HistoryItem,
  hasEnded,
  type Outcome,
  type RunMethods,
  type RunObject,
  type Start,
  type StoredRun,
  stepAt,
  tellParent,
  ticketOf,
  type Written,
} from "./state.ts";
import { backOff } from "./steps/attempts.ts";
import { noteStopped } from "./steps/stopping.ts";
import type { AnyEvents, RunStatus, WorkflowFunction, WorkflowLike, WorkflowSettings } from "./types.ts";
import { type Workflow, workflowOf } from "./workflow.ts";

export type WorkflowDefinition<Input, Result, Events = AnyEvents> = ObjectDefinition<
  StoredRun,
  RunControls<Input, Events>,
  HistoryItem,
  RunStatus,
  Record<never, never>
> &
  WorkflowLike<Input, Result>;

/** Defines a workflow. Register it like a type of object: each run is an object, whose name is the id of the run. */
export function defineWorkflow<
  Input = undefined,
  Result = unknown,
  Check = NoFaults,
  Given = Input,
  Events = AnyEvents,
>(
  definition: WorkflowSettings<Input, Given> & {
    /** Only for TypeScript, which then checks `send` and `waitForEvent`: `types: {} as { events: { paid: number } }`. */
    readonly types?: { readonly events: Events };
    readonly run: WorkflowFunction<Input, Result, Events>;
  } & Storable<{ input: Input; result: Result }, Check, unknown>,
): WorkflowDefinition<NoInfer<Given>, Result, NoInfer<Events>> {
  const workflow = workflowOf(definition as never);
  const onAlarm = (object: RunObject): unknown =>
    isLimiter(object) ? onLimiterAlarm(object, workflow) : object.state.run && advance(object, workflow);
  const driver: Driver = {
    version: workflow.version,
    input: workflow.input,
    keepMs: workflow.keepMs,
    advance: (object, cancelNow) => advance(object, workflow, cancelNow),
    needsReplay: (object) => !isReplayed(object),
  };
  const hooks: WorkflowHooks = {
    starts,
    input: workflow.input,
    keepMs: workflow.keepMs,
    onAlarmLost: asRunMethod((object, lostAttempts: number) => {
      const { run } = object.state;
      if (run && !hasEnded(run))
        park(object, `Its node has failed during ${lostAttempts} attempts to run the workflow's function.`);
      return onAlarm(object);
    }) as WorkflowHooks["onAlarmLost"],
  };
  return {
    ...{ [hooksKey]: hooks },
    initial: { run: null },
    version: workflow.version,
    methods: {
      ...sharedMethods(driver),
      ...limiterMethods,
      ...asRunMethods({ ...repairMethods(workflow, driver), ...internalMethods(workflow, driver) }),
    } as never,
    onAlarm: asRunMethod(onAlarm),
  };
}

/** The methods that runs and tasks call. */
function internalMethods(workflow: Workflow, driver: Driver): RunMethods {
  return {
    [resumeMethod]: async (object) => void (object.state.run && (await advance(object, workflow))),
    async _startChild(object, parent: Address, given: Start) {
      if (!(await start(object, driver, given, parent)) || !given.hasSchema) return;
      const { turns, error } = object.state.run!;
      if (turns > 0 || !error || !isInvalidInput(error)) return;
      // This takes back the start, and the report that it has prepared.
      object.memory.clear();
      throw rebuildError(error);
    },
    async _cancelChild(object, parent?: Address) {
      // A cancellation can overtake the start. The child then exists as cancelled, tells its parent so, and the start does
      // nothing.
      const isNew = object.state.run === null;
      if (isNew) create(object, driver, {}, parent);
      const run = object.state.run!;
      // A retry of the parent changes its address.
      const age = parent && run.parent ? run.parent.step - parent.step : 0;
      if (age > 0) return;
      if (age < 0) run.parent = parent;
      if (age < 0 && (hasEnded(run) || run.cancellation)) {
        if (hasEnded(run)) tellParent(run, "report");
        return advance(object, workflow);
      }
      await cancel(object, driver, orphanedText, isNew);
    },
    async _report(object, address: Address, outcome: Outcome, taskId?: number | null, written?: Written) {
      const { run } = object.state;
      const step = stepAt(object, address);
      if (run?.key === address.runKey && noteStopped(object, address.step, outcome))
        return advance(object, workflow);
      if (step === undefined || step.report !== undefined) return;
      // A repeated report of a cancellation would fail the step after a retry.
      if (step.kind === "task" && step.stop === "cancelled" && step.until! <= object.now) return;
      // The caller of `cancel` has stopped this work, so the function must not see a failure.
      if (outcome.error && awaitsCancellation(run!, step)) step.stop ??= "asked";
      step.report = { item: object.items.add(outcome), at: object.now };
      if (typeof taskId === "number") step.taskId = taskId;
      if (written) endStream(object, step, written);
      // The result may be that of the attempt which has parked the run.
      if (step.kind === "step") object.state.run!.isParked = undefined;
      await advance(object, workflow);
    },
    /** Returns whether the run uses this slot. The limiter frees it otherwise. */
    async _grant(object, ticket: string) {
      const { run } = object.state;
      if (!run?.slot || hasEnded(run) || ticketOf(run, run.slot.number) !== ticket) return false;
      if (run.slot.status === "held") return true;
      run.slot.status = "held";
      await advance(object, workflow);
      return true;
    },
    /** Ignores a batch that is repeated, or whose attempt was replaced or overtaken by an earlier one. */
    _write(object, address: Address, attempt: number, batch: number, chunks: readonly unknown[]) {
      const step = stepAt(object, address);
      if (step?.attempts !== attempt || step.report || batch !== (step.batches ?? 0) + 1) return;
      step.batches = batch;
      addToStream(object, [{ step: step.name, stepNumber: step.number, chunks }]);
    },
    /** An attempt has waited for its turn, and now counts if it is lost. Returns whether it may run. */
    async _begin(object, address: Address, attempt: number, timeoutMs: number) {
      const step = stepAt(object, address);
      if (step?.attempts !== attempt || step.state !== "quarantined" || step.stop) return false;
      step.state = "running";
      step.until = after(object.now, timeoutMs);
      await advance(object, workflow);
      return true;
    },
    /** A node has aborted an attempt because the run had to move. That attempt does not count as lost. */
    async _interrupted(object, address: Address, attempt: number) {
      const step = stepAt(object, address);
      if (step === undefined) return;
      if (step.attempts === attempt && step.state !== "backing-off") backOff(step, object.now);
      else if (step.lostAttempts) step.lostAttempts = step.lostAttempts - 1 || undefined;
      object.state.run!.isParked = undefined;
      await advance(object, workflow);
    },
  };
}
