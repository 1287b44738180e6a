// For clusters with a node of 0.1.0, in which the queues record no history. Each job is then the only child of a flow whose parent,
// the receipt, never runs. The queues store the job's outcome in the receipt, and delete the receipt when it expires.
import type { Wait } from "@coterie/host";
import type { ChildOutcome, Queues } from "@coterie/queue";
import { numberOfPut } from "@coterie/queue/remote";
import { untraced } from "@coterie/service-blocks/internal";
import type { NewTask } from "@coterie/tasks";
import type { Cluster } from "../cluster.ts";

const receiptsOf = (name: string): string => `${name}.http-results`;
/** Beyond this size, a name's oldest results are deleted early, so that they cannot fill the queues. */
const resultsBytesMax: number = 32 * 1024 * 1024;
/** At least the size of a receipt without an outcome. */
const receiptBytes = 350;
const trimEveryMs = 100;

/** Keeps the results of jobs in the way of earlier releases. */
export class HttpReceipts {
  readonly #cluster: Cluster;
  /** The names whose results were trimmed a moment ago. */
  readonly #trimming: Set<string> = new Set();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Returns the job's number. */
  async add(
    job: NewTask & { readonly name: string },
    id: string | undefined,
    ttlMs: number,
    wait: Wait,
  ): Promise<number> {
    // The receipt expires before it is due, so it never looks like work that waits for a worker.
    const receipt = { name: receiptsOf(job.name), id, ttlMs, delayMs: 2 * ttlMs, children: [job] };
    const tasks = await this.#cluster.tasks(wait);
    const added = await tasks.addFlow({ ...receipt, ...untraced }, { ...wait, whenFull: "refuse" });
    this.#trimSoon(job.name);
    return added.children[0]!.id;
  }

  #trimSoon(name: string): void {
    if (this.#trimming.has(name)) return;
    this.#trimming.add(name);
    const { clock } = this.#cluster.host;
    // After an error, the next job tries again.
    void this.#cluster
      .queues()
      .then((queues) => trim(queues, name))
      .catch(() => {})
      .then(() => clock.wake(clock.now() + trimEveryMs, () => this.#trimming.delete(name)));
  }
}

async function trim(queues: Queues, name: string): Promise<void> {
  const receipts = queues.existing(receiptsOf(name));
  for (;;) {
    const { bytes, waiting, delayed: ended } = await receipts.counts({ consistency: "stale" });
    if (ended === 0 || bytes - (waiting - ended) * receiptBytes <= resultsBytesMax) return;
    const limit = Math.min(1_000, Math.ceil(ended / 20));
    const { messages } = await receipts.list({ state: "delayed", limit, consistency: "stale" });
    await receipts.delete(messages.map(({ id }) => id));
  }
}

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
