import type { Body } from "../body.ts";
import { customIdOf, type Message, type Place, placeOf } from "../message.ts";
import type { State } from "../state.ts";
import type { Located } from "./archive.ts";
import type { Extras } from "./blocks.ts";
import { historyLimits, homeOf, isDeadLetter, type LifeState, type StoredAttempt } from "./life.ts";
import { attemptsIn } from "./recorder.ts";
import { emptyStream, readEvents, type StoredEvent } from "./streams.ts";

/** A message that is queued or has ended. Gateways send it to clients, so fields may only be added. */
export interface FoundLife extends Omit<Extras, "stream"> {
  readonly id: number;
  readonly queue: string;
  readonly state: LifeState;
  readonly body: Body;
  readonly result: Body;
  readonly key: string;
  readonly attempt: number;
  readonly attempts: readonly StoredAttempt[];
  /** Wall-clock times; 0: unknown. */
  readonly putAt: number;
  readonly endedAt: number;
  /** The log time at which a delayed message is due. */
  readonly dueAt?: number;
  readonly childrenLeft?: number;
  /** The log time from which the message counts as deleted. */
  readonly keptUntil: number;
}

/** A part of a stream. Gateways send it to clients. */
export interface FoundEvents {
  readonly queue: string;
  readonly events: readonly StoredEvent[];
  /** The number of all events so far. */
  readonly length: number;
  /** Only after a restore or a recovery, when lost events may have had the numbers of later ones. */
  readonly jumps?: (typeof emptyStream)["jumps"];
  readonly hasEnded: boolean;
  readonly keptUntil: number;
}

const never = Number.POSITIVE_INFINITY;

export const placeStates: Readonly<Record<Place, LifeState>> = {
  ready: "waiting",
  suspect: "waiting",
  behind: "waiting",
  parent: "waiting",
  delayed: "delayed",
  held: "held",
};

export function stateOf(message: Message): LifeState {
  return isDeadLetter(message) ? "failed" : placeStates[placeOf(message)];
}

function keptRecord({ history, time }: State, id: number): Located | undefined {
  const located = history.archive.locate(id);
  return located && located.keptUntil > time ? located : undefined;
}

export function findLife(state: State, id: number): FoundLife | null {
  const message = state.messages.get(id);
  if (message !== undefined) return queuedLife(state, message);
  const located = keptRecord(state, id);
  return located ? endedLife(located) : null;
}

export function queuedLife({ history }: State, message: Message): FoundLife {
  const { id, body, attempt, putAt, parent, error, life, death } = message;
  const { key, priority } = message.onward ?? message;
  const { blobs } = history.archive;
  const state = stateOf(message);
  const attempts = [...attemptsIn(blobs.contentOf(life?.attempts))];
  if (state === "held") {
    const worker = history.workerOf(message);
    attempts.push({ attempt, worker, startedAt: life?.startedAt ?? 0, endedAt: 0, outcome: "running" });
  }
  const progress = blobs.contentOf(life?.progress);
  const isDead = state === "failed";
  return {
    id,
    queue: homeOf(message),
    state,
    body,
    result: "" as Body,
    key,
    priority,
    parent: parent || (death?.parent ?? 0),
    attempt: isDead ? death!.attempts : attempt,
    attempts: attempts.slice(-historyLimits.attemptsMax),
    putAt,
    endedAt: isDead ? (life?.failedAt ?? 0) : 0,
    keptUntil: never,
    reason: isDead ? death!.reason : message.reason,
    error,
    ...(customIdOf(message) && { customId: customIdOf(message) }),
    ...(state === "delayed" && { dueAt: message.availableAt }),
    ...(message.children && { childrenLeft: message.children.left }),
    ...(life?.tags && { tags: life.tags }),
    ...(progress && { progress: new Uint8Array(progress) }),
  };
}

export function endedLife({ block, index, keptUntil }: Located): FoundLife {
  const { extras = {}, time: _, keepMs: __, worker, startedAt, ...ended } = block.recordOf(index);
  const { stream: _stream, attempts: earlier = [], ...rest } = extras;
  const { attempt, endedAt, state } = ended;
  const last: StoredAttempt[] =
    state === "done" ? [{ attempt, worker, startedAt, endedAt, outcome: "done" }] : [];
  const attempts = [...earlier, ...last].slice(-historyLimits.attemptsMax);
  return { ...ended, ...rest, queue: block.queue, attempts, keptUntil };
}

export function findEvents(state: State, id: number, from: number): FoundEvents | null {
  const message = state.messages.get(id);
  const located = message ? undefined : keptRecord(state, id);
  if (!message && !located) return null;
  const { stream = emptyStream } = (message ? message.life : located!.block.extrasOf(located!.index)) ?? {};
  const events = readEvents(state.history.archive.blobs, stream, from);
  return {
    queue: message ? homeOf(message) : located!.block.queue,
    events: events.map((event) => ({ ...event, value: new Uint8Array(event.value) })),
    length: stream.length,
    ...(state.jumpedTo > 0 && { jumps: stream.jumps ?? [] }),
    hasEnded: !message || isDeadLetter(message),
    keptUntil: located?.keptUntil ?? never,
  };
}

/** Whether the message has ended, or its stream has more than `length` events. */
export function hasNews(state: State, id: number, length: number): boolean {
  const message = state.messages.get(id);
  return message === undefined || isDeadLetter(message) || (message.life?.stream?.length ?? 0) > length;
}
