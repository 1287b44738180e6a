import test from "ava";
import { openClient } from "../../src/client/connect.ts";
import { defineWorkflow, runsOf } from "../../src/index.ts";
import { ClientToken } from "../../src/tokens/client-token.ts";
import { tokenSourceOf } from "../../src/tokens/token-source.ts";
import { sleep } from "../support/nodes.ts";
import { denied, dialerOf, withClients } from "../support/token-clients.ts";

const scopes = ["jobs:write:job", "locks:write:lock", "store:write:key", "workflows:write:flow"];

function connect({ node, linkOf, logger }, token, more = {}) {
  const source = { ...tokenSourceOf(token), ...more };
  const { link } = new ClientToken(source, dialerOf(node), (dial, options) => linkOf({ dial, ...options }));
  return openClient(link, { logger });
}

/** The client holds a lock, a job, a step and a watch during `act`, and must lose none of them. */
async function whileWorking(t, client, act) {
  const { tasks, store, coordination } = await client.services(["tasks", "store", "coordination"]);
  const [started, done] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  await tasks.work("job", async ({ attempt }) => {
    started.resolve();
    await done.promise;
    return attempt;
  });
  let steps = 0;
  const step = () => done.promise.then(() => ++steps);
  const objects = await client.objects({ flow: defineWorkflow({ run: (run) => run.step("wait", step) }) });
  await objects.get("flow", "1").start();
  const output = tasks.run("job", null);
  const change = store.watch({ prefix: "key" }).next();
  await started.promise;
  await coordination.withLock("lock", async ({ signal }) => {
    await act();
    t.false(signal.aborted);
  });
  done.resolve();
  await store.put("key", "1");
  t.deepEqual([await output, (await change).value.key], [1, "key"]);
  t.deepEqual([await runsOf(objects).result("flow", "1"), steps], [1, 1]);
}

const tokensInUse = (node) => node.gateway.clients().map(({ token }) => token);

test("a client renews its token after half of its lifetime, without a loss or a warning", (t) =>
  withClients(async (scene) => {
    const { node, create, warnings, nodeWarnings } = scene;
    await whileWorking(t, await connect(scene, () => create(scopes, 40_000)), () => sleep(node, 70_000));
    t.deepEqual([tokensInUse(node), warnings, nodeWarnings], [["t4"], [], []]);
  }));

test("a client reports a function that fails, hangs or gives an unfit token, and calls it again", (t) =>
  withClients(async (scene) => {
    const { node, create, warnings } = scene;
    const fail = () => Promise.reject(new Error("The vault is sealed."));
    const answers = [
      fail,
      () => create(scopes, 120_000),
      fail,
      () => new Promise(() => {}),
      () => undefined,
      () => "unknown",
      () => create(scopes.slice(1)),
      () => create(["all"]),
      () => create(scopes.toReversed()),
    ];
    const client = await connect(scene, () => answers.shift()());
    await whileWorking(t, client, () => sleep(node, 140_000));
    t.regex(warnings[0], /cannot renew its token.*vault is sealed/);
    t.like(client.metrics(), { client_token_renewal_failures_total: 6, client_token_expiring: 0 });
    t.deepEqual(tokensInUse(node), ["t4"]);
  }));

for (const isFile of [false, true])
  test(`a client with a ${isFile ? "file" : "function"} outlives a revocation only if it gets another token`, (t) =>
    withClients(async (scene) => {
      const { node, create } = scene;
      let token = await create(scopes);
      const client = await connect(scene, () => token, { isFile });
      await whileWorking(t, client, async () => {
        token = await create(scopes);
        await sleep(node, 6_000);
        t.deepEqual(tokensInUse(node), [isFile ? "t2" : "t1"]);
        await node.tokens.revoke("t1");
        await sleep(node, 20_000);
      });
      await (await client.tasks()).close();
      await node.tokens.revoke("t2");
      await t.throwsAsync(client.ready({ timeoutMs: 70_000 }), denied);
      t.like(client.host.failed.reason, denied);
    }));

test("a client and its node warn once of a token that expires soon", (t) =>
  withClients(async (scene) => {
    const { node, create, warnings, nodeWarnings } = scene;
    const client = await connect(scene, await create(scopes, 100_000));
    const gauges = () => [client.metrics().client_token_expiring, node.metrics().tokens_expiring];
    await sleep(node, 70_000);
    t.deepEqual([gauges(), warnings, nodeWarnings], [[0, 0], [], []]);
    await sleep(node, 25_000);
    t.deepEqual(gauges(), [1, 1]);
    for (const lines of [warnings, nodeWarnings]) t.regex(lines.join("\n"), /^The token t1 expires at .*$/);
    await sleep(node, 6_000);
    t.like(client.host.failed.reason, denied);
  }));
