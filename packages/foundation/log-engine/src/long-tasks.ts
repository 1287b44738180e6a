import { sleepUntil } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";

/** How long a task may keep the event loop busy. */
const turnMs = 4;
/** A state machine restores this many bytes without a pause. */
const pieceBytes = 32_768;
/** How long to pause after each millisecond of work. */
const pauseMs = 0.5;
/** The longest pause. Without this limit, a process that was suspended during its work would then pause for too long. */
const pauseMsMax = 50;

/** For each process, identified by its clock: the time until which all its long tasks pause. */
const pauses: WeakMap<Clock, number> = new WeakMap();

/**
 * Yields the items one after another. After each turn of work it pauses for half as long as the work took. So a third of
 * the time is left for other calls, however many states are being restored.
 */
export async function* withPauses<Item>(clock: Clock, items: AsyncIterable<Item>): AsyncIterable<Item> {
  let workedMs = 0;
  for await (const item of items) {
    for (let until = pauses.get(clock) ?? 0; until > clock.now(); until = pauses.get(clock)!)
      await sleepUntil(clock, until);
    const began = clock.now();
    yield item;
    const now = clock.now();
    workedMs += now - began;
    if (workedMs < turnMs) continue;
    pauses.set(clock, now + Math.min(workedMs * pauseMs, pauseMsMax));
    workedMs = 0;
  }
}

/** Yields the items, and lets the event loop run after each turn. The time to produce an item counts, like the time to use it. */
export async function* inTurns<Item>(clock: Clock, items: AsyncIterable<Item>): AsyncIterable<Item> {
  let began = clock.now();
  for await (const item of items) {
    yield item;
    if (clock.now() - began < turnMs) continue;
    await sleepUntil(clock, clock.now());
    began = clock.now();
  }
}

/** Divides the chunks of a snapshot, so that a state machine needs little time for each. */
export async function* inPieces(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for await (const chunk of chunks)
    for (let at = 0; at < chunk.length; at += pieceBytes) yield chunk.subarray(at, at + pieceBytes);
}

/** Copies the bytes, because they belong to the log, and the state machine may keep what it gets. */
export async function* inOneChunk(bytes: Uint8Array): AsyncIterable<Uint8Array> {
  yield new Uint8Array(bytes);
}
