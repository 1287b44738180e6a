import { createConsole } from "@coterie/console";
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { createStore } from "@coterie/store";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { serveEtcd } from "../src/index.ts";
import { etcdPanels } from "../src/panels.ts";
import { Cluster } from "./support/cluster.ts";
import { calls } from "./support/requests.ts";

test.serial("the console shows keys, leases and members, deletes at a revision, and revokes", async (t) => {
  const directory = temporaryFolder(t);
  await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
  await using store = await createStore(host, { log: createRaft, voters: ["a"] });
  await using server = await serveEtcd(host, store, { voters: ["a"], port: 0 });
  await using lease = await store.lease({ ttlMs: 60_000 });
  await store.put("leased", "<b>value</b>", { lease });
  const revision = await store.put("plain", "1");
  const panels = etcdPanels(store);
  const { fetch } = createConsole({ panels, authorize: () => "read" });
  const page = async (query: string) => (await fetch(new Request(`http://host/?${query}`))).text();
  t.regex(await page(""), /All is well.*Keys<\/span>\s*<strong>2</s);
  t.regex(await page("panel=etcd keys"), /leased.*&lt;b&gt;value.*plain/s);
  t.notRegex(await page("panel=etcd keys&after=leased"), /leased<\/th>/);
  t.regex(await page("panel=etcd leases"), /60 s.*leased/s);
  t.true((await page("panel=etcd members")).includes(server.address));
  const run = (panel: number, id: string, seen = 0) =>
    panels[panel]!.actions![0]!.run([id], new AbortController().signal, {
      value: "",
      within: "",
      revisions: new Map([[id, seen]]),
      user: "",
    });
  await t.throwsAsync(run(0, "plain", revision - 1), { message: /Nothing was deleted/ });
  await run(0, "plain", revision);
  await run(1, String(lease.id));
  t.deepEqual((await store.range({})).entries, []);
});

test.serial(
  "the console pages through any keys, deletes all or none, and revokes exactly the lease that it names",
  async (t) => {
    const { backend, call } = await new Cluster().server("a");
    const ids = ["9223372036854775806", "9223372036854775807"];
    for (const ID of ids) await call(...calls.grant({ ID, TTL: 60 }), {});
    const names = ["a", "a\0", "\xff", "\xff\xfe"];
    for (const [i, key] of names.entries())
      await call(...calls.put({ type: "put", key, lease: ids[i % 2] }), {});
    const [keys, leases] = etcdPanels(backend.store);
    const list = async () => {
      const revisions = new Map();
      for (let after = ""; after !== undefined;) {
        const { rows, next } = await keys.rows({ search: "", after, limit: 1 });
        for (const { id, revision } of rows) revisions.set(id, revision);
        after = next;
      }
      return revisions;
    };
    const revisions = await list();
    t.deepEqual([...revisions.keys()], names);
    revisions.delete("a\0");
    await t.throwsAsync(keys.actions[0].run(names, undefined, { revisions }), {
      message: /Nothing was deleted/,
    });
    await keys.actions[0].run(["\xff"], undefined, { revisions });
    t.is(await leases.actions[0].run([ids[1], "5"]), "1 lease was revoked.");
    t.deepEqual([...(await list()).keys()], ["a"]);
  },
);
