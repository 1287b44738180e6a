import { batches, snapshotRecords, values } from "@coterie/state-machine";
import { bodyOf, bytesOf } from "./body.ts";
import { addConsumer } from "./dispatch.ts";
import { type Message, sizeOf, unrelated } from "./message.ts";
import type { Totals } from "./queue.ts";
import type { RateEntry } from "./rate.ts";
import type { Consumer, Session } from "./sessions.ts";
import type { QueueSettings } from "./settings.ts";
import { State } from "./state.ts";
import { noShift, type Shift } from "./timers.ts";
import type { Tree } from "./tree.ts";

// A snapshot is a list of records, each preceded by its length in 4 bytes: a head, the queues, the sessions with their
// consumers, the ids of recent puts, and the messages. Indexes are rebuilt from these records.

interface Head {
  readonly format: 1;
  readonly time: number;
  readonly lastId: number;
  readonly turn: number;
  readonly nextExpiry: number;
  readonly isUpgraded?: true;
  readonly hasManyJudges?: true;
  readonly lost?: number;
  readonly shapesAfter?: number;
  readonly quota?: number;
  readonly shift?: Shift;
}

interface StoredQueue {
  readonly queue: string;
  readonly settings: QueueSettings;
  readonly totals: Totals;
  readonly judge: number;
  readonly idsSince: number;
  readonly isPaused?: true;
  readonly rate?: readonly RateEntry[];
}

interface StoredSession extends Omit<Session, "consumers" | "held"> {
  readonly consumers: readonly Consumer[];
}

interface StoredIds {
  readonly idsOf: string;
  readonly generation: "recent" | "older";
  readonly ids: readonly (readonly [id: string, message: number, shape?: string])[];
}

/** Fields with default values are omitted. So fields from later releases take no space in messages that do not use them. */
type StoredMessage = { readonly id: number; readonly queue: string; readonly body: Uint8Array } & Partial<
  Omit<Message, "id" | "queue" | "body">
>;

/** The highest number that was received from each queue of another cluster. */
interface StoredOrigins {
  readonly received: readonly (readonly [origin: string, upTo: number])[];
}

type StoredRecord =
  | Head
  | StoredOrigins
  | StoredQueue
  | { readonly session: StoredSession }
  | StoredIds
  | { readonly messages: readonly StoredMessage[] };

/** The approximate maximum size of a record. A single large message may exceed it. */
const recordBytes = 262_144;
const idBytes = 50;

const { framed, read } = snapshotRecords(values<StoredRecord>(), "little-endian");

const usual: Omit<Message, "id" | "queue" | "body"> = {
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
  ...unrelated,
};

const fields = Object.keys(usual) as (keyof typeof usual)[];

/** Writes the state at the time of the call, even if the state changes while the snapshot is being written. */
export function writeSnapshot(state: State): Iterable<Uint8Array> {
  const { time, lastId, turn, nextExpiry, isUpgraded, hasManyJudges, lost, shapesAfter, quota } = state;
  const upgrades = {
    ...(isUpgraded && { isUpgraded }),
    ...(hasManyJudges && { hasManyJudges, shift: state.timers.shift }),
    ...(quota !== undefined && { quota }),
  };
  const heads: StoredRecord[] = [
    { format: 1, time, lastId, turn, nextExpiry, lost, shapesAfter, ...upgrades },
  ];
  const ids: [string, StoredIds["generation"], Tree<string, number>, ReadonlyMap<number, string>][] = [];
  for (const { name, settings, totals, judge, ids: remembered, isPaused, rate } of state.queues.values()) {
    const stored = { queue: name, settings, totals: { ...totals }, judge, idsSince: remembered.since };
    const { entries } = rate;
    heads.push({ ...stored, ...(isPaused && { isPaused }), ...(entries.length > 0 && { rate: entries }) });
    for (const generation of ["older", "recent"] as const)
      if (remembered[generation].size > 0)
        ids.push([name, generation, remembered[generation].clone(), remembered.shapes[generation]]);
  }
  for (const session of state.sessions.values()) heads.push({ session: storedSession(session) });
  if (state.received.size > 0) heads.push({ received: [...state.received] });
  const frames = heads.map(framed);
  const messages = state.messages.clone();
  return (function* () {
    yield Buffer.concat(frames);
    for (const [idsOf, generation, tree, shapes] of ids)
      for (const batch of batches(tree.entries(), recordBytes, ([id]) => id.length + idBytes))
        yield framed({
          idsOf,
          generation,
          ids: batch.map(([id, root]) => (shapes.has(root) ? [id, root, shapes.get(root)!] : [id, root])),
        });
    for (const batch of batches(messages.values(), recordBytes, (one) => sizeOf(one) + one.error.length))
      yield framed({ messages: batch.map(storedMessage) });
  })();
}

function storedSession({ held: _, consumers, ...session }: Session): StoredSession {
  return { ...session, consumers: [...consumers.values()].map((consumer) => ({ ...consumer })) };
}

function storedMessage(message: Message): StoredMessage {
  const stored: Record<string, unknown> = {
    id: message.id,
    queue: message.queue,
    body: bytesOf(message.body),
  };
  for (const field of fields) if (message[field] !== usual[field]) stored[field] = message[field];
  return stored as StoredMessage;
}

/** Throws if the snapshot is invalid. */
export async function readSnapshot(chunks: AsyncIterable<Uint8Array>): Promise<State> {
  const state = new State();
  let isBegun = false;
  for await (const record of read(chunks)) {
    if ("format" in record) {
      if (record.format !== 1) throw new Error(`The snapshot has format ${String(record.format)}, not 1.`);
      const { time, lastId, turn, nextExpiry, isUpgraded = false, lost = 0, shapesAfter = lastId } = record;
      Object.assign(state, { time, lastId, turn, nextExpiry, isUpgraded, lost, shapesAfter });
      state.hasManyJudges = record.hasManyJudges ?? false;
      state.quota = record.quota;
      state.timers.shift = record.shift ?? noShift;
      isBegun = true;
    } else take(state, record);
  }
  if (!isBegun) throw new Error("The snapshot has no head.");
  // When a session ends, its messages are requeued in the order of their deliveries.
  for (const { held } of state.sessions.values()) {
    const ids = [...held].sort((a, b) => state.messages.get(a)!.turn - state.messages.get(b)!.turn);
    held.clear();
    for (const id of ids) held.add(id);
  }
  // The snapshot was taken after all possible deliveries, so no queue has messages to deliver now.
  state.touched.clear();
  return state;
}

function take(state: State, record: Exclude<StoredRecord, Head>): void {
  if ("received" in record) for (const [origin, upTo] of record.received) state.received.set(origin, upTo);
  else if ("idsOf" in record) {
    const { ids } = state.queues.get(record.idsOf)!;
    for (const [id, message, shape] of record.ids) ids.set(record.generation, id, message, shape);
  } else if ("session" in record) takeSession(state, record.session);
  else if ("messages" in record)
    for (const { body, ...stored } of record.messages) {
      const message: Message = { ...usual, ...stored, body: bodyOf(body) };
      state.change(undefined, message);
      if (message.session !== 0) state.sessions.get(message.session)!.held.add(message.id);
    }
  else {
    const queue = state.queue(record.queue, record.settings);
    queue.judge = record.judge;
    queue.isPaused = record.isPaused ?? false;
    queue.rate.entries = record.rate ?? [];
    queue.ids.since = record.idsSince;
    Object.assign(queue.totals, record.totals);
  }
}

function takeSession(state: State, stored: StoredSession): void {
  const session: Session = { ...stored, consumers: new Map(), held: new Set() };
  state.addSession(session);
  for (const consumer of stored.consumers) addConsumer(state, session, { ...consumer });
}
