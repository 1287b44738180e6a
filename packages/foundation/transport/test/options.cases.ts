import { createZmqTransport, generateKeys } from "@coterie/transport";
import test from "ava";
import { zmqSettings } from "../src/options.ts";
import { text } from "./support/text.ts";
import { listenOnLoopback, until } from "./support/zmq.ts";

const dayMs = 86_400_000;

test.serial("every accepted value of an option is accepted by ZeroMQ", async (t) => {
  const extremes = {
    linksMax: [1, 16_384],
    lingerMs: [0, dayMs],
    heartbeatIntervalMs: [1, dayMs],
    heartbeatTimeoutMs: [1, dayMs],
    connectTimeoutMs: [1_000, dayMs],
    reconnectMs: [1, dayMs],
    reconnectMsMax: [1, dayMs],
    recordBytesMax: [1_000, 0x7fff_ffff],
    outboxBytesMax: [1, 0x7fff_ffff],
  };
  const b = await listenOnLoopback(t, "b");
  const heard = new Set<string>();
  b.open("text", text).receive((_, message) => heard.add(message));
  for (const [name, values] of Object.entries(extremes)) {
    for (const value of values) {
      // After a connection that took too long on a busy machine, the transport would wait for `reconnectMs`.
      const patient = { connectTimeoutMs: 60_000, [name]: value };
      const a = await createZmqTransport({ id: "a", listen: "tcp://127.0.0.1:*", ...patient });
      a.connect("b", b.address);
      const word = `${name} ${value}`;
      const channel = a.open("text", text);
      await until(t, () => heard.has(word) || (channel.send("b", word) && heard.has(word)), word);
      await a[Symbol.asyncDispose]();
    }
  }
});

test.serial("a node listens and connects over IPv6", async (t) => {
  const a = await listenOnLoopback(t, "a", { listen: "tcp://[::1]:*" });
  t.regex(a.address, /^tcp:\/\/\[::1\]:\d+$/);
  const heard: string[] = [];
  a.open("text", text).receive((from, message) => heard.push(`${from} ${message}`));
  const b = await listenOnLoopback(t, "b", { listen: "tcp://[::1]:*" });
  b.connect("a", a.address);
  b.open("text", text).send("a", "hello");
  await until(t, () => heard.length > 0, "it arrives");
  t.is(await b.discover(a.address, { timeoutMs: 60_000 }), "a");
});

test.serial("the longest names and addresses work, with security too", async (t) => {
  const ids = ["a", "b"].map((letter) => letter.repeat(64));
  const keys = ids.map(() => generateKeys());
  const peers = new Map(ids.map((id, i) => [id, keys[i]!.publicKey]));
  const host = `${"long.".repeat(50)}org`;
  const [a, b] = await Promise.all(
    ids.map((id, i) =>
      listenOnLoopback(t, id, { advertise: `tcp://${host}:65535`, security: { ...keys[i]!, peers } }),
    ),
  );
  t.is(host.length, 253);
  t.is(b!.address, `tcp://${host}:65535`);
  // Peers cannot connect to that name, so they use the real address of the socket.
  const c = await listenOnLoopback(t, ids[1]!, { security: { ...keys[1]!, peers } });
  const heard: string[] = [];
  c.open("text", text).receive((from, message) => heard.push(`${from} ${message}`));
  a!.connect(ids[1]!, c.address);
  a!.open("text", text).send(ids[1]!, "hello");
  await until(t, () => heard.length > 0, "it arrives");
  t.deepEqual(heard, [`${ids[0]} hello`]);
});

// Serial, because other tests may cause warnings, too.
test("a mistyped option is refused with the right name", async (t) => {
  await t.throwsAsync(listenOnLoopback(t, "a", { outboxBytes: 1 } as object), {
    code: "ERR_INVALID_OPTION",
    message: /"outboxBytes". Did you mean outboxBytesMax/,
  });
});

test("inherited options protect a node", (t) => {
  const inherit = (options: object) =>
    zmqSettings(Object.assign(Object.create(options), { id: "a", listen: "tcp://127.0.0.1:*" }));
  const security = { ...generateKeys(), peers: new Map() };
  const certificates = { cert: "a.pem", key: "a.key", ca: "ca.pem" };
  const greeting = { say: () => new Uint8Array(), judge: () => "no" };
  t.is(inherit({ security }).security, security);
  t.is(inherit({ certificates }).certificates, certificates);
  t.is(inherit({ greeting }).greeting, greeting);
  t.is(inherit({}).security, undefined);
});
