// A client collects the calls of a turn. They must still leave if the turn ends in an unusual way.
import { mock } from "node:test";
import test from "ava";
import { clientOf, roles } from "../support/roles.ts";

async function connected(t) {
  const client = await clientOf(t, await roles["a node"](t));
  const { store, tasks } = await client.services(["store", "tasks"]);
  const write = (text) => Promise.all([store.put("key", text), tasks.add("mail", text)]);
  await write("");
  return { client, write };
}

test.serial("a client that closes first sends the writes that wait for its connection", async (t) => {
  const { client, write } = await connected(t);
  const writes = Array.from({ length: 20 }, () => write("x".repeat(10_000)));
  await t.notThrowsAsync(Promise.all([...writes, client.close()]));
});

test.serial("a client's turn ends while a test runner has replaced setImmediate [slow]", async (t) => {
  const { clock } = (await connected(t)).client.host;
  // The node in this process needs its timers, so the fakes are removed without having run.
  mock.timers.enable({ apis: ["setImmediate"] });
  clock.wake(clock.now(), () => t.fail())();
  const woken = new Promise((resolve) => clock.wake(clock.now(), resolve));
  mock.timers.reset();
  await t.notThrowsAsync(woken);
});
