// These tests run the built package, as a user's script does.
import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { join } from "node:path";
import { promisify } from "node:util";
import { openCluster } from "@coterie/cluster";
import test from "ava";
import * as source from "../src/index.ts";

async function print(code, variables = {}) {
  const env = { PATH: process.env.PATH, ...variables };
  const options = { cwd: join(import.meta.dirname, ".."), env, timeout: 60_000 };
  const args = ["--no-experimental-require-module", "--input-type=module", "--eval", code];
  return (await promisify(execFile)(process.execPath, args, options)).stdout.trim();
}

test("import and require give the same exports as the source", async (t) => {
  const printed =
    await print(`import * as imported from "@coterie/client"; import { createRequire } from "node:module";
    const required = createRequire(import.meta.url)("@coterie/client");
    console.log(Object.keys(required).filter((name) => imported[name] === required[name]).sort().join())`);
  t.is(printed, Object.keys(source).sort().join());
});

test("importing the package loads neither a service nor a dependency", async (t) => {
  const printed = await print(`import "@coterie/client"; import { createRequire } from "node:module";
    console.log(Object.keys(createRequire(import.meta.url).cache).map((path) => path.split(/[\\\\/]/).at(-1)).join())`);
  t.is(printed, "index.cjs,core.cjs,rolldown-runtime.cjs");
});

test("connect never starts a node, and says what is missing", async (t) => {
  const refused = (options, message) =>
    t.throwsAsync(source.connect(options), { code: "CLUSTER_OPTION", message });
  t.is(source.openCluster, source.connect);
  await refused({ url: "" }, /Set COTERIE_URL/);
  await refused({ url: [] }, /Set COTERIE_URL/);
  await refused("http://127.0.0.1:1", /takes an object/);
  await refused({ inMemory: true }, /cannot run a node/);
  await refused({ url: [], tokne: "a" }, /tokne/);
  await refused({ url: [], tasks: { asign: null } }, /asign/);
});

test("the built package uses every service, and its script ends by itself [slow]", async (t) => {
  await using node = await openCluster({ inMemory: true, log: () => {} });
  const { token: COTERIE_TOKEN } = await node.tokens.create({ scopes: ["all"] });
  await using server = createServer().on("upgrade", (...upgrade) => node.upgrade(...upgrade));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const code = `import { connect, defineWorkflow, runsOf, TaskFailedError } from "@coterie/client";
    const client = await connect();
    const { tasks, store, coordination } = await client.services(["tasks", "store", "coordination"]);
    await coordination.withLock("lock", () => store.put("key", "value"));
    await tasks.configure("fail", { attemptsMax: 1 });
    await tasks.work("fail", () => Promise.reject(new Error("no")), { onError() {} });
    const error = await tasks.run("fail", null).catch((error) => error);
    await tasks.work("heavy", new URL("data:text/javascript,export default ({ input }) => input * 2"));
    console.log(await tasks.run("heavy", 4));
    await tasks.every("nightly", "0 3 * * *", null).stored;
    const objects = await client.objects({ double: defineWorkflow({ run: (run, n) => run.step("a", () => 2 * n) }) });
    await objects.get("double", "a").start(21);
    console.log((await store.get("key")).value, error instanceof TaskFailedError, await runsOf(objects).result("double", "a"));
    await client.close();`;
  t.is(
    await print(code, { COTERIE_URL: `http://127.0.0.1:${server.address().port}`, COTERIE_TOKEN }),
    "8\nvalue true 42",
  );
});

test("the documented test recognizes each service's timeout in the built package [slow]", async (t) => {
  await using node = await openCluster({ inMemory: true, log: () => {} });
  const { token: COTERIE_TOKEN } = await node.tokens.create({ scopes: ["all"] });
  await using server = createServer().on("upgrade", (...upgrade) => node.upgrade(...upgrade));
  // After a plain request, the node's answers wait until the next one.
  const sockets = [];
  server.on("upgrade", (_, socket) => sockets.push(socket));
  server.on("request", ({ url }, response) => {
    for (const socket of sockets) url === "/hold" ? socket.cork() : socket.uncork();
    response.end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const code = `import { connect, defineWorkflow, runsOf } from "@coterie/client";
    const client = await connect();
    const { tasks, store, queues, coordination } = await client.services(["tasks", "store", "queues", "coordination"]);
    const objects = await client.objects({ order: defineWorkflow({ run() {} }) });
    const soon = { timeoutMs: 200 };
    await fetch(process.env.COTERIE_URL + "/hold");
    const ends = await Promise.allSettled([store.put("key", "value", soon), queues.open("queue", soon), tasks.run("job", 1, soon),
      coordination.withLock("lock", () => {}, soon), objects.get("order", "a", soon).start(), runsOf(objects).result("order", "a", soon)]);
    await fetch(process.env.COTERIE_URL + "/release");
    console.log(ends.filter(({ reason }) => reason.name.endsWith("TimeoutError")).length);
    await client.close();`;
  t.is(await print(code, { COTERIE_URL: `http://127.0.0.1:${server.address().port}`, COTERIE_TOKEN }), "6");
});
