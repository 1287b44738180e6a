import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import { openCluster } from "@coterie/cluster";
import { freePort } from "@coterie/test-support";
import test from "ava";
import { blocksOf } from "../src/blocks.ts";
import { createProject } from "../src/run.ts";

const server = join(import.meta.dirname, "../../../../packages/servers/server/src/main.ts");
const codeOf = (page) => blocksOf(`docs/operations/${page}`).find((block) => block.test).code;

// Windows has no signals.
test.skipIf(process.platform === "win32")(
  "server.js is live without a majority, and ready after a recovery",
  async (t) => {
    t.timeout(120_000);
    await using project = await createProject([["server.js", codeOf("production.md")]]);
    const cwd = project.folder;
    const seed = `tcp://127.0.0.1:${await freePort()}`;
    const shared = { founders: ["a", "b", "c"], seeds: [seed], log: () => {} };
    const nodes = await Promise.all([
      openCluster({ ...shared, id: "a", listen: seed, directory: join(cwd, "data/coterie") }),
      openCluster({ ...shared, id: "b", directory: join(cwd, "data/b") }),
      openCluster({ ...shared, id: "c", directory: join(cwd, "data/c") }),
    ]);
    await nodes[0].services(["queues", "store"]);
    await Promise.all(nodes.map((node) => node.close()));

    const port = await freePort();
    const get = (path, headers) =>
      fetch(`http://127.0.0.1:${port}${path}`, { headers }).catch(() => undefined);
    async function serve(path, inspect) {
      const env = { ...process.env, HOST: "127.0.0.1", PORT: String(port), METRICS_TOKEN: "scraper" };
      const child = spawn(process.execPath, ["server.js"], { cwd, env, stdio: "ignore" });
      const exit = once(child, "exit");
      t.teardown(() => child.kill("SIGKILL"));
      while (child.exitCode === null && !(await get(path))?.ok) await setTimeout(100);
      await inspect();
      child.kill("SIGTERM");
      // Windows ends the process without running its handler.
      t.is((await exit)[0], process.platform === "win32" ? null : 0);
    }
    const recover = async (...args) =>
      (
        await promisify(execFile)(
          process.execPath,
          ["--conditions=@coterie/source", server, "recover", ...args],
          { cwd },
        )
      ).stdout;

    t.regex(await recover(), /queues .* unchanged/);
    await serve("/livez", async () => t.is((await get("/readyz")).status, 503));
    t.regex(await recover("--accept-loss"), /queues .* recovered/);
    await serve("/readyz", async () => {
      t.is((await get("/metrics")).status, 404);
      t.regex(
        await (await get("/metrics", { authorization: "Bearer scraper" })).text(),
        /^coterie_cluster_ready /m,
      );
    });
  },
);
