import { StoreClient } from "@coterie/server/internal";
import test, { type ExecutionContext } from "ava";
import { statusOf } from "../../src/client/ask-node.ts";
import { StoreUnavailableError } from "../../src/errors.ts";
import { createServer } from "../../src/http/server.ts";
import { LocalStore } from "../support/local-store.ts";

/** The machine may be busy. */
const patient = { timeoutMs: 120_000 };

async function listen(t: ExecutionContext) {
  const store = new LocalStore();
  const server = createServer(store, { cluster: "test" });
  t.teardown(() => server.close());
  return { store, url: await server.listen({ host: "127.0.0.1", port: 0 }) };
}

/** An address where a server has stopped listening. */
async function vacated(): Promise<string> {
  const server = createServer(new LocalStore(), { cluster: "gone" });
  const url = await server.listen({ host: "127.0.0.1", port: 0 });
  await server.close();
  return url;
}

test("put, get, compare-and-set and remove", async (t) => {
  const { url } = await listen(t);
  const client = new StoreClient([url], patient);
  const key = "a/b ?#%\n";
  t.is(await client.put(key, "one"), 1);
  t.deepEqual(await client.get(key), { value: new TextEncoder().encode("one"), revision: 1 });
  t.is(await client.put(key, new Uint8Array([0, 255]), 1), 2);
  await t.throwsAsync(client.put(key, "x", 1), { code: "REQUEST_REFUSED", message: /at revision 2/ });
  t.true(await client.remove(key, "*"));
  t.false(await client.remove(key));
  t.is(await client.get(key, "stale"), undefined);
});

test("keys with any characters arrive unchanged", async (t) => {
  const { url } = await listen(t);
  const client = new StoreClient([url], patient);
  for (const key of [
    "a/../b",
    "/",
    "//",
    "...",
    "./a",
    "100%",
    "%2e%2e",
    "a+b c",
    "é",
    "e\u0301",
    "😀",
    "?x=#y",
  ]) {
    await client.put(key, key);
    t.is(Buffer.from((await client.get(key))!.value).toString(), key);
  }
  for (const key of [".", ".."]) await t.throwsAsync(client.put(key, "x"), { code: "REQUEST_REFUSED" });
});

test("an unreachable node is skipped", async (t) => {
  const { url } = await listen(t);
  const client = new StoreClient([await vacated(), url], patient);
  t.is(await client.put("a", "1"), 1);
  t.is(await new StoreClient([await vacated(), url], patient).put("a", "2", 1), 2);
});

test("a write with an unknown outcome is retried only with repeatWrites, and never with a condition", async (t) => {
  const [first, second] = [await listen(t), await listen(t)];
  first.store.failure = new StoreUnavailableError("lost the leader", true);
  const nodes = [first.url, second.url];
  const unknown = { code: "CLUSTER_UNREACHABLE", message: /may have happened/ };
  await t.throwsAsync(new StoreClient(nodes, patient).put("a", "1"), unknown);
  await t.throwsAsync(new StoreClient(nodes, patient).remove("a"), unknown);
  await t.throwsAsync(new StoreClient(nodes, { ...patient, repeatWrites: true }).put("a", "1", "*"), unknown);
  t.is(second.store.size(), 0);
  t.is(await new StoreClient(nodes, { ...patient, repeatWrites: true }).put("a", "1"), 1);
});

test("a read is retried on another node", async (t) => {
  const [first, second] = [await listen(t), await listen(t)];
  first.store.failure = new StoreUnavailableError("lost the leader", true);
  t.is(await new StoreClient([first.url, second.url], patient).get("a"), undefined);
});

test("a conditional write that certainly did not happen is retried", async (t) => {
  const [first, second] = [await listen(t), await listen(t)];
  first.store.failure = new StoreUnavailableError("no leader", false);
  await second.store.execute({
    kind: {
      $case: "put",
      value: { key: "a", value: new Uint8Array(), contentType: "", condition: undefined },
    },
  });
  t.is(await new StoreClient([first.url, second.url], patient).put("a", "1", 1), 2);
});

test("when no node answers, the error names the nodes", async (t) => {
  const url = await vacated();
  const client = new StoreClient([url], { timeoutMs: 1, retryMs: 1 });
  const error = await t.throwsAsync(client.get("a"), { code: "CLUSTER_UNREACHABLE" });
  t.true(error!.message.includes(url));
});

test("the status of a node is undefined when it does not answer", async (t) => {
  const { url } = await listen(t);
  t.like(await statusOf(url, 60_000), { id: "n1", role: "leader", cluster: "test" });
  t.is(await statusOf(await vacated()), undefined);
});
