import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type ClusterHandle, openCluster } from "@coterie/cluster";
import { apiRoutes } from "@coterie/service-kit/internal/http-api";
import test from "ava";
import { type Access, createConsole } from "../src/index.ts";

let opening: Promise<ClusterHandle> | undefined;
function opened(): Promise<ClusterHandle> {
  opening ??= openCluster({ inMemory: true, log: () => {} });
  return opening;
}
test.after.always(async () => (await opening)?.[Symbol.asyncDispose]());

/** Calls a console through `fetch`, as Hono and Next do. */
async function client(access: Access, mount = "/admin") {
  const panel = createConsole(await opened(), { authorize: () => access });
  return (method: string, route: string, init: RequestInit = {}) =>
    panel.fetch(new Request(`http://shop.example${mount}${route}`, { method, ...init }));
}

const errorOf = async (answer: Promise<Response>) =>
  ((await (await answer).json()) as { error: Record<string, unknown> }).error;

test("API: values are bytes, and writes respect their conditions [slow]", async (t) => {
  const ask = await client("write");
  const body = new Uint8Array([0, 255, 10]);
  const etag = (await ask("PUT", "/kv/v/status", { body })).headers.get("etag")!;
  t.deepEqual(new Uint8Array(await (await ask("GET", "?api=/kv/v%252Fstatus")).arrayBuffer()), body);
  t.is((await ask("PUT", "/kv/v/status", { headers: { "if-none-match": "*" } })).status, 412);
  const racing = [1, 2].map(() => ask("PUT", "/kv/v/status", { headers: { "if-match": etag } }));
  t.deepEqual((await Promise.all(racing)).map(({ status }) => status).sort(), [200, 412]);
  const txn = JSON.stringify({ if: { "v/none": 0, "v/status": 0 }, put: { "v/new": "x" } });
  t.like(await errorOf(ask("POST", "/txn", { body: txn })), { code: "REVISION_MISMATCH", key: "v/status" });
  t.like(await (await ask("GET", "/keys?prefix=v/")).json(), { keys: { length: 1, 0: { key: "v/status" } } });
  t.is((await ask("DELETE", "/kv/v/status")).status, 204);
  t.is((await ask("DELETE", "/kv/v/status")).status, 404);
  t.is((await ask("PUT", "/kv/", { body })).status, 400);
  t.is((await ask("PUT", "/kv/large", { body: new Uint8Array(2 ** 20 + 1) })).status, 413);
});

test("API: conditions of reads follow RFC 9110", async (t) => {
  const ask = await client("write");
  const etag = (await ask("PUT", "/kv/read")).headers.get("etag");
  for (const [status, headers] of [
    [304, { "if-none-match": etag }],
    [304, { "if-none-match": `W/${etag}` }],
    [304, { "if-none-match": `"x,y", "0", ${etag}` }],
    [304, { "if-none-match": "*" }],
    [200, { "if-none-match": '"0"' }],
    [200, { "if-none-match": "nonsense" }],
    [200, { "if-match": etag }],
    [412, { "if-match": `W/${etag}` }],
    [412, { "if-match": '"0", "x"' }],
    [412, { "if-match": '"0"', "if-none-match": etag }],
    [304, { "if-match": etag, "if-none-match": etag }],
  ])
    t.is((await ask("GET", "/kv/read", { headers })).status, status, JSON.stringify(headers));
  t.is((await ask("GET", "/kv/missing", { headers: { "if-match": "*" } })).status, 404);
});

test("API: conditions of writes follow RFC 9110", async (t) => {
  const ask = await client("write");
  let revision = "0";
  // R is the key's current revision.
  for (const [status, match, noneMatch] of [
    ...["*", '"R"', '"x"', '"1", "2"', '"9999999999999999"'].map((tags) => [412, tags]),
    ...["x", "-1", "1.5", "99999999999999999999", '"1', '"1" "2"', ""].map((tags) => [400, tags]),
    [200, undefined, "*"],
    ...["*", "R", '"x", "R"'].map((tags) => [200, tags]),
    [412, 'W/"R"'],
    [412, undefined, '"R"'],
    [412, undefined, 'W/"R"'],
    [200, undefined, '"x"'],
    [200, "*", '"x"'],
    [412, '"R"', "*"],
  ]) {
    const headers = Object.entries({ "if-match": match, "if-none-match": noneMatch })
      .filter(([, tags]) => tags !== undefined)
      .map(([name, tags]) => [name, tags.replace("R", revision)]);
    const answer = await ask("PUT", "/kv/write", { headers });
    t.is(answer.status, status, JSON.stringify(headers));
    if (answer.ok) revision = String((await answer.json()).revision);
  }
  t.is((await ask("GET", "/kv/write")).headers.get("etag"), `"${revision}"`);
});

test("API: conditions are checked again after each concurrent write, until the time is over", async (t) => {
  const put = (tags) => {
    let revision = 1;
    const keys = {
      get: async () => ({ revision }),
      write: async () => ({ unmet: { key: "a", revision: ++revision } }),
    };
    return apiRoutes({ clock: { now: () => revision }, keys })["/kv/"].PUT({
      name: "a",
      header: (name) => (name === "if-none-match" ? tags : undefined),
      body: async () => new Uint8Array(),
      wait: { timeoutMs: 10 },
    });
  };
  t.like(await t.throwsAsync(put('"3"')), { status: 412, details: { revision: 3 } });
  t.like(await t.throwsAsync(put('"99"')), { status: 503, details: { mayHaveHappened: false } });
});

test("API: a malformed transaction is rejected", async (t) => {
  const ask = await client("write");
  const wrong = [
    [],
    { set: {} },
    { put: { a: 1 } },
    { put: ["a"] },
    { if: { a: -1 } },
    { if: { a: "1" } },
    { delete: "a" },
    { put: { a: "1" }, delete: ["a"] },
  ];
  for (const body of ["", "{", ...wrong.map((one) => JSON.stringify(one))])
    t.like(await errorOf(ask("POST", "/txn", { body })), { code: "MALFORMED_TRANSACTION" }, body);
});

test("API: a lock excludes the program, and outlasts its request", async (t) => {
  const ask = await client("write");
  const request = new AbortController();
  const { holding } = (await (await ask("PUT", "/locks/job", { signal: request.signal })).json()) as {
    holding: string;
  };
  request.abort();
  const coordination = await (await opened()).coordination();
  await t.throwsAsync(
    coordination.withLock("job", async () => {}, { timeoutMs: 0 }),
    { name: "LockBusyError" },
  );
  t.is((await ask("DELETE", `/locks/job?holding=${holding}`)).status, 204);
  t.is((await ask("PUT", `/locks/job?holding=${holding}`)).status, 410);
  await coordination.withLock("job", async () => {});
});

test("API: a reader changes nothing, and web pages get nothing", async (t) => {
  const [none, read, write] = [await client(undefined), await client("read"), await client("write")];
  for (const route of ["/status", "/members", "/metrics", "/backup", "/keys"]) {
    t.is((await none("GET", route)).status, 403);
    const answer = await read("GET", route);
    t.true(answer.ok && (await answer.arrayBuffer()).byteLength > 0, route);
  }
  for (const [method, route] of [
    ["PUT", "/kv/r"],
    ["POST", "/txn"],
    ["PUT", "/locks/r"],
    ["DELETE", "/members/r"],
  ])
    t.like(await errorOf(read(method!, route!)), { code: "READ_ONLY" });
  for (const headers of [{ origin: "http://other.example" }, { "sec-fetch-site": "same-site" }])
    t.like(await errorOf(write("PUT", "?api=/kv/r", { headers })), { code: "FOREIGN_ORIGIN" });
  t.is((await read("GET", "/kv/r")).status, 404);
});

test("API: a removed node is no longer listed, although it still runs [slow]", async (t) => {
  await using first = await openCluster({
    id: "a",
    listen: "tcp://127.0.0.1:*",
    inMemory: true,
    log: () => {},
    steadyMs: 100,
  });
  const seeds = [first.status().members[0]!.address];
  await using _second = await openCluster({ id: "b", inMemory: true, log: () => {}, seeds });
  const panel = createConsole(first, { authorize: () => "write" });
  const listed = async (method: string, route: string) => {
    const answer = await panel.fetch(new Request(`http://shop.example${route}?timeoutMs=60000`, { method }));
    return ((await answer.json()) as { members: { id: string }[] }).members.map(({ id }) => id);
  };
  t.deepEqual(await listed("GET", "/members"), ["a", "b"]);
  t.deepEqual(await listed("DELETE", "/members/b"), ["a"]);
  t.deepEqual(await listed("GET", "/members"), ["a"]);
});

test("API: a browser gets the pages at a path that looks like a route", async (t) => {
  const ask = await client("read", "/admin/status");
  t.regex(await (await ask("GET", "", { headers: { accept: "text/html" } })).text(), /^<!doctype html>/i);
});

test("API: a request from this machine gets only what authorize allows", async (t) => {
  let access: Access = "write";
  const panel = createConsole(await opened(), { authorize: () => access });
  const server = createServer(panel).listen(0, "127.0.0.1");
  t.teardown(() => void server.close().closeAllConnections());
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/kv/local`;
  t.is((await fetch(url, { method: "PUT", body: "x" })).status, 200);
  t.is((await fetch(url, { method: "PUT", body: new Uint8Array(2 ** 21) })).status, 413);
  access = undefined;
  t.is((await fetch(url)).status, 403);
  t.is((await panel.fetch(new Request(url))).status, 403);
});
