import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { MemorySocket } from "../../simulation/memory-socket.ts";
import { admit } from "../../src/amqp091/connection.ts";
import { latestRules } from "../../src/core/rules.ts";
import { Server } from "../../src/node/server.ts";
import { DiskOverflow } from "../../src/node/storage/disk-overflow.ts";
import { settingsOf } from "../../src/options.ts";
import { declare } from "./harness.ts";

/** Starts brokers in virtual time. */
export async function startBrokers(nodes, options = {}, rules = latestRules) {
  const world = new World({
    seed: 1,
    nodes,
    start: async (host, voters) => {
      const overflow = await DiskOverflow.open(host.disk);
      const server = new Server(host, settingsOf({ log: createRaft, voters, ...options }), overflow);
      await server.join();
      return server;
    },
  });
  await world.until(() => world.ids.every((id) => world.node(id)?.machine.state.rules === rules), 10_000);
  return world;
}

/** A client of the first broker. */
export class VirtualClient {
  /** The methods that have arrived, and were not returned by `send` yet. */
  heard = [];
  isPaused = false;
  socket = Object.assign(new MemorySocket((_, method) => method && this.heard.push(method)), {
    pause: () => (this.isPaused = true),
    resume: () => (this.isPaused = false),
  });
  #world;

  constructor(world) {
    this.#world = world;
    world.on("n1", (server) => admit(server, this.socket.asSocket));
  }

  /** Connects, opens channel 1, and declares the queue q. */
  static async open(world, heartbeat = 0) {
    const client = new VirtualClient(world);
    await world.runFor(1);
    world.on("n1", () => client.socket.sendProtocolHeader());
    await world.runFor(1);
    const clientProperties = new Map([["capabilities", new Map([["connection.blocked", true]])]]);
    const response = Buffer.from("\0guest\0guest");
    await client.send(
      [0, "connection.start-ok", { clientProperties, mechanism: "PLAIN", response, locale: "" }],
      [0, "connection.tune-ok", { channelMax: 0, frameMax: 0, heartbeat }],
      [0, "connection.open", { vhost: "/" }],
    );
    await client.send([1, "channel.open", {}], [1, "queue.declare", { ...declare, queue: "q" }]);
    return client;
  }

  /** Sends requests, lets the broker work, and returns the names of the methods that have arrived, with their codes. */
  async send(...requests) {
    this.#world.on("n1", () => {
      for (const request of requests) this.socket.request(...request);
    });
    await this.#world.runFor(300);
    return this.heard.splice(0).map(({ name, args }) => (args.code ? `${name} ${args.code}` : name));
  }
}

export const publish = (body, channel = 1) => [
  channel,
  "basic.publish",
  { exchange: "", key: "q", mandatory: false, immediate: false },
  body,
];

export const bodiesIn = (world, queue = "q") =>
  world
    .node("n1")
    .messages(queue)
    .map(({ body }) => `${Buffer.from(body)}`);
