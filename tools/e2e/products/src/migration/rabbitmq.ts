import { dirname, join } from "node:path";
import { freePorts } from "@coterie/test-support";
import { fromCondaForge, requireProgram } from "../programs.ts";
import type { Testbed } from "../testbed.ts";

/** A client of the HTTP API of RabbitMQ or of @coterie/broker. */
export class HttpApi {
  readonly #testbed: Testbed;
  readonly #port: number;

  constructor(testbed: Testbed, port: number) {
    this.#testbed = testbed;
    this.#port = port;
  }

  async call<Result>(method: string, path: string, body?: object): Promise<Result> {
    const response = await fetch(`http://127.0.0.1:${this.#port}/api/${path}`, {
      method,
      headers: { authorization: `Basic ${btoa("guest:guest")}`, "content-type": "application/json" },
      body: body === undefined ? null : JSON.stringify(body),
      signal: this.#testbed.deadline(),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} /api/${path}: ${response.status} ${text}`);
    return (text === "" ? undefined : JSON.parse(text)) as Result;
  }
}

export interface RabbitMq {
  readonly address: string;
  readonly api: HttpApi;
  readonly version: string;
}

/** Starts RabbitMQ on loopback, with its own folder and name server. */
export async function startRabbitMq(testbed: Testbed): Promise<RabbitMq> {
  const install = fromCondaForge("rabbitmq-server=4.2");
  const server = requireProgram("rabbitmq-server", install);
  const epmd = join(dirname(requireProgram("erl", install)), "epmd");
  const [names, port, between, http] = (await freePorts(4)) as [number, number, number, number];
  const configuration = [
    `listeners.tcp.1 = 127.0.0.1:${port}`,
    "management.tcp.ip = 127.0.0.1",
    `management.tcp.port = ${http}`,
    "log.console = true",
  ];
  const plugins = "[rabbitmq_management,rabbitmq_shovel,rabbitmq_federation].\n";
  testbed.start("epmd", epmd, ["-address", "127.0.0.1", "-port", `${names}`]);
  testbed.start("rabbitmq", server, [], {
    env: {
      LANG: "C.UTF-8",
      ERL_EPMD_PORT: `${names}`,
      ERL_EPMD_ADDRESS: "127.0.0.1",
      ERL_AFLAGS: "-kernel inet_dist_use_interface {127,0,0,1}",
      ERL_CRASH_DUMP: testbed.path("erl_crash.dump"),
      RABBITMQ_NODENAME: "products@localhost",
      RABBITMQ_DIST_PORT: `${between}`,
      RABBITMQ_CONFIG_FILE: testbed.write("rabbitmq.conf", `${configuration.join("\n")}\n`),
      RABBITMQ_ENABLED_PLUGINS_FILE: testbed.write("enabled_plugins", plugins),
      RABBITMQ_MNESIA_BASE: testbed.path("rabbitmq"),
      RABBITMQ_LOG_BASE: testbed.path("rabbitmq-log"),
    },
  });
  const api = new HttpApi(testbed, http);
  await testbed.until("RabbitMQ listens", () => api.call("GET", `health/checks/port-listener/${port}`));
  const { rabbitmq_version } = await api.call<{ rabbitmq_version: string }>("GET", "overview");
  testbed.note("RabbitMQ listens");
  return { address: `127.0.0.1:${port}`, api, version: rabbitmq_version };
}
