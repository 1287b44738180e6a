// An ancestor may have undone what a child's retry would continue. The child reads its ancestors from the store, so they need no worker.
import type { Item, Objects } from "../../definition.ts";
import { infoOf } from "../limits.ts";
import { itemsOf } from "../retention/repeated-work.ts";
import { readRun } from "../search/run-index.ts";
import {
  type Address,
  hasEnded,
  isTurn,
  type RunObject,
  type RunState,
  stepKeyOf,
  type Turn,
} from "../state.ts";
import { cutAt, isCancelledByCaller, namesOf, readPast, type Target } from "./rewind.ts";

export async function askAncestors(
  object: RunObject,
): Promise<Pick<Target, "objection" | "isAncestorCancelled">> {
  const { objects, name } = object;
  const own = object.state.run!;
  let [id, below, isAncestorCancelled] = [name, own, false];
  // The retry only lets this run get or finish its cancellation.
  if (own.cancellation?.hasRefused || (own.status === "blocked" && own.cancellation?.isDelivered === false))
    return { isAncestorCancelled: true };
  while (below.parent) {
    const { parent } = below;
    const who = `"${parent.id}" of ${parent.type}`;
    const found = await readRun(objects, parent.type, parent.id, {}).catch((error: unknown) => {
      if (infoOf(error).code !== "COTERIE_ACCESS_DENIED") throw error;
    });
    if (found?.run.key !== parent.runKey)
      return {
        objection: `The ancestor ${who} was deleted or cannot be read, and may have undone earlier steps.`,
      };
    const { run } = found;
    const step = run.open.find((step) => stepKeyOf(run, step) === id);
    const deed = step ? undefined : await deedSince(objects, parent, run, id);
    const { status } = run;
    const advice = status === "failed" || status === "blocked" ? "Retry that run." : `That run is ${status}.`;
    if (deed)
      return { objection: `The ancestor ${who} has ${deed}, which may have undone earlier steps. ${advice}` };
    // A report that is on its way cannot be taken back. It leaves the outbox only after the parent has stored it.
    const mayReact = step ? step.report || step.stop || isReporting(below) : !hasEnded(run);
    if (mayReact)
      return {
        objection: `The ancestor ${who} may still react to the failure, and undo earlier steps. Try again once that run has ended.`,
      };
    isAncestorCancelled ||= own.cancellation !== undefined && isCancelledByCaller(run);
    [id, below] = [parent.id, run];
  }
  return { isAncestorCancelled };
}

const isReporting = ({ outbox }: RunState): boolean => outbox.some(({ kind }) => kind === "report");

/** What the run has done since it has stopped waiting for its child. */
async function deedSince(
  objects: Objects,
  at: Address,
  run: RunState,
  id: string,
): Promise<string | undefined> {
  const past = await readPast(run, storedTurns(objects, at, run));
  const child = past.work.find((step) => step.isChild && stepKeyOf(run, step) === id);
  if (!child) return "gone on without its child";
  const cancel = past.turns.findIndex(({ type }, turn) => type === "cancel" && turn > child.started);
  const isLeft = run.left?.steps.some(({ number }) => number === child.number);
  // The history does not tell when the function has aborted the child's signal.
  const ended = child.end?.ended ?? (cancel >= 0 ? cancel : isLeft ? past.last : child.started + 1);
  const since = Math.min(ended, cutAt(past, past.failed));
  // Cleanup that follows the failure of a sibling waits for the child, so it is older than the child's end.
  // The history cannot tell such cleanup from a fallback, so each failure counts.
  const failures = new Set(past.work.map(({ end }) => end?.status === "failed" && end.ended));
  const work = past.work.filter(
    ({ started, end }) =>
      started > child.started &&
      (started >= since || (failures.has(started) && (end?.ended ?? since) >= since)),
  );
  return work.length > 0 ? `started ${namesOf(work)} since` : undefined;
}

async function* storedTurns(objects: Objects, at: Address, run: RunState): AsyncGenerator<Item<Turn>> {
  let [number, left] = [run.inputItem, run.turns];
  for await (const value of itemsOf(objects, at, run)) {
    number++;
    const isSkipped = run.skipped?.some(([first, last]) => first <= number && number <= last);
    if (isTurn(value) && !isSkipped && left-- > 0) yield { number, value };
  }
}
