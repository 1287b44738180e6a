import { jsonCodec } from "@coterie/transport/codecs";
import type { Fixture } from "./fixture.ts";
import type { Call } from "./measure.ts";

export interface Row {
  /** At most six times the operation's largest limit, so that the young subject stays below it. */
  readonly calls: number;
  /** The number of calls that fill every bounded collection. The default is a third of `calls`. */
  readonly limit?: number;
  /** Why the heap must grow. The package's manual then states the bytes per call. */
  readonly grows?: string;
  /**
   * The row lowers times so that its tombstones expire within this long. The heap is sampled only after that. Bursts get the
   * default times, because a node that a burst has blocked for longer than its tombstones last counts as stale.
   */
  readonly expiryMs?: number;
  start(fixture: Fixture): Call | Promise<Call>;
}

export const row = (calls: number, start: Row["start"]): Row => ({ calls, start });
export const growing = (grows: string, calls: number, start: Row["start"]): Row => ({ calls, grows, start });

/** The number of keys that exist at a time. */
export const LIVE = 100;
export const two = ["a", "b"] as const;
export const three = ["a", "b", "c"] as const;
export const codec = jsonCodec<unknown>();
/** 1,000 of these overflow an outbox. */
export const large = new Uint8Array(10_000);
