import { openCluster } from "@coterie/cluster";
import test from "ava";
import fastify from "fastify";
import { createConsole } from "../../src/index.ts";

test("as a plugin of Fastify, it serves pages and the API below its prefix, and leaves other routes alone [slow]", async (t) => {
  await using cluster = await openCluster({ inMemory: true });
  const app = fastify();
  t.teardown(() => app.close());
  app.register(createConsole(cluster, { authorize: () => "write" }).fastify, { prefix: "/coterie" });
  app.post("/orders", async ({ body }) => ({ got: body }));
  const address = await app.listen({ host: "127.0.0.1", port: 0 });
  const text = async (path: string, init?: RequestInit) => (await fetch(address + path, init)).text();
  for (const path of ["/coterie", "/coterie/"]) t.regex(await text(path), /Overview/);
  t.regex(await text("/coterie/metrics"), /^coterie_cluster_voters 1$/m);
  const json = { headers: { "content-type": "application/json" }, body: "[1]" };
  await text("/coterie/kv/a", { ...json, method: "PUT" });
  t.is((await (await cluster.store()).get("a"))?.value, "[1]");
  t.is(await text("/orders", { ...json, method: "POST" }), '{"got":[1]}');
});
