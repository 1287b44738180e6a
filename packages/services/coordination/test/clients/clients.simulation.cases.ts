// Clients with access rights, which learn everything from the answers of members.

import { OutsideLog } from "@coterie/log-engine/test/outside-log";
import { World } from "@coterie/simulation";
import { sleep } from "@coterie/simulation/test/waiting";
import test from "ava";
import { createCoordination } from "../../src/index.ts";
import { endOf } from "../support/lagging-nodes.ts";

/** The member `n1`, and the client `n2`, which may do everything. Renewals are rare, so only news can be quick. */
async function open() {
  const outside = new OutsideLog();
  const start = async (host) => {
    const options = {
      log: outside.on(host),
      voters: ["n1"],
      votes: host.id === "n1",
      rights: true,
      leaseMs: 60_000,
    };
    return Object.assign(await createCoordination(host, options), { sleep: (ms) => sleep(host, ms) });
  };
  const world = new World({ seed: "clients", nodes: 2, start });
  outside.world = world;
  await world.call("n1", ({ rights }) => rights.set("/", { read: "*", write: "*", change: "*" }));
  await world.call("n2", ({ files }) => files.write("/up", "", { ephemeral: true }));
  // The poll that began before the session has ended by then.
  await world.runFor(300);
  return world;
}

test("a client that waits for locks gets each one as soon as it is free, and then polls no faster than before", async (t) => {
  const world = await open();
  const [gates, tokens] = [[Promise.withResolvers(), Promise.withResolvers()], []];
  for (const [i, { promise }] of gates.entries()) {
    world.on("n1", (node) => void node.withLock(`${i}`, () => promise));
    await world.runFor(50);
    world.on(
      "n2",
      (node) => void node.withLock(`${i}`, ({ token }) => tokens.push(token) && new Promise(() => {})),
    );
  }
  for (const [i, { resolve }] of gates.entries()) {
    await world.runFor(300);
    t.is(tokens.length, i);
    world.on("n1", resolve);
    await world.runFor(50);
    t.is(tokens.length, i + 1);
  }
  const { events } = world;
  await world.runFor(1_000);
  t.true(world.events - events < 200, `${world.events - events} events`);
});

test("a write waits for a client's cache only for a round trip, and a client's write waits for a member's cache", async (t) => {
  const world = await open();
  for (const [reader, writer] of [
    ["n2", "n1"],
    ["n1", "n2"],
  ]) {
    const cache = await world.call(reader, ({ files }) => files.cache(`/${reader}`));
    await world.until(() => cache.isCurrent, 1_000);
    for (const content of ["first", "second"]) {
      await world.call(reader, () => cache.read(`/${reader}`));
      await world.call(writer, ({ files }) => files.write(`/${reader}`, content, { timeoutMs: 100 }));
      t.like(await world.call(reader, () => cache.read(`/${reader}`)), { content });
    }
  }
  const { events } = world;
  await world.runFor(1_000);
  t.true(world.events - events < 200, "the client is told of each change once");
  // Any change of rights may affect what the client has cached.
  world.pause("n2");
  t.is(
    await world.call("n1", ({ rights }) => endOf(rights.set("/n1", {}, { timeoutMs: 100 }))),
    "TimeoutError",
  );
});

test("a client's read is sent only after the watches before it know their first revision", async (t) => {
  const world = await open();
  const order = await world.call("n2", async ({ files, log }) => {
    const ends = [];
    const revisions = [1, 2].map(() => log.read({ type: "revision" }, { consistency: "stale" }));
    const member = world.node("n1").log;
    const { read } = member;
    member.read = async (query, options) => {
      // The first answers are slow.
      if (query.type === "revision") await world.node("n1").sleep(30 * ends.push("asked"));
      if (query.type !== "news") ends.push(`${query.type} ${options.consistency}`);
      return read.call(member, query, options);
    };
    await Promise.all([...revisions, files.read("/up", { consistency: "stale" })]);
    await files.read("/up", { consistency: "stale", maxStalenessMs: 5 });
    await files.read("/up");
    await log.barrier();
    return ends.filter((text) => text !== "asked");
  });
  t.deepEqual(order, [
    "revision stale",
    "revision stale",
    "read stale",
    "read linearizable",
    "read linearizable",
    "revision linearizable",
  ]);
});

test("a client's cache begins to work once the client has the right, and an ACL can name lists that it cannot read", async (t) => {
  const world = await open();
  await world.call("n1", async ({ files, rights }) => {
    await files.write("/acl/ops", "n2");
    await rights.set("/secret", { change: "ops" });
  });
  const cache = await world.call("n2", ({ files }) => files.cache("/secret"));
  await world.runFor(100);
  t.deepEqual(
    [cache.isCurrent, await world.call("n2", () => endOf(cache.read("/secret")))],
    [false, "DeniedError"],
  );
  await world.call("n2", ({ rights }) => rights.set("/secret", { read: "ops" }));
  t.true(await world.until(() => cache.isCurrent, 21_000));
});

test("a client's calls end with their timeout or their signal while no member answers", async (t) => {
  const world = await open();
  world.crash("n1");
  const endings = await world.call(
    "n2",
    async (node) => {
      const stop = new AbortController();
      const calls = [{ timeoutMs: 50 }, { signal: stop.signal }].flatMap((wait) => [
        node.files.read("/up", wait),
        node.files.write("/up", "", wait),
        node.log.barrier(wait),
      ]);
      void node.sleep(50).then(() => stop.abort());
      return Promise.all(calls.map(endOf));
    },
    100,
  );
  t.deepEqual(endings, [...Array(3).fill("TimeoutError"), ...Array(3).fill("AbortError")]);
});
