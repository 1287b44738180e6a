// Reads the stored queues `NAME.http-results`, from before the queues recorded a history (their commands below version 6). Each job
// that came over HTTP is there the only child of a flow whose parent, the receipt, holds the job's outcome until it expires.
import type { ChildOutcome, Queues } from "@coterie/queue";
import { numberOfPut } from "@coterie/queue/internal/remote";

const receiptsOf = (name: string): string => `${name}.http-results`;

/** The number of the job with this idempotency key. The messages of a flow have consecutive numbers. */
export function jobOfReceipt(queues: Queues, name: string, key: string): number | undefined {
  const receipt = numberOfPut(queues, receiptsOf(name), key);
  return receipt && receipt + 1;
}

export async function outcomeInReceipt(
  queues: Queues,
  name: string,
  id: number,
): Promise<ChildOutcome | undefined> {
  const receipt = id > 1 ? await queues.inspect(id - 1, { consistency: "stale" }) : null;
  const outcome = receipt?.queue === receiptsOf(name) ? receipt.outcomes?.[0] : undefined;
  return outcome?.id === id ? outcome : undefined;
}
