import { readdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import {
  auditLedger,
  createKey,
  createLedger,
  type Ledger,
  MerkleTree,
  verifyConsistency,
  verifyDisclosed,
  verifyReceipt,
} from "../src/index.ts";

const name = "example.com/audit";
const open = (folder: string): Promise<Ledger> => createLedger(folder, { name });
const entryOf = (i: number): string => `entry ${i}`;
const entriesOf = (from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, i) => entryOf(from + i));

test("entries and root hashes are the same after every restart [slow]", async (t) => {
  const folder = temporaryFolder(t);
  const tree = new MerkleTree();
  const receipts: string[] = [];
  // Sizes on both sides of a full tile.
  for (const to of [1, 2, 255, 256, 257, 600, 1_024]) {
    await using ledger = await open(folder);
    t.is(ledger.size, tree.size);
    t.is(await ledger.appendAll(entriesOf(tree.size, to)), tree.size);
    while (tree.size < to) tree.append(Buffer.from(entryOf(tree.size)));
    const { size, root } = verifyReceipt(await ledger.receipt(to - 1), entryOf(to - 1), {
      log: ledger.verifier,
    }).checkpoint;
    t.is(size, to);
    t.deepEqual(root, tree.root());
    receipts.push(await ledger.receipt(0));
    for (const from of [1, 255, 256]) {
      if (from > to) continue;
      t.true(verifyConsistency(await ledger.consistency(from), tree.root(from), tree.root()));
    }
    for (const index of [0, 100, to - 1].filter((index) => index < to))
      t.is(Buffer.from((await ledger.read(index))!).toString(), entryOf(index));
    t.is(await ledger.read(to), undefined);
  }
  await using ledger = await open(folder);
  for (const receipt of receipts) t.is(verifyReceipt(receipt, entryOf(0), { log: ledger.verifier }).index, 0);
  t.is((await stat(join(folder, "key"))).mode & 0o077, 0, "only the owner can read the key");
});

test("values are stored as JSON, bytes and strings unchanged", async (t) => {
  await using ledger = await open(temporaryFolder(t));
  const log = ledger.verifier;
  const entries = [{ who: "ann", did: "login" }, "größer", Uint8Array.of(0, 255), "", 7];
  for (const [i, entry] of entries.entries()) t.is(await ledger.append(entry), i);
  for (const [i, entry] of entries.entries())
    t.is(verifyReceipt(await ledger.receipt(i), entry, { log }).index, i);
});

test("all kinds of buffers and views are stored as bytes, not as JSON", async (t) => {
  await using ledger = await open(temporaryFolder(t));
  const bytes = Uint8Array.of(9, 1, 2, 3, 4, 9);
  const views = [
    bytes.slice(1, 5).buffer,
    new DataView(bytes.buffer, 1, 4),
    new Int8Array(bytes.buffer, 1, 4),
  ];
  for (const entry of views) t.deepEqual([...(await ledger.read(await ledger.append(entry)))!], [1, 2, 3, 4]);
});

test("follow yields existing and new entries until the ledger is closed", async (t) => {
  const ledger = await open(temporaryFolder(t));
  await ledger.appendAll(entriesOf(0, 300));
  const seen: string[] = [];
  const following = (async () => {
    for await (const { index, bytes } of ledger.follow(298)) seen.push(`${index}: ${Buffer.from(bytes)}`);
  })();
  const stop = new AbortController();
  const stopped = t.throwsAsync(
    (async () => {
      for await (const _ of ledger.follow(300, stop)) t.fail();
    })(),
    { message: "enough" },
  );
  stop.abort(new Error("enough"));
  await stopped;
  const buffer = Buffer.from("entry 300");
  const appended = ledger.append(buffer);
  // The caller may reuse the buffer after the call.
  buffer.fill(0);
  await appended;
  while (seen.length < 3) await new Promise((resolve) => setImmediate(resolve));
  await ledger[Symbol.asyncDispose]();
  await following;
  t.deepEqual(seen, ["298: entry 298", "299: entry 299", "300: entry 300"]);
  await t.throwsAsync(ledger.append("more"), { code: "LEDGER_STOPPED" });
});

test("invalid input is rejected without side effects", async (t) => {
  const folder = temporaryFolder(t);
  await using ledger = await open(folder);
  await ledger.append("first");
  const many = new Uint8Array(65_536);
  const cyclic: { self?: object } = {};
  cyclic.self = cyclic;
  for (const entry of [undefined, () => 1, many, "ü".repeat(40_000), 1n, cyclic])
    await t.throwsAsync(ledger.append(entry as string), { code: "LEDGER_OPTION" });
  for (const index of [-1, 1.5, 1, Number.NaN, "0"])
    await t.throwsAsync(ledger.receipt(index as number), { code: "LEDGER_OPTION" });
  await t.throwsAsync(ledger.receipt("0" as never), { message: /not "0"/ });
  await t.throwsAsync(ledger.appendAll("entry" as never), { code: "LEDGER_OPTION" });
  await t.throwsAsync(ledger.consistency(2), { code: "LEDGER_OPTION" });
  await t.throwsAsync(ledger.rootOf(2), { code: "LEDGER_OPTION" });
  await t.throwsAsync(ledger.append("x", { signal: AbortSignal.abort(new Error("no")) }), { message: "no" });
  await t.throwsAsync(open(folder), { code: "HOST_FOLDER_IN_USE" });
  for (const options of [
    undefined,
    {},
    { name: "a b" },
    { name, publishMs: -1 },
    { name, witnesses: ["https://witness.example/add-checkpoint"] },
    { name, key: createKey("other") },
  ])
    await t.throwsAsync(createLedger(`${folder}/other`, options as { name: string }), {
      code: "LEDGER_OPTION",
    });
  await writeFile(`${folder}/file`, "");
  await t.throwsAsync(createLedger(`${folder}/file`, { name }), { code: "DISK_FAILED" });
  t.is(await ledger.append(many.subarray(1)), 1, "the maximum size");
  t.is(await ledger.appendAll([]), 2, "an empty list");
  t.is(ledger.size, 2);
});

test("personal data can be erased, and all proofs remain valid [slow]", async (t) => {
  const folder = temporaryFolder(t);
  let ledger = await createLedger(folder, { name });
  const who = await ledger.personal.add({ email: "ann@example.com" });
  const other = await ledger.personal.add({ email: "ann@example.com" });
  t.not(who, other, "the same data have a different hash each time");
  const entry = { who, did: "login" };
  const receipt = await ledger.receipt(await ledger.append(entry));

  const disclosed = (await ledger.personal.disclose(who))!;
  t.is(Buffer.from(verifyDisclosed(disclosed, who)).toString(), '{"email":"ann@example.com"}');
  t.throws(() => verifyDisclosed(disclosed, other), { code: "LEDGER_NOT_PROVEN" });

  t.true(await ledger.personal.erase(who));
  t.false(await ledger.personal.erase(who));
  await ledger[Symbol.asyncDispose]();
  ledger = await createLedger(folder, { name });
  t.is(await ledger.personal.read(who), undefined);
  t.is(Buffer.from((await ledger.personal.read(other))!).toString(), '{"email":"ann@example.com"}');
  t.true(await ledger.personal.erase(other));
  t.is(verifyReceipt(receipt, entry, { log: ledger.verifier }).index, 0);
  t.deepEqual((await auditLedger(folder)).findings, [], "erased data are not a finding");
  await t.throwsAsync(ledger.personal.read("../key"), { code: "LEDGER_OPTION" });
  await ledger[Symbol.asyncDispose]();
  for (const file of await readdir(folder, { recursive: true, withFileTypes: true }))
    if (file.isFile())
      t.false((await readFile(join(file.parentPath, file.name))).includes("ann@example"), file.name);
});

test("changed personal data are reported and not returned [slow]", async (t) => {
  const folder = temporaryFolder(t);
  await using ledger = await createLedger(folder, { name });
  const hash = await ledger.personal.add("ann");
  const [file] = await readdir(join(folder, "personal"), { recursive: true }).then((names) =>
    names.filter((name) => name.length > 10),
  );
  await writeFile(join(folder, "personal", file!), "x".repeat(35));
  await t.throwsAsync(ledger.personal.read(hash), { code: "LEDGER_DAMAGED" });
  t.deepEqual(
    (await auditLedger(folder)).findings.map(({ text }) => text),
    [`personal/${file} is missing or damaged`],
  );
  // The state after a crash during `erase`.
  await writeFile(join(folder, "personal", file!), new Uint8Array(35));
  t.is(await ledger.personal.read(hash), undefined);
  t.deepEqual((await auditLedger(folder)).findings, []);
});

test("a caller may change the entries and hashes that it gets", async (t) => {
  const folder = temporaryFolder(t);
  {
    await using ledger = await open(folder);
    await ledger.appendAll(entriesOf(0, 2));
    const { hashes } = await ledger.consistency(1);
    for (const bytes of [await ledger.read(0), await ledger.rootOf(1), ...hashes]) bytes!.fill(0);
  }
  await using ledger = await open(folder);
  for (const index of [0, 1]) t.is(Buffer.from((await ledger.read(index))!).toString(), entryOf(index));
});
