import { setImmediate as turn } from "node:timers/promises";
import { sendWhenRoom } from "@coterie/node-kit/internal";
import { createRpc, memoryNetwork } from "@coterie/transport";
import test from "ava";
import { greetingOf } from "../../src/greeting.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { text, textMethod } from "../support/text.ts";

test("an address belongs to one transport, and messages for its former owner do not reach the next", async (t) => {
  const network = memoryNetwork();
  const [a, b] = [network.transport("a"), network.transport("b", { listen: "here" })];
  t.throws(() => network.transport("c", { listen: "here" }), { code: "ERR_ADDRESS_IN_USE" });
  a.connect("b", "here");
  await b[Symbol.asyncDispose]();
  const heard = [];
  network
    .transport("c", { listen: "here" })
    .open("text", text)
    .receive((_, message) => heard.push(message));
  await b[Symbol.asyncDispose]();
  await t.throwsAsync(b.discover(a.address), { code: "ERR_TRANSPORT_CLOSED" });
  t.is(await a.discover("here"), "c", "closing again does not take the address from the next");
  a.connect("c", "here");
  const channel = a.open("text", text);
  for (const to of ["b", "c"]) channel.send(to, `for ${to}`);
  await turn();
  await turn();
  t.deepEqual(heard, ["for c"]);
});

test("two names with the same hash are not confused", async (t) => {
  await using transport = memoryNetwork().transport("a");
  transport.open("costarring", text);
  t.throws(() => transport.open("liquid", text), { message: /same hash/ });
  using rpc = createRpc({ transport, clock: new ManualClock() });
  rpc.serve(textMethod("costarring"), () => "first");
  t.throws(() => rpc.serve(textMethod("liquid"), () => "second"), { message: /same hash/ });
  t.is(await rpc.call("a", textMethod("costarring"), ""), "first");
});

test("a greeting has at most 1,024 bytes", (t) => {
  t.is(greetingOf({ say: () => new Uint8Array(1_024) }).length, 1_024);
  t.throws(() => greetingOf({ say: () => new Uint8Array(1_025) }), { code: "ERR_INVALID_OPTION" });
});

for (const [reason, refuse] of Object.entries({
  "an oversized message": () => {},
  "an unknown peer": (transport) => transport.disconnect("a"),
  "a closed channel": (_, channel) => channel[Symbol.dispose](),
  "a closed transport": (transport) => transport.close(),
}))
  test(`with ${reason}, a loop around drained lets the event loop run, and sendWhenRoom gives up`, async (t) => {
    await using transport = memoryNetwork().transport("a", { recordBytesMax: 3 });
    const channel = transport.open("text", text);
    await refuse(transport, channel);
    let hasTurned = false;
    void turn().then(() => (hasTurned = true));
    for (let i = 0; i < 100 && !channel.send("a", "too long"); i++) await channel.drained("a");
    t.true(hasTurned);
    let sends = 0;
    const counting = { ...channel, send: (to, message) => ++sends > 0 && channel.send(to, message) };
    for (let i = 0; i < 20; i++) t.false(await sendWhenRoom(counting, "a", "too long"));
    t.is(sends, 2 * 20);
  });

test("if a receiver closes its transport, the sender counts the remaining messages", async (t) => {
  const network = memoryNetwork();
  const [a, b] = [network.transport("a", { frameBytesTarget: 1 }), network.transport("b")];
  a.connect("b", b.address);
  b.open("text", text).receive(() => b.close());
  const channel = a.open("text", text);
  for (const message of "123") channel.send("b", message);
  await a.close();
  t.like(a.metrics(), { recordsSent: 1, droppedLinkClosed: 2 });
});

test("closing ends a discover at once", async (t) => {
  const a = memoryNetwork().transport("a");
  const found = a.discover("nowhere").catch(({ code }) => code);
  await a.close();
  t.is(await Promise.race([found, turn()]), "ERR_TRANSPORT_CLOSED");
});
