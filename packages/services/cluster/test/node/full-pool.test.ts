import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { freePort, temporaryFolder } from "@coterie/test-support";
import { fillPool } from "@coterie/test-support/full-pool";
import test from "ava";
import { connect } from "../../src/client/index.ts";
import { openCluster } from "../../src/index.ts";

test.skipIf(process.platform === "win32")(
  "nodes write, take snapshots, restart and accept a client while Node's pool is full [slow]",
  async (t) => {
    const root = temporaryFolder(t);
    const founders = ["a", "b", "c"];
    const ports = [await freePort(), await freePort(), await freePort()];
    const seeds = ports.map((port) => `tcp://localhost:${port}`);
    const store = { snapshotEntries: 5, trailingEntries: 0 };
    const open = (i) =>
      openCluster({
        id: founders[i],
        directory: join(root, founders[i]),
        listen: `tcp://127.0.0.1:${ports[i]}`,
        advertise: seeds[i],
        seeds,
        founders,
        store,
        log() {},
      });
    const nodes = await Promise.all([0, 1, 2].map(open));
    t.teardown(() => Promise.all(nodes.map((node) => node.close())));
    const server = createServer().on("upgrade", nodes[0].upgrade).listen(0, "127.0.0.1");
    t.teardown(() => server.close());
    await once(server, "listening");
    process.env.COTERIE_TOKEN_FILE = join(root, "token");
    writeFileSync(
      process.env.COTERIE_TOKEN_FILE,
      (await nodes[0].tokens.create({ name: "app", scopes: ["all"] })).token,
    );

    await using _pool = fillPool(root);
    await using client = await connect({ url: `http://localhost:${server.address().port}` });
    await (await client.coordination()).withLock("work", async ({ signal }) => {
      await (await client.store()).put("key", "first");
      await nodes[2].close();
      for (let i = 0; i < 20; i++) await (await client.store()).put("key", String(i));
      nodes[2] = await open(2);
      t.is((await (await nodes[2].store()).get("key")).value, "19");
      t.false(signal.aborted);
    });
  },
);
