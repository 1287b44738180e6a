import { batches, snapshotRecords, values } from "@coterie/state-machine";
import { bodyOf, bytesOf } from "./body.ts";
import type { View } from "./collections.ts";
import { addConsumer } from "./delivery/dispatch.ts";
import type { ArchiveHead } from "./history/archive.ts";
import type { HistoryClock } from "./history/recorder.ts";
import type { ExpiringIds } from "./ids/expiring-ids.ts";
import { hasKeyLimits } from "./keys/key-limits.ts";
import { type Message, optionalFields, sizeOf, usual } from "./message.ts";
import type { Queue, Totals } from "./queue.ts";
import type { RateEntry } from "./rate-limits/rate.ts";
import { watch } from "./retries/suspects.ts";
import type { Consumer, Session } from "./session.ts";
import type { QueueSettings } from "./settings/settings.ts";
import { State } from "./state.ts";
import { noShift, type Shift } from "./timers.ts";

// A snapshot is a list of records, each preceded by its length in 4 bytes: a head, the queues, the sessions with their
// consumers, the ids of recent puts, the messages, and the blobs of the history. Indexes are rebuilt from these records.

interface Head {
  readonly format: 1;
  readonly time: number;
  readonly lastId: number;
  readonly jumpedTo?: number;
  readonly turn: number;
  readonly nextExpiry: number;
  readonly isUpgraded?: true;
  readonly hasManyJudges?: true;
  readonly followsQuota?: true;
  readonly isVersion7?: true;
  readonly isVersion8?: true;
  readonly isVersion10?: true;
  readonly isVersion11?: true;
  readonly isVersion12?: true;
  readonly isVersion13?: true;
  readonly solvedAt?: number;
  readonly lost?: number;
  readonly shapesAfter?: number;
  readonly quota?: number;
  readonly steadyBytes?: number;
  readonly reserveStart?: number;
  readonly shift?: Shift;
  readonly history?: ArchiveHead & { readonly clock: HistoryClock };
}

interface StoredQueue {
  readonly queue: string;
  readonly settings: QueueSettings;
  readonly totals: Totals;
  readonly judge: number;
  readonly idsSince: number;
  readonly isPaused?: true;
  readonly overrides?: Queue["overrides"];
  readonly reviewAt?: number;
  readonly rate?: readonly RateEntry[];
  readonly keyLimits?: { readonly since: number; readonly keylessTurn: number };
}

interface StoredSession extends Omit<Session, "consumers" | "held" | "watched"> {
  readonly consumers: readonly Consumer[];
}

interface StoredIds {
  readonly idsOf: string;
  /** Absent for the ids of puts. */
  readonly kind?: "deliveries";
  readonly generation: "recent" | "older";
  readonly ids: readonly (readonly [id: string, message: number, shape?: string])[];
}

interface StoredOwnIds {
  readonly ownIdsOf: string;
  readonly ids: readonly (readonly [id: string, message: number, end: number, shape: string])[];
}

/** Fields with default values are omitted. So new fields take no space in messages that do not use them. */
type StoredMessage = { readonly id: number; readonly queue: string; readonly body: Uint8Array } & Partial<
  Omit<Message, "id" | "queue" | "body">
>;

/** The highest number that was received from each queue of another cluster. */
interface StoredOrigins {
  readonly received: readonly (readonly [origin: string, upTo: number])[];
}

export type StoredRecord =
  | Head
  | StoredOrigins
  | StoredQueue
  | { readonly session: StoredSession }
  | StoredIds
  | StoredOwnIds
  | { readonly blobs: readonly (readonly [number, Uint8Array])[] }
  | { readonly messages: readonly StoredMessage[] };

/** The approximate maximum size of a record. A single large message may exceed it. */
const recordBytes = 262_144;
const idBytes = 50;

const { framed, read } = snapshotRecords(values<StoredRecord>(), "little-endian");

/** The records of everything but the ids, the messages and the blobs. */
export function headsOf(state: State): StoredRecord[] {
  const { time, lastId, turn, nextExpiry, isUpgraded, hasManyJudges, lost, shapesAfter, quota } = state;
  const upgrades = {
    ...(state.jumpedTo > 0 && { jumpedTo: state.jumpedTo }),
    ...(isUpgraded && { isUpgraded }),
    ...(hasManyJudges && { hasManyJudges, shift: state.timers.shift }),
    ...(quota !== undefined && { quota }),
    ...(state.steadyBytes !== undefined && { steadyBytes: state.steadyBytes }),
    ...(state.reserveStart !== undefined && { reserveStart: state.reserveStart }),
    ...(state.followsQuota && { followsQuota: state.followsQuota }),
    ...(state.isVersion8 && { isVersion8: state.isVersion8, solvedAt: state.solvedAt }),
    ...(state.isVersion10 && { isVersion10: state.isVersion10 }),
    ...(state.isVersion11 && { isVersion11: state.isVersion11 }),
    ...(state.isVersion12 && { isVersion12: state.isVersion12 }),
    ...(state.isVersion13 && { isVersion13: state.isVersion13 }),
    ...(state.isVersion7 && {
      isVersion7: state.isVersion7,
      history: { ...state.history.archive.head, clock: { ...state.history.clock } },
    }),
  };
  const heads: StoredRecord[] = [
    { format: 1, time, lastId, turn, nextExpiry, lost, shapesAfter, ...upgrades },
  ];
  for (const queue of state.queues.values()) {
    const { name, settings, totals, judge, ids, isPaused, rate, keyLimits, overrides, reviewAt } = queue;
    const stored = {
      queue: name,
      settings,
      totals: { ...totals },
      judge,
      idsSince: ids.since,
      ...(Object.keys(overrides).length > 0 && { overrides }),
      ...(reviewAt > 0 && { reviewAt }),
      ...((hasKeyLimits(settings) || keyLimits.deliveries.since > 0 || keyLimits.keylessTurn > 0) && {
        keyLimits: { since: keyLimits.deliveries.since, keylessTurn: keyLimits.keylessTurn },
      }),
    };
    const { entries } = rate;
    heads.push({ ...stored, ...(isPaused && { isPaused }), ...(entries.length > 0 && { rate: entries }) });
  }
  for (const session of state.sessions.values()) heads.push({ session: storedSession(session) });
  if (state.received.size > 0) heads.push({ received: [...state.received] });
  return heads;
}

/** Writes the state at the time of the call, even if the state changes while the snapshot is being written. */
export function writeSnapshot(state: State): Iterable<Uint8Array> {
  const frames = headsOf(state).map(framed);
  const view = state.collections.view();
  const ids: Iterable<StoredRecord>[] = [];
  for (const queue of state.queues.values())
    for (const kind of Object.keys(queue.memories) as (keyof typeof queue.memories)[])
      for (const generation of ["older", "recent"] as const) {
        const { ids: numbers, shapes } = queue.memories[kind][0][generation];
        const owner = { idsOf: queue.name, generation, ...(kind !== "ids" && { kind }) };
        if (numbers.size > 0) ids.push(storedIds(owner, view.entriesOf(numbers), view.lookupOf(shapes)));
      }
  for (const { name, ownIds } of state.queues.values())
    if (ownIds?.bytes) ids.push(storedOwnIds(name, ownIds, view));
  const messages = view.entriesOf(state.messages);
  const blobs = view.entriesOf(state.history.archive.blobs.all);
  return (function* () {
    try {
      yield Buffer.concat(frames);
      for (const records of ids) for (const record of records) yield framed(record);
      for (const batch of batches(messages, recordBytes, ([, one]) => sizeOf(one) + one.error.length))
        yield framed({ messages: batch.map(([, one]) => storedMessage(one)) });
      for (const batch of batches(blobs, recordBytes, ([, blob]) => blob.length + idBytes))
        yield framed({ blobs: batch.map(([number, blob]) => [number, new Uint8Array(blob)]) });
    } finally {
      view.close();
    }
  })();
}

function* storedIds(
  owner: Omit<StoredIds, "ids">,
  entries: Iterable<readonly [string, number]>,
  shapeOf: (root: number) => string | undefined,
): Iterable<StoredIds> {
  for (const batch of batches(entries, recordBytes, ([id]) => id.length + idBytes)) {
    const ids = batch.map(([id, root]): StoredIds["ids"][number] => {
      const shape = shapeOf(root);
      return shape === undefined ? [id, root] : [id, root, shape];
    });
    yield { ...owner, ids };
  }
}

function storedOwnIds(ownIdsOf: string, own: ExpiringIds, view: View): Iterable<StoredOwnIds> {
  const entries = view.entriesOf(own.numbers);
  const [endOf, shapeOf] = [view.lookupOf(own.ends), view.lookupOf(own.shapes)];
  return (function* () {
    for (const batch of batches(entries, recordBytes, ([id]) => id.length + idBytes))
      yield {
        ownIdsOf,
        ids: batch.map(([id, root]) => [id, root, endOf(id)!, shapeOf(root) ?? ""] as const),
      };
  })();
}

function storedSession({ held: _, watched: __, consumers, ...session }: Session): StoredSession {
  return { ...session, consumers: [...consumers.values()].map((consumer) => ({ ...consumer })) };
}

function storedMessage(message: Message): StoredMessage {
  const stored: Record<string, unknown> = {
    id: message.id,
    queue: message.queue,
    body: bytesOf(message.body),
  };
  for (const field of optionalFields) if (message[field] !== usual[field]) stored[field] = message[field];
  return stored as StoredMessage;
}

/** Fills an empty state. Waits for `afterRecord` after each record. Throws if the snapshot is invalid. */
export async function readSnapshot(
  chunks: AsyncIterable<Uint8Array>,
  state: State = new State(),
  afterRecord?: () => Promise<void>,
): Promise<State> {
  let isBegun = false;
  for await (const record of read(chunks)) {
    isBegun ||= "format" in record;
    take(state, record);
    if (afterRecord) await afterRecord();
  }
  if (!isBegun) throw new Error("The snapshot has no head.");
  resume(state);
  return state;
}

/** Must be called after the last `take`. */
export function resume(state: State): void {
  // When a session ends, its messages are requeued in the order of their deliveries.
  for (const message of state.held) {
    const session = state.sessions.get(message.session)!;
    session.held.add(message.id);
    watch(session, message);
  }
  for (const { keyLimits, places, suspects } of state.queues.values()) {
    keyLimits.recount(places.held.keys());
    for (const message of places.suspect.keys()) suspects.add(message);
  }
  // The records were written after all possible deliveries, so no queue has messages to deliver now.
  state.touched.clear();
}

/** Adds a record to a state that is being restored. */
export function take(state: State, record: StoredRecord): void {
  if ("format" in record) takeHead(state, record);
  else if ("received" in record)
    for (const [origin, upTo] of record.received) state.received.set(origin, upTo);
  else if ("idsOf" in record) {
    const [ids] = state.queues.get(record.idsOf)!.memories[record.kind ?? "ids"];
    for (const [id, message, shape] of record.ids) ids.set(ids[record.generation], id, message, shape);
  } else if ("ownIdsOf" in record)
    for (const entry of record.ids)
      state.queues
        .get(record.ownIdsOf)!
        .openOwnIds()
        .set(...entry);
  else if ("session" in record) takeSession(state, record.session);
  else if ("blobs" in record)
    for (const [number, blob] of record.blobs) state.history.archive.restore(number, Buffer.from(blob));
  else if ("messages" in record)
    for (const { body, ...stored } of record.messages)
      state.change(undefined, { ...usual, ...stored, body: bodyOf(body) });
  else {
    const queue = state.queue(record.queue, record.settings);
    queue.judge = record.judge;
    queue.overrides = record.overrides ?? {};
    queue.reviewAt = record.reviewAt ?? 0;
    queue.isPaused = record.isPaused ?? false;
    queue.rate.entries = record.rate ?? [];
    queue.ids.since = record.idsSince;
    queue.keyLimits.deliveries.since = record.keyLimits?.since ?? 0;
    queue.keyLimits.keylessTurn = record.keyLimits?.keylessTurn ?? 0;
    Object.assign(queue.totals, record.totals);
  }
}

function takeHead(state: State, head: Head): void {
  if (head.format !== 1) throw new Error(`The snapshot has format ${String(head.format)}, not 1.`);
  const { time, lastId, turn, nextExpiry, isUpgraded = false, lost = 0, shapesAfter = lastId } = head;
  Object.assign(state, { time, lastId, turn, nextExpiry, isUpgraded, lost, shapesAfter });
  state.hasManyJudges = head.hasManyJudges ?? false;
  state.followsQuota = head.followsQuota ?? false;
  state.isVersion7 = head.isVersion7 ?? false;
  state.isVersion8 = head.isVersion8 ?? false;
  state.isVersion10 = head.isVersion10 ?? false;
  state.isVersion11 = head.isVersion11 ?? false;
  state.isVersion12 = head.isVersion12 ?? false;
  state.isVersion13 = head.isVersion13 ?? false;
  state.solvedAt = head.solvedAt ?? 0;
  state.quota = head.quota;
  state.steadyBytes = head.steadyBytes;
  state.reserveStart = head.reserveStart;
  if (head.history) state.history.archive.head = head.history;
  Object.assign(state.history.clock, head.history?.clock);
  state.timers.shift = head.shift ?? noShift;
  state.jumpedTo = head.jumpedTo ?? 0;
}

function takeSession(state: State, stored: StoredSession): void {
  const session: Session = { ...stored, consumers: new Map(), held: new Set(), watched: new Map() };
  state.addSession(session);
  for (const consumer of stored.consumers) addConsumer(state, session, { ...consumer });
}
