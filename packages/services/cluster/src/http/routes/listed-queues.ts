import type { Wait } from "@coterie/ports";
import type { QueueInfo, Queues } from "@coterie/queue";
import { internalQueueOf } from "@coterie/service-kit/internal";

type Listed = QueueInfo & { readonly purpose?: string };

/** The user's queues of a page. An internal queue appears only while its messages are held up, and says what it is for. */
export async function listedQueues(
  queues: Queues,
  page: readonly QueueInfo[],
  wait: Wait,
): Promise<Listed[]> {
  const byName = new Map(page.map((queue) => [queue.name, queue]));
  const listed: Listed[] = [];
  for (const queue of page) {
    // The job's own queue may be on an earlier page.
    const home = queue.name.replace(/(?<=.)\.failures$/, "");
    const options =
      byName.get(home) ??
      ((await queues.names(wait)).includes(home) ? await queues.existing(home).options(wait) : undefined);
    const internal = internalQueueOf(queue.name, () => options?.failureQueue);
    const { isPaused, ready, delayed, consumers } = queue.counts;
    if (internal === undefined) listed.push(queue);
    else if (internal.owner && (isPaused || delayed > 0 || (ready > 0 && consumers === 0)))
      listed.push({ ...queue, purpose: internal.owner.label });
  }
  return listed;
}
