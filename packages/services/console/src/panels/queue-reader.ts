import type { MessageInfo, MessageState, QueueInfo, Queues } from "@coterie/queue";
import type { ConsoleCluster } from "../console-cluster.ts";
import type { Page, PageQuery, Row } from "../panel.ts";
import { checkOpen, here, isOpen } from "./services.ts";

/** A queue, and what it is used for. */
export interface KnownQueue extends QueueInfo {
  /** `dead`: holds messages that failed in other queues. `internal`: has the outputs or the schedules of tasks. */
  readonly kind: "work" | "dead" | "internal";
  /** The queues that put their dead letters into this queue. */
  readonly sources: readonly string[];
}

/** Which messages a page lists. */
export interface Selection {
  /** In the order of their names. */
  readonly queues: readonly KnownQueue[];
  readonly states?: readonly MessageState[];
  readonly rowOf: (message: MessageInfo) => Row;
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
  /** The parts of one page share a listing. */
  #listing: Promise<readonly KnownQueue[]> | undefined;

  constructor(cluster: ConsoleCluster) {
    this.cluster = cluster;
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
    for (let after: string | undefined = ""; after !== undefined; ) {
      const page = await queues.list({ after, limit: 1_000, ...here(signal) });
      all.push(...page.queues);
      after = page.next;
    }
    const byTarget = Map.groupBy(all, ({ deadLetters }) => deadLetters);
    return all.map((queue) => {
      const { name, deadLetters } = queue;
      const isInternal = /^(replies|coterie)\./.test(name) && deadLetters === null;
      const sources = byTarget.get(name)?.map((source) => source.name) ?? [];
      return {
        ...queue,
        sources,
        kind: sources.length > 0 || name.endsWith(".dead") ? "dead" : isInternal ? "internal" : "work",
      };
    });
  }

  /** A page of the messages of several queues. The user may search for the name of a queue, or the number of a message. */
  async messages({ queues: wanted, states, rowOf }: Selection, query: PageQuery): Promise<Page> {
    const { search, after, signal } = query;
    const limit = Math.min(query.limit, messagesMax);
    const queues = await this.queues(signal);
    const number = /^#?([1-9]\d{0,14})$/.exec(search.trim())?.[1];
    const found = number === undefined ? null : await queues.inspect(Number(number), here(signal));
    if (found && wanted.some(({ name }) => name === found.queue) && (states?.includes(found.state) ?? true))
      return { rows: [rowOf(found)] };
    const [first, cursor] = after === "" ? ["", ""] : (JSON.parse(after) as [queue: string, cursor: string]);
    const isFound = ({ name, sources }: KnownQueue): boolean =>
      [name, ...sources].some((one) => one.includes(search));
    const rows: Row[] = [];
    for (const { name } of wanted.filter((queue) => queue.name >= first && isFound(queue))) {
      if (rows.length >= limit) return { rows, next: JSON.stringify([name, ""]) };
      const part = {
        ...(states && { state: states }),
        after: name === first ? cursor : "",
        limit: limit - rows.length,
      };
      const { messages, next } = await queues.existing(name).list({ ...part, ...here(signal) });
      rows.push(...messages.map(rowOf));
      if (next !== undefined) return { rows, next: JSON.stringify([name, next]) };
    }
    return { rows };
  }
}
