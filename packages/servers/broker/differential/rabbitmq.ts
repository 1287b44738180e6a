import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "@coterie/test-support";
import type { Policy, Subject } from "./session.ts";

/** Debian's own script comes first, because the one that Debian puts on the PATH changes the user. */
const program = ["/usr/lib/rabbitmq/bin", ...(process.env.PATH ?? "").split(delimiter)]
  .map((folder) => join(folder, "rabbitmq-server"))
  .find(existsSync);

export const hasRabbitMq: boolean = program !== undefined;

/** RabbitMQ, on loopback, with its own folder. */
export class RabbitMq implements Subject, AsyncDisposable {
  readonly address: string;
  readonly #api: string;
  readonly #processes: readonly ChildProcess[];
  readonly #directory: string;

  private constructor(address: string, api: string, processes: readonly ChildProcess[], directory: string) {
    this.address = address;
    this.#api = api;
    this.#processes = processes;
    this.#directory = directory;
  }

  static async start(): Promise<RabbitMq> {
    const directory = await mkdtemp(join(tmpdir(), "rabbitmq-"));
    const [names, port, between, http] = (await freePorts(4)) as [number, number, number, number];
    const plugins = join(directory, "enabled_plugins");
    await writeFile(
      plugins,
      "[rabbitmq_management,rabbitmq_consistent_hash_exchange,rabbitmq_federation].\n",
    );
    const settings = join(directory, "rabbitmq.conf");
    await writeFile(settings, `management.tcp.ip = 127.0.0.1\nmanagement.tcp.port = ${http}\n`);
    const env = {
      ...process.env,
      HOME: directory,
      ERL_EPMD_PORT: `${names}`,
      ERL_EPMD_ADDRESS: "127.0.0.1",
      RABBITMQ_CONFIG_FILE: settings,
      RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: "+sbwt none +sbwtdcpu none +sbwtdio none",
      ERL_AFLAGS: "-kernel inet_dist_use_interface {127,0,0,1}",
      RABBITMQ_NODENAME: "test@localhost",
      RABBITMQ_NODE_IP_ADDRESS: "127.0.0.1",
      RABBITMQ_NODE_PORT: `${port}`,
      RABBITMQ_DIST_PORT: `${between}`,
      RABBITMQ_MNESIA_BASE: join(directory, "data"),
      RABBITMQ_LOG_BASE: join(directory, "log"),
      RABBITMQ_ENABLED_PLUGINS_FILE: plugins,
    };
    const options = { stdio: "ignore", env } as const;
    const processes = [
      spawn("epmd", ["-address", "127.0.0.1", "-port", `${names}`], options),
      spawn(program!, [], options),
    ];
    const started = new RabbitMq(`127.0.0.1:${port}`, `http://127.0.0.1:${http}/api/`, processes, directory);
    for (let tries = 0; ; tries++) {
      const socket = connect(port, "127.0.0.1");
      try {
        await once(socket, "connect");
        return started;
      } catch (error) {
        if (tries > 1_500) {
          await started[Symbol.asyncDispose]();
          throw error;
        }
        await sleep(200);
      } finally {
        socket.destroy();
      }
    }
  }

  /** Calls the HTTP API. */
  async request(method: string, path: string, body?: object): Promise<void> {
    const headers = { authorization: `Basic ${btoa("guest:guest")}`, "content-type": "application/json" };
    const signal = AbortSignal.timeout(30_000);
    const response = await fetch(this.#api + path, { method, headers, body: JSON.stringify(body), signal });
    const text = await response.text();
    if (!response.ok) throw new Error(`RabbitMQ answered ${method} ${path} with ${response.status}: ${text}`);
  }

  putPolicy({ name, ...policy }: Policy): Promise<void> {
    return this.request("PUT", `policies/%2f/${name}`, policy);
  }

  deletePolicy(name: string): Promise<void> {
    return this.request("DELETE", `policies/%2f/${name}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of this.#processes.toReversed()) {
      child.kill();
      if (child.exitCode === null && child.signalCode === null) await once(child, "exit");
    }
    await rm(this.#directory, { recursive: true, force: true });
  }
}
