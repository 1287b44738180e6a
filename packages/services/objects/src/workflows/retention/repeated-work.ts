// A new run has new idempotency keys. So a start must not replace a failed run whose completed work it would repeat. Another input
// does not rule that out, because it may differ only in a timestamp.

import { deleteOldest, type Host } from "@coterie/node-kit";
import { ObjectKeys } from "../../core/keys.ts";
import { runtimeOf } from "../../core/runtime.ts";
import { decode } from "../../core/values/json.ts";
import type { Objects } from "../../definition.ts";
import { infoOf } from "../limits.ts";
import { readRun } from "../search/run-index.ts";
import { type HistoryItem, isTurn, type RunObject, type RunState } from "../state.ts";

type Child = { readonly type: string; readonly id: string };

const childrenMax = 100;
const warnedMax = 10_000;
/** The keys of runs. They are not stored, so that a refused start needs no room. */
const warned: WeakMap<Host, Set<string>> = new WeakMap();

/** Also true if the records that would tell are deleted. */
export async function repeatsWork({ objects, type, name: id }: RunObject): Promise<boolean> {
  const family: Child[] = [{ type, id }];
  try {
    for (const member of family) {
      const found = await readRun(objects, member.type, member.id, {});
      if (!found || family.length > childrenMax + 1) return true;
      if (await hasWorked(found.run, itemsOf(objects, member, found.run), family)) return true;
    }
    return false;
  } catch (error) {
    if (infoOf(error).code === "COTERIE_ACCESS_DENIED") return true;
    throw error;
  }
}

export function warnOfRefusal(object: RunObject): void {
  const { host } = object.objects;
  const { key } = object.state.run!;
  const keys = warned.get(host) ?? new Set<string>();
  if (keys.has(key)) return;
  warned.set(host, keys.add(key));
  if (keys.size > warnedMax) deleteOldest(keys);
  runtimeOf(object).warn(
    `start does not replace the failed run "${object.name}" of ${object.type}, because a new run could repeat its completed work. Call its retry to continue it. If a start should repeat all steps, including completed ones, give the workflow keepMs.`,
  );
}

/** Includes the turns that a retry has taken back, because their work was done. */
export async function* itemsOf(
  { store, prefix }: Objects,
  { type, id }: Child,
  { inputItem }: RunState,
): AsyncGenerator<HistoryItem> {
  const keys = new ObjectKeys(prefix, type, id);
  for (let from = keys.entry("i", inputItem + 1); ;) {
    const { entries, rest } = await store.range({ prefix: `${keys.record}i`, from }, { limit: 50 });
    for (const { value } of entries) yield decode(value) as HistoryItem;
    if (rest === null) return;
    from = `${entries.at(-1)!.key}\0`;
  }
}

/** Adds the run's failed children to `family`, because they may have completed steps. */
async function hasWorked(
  run: RunState,
  items: AsyncIterable<HistoryItem>,
  family: Child[],
): Promise<boolean> {
  if (run.continuations || run.unseen?.length) return true;
  const reports = new Set(run.left?.steps.map(({ report }) => report?.item));
  let [number, openChildren, lastChildren] = [run.inputItem, 0, 0];
  for await (const item of items) {
    if (reports.has(++number) && (isTurn(item) || !item.error)) return true;
    if (!isTurn(item)) continue;
    // The steps of the last turn have never begun.
    openChildren += lastChildren;
    lastChildren = item.started.filter((label) => label.startsWith("child ")).length;
    if (item.cause.type !== "end") continue;
    const { kind, status, child } = item.cause.step;
    if (status === "completed" && kind !== "sleep" && kind !== "event") return true;
    if (kind === "child") openChildren--;
    if (child) family.push(child);
  }
  // The history does not tell how far an interrupted child has come.
  return openChildren > 0;
}
