import { setTimeout as sleep } from "node:timers/promises";
import { schema } from "@coterie/crdt";
import { serveDocuments } from "@coterie/crdt-sync";
import { createDht } from "@coterie/dht";
import { createMembership, createReplicatedMap } from "@coterie/gossip";
import { until } from "@coterie/test-support";
import { jsonCodec } from "@coterie/transport";
import test from "ava";
import { addressesFor, machines } from "./machines.ts";

const settings = { healIntervalMs: 200 };

/** A deployment with a membership and a map. Its seeds always list exactly the other running nodes. */
function deployment(t, cluster, addresses, options) {
  const program = async (host, use, seeds = Object.keys(g.nodes).map((id) => addresses[id])) => {
    const members = use(createMembership(host, { seeds, preset: "local", settings }));
    const alive = () => members.alive().map(({ id }) => id);
    return {
      members,
      alive,
      map: use(await createReplicatedMap(host, { peers: alive, codec: jsonCodec() })),
    };
  };
  const g = machines(t, addresses, program, { cluster, ...options });
  /** Waits until a node has stored a text with its members' addresses. */
  g.stored = (id, text) =>
    until(async () => {
      const { disk } = g.nodes[id].host;
      if (!(await disk.list("membership")).includes("addresses")) return false;
      await using file = await disk.open("membership/addresses");
      return Buffer.from(await file.read(0, 65_536)).includes(text);
    });
  return g;
}

for (const heir of ["s", "a"])
  test(`a stored address is refused if node ${heir} of another cluster has inherited it${heir === "a" ? " [slow]" : ""}`, async (t) => {
    const addresses = await addressesFor(["a", "b"]);
    const production = deployment(t, "production", addresses);
    await production.start("ab");
    await production.nodes.b.map.set("database", "production");
    await production.stored("b", addresses.a);
    await production.stop("ab");
    const staging = deployment(t, "staging", { [heir]: addresses.a });
    await staging.start(heir);
    await staging.nodes[heir].map.set("database", "staging");
    await production.start("b");
    await until(() => production.said.length > 0 || production.nodes.b.alive().length > 1);
    await sleep(500);
    t.deepEqual([production.nodes.b.alive(), staging.nodes[heir].alive()], [["b"], [heir]]);
    t.is(production.nodes.b.map.get("database"), "production");
    t.is(production.said.length, 1);
    t.regex(production.said[0], /b belongs to cluster production, but . to cluster staging/);
  });

test("a running node refuses a member's address if its namesake in another cluster has inherited it [slow]", async (t) => {
  const addresses = await addressesFor(["a", "b"]);
  const production = deployment(t, "production", addresses);
  await production.start("ab");
  await production.nodes.a.map.set("database", "production");
  await until(() => production.nodes.b.map.get("database"));
  await production.stop("a");
  const staging = deployment(t, "staging", addresses);
  await staging.start("a");
  await staging.nodes.a.map.set("database", "staging");
  await until(() => production.said.length > 0);
  await sleep(2_000);
  t.regex(production.said[0], /a belongs to cluster staging, but b to cluster production/);
  t.deepEqual([production.nodes.b.map.get("database"), staging.nodes.a.alive()], ["production", ["a"]]);
});

test("a cluster with a bridge restarts as a whole while its seeds are down [slow]", async (t) => {
  const g = deployment(t, "production", await addressesFor(["a", "b"]), { sameClusterOnly: false });
  await g.start("a");
  await g.start("b", { cluster: "bridge" });
  await Promise.all([g.stored("a", "tcp"), g.stored("b", "tcp")]);
  await g.stop("ab");
  await Promise.all([g.boot("a"), g.boot("b", { cluster: "bridge" })]);
  await g.open("ab", []);
  await t.notThrowsAsync(g.nodes.a.members.ready({ members: 2, timeoutMs: 60_000 }));
});

const content = schema.map({ tags: schema.orSet() });
const parts = {
  async "a map"(host, use) {
    const map = use(await createReplicatedMap(host, { peers: ["a", "b"], codec: jsonCodec() }));
    return { write: () => map.set("key", host.id), has: (value) => map.get("key") === value };
  },
  async "a table"(host, use) {
    const table = use(await createDht(host, { members: () => ["a", "b"], copies: 2 }));
    const wait = { timeoutMs: 1_000 };
    const has = async (value) => (await table.get("key", wait).catch(() => {}))?.value === value;
    return { write: () => table.put("key", host.id, wait).catch(() => {}), has };
  },
  async documents(host, use) {
    const documents = use(await serveDocuments(host, { content, peers: ["a", "b"] }));
    const opening = documents.open("doc");
    opening.catch(() => {});
    return {
      write: () => void opening.then((doc) => doc.change((root) => root.tags.add(host.id))).catch(() => {}),
      has: (value) =>
        Promise.race([opening.then((doc) => doc.read((root) => root.tags.has(value))), sleep(10)]),
    };
  },
};

for (const [name, program] of Object.entries(parts)) {
  async function crossed(t, options) {
    const addresses = await addressesFor(["a", "b"]);
    const g = machines(t, addresses, program, { peers: addresses });
    await Promise.all([
      g.boot("a", { cluster: "production", ...options }),
      g.boot("b", { cluster: "staging", ...options }),
    ]);
    await g.open("ab");
    return g;
  }

  test(`${name}: sameClusterOnly: false lets data cross between two names`, async (t) => {
    const { nodes } = await crossed(t, { sameClusterOnly: false });
    await until(async () => {
      await nodes.b.write();
      return nodes.a.has("b");
    });
    t.is(nodes.a.refusals, 0);
  });

  test(`${name}: a cluster with another name is refused [slow]`, async (t) => {
    const { nodes, said } = await crossed(t);
    await Promise.all([nodes.a.write(), nodes.b.write()]);
    await until(() => /belongs to cluster \w+, but . to cluster/.test(said.join()));
    await sleep(1_000);
    t.falsy((await nodes.a.has("b")) || (await nodes.b.has("a")));
  });
}
