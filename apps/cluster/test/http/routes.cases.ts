import test from "ava";
import { StoreUnavailableError } from "../../src/errors.ts";
import { createServer } from "../../src/http/server.ts";
import { LocalStore } from "../support/local-store.ts";

test("routes, statuses, headers and bodies are as documented", async (t) => {
  const store = new LocalStore();
  const server = createServer(store, { cluster: "test" });
  const ask = async (method: "GET" | "PUT" | "DELETE" | "POST", url: string, headers = {}, body?: string) => {
    const answer = await server.inject({ method, url, headers, ...(body !== undefined && { body }) });
    const { etag, allow } = answer.headers;
    return { status: answer.statusCode, text: answer.body, etag, allow };
  };
  t.like(await ask("PUT", "/kv/a", {}, "1"), { status: 200, text: '{"revision":1}', etag: '"1"' });
  t.like(await ask("PUT", "/kv/a", {}, "2"), { status: 200, text: '{"revision":2}', etag: '"2"' });
  for (const query of ["", "?consistency=linearizable", "?consistency=stale", "?timeoutMs=60000"])
    t.like(await ask("GET", `/kv/a${query}`), { status: 200, text: "2", etag: '"2"' });
  const late = await ask("PUT", "/kv/a", { "if-match": '"1"' }, "3");
  t.is(late.status, 412);
  t.like(JSON.parse(late.text).error, { code: "REVISION_MISMATCH", revision: 2 });
  t.is((await ask("PUT", "/kv/b", { "if-match": "*" }, "3")).status, 412);
  t.is((await ask("PUT", "/kv/a", { "if-none-match": "*" }, "3")).status, 412);
  t.is((await ask("PUT", "/kv/a", { "if-match": "2" }, "3")).status, 200);
  t.is((await ask("DELETE", "/kv/a")).status, 204);
  t.is((await ask("DELETE", "/kv/a")).status, 404);
  t.like(await ask("POST", "/kv/a"), { status: 405, allow: "PUT, DELETE, GET, HEAD" });
  const { role, term, leader, commitIndex, keys } = JSON.parse((await ask("GET", "/status")).text);
  t.deepEqual([role, term, leader, commitIndex, keys], ["leader", 3, "n1", 5, 0]);
  t.deepEqual(JSON.parse((await ask("GET", "/livez")).text), { live: true });
  t.deepEqual(JSON.parse((await ask("GET", "/readyz")).text), { ready: true, leader: "n1" });
  const metrics = (await ask("GET", "/metrics")).text;
  for (const name of [
    "raft_elections_total",
    "transport_dropped_outbox_full_total",
    "keys",
    "http_request_seconds_sum",
  ])
    t.regex(metrics, new RegExp(`^coterie_${name}\\b`, "m"));
  store.failure = new StoreUnavailableError("no leader", true);
  const failed = await ask("PUT", "/kv/a", {}, "1");
  t.is(failed.status, 503);
  t.like(JSON.parse(failed.text).error, { code: "STORE_UNAVAILABLE", mayHaveHappened: true });
});
