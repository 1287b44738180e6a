import { once } from "node:events";
import { duplexPair } from "node:stream";
import test from "ava";
import rhea from "rhea";
import { Amqp1Connection } from "../src/amqp1/amqp1-connection.ts";
import { MemoryMachine } from "../src/core/machine.ts";
import { Logins } from "../src/node/logins.ts";
import { settingsOf } from "../src/options.ts";
import { Harness, memoryOverflow, RecordedOutput } from "./harness.ts";

const turns = async () => {
  for (let i = 0; i < 5; i++) await new Promise(setImmediate);
};

/** An AMQP 1.0 client and its node, without sockets. The log applies the client's requests only when `apply` is called. */
async function connect() {
  const [near, far] = duplexPair();
  Object.assign(far, { remoteAddress: "127.0.0.1", remotePort: 1 });
  const requests = [];
  let connection = {};
  const output = Object.assign(new RecordedOutput(), {
    send: (_, channel, name, args, content) => connection.send(channel, name, args, content),
    confirm: ({ number }, published, isAccepted) => connection.onConfirm(number, published, isAccepted),
  });
  const harness = new Harness(() => new MemoryMachine(memoryOverflow, output));
  const server = {
    settings: settingsOf({ log() {}, voters: [], heartbeatSeconds: 0 }),
    clock: {
      now: () => 0,
      wall: () => 0,
      wake(at, act) {
        if (at === 0) setImmediate(act);
        return () => {};
      },
    },
    machine: harness.machine,
    newSalt: () => "s",
    hasQueue: () => false,
    submit: (operations) => requests.push(...operations),
    closed() {},
  };
  server.logins = new Logins(server);
  const socketOf = (_port, _host, _options, onConnected) => {
    setImmediate(onConnected);
    return near;
  };
  const details = { connect: socketOf, host: "", port: 0, options: {} };
  const client = rhea.create_container().connect({ connection_details: () => details, reconnect: false });
  const opened = once(client, "connection_open");
  await once(far, "readable");
  connection = new Amqp1Connection(server, far, 1, far.read());
  await opened;
  const apply = async () => {
    await turns();
    harness.apply(requests.splice(0));
    await turns();
  };
  await apply();
  return { client, apply, machine: harness.machine };
}

test("a link gets no messages for a link that was closed just before", async (t) => {
  const { client, apply } = await connect();
  const sender = client.open_sender("a");
  const first = client.open_receiver("a");
  await apply();
  sender.send({ body: "for the first link" });
  await turns();
  first.close();
  await turns();
  const second = client.open_receiver("b");
  const arrived = [];
  second.on("message", ({ message }) => arrived.push(message.body));
  await apply();
  t.deepEqual(arrived, []);
  client.open_sender("b").send({ body: "for the second link" });
  await apply();
  t.deepEqual(arrived, ["for the second link"]);
});

test("closed links leave no channels behind, and their numbers are used again", async (t) => {
  const { client, apply, machine } = await connect();
  for (let i = 0; i < 20; i++) {
    const links = [client.open_receiver("a"), client.open_sender("a")];
    await apply();
    for (const link of links) link.close();
    await apply();
  }
  const { channels } = machine.state.nodes.get("a").connections.get(1);
  t.is(channels.size, 0);
  client.open_receiver("a");
  await apply();
  t.deepEqual([...channels.keys()], [1]);
});
