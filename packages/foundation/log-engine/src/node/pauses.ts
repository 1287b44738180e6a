import { type Clock, sleepUntil } from "@coterie/host";

/** How long to pause after each millisecond of work. */
const pauseMs = 0.5;
/** The longest pause. Without this limit, a process that was suspended during its work would then pause for too long. */
const pauseMsMax = 50;

/** For each process, identified by its clock: the time until which all its long tasks pause. */
const pauses: WeakMap<Clock, number> = new WeakMap();

/**
 * Yields the items one after another. After each item it pauses for half as long as the work on this item took. So a third of
 * the time is left for other calls, however many states are being restored.
 */
export async function* withPauses<Item>(clock: Clock, items: AsyncIterable<Item>): AsyncIterable<Item> {
  for await (const item of items) {
    for (let until = pauses.get(clock) ?? 0; until > clock.now(); until = pauses.get(clock)!)
      await sleepUntil(clock, until);
    const began = clock.now();
    yield item;
    const now = clock.now();
    if (now > began) pauses.set(clock, now + Math.min((now - began) * pauseMs, pauseMsMax));
  }
}
