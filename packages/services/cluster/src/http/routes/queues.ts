import type { Wait } from "@coterie/ports";
import type { Queue, QueueOptions } from "@coterie/queue";
import { demandRemovable, isReservedQueue } from "@coterie/service-kit/internal";
import type { Access } from "@coterie/service-kit/internal/gateway";
import {
  type ApiAnswer,
  type ApiRequest,
  json,
  noContent,
  Problem,
  type Routes,
  wholeNumber,
} from "@coterie/service-kit/internal/http-api";
import type { ClusterHandle } from "../../cluster.ts";
import { listedQueues } from "./listed-queues.ts";
import { jsonBody, malformed, numberOf, plain } from "./values.ts";

/** The routes with which an operator repairs queues and schedules. */
export function queueRoutes(cluster: ClusterHandle, access: Access): Routes {
  const open = async (name: string, wait: Wait, right: "read" | "write" = "write"): Promise<Queue> => {
    access.demand("queues", right, name);
    const queues = await cluster.queues(wait);
    // A misspelled name must not look like a success.
    if (!isReservedQueue(name) && (await queues.names(wait)).includes(name)) return queues.existing(name);
    throw new Problem(404, "JOB_NOT_FOUND", `There is no queue with the name ${name.slice(0, 200)}.`);
  };
  const demandDeadLetters = async (queue: Queue, wait: Wait): Promise<void> => {
    const { deadLetters } = await queue.options(wait);
    if (deadLetters !== null) access.demand("queues", "write", deadLetters);
  };
  const changing =
    (change: (queue: Queue, request: ApiRequest) => Promise<unknown>) =>
    async (request: ApiRequest): Promise<ApiAnswer> => {
      const count = await change(await open(request.name, request.wait), request);
      return count === undefined ? noContent : json({ count });
    };
  return {
    "/queues": {
      async GET(request) {
        const { query, wait } = request;
        access.demand("queues", "read", "");
        const page = { after: query.after ?? "", limit: numberOf(request, "limit"), ...wait };
        const service = await cluster.queues(wait);
        const { queues, next } = await service.list(page);
        return json({ queues: await listedQueues(service, queues, wait), next });
      },
    },
    "/queues/{name}/options": {
      async GET({ name, wait }) {
        const queue = await open(name, wait, "read");
        return json({ options: await queue.options(wait), origins: await queue.origins(wait) });
      },
      async POST(request) {
        const { name, wait } = request;
        access.demand("queues", "write", name);
        // A dead-letter queue exists only from the first failure on.
        const options = await optionsIn(request, await open(name.replace(/\.dead$/, ""), wait));
        await (await cluster.tasks(wait)).configure(name, { ...options, ...wait });
        return noContent;
      },
    },
    "/queues/{name}/pause": { POST: changing((queue, { wait }) => queue.pause(wait)) },
    "/queues/{name}/resume": { POST: changing((queue, { wait }) => queue.resume(wait)) },
    "/queues/{name}/retry": {
      POST: changing(async (queue, { name, query, wait }) => {
        await demandDeadLetters(queue, wait);
        const tasks = await cluster.tasks(wait);
        if (query.number === undefined) return tasks.retryAll(name, wait);
        const id = wholeNumber("number", query.number, [1, Number.MAX_SAFE_INTEGER], "MALFORMED_REQUEST");
        const job = await tasks.get(name, id, wait);
        if (job !== null && (await tasks.retry(id, wait))) return 1;
        if (job?.run && job.status === "failed")
          throw new Problem(
            409,
            "WORKFLOW_USAGE",
            `Job ${id} cannot be retried alone. Retry its run "${job.run.id}" of ${job.run.type}, or start a new one.`,
          );
        throw new Problem(404, "JOB_NOT_FOUND", `There is no failed job ${id} with the name ${name}.`);
      }),
    },
    "/queues/{name}/purge": {
      POST: changing(async (queue, { query: { only }, wait }) => {
        demandRemovable([queue.name]);
        if (only === "waiting") return queue.purge(wait);
        if (only !== "failed") throw malformed("only must be waiting or failed.");
        await demandDeadLetters(queue, wait);
        return deleteFailed(cluster, queue, wait);
      }),
    },
    "/queues/{name}/move": {
      POST: changing(async (queue, { query: { to }, wait }) => {
        if (to === undefined) throw malformed("Name the other queue in the parameter to.");
        demandRemovable([queue.name]);
        return queue.moveTo((await open(to, wait)).name, wait);
      }),
    },
    "/schedules": {
      async GET({ wait }) {
        access.demand("queues", "read", "");
        const all = await (await cluster.tasks(wait)).storedSchedules({ ...wait, all: true });
        return json({ schedules: all.map(({ input: _, ...schedule }) => plain(schedule)) });
      },
    },
    "/schedules/{name}/{schedule}": {
      async DELETE({ name, moreNames, wait }) {
        access.demand("queues", "write", name);
        if (await (await cluster.tasks(wait)).removeSchedule(name, moreNames![0]!, wait)) return noContent;
        throw new Problem(404, "JOB_NOT_FOUND", "No stored schedule has this name and id.");
      },
    },
  };
}

/** Takes only numbers, because the other options reach queues that the token may not use. Throws `Problem`. */
async function optionsIn(request: ApiRequest, queue: Queue): Promise<QueueOptions> {
  const [body, current] = [await jsonBody(request), await queue.options(request.wait)];
  if (typeof body !== "object" || body === null) throw malformed('Send an object such as {"ttlMs":60000}.');
  const known = Object.entries(current).flatMap(([name, value]) => (typeof value === "number" ? name : []));
  const reset = Object.entries(body).flatMap(([name, value]) =>
    value === "default" && Object.hasOwn(current, name) ? name : [],
  );
  const options: QueueOptions = Object.fromEntries(
    Object.entries(body)
      .filter(([name]) => !reset.includes(name))
      .map(([name, value]) => {
        if (!known.includes(name))
          throw malformed(`The option ${name.slice(0, 40)} is unknown. Use ${known.join(", ")}.`);
        return [name, value ?? Number.POSITIVE_INFINITY];
      }),
  );
  return { ...options, ...(reset.length > 0 && { reset }) };
}

/** Other names may share the dead-letter queue, and keep their jobs. */
async function deleteFailed(cluster: ClusterHandle, queue: Queue, wait: Wait): Promise<number> {
  const { deadLetters } = await queue.options(wait);
  const queues = await cluster.queues(wait);
  // A dead-letter queue exists only from the first failure on.
  if (deadLetters === null || !(await queues.names(wait)).includes(deadLetters)) return 0;
  const dead = queues.existing(deadLetters);
  let count = 0;
  for (let after: string | undefined = ""; after !== undefined;) {
    const page: Awaited<ReturnType<Queue["list"]>> = await dead.list({ after, limit: 1_000, ...wait });
    const ids = page.messages.filter(({ death }) => death?.queue === queue.name).map(({ id }) => id);
    if (ids.length > 0) count += (await dead.delete(ids, wait)).length;
    after = page.next;
  }
  return count;
}
