// The change feed is part of the state, so it survives restarts, snapshots and moves.
import type { LogPosition } from "../state-machine.ts";
import { values } from "../values/values.ts";
import type { EventPage, EventPosition } from "./messages.ts";

export interface Feed {
  /** The position of the last dropped event. */
  before: EventPosition;
  readonly events: (readonly [term: number, index: number, event: unknown])[];
}

const pageEvents = 1_000;
const pageBytes = 262_144;

export const emptyFeed = (): Feed => ({ before: [0, 0, 0], events: [] });

/** The position of the event at this offset. -1 is the last dropped event. */
function positionAt({ before, events }: Feed, offset: number): EventPosition | undefined {
  const event = events[offset];
  return offset === -1 ? before : event && [before[0] + offset + 1, event[0], event[1]];
}

export function lastPosition(feed: Feed): EventPosition {
  return positionAt(feed, feed.events.length - 1)!;
}

export function addEvent(
  feed: Feed,
  event: unknown,
  { term = 0, index }: LogPosition,
  eventsMax: number,
): void {
  // Each drop moves all other events, so it waits until an eighth more have gathered.
  const excess = feed.events.push([term, index, event]) - eventsMax;
  if (excess <= eventsMax / 8) return;
  feed.before = positionAt(feed, excess - 1)!;
  feed.events.splice(0, excess);
}

/** Null unless the feed has that very event, or has dropped it last. */
export function eventsAfter(feed: Feed, [number, term, index]: EventPosition): EventPage | null {
  let offset = number - feed.before[0];
  const found = positionAt(feed, offset - 1);
  if (found?.[1] !== term || found[2] !== index) return null;
  const events: [EventPosition, Uint8Array][] = [];
  for (
    let bytes = 0;
    offset < feed.events.length && events.length < pageEvents && bytes < pageBytes;
    offset++
  ) {
    const encoded = values().encode(feed.events[offset]![2]);
    events.push([positionAt(feed, offset)!, encoded]);
    bytes += encoded.length;
  }
  return { events };
}
