// When a script that uses the store through a client exits.
import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { promisify } from "node:util";
import { historyId } from "@coterie/store";
import test from "ava";
import { openCluster } from "../../src/index.ts";

process.env.COTERIE_TOKEN = crypto.randomUUID();
process.env.COTERIE_TOKENS = process.env.COTERIE_TOKEN;

// The script's own timers do not keep it running, so only the client can.
const script = `
  import { historyId } from "@coterie/store";
  import { openCluster } from ${JSON.stringify(import.meta.resolve("../../src/index.ts"))};
  const later = (act) => setTimeout(act, 1_000).unref();
  const cluster = await openCluster();
  const store = await cluster.store();
  store.watch("never read");

  later(() => store.put("key", "watched"));
  for await (const { entry } of store.watch("key")) {
    console.log(entry.value);
    break;
  }

  const lease = await store.lease({ ttlMs: 60_000 });
  await new Promise((resolve) => later(resolve));
  await lease[Symbol.asyncDispose]();
  console.log("held");
  console.log(await historyId({ host: cluster.host, store }));
`;

test("a script runs while it reads a watch or holds a lease, and then exits without close", async (t) => {
  await using cluster = await openCluster({ inMemory: true });
  await using server = createServer().on("upgrade", cluster.upgrade.bind(cluster)).listen(0, "127.0.0.1");
  await once(server, "listening");
  const env = { ...process.env, COTERIE_URL: `http://127.0.0.1:${server.address().port}` };
  const args = ["--conditions=@coterie/source", "--input-type=module", "-e", script];
  const { stdout } = await promisify(execFile)(process.execPath, args, { env, timeout: 120_000 });
  const id = await historyId({ host: cluster.host, store: await cluster.store() });
  t.is(stdout, `watched\nheld\n${id}\n`);
});
