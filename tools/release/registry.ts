import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { plainEnvironment } from "./command.ts";

/** A local npm registry, which runs until it is disposed of. */
export interface Registry extends AsyncDisposable {
  readonly url: string;
  /** An npm configuration file that uses this registry and can publish to it. */
  readonly userconfig: string;
  /** Environment variables that make npm and pnpm use this registry. */
  readonly env: Readonly<Record<string, string>>;
}

/** Returns `wanted`, or any free port if it is 0. Rejects a port in use, because its server could be another registry. */
export async function freePort(wanted: number): Promise<number> {
  const server = createServer().listen(wanted, "127.0.0.1");
  await once(server, "listening").catch((cause: unknown) => {
    throw new Error(`cannot listen on port ${wanted}: choose another one with --port`, { cause });
  });
  await using _ = server;
  return (server.address() as AddressInfo).port;
}

/** Packages of this project are only published here, without authentication; all others come from the uplink. */
function configuration(folder: string, uplink: string): string {
  return JSON.stringify({
    storage: join(folder, "storage"),
    auth: { htpasswd: { file: join(folder, "htpasswd"), max_users: -1 } },
    uplinks: { upstream: { url: uplink, maxage: "30m", cache: true } },
    packages: {
      "@coterie/*": { access: "$all", publish: "$all", unpublish: "$all" },
      coterie: { access: "$all", publish: "$all", unpublish: "$all" },
      "**": { access: "$all", proxy: "upstream" },
    },
    web: { enable: false },
    log: { type: "stdout", format: "json", level: "warn" },
    server: { keepAliveTimeout: 5 },
  });
}

async function untilItAnswers(url: string, child: ChildProcess, output: () => string): Promise<void> {
  for (const started = Date.now(); Date.now() - started < 60_000;) {
    if (child.exitCode !== null || child.signalCode !== null) break;
    const ready = await fetch(`${url}/-/ping`, { signal: AbortSignal.timeout(1000) }).catch(() => undefined);
    if (ready?.ok) return;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  throw new Error(`verdaccio did not start at ${url}:\n${output()}`);
}

async function stop(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = new Promise((resolve) => child.once("close", resolve));
  child.kill("SIGTERM");
  const force = setTimeout(() => child.kill("SIGKILL"), 5000);
  await ended;
  clearTimeout(force);
}

/** Starts verdaccio on loopback. It writes only to `folder`, which also contains its npm configuration. */
export async function startRegistry(folder: string, uplink: string, wantedPort = 0): Promise<Registry> {
  await mkdir(folder, { recursive: true });
  const config = join(folder, "config.json");
  await writeFile(config, configuration(folder, uplink));
  const port = await freePort(wantedPort);
  const url = `http://127.0.0.1:${port}`;
  const userconfig = join(folder, "npmrc");
  await writeFile(
    userconfig,
    `registry=${url}/\n@coterie:registry=${url}/\n//127.0.0.1:${port}/:_authToken=rehearsal\n`,
  );

  const child = spawn(
    "node",
    [
      join(import.meta.dirname, "node_modules/verdaccio/bin/verdaccio"),
      "--config",
      config,
      "--listen",
      `127.0.0.1:${port}`,
    ],
    { cwd: folder, env: plainEnvironment(), stdio: ["ignore", "pipe", "pipe"] },
  );
  // Stop the registry when this process exits.
  const kill = (): void => {
    child.kill("SIGKILL");
  };
  process.once("exit", kill);
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (chunk: string) => {
      output = (output + chunk).slice(-10_000);
    });
  try {
    await untilItAnswers(url, child, () => output);
  } catch (error) {
    await stop(child);
    throw error;
  }
  return {
    url,
    userconfig,
    env: {
      NPM_CONFIG_USERCONFIG: userconfig,
      NPM_CONFIG_REGISTRY: `${url}/`,
      PNPM_CONFIG_NPMRC_AUTH_FILE: userconfig,
      PNPM_CONFIG_REGISTRY: `${url}/`,
    },
    async [Symbol.asyncDispose]() {
      process.off("exit", kill);
      await stop(child);
    },
  };
}
