import { DivergedError } from "@coterie/log-engine";
import { Link } from "@coterie/service-kit/internal/remote";
import test from "ava";
import { openClient } from "../../src/client/connect.ts";
import { began, founders, sleep } from "../support/nodes.ts";
import { dialerOf } from "../support/token-clients.ts";

/** Runs a scene on node c. Its clients have the addresses of all nodes, and begin at a. */
async function withDivergence(seed, scene) {
  const nodes = await began(seed);
  const stores = new Map();
  for (const id of founders) stores.set(id, await nodes.ask(id, (node) => node.store()));
  await nodes.ask("c", async (node) => {
    const { clock, random } = node.host;
    const { token } = await node.tokens.create({ scopes: ["all"] });
    using links = new DisposableStack();
    let count = 0;
    const connect = async () => {
      let dials = 0;
      const dial = (signal) => dialerOf(nodes.world.node(founders[dials++ % 3]))(signal, token);
      const link = links.use(new Link({ clock, random: random.fork(`link ${count++}`), dial }));
      const client = await openClient(link, {});
      return { link, client, store: await client.store() };
    };
    const logOf = (id) => stores.get(id).base.log;
    /** Damages the store's state on these nodes. A member fetches the majority's state a few times before it stays diverged. */
    const diverge = async (ids) => {
      const isDone = () => ids.every((id) => logOf(id).status().isDiverged);
      while (!isDone()) {
        for (const id of ids)
          Object.defineProperty(stores.get(id).base.state.keyspace, "digest", {
            get: () => id.charCodeAt(0),
            set() {},
            configurable: true,
          });
        await stores.get("c").put("damage", "");
        for (let i = 0; i < 400 && !isDone(); i++) await sleep(node, 10);
      }
    };
    await scene({ node, nodes, connect, diverge, logOf });
  });
}

test("the calls of a client continue on another node when its node has diverged", (t) =>
  withDivergence("diverged calls", async ({ connect, diverge, nodes }) => {
    await diverge(["a"]);
    const [writer, reader] = [await connect(), await connect()];
    await Promise.all(["1", "2", "3"].map((value) => writer.store.put("key", value)));
    t.like(await reader.store.get("key"), { value: "3", version: 3 });
    t.false([writer.link.node, reader.link.node].includes("a"));
    t.deepEqual(
      founders.map((id) => nodes.world.node(id).metrics().cluster_ready),
      [0, 1, 1],
    );
  }));

test("clients that only watch or are idle leave a diverged node, and do not return", (t) =>
  withDivergence("diverged watch", async ({ node, connect, diverge }) => {
    const clients = [];
    for (let i = 0; i < 3; i++) clients.push(await connect());
    const watch = clients[0].store.watch("key")[Symbol.asyncIterator]();
    const change = watch.next();
    await diverge(["a"]);
    await sleep(node, 3_000);
    for (let i = 0; i < 8; i++) clients.push(await connect());
    await sleep(node, 3_000);
    for (let i = 0; i < 20; i++) {
      t.false(clients.some(({ link }) => link.node === "a"));
      await sleep(node, 1_000);
    }
    await (await node.store()).put("key", "1");
    t.like((await change).value, { key: "key" });
    await watch.return();
  }));

test("if all nodes have diverged, a client learns the way out, stays, and still uses other services", (t) =>
  withDivergence("all diverged", async ({ node, connect, diverge, logOf }) => {
    const { link, client, store } = await connect();
    const coordination = await client.coordination();
    await diverge(founders);
    for (let i = 0; i < 10; i++) {
      const error = await t.throwsAsync(store.put("key", "1"), { message: /chooseState/ });
      t.true(error instanceof DivergedError && !error.mayCommit);
      t.is(await coordination.withLock("lock", () => i), i);
      await sleep(node, 500);
    }
    t.true(link.metrics().connections_total <= 3);
    await logOf("c").chooseState();
    await sleep(node, 3_000);
    await store.put("key", "2");
    t.like(await store.get("key"), { value: "2", version: 1 });
  }));
