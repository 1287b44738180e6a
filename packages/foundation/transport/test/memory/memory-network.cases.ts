import { setImmediate as turn } from "node:timers/promises";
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
