import type { Deadline } from "@coterie/node-kit";
import type { Queue, QueueOptions, Queues } from "@coterie/queue";

/** Calls that open the same queue within this time share one command. */
const shareMs = 100;
const opening: WeakMap<Queues, Map<string, Promise<Queue>>> = new WeakMap();

/**
 * Opens a queue. The queue's own limit ends a little later, so that the caller gets the error of `awaitQueues`. A burst of
 * first calls shares the command that creates the queue, because the log would refuse that many commands.
 */
export function openQueue<Body>(
  time: Deadline,
  queues: Queues,
  name: string,
  options?: QueueOptions,
): Promise<Queue<Body>> {
  const shared = opening.get(queues) ?? new Map<string, Promise<Queue>>();
  opening.set(queues, shared);
  const { timeoutMs } = time.left;
  const ends = Math.floor((timeoutMs === undefined ? time.clock.now() : time.at) / shareMs);
  const key = `${timeoutMs === undefined} ${ends} ${typeof name} ${String(name)}`;
  if (!shared.has(key)) {
    const limit = timeoutMs === undefined ? undefined : timeoutMs + 2 * shareMs;
    shared.set(
      key,
      queues.open(name, { ...options, timeoutMs: limit }).finally(() => shared.delete(key)),
    );
  }
  return awaitQueues(time, shared.get(key) as Promise<Queue<Body>>);
}

/** Waits for a step that comes before a job is added. */
export function awaitQueues<Value>(time: Deadline, step: Promise<Value>): Promise<Value> {
  return time.race(step, `The queues have not responded within ${time.timeoutMs} ms. No job was added.`);
}
