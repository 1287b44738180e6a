import { Deadline, type Host } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import type { MessageInfo, MessagesPage, Queues } from "@coterie/queue";
import { rethrowAfter } from "@coterie/service-kit/internal";
import { ignoreMissing } from "../queues/queue-tail.ts";
import type { StoredTasks, TaskMessage } from "../stored-tasks.ts";

const retriesMax = 1_000;

/** Retries jobs that have used all their attempts. Until then, the queue retries them: see its `core/retries/backoff.ts`. */
export class TaskRetries {
  readonly #host: Host;
  readonly #queues: Queues;
  readonly #stored: StoredTasks;

  constructor(host: Host, queues: Queues, stored: StoredTasks) {
    this.#host = host;
    this.#queues = queues;
    this.#stored = stored;
  }

  async retry(id: number, wait: Wait): Promise<boolean> {
    const time = new Deadline(this.#host.clock, wait);
    const message = await this.#stored.find(id, time.left);
    if (message?.death === undefined) return false;
    const { run } = message.body;
    if (message.death.isSuperseded) {
      this.#host.warn(
        `Job ${id} of ${message.death.queue} is not retried, because a later job has replaced it.`,
      );
      return false;
    }
    if (message.death.isFinal && run) {
      this.#host.warn(
        `Job ${id} of ${message.death.queue} is not retried, because run "${run.id}" of ${run.type} has handled its failure. Retry that run, or start a new one.`,
      );
      return false;
    }
    return (await this.#retryWithChildren(message, time)).length > 0;
  }

  /** A parent would fail again without its failed children. So they are retried, and bring it back. Returns the jobs of its name. */
  async #retryWithChildren(root: MessageInfo<TaskMessage<unknown>>, time: Deadline): Promise<number[]> {
    const [all, causes] = [[root], [] as MessageInfo[]];
    for (const job of all) {
      const failed =
        job.body.onChildFailure === "continue" ? [] : (job.outcomes ?? []).filter(({ isDone }) => !isDone);
      if (failed.length === 0) causes.push(job);
      for (const { id } of failed) {
        const child = await this.#stored.find(id, time.left);
        if (child?.death === undefined) {
          this.#host.warn(
            `Job ${root.id} of ${root.death!.queue} is not retried, because it needs job ${id}, which was cancelled, has expired or was moved. Add the flow again.`,
          );
          return [];
        }
        all.push(child);
      }
    }
    let count = 0;
    for (const same of Map.groupBy(causes, ({ queue, death }) =>
      JSON.stringify([queue, death!.queue]),
    ).values())
      for (let at = 0; at < same.length; at += retriesMax) {
        const ids = same.slice(at, at + retriesMax).map(({ id }) => id);
        count += (await this.#queues.existing(same[0]!.queue).move(ids, same[0]!.death!.queue, time.left))
          .length;
      }
    return count > 0 ? all.filter(({ death }) => death!.queue === root.death!.queue).map(({ id }) => id) : [];
  }

  /** Goes through the failed jobs once, by id. So it ends even if the jobs fail again at once. */
  async retryAll(name: string, wait: Wait): Promise<number> {
    const time = new Deadline(this.#host.clock, wait);
    const dead = await this.#stored.deadLettersOf(name, time.left);
    let count = 0;
    let skipped = 0;
    try {
      for (let after: string | undefined = ""; dead !== undefined && after !== undefined;) {
        const page: MessagesPage | undefined = await dead
          .list({ after, limit: retriesMax, ...time.left })
          .catch(ignoreMissing);
        const own = page?.messages.filter(({ death }) => death?.queue === name) ?? [];
        const ids: number[] = [];
        for (const { id, death, childrenLeft } of own) {
          const parent =
            childrenLeft === undefined || death!.isSuperseded ? null : await this.#stored.find(id, time.left);
          if (death!.isFinal) skipped++;
          else if (parent?.death) count += (await this.#retryWithChildren(parent, time)).length;
          else ids.push(id);
        }
        if (ids.length > 0) count += (await dead.move(ids, name, time.left)).length;
        after = page?.next;
      }
    } catch (error) {
      // Earlier pages have been retried.
      rethrowAfter(count, error);
    }
    if (skipped > 0)
      this.#host.warn(
        `retryAll has skipped ${skipped} of the failed jobs of ${name}, because their runs have handled the failures. Retry those runs, or start new ones.`,
      );
    return count;
  }
}
