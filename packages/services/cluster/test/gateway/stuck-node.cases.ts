import { Link } from "@coterie/service-kit/internal/remote";
import { diskRoomOf } from "@coterie/storage";
import test from "ava";
import { openClient } from "../../src/client/connect.ts";
import { began, founders, sleep } from "../support/nodes.ts";
import { dialerOf } from "../support/token-clients.ts";

test("a client leaves a node whose disk hangs, but not one that works despite a problem", async (t) => {
  const nodes = await began("stuck node");
  const { leader } = nodes.world.node("a").status().groups.store;
  const follower = founders.find((id) => id !== leader);
  await nodes.ask(leader, async (node) => {
    const { clock, random } = node.host;
    const { token } = await node.tokens.create({ scopes: ["all"] });
    let dials = 0;
    const dial = (signal) => dialerOf(nodes.world.node(dials++ % 2 ? leader : follower))(signal, token);
    using link = new Link({ clock, random: random.fork("link"), dial });
    const store = await (await openClient(link, {})).store();
    nodes.healths.get(follower).impair("Something is wrong.");
    await sleep(node, 4_000);
    await store.put("a", "1");
    t.is(link.node, follower);

    nodes.hanging.add(follower);
    await store.put("a", "2");
    t.is(link.node, leader);
    await t.throwsAsync(dialerOf(nodes.world.node(follower))(undefined, token), {
      message: /Something is wrong/,
    });
  });
});

test("a node whose disk hangs or is full refuses changes over HTTP, if another node is healthy", async (t) => {
  const nodes = await began("stuck for HTTP");
  const { token } = await nodes.ask("a", (node) => node.tokens.create({ scopes: ["all"] }));
  const send = (method, target) =>
    nodes.ask("a", async (node) => {
      const request = { method, target, headers: {}, token, body: new Uint8Array() };
      const { run } = (await node.gateway.http()).methods.request;
      const { signal } = new AbortController();
      const { status, body } = await run(request, { signal, caller: { draining: signal } });
      return status === 503 ? JSON.parse(body).error.mayHaveHappened : status;
    });
  const hang = (id) => nodes.healths.get(id).impair(`The disk of node ${id} hangs: a sync has not ended.`);
  const fill = () => diskRoomOf(nodes.world.node("a").host).lack(new Error("No space is left."));
  nodes.healths.get("a").impair("Something is wrong.");
  for (const begin of [hang, fill]) {
    const end = begin("a");
    t.is(await send("PUT", "/kv/key"), false);
    t.is(await send("GET", "/kv/key"), 404);
    t.is(await send("POST", "/leaders?to=b"), 204);
    end();
  }
  t.is(await send("PUT", "/kv/key"), 200);
  for (const id of founders) hang(id);
  await nodes.world.runFor(3_000);
  t.is(await send("PUT", "/kv/key"), 200);
});
