import { deepStrictEqual } from "node:assert/strict";
import type { RabbitMq } from "./rabbitmq.ts";
import { Session } from "./session.ts";

/** Lets RabbitMQ federate an exchange of this broker, and checks which messages cross the link. */
export async function checkFederation(rabbit: RabbitMq, address: string): Promise<void> {
  await using upstream = await Session.open(address);
  await using downstream = await Session.open(rabbit.address);
  for (const { channel } of [upstream, downstream]) await channel.assertExchange("federated", "topic");
  await downstream.declare("federated");
  await downstream.channel.bindQueue("federated", "federated", "wanted.*");
  await rabbit.request("PUT", "parameters/federation-upstream/%2f/coterie", {
    value: { uri: `amqp://${address}` },
  });
  const definition = { "federation-upstream": "coterie" };
  await rabbit.request("PUT", "policies/%2f/federated", {
    pattern: "^federated$",
    "apply-to": "exchanges",
    definition,
  });
  const awaitText = async (text: string, before: () => Promise<unknown>): Promise<string[]> => {
    const texts: string[] = [];
    for (let tries = 0; tries < 100 && !texts.includes(text); tries++) {
      await before();
      texts.push(...(await downstream.texts("federated")));
    }
    return texts;
  };
  await awaitText("probe", () => upstream.publish("federated", "wanted.a", "probe"));
  await upstream.publish("federated", "other", "unbound");
  await upstream.publish("federated", "wanted.a", "far", {
    headers: { "x-received-from": [{ vhost: "/" }] },
  });
  await upstream.publish("federated", "wanted.a", "last");
  const texts = await awaitText("last", async () => {});
  deepStrictEqual(
    texts.filter((text) => text !== "probe"),
    ["last"],
  );
}
