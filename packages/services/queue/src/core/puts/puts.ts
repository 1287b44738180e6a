import { type Body, bodyOf } from "../body.ts";
import { bytesMaxOf, replyReserveOf } from "../capacity/quota.ts";
import { fitsOwnReserve, fitsQueueReserve, fitsSharedReserve, usesReserve } from "../capacity/reserve.ts";
import type { Steps } from "../collections.ts";
import type { CommandOf, Put, Refusal, Result } from "../commands.ts";
import { tagBytesOf } from "../history/life.ts";
import { idBytes } from "../ids/remembered-ids.ts";
import { limits } from "../limits.ts";
import { type Message, sizeOf, usual } from "../message.ts";
import type { Queue } from "../queue.ts";
import { mayMove, moveMessage } from "../retries/moves.ts";
import { withoutRepeated } from "../settings/settings.ts";
import type { State } from "../state.ts";
import { addReplacement, supersede } from "./replacements.ts";

/** Puts all messages or none. Returns their numbers. If an id was used before, returns the number of the earlier message. */
export function put(state: State, queue: Queue, command: CommandOf<"put">): Result {
  const { messages, at } = command;
  return (
    refusalOf(state, [[queue, messages]], usesReserve(command)) ?? {
      values: messages.map((put) => add(state, queue, put, at, fieldsOf(put, command))),
    }
  );
}

/** The fields that a message gets from a command of version 3. */
export function fieldsOf({ id = "", isAside }: Put, command: object): Partial<Message> | undefined {
  return "version" in command ? { putId: id, isAside: isAside === true } : undefined;
}

/** Puts a copy into each subscribed queue. If one of these queues is full, puts no copies. Returns the copies' numbers. */
export function publish(state: State, command: CommandOf<"publish">): Result {
  const { message, at } = command;
  const queues = state.queuesFor(message.subject);
  return (
    refusalOf(
      state,
      queues.map((queue) => [queue, [message]]),
      usesReserve(command),
    ) ?? { values: queues.map((queue) => add(state, queue, message, at, fieldsOf(message, command))) }
  );
}

/** Checks that there is room in each queue for its messages. */
export function refusalOf(
  state: State,
  puts: Iterable<readonly [Queue, readonly Put[]]>,
  isRunningWork: boolean,
): Refusal | undefined {
  let sum = 0;
  let areReplies = true;
  /** A queue whose own reserve is too small. */
  let crowded: string | undefined;
  for (const [queue, messages] of puts) {
    let bytes = 0;
    for (const { id, body, replace, attemptsMax, tags, keyPriority } of messages) {
      // Other clusters would not learn of these options.
      if ((replace || attemptsMax || tags || keyPriority) && queue.settings.forwards !== undefined)
        return { refused: "elsewhere", queue: queue.name };
      if (!replace && queue.numberOf(id) !== undefined) continue;
      const freed = replace && id !== undefined ? freedBytes(state, queue, id) : 0;
      bytes += Math.max(0, body.length + limits.messageBytes + tagBytesOf(tags) - freed);
      if (id !== undefined && freed === 0 && state.quota !== undefined) sum += idBytes(id);
    }
    const limit = bytesMaxOf(state, queue);
    if (bytes > 0 && queue.bytes + bytes > limit && !(isRunningWork && fitsQueueReserve(state, queue, bytes)))
      return { refused: "full", what: "queue", limit, queue: queue.name };
    areReplies &&= state.forReplies.has(queue);
    if (isRunningWork && bytes > 0 && !fitsOwnReserve(state, queue, bytes)) crowded = queue.name;
    sum += bytes;
  }
  const isFull = sum > 0 && state.usedBytes + sum > state.bytesMax;
  if (!isFull || (areReplies && replyBytes(state) + sum <= replyReserveOf(state))) return undefined;
  const refusal = { refused: "full", what: "group", limit: state.bytesMax } as const;
  if (!isRunningWork || state.reserveStart === undefined) return refusal;
  return crowded === undefined || fitsSharedReserve(state, sum) ? undefined : { ...refusal, queue: crowded };
}

/** Since version 10, a replacement can use the room of the waiting message. */
function freedBytes(state: State, queue: Queue, id: string): number {
  const holder = state.isVersion10 ? state.messages.get(queue.holderOf(id) ?? 0) : undefined;
  return holder?.session === 0 ? sizeOf(holder) : 0;
}

function replyBytes({ forReplies }: State): number {
  let sum = 0;
  for (const { bytes } of forReplies) sum += bytes;
  return sum;
}

/** Copying an object that has all fields is much faster than adding them. */
const blank: Message = { id: 0, queue: "", body: "" as Body, ...usual };

/** Adds a message to a queue. Returns its number. */
export function add(state: State, queue: Queue, put: Put, putAt = 0, fields?: Partial<Message>): number {
  const { body, priority, key, delayMs, ttlMs, id, subject = "" } = put;
  // Two messages of one command may have the same id.
  const known = queue.numberOf(id);
  if (known !== undefined && !put.replace) return known;
  const supersedes = state.isVersion10 && put.replace && id !== undefined;
  const replaced = supersedes ? supersede(state, queue, id) : toReplace(state, queue, known);
  const number = replaced?.id ?? ++state.lastId;
  if (id !== undefined) queue.remember(id, number, put.rememberMs, fields?.shape);
  if (replaced === undefined) queue.totals.put++;
  const lifeMs = ttlMs ?? queue.settings.ttlMs;
  const message = {
    ...blank,
    id: number,
    queue: queue.name,
    body: bodyOf(body),
    priority: priority ?? 0,
    key: key ?? "",
    keyPriority: put.keyPriority ?? 0,
    yieldsKey: state.isVersion10 && put.isAside === true && !(state.isVersion11 && put.keepsTurn),
    expiresAt: lifeMs === Number.POSITIVE_INFINITY ? 0 : state.time + lifeMs,
    ...state.until(delayMs ? state.time + delayMs : 0),
    dueWall: state.after(delayMs ?? 0).dueWall,
    dueOrder: state.dueOrderOf(put),
    // A consumer may still send the ending of an earlier attempt.
    attempt: replaced?.attempt ?? 0,
    attemptsMax: put.attemptsMax ?? 0,
    subject,
    ...state.history.onPut(queue, put, putAt, replaced),
    ...fields,
  };
  if (supersedes) addReplacement(state, queue, put, replaced, message);
  else state.add(replaced, message);
  return number;
}

/** Before version 10: returns the message if a put may take its place. Otherwise, the message leaves its id to the new one. */
function toReplace(state: State, queue: Queue, number: number | undefined): Message | undefined {
  const message = number === undefined ? undefined : state.messages.get(number);
  if (message?.queue !== queue.name) return undefined;
  if (message.session === 0 && message.children === null) return message;
  state.change(message, { ...message, putId: "" });
  return undefined;
}

export function openQueue(
  state: State,
  { queue: name, settings, defaults }: CommandOf<"open-queue">,
): Result {
  const queue = state.queues.get(name);
  if (queue !== undefined) {
    const { forwards = defaults.forwards } = queue.settings;
    // A queue with messages or consumers cannot change between a local queue and a queue of another cluster.
    const isUsed = queue.bytes > 0 || queue.consumers > 0;
    if (forwards !== queue.settings.forwards && isUsed) return { refused: "in-use" };
    state.changeQueue(queue, {
      ...queue.settings,
      ...(state.isVersion10 ? withoutRepeated(settings, queue.settings) : settings),
      ...(forwards !== undefined && { forwards }),
      ...(!queue.ages && Number.isFinite(settings.ageingMs) && { ageingSince: state.time }),
    });
  } else if (state.queues.size >= limits.queuesMax)
    return { refused: "full", what: "queues", limit: limits.queuesMax };
  else state.queue(name, { ...defaults, ...settings });
  return { values: [] };
}

/** Removes a queue without messages and consumers. Purging a queue takes separate commands, so that no command takes long. */
export function removeQueue(state: State, queue: Queue): Result {
  if (queue.bytes > 0 || queue.consumers > 0) return { refused: "in-use" };
  state.removeQueue(queue);
  return { values: [] };
}

/** Deletes waiting messages, up to the limit for one command. Returns their number. */
export function* purge(state: State, queue: Queue, version = 0): Steps<Result> {
  return { values: [yield* forWaiting(state, queue, version, (message) => state.delete(message))] };
}

/** Moves waiting messages, up to the limit for one command. Each message keeps its number, and so its position in the order. */
export function* move(state: State, queue: Queue, to: Queue, version = 0, after?: number): Steps<Result> {
  if (state.isVersion10 && after !== undefined && queue !== to)
    return yield* movePage(state, queue, to, after);
  // Version 0 works on records that it has read before, so it must change no parents.
  const moveOne = (message: Message): void =>
    moveMessage(state, version === 0 ? { ...message, death: null } : message, to.name);
  const isWanted = (message: Message): boolean => mayMove(message, to.name);
  return { values: [queue === to ? 0 : yield* forWaiting(state, queue, version, moveOne, isWanted)] };
}

/** Messages that must stay count towards the limit too, and the next command does not read them again. */
function* movePage(state: State, queue: Queue, to: Queue, after: number): Steps<Result> {
  const page: number[] = [];
  for (const id of queue.numbers.keys(after + 1)) if (page.push(id) === limits.stepMax) break;
  let count = 0;
  for (const id of page) {
    state.collections.makeRoom();
    const message = state.messages.get(id)!;
    // A parent moves with its child.
    if (message.queue === queue.name && message.session === 0 && mayMove(message, to.name)) {
      moveMessage(state, message, to.name);
      count++;
    }
    yield;
  }
  return { values: [count, page.length === limits.stepMax ? page.at(-1)! : 0] };
}

/**
 * Removing a message replaces the record of the next message with its key. Version 0 of the commands uses the old record, so the
 * new one stays in its index. Returns the number of messages.
 */
function* forWaiting(
  state: State,
  queue: Queue,
  version: number,
  remove: (message: Message) => void,
  isWanted?: (message: Message) => boolean,
): Steps<number> {
  const { messages, collections } = state;
  if (version === 0) {
    const records = queue.waiting(limits.stepMax);
    for (const message of records) {
      if (messages.get(message.id)?.isBehind !== message.isBehind) collections.keepStale(message.id);
      remove(message);
      yield;
    }
    return records.length;
  }
  const ids = yield* queue.waitingIds(limits.stepMax, isWanted);
  for (const id of ids) {
    collections.makeRoom();
    const message = messages.get(id)!;
    // A parent moves with its child.
    if (!state.isVersion7 || message.queue === queue.name) remove(message);
    yield;
  }
  return ids.length;
}
