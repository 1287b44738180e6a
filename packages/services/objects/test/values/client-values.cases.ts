import { until } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import type { GatewayOptions } from "../../src/gateway/index.ts";
import { client, definitions, served } from "../support/gateway.ts";
import { testObjects } from "../support/memory-objects.ts";

const rich = { at: new Date(0), any: new Map([[1n, new Set([Uint8Array.of(1), undefined])]]) };

async function started(t: ExecutionContext, options?: GatewayOptions) {
  const objects = await testObjects(definitions);
  t.teardown(() => objects[Symbol.asyncDispose]());
  const { url } = await served(t, objects, options);
  return { url, shout: (value: unknown) => objects.call("counter", "a", "shout", [value]) };
}

test("arguments, results, loads, broadcasts and grants may have values that are not JSON", async (t) => {
  const { url, shout } = await started(t, { authorize: () => ({ rights: "write", data: 7n }) });
  const got: unknown[] = [];
  const note = (value: unknown): void => void got.push(value);
  const page = client(t, url).open("counter", "a", {
    load: "echo",
    argument: rich,
    onLoad: note,
    onMessage: note,
  });
  t.deepEqual(await page.call("echo", rich), rich);
  t.deepEqual(await page.call("echo", { at: "1970-01-01" }), { at: new Date(0) });
  t.is((await page.call("caller")).data, 7n);
  await shout(rich);
  await until(() => got.length === 2);
  t.deepEqual(got, [rich, rich]);
});

test("a method gets no cycle and no NaN from a page", async (t) => {
  const { url } = await started(t);
  const page = client(t, url).open("counter", "a");
  const cycle: unknown[] = [];
  cycle.push(cycle);
  await t.throwsAsync(page.call("echo", { any: cycle }), { code: "invalid", message: /a cycle at any\.0/ });
  await t.throwsAsync(page.call("echo", { any: new Set([1 / 0]) }), { code: "invalid", message: /Infinity/ });
  await t.throwsAsync(page.call("add", "two"), { code: "invalid", message: /output of the schema has NaN/ });
  const shared = {};
  t.deepEqual(await page.call("echo", { any: [shared, shared] }), { any: [{}, {}] });
});
