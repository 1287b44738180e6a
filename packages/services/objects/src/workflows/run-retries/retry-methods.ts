// The methods that retry a run, and that pass a retry on between a run and its children and jobs.
import { chooseOptions, OptionError, type OptionTable } from "@coterie/options";
import { validateInput } from "@coterie/service-kit/internal";
import { runtimeOf } from "../../core/runtime.ts";
import { encode } from "../../core/values/json.ts";
import { WorkflowChangedError, WorkflowUsageError } from "../errors.ts";
import type { FailedWork, Verdict } from "../jobs/job-reports.ts";
import { checkName, infoOf, storable } from "../limits.ts";
import { type Driver, existing, start, storeInput } from "../methods.ts";
import { outcomeAt } from "../replay/history.ts";
import { mayBeRetried } from "../retention/retention.ts";
import {
  type Address,
  aliasOf,
  hasEnded,
  inputItemOf,
  type RunMethods,
  type RunObject,
  type Start,
  stepKeyOf,
  tellParent,
} from "../state.ts";
import type { ErrorInfo, RetryOptions } from "../types.ts";
import type { Workflow } from "../workflow.ts";
import { askAncestors } from "./ancestors.ts";
import { rewind, type StartOverError, type Target } from "./rewind.ts";

const retryTable: OptionTable<RetryOptions> = {
  from: {
    default: "",
    is: [
      (from) => typeof from === "string" || (Number.isSafeInteger(from) && (from as number) >= 0),
      "be the name or the number of a step",
    ],
  },
  version: { default: 1, min: 1, whole: true },
};

const deletedText = ({ name, type }: RunObject): string =>
  `The child "${name}" of ${type} has no record, as after its keepMs. A retry would start it over, and repeat its steps with new idempotency keys.`;

export function repairMethods(workflow: Workflow, driver: Driver): RunMethods {
  /** Returns the reason if the run cannot be retried without a decision. */
  const tryRewind = (object: RunObject, target: Target): Promise<boolean | StartOverError> =>
    rewind(object, workflow, target).catch((error: unknown) => {
      if (error instanceof WorkflowUsageError || error instanceof WorkflowChangedError) return error;
      throw error;
    });

  const continueRetried = (object: RunObject): Promise<void> => {
    const run = object.state.run!;
    if (run.parent) run.isRetriedAlone = true;
    tellParent(run, "retried");
    return driver.advance(object);
  };

  return {
    async retry(object, options: RetryOptions = {}) {
      chooseOptions("retry", options, retryTable);
      const { from, version } = options;
      if (typeof from === "string") checkName(from, "from");
      if (version !== undefined && !workflow.functions.has(version))
        throw new WorkflowUsageError(`${object.type} has no version ${version}.`);
      const run = existing(object);
      // A changed function shows only in a replay.
      if (run.status === "running" && driver.needsReplay(object)) await driver.advance(object);
      if (run.status !== "failed" && run.status !== "blocked") return false;
      await rewind(object, workflow, {
        from,
        version,
        ...(from === undefined && (await askAncestors(object))),
      });
      await continueRetried(object);
      return true;
    },

    /**
     * An operator retries a job of this run or of a descendant. Any ancestor may have undone the work. So a child only checks
     * that it could continue, and the retry begins at the top.
     */
    async _retryFor(object, runKey: string, needs: FailedWork, isTrial: boolean): Promise<Verdict> {
      const { run } = object.state;
      if (run?.key !== runKey) return { refusal: "was deleted. Start a new run." };
      const step = run.open.find((step) => stepKeyOf(run, step) === needs.key);
      if (step)
        return step.kind === "task" && step.state === "sent" && aliasOf(step) !== needs.alias
          ? "done"
          : "later";
      const { status, parent } = run;
      const outcome =
        status === "failed" && (await tryRewind(object, { needs, isTrial: isTrial || parent !== undefined }));
      if (outcome === false)
        return { refusal: `is ${status}, and has gone on without it. Retry that run, or start a new one.` };
      if (outcome !== true) return { refusal: `cannot continue. Retry that run. ${outcome.message}` };
      if (parent) return { parent };
      if (isTrial) return "done";
      await continueRetried(object);
      return "later";
    },

    /** The child of a step was retried. If the run has failed with that step, it waits for the child again. */
    async _childRetried(object, { runKey }: Address, childId: string) {
      const { run } = object.state;
      if (run?.key !== runKey || run.status !== "failed" || run.cancellation) return;
      const outcome = await tryRewind(object, { childId });
      if (outcome === true) return continueRetried(object);
      if (outcome)
        runtimeOf(object).warn(
          `Run "${object.name}" of ${object.type} does not continue with its retried child. Call its retry. ${outcome.message}`,
        );
    },

    /** Returns the reason if a retry of the parent would start this run or a descendant over. */
    async _checkRestart(object) {
      const { run } = object.state;
      if (run === null) return deletedText(object);
      const outcome = mayBeRetried(run) && (await tryRewind(object, { isForParent: true, isTrial: true }));
      return typeof outcome === "boolean" ? undefined : outcome.reason;
    },

    /** The parent was retried, and waits for this run at a new address. */
    async _restartChild(object, parent: Address, given: Start, mayRetry: boolean, isPlain?: boolean) {
      const { run } = object.state;
      if (run === null) {
        // The parent does not repeat a message after this error, and fails the step.
        if (isPlain)
          throw new OptionError(`${deletedText(object)} To do that, pass from to the retry of the top run.`);
        runtimeOf(object).warn(
          `The retry of run "${parent.id}" of ${parent.type} starts its child "${object.name}" of ${object.type} from the beginning, with new idempotency keys.`,
        );
        return void (await start(object, driver, given, parent));
      }
      if (run.parent !== undefined && run.parent.step >= parent.step) return;
      if (run.cancellation && !hasEnded(run))
        throw new WorkflowUsageError("The child is still being cancelled.");
      Object.assign(run, { parent, isRetriedAlone: undefined });
      if (hasEnded(run)) {
        // A cancellation that has overtaken the start has stored no input.
        if (run.turns === 0 && !run.continuations) storeInput(object, given.value);
        const retries = mayRetry && run.status !== "completed";
        const invalid = retries ? await takeInput(object, workflow, given.value) : undefined;
        const outcome =
          retries && !invalid && (await tryRewind(object, { isForParent: true, mayStartOver: !isPlain }));
        if (retries && !invalid && !outcome)
          runtimeOf(object).warn(
            `The child "${object.name}" of ${object.type} stays cancelled. To revive it, pass from to the retry of the top run.`,
          );
        const refusal = (error: StartOverError): Error =>
          error.reason
            ? new WorkflowUsageError(`${error.reason} To do that, pass from to the retry of the top run.`)
            : new WorkflowUsageError(
                `Call the retry of child "${object.name}" of ${object.type}. ${error.message}`,
              );
        if (outcome !== true) tellParent(run, "report", outcome ? infoOf(refusal(outcome)) : invalid);
      }
      await driver.advance(object);
    },
  };
}

/** After a fix, a parent may pass its child another input. Returns the error if the schema rejects it. */
async function takeInput(
  object: RunObject,
  { input: schema }: Workflow,
  given: unknown,
): Promise<ErrorInfo | undefined> {
  const run = object.state.run!;
  if (run.continuations) return;
  const name = `The input of ${object.type}`;
  // A schema may add other defaults each time, so the comparison uses the item before the schema's output.
  const before = await outcomeAt(object, { item: inputItemOf(run) - (run.isInputChecked ? 1 : 0) });
  if (encode([before.value], name) === encode([given], name)) return;
  const values = [given];
  try {
    if (schema) values.push(storable(await validateInput(schema, given, name), name));
  } catch (error) {
    return infoOf(error);
  }
  for (const value of values) run.newInputItem = object.items.add({ value });
  run.isInputChecked = schema ? true : undefined;
}
