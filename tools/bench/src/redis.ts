import { spawnSync } from "node:child_process";
import { freePort } from "@coterie/test-support";
import { listening, type Servers } from "./servers.ts";

/** The version of `redis-server` on the path, if there is one. */
export function redisVersion(): string | undefined {
  const { stdout } = spawnSync("redis-server", ["--version"], { encoding: "utf8" });
  return /v=(\S+)/.exec(stdout ?? "")?.[1];
}

/**
 * Starts a Redis server that syncs each write before it answers, or once a second. With its default settings, it has no log, and
 * only saves a snapshot now and then. Resolves with its address.
 */
export async function startRedis(
  servers: Servers,
  sync: "always" | "everysec" | "default",
): Promise<{ readonly host: string; readonly port: number }> {
  const port = await freePort();
  const log = sync === "default" ? {} : { appendonly: "yes", appendfsync: sync, save: "" };
  const options = { port, bind: "127.0.0.1", dir: servers.directory, ...log };
  const args = Object.entries(options).flatMap(([name, value]) => [`--${name}`, `${value}`]);
  servers.start("redis-server", [...args, "--maxmemory-policy", "noeviction"]);
  await listening(port);
  return { host: "127.0.0.1", port };
}
