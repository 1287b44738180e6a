// Pages and gateways over real WebSockets.
import { gzipSync } from "node:zlib";
import { StoppedError } from "@coterie/host";
import { until } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { build } from "esbuild";
import type { Grant } from "../../src/gateway/index.ts";
import { testObjects } from "../support/memory-objects.ts";
import "./restore.cases.ts";
import { client, definitions, rawPage, served } from "../support/gateway.ts";
import "../values/client-values.cases.ts";
import "./hooks.cases.ts";
import "./versions.cases.ts";
import "../client/pages.cases.ts";

async function started(t: ExecutionContext, options = {}) {
  const objects = await testObjects(definitions, options);
  t.teardown(() => objects[Symbol.asyncDispose]());
  return { objects, counter: objects.get("counter", "a") };
}
const numbers = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, i) => from + i);

test("a page calls only listed methods, with valid arguments, and sees no internal error [slow]", async (t) => {
  const { objects } = await started(t);
  const errors: unknown[] = [];
  const { url } = await served(t, objects, { onError: (error) => errors.push(error) });
  const pages = client(t, url);
  const page = pages.open("counter", "a");
  t.is(await page.call("add", "2"), 2);
  // The schema wants a boolean.
  await t.throwsAsync(page.call("fail", { isPublic: 1 }), { code: "invalid", message: /^isPublic: / });
  await t.throwsAsync(page.call("add", Number.NaN), { code: "invalid", message: /NaN/ });
  // The method is not listed.
  await t.throwsAsync(page.call("shout", "x"), { code: "forbidden" });
  await t.throwsAsync(page.call("constructor" as "count"), { code: "forbidden" });
  await t.throwsAsync(page.call("add", "1".repeat(65_536)), { code: "limit" });
  await t.throwsAsync(page.call("fail", { isPublic: true }), { code: "refused", message: "Not today." });
  t.is(errors.length, 0);
  await t.throwsAsync(page.call("fail", { isPublic: false }), {
    code: "internal",
    message: "The call has failed on the server.",
  });
  t.regex(String(errors), /1234/);
  for (const type of ["hidden", "__proto__"])
    await t.throwsAsync(pages.open(type as "counter", "a").call("count"), { code: "forbidden" });
  await t.throwsAsync(pages.open("counter", "x".repeat(513)).call("count"), { code: "invalid" });
  const results = await Promise.all(numbers(3, 102).map(() => page.call("add", 1)));
  t.deepEqual(results, numbers(3, 102));
});

test("an argument that is too deep, or that the schema turns into a URL, is invalid", async (t) => {
  const { objects } = await started(t);
  const errors: unknown[] = [];
  const { url } = await served(t, objects, { onError: (error) => errors.push(error) });
  const page = await rawPage(t, url);
  page.open(1);
  await until(() => page.ofKind("opened").length > 0);
  const sent = ['{"link":"a:b"}', `{"tree":${"[".repeat(20_000)}${"]".repeat(20_000)}}`, '{"tree":[1]}'];
  for (const [id, argument] of sent.entries())
    page.socket.send(`{"kind":"call","channel":1,"id":${id},"method":"echo","argument":${argument}}`);
  await until(() => page.ofKind("result").length > 0);
  const problems = page.ofKind("error").map(({ problem }) => `${problem.code}: ${problem.message}`);
  t.regex(problems.join("\n"), /^invalid: .* URL at link.*\ninvalid: .* levels/);
  t.deepEqual([page.ofKind("result")[0].value, errors], [{ tree: [1] }, []]);
});

test("a call whose result is lost is sent to the next gateway and applied once, and no broadcast is missed", async (t) => {
  const { objects, counter } = await started(t);
  const [first, second] = [await served(t, objects), await served(t, objects)];
  const messages: unknown[] = [];
  const page = client(t, [first.url, second.url]).open("counter", "a", {
    onMessage: (m) => messages.push(m),
  });
  await page.call("add", 1);
  for (const socket of first.sockets) socket.write = () => true;
  const pending = page.call("add", 2);
  await until(async () => (await counter.count()) === 3);
  await counter.add(2);
  first.cut(true);
  t.is(await pending, 3);
  await objects.restart();
  t.is(await page.call("add", 1), 6);
  await until(() => messages.length >= 6);
  t.deepEqual(messages, numbers(1, 6));

  for (const socket of second.sockets) socket.write = () => true;
  await t
    .throwsAsync(page.call("add", 1, { timeoutMs: 20 }))
    .then((error) => t.like(error, { mayCommit: true }));
  second.cut(true);
  await until(() => page.status === "connecting");
  t.like(await t.throwsAsync(page.call("add", 1, { timeoutMs: 20 })), { code: "timeout", mayCommit: false });
});

test("a call that is sent again after the object has discarded its result is not applied again", async (t) => {
  const { objects, counter } = await started(t, { idsKept: 2 });
  const server = await served(t, objects, { onError: () => {} });
  const page = client(t, server.url).open("counter", "a");
  await page.call("count");
  for (const socket of server.sockets) socket.write = () => true;
  const failed = t.throwsAsync(page.call("add", 1));
  await until(async () => (await counter.count()) === 1);
  for (const id of "abcd") await objects.call("counter", "a", "add", [1], { id });
  server.cut();
  t.like(await failed, { code: "internal", mayCommit: true });
  t.is(await counter.count(), 5);
});

test("the same call number in another session is another call", async (t) => {
  const { url } = await served(t, (await started(t)).objects);
  const results = [];
  for (const digit of "010") {
    const page = await rawPage(t, url);
    page.open(1, digit.repeat(32));
    await until(() => page.ofKind("opened")[0]);
    page.send({ kind: "call", channel: 1, id: 1, method: "add", argument: 1 });
    await until(() => page.ofKind("result")[0]);
    results.push(page.ofKind("result")[0].value);
  }
  t.deepEqual(results, [1, 2, 1]);
});

test("a page that loads during writes gets exactly the later broadcasts, and loads again after a gap [slow]", async (t) => {
  const { objects, counter } = await started(t);
  const server = await served(t, objects);
  const events: unknown[] = [];
  const page = client(t, server.url).open("counter", "a", {
    load: "count",
    onLoad: (count) => events.push(count),
    onMessage: (message) => events.push(message),
    onGap: () => events.push("gap"),
  });
  await until(async () => {
    await Promise.all(numbers(1, 5).map(() => counter.add(1)));
    return events.length > 3;
  });
  const count = await counter.count();
  await until(() => page.sequence === count);
  t.deepEqual(events, numbers(events[0] as number, count));

  server.cut(true);
  await until(() => page.status === "connecting");
  events.length = 0;
  for (let i = 0; i < 15; i++) await counter.add(100);
  server.state.isDown = false;
  await page.call("add", 1);
  await until(() => events.length >= 3);
  t.deepEqual(events, ["gap", count + 1_500, count + 1_501]);
});

test("presence lists each user once across gateways, and survives the loss of a lease", async (t) => {
  const { objects } = await started(t);
  const authorize = ({ token }: { token: string }): Grant => ({ rights: "read", user: token });
  const [first, second] = [await served(t, objects, { authorize }), await served(t, objects, { authorize })];
  const open = (url: string, token: string, name = "a") => client(t, url, { token }).open("counter", name);
  const [watcher, ada, adaAgain] = [open(first.url, ""), open(first.url, "ada"), open(first.url, "ada")];
  open(second.url, "bob");
  const other = open(second.url, "eve", "a/b");
  await until(() => watcher.presence.join() === "ada,bob" && other.presence.join() === "eve");
  await until(() => ada.status === "online" && adaAgain.status === "online");
  ada.close();
  second.state.isDown = true;
  await second.gateway[Symbol.asyncDispose]();
  await until(() => watcher.presence.join() === "ada");

  // A failed write makes the gateway write all its users under a new lease.
  const { store } = objects;
  const { txn } = store;
  store.txn = (steps, wait) => {
    if (!JSON.stringify(steps, ["do", "put"]).includes("presence/"))
      return txn.call(store, steps, wait) as never;
    store.txn = txn;
    return Promise.reject(new Error("There is no leader."));
  };
  open(first.url, "cy");
  const keys = async () => (await store.range({ prefix: `${objects.prefix}presence/` })).entries.length;
  await until(async () => watcher.presence.join() === "ada,cy" && (await keys()) === 2);
  t.is(store.txn, txn);
  adaAgain.close();
  await until(() => watcher.presence.join() === "cy");
});

test("rights follow authorize, reauthorize and expiry, with a new token each time", async (t) => {
  const { objects } = await started(t);
  let grant: Grant | undefined = { rights: "write", user: "ada", data: [1] };
  const tokens: string[] = [];
  const { url, gateway } = await served(t, objects, {
    onError: () => {},
    authorize({ token }) {
      if (tokens.push(token) === 1) throw new Error("The database is down.");
      return grant;
    },
  });
  let made = 0;
  const page = client(t, url, { token: async ({ name }) => `${name}${++made}` }).open("counter", "a");
  t.deepEqual(await page.call("caller"), grant);
  await gateway.reauthorize({ user: "bob" });
  await gateway.reauthorize();
  t.deepEqual(tokens, ["a1", "a2", "a2"]);
  grant = { rights: "read", methods: ["count"] };
  await gateway.reauthorize({ type: "counter", user: "ada" });
  await t.throwsAsync(page.call("add", 1), { code: "forbidden" });
  t.is(await page.call("count"), 0);
  grant = { rights: "read", expiresInMs: 20 };
  await gateway.reauthorize();
  await until(() => made > 5);
  grant = undefined;
  await until(() => page.status === "closed");
  t.is(page.error?.code, "forbidden");
  t.is(gateway.metrics().openObjects, 0);
});

test("the gateway rejects other origins and malformed messages, and keeps its limits", async (t) => {
  const { objects } = await started(t);
  const { url } = await served(t, objects, { origins: ["https://a.example"], objectsMax: 2, callsMax: 2 });
  t.is(await (await rawPage(t, url, "https://b.example")).closed, 4403);
  for (const message of [null, { kind: "open", channel: 1 }, { kind: "call", channel: 1, id: {} }]) {
    const page = await rawPage(t, url);
    page.send(message);
    t.is(await page.closed, 1008);
  }
  const page = await rawPage(t, url, "https://a.example");
  for (const channel of [1, 2, 3]) page.open(channel);
  await until(() => page.ofKind("opened").length === 2);
  t.like(page.ofKind("closed"), [{ channel: 3, problem: { code: "limit" } }]);
  for (const id of [1, 2, 3]) page.send({ kind: "call", channel: 1, id, method: "add", argument: 1 });
  await until(() => page.ofKind("result").length === 2);
  t.like(page.ofKind("error"), [{ id: 3, problem: { code: "unavailable" } }]);

  const small = await served(t, objects, { connectionsMax: 1 });
  await rawPage(t, small.url);
  t.is(await (await rawPage(t, small.url)).closed, 1013);
});

test("a page that does not read fills only its own outbox, and catches up later [slow]", async (t) => {
  const { objects, counter } = await started(t);
  const { url, gateway, sockets } = await served(t, objects, { outboxBytesMax: 20_000 });
  const slow = await rawPage(t, url);
  slow.open(1);
  await until(() => slow.ofKind("presence")[0]);
  // Holds the data in the server's process, as a full network buffer does.
  const [socket] = sockets;
  socket!.cork();
  const fast = client(t, url).open("counter", "a", { after: 0 });
  for (let i = 0; i < 20; i++) await counter.shout("x".repeat(10_000));
  await until(() => fast.sequence === 20);
  for (let i = 0; i < 5_000; i++) slow.send({ kind: "ping" });
  await fast.call("count");
  const { bufferedBytes } = gateway.metrics();
  t.true(bufferedBytes > 20_000 && bufferedBytes < 31_000, `${bufferedBytes} bytes`);
  socket!.uncork();
  await until(() => slow.ofKind("message").length === 20 && slow.ofKind("pong").length === 5_000);
  t.deepEqual(
    slow.ofKind("message").map(({ sequence }) => sequence),
    numbers(1, 20),
  );
});

test("the client needs no module of Node, and at most 6 KiB", async (t) => {
  const { outputFiles } = await build({
    entryPoints: [`${import.meta.dirname}/../../src/client/index.ts`],
    conditions: ["@coterie/source"],
    format: "esm",
    bundle: true,
    minify: true,
    write: false,
  });
  const { length } = gzipSync(outputFiles[0]!.contents);
  t.true(length <= 6 * 1_024, `${length} bytes`);
});

test("a page's calls keep their order when one of them is retried, and continue when one gives up", async (t) => {
  const { objects } = await started(t);
  const { url } = await served(t, objects, { onError: () => {} });
  const page = client(t, url).open("counter", "a");
  const { call } = objects;
  let failures = 1;
  objects.call = (...args) => (failures-- > 0 ? Promise.reject(new StoppedError("Closed.")) : call(...args));
  t.deepEqual(await Promise.all([1, 2, 3].map((amount) => page.call("add", amount))), [1, 3, 6]);
  failures = 1;
  const timedOut = t.throwsAsync(page.call("count", undefined, { timeoutMs: 100 }), { code: "timeout" });
  t.is(await page.call("add", 1), 7);
  await timedOut;
});

test.serial("the pause between attempts to connect stops growing at three seconds [slow]", async (t) => {
  const server = await served(t, (await started(t)).objects);
  server.cut(true);
  const real = globalThis.setTimeout;
  const pauses: number[] = [];
  t.teardown(() => {
    globalThis.setTimeout = real;
  });
  globalThis.setTimeout = ((run: () => void, ms: number, ...args: []) => {
    // Only the random pauses have fractions.
    const isPause = ms % 1 > 0;
    if (isPause) pauses.push(ms);
    return real(run, isPause ? 0 : ms, ...args);
  }) as never;
  client(t, server.url);
  await until(() => pauses.length >= 15);
  t.true(Math.max(...pauses) <= 3_000);
});

test("a page connects again after a message that it cannot read, and a client that is closed opens nothing", async (t) => {
  const server = await served(t, (await started(t)).objects, {
    onError: () => Promise.reject(new Error("A mistake in onError.")),
  });
  const pages = client(t, server.url);
  const page = pages.open("counter", "a");
  await t.throwsAsync(page.call("fail", { isPublic: false }), { code: "internal" });
  // A text frame with the content "{".
  for (const socket of server.sockets) socket.write(Uint8Array.of(0x81, 1, 0x7b));
  await until(() => server.sockets.size === 2 && server.gateway.metrics().connections === 1);
  t.is(await page.call("add", 1), 1);
  pages.close();
  t.throws(() => pages.open("counter", "a"), { code: "closed" });
});

test("a gateway whose host fails sends its pages to the next gateway", async (t) => {
  const [failing, healthy] = [await started(t), await started(t)];
  const [first, second] = [await served(t, failing.objects), await served(t, healthy.objects)];
  client(t, [first.url, second.url]);
  await until(() => first.gateway.metrics().connections === 1);
  failing.objects.host.fail(new Error("The disk is full."));
  await until(() => second.gateway.metrics().connections === 1 && first.gateway.metrics().connections === 0);
  t.true(failing.objects.stopped.aborted);
});
