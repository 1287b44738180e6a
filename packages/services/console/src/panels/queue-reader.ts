import type { MessageInfo, QueueInfo, Queues } from "@coterie/queue";
import { internalQueueOf, type QueueOwner } from "@coterie/service-kit/internal";
import type { ConsoleCluster } from "../console-cluster.ts";
import { numberIn } from "../format.ts";
import type { Page, PageQuery, Row } from "../panel.ts";
import { Scans } from "../scans.ts";
import { checkOpen, here, isOpen } from "./services.ts";

/** A queue, and what it is used for. */
export interface KnownQueue extends QueueInfo {
  /** `dead`: holds messages that failed in other queues. `internal`: Coterie keeps it for itself. */
  readonly kind: "work" | "dead" | "internal";
  /** What an internal queue works for. */
  readonly owner: QueueOwner | undefined;
  /** The queues that put their dead letters into this queue. */
  readonly sources: readonly string[];
}

/** A row of a message has several controls, so a browser takes long to show a hundred. */
const messagesMax = 50;

export const sizeOf = ({ counts }: QueueInfo): number => counts.ready + counts.waiting + counts.held;

export function sumOf(queues: readonly KnownQueue[], count: (queue: KnownQueue) => number): number {
  return queues.reduce((sum, queue) => sum + count(queue), 0);
}

/** Reads the queues of a cluster, without opening or creating anything. */
export class QueueReader {
  readonly cluster: ConsoleCluster;
  readonly scans: Scans;
  /** The parts of one page share a listing. */
  #listing: Promise<readonly KnownQueue[]> | undefined;

  constructor(cluster: ConsoleCluster) {
    this.cluster = cluster;
    this.scans = new Scans(cluster.host.clock);
  }

  queues(signal: AbortSignal): Promise<Queues> {
    return checkOpen(this.cluster, "queues").queues({ signal });
  }

  /** All queues by name. A group has at most 10,000. */
  async all(signal: AbortSignal): Promise<readonly KnownQueue[]> {
    if (!isOpen(this.cluster, "queues")) return [];
    this.#listing ??= this.#list(signal).finally(() => {
      this.#listing = undefined;
    });
    return this.#listing;
  }

  async #list(signal: AbortSignal): Promise<readonly KnownQueue[]> {
    const queues = await this.queues(signal);
    const all: QueueInfo[] = [];
    for (let after: string | undefined = ""; after !== undefined;) {
      const page = await queues.list({ after, limit: 1_000, ...here(signal) });
      all.push(...page.queues);
      after = page.next;
    }
    const byTarget = Map.groupBy(all, ({ deadLetters }) => deadLetters);
    const failureQueues = new Map(all.map(({ name, failureQueue }) => [name, failureQueue]));
    return all.map((queue) => {
      const { name } = queue;
      const sources = byTarget.get(name)?.map((source) => source.name) ?? [];
      const isDead = sources.length > 0 || name.endsWith(".dead");
      const internal = isDead ? undefined : internalQueueOf(name, (other) => failureQueues.get(other));
      return {
        ...queue,
        sources,
        owner: internal?.owner,
        kind: isDead ? "dead" : internal ? "internal" : "work",
      };
    });
  }

  /** A page of the messages of one queue, in the order of delivery. The user may search for the number of a message. */
  async messages(name: string, query: PageQuery, rowOf: (message: MessageInfo) => Row): Promise<Page> {
    const { search, after, signal } = query;
    const queues = await this.queues(signal);
    if (search !== "") {
      const number = numberIn(search);
      const found = number === undefined ? null : await queues.inspect(number, here(signal));
      return { rows: found?.queue === name ? [rowOf(found)] : [] };
    }
    const limit = Math.min(query.limit, messagesMax);
    const { messages, next } = await queues.existing(name).list({ after, limit, ...here(signal) });
    return { rows: messages.map(rowOf), next };
  }
}
