// Reads the history of a run, and prepares its function for a replay.
import type { Item } from "../../definition.ts";
import { WorkflowChangedError } from "../errors.ts";
import { type Arrival, inputItemOf, isTurn, type Outcome, type RunObject, type Turn } from "../state.ts";
import type { Workflow } from "../workflow.ts";
import { Execution } from "./execution.ts";

const pageItems = 200;

/** The turns of the history, without those that a retry has taken back. */
export async function* turnsOf({ items, state }: RunObject): AsyncGenerator<Item<Turn>> {
  const { inputItem, skipped = [], turns } = state.run!;
  let [after, left] = [inputItem, turns];
  for (const [before, last] of [...skipped, [items.last + 1, 0] as const]) {
    while (left > 0 && after + 1 < before) {
      const page = await items.page({ after, before, limit: pageItems });
      for (const { number, value } of page) if (isTurn(value) && left-- > 0) yield { number, value };
      after = page.at(-1)!.number;
    }
    after = last;
  }
}

/** After a retry, an outcome may be part of a turn that was taken back. */
export async function outcomeAt({ items }: RunObject, { item }: Pick<Arrival, "item">): Promise<Outcome> {
  const stored = (await items.get(item))!;
  if (!isTurn(stored)) return stored;
  return { value: stored.cause.type === "end" ? stored.cause.value : undefined };
}

/** Returns the run's function before its first turn. Throws `WorkflowChangedError` if this node lacks the version. */
export async function executionOf(
  object: RunObject,
  { functions, stepsMax, version: newest }: Workflow,
  version: number,
): Promise<Execution> {
  const { type, name: id, objects, state } = object;
  const run = functions.get(version);
  if (run === undefined)
    throw new WorkflowChangedError(
      `The run has started with version ${version}, which is not registered. ${version > newest ? "Start a node with that version." : 'Add its function to the option "earlier".'}`,
    );
  const { value: input } = await outcomeAt(object, { item: inputItemOf(state.run!) });
  const { host, definitions } = objects;
  const warn = (text: string): void => host.warn(`In run "${id}" of ${type}, ${text}`);
  return new Execution({ id, run, input, stepsMax, definitions, clock: host.clock, warn });
}
