// A ROUTER and its DEALERs over node:net, without links. Their time passes by hand.
import { once } from "node:events";
import { connect } from "node:net";
import { setImmediate as turn } from "node:timers/promises";
import test from "ava";
import { LinkKind } from "../../src/gen/link.ts";
import { Counters } from "../../src/metrics.ts";
import { zmqSettings } from "../../src/options.ts";
import { linkFrame } from "../../src/wire/link-frame.ts";
import { NetConnection } from "../../src/zmtp/dealer.ts";
import { greetingOf, metadataOf, nullMechanism } from "../../src/zmtp/handshake.ts";
import { NetRouter } from "../../src/zmtp/router.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { silentServer, until } from "../support/zmq.ts";

async function start(t, parts = {}) {
  const clock = new ManualClock();
  const settings = zmqSettings({ id: "a", listen: "tcp://127.0.0.1:*" });
  const mechanism = () => nullMechanism(metadataOf("ROUTER"));
  const router = new NetRouter({
    settings,
    clock,
    counters: new Counters(),
    foreign: { report() {} },
    mechanism,
    ...parts,
  });
  const heard = [];
  router.receiver = (route, frame) => void heard.push([route, frame.toString("latin1", 0, 8)]);
  const address = await router.listen();
  t.teardown(() => router.close());
  function dial(routingId, texts, to = address) {
    const frames = texts.map((text) => ({ bytes: Buffer.from(text), lent: [] }));
    const events = [];
    const connection = new NetConnection(
      to,
      [{ mechanism: nullMechanism(metadataOf("DEALER", routingId)) }],
      settings,
      clock,
      {
        next: () => frames.shift(),
        sent() {},
        idled() {},
        received: ({ address }) => events.push(address),
        cutOff: () => events.push("cut off"),
        broken: () => events.push("broken"),
      },
    );
    t.teardown(() => connection.close(0));
    return { connection, events, frames };
  }
  return { clock, router, heard, dial, address };
}
const reply = (address) => linkFrame({ kind: LinkKind.RIVAL, address });

test.serial("a new connection takes over its routing id, and keeps it when the old one ends", async (t) => {
  const { router, heard, dial } = await start(t);
  const old = dial("b", ["old"]);
  await until(t, () => heard.length === 1, "the first is heard");
  const next = dial("b", ["new"]);
  await old.connection.ended;
  t.true(router.reply("b", reply("hello")));
  await until(t, () => next.events.length > 0, "the reply arrives");
  t.deepEqual([old.events, next.events], [["broken"], ["hello"]]);
  next.connection.close(0);
  await until(t, () => !router.reply("b", reply("late")), "the route is forgotten");
  t.deepEqual(next.events, ["hello"]);
});

test.serial("connections without a routing id get their own replies", async (t) => {
  const { router, heard, dial } = await start(t);
  const dealers = ["x", "y"].map((name) => dial(undefined, [name]));
  await until(t, () => heard.length === 2, "both are heard");
  for (const [route, name] of heard) router.reply(route, reply(name));
  await until(t, () => dealers.every(({ events }) => events.length > 0), "both are answered");
  t.deepEqual([dealers[0].events, dealers[1].events], [["x"], ["y"]]);
});

test.serial(
  "a message waits for the receiver of each earlier one, and none is handled after closing",
  async (t) => {
    const { router, dial } = await start(t);
    const handled = [];
    router.receiver = (route, frame) => {
      if (route === "other") return void router.reply(route, reply("seen"));
      return new Promise((done) => handled.push({ text: String(frame), done }));
    };
    const { connection } = dial("b", ["1", "2"]);
    await until(t, () => handled.length > 0, "the first is handled");
    handled[0].done();
    await until(t, () => handled.length > 1, "the second is handled");
    connection.sendFirst(Buffer.from("3"));
    const other = dial("other", ["afterwards"]);
    await until(t, () => other.events.length > 0, "other connections do not wait");
    await router.close();
    handled[1].done();
    await turn();
    t.deepEqual(
      handled.map(({ text }) => text),
      ["1", "2"],
    );
  },
);

test.serial(
  "a DEALER takes frames as its socket has room, and delivers all of them while it lingers",
  async (t) => {
    const { heard, dial, router } = await start(t);
    const names = Array.from({ length: 40 }, (_, i) => String(i).padEnd(8));
    const { connection, frames, events } = dial("b", ["first"]);
    await until(t, () => heard.length === 1, "the connection is open");
    frames.push(...names.map((name) => ({ bytes: Buffer.alloc(500_000, name), lent: [] })));
    connection.send();
    t.true(connection.sending && frames.length > 0, "the kernel's buffer is full");
    const taken = names.length - frames.length;
    connection.sendFirst(Buffer.from("last"));
    connection.close(1_000);
    router.reply("b", reply("too late"));
    await connection.ended;
    t.deepEqual(
      heard.map(([, text]) => text),
      ["first", ...names.slice(0, taken), "last"],
    );
    t.deepEqual(events, []);
  },
);

test.serial(
  "a slow handshake is no failure to connect, and one that the peer ends is reported",
  async (t) => {
    const { clock, dial } = await start(t);
    const { address, accepted } = await silentServer(t);
    const { connection, events } = dial("b", [], address);
    await until(t, () => accepted[0]?.bytesRead > 0, "the handshake begins");
    clock.pass(60_000);
    t.deepEqual(events, []);
    accepted[0].end(greetingOf(nullMechanism(Buffer.alloc(0))));
    await connection.ended;
    t.deepEqual(events, ["cut off", "broken"]);
    const late = dial("b", [], address);
    clock.pass(2_000);
    t.deepEqual(late.events, ["broken"]);
  },
);

test.serial("successive handshakes do not use up their limit", async (t) => {
  const { clock, router, dial, address } = await start(t, { handshakesMax: 2 });
  /** Resolves when the ROUTER has begun its greeting. */
  const begin = async () => {
    const socket = connect(Number(new URL(address).port), "127.0.0.1").on("error", () => {});
    t.teardown(() => socket.destroy());
    await once(socket, "data");
    return socket;
  };
  const failures = [
    (socket) => socket.end(),
    (socket) => socket.write("no greeting".repeat(8)),
    () => clock.pass(60_000),
  ];
  for (let round = 0; round < 6; round++) {
    const { connection } = dial("b", ["hello"]);
    await new Promise((resolve) => (router.receiver = () => resolve()));
    t.is(clock.waiting, 0, "a complete handshake has no time limit");
    connection.close(0);
    for (const fail of failures) {
      const socket = await begin();
      fail(socket);
      await once(socket, "close");
      await until(t, () => clock.waiting === 0, "the handshake has ended");
    }
  }
  const [oldest] = [await begin(), await begin(), await begin()];
  await until(t, () => oldest.closed, "the limit still holds");
  t.is(clock.waiting, 2);
});
