import { keysOf, numberOf, typePrefix } from "../core/keys.ts";
import type { Placement } from "../core/placement.ts";
import { decodeRecord, hasState, noRecord, type ObjectRecord, parkedAt } from "../core/storage/record.ts";
import { decode } from "../core/values/json.ts";
import { keysAt, type Reading } from "./reading.ts";
import { cut, valueText } from "./texts.ts";
import type {
  DetailQuery,
  ObjectAddress,
  ObjectRow,
  ObjectsQuery,
  ObjectsView,
  ObjectView,
} from "./views.ts";

/** Most of a batch may be the items of one object, so batches are small. */
const batchSize = 16;
/** Deleted objects keep their record for a while, and may be many. */
const batchesMax = 300;
const pageItems = 25;

function rowOf(address: ObjectAddress, record: ObjectRecord, placement: Placement): ObjectRow {
  const { prefix, type, name } = address;
  const { version, state, alarm, retry, i } = record;
  const isAlarmParked = retry?.[1] === parkedAt;
  return {
    ...{ prefix, type, name, version, isAlarmParked },
    state: state === null ? undefined : cut(state, 200),
    bytes: Buffer.byteLength(state ?? ""),
    items: i[2] - i[1] + 1,
    alarm: alarm ?? undefined,
    alarmFailures: retry?.[0] ?? 0,
    alarmRetryAt: isAlarmParked ? undefined : retry?.[1],
    worker: placement.owner(type, name, Math.max(1, version))?.id,
  };
}

/** One record of an unknown format must not hide the other objects. */
function recordOrNone(text: string): ObjectRecord {
  try {
    return decodeRecord(text);
  } catch {
    return noRecord;
  }
}

/** The objects of a type, by name. */
export async function listObjects(reading: Reading, query: ObjectsQuery): Promise<ObjectsView> {
  const { prefix, type, search, after, limit } = query;
  const placement = await reading.placement(prefix);
  const all = typePrefix(prefix, type) + search;
  const objects: ObjectRow[] = [];
  // The cursor is the first key of the next page, because the empty text is a valid name.
  let from = after === "" ? all : typePrefix(prefix, type) + after;
  for (let batches = 0; batches < batchesMax; batches++) {
    const { entries, hasMore } = await reading.range({ prefix: all, from }, batchSize);
    for (const { key, value } of entries) {
      if (!key.endsWith("\0") || !hasState(value)) continue;
      const { name } = keysOf(prefix, key);
      if (objects.length === limit) return { objects, next: name };
      objects.push(rowOf({ prefix, type, name }, recordOrNone(value), placement));
    }
    if (!hasMore) return { objects, next: undefined };
    const { key } = entries.at(-1)!;
    from = key.includes("\0") ? keysOf(prefix, key).end : `${key}\x01`;
  }
  return { objects, next: from.slice(typePrefix(prefix, type).length) };
}

/** Undefined if there is no such object. Throws `ObjectVersionError`. */
export async function readObject(reading: Reading, query: DetailQuery): Promise<ObjectView | undefined> {
  const keys = keysAt(query);
  const entry = await reading.get(keys.record);
  const record = entry ? decodeRecord(entry.value) : noRecord;
  if (record.state === null) return undefined;
  const last = Math.min(record.i[2], (query.before ?? Number.POSITIVE_INFINITY) - 1);
  const first = Math.max(record.i[1], last - pageItems + 1);
  const latestItems: ObjectView["latestItems"][number][] = [];
  for (let next = first; next <= last;) {
    const { entries, hasMore } = await reading.range(keys.entries("i", next, last), pageItems);
    for (const { key, value } of entries)
      latestItems.unshift({ number: numberOf(key), value: valueText(decode(value), 3_000) ?? "undefined" });
    next = (hasMore ? latestItems[0]!.number : last) + 1;
  }
  return {
    ...rowOf(query, record, await reading.placement(query.prefix)),
    state: valueText(decode(record.state), 50_000) ?? "undefined",
    latestItems,
    before: first > record.i[1] ? first : undefined,
  };
}
