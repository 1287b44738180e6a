import test from "ava";
import { createServer } from "../../src/http/server.ts";
import { LocalStore } from "../support/local-store.ts";

const serve = () => {
  const server = createServer(new LocalStore(), { cluster: "test" });
  const ask = async (method: "GET" | "PUT" | "POST", url: string, body?: object | string) => {
    const answer = await server.inject({
      method,
      url,
      body: typeof body === "string" ? body : JSON.stringify(body ?? {}),
    });
    return { status: answer.statusCode, body: answer.json() };
  };
  return { ask, get: async (key: string) => (await server.inject(`/kv/${encodeURIComponent(key)}`)).body };
};

test("a transaction changes several keys atomically", async (t) => {
  const { ask, get } = serve();
  await ask("PUT", "/kv/ann", "100");
  const transfer = { if: { ann: 1, bob: 0 }, put: { ann: "70", bob: "30" } };
  t.deepEqual(await ask("POST", "/txn", transfer), { status: 200, body: { revisions: { ann: 2, bob: 2 } } });
  const again = await ask("POST", "/txn", transfer);
  t.is(again.status, 412);
  t.like(again.body.error, { code: "REVISION_MISMATCH", key: "ann", revision: 2 });
  t.deepEqual([await get("ann"), await get("bob")], ["70", "30"]);
  const removal = { if: { ann: 2 }, put: { __proto__x: "a" }, delete: ["bob", "none"] };
  t.deepEqual((await ask("POST", "/txn", removal)).body, { revisions: { __proto__x: 3, bob: 0, none: 0 } });
  t.deepEqual(
    (await ask("GET", "/keys")).body.keys.map(({ key }: { key: string }) => key),
    ["__proto__x", "ann"],
  );
});

test("a transaction may be empty, but its keys must be valid", async (t) => {
  const { ask } = serve();
  t.is((await ask("POST", "/txn", { put: { "": "1" } })).body.error.code, "KEY_EMPTY");
  t.is((await ask("POST", "/txn", { delete: ["x".repeat(1_025)] })).body.error.code, "KEY_TOO_LARGE");
  t.deepEqual((await ask("GET", "/keys")).body, { keys: [] });
  t.deepEqual((await ask("POST", "/txn", {})).body, { revisions: {} });
});

test("keys with a prefix are listed in order, with any characters", async (t) => {
  const { ask } = serve();
  for (const key of ["b/2", "a", "b/10", 'b/"ü"', "c"])
    await ask("PUT", `/kv/${encodeURIComponent(key)}`, "xyz");
  t.deepEqual((await ask("GET", "/keys?prefix=b%2F")).body.keys, [
    { key: 'b/"ü"', revision: 4, bytes: 3 },
    { key: "b/10", revision: 3, bytes: 3 },
    { key: "b/2", revision: 1, bytes: 3 },
  ]);
});
