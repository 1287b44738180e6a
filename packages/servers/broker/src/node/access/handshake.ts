import type { Socket } from "node:net";
import type { Arguments } from "../../amqp/methods.ts";
import { Reader } from "../../amqp/reader.ts";
import { readTable, type Table } from "../../amqp/table.ts";
import { type Access, keyOf } from "../../core/access/access.ts";
import { certificateNames } from "../connections/tls.ts";

/** The release of RabbitMQ whose behavior the broker follows. */
export const rabbitVersion = "4.2.0";

/** Clients use the product and the version to decide which features they can use. */
export const serverProperties: Table = new Map(
  Object.entries({
    product: "RabbitMQ",
    version: rabbitVersion,
    platform: "Node.js",
    copyright: "Coterie, MIT",
    information: "This is @coterie/broker, which serves RabbitMQ's clients",
    capabilities: new Map(
      [
        "publisher_confirms",
        "exchange_exchange_bindings",
        "basic.nack",
        "consumer_cancel_notify",
        "connection.blocked",
        "consumer_priorities",
        "authentication_failure_close",
        "per_consumer_qos",
        "direct_reply_to",
      ].map((name) => [name, true]),
    ),
  }),
);

/** The global parameter `cluster_name`, as in RabbitMQ. */
export function clusterName({ parameters }: Access): string {
  const name = parameters.get(keyOf("", "", "cluster_name"))?.value;
  return typeof name === "string" ? name : "coterie";
}

export function greeting(access: Access, socket: Socket): Arguments<"connection.start"> {
  const external = certificateNames(socket).length > 0 ? " EXTERNAL" : "";
  return {
    major: 0,
    minor: 9,
    serverProperties: new Map([...serverProperties, ["cluster_name", clusterName(access)]]),
    mechanisms: Buffer.from(`PLAIN AMQPLAIN ANONYMOUS${external}`),
    locales: Buffer.from("en_US"),
  };
}

interface Credentials {
  readonly user: string;
  readonly password: string;
}

export function credentialsOf({
  mechanism,
  response,
}: Arguments<"connection.start-ok">): Credentials | undefined {
  // As in RabbitMQ, anonymous clients are logged in as guest.
  if (mechanism === "ANONYMOUS") return { user: "guest", password: "guest" };
  if (mechanism === "PLAIN") {
    const [, user, password] = Buffer.from(response).toString().split("\0");
    return user === undefined || password === undefined ? undefined : { user, password };
  }
  if (mechanism !== "AMQPLAIN") return undefined;
  const length = Buffer.alloc(4);
  length.writeUInt32BE(response.length);
  const table = readTable(new Reader(Buffer.concat([length, response])));
  const [user, password] = [table.get("LOGIN"), table.get("PASSWORD")];
  return typeof user === "string" && typeof password === "string" ? { user, password } : undefined;
}
