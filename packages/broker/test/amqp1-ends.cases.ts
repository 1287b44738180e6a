// How links and connections of AMQP 1.0 end, and what they leave behind. The client is real, the socket and the log are not.
import { once } from "node:events";
import { duplexPair } from "node:stream";
import test from "ava";
import rhea from "rhea";
import { Amqp1Connection } from "../src/amqp1/amqp1-connection.ts";
import { MemoryMachine } from "../src/core/machine.ts";
import { Logins } from "../src/node/logins.ts";
import { settingsOf } from "../src/options.ts";
import { Harness, memoryOverflow, operation, RecordedOutput } from "./harness.ts";

async function turns() {
  for (let i = 0; i < 5; i++) await new Promise(setImmediate);
}

async function connect() {
  const [near, far] = duplexPair();
  Object.assign(far, { remoteAddress: "127.0.0.1", remotePort: 1 });
  const node = { near, far, requests: [], timers: new Set(), closed: 0 };
  const output = Object.assign(new RecordedOutput(), {
    send: (to, ...parts) => to.number === 1 && node.connection.send(...parts),
    confirm: (channel, ...parts) =>
      channel.connection.number === 1 && node.connection.onConfirm(channel.number, ...parts),
  });
  node.harness = new Harness(() => new MemoryMachine(memoryOverflow, output));
  const wake = (at, act) => {
    if (at === 0) setImmediate(act);
    else node.timers.add(act);
    return () => node.timers.delete(act);
  };
  const server = {
    settings: settingsOf({ log() {}, voters: [], heartbeatSeconds: 0 }),
    clock: { now: () => 0, wall: () => 0, wake },
    machine: node.harness.machine,
    newSalt: () => "s",
    hasQueue: () => false,
    submit: (operations) => node.requests.push(...operations),
    closed: () => node.closed++,
  };
  server.logins = new Logins(server);
  const socketOf = (_port, _host, _options, onConnected) => setImmediate(onConnected) && near;
  node.client = rhea
    .create_container()
    .connect({ connection_details: () => ({ connect: socketOf, options: {} }), reconnect: false });
  for (const name of ["disconnected", "connection_error"]) node.client.on(name, () => {});
  const opened = once(node.client, "connection_open");
  await once(far, "readable");
  node.connection = new Amqp1Connection(server, far, 1, far.read());
  await opened;
  node.apply = async (...more) => {
    for (const others of [more, []]) {
      await turns();
      node.harness.apply([...node.requests.splice(0), ...others]);
    }
    await turns();
  };
  await node.apply();
  node.state = () => node.harness.machine.state.nodes.get("a").connections.get(1);
  return node;
}

test("a connection that fails, sends too long a frame, or does not confirm a refusal leaves nothing", async (t) => {
  const ends = [
    ({ far }) => far.emit("error", new Error("reset")),
    ({ near }) => near.write(Buffer.from([255, 255, 255, 255])),
    ({ near, connection, timers }) => {
      near.pause();
      connection.refuse({ message: "shutdown" });
      for (const act of timers) act();
    },
  ];
  for (const end of ends) {
    const node = await connect();
    node.client.open_receiver({ source: { dynamic: true } });
    await node.apply();
    const { queues } = node.state().vhost;
    t.deepEqual([queues.size, node.timers.size], [1, 0]);
    end(node);
    await node.apply();
    t.deepEqual(
      [node.far.destroyed, node.closed, node.timers.size, node.state(), queues.size],
      [true, 1, 0, undefined, 0],
    );
  }
});

test("a link with an invalid address, or to a deleted queue, is closed with the reason, and frees its channel", async (t) => {
  const node = await connect();
  node.harness.enter(2);
  const conditions = [];
  node.client.on("receiver_error", ({ receiver }) => conditions.push(receiver.error.condition));
  for (const address of [{ source: {} }, "/queues/none", "q"]) {
    node.client.open_receiver(address);
    await node.apply();
  }
  await node.apply(
    operation([2, 1], "queue.delete", { queue: "q", ifUnused: false, ifEmpty: false, nowait: false }),
  );
  t.deepEqual(conditions, ["amqp:invalid-field", "amqp:not-found", "amqp:resource-deleted"]);
  t.is(node.state().channels.size, 0);
});

test("a drained link has no credit left, so later messages stay in the queue", async (t) => {
  const { client, apply, state } = await connect();
  const [sender, receiver] = [
    client.open_sender("q"),
    client.open_receiver({ source: "q", credit_window: 0 }),
  ];
  await apply();
  receiver.add_credit(5);
  receiver.drain_credit();
  await apply();
  sender.send({ body: "late" });
  await apply();
  t.like(state().vhost.queues.get("q"), { size: 1, unacked: 0 });
});

test("what a client has read is reported once", async (t) => {
  const { client, apply, state } = await connect();
  const sender = client.open_sender("q");
  client.open_receiver("q");
  await apply();
  const unsent = [];
  for (const count of [6, 6, 1]) {
    for (let i = 0; i < count; i++) sender.send({ body: "x".repeat(100_000) });
    await apply();
    await apply();
    unsent.push(Math.round(state().unsent / 100_000));
  }
  t.deepEqual(unsent, [6, 0, 1]);
});
