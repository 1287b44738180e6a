import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { json as parse } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { StoppedError } from "@coterie/host";
import { defineWorkflow } from "@coterie/objects/workflows";
import { fromLoopbackPort } from "@coterie/service-kit/internal/node";
import { RequestMemory } from "@coterie/service-kit/internal/remote";
import { ManualClock, temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { HttpBudget } from "../../src/http/budget.ts";
import { Downloads } from "../../src/http/downloads.ts";
import { numberOf } from "../../src/http/routes/values.ts";
import { openCluster } from "../../src/index.ts";
import { localAccess } from "../../src/tokens/token-keeper.ts";
import { hashOf } from "../../src/tokens/tokens.ts";
import { dialerOf, withClients } from "../support/token-clients.ts";

const admin = "0123456789abcdef0123456789abcdef";
const denied = "COTERIE_ACCESS_DENIED";

/** Serves a cluster, and returns a function that sends a request. */
async function serve(t, cluster, before?) {
  const server = createServer(async (request, response) => {
    await before?.(request);
    if (!cluster.handle(request, response)) response.writeHead(418).end();
  });
  server.on("upgrade", async (request, socket, head) => {
    await before?.(request);
    cluster.upgrade(request, socket, head);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(async () => {
    await cluster.close();
    server.close().closeAllConnections();
  });
  const url = `http://127.0.0.1:${server.address().port}`;
  const ask = async (line, body?, { token = admin, ...headers } = {}) => {
    const [method, path] = line.split(" ");
    const response = await fetch(`${url}/coterie/v1${path}`, {
      method,
      body: typeof body === "object" && !Buffer.isBuffer(body) ? JSON.stringify(body) : body,
      headers: { ...(token && { authorization: `Bearer ${token}` }), ...headers },
    });
    const text = await response.text();
    const value = response.headers.get("content-type") === "application/json" ? JSON.parse(text) : text;
    return { status: response.status, headers: response.headers, value, code: value.error?.code };
  };
  return { url, ask };
}

async function start(t, gateway = { tokens: admin }, before?) {
  const cluster = await openCluster({ inMemory: true, gateway, log() {} });
  return { cluster, ...(await serve(t, cluster, before)) };
}

test("HTTP: the caller's id reads and cancels a job, and rememberMs: 0 frees it", async (t) => {
  const { cluster, ask } = await start(t);
  const tasks = await cluster.tasks();
  await tasks.configure("a", { rememberMs: 0 });
  const add = async (query, headers) => (await ask(`POST /jobs/a${query}`, "1", headers)).value.id;
  const once = { "idempotency-key": "key" };
  const ids = {
    "x%2F1": await add("?id=x%2F1"),
    key: await add("", once),
    stream: await tasks.add("a", 1, { id: "stream" }),
  };
  t.is(await add("?id=x%2F1"), ids["x%2F1"]);
  for (const [own, id] of Object.entries(ids)) {
    t.like((await ask(`GET /jobs/a/ids/${own}`)).value, { id, status: "waiting" });
    t.like((await ask(`DELETE /jobs/a/ids/${own}`)).value, { id, status: "cancelled" });
  }
  t.is((await ask("GET /jobs/a/ids/stream")).value.customId, "stream");
  t.not(await add("?id=x%2F1"), ids["x%2F1"]);
  t.is(await add("", once), ids.key);
  t.is((await ask("DELETE /jobs/a/ids/none")).status, 404);
});

test("HTTP: a job can replace another, and go first within its key", async (t) => {
  const { cluster, ask } = await start(t);
  const debounce = "POST /jobs/a?id=page&key=k&replace=true&delayMs=600000";
  const { id } = (await ask(debounce, "1")).value;
  t.like((await ask(`${debounce}&delayMsMax=0`, "2")).value, { id, status: "waiting" });
  await ask("POST /jobs/a?key=k&priority=1&keyOrder=priority", "3");
  for (const query of ["replace=true", "replace=1&id=x", "delayMsMax=5", "keyOrder=time"])
    t.is((await ask(`POST /jobs/a?${query}`)).status, 400, query);
  const { token } = (await ask("POST /tokens", { name: "web", scopes: ["jobs:add"] })).value;
  t.is((await ask(debounce, "4", { token })).status, 403);
  const [tasks, inputs] = [await cluster.tasks(), []];
  await tasks.work("a", ({ input }) => inputs.push(input));
  await tasks.result(id);
  t.deepEqual(inputs, [3, 2]);
});

test("HTTP: a job is added once, and keeps its output, its error or its cancellation [slow]", async (t) => {
  const { cluster, ask } = await start(t);
  const tasks = await cluster.tasks();
  await tasks.configure("a/b", { attemptsMax: 1, deadLetters: null });
  const added = await ask("POST /jobs/a%2Fb?id=one", { n: 1 });
  const { id } = added.value;
  t.like(added, { status: 201, value: { name: "a/b", status: "waiting" } });
  t.is((await ask(`GET /jobs/a%2Fb/${id}?waitMs=20`)).value.status, "waiting");
  const inputs = [];
  const handler = ({ input }) => {
    inputs.push(input);
    if (input === "fail") throw new Error("no luck");
    return input === "large" ? "x".repeat(300_000) : new Map([[1n, Uint8Array.of(1)]]);
  };
  await tasks.work("a/b", handler, { onError() {} });
  const done = { name: "a/b", id, status: "completed", output: [["1", "AQ=="]] };
  t.deepEqual((await ask(`GET /jobs/a%2Fb/${id}?waitMs=60000`)).value, done);
  t.deepEqual((await ask("POST /jobs/a%2Fb", { n: 2 }, { "idempotency-key": '"one"' })).value, done);
  t.deepEqual(inputs, [{ n: 1 }]);
  const failed = (await ask("POST /jobs/a%2Fb?waitMs=60000", '"fail"')).value;
  t.true(failed.status === "failed" && failed.error.includes("no luck"));
  t.regex((await ask("POST /jobs/a%2Fb?waitMs=60000", '"large"')).value.error, /more than 262144/);
  const later = (await ask("POST /jobs/a%2Fb?delayMs=60000")).value;
  t.is(later.status, "delayed");
  t.is((await ask(`GET /jobs/other/${later.id}`)).code, "JOB_NOT_FOUND");
  await tasks.cancel(later.id);
  t.is((await ask(`GET /jobs/a%2Fb/${later.id}`)).value.status, "cancelled");
  t.is((await ask(`GET /jobs/other/${id}`)).code, "JOB_NOT_FOUND");
  const brief = (await ask("POST /jobs/a%2Fb?keepMs=1000")).value;
  await until(async () => (await ask(`GET /jobs/a%2Fb/${brief.id}`)).status !== 200);
});

test("HTTP: jobs have tags and details, and can be listed and cancelled while they run", async (t) => {
  const { cluster, ask } = await start(t);
  const tasks = await cluster.tasks();
  await tasks.configure("a", { backoffMs: 0, rememberMs: 1 });
  const started = Promise.withResolvers();
  const handler = async ({ input, attempt, signal }) => {
    if (attempt === 1) throw new Error("no luck");
    if (input === "slow") await Promise.all([once(signal, "abort"), started.resolve()]);
  };
  await tasks.work("a", handler, { onError() {} });
  const add = (id) => ask(`POST /jobs/a?id=${id}&tags=x,y&waitMs=60000`, '"quick"');
  const done = (await add("one")).value;
  t.like(done, { status: "completed", tags: ["x", "y"] });
  // The queue has forgotten the id by then, but the history has not.
  for (const id of ["two", "three"]) await sleep(5).then(() => add(id));
  t.deepEqual((await add("one")).value, done);
  const { details } = (await ask(`GET /jobs/a/${done.id}?details=true`)).value;
  t.like(details, { input: "quick", attempts: [{ error: "no luck" }, { outcome: "done" }] });
  t.regex(details.attempts[0].stack, /http\.cases/);
  const { id } = (await ask("POST /jobs/a?tags=y", '"slow"')).value;
  await started.promise;
  const idsOf = async (query) => (await ask(`GET /jobs/a?${query}`)).value.jobs.map((job) => job.id);
  t.deepEqual(await idsOf("tags=y&status=running"), [id]);
  t.is((await idsOf("status=completed")).length, 3);
  t.regex((await ask("GET /jobs/a?state=done")).value.error.message, /state is unknown\. Use status/);
  const { next } = (await ask("GET /jobs/a?tags=x&limit=2")).value;
  t.deepEqual(await idsOf(`tags=x&after=${next}`), [done.id]);
  t.is((await ask(`DELETE /jobs/other/${id}`)).status, 404);
  t.is((await ask(`DELETE /jobs/a/${id}?waitMs=60000`)).value.status, "cancelled");
  t.is((await ask(`DELETE /jobs/a/${done.id}`)).value.status, "completed");
  for (const query of ["status=held", "status=done", "since=x", "tags=,", "details=1"])
    t.is((await ask(`GET /jobs/a?${query}`)).status, 400, query);
});

test("HTTP: a stored receipt still gives a job's result, and holds its id", async (t) => {
  const { cluster, ask } = await start(t);
  const { tasks, queues } = await cluster.services(["tasks", "queues"]);
  await tasks.configure("a", { keepMs: 0 });
  await tasks.work("a", ({ input }) => input);
  const receipt = { name: "a.http-results", id: "one", ttlMs: 60_000, delayMs: 120_000 };
  const [{ id }] = (await tasks.addFlow({ ...receipt, children: [{ name: "a", input: 1 }] })).children;
  const done = (await ask(`GET /jobs/a/${id}?waitMs=60000`)).value;
  t.like(done, { status: "completed", output: 1 });
  t.is(await queues.history.get(done.id), null);
  t.deepEqual((await ask("POST /jobs/a?id=one", "2")).value, done);
  t.is((await ask("POST /jobs/a?id=two&waitMs=60000", "2")).value.output, 2);
  t.is((await queues.existing("a.http-results").counts()).put, 1);
});

test("HTTP: a job's stream arrives as it is written, also through a client, and can be resumed", async (t) => {
  const { cluster, url, ask } = await start(t);
  const client = await serve(t, await openCluster({ url, token: admin }));
  const { token } = (await ask("POST /tokens", { name: "reader", scopes: ["jobs:read:a"] })).value;
  const { id } = (await ask("POST /jobs/a")).value;
  const open = async (base, bearer) => {
    const headers = { authorization: `Bearer ${bearer}` };
    const { body } = await fetch(`${base}/coterie/v1/jobs/a/${id}/stream`, { headers });
    const reader = body.pipeThrough(new TextDecoderStream()).getReader();
    let text = "";
    return async (wanted) => {
      while (!text.includes(wanted)) text += (await reader.read()).value ?? t.fail(text);
      return text.replaceAll(":\n\n", "");
    };
  };
  const [until, untilRevoked] = [await open(client.url, admin), await open(url, token)];
  const message = await (await cluster.queues()).existing("a").get();
  await message.report({ chunks: [1n] });
  await Promise.all([until('"1"'), untilRevoked('"1"')]);
  await ask("DELETE /tokens/reader");
  await t.throwsAsync(untilRevoked("end"), { message: "terminated" });
  await message.report({ chunks: ["two"] });
  await message.acknowledge();
  const rest =
    'id: 2\ndata: {"type":"chunk","value":"two","cursor":"2"}\n\ndata: {"type":"end","status":"completed"}\n\n';
  t.is(await until('"end"'), `id: 1\ndata: {"type":"chunk","value":"1","cursor":"1"}\n\n${rest}`);
  const resumed = await ask(`GET /jobs/a/${id}/stream`, undefined, { "last-event-id": "1" });
  t.is(resumed.value.replaceAll(":\n\n", ""), rest);
  t.is((await ask(`GET /jobs/other/${id}/stream`)).code, "JOB_NOT_FOUND");
});

test("HTTP: each route demands its scope, and a revocation ends a request that waits", async (t) => {
  const { ask } = await start(t);
  const scopes = [
    "jobs:write:mail",
    "store:write:own/",
    "store:read:shared/",
    "workflows:read:order",
    "jobs:add:sms",
  ];
  const { token } = (await ask("POST /tokens", { name: "mailer", scopes })).value;
  const refused = [
    "POST /jobs/other",
    "GET /jobs/other/1",
    "GET /jobs/other",
    "GET /jobs/other/1/stream",
    "DELETE /jobs/other/1",
    "DELETE /jobs/sms/1",
    "PUT /kv/shared/a",
    "DELETE /kv/shared/a",
    "GET /kv/other",
    "POST /workflows/order/1",
    "POST /workflows/order/1/events/paid",
    "GET /workflows/other/1",
    "GET /tokens",
    "DELETE /tokens/mailer",
  ];
  for (const line of refused)
    t.like(await ask(line, undefined, { token }), { status: 403, code: denied }, line);
  t.is((await ask("POST /tokens", { scopes }, { token })).status, 403);
  t.is((await ask("PUT /kv/own/a", "one", { token, "if-none-match": "*" })).status, 200);
  t.is((await ask("PUT /kv/own/a", "two", { token, "if-none-match": "*" })).code, "KEY_EXISTS");
  t.is((await ask("GET /kv/own/a", undefined, { token })).value, "one");
  t.is((await ask("DELETE /kv/own/a", undefined, { token })).status, 204);
  t.is((await ask("GET /kv/shared/a", undefined, { token })).code, "KEY_NOT_FOUND");
  const sms = (await ask("POST /jobs/sms", undefined, { token })).value;
  t.is((await ask(`GET /jobs/sms/${sms.id}`, undefined, { token })).value.status, "waiting");
  const { id } = (await ask("POST /jobs/mail", undefined, { token })).value;
  const waiting = ask(`GET /jobs/mail/${id}?waitMs=60000`, undefined, { token });
  t.is((await ask("GET /tokens")).value.tokens.at(-1).name, "mailer");
  await sleep(100);
  t.is((await ask("DELETE /tokens/mailer")).status, 204);
  t.is((await waiting).code, denied);
  for (const wrong of [token, ""]) {
    const { status, headers, value } = await ask("GET /kv/own/a", undefined, { token: wrong });
    t.deepEqual([status, headers.get("www-authenticate")], [401, "Bearer"]);
    t.false(value.error.message.includes(token));
  }
});

test("HTTP: a workflow starts without a worker, gets an event, and keeps its result [slow]", async (t) => {
  const { cluster, ask } = await start(t);
  t.is((await ask("GET /workflows/order/a%2F1")).status, 404);
  t.like(await ask("POST /workflows/order/a%2F1", { price: 2 }), { status: 201, value: { isNew: true } });
  t.like(await ask("POST /workflows/order/a%2F1", { price: 9 }), { status: 200, value: { isNew: false } });
  t.deepEqual((await ask("POST /workflows/order/a%2F1/events/paid?id=e", "3")).value, { isAccepted: true });
  await cluster.objects({
    order: defineWorkflow({ run: async (run, { price }) => price * (await run.waitForEvent("paid")) }),
  });
  const run = (await ask("GET /workflows/order/a%2F1?waitMs=60000")).value;
  t.like(run, { id: "a/1", output: 6, result: undefined });
  t.is((await ask("POST /workflows/order/other/events/paid")).status, 404);
});

test("HTTP: a run has tags, is retried, and its stream is read from a cursor", async (t) => {
  const { cluster, ask } = await start(t);
  const talk = ({ write, attempt }) => {
    write(new Date(attempt));
    if (attempt === 1) throw new Error("cut off");
  };
  await cluster.objects({
    chat: defineWorkflow({ run: (run) => run.step("talk", talk, { attemptsMax: 1 }) }),
  });
  t.is((await ask("GET /workflows/chat/1/stream")).status, 404);
  t.is((await ask("POST /workflows/chat/1?tags=a,")).status, 400);
  await ask("POST /workflows/chat/1?tags=a,b&key=acme");
  const run = (await ask("GET /workflows/chat/1?waitMs=60000")).value;
  t.like(run, { status: "failed", tags: ["a", "b"], key: "acme" });
  const [, cursor] = /id: (\S+)\ndata: .*00\.001Z/.exec((await ask("GET /workflows/chat/1/stream")).value);
  t.is((await ask("POST /workflows/chat/1/retry", { from: "tlak" })).status, 400);
  t.regex((await ask("POST /workflows/chat/1/retry", { form: "talk" })).value.error.message, /no form/);
  t.deepEqual((await ask("POST /workflows/chat/1/retry")).value, { isRetried: true });
  const { value: text } = await ask("GET /workflows/chat/1/stream", undefined, { "last-event-id": cursor });
  t.regex(text, /^[^{]*id: \S+\ndata: {"type":"restart"/);
});

/** What `serve` does with the requests of a port on loopback. */
const asServe = (request) => Object.assign(request, { [fromLoopbackPort]: true });

test("HTTP: an application's server needs a token, even for a local request to a cluster without tokens", async (t) => {
  const { cluster, ask, url } = await start(t, {});
  await (await cluster.store()).put("salary", "private");
  for (const path of ["/kv/salary", "/status", "/backup"])
    t.like(await ask(`GET ${path}`, undefined, { token: "" }), { status: 401, code: denied });
  await t.throwsAsync(openCluster({ url }), { code: denied, message: /COTERIE_TOKENS/ });
  const { token } = await cluster.tokens.create({ scopes: ["store:read"] });
  t.is((await ask("GET /kv/salary", undefined, { token })).value, "private");
  await using client = await openCluster({ url, token });
  t.is((await (await client.store()).get("salary")).value, "private");
});

test("HTTP: without tokens, a loopback port serves only local programs; bad requests get advice", async (t) => {
  const { ask, url } = await start(t, {}, asServe);
  const local = (line, body?, headers?) => ask(line, body, { token: "", ...headers });
  for (const headers of [
    { "x-forwarded-for": "192.0.2.1" },
    { origin: url },
    { authorization: "Basic a" },
    { token: admin },
  ])
    t.is((await local("GET /tokens", undefined, headers)).status, 401);
  const cases = [
    ["POST /jobs/a", "{", "MALFORMED_REQUEST"],
    ["POST /jobs/a?delay=5", "", "MALFORMED_REQUEST"],
    ["POST /jobs/a?waitMs=60001", "", "MALFORMED_REQUEST"],
    ["POST /jobs/coterie.schedules", "", "MALFORMED_REQUEST"],
    ["POST /tokens", "null", "MALFORMED_REQUEST"],
    ["POST /jobs/%", "", "MALFORMED_URL"],
    ["PUT /kv/a", Buffer.alloc(2 ** 20 + 1), "VALUE_TOO_LARGE"],
    ["PUT /kv/a", Buffer.alloc(1_000_000), undefined],
    ["PUT /jobs/a", "", "METHOD_NOT_ALLOWED"],
    ["POST /jobs/", "", "ROUTE_UNKNOWN"],
    ["GET /connect", undefined, "UPGRADE_REQUIRED"],
  ];
  for (const [line, body, code] of cases) t.is((await local(line, body)).code, code, line);
  t.is((await fetch(`${url}/other?next=/coterie/v1/`)).status, 418);
});

test("HTTP: a token that exceeds its rate is told to wait, and other tokens are not", async (t) => {
  const { ask } = await start(t, { tokens: [admin, `${admin}2`], bytesPerSecond: 1_024 });
  t.is((await ask("PUT /kv/a", Buffer.alloc(500_000))).status, 200);
  const { code, headers } = await ask("GET /tokens");
  t.true(code === "TOO_MANY_REQUESTS" && headers.get("retry-after") > 100);
  t.is((await ask("GET /tokens", undefined, { token: `${admin}2` })).status, 200);
});

test("HTTP: a client passes requests on with their own tokens, also after a middleware has parsed them", async (t) => {
  const { url, cluster } = await start(t);
  const likeExpress = async (request) => {
    [request.originalUrl, request.url] = [request.url, "/"];
    if (request.headers["content-type"] === "application/json") request.body = await parse(request);
  };
  const { ask } = await serve(t, await openCluster({ url, token: admin }), likeExpress);
  const asJson = { "content-type": "application/json" };
  await (await cluster.tasks()).work("echo", ({ input }) => input);
  for (const n of [1, 2])
    t.deepEqual((await ask("POST /jobs/echo?waitMs=60000", { n }, asJson)).value.output, { n });
  t.is((await ask("PUT /kv/a", {}, asJson)).code, "BODY_PARSED");
  t.is((await ask("POST /jobs/echo", "[1234567890123456789]", asJson)).code, "BODY_PARSED");
  await ask("PUT /kv/a", "text");
  t.is((await ask("GET /kv/a")).value, "text");
  t.is((await ask("GET /kv/a", undefined, { token: "" })).status, 401);
});

test("HTTP: the description has exactly the routes", async (t) => {
  const { cluster, ask } = await start(t);
  const { paths } = (await ask("GET /openapi.json", undefined, { token: "" })).value;
  const linesOf = (routes) =>
    Object.entries(routes).flatMap(([path, methods]) =>
      Object.keys(methods)
        .filter((name) => name !== "parameters")
        .map((name) => `${name.toUpperCase()} ${path.replace(/\/$/, "/{key}")}`),
    );
  t.deepEqual(linesOf(paths).sort(), linesOf((await cluster.gateway.http()).routesFor(localAccess)).sort());
});

test("a client on a WebSocket gets the first token, and a revocation stops a client [slow]", async (t) => {
  const { url, cluster } = await start(t, {}, asServe);
  await using anonymous = await openCluster({ url });
  const { token } = await anonymous.tokens.create({ name: "admin", scopes: ["all"] });
  await t.throwsAsync(openCluster({ url }), { code: denied });
  await using client = await openCluster({ url, token });
  await (await client.store()).put("a", "1");
  const stopped = once(client.host.failed, "abort");
  await cluster.tokens.revoke("admin");
  await stopped;
  t.regex(client.host.failed.reason.message, /admin was revoked/);
});

test("HTTP: after a lost connection, a client passes a job on again, but not the change of a key", async (t) => {
  const { url, cluster } = await start(t);
  const { ask } = await serve(t, await openCluster({ url, token: admin }));
  const { store, tasks } = await cluster.services(["store", "tasks"]);
  cutAfter(cluster, tasks, "add");
  t.is((await ask("POST /jobs/a")).status, 201);
  t.is((await tasks.counts("a")).waiting, 1);
  cutAfter(cluster, store, "txn");
  t.like(await ask("PUT /kv/a", "1"), { status: 503, value: { error: { mayHaveHappened: true } } });
});

/** Ends the node's connections once, between a method's effect and its answer. */
function cutAfter(cluster, service, method, meanwhile = async (_result) => {}) {
  const original = service[method];
  service[method] = async (...values) => {
    service[method] = original;
    const result = original.apply(service, values);
    await meanwhile(await result.catch(() => {}));
    cluster.gateway.gateway.dismiss(new Error("cut"));
    return result;
  };
}

const unknownOutcome = { status: 503, value: { error: { mayHaveHappened: true } } };

test.serial(
  "HTTP: a forwarded change whose answer is lost takes effect once, and gets no wrong answer",
  async (t) => {
    const { url, cluster } = await start(t);
    const { ask } = await serve(t, await openCluster({ url, token: admin }));
    const tasks = await cluster.tasks();
    const askWithCut = (line, meanwhile?) => {
      cutAfter(cluster, Downloads.prototype, "serve", meanwhile);
      return ask(line, "1");
    };
    let runs = 0;
    await tasks.configure("free", { rememberMs: 0 });
    await tasks.work("free", () => void runs++);
    const hasRun = ({ body }) => tasks.result(JSON.parse(body).id);
    t.like(await askWithCut("POST /jobs/free?id=a&replace=true", hasRun), unknownOutcome);
    t.like(await askWithCut("POST /jobs/free?id=b", hasRun), { status: 201, value: { status: "completed" } });
    t.is(runs, 2);

    const { id } = (await ask("POST /jobs/idle?keepMs=0")).value;
    t.like(await askWithCut(`DELETE /jobs/idle/${id}`), unknownOutcome);
    await ask("POST /jobs/idle?id=c");
    const addAgain = () => tasks.add("idle", 2, { id: "c" });
    t.like(await askWithCut("DELETE /jobs/idle/ids/c", addAgain), unknownOutcome);
    t.is((await tasks.counts("idle")).waiting, 1);

    t.like(await askWithCut("POST /workflows/order/1"), { status: 201, value: { isNew: true } });
    t.like(await askWithCut("POST /workflows/order/1"), { status: 200, value: { isNew: false } });
  },
);

test.serial("a client does not remove a schedule a second time", async (t) => {
  const { url, cluster } = await start(t);
  await using client = await openCluster({ url, token: admin });
  const tasks = await client.tasks();
  tasks.every("report", "0 0 1 1 *", null, { id: "yearly" });
  const storedCount = async () => (await (await cluster.tasks()).storedSchedules()).length;
  t.is((await tasks.storedSchedules()).length, 1);
  const { gateway } = cluster.gateway;
  for (const carrier of gateway.connections.values()) carrier.send = () => {};
  const removal = t.throwsAsync(tasks.removeSchedule("report", "yearly"));
  await until(async () => (await storedCount()) === 0);
  gateway.dismiss(new Error("cut"));
  t.true((await removal).mayCommit);
});

test("HTTP: a client cannot pass on a token's hash, which a backup contains", (t) =>
  withClients(async ({ node, create, linkOf }) => {
    const own = await create(["cluster:write"]);
    const link = linkOf({ dial: (signal) => dialerOf(node)(signal, own) });
    const request = { method: "GET", target: "/tokens", headers: {}, body: Buffer.alloc(0) };
    const send = (credential) => link.call("http.request", { ...request, ...credential });
    await t.throwsAsync(send({ hash: hashOf(own) }), { code: "COTERIE_UNSUPPORTED" });
    t.is((await send({ token: hashOf(own) })).status, 401);
    t.is((await send({ token: own })).status, 200);
  }));

test("HTTP: input arrives exactly, or is refused [slow]", async (t) => {
  const { ask } = await start(t);
  const latin1 = { "content-type": "application/json; charset=ISO-8859-1" };
  const nested = (depth) => "[".repeat(depth) + "]".repeat(depth);
  for (const route of ["POST /jobs/a", "POST /workflows/a/b", "POST /workflows/a/b/events/c"]) {
    for (const body of [
      "1234567890123456789",
      '{"a":1,"a":2}',
      Buffer.from('"é"', "latin1"),
      nested(2_000),
      nested(50_000),
    ])
      t.is((await ask(route, body)).status, 400, `${route} ${body.slice(0, 20)}`);
    t.is((await ask(route, '"é"', latin1)).status, 400);
  }
  for (const query of ["id=a&id=b", "id=%E9", "delayMs=+"])
    t.is((await ask(`POST /jobs/a?${query}`)).code, "MALFORMED_REQUEST", query);
  t.is((await ask("PUT /kv/a", "x", { "content-encoding": "gzip" })).status, 415);
  t.is((await ask("PUT /kv/a", "x", { "content-range": "bytes 1-1/2" })).status, 400);
  t.deepEqual((await ask("GET /jobs/a")).value.jobs, []);
  t.is((await ask("POST /jobs/a?tags=c", '"ascii"', latin1)).status, 201);
  await ask("POST /jobs/a?tags=a,+%C3%A9&tags=c", '\uFEFF"é"');
  const { jobs } = (await ask("GET /jobs/a?tags=a&tags=c&details=true")).value;
  t.deepEqual(
    jobs.map(({ tags, details }) => [tags, details.input]),
    [[["a", "é", "c"], "é"]],
  );
});

test("HTTP: requests wait for memory and are then refused, while another token is served", async (t) => {
  const [clock, memory] = [new ManualClock(), new RequestMemory(4_000_000)];
  const limits = { callsPerSecond: Infinity, bytesPerSecond: Infinity };
  const [busy, other] = ["busy", "other"].map((name) => new HttpBudget(clock, limits, memory.shareOf(name)));
  const post = (budget, text, ended?) =>
    budget.spend(
      { target: "/jobs/a", bodyBytes: text.length, body: async () => Buffer.from(text) },
      async ({ body }) => {
        await body();
        await ended;
        return { status: 201 };
      },
    );
  const long = JSON.stringify("{,".repeat(125_000));
  for (const [text, heldMs, accepted] of [
    [long, 3_000, 4],
    [long, 500, 10],
    [JSON.stringify(Array(12_000).fill({})), 3_000, 2],
  ]) {
    const { promise, resolve } = Promise.withResolvers();
    const answers = Promise.all(Array.from({ length: 10 }, () => post(busy, text, promise)));
    await clock.pass(heldMs);
    t.is((await post(other, text)).status, 201);
    resolve();
    await clock.pass(500);
    const refused = (await answers).filter(({ status, headers }) => status === 429 && headers["retry-after"]);
    t.is(refused.length, 10 - accepted);
  }
});

test("HTTP: reading jobs reserves memory for their inputs, unless the request waits", async (t) => {
  const { cluster, ask } = await start(t);
  const reserved = [];
  cluster.gateway.gateway.memory.shareOf = () => ({
    hasRoom: (bytes) => reserved.push(bytes) > 0,
    add() {},
  });
  for (const [path, mebibytes] of Object.entries({ a: 8, "a/1": 2, "a/1?waitMs=1": 0 })) {
    await ask(`GET /jobs/${path}`);
    t.is(reserved.at(-1) >> 20, mebibytes);
  }
});

test("the longest wait and a slow write end before a proxy gives up after 60 s", (t) => {
  const request = { query: { waitMs: "60000" } };
  t.true(numberOf(request, "waitMs") + numberOf(request, "timeoutMs") < 60_000);
});

test.serial("a client on a WebSocket reads COTERIE_TOKEN_FILE again, and keeps its lock", async (t) => {
  const { url, cluster } = await start(t);
  const path = join(await temporaryFolder(t), "token");
  const provide = async (name) =>
    writeFile(path, `${(await cluster.tokens.create({ name, scopes: ["locks:write"] })).token}\n`);
  process.env.COTERIE_TOKEN_FILE = path;
  t.teardown(() => delete process.env.COTERIE_TOKEN_FILE);
  await t.throwsAsync(openCluster({ url }), { code: "CLUSTER_OPTION", message: /ENOENT/ });
  await provide("old");
  await using client = await openCluster({ url });
  const coordination = await client.coordination();
  await coordination.withLock("outer", async ({ signal }) => {
    await provide("new");
    await cluster.tokens.revoke("old");
    t.false(await coordination.withLock("inner", () => signal.aborted));
  });
  t.like(cluster.gateway.clients(), [{ id: client.host.id, token: "new" }]);
});

test("HTTP: a change that the node's stop interrupts may have happened", async (t) => {
  const { cluster, ask } = await start(t);
  const { tasks, queues } = await cluster.services(["tasks", "queues"]);
  const id = await tasks.add("a", 1);
  const { get } = queues.history;
  const cancel = tasks.cancel.bind(tasks);
  tasks.cancel = async (...args) => {
    await cancel(...args);
    queues.history.get = () => Promise.reject(new StoppedError());
  };
  t.like(await ask(`DELETE /jobs/a/${id}`), { status: 503, value: { error: { mayHaveHappened: true } } });
  queues.history.get = get;

  const add = tasks.add.bind(tasks);
  tasks.add = async (name, input, options) => {
    await add(name, input, options);
    await Promise.all([once(options.signal, "abort"), cluster.close({ timeoutMs: 100 })]);
    throw options.signal.reason;
  };
  t.like(await ask("POST /jobs/a", "1"), { status: 503, value: { error: { mayHaveHappened: true } } });
});

test("HTTP: a change that a client has passed on twice may have happened", async (t) => {
  const { cluster, url } = await start(t);
  const { ask } = await serve(t, await openCluster({ url, token: admin }));
  const tasks = await cluster.tasks();
  const add = tasks.add.bind(tasks);
  tasks.add = async (...args) => {
    await add(...args);
    cluster.tasks = () => Promise.reject(new StoppedError());
    cluster.gateway.gateway.dismiss(new StoppedError());
  };
  for (const mayHaveHappened of [true, false])
    t.like(await ask("POST /jobs/a", "1"), { status: 503, value: { error: { mayHaveHappened } } });
});
