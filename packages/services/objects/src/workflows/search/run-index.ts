// The index of runs. A run has one entry, and one more for each tag. Its own commits write them.
import type { Wait } from "@coterie/ports";
import { keysOf, ObjectKeys, padded, reserveKey, runsPrefix, typePrefix } from "../../core/keys.ts";
import { timeMax } from "../../core/limits.ts";
import { runtimeOf } from "../../core/runtime.ts";
import { decodeRecord, type ObjectRecord } from "../../core/storage/record.ts";
import { decode } from "../../core/values/json.ts";
import type { Objects } from "../../definition.ts";
import type { OpenStep, RunMethods, RunObject, RunState, StoredRun } from "../state.ts";
import { readSteps, withStoredSteps } from "../stored-steps.ts";
import type { RunStatus } from "../types.ts";

type Stored = Pick<Objects, "store" | "prefix">;
type Indexed = Pick<RunState, "status" | "startedAt" | "tags" | "open">;

export const statuses: readonly RunStatus[] = ["blocked", "running", "completed", "failed", "cancelled"];

/** The prefix of the entries with one status and tag. The empty tag has all runs. */
export const listOf = (prefix: string, type: string, status: RunStatus | "stuck", tag: string): string =>
  `${runsPrefix(prefix)}${type}/${status}/${tag}\0`;

/** The end of an entry's key. The newest run is first. */
export const placeOf = (startedAt: number, id: string): string => `${padded(timeMax - startedAt)}${id}`;
export const startAt = (place: string): number => timeMax - Number(place.slice(0, padded(0).length));
export const idAt = (place: string): string => place.slice(padded(0).length);

const stuckStepOf = (run: Indexed | null | undefined): OpenStep | undefined =>
  run?.status === "running" ? run.open.find(({ stuck }) => stuck) : undefined;

export function entriesOf(
  prefix: string,
  type: string,
  id: string,
  run: Indexed | null | undefined,
): string[] {
  if (!run) return [];
  const lists = ["", ...(run.tags ?? [])].map((tag) => listOf(prefix, type, run.status, tag));
  if (stuckStepOf(run)) lists.push(listOf(prefix, type, "stuck", ""));
  return lists.map((list) => list + placeOf(run.startedAt, id));
}

/** Gives a method the states of the run's steps, and lets it commit them and the changes of the index. */
export function asRunMethod<Args extends unknown[]>(
  method: (object: RunObject, ...args: Args) => unknown,
): (object: RunObject, ...args: Args) => Promise<unknown> {
  return async (object, ...args) => {
    const { type, name, objects } = object;
    const old = readSteps(object.state.run);
    const stuck = stuckStepOf(old);
    const before = old && { ...old, open: stuck ? [{ ...stuck }] : [] };
    const result = await method(object, ...args);
    const { run } = object.state;
    if (run) object.state.run = withStoredSteps(run);
    // A stored start may have no entries.
    const hasBegun = before?.turns === 0 && run !== null && run.turns > 0 && !run.continuations;
    const isSame = before?.status === run?.status && before?.startedAt === run?.startedAt;
    if (isSame && !hasBegun && !stuck === !stuckStepOf(run)) return result;
    const { keys } = runtimeOf(object);
    for (const key of entriesOf(objects.prefix, type, name, before)) keys.write(key, null);
    for (const key of entriesOf(objects.prefix, type, name, run)) keys.write(key, "");
    return result;
  };
}

export const asRunMethods = (methods: RunMethods): RunMethods =>
  Object.fromEntries(Object.entries(methods).map(([name, method]) => [name, asRunMethod(method)]));

/** Exists while the index has all runs of the type. */
export const markKey = (prefix: string, type: string): string => `${runsPrefix(prefix)}${type}/mark`;

/**
 * The mark holds the revision of the key `reserve`, or 0 without that key. In a store whose `reserve` is newer than the mark, runs
 * were written without their index afterwards. Nothing writes that key any longer.
 */
export async function readMark(
  { store, prefix }: Stored,
  type: string,
  wait: Wait,
): Promise<{ readonly isValid: boolean; readonly current: string }> {
  const [mark, reserve] = await Promise.all([
    store.get(markKey(prefix, type), wait),
    store.get(reserveKey(prefix), wait),
  ]);
  const current = String(reserve?.revision ?? 0);
  return { isValid: mark?.value === current, current };
}

export interface ReadRun {
  readonly id: string;
  readonly run: RunState;
  readonly record: ObjectRecord;
}

export const runIn = ({ state }: ObjectRecord): RunState | null | undefined =>
  state === null ? null : readSteps((decode(state) as StoredRun | null)?.run);

function parse(id: string, text: string): ReadRun | undefined {
  const record = decodeRecord(text);
  const run = runIn(record);
  return run ? { id, run, record } : undefined;
}

/** Reads a run from the store, without waking it. */
export async function readRun(
  { store, prefix }: Stored,
  type: string,
  id: string,
  wait: Wait,
): Promise<ReadRun | undefined> {
  const entry = await store.get(new ObjectKeys(prefix, type, id).record, wait);
  return entry ? parse(id, entry.value) : undefined;
}

/** Reads all runs of a type from the store, in pages. */
export async function* scanRuns(
  { store, prefix }: Stored,
  type: string,
  wait: Wait,
): AsyncGenerator<ReadRun[]> {
  const all = typePrefix(prefix, type);
  for (let from = all; ;) {
    const { entries, rest } = await store.range({ prefix: all, from }, { ...wait, limit: 200 });
    yield entries.flatMap(
      ({ key, value }) => (key.endsWith("\0") && parse(keysOf(prefix, key).name, value)) || [],
    );
    if (rest === null) return;
    from = keysOf(prefix, entries.at(-1)!.key).end;
  }
}
