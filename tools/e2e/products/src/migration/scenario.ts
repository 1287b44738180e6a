// The steps of packages/servers/broker/docs/migrating.md.
import { isDeepStrictEqual } from "node:util";
import { freePorts } from "@coterie/test-support";
import { type Member, startCluster } from "../cluster.ts";
import type { Testbed } from "../testbed.ts";
import { HttpApi, type RabbitMq, startRabbitMq } from "./rabbitmq.ts";
import { defineShop, queues, Shop, urlOf } from "./shop.ts";

type Definitions = Record<string, readonly Record<string, unknown>[]>;

const comparedFields = {
  vhosts: ["name"],
  users: ["name", "password_hash", "tags"],
  permissions: ["user", "vhost", "configure", "write", "read"],
  policies: ["vhost", "name", "pattern", "apply-to", "definition", "priority"],
  exchanges: ["vhost", "name", "type", "durable", "arguments"],
  queues: ["vhost", "name", "durable", "arguments"],
  bindings: ["vhost", "source", "destination", "routing_key", "arguments"],
};

/** Imports RabbitMQ's definitions at one node, and expects all of them in the export of another node. */
async function copyDefinitions(from: HttpApi, to: HttpApi, otherNode: HttpApi): Promise<number> {
  const exported = await from.call<Definitions>("GET", "definitions");
  await to.call("POST", "definitions", exported);
  const imported = await otherNode.call<Definitions>("GET", "definitions");
  let count = 0;
  for (const [kind, fields] of Object.entries(comparedFields))
    for (const wanted of exported[kind]!) {
      if (
        !imported[kind]?.some((found) =>
          fields.every((field) => isDeepStrictEqual(found[field], wanted[field])),
        )
      )
        throw new Error(
          `the imported ${kind} lack ${JSON.stringify(wanted)}: ${JSON.stringify(imported[kind])}`,
        );
      count++;
    }
  return count;
}

/** The publishers move first. RabbitMQ fetches their messages for the consumers that it still has. */
async function movePublishers(rabbit: RabbitMq, members: readonly Member[], shop: Shop): Promise<number> {
  const stopConsumers = await shop.consume(rabbit.address);
  await shop.publish(rabbit.address, 100);
  const value = { uri: members.map(({ address }) => urlOf(address)), "ack-mode": "on-confirm" };
  await rabbit.api.call("PUT", "parameters/federation-upstream/shop/coterie", { value });
  const policy = {
    pattern: ".*",
    "apply-to": "queues",
    priority: 10,
    definition: { "federation-upstream": "coterie" },
  };
  await rabbit.api.call("PUT", "policies/shop/from-coterie", policy);
  await shop.publish(members[0]!.address, 500);
  await shop.awaitAll("RabbitMQ's consumers have all messages");
  await rabbit.api.call("DELETE", "policies/shop/from-coterie");
  await rabbit.api.call("DELETE", "parameters/federation-upstream/shop/coterie");
  await stopConsumers();
  return 500 * Object.keys(queues).length;
}

/** Shovels move what is left in RabbitMQ. The node that receives from them is killed on the way. */
async function moveBacklog(
  testbed: Testbed,
  rabbit: RabbitMq,
  members: readonly Member[],
  shop: Shop,
): Promise<number> {
  const [target, other] = members as [Member, Member];
  await shop.publish(rabbit.address, 3_000);
  const backlog = shop.outstanding;
  const stopConsumers = await shop.consume(other.address);
  for (const queue of Object.keys(queues)) {
    const source = { "src-uri": "amqp:///shop", "src-queue": queue, "src-prefetch-count": 10 };
    const destination = { "dest-uri": urlOf(target.address), "dest-queue": queue };
    const value = { ...source, ...destination, "ack-mode": "on-confirm", "reconnect-delay": 1 };
    await rabbit.api.call("PUT", `parameters/shovel/shop/${queue}`, { value });
  }
  await testbed.until("the shovels have begun", () => shop.outstanding < backlog);
  await target.kill();
  if ((await shop.waiting(rabbit.address)) === 0) throw new Error("the shovels had finished before the kill");
  await target.start();
  await shop.awaitAll("the new consumers have all messages");
  await testbed.until("RabbitMQ's queues are empty", async () => (await shop.waiting(rabbit.address)) === 0);
  await stopConsumers();
  return backlog;
}

export async function migration(testbed: Testbed): Promise<string> {
  const rabbit = await startRabbitMq(testbed);
  testbed.versions.push(`RabbitMQ ${rabbit.version}`, "@coterie/broker");
  await defineShop(rabbit.api);
  const ports = await freePorts(3);
  const members = await startCluster(testbed, "broker", (index) => ["--management", `${ports[index]}`]);
  const [api, otherApi] = ports.map((port) => new HttpApi(testbed, port)) as [HttpApi, HttpApi];
  for (const node of [api, otherApi])
    await testbed.until("the HTTP API answers", () => node.call("GET", "overview"));
  const definitions = await copyDefinitions(rabbit.api, api, otherApi);
  const shop = new Shop(testbed);
  const federated = await movePublishers(rabbit, members, shop);
  const shovelled = await moveBacklog(testbed, rabbit, members, shop);
  return `${definitions} definitions imported; ${federated} messages by queue federation; ${shovelled} by shovels through kill -9 of their node; none lost, ${shop.duplicates} delivered twice`;
}
