// A run that continues as a new one drops its history. It keeps its key and goes on numbering its steps, so their keys stay unique.
import { encode } from "../core/values/json.ts";
import { outcomeAt } from "./replay/history.ts";
import { keyOf, type RunObject } from "./state.ts";

/** One call copies events until it has this many bytes. */
const copiedBytesMax = 32_768;
const keyBytesMax = 700;

/** Lets the function begin again with this input. The run must have no open steps. */
export function renew(object: RunObject, input: unknown, nextNumber: number): void {
  const run = object.state.run!;
  run.inputItem = object.items.add({ value: input });
  run.digest = keyOf(run.digest, run.inputItem);
  run.continuations = (run.continuations ?? 0) + 1;
  Object.assign(run, {
    turns: 0,
    nextNumber,
    continuedAt: object.now,
    skipped: undefined,
    redone: undefined,
    unseen: undefined,
  });
}

/**
 * Deletes the items before the input. Only the first items can be deleted, so the oldest events that the run has not taken move
 * to the end first. Returns the bytes that this has added.
 */
export async function dropOldItems(object: RunObject): Promise<number> {
  const run = object.state.run!;
  let bytes = 0;
  for (const event of run.events.toSorted((a, b) => a.item - b.item)) {
    if (bytes >= copiedBytesMax || event.item > run.inputItem) break;
    const outcome = await outcomeAt(object, event);
    run.events[run.events.indexOf(event)] = { ...event, item: object.items.add(outcome) };
    bytes += Buffer.byteLength(encode(outcome, "An event")) + keyBytesMax;
  }
  object.items.delete({ before: Math.min(run.inputItem, ...run.events.map(({ item }) => item)) });
  return bytes;
}
