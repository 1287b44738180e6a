import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import test, { type ExecutionContext } from "ava";
import {
  auditLedger,
  createKey,
  createLedger,
  createSharedLedger,
  createWitness,
  type LedgerOptions,
  verifierOf,
  verifyKeys,
  verifyReceipt,
} from "../../src/index.ts";

const name = "example.com/keys";
const damaged = { code: "LEDGER_DAMAGED" };
const notProven = { code: "LEDGER_NOT_PROVEN" };

async function sceneFor(t: ExecutionContext) {
  const folder = await mkdtemp(join(tmpdir(), "coterie-keys-"));
  const [old, next] = [createKey(name), createKey(name)];
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  /** Opens the ledger, adds an entry, and returns its receipt. */
  const add = async (entry: string, options: Partial<LedgerOptions>) => {
    await using ledger = await createLedger(folder, { name, ...options });
    return await ledger.receipt(await ledger.append(entry));
  };
  const file = (path: string) => join(folder, "public", path);
  return { folder, old, next, add, file };
}

test("a ledger continues with a new key, and old receipts stay valid with the old key [slow]", async (t) => {
  const { folder, old, next, add, file } = await sceneFor(t);
  const first = await add("a", { key: old });
  const second = await add("b", { key: next, previousKeys: [verifierOf(old)] });
  await add("c", { key: next, previousKeys: [] });
  const log = verifierOf(next);
  t.is(verifyReceipt(second, "b", { log }).index, 1);
  t.is(verifyReceipt(first, "a", { log, previousKeys: [verifierOf(old)] }).index, 0);
  t.throws(() => verifyReceipt(first, "a", { log }), notProven);
  t.throws(() => verifyReceipt(second, "b", { log: verifierOf(old) }), notProven);
  t.deepEqual(await auditLedger(folder, { log, receipts: [first, second] }), { size: 3, findings: [] });
  t.deepEqual(verifyKeys(await readFile(file("keys"), "utf8"), log), [
    { verifier: verifierOf(old), since: 0 },
    { verifier: log, since: 1 },
  ]);
});

test("an unannounced key is rejected, and the old key still opens the folder", async (t) => {
  const { old, next, add } = await sceneFor(t);
  await add("a", { key: old });
  for (const options of [{}, { previousKeys: [verifierOf(createKey(name))] }])
    await t.throwsAsync(add("b", { key: next, ...options }), damaged);
  await t.throwsAsync(add("b", { key: next, previousKeys: [createKey("other")] }), { code: "LEDGER_OPTION" });
  t.is(verifyReceipt(await add("b", { key: old }), "b", { log: verifierOf(old) }).index, 1);
});

test("a new key does not sign a damaged folder [slow]", async (t) => {
  const { folder, old, next, add, file } = await sceneFor(t);
  await add("a", { key: old });
  const checkpoint = await readFile(file("checkpoint"), "utf8");
  for (const [path, change] of [
    ["checkpoint", (bytes) => bytes.toString().replace("\n1\n", "\n2\n")],
    ["keys", (bytes) => bytes.toString().replace("\n0 ", "\n1 ")],
    ["tile/0/000.p/1", (bytes) => bytes.map((byte) => byte ^ 1)],
  ] as [string, (bytes: Buffer) => string | Uint8Array][]) {
    const bytes = await readFile(file(path));
    await writeFile(file(path), change(bytes));
    await t.throwsAsync(add("b", { key: next, previousKeys: [verifierOf(old)] }), damaged, path);
    t.not((await auditLedger(folder, { log: verifierOf(old) })).findings.length, 0, path);
    await writeFile(file(path), bytes);
    t.is(await readFile(file("checkpoint"), "utf8"), checkpoint);
  }
});

test("a folder without a list of keys changes its key if the caller names the old one", async (t) => {
  const { old, next, add, file } = await sceneFor(t);
  await add("a", { key: old });
  await rm(file("keys"));
  await t.throwsAsync(add("b", { key: next }), { ...damaged, message: /previousKeys/ });
  const receipt = await add("b", { key: next, previousKeys: [verifierOf(old)] });
  t.is(verifyReceipt(receipt, "b", { log: verifierOf(next) }).index, 1);
});

test("either key opens a folder after a crash in the middle of a change [slow]", async (t) => {
  for (const which of ["old", "next"] as const) {
    const scene = await sceneFor(t);
    const { folder, old, next, add, file } = scene;
    await add("a", { key: old });
    const keys = await readFile(file("keys"));
    await (await createLedger(folder, { name, key: next, previousKeys: [old] }))[Symbol.asyncDispose]();
    await writeFile(file("keys"), keys);
    await add("b", { key: scene[which], previousKeys: [] });
    t.deepEqual(await auditLedger(folder, { log: verifierOf(scene[which]) }), { size: 2, findings: [] });
  }
});

test("readers and witnesses follow while both keys sign [slow]", async (t) => {
  const { folder, old, next, add, file } = await sceneFor(t);
  const key = createKey("witness.example", "cosignature");
  const witnessed = async (entry: string, known: string[], options: Partial<LedgerOptions>) => {
    await using witness = await createWitness(join(folder, "witness"), { key, logs: known.map(verifierOf) });
    return await add(entry, { ...options, witnesses: [(request) => witness.addCheckpoint(request)] });
  };
  await witnessed("a", [old], { key: old });
  const both = await witnessed("b", [old], { key: next, previousKeys: [old] });
  for (const log of [old, next].map(verifierOf))
    t.is(verifyReceipt(both, "b", { log, witnesses: [verifierOf(key)] }).index, 1);
  const keys = await readFile(file("keys"), "utf8");
  t.is(verifyKeys(keys, verifierOf(old)).at(-1)!.verifier, verifierOf(next));
  t.throws(() => verifyKeys(keys, verifierOf(createKey(name))), notProven);
  await t.throwsAsync(witnessed("c", [old], { key: next }), { code: "LEDGER_WITNESS" });
  await t.notThrowsAsync(witnessed("d", [next, old], { key: next }));
});

test("a member of a shared ledger changes its key [slow]", async (t) => {
  const { folder: directory, old, next } = await sceneFor(t);
  const add = async (key: string, previousKeys: string[]) => {
    await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
    await using ledger = await createSharedLedger(host, {
      log: createRaft,
      voters: ["a"],
      key,
      previousKeys,
    });
    return await ledger.receipt(await ledger.append("entry"));
  };
  await add(old, []);
  await t.throwsAsync(add(next, []), damaged);
  t.is(verifyReceipt(await add(next, [verifierOf(old)]), "entry", { log: verifierOf(next) }).index, 1);
});
