import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { divertWarnings } from "@coterie/options";
import { keysFromSecret, type ZmqTransportOptions } from "@coterie/transport";
import test, { type ExecutionContext } from "ava";
import { Dealer, Pull, Push, Request, Subscriber } from "zeromq";
import { UnreportedHandshakes } from "../../src/libzmq/unreported-handshakes.ts";
import { question } from "../../src/wire/link-frame.ts";
import { command } from "../../src/zmtp/frames.ts";
import { greetingOf, metadataOf, nullMechanism } from "../../src/zmtp/handshake.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { listenOnLoopback, until } from "../support/zmq.ts";

const security = keysFromSecret("9f8a7c6e5d4b3a291807f6e5d4c3b2a1");
const portOf = ({ address }): number => Number(address.split(":").at(-1));

/** Returns a function that starts a node, whose `warnings()` are those about foreign sockets. */
function nodes(t: ExecutionContext) {
  const all: string[] = [];
  t.teardown(divertWarnings((text, name) => name === "CoterieForeignSocketWarning" && all.push(text)));
  return async (id: string, options: Partial<ZmqTransportOptions>) =>
    Object.assign(await listenOnLoopback(t, id, options), {
      warnings: () => all.filter((text) => text.startsWith(`Node "${id}"`)),
    });
}

function foreign(t: ExecutionContext, Socket, address: string, message?: unknown): void {
  const socket = new Socket({ linger: 0, reconnectInterval: 600_000 });
  t.teardown(() => socket.close());
  socket.connect(address);
  if (message !== undefined) socket.send(message).catch(() => {});
}

/**
 * Sends a whole handshake at once. A real socket of the wrong type may read libzmq's READY first, and close before it has named
 * its own type. libzmq then reports the same event as for a health check.
 */
function nameType(t: ExecutionContext, port: number, type: string): void {
  const mechanism = nullMechanism(metadataOf(type as never));
  const ready = mechanism.start()!;
  const socket = connect(port, "127.0.0.1").on("error", () => {});
  t.teardown(() => socket.destroy());
  socket.resume().write(Buffer.concat([greetingOf(mechanism), Buffer.of(command, ready.length), ready]));
}

const wrongType = /its socket is not a ZeroMQ DEALER/;
const noHello = /without a valid Hello/;
const strangers = {
  REQ: [Request, "hello", noHello],
  DEALER: [Dealer, "hello", noHello],
  "bad-control": [Dealer, Buffer.of(0xc8, 0xff), noHello],
  "bad-Hello": [Dealer, [question, Buffer.of(0xff)], noHello],
  SUB: [Subscriber, undefined, wrongType],
  PULL: [Pull, undefined, wrongType],
  PUSH: [Push, "hello", wrongType],
} as const;

for (const sockets of ["net", "libzmq"] as const) {
  test.serial(
    `${sockets} sockets warn once of foreign sockets, and not of health checks or nodes [slow]`,
    async (t) => {
      const start = nodes(t);
      const checked = await start("checked", { sockets });
      const secured = await start("secured", { sockets, security });
      for (const node of [checked, secured]) {
        for (const how of ["end", "destroy", "resetAndDestroy"]) {
          const check = connect(portOf(node), "127.0.0.1").resume();
          await once(check, "connect");
          await once(check[how](), "close");
        }
        // With a secret, this peer tries TLS first.
        const peer = await start("peer", { sockets: "net", ...(node.isSecured && { security }) });
        t.is(await peer.discover(node.address, { timeoutMs: 60_000 }), node.id);
      }
      // libzmq's sockets notice a wrong type by a timer. Those of the nodes above have begun earlier.
      const visits = Object.entries(strangers).map(async ([id, [Socket, message, sign]]) => {
        const node = await start(id, { sockets });
        for (let i = 0; i < 5; i++)
          if (sockets === "libzmq" && sign === wrongType) nameType(t, portOf(node), id);
          else foreign(t, Socket, node.address, message);
        await until(t, () => node.warnings().length > 0, `${id} causes a warning`);
        const { malformed } = node.metrics();
        for (let i = 0; i < 3; i++) foreign(t, Request, node.address, "more");
        await until(t, () => node.metrics().malformed >= malformed + 3, "more strangers have spoken");
        t.is(node.warnings().length, 1, id);
        t.regex(node.warnings()[0], sign, id);
        t.regex(node.warnings()[0], /follow docs\/wire-format\.md/);
      });
      await Promise.all(visits);
      // A timer that is set again can take one tick longer.
      await sleep(sockets === "libzmq" ? 1_500 : 0);
      t.deepEqual([checked.warnings(), secured.warnings()], [[], []]);
    },
  );

  test.serial(`${sockets} sockets with a secret warn of a socket without one`, async (t) => {
    const node = await nodes(t)("a", { sockets, security });
    const socket = connect(portOf(node), "127.0.0.1").on("error", () => {});
    t.teardown(() => socket.destroy());
    socket.resume().write(greetingOf(nullMechanism(Buffer.alloc(0))));
    await until(t, () => node.warnings().length > 0, "it warns");
    t.regex(node.warnings()[0], /other security settings/);
  });
}

test("handshakes that overlap for a long time are no unreported handshake, but one without an outcome is", (t) => {
  const clock = new ManualClock();
  let found = 0;
  const handshakes = new UnreportedHandshakes(clock, 2_000, () => found++);
  handshakes.accepted();
  for (let i = 0; i < 100; i++) {
    clock.pass(1_000);
    handshakes.accepted();
    handshakes.ended();
  }
  handshakes.ended();
  clock.pass(10_000);
  t.deepEqual([found, clock.waiting], [0, 0]);
  for (let i = 0; i < 3; i++) {
    handshakes.accepted();
    clock.pass(10_000);
  }
  t.deepEqual([found, clock.waiting], [1, 0]);
});
