import { StreamText } from "@coterie/service-kit/internal";
import { decodeBroadcast } from "../core/audience.ts";
import { eventsOf } from "../workflows/results/streams.ts";
import { type FoundRecord, keysAt, type Reading } from "./reading.ts";
import type { ObjectAddress } from "./views.ts";

const bytesMax = 100_000;

/** The end of what the steps of a run have written; undefined if they have written nothing. */
export async function readStream(
  reading: Reading,
  address: ObjectAddress,
  { run, record }: FoundRecord,
): Promise<string | undefined> {
  const keys = keysAt(address);
  const first = (run.streamAfter ?? record.base) + 1;
  const messages: unknown[] = [];
  let at = record.b[2];
  for (let bytes = 0; at >= first && bytes < bytesMax; at--) {
    const entry = await reading.get(keys.entry("b", at));
    if (entry === null) break;
    messages.push(decodeBroadcast(at, entry.value).message);
    bytes += entry.value.length;
  }
  const stream = new StreamText();
  if (at >= first) stream.add({ type: "gap" });
  for (const event of messages.reverse().filter(Array.isArray).flatMap(eventsOf)) stream.add(event);
  return stream.text || undefined;
}
