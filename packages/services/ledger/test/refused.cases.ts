import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { runInNewContext } from "node:vm";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { entryBytes } from "../src/core/entries/entry.ts";
import {
  auditLedger,
  createKey,
  createLedger,
  createWitness,
  verifierOf,
  verifyKeys,
  verifyReceipt,
} from "../src/index.ts";

const name = "example.com/audit";

test("values that JSON would lose are refused, and their JSON text stays verifiable", async (t) => {
  await using ledger = await createLedger(temporaryFolder(t), { name });
  const trust = { log: ledger.verifier };
  const values = [
    ...[
      new Map([["ann", 5]]),
      new Set([1]),
      new Error("lost"),
      /x/,
      new ArrayBuffer(1),
      new (class Paid {})(),
    ],
    ...[Number.NaN, Number.POSITIVE_INFINITY, new Date(Number.NaN), [undefined], () => 1, Symbol("lost")],
    ...[{ [Symbol("key")]: 1 }, Object.assign([1], { more: 2 }), { toJSON: () => new Map() }],
  ];
  const refused = { code: "LEDGER_OPTION", message: / at paid/ };
  for (const entry of values.map((paid) => ({ paid }))) {
    await t.throwsAsync(async () => ledger.append(entry), refused);
    await t.throwsAsync(ledger.personal.add(entry), refused);
    const receipt = await ledger.receipt(await ledger.append(JSON.stringify(entry)));
    t.throws(() => verifyReceipt(receipt, entry, trust), refused);
    t.notThrows(() => verifyReceipt(receipt, JSON.stringify(entry), trust));
  }
  await t.throwsAsync(async () => ledger.append("\ud83d"), { code: "LEDGER_OPTION" });
  const index = await ledger.append({ at: new Date(0), note: undefined });
  t.is(index, values.length);
  t.is(Buffer.from((await ledger.read(index))!).toString(), '{"at":"1970-01-01T00:00:00.000Z"}');
  class Payment {
    amount = 5;
  }
  const paid = await ledger.append(new Payment());
  t.is(Buffer.from((await ledger.read(paid))!).toString(), '{"amount":5}');
  await t.throwsAsync(async () => ledger.append(Object.assign(new Payment(), { paid: new Set() })), refused);
});

test("a secret key in the wrong place is refused, and the error does not contain it", async (t) => {
  const folder = temporaryFolder(t);
  const secret: string = createKey(name);
  const key = createKey("witness.example", "cosignature");
  const calls = [
    () => verifyReceipt("", "", { log: secret }),
    () => verifyReceipt("", "", { log: verifierOf(secret), previousKeys: [secret] }),
    () => verifyKeys("", secret),
    () => verifyKeys("", createKey(name)),
    () => auditLedger(folder, { log: secret }),
    () => createWitness(folder, { key, logs: [secret] }),
    () => createWitness(folder, { key, logs: secret as never }),
    () => createLedger(folder, { name, previousKeys: secret as never }),
    () => createLedger(folder, { name, key: Buffer.from(secret) as never }),
    () => createLedger(folder, { name: secret }),
    () => createKey(secret),
  ];
  for (const call of calls) {
    const { stack } = await t.throwsAsync(async () => call(), { message: /a secret key/ });
    t.false(stack!.includes(secret.slice(-20)));
  }
});

test("the checkpoint of each receipt has its partial tiles until the tile is full", async (t) => {
  const folder = temporaryFolder(t);
  await using ledger = await createLedger(folder, { name, publishMs: 60_000 });
  for (const count of [3, 254, 2, 300, 2, 1])
    await ledger.receipt(await ledger.appendAll(Array(count).fill("x")));
  await ledger.publish();
  const tile = (path: string) => join(folder, "public/tile", path);
  for (const [path, bytes] of [
    ["0/002.p/47", 47 * 32],
    ["0/002.p/49", 49 * 32],
    ["entries/002.p/47", 47 * 3],
    ["1/000.p/1", 32],
  ] as const)
    t.is((await readFile(tile(path))).length, bytes);
  t.false(existsSync(tile("0/000.p/3")));
  t.deepEqual((await auditLedger(folder)).findings, []);
});

test("an ArrayBuffer of another realm is an entry of bytes", (t) => {
  t.deepEqual([...entryBytes(runInNewContext("Uint8Array.of(1, 2).buffer"))], [1, 2]);
});

test("keys of the wrong kind, number or log are refused, and a lost key is not replaced", async (t) => {
  const folder = temporaryFolder(t);
  const [key, ...earlier] = Array.from({ length: 6 }, () => createKey(name));
  const log = verifierOf(key);
  for (const call of [
    () => createLedger("", { name }),
    () => createLedger(folder, { name, key: createKey(name, "cosignature") }),
    () => createLedger(folder, { name, key, previousKeys: earlier }),
    () => createWitness(folder, { key, logs: [log] }),
    () => createKey(name, "constructor"),
    () => verifyReceipt("", "", { log, previousKeys: log }),
    () => verifyReceipt("", "", { log, previousKeys: [verifierOf(createKey("other"))] }),
  ])
    await t.throwsAsync(async () => call(), { code: "LEDGER_OPTION" }, `${call}`);
  {
    const previousKeys = [key, ...earlier.slice(1), earlier[1]];
    await using ledger = await createLedger(folder, { name, key, previousKeys });
    t.is(ledger.checkpoint().split("\u2014").length - 1, 5, "each key signs once");
  }
  await t.throwsAsync(createLedger(folder, { name }), { code: "LEDGER_DAMAGED", message: /key is missing/ });
  t.false(existsSync(join(folder, "key")));
});
