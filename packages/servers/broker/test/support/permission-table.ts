// Requests of users with few rights, and what RabbitMQ 4.2.5 answers to them.
import { connect } from "amqplib";

/** RabbitMQ's hash of the password `test12`. */
export const passwordHash = "kI3GCqW5JLMJa4iX1lo7X4D6XbYqlLgxIs30+P6tENUV2POR";

export const users = { app: [], none: [], stranger: [], actor: ["impersonator"] };

/** A name allows what its first letters say: c, w and r. */
export const permissions = [
  { user: "app", vhost: "/", configure: "^c", write: "^c?w|^amq\\.topic$", read: "^c?w?r|^amq\\.topic$" },
  { user: "none", vhost: "/", configure: "", write: "", read: "" },
  { user: "actor", vhost: "/", configure: "^amq\\.gen", write: "^amq\\.default$", read: "^(?!amq\\.)" },
];

export const topicPermissions = [
  { user: "app", vhost: "/", exchange: "amq.topic", write: "^{username}\\.", read: "^news\\." },
];

/** Each is a queue and an exchange. */
export const existing = ["c", "w", "r", "x"];

const no = (right, kind, name, user = "app") =>
  `403 ${right} access to ${kind} '${name}' in vhost '/' refused for user '${user}'`;
const noTopic = (right, key) =>
  `403 ${right} access to topic '${key}' in exchange 'amq.topic' in vhost '/' refused for user 'app'`;
const noDefault = "403 operation not permitted on the default exchange";
const body = Buffer.from("x");
const ignore = () => {};

/** The user, the answer, and a call of amqplib's channel. */
export const table = [
  ["app", "ok", "assertQueue", "c1"],
  ["app", no("configure", "queue", "w"), "assertQueue", "w"],
  ["none", "ok", "checkQueue", "x"],
  ["none", "404 no queue 'missing' in vhost '/'", "checkQueue", "missing"],
  ["app", no("read", "queue", "c2"), "assertQueue", "c2", { deadLetterExchange: "w" }],
  ["app", no("write", "exchange", "x"), "assertQueue", "cr", { deadLetterExchange: "x" }],
  ["app", no("write", "exchange", "amq.default"), "assertQueue", "cr", { deadLetterExchange: "" }],
  ["app", "ok", "assertQueue", "cr", { deadLetterExchange: "w" }],
  ["app", no("configure", "queue", "amq.gen-"), "assertQueue", "", { exclusive: true }],
  ["actor", "ok", "assertQueue", "", { exclusive: true }],
  ["app", "ok", "deleteQueue", "c1"],
  ["app", no("configure", "queue", "r-missing"), "deleteQueue", "r-missing"],
  ["app", "ok", "purgeQueue", "r"],
  ["app", no("read", "queue", "c"), "purgeQueue", "c"],
  ["app", "404 no previously declared queue", "purgeQueue", ""],
  ["app", "ok", "get", "r"],
  ["app", no("read", "queue", "w"), "get", "w"],
  ["app", "ok", "consume", "r", ignore],
  ["app", no("read", "queue", "w"), "consume", "w", ignore],
  ["actor", "ok", "consume", "x", ignore],
  ["none", no("read", "queue", "r", "none"), "consume", "r", ignore],
  ["none", "ok", "consume", "amq.rabbitmq.reply-to", ignore, { noAck: true }],
  ["app", "ok", "assertExchange", "c1", "direct"],
  ["app", no("configure", "exchange", "w"), "assertExchange", "w", "topic"],
  ["none", "ok", "checkExchange", "x"],
  ["app", noDefault, "checkExchange", ""],
  ["app", no("read", "exchange", "c2"), "assertExchange", "c2", "direct", { alternateExchange: "w" }],
  ["app", no("write", "exchange", "x"), "assertExchange", "cr", "direct", { alternateExchange: "x" }],
  ["app", "ok", "deleteExchange", "c1"],
  ["app", no("configure", "exchange", "w"), "deleteExchange", "w"],
  ["app", "ok", "bindQueue", "w", "r", "k"],
  ["app", no("write", "queue", "r"), "bindQueue", "r", "w", "k"],
  ["app", no("read", "exchange", "w"), "bindQueue", "w", "w", "k"],
  ["app", noDefault, "bindQueue", "w", "", "k"],
  ["app", no("read", "exchange", "w"), "unbindQueue", "w", "w", "k"],
  ["app", "ok", "bindExchange", "w", "r", "k"],
  ["app", no("write", "exchange", "r"), "bindExchange", "r", "r", "k"],
  ["app", no("read", "exchange", "w"), "unbindExchange", "w", "w", "k"],
  ["app", "ok", "bindQueue", "w", "amq.topic", "news.#"],
  ["app", noTopic("read", "#"), "bindQueue", "w", "amq.topic", "#"],
  ["app", noTopic("read", "#"), "bindExchange", "w", "amq.topic", "#"],
  ["app", "ok", "publish", "w", "k", body],
  ["app", no("write", "exchange", "r"), "publish", "r", "k", body],
  ["app", no("write", "exchange", "x-missing"), "publish", "x-missing", "k", body],
  ["app", no("write", "exchange", "amq.default"), "publish", "", "w", body],
  ["none", no("write", "exchange", "amq.default", "none"), "publish", "", "w", body],
  ["app", "ok", "publish", "amq.topic", "app.1", body],
  ["app", noTopic("write", "other.1"), "publish", "amq.topic", "other.1", body],
  ["app", noTopic("write", "other.1"), "publish", "amq.topic", "app.1", body, { CC: ["other.1"] }],
  ["app", "ok", "publish", "w", "k", body, { userId: "app" }],
  [
    "app",
    "406 user_id property set to 'x' but authenticated user was 'app'",
    "publish",
    "w",
    "k",
    body,
    { userId: "x" },
  ],
  ["actor", "ok", "publish", "", "x", body, { userId: "app" }],
];

export async function declareExisting(address) {
  const connection = await connect(`amqp://${address}`);
  const channel = await connection.createChannel();
  for (const name of existing) {
    await channel.assertQueue(name);
    await channel.assertExchange(name, "topic");
  }
  await connection.close();
}

/** The broker's answer to a row of the table. */
export async function answerTo(address, [user, _expected, call, ...args]) {
  const connection = await connect(`amqp://${user}:test12@${address}`);
  const channel = await connection.createConfirmChannel();
  let answer = "ok";
  channel.on("error", ({ code, message }) => {
    answer = `${code} ${/ - (.*)"$/.exec(message)[1].replace(/amq\.gen-[^']*/, "amq.gen-")}`;
  });
  try {
    await channel[call](...args);
    await channel.waitForConfirms();
  } catch {}
  await connection.close();
  return answer;
}
