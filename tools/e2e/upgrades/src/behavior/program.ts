import { randomUUID } from "node:crypto";
import { rm } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { type ClusterHandle, openCluster } from "@coterie/cluster";
import { serve } from "../serve.ts";
import { access } from "./access.ts";
import type { Behavior, Behaviors, Context, Role } from "./behavior.ts";
import { data } from "./data.ts";
import { definitions } from "./definitions.ts";
import { delays } from "./delays.ts";
import { jobs } from "./jobs.ts";
import { objects } from "./objects.ts";
import { problems } from "./problems.ts";
import { queues } from "./queues.ts";
import { refusedInputs } from "./refused-inputs.ts";
import { schedules } from "./schedules.ts";
import { watches } from "./watches.ts";

const behaviors: Behaviors = {
  ...jobs,
  ...schedules,
  ...refusedInputs,
  ...queues,
  ...definitions,
  ...data,
  ...delays,
  ...objects,
  ...access,
  ...watches,
  ...problems,
};

export const list = (): [title: string, behavior: Omit<Behavior, "run">][] =>
  Object.entries(behaviors).map(([title, { run: _, ...rest }]) => [title, rest]);

export async function run(title: string, role: Role): Promise<unknown> {
  await using stack = new AsyncDisposableStack();
  const closeLater = (handle: ClusterHandle): ClusterHandle =>
    stack.adopt(handle, () => handle.close({ timeoutMs: 1_000 }));
  const directory = stack.adopt(randomUUID(), (path) => rm(path, { recursive: true }));
  const node = closeLater(await openCluster({ id: "a", directory }));
  const url = await serve(node);
  const tokenFor = async (scopes: string[]): Promise<string> =>
    (await node.tokens.create({ name: randomUUID().slice(0, 8), scopes })).token;
  const connect: Context["connect"] = async (token) => closeLater(await openCluster({ url, token }));
  const token = await tokenFor(["all"]);
  const cluster = role === "node" ? node : await connect(token);
  const result = behaviors[title]!.run({
    ...(await cluster.services(["store", "coordination", "queues", "tasks"])),
    cluster,
    connect,
    allowed: async (...scopes) => connect(await tokenFor(scopes)),
    http: (method, path, body, headers) =>
      fetch(`${url}/coterie/v1${path}`, {
        method,
        body: body ?? null,
        headers: { authorization: `Bearer ${token}`, "content-type": "application/json", ...headers },
      }),
  });
  return await Promise.race([result.catch((error) => `throws ${error}`), sleep(30_000, "does not end")]);
}
