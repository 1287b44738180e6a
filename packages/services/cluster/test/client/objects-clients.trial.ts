// A node without definitions, and real processes that run workflows or only start them.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { openCluster } from "../../src/index.ts";

const opening = `
  import { defineWorkflow, runsOf } from "@coterie/objects/workflows";
  import { openCluster } from "${new URL("../../src/index.ts", import.meta.url)}";
  const order = defineWorkflow({ run: async (run, input) => [input, await run.waitForEvent("paid")].join() });
  const cluster = await openCluster();
`;
const calling = `const objects = await cluster.objects({ order }, { runs: false });`;

test("a script starts a run and exits, and a later worker stays up and finishes the run", async (t) => {
  const directory = temporaryFolder(t);
  const cluster = await openCluster({ directory, listen: "tcp://127.0.0.1:*" });
  t.teardown(() => cluster.close());
  const { token } = await cluster.tokens.create({ scopes: ["objects:write:order"] });
  const server = createServer().on("upgrade", (...args) => cluster.upgrade(...args));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => server.close());
  const env = {
    ...process.env,
    FORCE_COLOR: "0",
    COTERIE_URL: `http://127.0.0.1:${server.address().port}`,
    COTERIE_TOKEN: token,
  };
  const start = (code) => {
    const args = ["--conditions=@coterie/source", "--input-type=module", "-e", opening + code];
    const child = spawn(process.execPath, args, { env, stdio: ["ignore", "pipe", "inherit"] });
    t.teardown(() => child.kill());
    return child;
  };
  const outputOf = async (child) => (await Promise.all([text(child.stdout), once(child, "exit")])).flat();

  const starter = `const run = objects.get("order", "a"); console.log(await run.start("tea"), await run.send("paid", 5));`;
  t.deepEqual(await outputOf(start(calling + starter)), ["true true\n", 0, null]);

  const waiting = outputOf(start(`${calling} console.log(await runsOf(objects).result("order", "a"));`));
  const worker = start(`await cluster.objects({ order }); process.once("SIGTERM", () => cluster.close());`);
  t.deepEqual(await waiting, ["tea,5\n", 0, null]);
  t.is(worker.exitCode, null);
  worker.kill("SIGTERM");
  t.deepEqual(await once(worker, "exit"), [0, null]);
  t.deepEqual((await (await cluster.store()).range({ prefix: "$objects/nodes/" })).entries, []);
});
