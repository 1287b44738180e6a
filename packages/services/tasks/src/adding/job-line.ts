import type { Deadline } from "@coterie/node-kit";
import type { Flow, Queues } from "@coterie/queue";
import type { BaseQueues } from "@coterie/queue/internal";
import { values } from "@coterie/state-machine";
import { awaitQueues, openQueue } from "../queues/open-queue.ts";

/** The jobs of one call. */
export interface Adding {
  readonly flows: readonly Flow[];
  readonly names: Iterable<string>;
  /** The schemas that check asynchronously. */
  readonly checks: readonly Promise<unknown>[];
}

const bodies = values<unknown>();

/**
 * Sends jobs at once if it can. A job that must wait for its queue or its schema is copied, because its caller may change the
 * arguments. Later jobs with the same key or id wait behind it.
 */
export class JobLine {
  readonly #queues: BaseQueues;
  /** For each key or id: resolves once all of its waiting jobs have left. */
  readonly #tails: Map<string, Promise<unknown>> = new Map();

  constructor(queues: Queues) {
    this.#queues = queues as BaseQueues;
  }

  send<Result>(
    adding: Adding,
    time: Deadline,
    put: (flows: readonly Flow[]) => Promise<Result>,
  ): Promise<Result> {
    const { flows, names, checks } = adding;
    const earlier =
      this.#tails.size === 0 ? [] : lanesOf(flows).flatMap((lane) => this.#tails.get(lane) ?? []);
    const isReady =
      earlier.length + checks.length === 0 && [...names].every((name) => this.#queues.knows(name));
    return isReady ? put(flows) : this.#sendLater(adding, Promise.all(earlier), time, put);
  }

  async #sendLater<Result>(
    { flows, names, checks }: Adding,
    earlier: Promise<unknown>,
    time: Deadline,
    put: (flows: readonly Flow[]) => Promise<Result>,
  ): Promise<Result> {
    const [copies, lanes] = [flows.map(copyOf), lanesOf(flows)];
    const left = Promise.withResolvers<void>();
    const tail: Promise<void> = Promise.all([earlier, left.promise]).then(() => {
      for (const lane of lanes) if (this.#tails.get(lane) === tail) this.#tails.delete(lane);
    });
    for (const lane of lanes) this.#tails.set(lane, tail);
    try {
      if (checks.length > 0)
        await time.race(
          Promise.all(checks),
          `The schema has not checked the input within ${time.timeoutMs} ms. No job was added.`,
        );
      await Promise.all([...names].map((name) => openQueue(time, this.#queues, name)));
      await awaitQueues(time, earlier);
      // The next job follows without waiting for the result.
      return put(copies);
    } finally {
      left.resolve();
    }
  }
}

function lanesOf(flows: readonly Flow[]): string[] {
  return flows.flatMap(({ queue, key, id, children = [] }) => [
    ...[key, id].filter((text) => typeof text === "string").map((text) => `${String(queue)}\0${text}`),
    ...lanesOf(children),
  ]);
}

function copyOf(flow: Flow): Flow {
  const { body, tags, at, children } = flow;
  return {
    ...flow,
    body: copyOfBody(body),
    ...(Array.isArray(tags) && { tags: [...tags] }),
    ...(at instanceof Date && { at: new Date(at) }),
    ...(children && { children: children.map(copyOf) }),
  };
}

function copyOfBody(body: unknown): unknown {
  try {
    return bodies.decode(bodies.encode(body));
  } catch {
    // The put reports this, unless the schema refuses the input first.
    return body;
  }
}
