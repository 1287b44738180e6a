import { sortedPage } from "@coterie/state-machine";
import { shownSettings } from "./capacity/quota.ts";
import { inMemory } from "./collections.ts";
import type { BasicCounts } from "./commands.ts";
import { limits } from "./limits.ts";
import { type Message, type Place, placeOf } from "./message.ts";
import { newPlaces, type Queue } from "./queue.ts";
import { type Origins, originsOf } from "./settings/origins.ts";
import type { QueueSettings } from "./settings/settings.ts";
import type { State } from "./state.ts";

/** `delayed`: waits for its delay or for a retry. `blocked`: waits for an earlier message with the same key or id, or for its children. */
export type MessageState = "ready" | "delayed" | "blocked" | "held";

export const states: Readonly<Record<Place, MessageState>> = {
  held: "held",
  suspect: "ready",
  ready: "ready",
  delayed: "delayed",
  behind: "blocked",
  parent: "blocked",
};

/** The order in which the places are listed. */
export const places = Object.keys(states) as Place[];

/** The position of a message in a list. The position stays valid when the message has left. */
export interface Cursor extends Pick<Message, "id" | "priority" | "key"> {
  readonly place: Place;
}

/** Queries of operators. Like `Operation`, they are not part of the public type `Query`. */
export type Inspection =
  | { readonly type: "describe"; readonly queue: string }
  | { readonly type: "origins"; readonly queue: string }
  | { readonly type: "list-queues"; readonly after: string; readonly limit: number; readonly search: string }
  | { readonly type: "inspect"; readonly id: number }
  | {
      readonly type: "list-messages";
      readonly queue: string;
      /** Undefined: all messages, by id. */
      readonly wanted: readonly MessageState[] | undefined;
      readonly key?: string | undefined;
      readonly after: Cursor | undefined;
      readonly limit: number;
    };

export interface Description {
  readonly name: string;
  readonly settings: QueueSettings;
  readonly counts: BasicCounts & { readonly delayed: number; readonly isPaused: boolean };
  /** `putAt` of the message with the lowest id; 0 if there is none. */
  readonly oldestPutAt: number;
}

export interface Inspected {
  readonly message: Message;
  /** The node that holds the message. */
  readonly heldBy: string | undefined;
}

/** The answer to each query; null if the queue or message does not exist. */
export interface Findings {
  readonly origins: Origins | null;
  describe: Description | null;
  "list-queues": { readonly queues: readonly Description[]; readonly next: string | undefined };
  inspect: Inspected | null;
  "list-messages": { readonly messages: readonly Inspected[]; readonly next: Cursor | undefined } | null;
}

export function isInspection(query: { readonly type: string }): query is Inspection {
  return ["describe", "origins", "list-queues", "inspect", "list-messages"].includes(query.type);
}

export function inspect(state: State, query: Inspection): Findings[keyof Findings] {
  if (query.type === "list-queues") return listQueues(state, query);
  if (query.type === "inspect") {
    const message = state.messages.get(query.id);
    return message === undefined ? null : inspected(state, message);
  }
  const queue = state.queues.get(query.queue);
  if (queue === undefined) return null;
  if (query.type === "describe") return describe(state, queue);
  if (query.type === "origins") return originsOf(state, queue);
  const { wanted, key, after, limit } = query;
  const hasKey = (message: Message): boolean => key === undefined || (message.onward ?? message).key === key;
  if (wanted === undefined) return pageOf(state, byId(state, queue, after, key), limit, hasKey);
  return pageOf(state, inStates(state, placesFor(state, queue, key), wanted, after), limit, hasKey);
}

export function listQueues(
  state: State,
  { after, limit, search }: Extract<Inspection, { readonly type: "list-queues" }>,
  isShown: (name: string) => boolean = () => true,
): Findings["list-queues"] {
  const isListed = (name: string): boolean => name > after && name.includes(search) && isShown(name);
  const { keys, next } = sortedPage(state.queues.keys(), limit, isListed);
  return { queues: keys.map((name) => describe(state, state.queues.get(name)!)), next };
}

export function countsOf({ places, consumers, bytes, totals }: Queue): BasicCounts {
  return {
    ready: places.ready.size + places.suspect.size,
    waiting: places.delayed.size + places.behind.size + places.parent.size,
    held: places.held.size,
    consumers,
    bytes,
    ...totals,
  };
}

function describe(state: State, queue: Queue): Description {
  const { name, isPaused } = queue;
  const [oldest] = byId(state, queue, undefined);
  const counts = { ...countsOf(queue), delayed: queue.places.delayed.size, isPaused };
  return { name, settings: shownSettings(state, queue), counts, oldestPutAt: oldest?.putAt ?? 0 };
}

function inspected(state: State, message: Message): Inspected {
  const availableAt = message.session === 0 ? state.timers.endOf(message) : message.availableAt;
  return { message: { ...message, availableAt }, heldBy: state.sessions.get(message.session)?.client };
}

function* byId(state: State, queue: Queue, after: Cursor | undefined, key = ""): Iterable<Message> {
  const from = after && after.id + 1;
  for (const id of key === "" ? queue.numbers.keys(from) : idsWithKey(queue, key, from)) {
    const message = state.messages.get(id);
    // Version 0 of `move` can leave the ids of messages that have left the queue.
    if (message?.queue === queue.name) yield message;
  }
}

function* idsWithKey(queue: Queue, key: string, from = 0): Iterable<number> {
  for (const keyed of queue.keyed.keys({ key, id: from })) {
    if (keyed.key !== key) return;
    yield keyed.id;
  }
}

/** Bodies from the disk take memory for as long as they are sorted. */
const sortedBytesMax = 16 * 2 ** 20;

/** If few messages have the key, sorts them into places of their own. */
function placesFor(state: State, queue: Queue, key = ""): Queue["places"] {
  if (key === "") return queue.places;
  const own = newPlaces(inMemory, queue.name);
  let [count, bytes] = [0, 0];
  for (const message of byId(state, queue, undefined, key)) {
    bytes += message.body.length;
    if (++count > limits.stepMax || bytes > sortedBytesMax) return queue.places;
    own[placeOf(message)].set(message, undefined);
  }
  return own;
}

function* inStates(
  { isVersion10 }: State,
  trees: Queue["places"],
  wanted: readonly MessageState[],
  after: Cursor | undefined,
): Iterable<Message> {
  for (const place of places.slice(after ? places.indexOf(after.place) : 0)) {
    if (!wanted.includes(states[place])) continue;
    // Each tree is sorted by fields of the cursor, and last by id.
    const from =
      place === after?.place
        ? ({ ...after, keyPriority: isVersion10 ? after.priority : 0, id: after.id + 1 } as Partial<Message>)
        : undefined;
    yield* trees[place].keys(from as Message | undefined);
  }
}

/** A page also ends after a limited number of messages that do not match. It may then be empty. */
function pageOf(
  state: State,
  all: Iterable<Message>,
  limit: number,
  matches: (message: Message) => boolean,
): Findings["list-messages"] {
  const messages: Inspected[] = [];
  let [bytes, skipped] = [0, 0];
  let last: Message | undefined;
  for (const message of all) {
    const isMatch = matches(message);
    const isFull = isMatch
      ? messages.length === limit || bytes >= limits.pageBytes
      : ++skipped > limits.skippedMax;
    if (isFull) {
      const { id, key } = last!;
      const place = placeOf(last!);
      const priority = state.isVersion10 && place === "behind" ? last!.keyPriority : last!.priority;
      return { messages, next: { place, id, priority, key } };
    }
    last = message;
    if (!isMatch) continue;
    messages.push(inspected(state, message));
    bytes += message.body.length;
  }
  return { messages, next: undefined };
}
