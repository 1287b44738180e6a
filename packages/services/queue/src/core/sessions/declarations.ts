// Since version 11, a session declares the definitions of its workers, and a queue follows the latest one that still runs.
import { pagesOf, type Steps } from "../collections.ts";
import type { Result } from "../commands.ts";
import { applyKeyLimits } from "../delivery/dispatch.ts";
import { limits } from "../limits.ts";
import type { Queue } from "../queue.ts";
import type { Session } from "../session.ts";
import {
  type Change,
  changedValues,
  isSame,
  resolve,
  returningOverrides,
  runningDefinitions,
} from "../settings/origins.ts";
import type { Declared, QueueSettings } from "../settings/settings.ts";
import type { State } from "../state.ts";

export interface Declare {
  readonly type: "declare";
  readonly version: 11;
  readonly session: number;
  readonly queue: string;
  /** Those of all the session's workers for this queue, the latest last. */
  readonly definitions: readonly Declared[];
}

export const definitionsMax = 16;

/** How long a worker may take to restart next to others, without losing its protective options. */
const restartMs = 60_000;

export function declare(state: State, { session: id, queue, definitions }: Declare, index: number): Result {
  const session = state.sessions.get(id);
  if (session === undefined) return { refused: "session" };
  session.declarations ??= new Map();
  const { declarations } = session;
  if (isSame(declarations.get(queue)?.definitions, definitions)) return { values: [] };
  if (declarations.delete(queue)) onWithdrawn(state, queue);
  if (definitions.length === 0) return { values: [] };
  if (declarations.size >= limits.queuesMax)
    return { refused: "full", what: "queues", limit: limits.queuesMax };
  declarations.set(queue, { definitions, index });
  state.toReview.add(queue);
  return { values: [] };
}

export function onWithdrawn(state: State, name: string): void {
  const queue = state.queues.get(name);
  if (queue) queue.reviewAt = state.time + restartMs;
  state.toReview.add(name);
}

/** Only a running worker's definition can take effect, so its renewals serve as the timer. */
export function onRenewed(state: State, { declarations }: Session): void {
  for (const name of declarations?.keys() ?? []) {
    const reviewAt = state.queues.get(name)?.reviewAt;
    if (reviewAt && reviewAt <= state.time) state.toReview.add(name);
  }
}

/** A queue without running workers keeps its settings. */
export function* reviewSettings(state: State): Steps {
  for (const name of state.toReview) {
    const queue = state.queues.get(name);
    if (queue === undefined || queue.settings.forwards !== undefined) continue;
    const [declared] = runningDefinitions(state, queue);
    if (declared) yield* changeSettings(state, queue, { declared });
    else queue.reviewAt = 0;
  }
  state.toReview.clear();
}

export function* changeSettings(state: State, queue: Queue, change: Change): Steps {
  const resolved = resolve(state, queue, change);
  const { values, declared, overrides } = resolved;
  for (const option of returningOverrides(queue, resolved))
    state.returnedOverrides.push({ queue: queue.name, option });
  const before = queue.settings;
  const settings = { ...before, ...changedValues(queue, resolved), ...(declared && { declared }) };
  if (!queue.ages && Number.isFinite(settings.ageingMs)) settings.ageingSince = state.time;
  if (values.bytesMax === limits.queueBytesMax) settings.isBytesMaxChosen = true;
  else if ("bytesMax" in values) delete settings.isBytesMaxChosen;
  // With any value, the keys take turns. But only a value counts the held messages that have shared their key.
  for (const name of ["keyConcurrencyMax", "keyRateMax"] as const)
    if (
      name in values &&
      values[name] === undefined &&
      ![...queue.places.held.keys()].some(({ isAside }) => isAside)
    )
      delete settings[name];
  queue.overrides = overrides;
  const [latest = declared] = runningDefinitions(state, queue);
  if (isSame(latest, declared)) queue.reviewAt = 0;
  else if (change.declared && queue.reviewAt <= state.time) queue.reviewAt = state.time + restartMs;
  state.changeQueue(queue, settings);
  yield* queue.sortLine();
  if (settings.keyConcurrencyMax !== before.keyConcurrencyMax) yield* applyKeyLimits(state, queue);
  const isSameRate =
    settings.keyRateMax === before.keyRateMax && settings.keyRateWindowMs === before.keyRateWindowMs;
  if (Number.isFinite(before.keyRateMax) && !isSameRate) yield* endKeyDelays(state, queue, before);
}

/** Ends the delays that an earlier rate for keys has caused. The next delivery checks the new rate. */
function* endKeyDelays(state: State, { places, keyLimits }: Queue, before: QueueSettings): Steps {
  for (const page of pagesOf(places.delayed))
    for (const { id, key, dueWall, availableAt } of page) {
      if (key !== "" && dueWall === 0 && availableAt === keyLimits.opensAt(key, before))
        state.update(state.messages.get(id)!, state.after(0));
      state.collections.makeRoom();
      yield;
    }
}
