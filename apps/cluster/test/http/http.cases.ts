import { connect } from "node:net";
import { gzipSync } from "node:zlib";
import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { StoreUnavailableError } from "../../src/errors.ts";
import { createServer } from "../../src/http/server.ts";
import { LocalStore } from "../support/local-store.ts";

const serve = () => {
  const store = new LocalStore();
  return { store, server: createServer(store, { cluster: "test" }) };
};

test("a value is returned byte for byte, with its revision as ETag", async (t) => {
  const { server } = serve();
  const value = Buffer.from([0, 255, 10, 13, 128]);
  const put = await server.inject({ method: "PUT", url: "/kv/a", body: value });
  t.is(put.statusCode, 200);
  t.deepEqual(put.json(), { revision: 1 });
  t.is(put.headers.etag, '"1"');
  const got = await server.inject({ url: "/kv/a" });
  t.is(got.statusCode, 200);
  t.is(got.headers.etag, '"1"');
  t.deepEqual(got.rawPayload, value);
});

test("a value keeps its type, except that of forms, and a stored page cannot run scripts", async (t) => {
  const { server } = serve();
  const types = {
    "application/json": "application/json",
    "text/plain; charset=iso-8859-1": "text/plain; charset=iso-8859-1",
    "Image/PNG": "image/png",
    "text/html": "text/html",
    "application/x-www-form-urlencoded": "application/octet-stream",
    "no type": "application/octet-stream",
  };
  for (const [sent, kept] of Object.entries(types)) {
    await server.inject({ method: "PUT", url: "/kv/a", headers: { "content-type": sent }, body: '{"a":1}' });
    const got = await server.inject({ url: "/kv/a" });
    t.is(got.headers["content-type"], kept);
    t.regex(String(got.headers["content-security-policy"]), /default-src 'none';.* sandbox/);
    t.is(got.headers["x-content-type-options"], "nosniff");
    t.is(got.body, '{"a":1}');
  }
});

test("a compressed value is returned with its encoding, and is not parsed", async (t) => {
  const { server } = serve();
  const body = gzipSync('{"a":1}');
  const headers = { "content-type": "application/json", "content-encoding": "gzip" };
  t.is((await server.inject({ method: "PUT", url: "/kv/a", headers, body })).statusCode, 200);
  const got = await server.inject({ url: "/kv/a" });
  t.is(got.headers["content-encoding"], "gzip");
  t.regex(String(got.headers["content-type"]), /^application\/json/);
  t.deepEqual(got.rawPayload, body);
  const tooLong = { ...headers, "content-encoding": "x".repeat(600) };
  t.is((await server.inject({ method: "PUT", url: "/kv/a", headers: tooLong, body })).statusCode, 400);
});

test("a partial upload does not replace the whole value", async (t) => {
  const { server } = serve();
  await server.inject({ method: "PUT", url: "/kv/a", body: "abcdefghij" });
  const headers = { "content-range": "bytes 6-9/10" };
  const resumed = await server.inject({ method: "PUT", url: "/kv/a", headers, body: "ghij" });
  t.is(resumed.statusCode, 400);
  t.is(resumed.json().error.code, "PARTIAL_VALUE");
  t.is((await server.inject({ url: "/kv/a" })).body, "abcdefghij");
});

test("a value can be empty", async (t) => {
  const { server } = serve();
  t.is((await server.inject({ method: "PUT", url: "/kv/a" })).statusCode, 200);
  const got = await server.inject({ url: "/kv/a" });
  t.is(got.statusCode, 200);
  t.is(got.rawPayload.length, 0);
});

test("a key can have any characters, and its slashes need no escape", async (t) => {
  const { server } = serve();
  const puts = async (key: string): Promise<void> => {
    const url = `/kv/${encodeURIComponent(key)}`;
    t.is((await server.inject({ method: "PUT", url, body: key })).statusCode, 200, key);
    t.is((await server.inject({ url })).body, key);
    if (!/(^|\/)\.{0,2}(\/|$)/.test(key))
      t.is((await server.inject({ url: url.replaceAll("%2F", "/") })).body, key);
  };
  for (const key of [
    "a/b",
    "/a",
    "a/",
    "a//b",
    "a/../b",
    "ключ",
    "x y",
    "%",
    "%25",
    "%2F",
    "?&#",
    "line\nbreak",
  ])
    await puts(key);
  await fc.assert(
    fc.property(fc.string({ unit: "grapheme", minLength: 1, maxLength: 40 }), async (key) => puts(key)),
    { numRuns: depth(30) },
  );
});

test("a transaction that writes one key can depend on another", async (t) => {
  const { server } = serve();
  const other = await server.inject({ method: "POST", url: "/txn", body: '{"if":{"b":1},"put":{"a":"2"}}' });
  t.like(other.json().error, { code: "REVISION_MISMATCH", key: "b", revision: 0 });
});

test("If-Match: * requires that the key exists, If-None-Match: * that it does not", async (t) => {
  const { server } = serve();
  const put = (headers: Record<string, string>) =>
    server.inject({ method: "PUT", url: "/kv/a", headers, body: "x" });
  t.is((await put({ "if-match": "*" })).statusCode, 412);
  t.is((await put({ "if-none-match": "*" })).statusCode, 200);
  const again = await put({ "if-none-match": "*" });
  t.is(again.statusCode, 412);
  t.is(again.json().error.code, "KEY_EXISTS");
  t.is((await put({ "if-match": "*" })).statusCode, 200);
});

test("DELETE removes a key, reports a missing one, and respects If-Match", async (t) => {
  const { server } = serve();
  await server.inject({ method: "PUT", url: "/kv/a", body: "1" });
  const headers = { "if-match": '"9"' };
  t.is((await server.inject({ method: "DELETE", url: "/kv/a", headers })).statusCode, 412);
  t.is((await server.inject({ method: "DELETE", url: "/kv/a" })).statusCode, 204);
  t.is((await server.inject({ method: "DELETE", url: "/kv/a" })).statusCode, 404);
  t.is((await server.inject({ url: "/kv/a" })).statusCode, 404);
});

test("reads are linearizable unless asked otherwise", async (t) => {
  const { server, store } = serve();
  await server.inject({ url: "/kv/a" });
  await server.inject({ url: "/kv/a?consistency=stale" });
  await server.inject({ url: "/kv/a?consistency=linearizable" });
  t.deepEqual(store.reads, ["linearizable", "stale", "linearizable"]);
});

const badRequests = [
  {
    name: "key too large",
    method: "PUT",
    url: `/kv/${"k".repeat(1025)}`,
    status: 414,
    code: "KEY_TOO_LARGE",
  },
  {
    name: "key far too large",
    method: "GET",
    url: `/kv/${"k".repeat(9000)}`,
    status: 414,
    code: "KEY_TOO_LARGE",
  },
  { name: "no key", method: "PUT", url: "/kv/", status: 400, code: "KEY_EMPTY" },
  { name: "bad percent", method: "GET", url: "/kv/%zz", status: 400, code: "MALFORMED_URL" },
  { name: "key not UTF-8", method: "GET", url: "/kv/%ff", status: 400, code: "MALFORMED_URL" },
  { name: "unknown route", method: "GET", url: "/nothing", status: 404, code: "ROUTE_UNKNOWN" },
  { name: "unknown method of a key", method: "POST", url: "/kv/a", status: 405, code: "METHOD_NOT_ALLOWED" },
  {
    name: "unknown method of a page",
    method: "PUT",
    url: "/status",
    status: 405,
    code: "METHOD_NOT_ALLOWED",
  },
  { name: "root", method: "GET", url: "/", status: 404, code: "ROUTE_UNKNOWN" },
  {
    name: "consistency",
    method: "GET",
    url: "/kv/a?consistency=x",
    status: 400,
    code: "UNKNOWN_CONSISTENCY",
  },
  {
    name: "consistency twice",
    method: "GET",
    url: "/kv/a?consistency=stale&consistency=stale",
    status: 400,
    code: "UNKNOWN_CONSISTENCY",
  },
  { name: "timeout", method: "GET", url: "/kv/a?timeoutMs=soon", status: 400, code: "MALFORMED_TIMEOUT" },
  {
    name: "timeout too long",
    method: "GET",
    url: "/kv/a?timeoutMs=60001",
    status: 400,
    code: "MALFORMED_TIMEOUT",
  },
  {
    name: "value too large",
    method: "PUT",
    url: "/kv/a",
    body: Buffer.alloc(1024 * 1024 + 1),
    status: 413,
    code: "VALUE_TOO_LARGE",
  },
  {
    name: "malformed JSON",
    method: "PUT",
    url: "/kv/a",
    headers: { "content-type": "application/json" },
    body: '{"a":',
    status: 400,
    code: "MALFORMED_JSON",
  },
  {
    name: "JSON that is not UTF-8",
    method: "PUT",
    url: "/kv/a",
    headers: { "content-type": "application/json" },
    body: Buffer.from([0x22, 0xff, 0x22]),
    status: 400,
    code: "MALFORMED_JSON",
  },
] as const;

for (const { name, status, code, ...request } of badRequests)
  test(`bad request: ${name} is a ${status} ${code} that says what to do`, async (t) => {
    const { server, store } = serve();
    const answer = await server.inject(request);
    t.is(answer.statusCode, status);
    t.regex(String(answer.headers["content-type"]), /^application\/json/);
    t.is(answer.json().error.code, code);
    t.true(answer.json().error.message.length > 20);
    t.is(store.size(), 0);
  });

test("a 405 lists the allowed methods", async (t) => {
  const { server } = serve();
  const allowed = async (method: "POST" | "OPTIONS" | "PUT", url: string) =>
    String((await server.inject({ method, url })).headers.allow)
      .split(", ")
      .sort();
  t.deepEqual(await allowed("POST", "/kv/a"), ["DELETE", "GET", "HEAD", "PUT"]);
  t.deepEqual(await allowed("OPTIONS", "/kv/b"), ["DELETE", "GET", "HEAD", "PUT"]);
  t.deepEqual(await allowed("PUT", "/metrics"), ["GET", "HEAD"]);
});

const notHttp = [
  { name: "garbage", sent: "\u0000\u0001garbage\r\n\r\n", status: 400, code: "MALFORMED_REQUEST" },
  {
    name: "a path of 20 KB",
    sent: `GET /kv/${"k".repeat(20_000)} HTTP/1.1\r\n\r\n`,
    status: 431,
    code: "HEADERS_TOO_LARGE",
  },
];

for (const { name, sent, status, code } of notHttp)
  test(`invalid HTTP is a ${status} ${code}: ${name}`, async (t) => {
    const { server } = serve();
    t.teardown(() => server.close());
    const { port } = new URL(await server.listen({ host: "127.0.0.1", port: 0 }));
    const socket = connect(Number(port), "127.0.0.1").end(sent);
    let answer = "";
    for await (const chunk of socket) answer += String(chunk);
    const [head = "", body = ""] = answer.split("\r\n\r\n");
    t.true(head.startsWith(`HTTP/1.1 ${status} `), head);
    t.is(JSON.parse(body).error.code, code);
  });

test("a value of the maximum size is accepted [slow]", async (t) => {
  const { server } = serve();
  const body = Buffer.alloc(1024 * 1024, 1);
  t.is((await server.inject({ method: "PUT", url: "/kv/a", body })).statusCode, 200);
  t.deepEqual((await server.inject({ url: "/kv/a" })).rawPayload, body);
});

test("an unavailable cluster is a 503, which says whether the write may have happened", async (t) => {
  const { server, store } = serve();
  store.failure = new StoreUnavailableError("no leader within 5000 ms", true);
  const answer = await server.inject({ method: "PUT", url: "/kv/a", body: "x" });
  t.is(answer.statusCode, 503);
  t.like(answer.json().error, { code: "STORE_UNAVAILABLE", mayHaveHappened: true });
});

test("an unexpected error is a 500 without internal details", async (t) => {
  const { server, store } = serve();
  store.failure = new Error("secret path");
  const answer = await server.inject({ url: "/kv/a" });
  t.is(answer.statusCode, 500);
  t.false(answer.body.includes("secret"));
});

test("status, liveness and readiness", async (t) => {
  const { server, store } = serve();
  t.like((await server.inject({ url: "/status" })).json(), { cluster: "test", id: "n1", term: 3, keys: 0 });
  t.is((await server.inject({ url: "/livez" })).statusCode, 200);
  t.is((await server.inject({ url: "/readyz" })).statusCode, 200);
  store.leader = undefined;
  t.is((await server.inject({ url: "/livez" })).statusCode, 200);
  const waiting = await server.inject({ url: "/readyz" });
  t.is(waiting.statusCode, 503);
  t.is(waiting.json().error.code, "NO_LEADER");
  store.leader = "n2";
  store.caughtUp = false;
  t.like((await server.inject({ url: "/readyz" })).json().error, { code: "CATCHING_UP" });
  store.isMember = false;
  t.like((await server.inject({ url: "/readyz" })).json().error, { code: "NO_MEMBER" });
});

test("a failed node is neither live nor ready", async (t) => {
  const failure = () => new Error("the disk said no");
  const server = createServer(new LocalStore(), { cluster: "test", failure });
  for (const url of ["/livez", "/readyz"]) {
    const answer = await server.inject({ url });
    t.is(answer.statusCode, 503);
    t.regex(answer.json().error.message, /the disk said no/);
  }
});

test("metrics are Prometheus text: the store's numbers, the keys, and requests by route", async (t) => {
  const { server } = serve();
  await server.inject({ method: "PUT", url: "/kv/secret-key", body: "x" });
  const answer = await server.inject({ url: "/metrics" });
  t.is(answer.statusCode, 200);
  t.regex(answer.body, /^coterie_raft_elections_total 2$/m);
  t.notRegex(answer.body, /^coterie_transport_dropped_outbox_full /m);
  t.regex(answer.body, /^coterie_keys 1$/m);
  for (const counter of ["raft_elections_total 2", "transport_dropped_outbox_full_total 3"])
    t.regex(
      answer.body,
      new RegExp(`^# TYPE coterie_${counter.split(" ")[0]} counter\\ncoterie_${counter}$`, "m"),
    );
  t.regex(answer.body, /^# TYPE coterie_disk_sync_seconds histogram$/m);
  t.regex(
    answer.body,
    /^coterie_http_request_seconds_count\{method="PUT",route="\/kv\/:key",status="200"\} 1$/m,
  );
  t.false(answer.body.includes("secret-key"));
  t.regex((await server.inject({ url: "/metrics" })).body, /^coterie_raft_elections_total 2$/m);
});

test.serial("a server that closes answers the write under way, and refuses new requests", async (t) => {
  const { store, server } = serve();
  const [begun, committed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const execute = store.execute.bind(store);
  store.execute = async (command) => {
    begun.resolve();
    await committed.promise;
    return execute(command);
  };
  const origin = await server.listen({ host: "127.0.0.1", port: 0 });
  const put = fetch(`${origin}/kv/a`, { method: "PUT", body: "1" });
  await begun.promise;
  const closed = server.close();
  let refused = await fetch(`${origin}/livez`);
  while (refused.ok) refused = await fetch(`${origin}/livez`);
  t.like(await refused.json(), { error: { code: "NODE_STOPPING", mayHaveHappened: false } });
  committed.resolve();
  t.deepEqual(await (await put).json(), { revision: 1 });
  await closed;
});

test("pages of other sites can neither write nor read, and programs may use any host name", async (t) => {
  const { server } = serve();
  const body = JSON.stringify({ put: { a: "1" } });
  for (const origin of ["http://shop.example", "null"]) {
    const refused = await server.inject({ method: "POST", url: "/txn", body, headers: { origin } });
    t.like(refused.json(), { error: { code: "FOREIGN_ORIGIN" } });
  }
  const read = (agent: string) =>
    server.inject({ url: "/keys", headers: { host: "n1.example:7101", "user-agent": agent } });
  t.like((await read("Mozilla/5.0")).json(), { error: { code: "FOREIGN_HOST" } });
  t.is((await read("curl/8.0")).statusCode, 200);
});
