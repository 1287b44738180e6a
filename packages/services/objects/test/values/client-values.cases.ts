// Values that are not JSON, between pages and gateways.
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { until } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { WebSocketServer } from "ws";
import type { GatewayOptions } from "../../src/gateway/index.ts";
import { testObjects } from "../../src/testing.ts";
import { client, definitions, rawPage, served } from "../support/gateway.ts";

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

test("a page that reads only JSON gets JSON, and is told to reload at the first other value", async (t) => {
  const { url, shout } = await started(t);
  const page = await rawPage(t, url);
  page.open(1);
  await until(() => page.ofKind("opened").length > 0);
  await shout({ "~bigint": "1" });
  await shout(1n);
  await until(() => page.ofKind("closed").length > 0);
  t.deepEqual(page.ofKind("message"), [
    { kind: "message", sequence: 1, message: { "~bigint": "1" }, channel: 1 },
  ]);
  t.regex(page.ofKind("closed")[0].problem.message, /Reload/);
});

test("a page sends only JSON to a gateway that reads only JSON", async (t) => {
  const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
  t.teardown(() => server.close());
  server.on("connection", (socket) => {
    const send = (message: object): void => socket.send(JSON.stringify(message));
    send({ kind: "limits", callsMax: 8, messageBytesMax: 1_000 });
    socket.on("message", (data) => {
      const { kind, channel, id, argument } = JSON.parse(String(data));
      if (kind === "open") send({ kind: "opened", channel, sequence: 0, user: "" });
      if (kind === "call") send({ kind: "result", channel, id, value: argument });
    });
  });
  await once(server, "listening");
  const page = client(t, `ws://127.0.0.1:${(server.address() as AddressInfo).port}`).open("counter", "a");
  await t.throwsAsync(page.call("echo", rich), { code: "invalid", message: /Update/ });
  t.deepEqual(await page.call("echo", { any: [1] }), { any: [1] });
});
