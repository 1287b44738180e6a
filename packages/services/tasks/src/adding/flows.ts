import type { Random } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { ChildOutcome, ErrorInfo, Flow } from "@coterie/queue";
import { keepsTurn } from "@coterie/queue/internal";
import { drawKey, keyOption, type OwningRun, ownerOption, traceOption } from "@coterie/service-kit/internal";
import { checkInput, type DefinedTask, hasInputSchema, type NewTask } from "../definition.ts";
import { knownOptions } from "../known-options.ts";
import type { TaskMessage } from "../stored-tasks.ts";

/** The ids of a job and its children, in the order in which they were given. */
export interface AddedTask {
  readonly id: number;
  readonly children: readonly AddedTask[];
}

/** How a child has ended. */
export interface ChildResult {
  readonly id: number;
  readonly status: "completed" | "failed" | "cancelled" | "expired";
  /** Reading it throws `NonRetryableError` if it could not be kept, unless the parent has `onChildFailure: "continue"`. */
  readonly output: unknown;
  /** The child's last error, `deleted`, `cancelled` or `expired`. If the child has completed: why its output could not be sent. */
  readonly error: string | undefined;
  /** What the handler of a failed child has thrown, with its stack and causes. */
  readonly cause?: ErrorInfo;
}

const tasksMax = 10_000;
const depthMax = 1_000;

/** The messages of some jobs. */
export interface Converted {
  readonly flows: Flow[];
  readonly names: Set<string>;
  /** The schemas that check asynchronously. */
  readonly checks: Promise<unknown>[];
  /** The messages of the application, which get a trace context. */
  readonly traced: { readonly name: string; readonly body: object }[];
}

/** Converts jobs to messages. `random` draws their idempotency keys. Throws `OptionError` and `InvalidInputError`. */
export function flowsOf(tasks: readonly NewTask[], isTraced: boolean, random?: Random): Converted {
  const traced: Converted["traced"] = [];
  const checks: Promise<unknown>[] = [];
  const names = new Set<string>();
  let count = 0;
  const convert = (list: readonly NewTask[], depth: number, run?: OwningRun): Flow[] => {
    if (!Array.isArray(list)) throw new OptionError(`Jobs must be given as a list, not ${String(list)}.`);
    count += list.length;
    if (count > tasksMax || (depth > depthMax && list.length > 0))
      throw new OptionError(`One call takes at most ${tasksMax} jobs, in at most ${depthMax} levels.`);
    return Array.from(list, (task: NewTask & Partial<DefinedTask>) => {
      if (typeof task?.name !== "string")
        throw new OptionError(
          'Each job must have a name: { name: "resize", input }. For a definition, write resize.with(input).',
        );
      const known = knownOptions("A job of a batch or flow", task);
      const { name, definition, input, children = [], onChildFailure = "fail", keyOrder, ...options } = known;
      if (onChildFailure !== "fail" && onChildFailure !== "continue")
        throw new OptionError(`onChildFailure must be "fail" or "continue", not ${String(onChildFailure)}.`);
      names.add(name);
      const check = definition && checkInput(definition, input);
      // A later job may throw before the caller waits for this check.
      check?.catch(() => {});
      if (check) checks.push(check);
      const idempotencyKey = keyOption(task) ?? (random && drawKey(random));
      const body: TaskMessage<unknown> =
        onChildFailure === "fail" ? { input, idempotencyKey } : { input, idempotencyKey, onChildFailure };
      if (!hasInputSchema(definition)) Object.assign(body, { raw: true });
      if (run) Object.assign(body, { run });
      if (isTraced && traceOption(task) !== false) traced.push({ name, body });
      return {
        ...options,
        keep: options.keep ?? true,
        ...orderOf(keyOrder),
        queue: name,
        body,
        children: convert(children, depth + 1, ownerOption(task)?.run),
      };
    });
  };
  return { flows: convert(tasks, 1), names, checks, traced };
}

const defaultOrder = { keyOrder: "due", [keepsTurn]: true } as const;

/** By default, a job joins the others of its key when it is due, and then keeps its turn. */
export function orderOf(keyOrder: Flow["keyOrder"]): Pick<Flow, "keyOrder"> {
  return keyOrder === undefined ? defaultOrder : { keyOrder };
}

/** `ids` has each parent before its children. */
export function addedTasksOf(flows: readonly Flow[], ids: Iterator<number>): AddedTask[] {
  return flows.map(({ children = [] }) => ({ id: ids.next().value, children: addedTasksOf(children, ids) }));
}

function statusOf(reason: string | undefined): "failed" | "cancelled" | "expired" {
  if (reason === "deleted" || reason === "cancelled") return "cancelled";
  return reason === "expired" ? "expired" : "failed";
}

export function childResultOf({ id, isDone, result, reason, cause }: ChildOutcome): ChildResult {
  const status = isDone ? "completed" : cause ? "failed" : statusOf(reason);
  return { id, status, output: result, error: reason, ...(cause && { cause }) };
}
