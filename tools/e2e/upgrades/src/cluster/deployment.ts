// Three nodes and two clients. The processes c1 and c2 share the folder of node c.
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import type { ClusterOptions } from "@coterie/cluster";
import { freePorts } from "@coterie/test-support";
import { folder, type Process, type Release, start } from "../trial.ts";
import type * as Program from "./program.ts";

export type App = Process<typeof Program>;
export type Name = "a" | "b" | "c1" | "c2" | "producer" | "worker";

export const nodes: readonly string[] = ["a", "b", "c"];
export const ledgerFile: string = join(folder, "ledger.jsonl");
export const backup = { url: join(folder, "backup"), key: randomBytes(32).toString("hex") };
export const running = {} as Record<Name, App>;

export const secret = randomBytes(32).toString("hex");
export const seeds = (await freePorts(3)).map((port) => `tcp://127.0.0.1:${port}`);
const ports = await freePorts(2);
const url = ports.map((port) => `http://127.0.0.1:${port}`).join();
/** How a client connects. The first start adds the token. */
export const client: { readonly url: string; token?: string } = { url };

const places: Record<Name, { node?: string; port?: number; duties: Program.Duty[] }> = {
  a: { node: "a", port: ports[0]!, duties: ["work", "produce", "edit"] },
  b: { node: "b", port: ports[1]!, duties: ["edit"] },
  c1: { node: "c", duties: ["work"] },
  c2: { node: "c", duties: ["produce"] },
  producer: { duties: ["produce"] },
  worker: { duties: ["work"] },
};

export const startApp = (release: Release, label: string): Promise<App> =>
  start(release, new URL("program.ts", import.meta.url), label);

export function optionsOf(id: string): ClusterOptions {
  return {
    id,
    directory: join(folder, id),
    listen: seeds[nodes.indexOf(id)]!,
    seeds,
    founders: nodes,
    secret,
    backup,
  };
}

async function open(name: Name, app: App, release: Release): Promise<void> {
  const { node, port, duties } = places[name];
  await app.call("open", node ? optionsOf(node) : client, port);
  await app.call("load", duties, ledgerFile, release);
  running[name] = app;
}

async function stop(app: App): Promise<void> {
  await app.call("close");
  await app[Symbol.asyncDispose]();
}

/** Starts the nodes among these processes together, and then the others. */
export async function startSome(release: Release, names: readonly Name[]): Promise<void> {
  const together = (some: Name[]): Promise<unknown> =>
    Promise.all(some.map(async (name) => open(name, await startApp(release, name), release)));
  const isNode = (name: Name): boolean => ["a", "b", "c1"].includes(name);
  await together(names.filter(isNode));
  client.token ??= await running.a.call("createToken");
  await together(names.filter((name) => !isNode(name)));
}

export async function killAll(): Promise<void> {
  await Promise.all(Object.values(running).map((app) => app[Symbol.asyncDispose]()));
}

export async function stopLoad(): Promise<void> {
  await Promise.all(Object.values(running).map((app) => app.call("stopLoad")));
}

export async function stopAll(): Promise<void> {
  await stopLoad();
  // Node b is last, because it has no work that needs a majority.
  for (const name of ["producer", "worker", "a", "c2", "c1", "b"] as const) await stop(running[name]);
}
