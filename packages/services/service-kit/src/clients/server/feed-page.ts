import type { Change } from "@coterie/log-engine";
import { within } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";

const eventsMax = 1_000;
const noEvent: unique symbol = Symbol();

/**
 * Waits for the next event, and adds those that the node has received with it. The feed throws if its shard is silent for
 * `silenceMs`. So an empty page, which takes longer, shows that the shard has answered.
 */
export async function nextPage(
  clock: Clock,
  feed: AsyncIterable<Change<unknown>>,
  silenceMs: number,
  signal: AbortSignal,
): Promise<Change<unknown>[]> {
  const events = feed[Symbol.asyncIterator]();
  const page: Change<unknown>[] = [];
  try {
    while (page.length < eventsMax) {
      const timeoutMs = page.length === 0 ? 1.25 * silenceMs : 0;
      page.push((await within(clock, events.next(), { signal, timeoutMs }, () => noEvent)).value);
    }
  } catch (error) {
    // After some events, the next poll meets the error again.
    if (error !== noEvent && page.length === 0) throw error;
  }
  return page;
}
