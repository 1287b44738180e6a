import { once } from "node:events";
import { createServer, request } from "node:http";
import { json } from "node:stream/consumers";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { openCluster } from "../../src/index.ts";

const token = crypto.randomUUID();

async function serve(t, options) {
  const access = options.url ? { token } : { gateway: { tokens: token } };
  const cluster = await openCluster({ log() {}, ...access, ...options });
  const server = createServer(cluster.handle).on("upgrade", cluster.upgrade);
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => cluster.close({ timeoutMs: 100 }).finally(() => server.close().closeAllConnections()));
  const url = `http://127.0.0.1:${server.address().port}`;
  /** Resolves once the server has the request. An open request has no body yet. */
  async function begin(line, isOpen = false) {
    const [method, path] = line.split(" ");
    const sent = request(`${url}/coterie/v1${path}`, {
      method,
      headers: { authorization: `Bearer ${token}` },
    });
    const answer = once(sent, "response").then(async ([response]) => ({
      code: response.statusCode,
      connection: response.headers.connection,
      ...(await json(response).catch(() => {})),
    }));
    if (isOpen) sent.flushHeaders();
    else sent.end();
    await once(server, "request");
    return { sent, answer };
  }
  return { cluster, url, begin, ask: async (line) => (await begin(line)).answer };
}

const refused = { code: 503, error: { mayHaveHappened: false } };
const roles = {
  "a node": (t) => serve(t, { inMemory: true }),
  "a node that shares its folder [slow]": (t) => serve(t, { directory: temporaryFolder(t) }),
  "a node in a thread [slow]": (t) => serve(t, { directory: temporaryFolder(t), thread: true }),
  "a client [slow]": async (t) => serve(t, { url: (await serve(t, { inMemory: true })).url }),
};

// These tests are serial, because the answers have only a second.
for (const [role, start] of Object.entries(roles))
  test.serial(
    `HTTP: open requests are answered, and late ones refused, at the close of ${role}`,
    async (t) => {
      const { cluster, begin, ask } = await start(t);
      await ask("POST /workflows/order/1");
      const job = await begin("POST /jobs/mail?waitMs=50000");
      const run = await begin("GET /workflows/order/1?waitMs=50000");
      const stream = await begin("GET /workflows/order/1/stream");
      await until(async () => (await ask("GET /jobs/mail")).jobs.length === 1);
      const changes = [];
      for (const line of [
        "PUT /kv/a",
        "POST /jobs/other",
        "POST /workflows/order/2",
        "POST /workflows/order/1/events/paid",
      ])
        changes.push(await begin(line, true));
      const closing = cluster.close();
      t.like(await job.answer, { code: 201, id: 1, status: "waiting", connection: "close" });
      t.like(await run.answer, { code: 200 });
      await stream.answer;
      t.like(await ask("PUT /kv/late"), refused);
      for (const { sent } of changes) sent.end("1");
      for (const { answer } of changes) t.is((await answer).error, undefined);
      await closing;
    },
  );

test.serial("HTTP: a closing node ends a forwarded wait for a lock, but not for a job [slow]", async (t) => {
  const { cluster, url } = await serve(t, { inMemory: true });
  const { cluster: client, begin, ask } = await serve(t, { url });
  const held = Promise.withResolvers();
  const hold = ({ signal }) => held.resolve() ?? once(signal, "abort");
  (await cluster.coordination()).withLock("a", hold).catch(() => {});
  await held.promise;
  const [lock, job] = [
    await begin("PUT /locks/a?timeoutMs=50000"),
    await begin("POST /jobs/mail?waitMs=50000"),
  ];
  await until(async () => (await ask("GET /jobs/mail")).jobs.length === 1);
  const closing = cluster.close();
  t.like(await lock.answer, refused);
  await closing;
  // The client looks for another node, until it closes too.
  await client.close({ timeoutMs: 100 });
  t.like(await job.answer, { code: 503, error: { mayHaveHappened: true } });
});

test("HTTP: a request whose body misses the node's close has had no effect", async (t) => {
  const { cluster, begin, ask } = await serve(t, { inMemory: true });
  const { answer } = await begin("POST /jobs/mail", true);
  await ask("GET /jobs/mail");
  await cluster.close({ timeoutMs: 100 });
  t.like(await answer, refused);
});

test("HTTP: a node that shares its folder serves requests while its jobs end [slow]", async (t) => {
  const { cluster, ask } = await serve(t, { directory: temporaryFolder(t) });
  const [running, done] = [Promise.withResolvers(), Promise.withResolvers()];
  await (await cluster.tasks()).work("long", () => running.resolve() ?? done.promise);
  await ask("POST /jobs/long");
  await running.promise;
  const closing = cluster.close();
  for (let i = 0; i < 5; i++) t.like(await ask("PUT /kv/a"), { code: 200 });
  t.like(await ask("PUT /locks/a"), refused);
  done.resolve();
  await closing;
});
