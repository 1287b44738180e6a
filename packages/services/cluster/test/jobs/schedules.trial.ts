import { execFile } from "node:child_process";
import { once } from "node:events";
import { createWriteStream } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { openCluster } from "../../src/index.ts";

process.env.COTERIE_TOKEN = crypto.randomUUID();
process.env.COTERIE_TOKENS = process.env.COTERIE_TOKEN;

/** A node that serves clients, and whose program uses no tasks. */
async function serve(t, options) {
  const cluster = await openCluster({ log() {}, ...options });
  const server = createServer().on("upgrade", (...given) => cluster.upgrade(...given));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => cluster.close().then(() => server.close()));
  const url = `http://127.0.0.1:${server.address().port}`;
  /** The script never closes its client. */
  const run = (script) =>
    promisify(execFile)(
      process.execPath,
      [
        "--conditions=@coterie/source",
        "--input-type=module",
        "--eval",
        `import { openCluster } from "${new URL("../../src/index.ts", import.meta.url)}";
      const tasks = await (await openCluster({ url: "${url}" })).tasks();
      ${script}`,
      ],
      { env: { ...process.env, FORCE_COLOR: "0" } },
    );
  const fires = async () => {
    const queue = await (await cluster.queues()).open("report");
    const { put } = await queue.counts();
    while ((await queue.counts()).put < put + 2) await sleep(200);
  };
  return { cluster, run, fires };
}

test("a script stores a schedule and exits, a node fires it, and a backup contains it", async (t) => {
  t.timeout(180_000);
  const folder = temporaryFolder(t);
  const first = await serve(t, { directory: join(folder, "first") });
  const declared = await first.run('tasks.every("report", "* * * * * *", "ann", { id: "daily" });');
  t.is(declared.stderr, "");
  await first.fires();
  const backup = join(folder, "backup");
  await pipeline(first.cluster.backup(), createWriteStream(backup));
  await first.cluster.close();

  const second = await serve(t, { directory: join(folder, "second"), restore: backup });
  await second.fires();
  const { stdout } = await second.run(`
    const worker = await tasks.work("double", ({ input, progress }) => (progress("begun"), 2 * input));
    console.log(await tasks.run("double", 4, { onProgress: console.log }));
    await worker.close();
    console.log((await tasks.storedSchedules()).map(({ id }) => id).join());
    console.log(await tasks.removeSchedule("report", "daily"));`);
  t.is(stdout, "begun\n8\ndaily\ntrue\n");
});
