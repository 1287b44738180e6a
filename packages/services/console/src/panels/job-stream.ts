import type { Clock } from "@coterie/ports";
import type { Queues } from "@coterie/queue";
import { StreamText } from "@coterie/service-kit/internal";
import type { Section } from "../detail.ts";

/** A reader cannot tell when it has caught up with a job that is still queued. */
const readMs = 500;

/** The end of what a job has written so far. */
export async function streamSection(
  { history }: Queues,
  clock: Clock,
  id: number,
  given: AbortSignal,
): Promise<Section> {
  const over = new AbortController();
  const cancel = clock.wake(clock.now() + readMs, () => over.abort());
  const signal = AbortSignal.any([given, over.signal]);
  const stream = new StreamText();
  try {
    for await (const event of history.read(id, { signal })) stream.add(event);
  } catch (error) {
    if (!over.signal.aborted) throw error;
  } finally {
    cancel();
  }
  const { text } = stream;
  return text === "" ? { title: "Stream", summary: "No chunk has arrived." } : { title: "Stream", text };
}
