import { type MessageInfo, NoQueueError, type Queue } from "@coterie/queue";
import type { Turns } from "../turns.ts";

export const stale = { consistency: "stale" } as const;

export function ignoreMissing(error: unknown): undefined {
  if (!(error instanceof NoQueueError)) throw error;
}

/** Yields the messages after the message with this id, from this node's copy of the queue. */
export async function* messagesAfter<Body>(
  queue: Queue<Body>,
  id: number,
  turns: Turns,
): AsyncGenerator<MessageInfo<Body>> {
  for (let after: string | undefined = `ready:${id}:0:`; after !== undefined;) {
    const page = await queue.list({ ...stale, after, limit: 200 }).catch(ignoreMissing);
    for (const message of page?.messages ?? []) {
      await turns.take();
      yield message;
    }
    after = page?.next as string | undefined;
  }
}
