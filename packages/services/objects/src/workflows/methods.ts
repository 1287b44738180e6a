// The methods of a run that also work without the workflow's code.

import { chooseOptions, OptionError } from "@coterie/options";
import { drawKey, type StandardSchema, traceIdIn, validateInput } from "@coterie/service-kit/internal";
import { hooksKey, limiterName, runtimeOf, startAccepted, type WorkflowHooks } from "../core/runtime.ts";
import { type ObjectType, typeOf } from "../core/types.ts";
import { encode } from "../core/values/json.ts";
import type { AnyDefinition } from "../definition.ts";
import { WorkflowNotFoundError, WorkflowUsageError } from "./errors.ts";
import { checkName, eventsMax, labelsOf, shortened, startTable, storable } from "./limits.ts";
import { outcomeAt } from "./replay/history.ts";
import { repeatsWork, warnOfRefusal } from "./retention/repeated-work.ts";
import { idFreeAt } from "./retention/retention.ts";
import { asRunMethod, asRunMethods } from "./search/run-index.ts";
import {
  type Address,
  hasEnded,
  isTurn,
  keyOf,
  type RunMethods,
  type RunObject,
  type RunState,
  type Start,
} from "./state.ts";
import { describeStep } from "./steps/steps.ts";
import type {
  AnyEvents,
  InputArguments,
  RetryOptions,
  RunRecord,
  RunSummary,
  StartOptions,
} from "./types.ts";
import { endWithoutCode, expireWithoutCode } from "./without-worker/without-code.ts";

/** The methods of a run's object. */
export type WorkflowMethods<Input> = {
  /** Starts the run, and returns true. Returns false, and does nothing, if the id is taken. */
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
};

type EventArguments<Events> = unknown extends Events
  ? [name: string, value?: unknown]
  : {
      [Name in keyof Events]-?: undefined extends Events[Name]
        ? [name: Name, value?: Events[Name]]
        : [name: Name, value: Events[Name]];
    }[keyof Events];

/** All methods of a run's object. */
export type RunControls<Input, Events = AnyEvents> = Omit<WorkflowMethods<Input>, "start" | "send"> & {
  /** Stores an event until the run waits for it. Returns false if the run has ended. */
  send(object: RunObject, ...args: EventArguments<Events>): Promise<boolean>;
  /** Starts the run, and returns true. Returns false, and does nothing, if the id is taken. */
  start(object: RunObject, ...args: InputArguments<Input, StartOptions>): Promise<boolean>;
  /** Continues a failed or blocked run from its failed step, or from the step `from`. Returns false for any other run. */
  retry(object: RunObject, options?: RetryOptions): Promise<boolean>;
};

/** What continues a run after a method has changed it. */
export interface Driver {
  readonly version: number;
  readonly input: StandardSchema | null;
  readonly keepMs: number | undefined;
  advance(object: RunObject, cancelNow?: string): Promise<void>;
  needsReplay(object: RunObject): boolean;
}

export const starts: readonly string[] = ["start", "_startChild", startAccepted];

export const orphanedText = "The parent no longer waits for this run.";

const inspectedStepsMax = 50;

/** A workflow without code. It stores each change, and sets the alarm, so that a worker continues the run. */
export function standInType(type: string, known?: ObjectType): ObjectType {
  const hooks: WorkflowHooks = { starts, onAlarmLost() {} };
  const driver: Driver = {
    version: known?.version ?? 1,
    input: known?.workflow?.input ?? null,
    keepMs: known?.workflow?.keepMs,
    advance: async (object, cancelNow) =>
      cancelNow === undefined ? object.setAlarm({ afterMs: 0 }) : endWithoutCode(object, cancelNow),
    needsReplay: () => false,
  };
  // The parent's worker repeats this call, and deals with a child that has not started or was retried.
  const _cancelChild = async (object: RunObject, parent: Address): Promise<void> => {
    if (object.state.run?.parent?.step === parent.step) await cancel(object, driver, orphanedText, false);
  };
  const methods = { ...sharedMethods(driver), ...asRunMethods({ _cancelChild }) };
  const definition: AnyDefinition = {
    ...{ [hooksKey]: hooks },
    initial: { run: null },
    methods: methods as never,
    onAlarm: asRunMethod(expireWithoutCode) as never,
  };
  // Version 0 in a record lets any worker take the run, and store its own version.
  return { ...typeOf(type, definition), version: 0 };
}

/** `runsOf` calls `_summary` and `inspect`. */
export function sharedMethods(driver: Driver): RunMethods {
  return {
    ...asRunMethods({
      ...publicMethods(driver),
      [startAccepted]: (object, value: unknown, options: StartOptions = {}) =>
        start(object, driver, {
          value,
          ...labelsOf(chooseOptions("start", options, startTable)),
          isAccepted: true,
        }),
    }),
    _summary: ({ name, state: { run } }, withResult: boolean) =>
      run && { ...summaryOf(name, run), result: withResult ? run.result : undefined },
  };
}

/** What the method `inspect` returns. */
export type Inspection = Omit<RunRecord, "output"> & { readonly result: unknown };

function publicMethods(driver: Driver): Omit<RunControls<unknown>, "retry"> & {
  inspect(object: RunObject, options?: { readonly before?: number | undefined }): Promise<Inspection | null>;
} {
  return {
    async start(object, given, options = {}) {
      const labels = labelsOf(chooseOptions("start", options, startTable));
      if (object.name === limiterName) throw new OptionError("This id is reserved. Choose another one.");
      const { input } = driver;
      const value = input ? await validateInput(input, given, `The input of ${object.type}`) : given;
      return start(object, driver, { value, ...labels, isChecked: input !== null });
    },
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
      await driver.advance(object);
      return true;
    },
    async cancel(object, reason = "The run was cancelled.", options = {}) {
      if (typeof reason !== "string") throw new OptionError("The reason of a cancellation must be a string.");
      const { force } = chooseOptions("cancel", options, { force: { default: false } });
      return cancel(object, driver, shortened(reason, 500), force);
    },
    async resume(object) {
      const run = existing(object);
      if (!run.isParked) return false;
      run.isParked = undefined;
      for (const step of run.open) step.lostAttempts = undefined;
      await driver.advance(object);
      return true;
    },
    async inspect(object, { before } = {}) {
      const { run } = object.state;
      if (run === null) return null;
      // A replay shows whether this node's code matches the history.
      if (!hasEnded(run) && driver.needsReplay(object)) {
        const { alarm } = object;
        const wasBlocked = run.status === "blocked";
        await driver.advance(object);
        if (wasBlocked && run.status === "blocked" && alarm !== null) object.setAlarm({ at: alarm });
      }
      const page = await object.items.page({
        after: run.inputItem,
        before,
        limit: inspectedStepsMax,
        newestFirst: true,
      });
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
        isQueued: (run.slot && run.slot.status !== "held") || undefined,
        retries: run.retries,
        continuations: run.continuations,
      };
    },
  };
}

export function create(
  object: RunObject,
  { version }: Driver,
  { value: input, tags, key: limitKey, isChecked, isAccepted }: Start,
  parent?: Address,
): void {
  const { name, now: startedAt, objects } = object;
  // If a restored parent starts its child again, the child's steps get the same keys as before.
  const key = parent ? keyOf(parent.runKey, parent.step, name) : drawKey(objects.host.random);
  const inputItem = object.items.add({ value: storable(input, "The input of the run") });
  const { trace } = runtimeOf(object);
  object.state.run = {
    key,
    version,
    startedAt,
    parent,
    tags,
    limitKey,
    isInputChecked: isChecked || undefined,
    isInputAccepted: isAccepted,
    streamAfter: object.sequence || undefined,
    inputItem,
    status: "running",
    turns: 0,
    digest: key,
    open: [],
    events: [],
    outbox: [],
    ...(trace && { trace }),
  };
}

/** Replaces the input of a run that has no history. */
export function storeInput(object: RunObject, value: unknown): void {
  Object.assign(object.state.run!, {
    inputItem: object.items.add({ value }),
    skipped: undefined,
    isInputChecked: undefined,
  });
}

export async function start(
  object: RunObject,
  driver: Driver,
  given: Start,
  parent?: Address,
): Promise<boolean> {
  const { run: old } = object.state;
  const isFree = old
    ? !parent && (await givesWay(object, driver, given))
    : object.now >= runtimeOf(object).takenUntil;
  if (!isFree) return false;
  create(object, driver, given, parent);
  const run = object.state.run!;
  // A run that has not begun passes on the events that it has accepted, and the readers of its stream.
  if (old?.status === "blocked") Object.assign(run, { key: old.key, events: old.events });
  else if (old) object.items.delete({ before: run.inputItem });
  await driver.advance(object);
  return true;
}

/** Whether this start replaces the existing run. */
async function givesWay(object: RunObject, driver: Driver, given: Start): Promise<boolean> {
  const { value, isChecked } = given;
  const run = object.state.run!;
  if (run.outbox.length > 0 || run.hook) return false;
  if (run.status === "failed") {
    if (object.now < idFreeAt(run, driver.keepMs)) return false;
    if ((driver.keepMs ?? run.keepMs) !== undefined || !(await repeatsWork(object))) return true;
    warnOfRefusal(object);
    return false;
  }
  if (!isChecked || run.parent || run.cancellation || !isBlockedOnInput(run)) return false;
  const refused = await outcomeAt(object, { item: run.inputItem });
  if (encode([refused.value], "The input") === encode([value], "The input")) return false;
  // This may be the worker for which the run has waited.
  await driver.advance(object);
  return isBlockedOnInput(run);
}

const isBlockedOnInput = (run: RunState): boolean =>
  run.status === "blocked" &&
  run.turns === 0 &&
  !!run.isInputAccepted &&
  !run.isInputChecked &&
  !run.isParked;

export async function cancel(
  object: RunObject,
  driver: Driver,
  reason: string,
  force: boolean,
): Promise<boolean> {
  const run = existing(object);
  if (hasEnded(run) || (run.cancellation !== undefined && !force)) return false;
  run.cancellation ??= { reason, isDelivered: false };
  run.isParked = undefined;
  await driver.advance(object, force ? reason : undefined);
  return true;
}

export function existing({ type, name, state }: RunObject): RunState {
  if (state.run === null) throw notFound(type, name);
  return state.run;
}

export function notFound(type: string, id: string): WorkflowNotFoundError {
  return new WorkflowNotFoundError(
    `${type} has no run "${id}". It was not started, or was deleted after keepMs or in a full store.`,
  );
}

export function summaryOf(id: string, run: RunState): RunSummary {
  const { status, version, startedAt, endedAt, error, tags, limitKey: key } = run;
  return {
    id,
    status,
    version,
    startedAt,
    ...(endedAt !== undefined && { endedAt }),
    ...(error && { error }),
    ...(tags && { tags }),
    ...(key && { key }),
    ...traceIdIn(run.trace),
  };
}
