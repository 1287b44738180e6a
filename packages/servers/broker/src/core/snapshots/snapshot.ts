import { batches, snapshotRecords, values } from "@coterie/state-machine";
import { Writer } from "../../amqp/writer.ts";
import { type Message, packMessages, sizeOf } from "../message.ts";
import { mqttRecords } from "../mqtt/mqtt-records.ts";
import type { State } from "../state.ts";
import { bodyBytes, type PackedSegment, type Parts } from "../storage/lane.ts";
import { type DurableOverflow, defaultSegmentBytes, type Segment } from "../storage/overflow.ts";
import { metadataRecords } from "./snapshot-metadata.ts";
import type { StoredMessages, StoredRecord } from "./snapshot-records.ts";

const { framed } = snapshotRecords(values<StoredRecord>(), "big-endian");

/** A snapshot of the state as of this call. The state may change while the snapshot is being written. */
export function writeSnapshot(state: State): Iterable<Uint8Array> {
  const metadata = metadataRecords(state).map(framed);
  const timed = timedRecords(state);
  const lanes = lanesOf(state);
  const { overflow } = state;
  const retained = new Set<Segment>(lanes.flatMap(({ parts }) => parts.packed.map(({ segment }) => segment)));
  for (const segment of retained) overflow.retain(segment);
  return (function* () {
    try {
      yield Buffer.concat(metadata);
      for (const record of timed) yield framed(record);
      for (const { parts, ...lane } of lanes) {
        yield* messagesRecord(lane, true, parts.returned);
        yield* messagesRecord(lane, false, parts.front);
        for (const { segment, count, bytes } of parts.packed) {
          const messages = overflow.read(segment);
          retained.delete(segment);
          overflow.release(segment);
          yield framed({ ...lane, isReturned: false, count, bytes, messages });
        }
        yield* messagesRecord(lane, false, parts.back);
      }
    } finally {
      for (const segment of retained) overflow.release(segment);
    }
  })();
}

/** A checkpoint for this node. Segments are stored by their location in the durable overflow store, without their contents. */
export function writeCheckpoint(state: State, overflow: DurableOverflow): Iterable<Uint8Array> {
  const metadata = metadataRecords(state).map(framed);
  const timed = timedRecords(state);
  const lanes = lanesOf(state).map((lane) => ({
    ...lane,
    parcels: locationsOf(lane.parts.packed, overflow),
  }));
  return (function* () {
    yield Buffer.concat(metadata);
    for (const record of timed) yield framed(record);
    for (const { parts, parcels, ...lane } of lanes) {
      yield* messagesRecord(lane, true, parts.returned);
      yield* messagesRecord(lane, false, parts.front);
      if (parcels.length > 0) yield framed({ ...lane, parcels });
      yield* messagesRecord(lane, false, parts.back);
    }
  })();
}

/** Records of the delayed and the early messages, and of MQTT's state, as of this call. */
export function timedRecords(state: State): Iterable<StoredRecord> {
  const delayed = state.delayed.toArray();
  const mqtt = mqttRecords(state);
  const queues = [...state.vhosts.values()].flatMap(({ name: vhost, queues }) =>
    [...queues.values()].map(({ name: of, lanes }) => ({
      of,
      vhost,
      messages: lanes.flatMap(({ early }) => early.toArray()),
    })),
  );
  return (function* () {
    yield* mqtt;
    for (const some of batches(delayed, defaultSegmentBytes, sizeOf))
      yield { places: some.map(({ place }) => place), delayed: packMessages(some) };
    for (const { messages, ...queue } of queues)
      for (const some of batches(messages, defaultSegmentBytes, sizeOf))
        yield { ...queue, early: packMessages(some) };
  })();
}

function locationsOf(packed: readonly PackedSegment[], overflow: DurableOverflow): Uint8Array {
  const writer = new Writer(64 * packed.length);
  for (const { segment, count, bytes } of packed) {
    writer.u32(count);
    writer.u64(bytes);
    overflow.writeLocation(writer, segment);
  }
  return writer.finish();
}

type LaneName = Pick<StoredMessages, "of" | "vhost" | "lane">;

function lanesOf(state: State): readonly (LaneName & { readonly parts: Parts })[] {
  return [...state.vhosts.values()].flatMap(({ name: vhost, queues }) =>
    [...queues.values()].flatMap(({ name: of, lanes }) =>
      lanes.flatMap(({ size, parts }, lane) => (size === 0 ? [] : [{ of, vhost, lane, parts }])),
    ),
  );
}

function* messagesRecord(
  lane: LaneName,
  isReturned: boolean,
  messages: readonly Message[],
): Iterable<Uint8Array> {
  if (messages.length === 0) return;
  const size = { count: messages.length, bytes: bodyBytes(messages) };
  yield framed({ ...lane, isReturned, ...size, messages: packMessages(messages) });
}
