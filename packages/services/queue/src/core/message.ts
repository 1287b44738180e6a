import type { Body } from "./body.ts";
import { type Life, tagBytesOf } from "./history/life.ts";
import { limits } from "./limits.ts";

/** Why a message became a dead letter, and in which queue. */
export interface Death {
  readonly queue: string;
  readonly reason: string;
  /** How often the message had been delivered. */
  readonly attempts: number;
  /** For a copy in a `failureQueue`: the id of the message that has failed. */
  readonly id?: number;
  /** The message is the job of a workflow's run, which has handled the failure. Only a retry of the run continues it. */
  readonly isFinal?: true;
  /** Whether a later put has replaced the message. It can then no longer return to its queue. */
  readonly isSuperseded?: true;
}

export interface StoredDeath extends Death {
  /** Since version 7: the message that waited for the dead letter, and waits again if the dead letter is retried. */
  readonly parent?: number;
  /** Since version 10: the message that asks the dead letter's owner for a retry. `owners.ts` has the rules. */
  readonly owner?: Pick<Message, "queue" | "body">;
}

/** Fields that an outgoing message will have in the other cluster. In this cluster, outgoing messages are ordered by number. */
export interface Onward extends Pick<Message, "priority" | "key" | "availableAt"> {
  /** How many clusters have forwarded the message. */
  readonly hops: number;
}

/** How a child of a flow has ended. */
export interface Outcome {
  readonly id: number;
  readonly isDone: boolean;
  /** "": none. */
  readonly result: Body;
  /** Why the child has failed, or why its result was not kept; "": neither. */
  readonly reason: string;
  /** The record of the child's last error. A snapshot may lack it, so it does not count towards any size. */
  readonly error?: string;
}

/** What a parent knows of its children. */
export interface Children {
  /** How many children have not ended. */
  readonly left: number;
  readonly outcomes: readonly Outcome[];
  /** The size of the outcomes. */
  readonly bytes: number;
  /** Whether a child was retried while a consumer held the parent. That attempt has seen outdated outcomes. */
  readonly isOutdated?: true;
  /** Since version 10: the child that this parent owns. */
  readonly owned?: number;
  /** Since version 10: the only child is a request for a retry. Unless the owner agrees, the message gets these fields back. */
  readonly asking?: {
    readonly request: number;
    readonly dead: Pick<Message, "queue" | "death" | "error" | "expiresAt">;
  };
}

/** The attempts in a row that a message has lost with their sessions. `suspects.ts` has the rules. */
export interface Losses {
  readonly count: number;
  /** How many of them may still count as failures. */
  readonly uncounted: number;
  /** Whether the latest loss points to this message. */
  readonly isAccused: boolean;
  /** How many suspects may start together in the next attempt. */
  readonly groupMax: number;
  /** How long the next attempt is watched. */
  readonly watchMs: number;
  /** The log times at which the latest attempt has begun and was lost. */
  readonly startedAt: number;
  readonly lostAt: number;
  /** Since version 11: no attempt is left. The message only waits for a late acknowledgement, and fails when its delay ends. */
  readonly isLast?: true;
}

/** The wait for a consumer that accepts a message. The messages of a key share it. */
export interface Declined {
  /** The log time of the first decline. */
  readonly since: number;
  /** The group's last id at the latest decline. Later messages do not share the wait. */
  readonly upToId: number;
  /** False if only an earlier message of the key was declined. */
  readonly isOwn: boolean;
  /** For the consumer: how long the wait had lasted at the delivery, and whether other messages of the key were waiting. */
  readonly forMs?: number;
  readonly blocksKey?: boolean;
  /** Not stored: whether a caller waits for the message at the consumer's node. */
  readonly isAwaited?: boolean;
}

/** The fields that decide when it is a ready message's turn, besides its priority and id. */
export type Turn = Pick<Message, "keyTurn" | "agesFrom">;

/** What a message that was put with `replace` needs until its next attempt ends. `replacements.ts` has the rules. */
export interface Replacement {
  /** The log time of the first put for which the message stands. */
  readonly since: number;
  /** Whether a consumer still holds a message that this one has superseded. */
  readonly isBlocked?: true;
  /** Whether the previous message with the id may have been skipped. If consumers skipped each, none would ever start. */
  readonly mustStart?: true;
  /** The turn of the replaced message, while this one is aside. */
  readonly turn?: Turn;
}

/** A message. Each change creates a new record, because snapshots need the old one. Snapshots contain these field names. */
export interface Message {
  /** The message's number, in the order of the puts. Changes only if the message moves to a queue of another cluster. */
  readonly id: number;
  readonly queue: string;
  readonly body: Body;
  readonly priority: number;
  /** Messages with the same key are delivered one after another; "" means no key. */
  readonly key: string;
  /** The log time at which the message expires. 0 means never, because Infinity would need a heap object per message. */
  readonly expiresAt: number;
  /** When the message can be delivered, in log time; 0: now. For a held message: when the delivery times out; 0: never. */
  readonly availableAt: number;
  /** Whether the message waits for another message with the same key. */
  readonly isBehind: boolean;
  /** The number of deliveries. Together with the id, this number identifies a delivery. */
  readonly attempt: number;
  /** How many of the attempts count as failures. */
  readonly failures: number;
  /** Whether the message is delivered apart from other lost messages, because it may have crashed its consumers. */
  readonly isSuspect: boolean;
  /** In versions 5 to 7: whether the message was lost with a session, but is not a suspect yet. */
  readonly wasLost: boolean;
  /** The session and the consumer that hold the message; 0: none. */
  readonly session: number;
  readonly consumer: number;
  /** The number of the current delivery, counted across the group; 0: no consumer holds the message. */
  readonly turn: number;
  readonly death: StoredDeath | null;
  /** The subject under which the message was published; "": the message was put. */
  readonly subject: string;
  /** The fields for the other cluster; null if the message is in a queue of this cluster. */
  readonly onward: Onward | null;
  // Only commands of version 3, and queues with settings of version 3, set the following fields.
  /** The id of the put, which the queue remembers as long as it has the message; "": none. */
  readonly putId: string;
  /** Whether the message takes no place among the messages of its key, until its delay and its children have ended. In a queue that shares keys, held messages are aside too. */
  readonly isAside: boolean;
  /** In a queue with ageing, the log time from which the message ages; 0: since the queue has ageing. */
  readonly agesFrom: number;
  /** The message that waits for this message; 0: none. */
  readonly parent: number;
  readonly children: Children | null;
  /** For a delay that began since version 5: its end in shifted time, as `Timers` defines it; otherwise 0. */
  readonly shiftedAt: number;
  // Only commands of version 7, and queues with settings of version 7, set the following fields.
  /** The message's own limit for failures; 0: that of its queue. */
  readonly attemptsMax: number;
  /** Whether the message is deleted when its delivery ends. */
  readonly isCancelled: boolean;
  /** In a queue with limits for keys: the number of deliveries that the group had made when the message was next for its key. */
  readonly keyTurn: number;
  /** What the history knows of the message. No delivery depends on it. */
  readonly life: Life | null;
  // The following fields are set since the `upgrade` to version 8.
  /** The log time of the current delivery; 0: none. */
  readonly heldSince: number;
  readonly losses: Losses | null;
  /** Since version 10: the id of the put, once the message no longer holds it; "": none. */
  readonly formerId: string;
  /** Since version 10: the priority among the messages of the key. */
  readonly keyPriority: number;
  /** Since version 10: whether the message goes aside when it is postponed. */
  readonly yieldsKey: boolean;
  /** Since version 10: whether a put has replaced this held message, so that this delivery is its last. */
  readonly isSuperseded: boolean;
  readonly replacement: Replacement | null;
  /** Since version 12. */
  readonly declined: Declined | null;
  /** Since version 13: the `dueOrder` of its put or its rescheduling, until the message joins its key; 0: none. */
  readonly dueOrder: number;
  // A snapshot may lack the following fields, so no command may depend on them.
  /** The wall-clock time at which the delay ends; 0: unknown. All members know it for a delay with `shiftedAt`. */
  readonly dueWall: number;
  /** The wall-clock time of the put; 0: unknown. */
  readonly putAt: number;
  /** The reason for the latest rejection in this queue; "": none. */
  readonly reason: string;
  /** The record of the error of the latest failure; "": none. */
  readonly error: string;
  /** How many of the failures were attempts that were lost with their session. */
  readonly lost: number;
  /** For the root of a flow with an id: the flow's shape; "": none. */
  readonly shape: string;
}

/** The reason after a lost attempt. This text is part of the replicated state, so it must not change. */
export const storedLostReason = "whoever had it was lost";

/** The reason of a message that `cancel` has deleted. */
export const cancelledReason = "cancelled";

/** The reason of a message that was deleted because a later put has replaced it. */
export const supersededReason = "superseded";

export const supersededDeath = { isSuperseded: true } as const;

/** Whether the holder of a message should not start it, because it is superseded. */
export function isSkippable({ isSuperseded, replacement }: Message): boolean {
  return isSuperseded && !replacement?.mustStart;
}

/** Fields of a message that no consumer holds. */
export const unheld = { session: 0, consumer: 0, turn: 0, availableAt: 0, heldSince: 0 } as const;

/** The usual value of each field. Files on disk depend on the order of the fields, so a new field goes to the end. */
export const usual: Omit<Message, "id" | "queue" | "body"> = {
  priority: 0,
  key: "",
  expiresAt: 0,
  availableAt: 0,
  isBehind: false,
  attempt: 0,
  failures: 0,
  isSuspect: false,
  wasLost: false,
  session: 0,
  consumer: 0,
  turn: 0,
  death: null,
  subject: "",
  onward: null,
  putAt: 0,
  reason: "",
  error: "",
  lost: 0,
  dueWall: 0,
  shiftedAt: 0,
  putId: "",
  isAside: false,
  agesFrom: 0,
  parent: 0,
  children: null,
  shape: "",
  attemptsMax: 0,
  isCancelled: false,
  keyTurn: 0,
  life: null,
  heldSince: 0,
  losses: null,
  formerId: "",
  keyPriority: 0,
  yieldsKey: false,
  isSuperseded: false,
  replacement: null,
  declined: null,
  dueOrder: 0,
};

export const optionalFields = Object.keys(usual) as readonly (keyof typeof usual)[];

/** A message in the place `parent` waits for others: its children, or the one that it has superseded. */
export type Place = "ready" | "suspect" | "delayed" | "behind" | "parent" | "held";

export function placeOf({
  session,
  isBehind,
  availableAt,
  isSuspect,
  children,
  replacement,
}: Message): Place {
  if (session !== 0) return "held";
  if (children?.left) return "parent";
  if (isBehind) return "behind";
  if (availableAt !== 0) return "delayed";
  if (replacement?.isBlocked) return "parent";
  return isSuspect ? "suspect" : "ready";
}

/** The id with which the message was put; "": none. */
export function customIdOf({ putId, formerId }: Partial<Pick<Message, "putId" | "formerId">>): string {
  return putId || formerId || "";
}

/** The fields of a message that leaves its id to later puts. */
export function givingUpId(
  { isVersion10 }: { readonly isVersion10: boolean },
  message: Message,
): Pick<Message, "putId" | "formerId"> | undefined {
  return isVersion10 ? { putId: "", formerId: customIdOf(message) } : undefined;
}

export function isExpired({ expiresAt }: Message, time: number): boolean {
  return expiresAt !== 0 && expiresAt <= time;
}

/** The number of failures after which a message becomes a dead letter. A dead letter has the limit of its new queue. */
export function attemptsMaxOf(
  { attemptsMax, death }: Message,
  queue: { readonly attemptsMax: number },
): number {
  return (death === null && attemptsMax) || queue.attemptsMax;
}

/** The overhead of an outcome in addition to its result and reason. */
const outcomeBytes = 50;

export function sizeOfOutcome({ result, reason }: Outcome): number {
  return outcomeBytes + result.length + reason.length;
}

export function sizeOf({ body, children, life }: Pick<Message, "body" | "children" | "life">): number {
  return body.length + limits.messageBytes + (children?.bytes ?? 0) + tagBytesOf(life?.tags);
}

/** Whether other messages with the same key wait for this message. */
export function holdsKey({ key, isBehind, isAside }: Message): boolean {
  return key !== "" && !isBehind && !isAside;
}

/** The order of delivery. */
export function byTurn(a: Message, b: Message): number {
  return b.priority - a.priority || a.id - b.id;
}

export type Keyed = Pick<Message, "key" | "id">;

export function byKey(a: Keyed, b: Keyed): number {
  if (a.key !== b.key) return a.key < b.key ? -1 : 1;
  return a.id - b.id;
}

/** The order of an index. Comparing the `fieldsOf` two messages one by one must give the same result as `compare`. */
export interface Order {
  compare(a: Message, b: Message): number;
  fieldsOf(message: Message): readonly (number | string)[];
}

export const turnOrder: Order = { compare: byTurn, fieldsOf: ({ priority, id }) => [-priority, id] };

/** Files have only the key and the id for the priority 0. Higher priorities sort below all ids, and lower ones above. */
export const keyOrder: Order = {
  compare: (a, b) => (a.key === b.key && b.keyPriority - a.keyPriority) || byKey(a, b),
  fieldsOf({ key, keyPriority, id }) {
    if (keyPriority === 0) return [key, id];
    return keyPriority > 0 ? [key, -keyPriority, id] : [key, Number.MAX_VALUE, -keyPriority, id];
  },
};

/** The position in `keyOrder` before or after all messages of a key. */
export function edgeOfKey(key: string, edge: "start" | "end"): Message {
  return { key, keyPriority: edge === "start" ? Number.MAX_VALUE : -Number.MAX_VALUE, id: 0 } as Message;
}

type Placed = Omit<Message, "isBehind">;

const plain: Pick<Message, "priority" | "key" | "availableAt"> = { priority: 0, key: "", availableAt: 0 };

/** Flows, ids, limits and the history do not reach into other clusters. */
export const unrelated = {
  keyPriority: 0,
  yieldsKey: false,
  putId: "",
  formerId: "",
  isAside: false,
  agesFrom: 0,
  parent: 0,
  children: null,
  shape: "",
  attemptsMax: 0,
  isCancelled: false,
  keyTurn: 0,
  life: null,
  declined: null,
  dueOrder: 0,
} as const;

/** Prepares a message for another cluster. Fields that apply only there, such as the priority, move to `onward`. */
export function asOutgoing(message: Placed, hops = 0): Placed {
  if (message.onward !== null) return message;
  const { priority, key, availableAt } = message;
  const onward: Onward = { priority, key, availableAt, hops };
  return { ...message, ...plain, ...unrelated, onward };
}

/** Restores these fields when the message enters the queue from which it will be consumed. */
export function asIncoming(message: Placed): Placed {
  if (message.onward === null) return message;
  const { hops: _, ...own } = message.onward;
  return { ...message, ...own, onward: null };
}
