import { cp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { leafHash } from "../../src/core/merkle/hashes.ts";
import { checkpointText } from "../../src/core/signatures/checkpoint.ts";
import { readSigner } from "../../src/core/signatures/keys.ts";
import { signNote } from "../../src/core/signatures/note.ts";
import { witnessRequestText } from "../../src/core/witnesses/witness-request.ts";
import {
  type AskWitness,
  createKey,
  createLedger,
  createWitness,
  type Ledger,
  verifierOf,
  verifyReceipt,
  type Witness,
} from "../../src/index.ts";

const name = "example.com/audit";
const key = createKey(name);
const log = verifierOf(key);

const witnessIn = (folder: string, key: string): Promise<Witness> =>
  createWitness(folder, { key, logs: [log] });

const ledgerIn = (folder: string, ...witnesses: AskWitness[]): Promise<Ledger> =>
  createLedger(folder, { name, key, witnesses, witnessMs: 240_000 });

test("a receipt waits for the witnesses, also over HTTP and after restarts [slow]", async (t) => {
  const folder = temporaryFolder(t);
  const secret = createKey("witness.example", "cosignature");
  for (const index of [0, 1, 2]) {
    await using witness = await witnessIn(join(folder, "witness"), secret);
    const server = createServer(async (request, response) => {
      const { status, body } = await witness.addCheckpoint(await text(request));
      response.writeHead(status).end(body);
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/add-checkpoint`;
    await using ledger = await ledgerIn(join(folder, "ledger"), async (body, signal) => {
      const response = await fetch(url, { method: "POST", body, signal, headers: { connection: "close" } });
      return { status: response.status, body: await response.text() };
    });
    t.is(await ledger.append(`entry ${index}`), index);
    const receipt = await ledger.receipt(index);
    const trust = { log, witnesses: [witness.verifier] };
    t.is(verifyReceipt(receipt, `entry ${index}`, trust).witnesses[0]?.witness, "witness.example");
    t.true((await witness.latest(name))!.includes(`\n${index + 1}\n`));
    await ledger[Symbol.asyncDispose]();
    await new Promise((resolve) => server.close(resolve));
  }
});

test("31. a witness detects a ledger that continues from an old copy, which then stops signing [slow]", async (t) => {
  const folder = temporaryFolder(t);
  const [now, old] = [join(folder, "ledger"), join(folder, "old")];
  await using witness = await witnessIn(join(folder, "witness"), createKey("witness.example", "cosignature"));
  const ask: AskWitness = (request) => witness.addCheckpoint(request);
  for (const copy of [true, false]) {
    await using ledger = await ledgerIn(now, ask);
    await ledger.appendAll(["a", "b", "c"]);
    await ledger[Symbol.asyncDispose]();
    if (copy) await cp(now, old, { recursive: true });
  }
  // First fewer entries than were signed, then the same number with different content.
  for (const [entries, message] of [
    [["x"], /signed 6 entries of this log, but its folder has 4/],
    [["x", "y", "z"], /they were changed/],
  ] as const) {
    await using ledger = await ledgerIn(old, ask);
    await ledger.appendAll(entries);
    await t.throwsAsync(ledger.receipt(3), { code: "LEDGER_FORKED", message });
    await t.throwsAsync(ledger.append("more"), { code: "LEDGER_STOPPED" });
    t.throws(() => ledger.checkpoint(), { code: "LEDGER_STOPPED" });
    await ledger[Symbol.asyncDispose]();
    await rm(old, { recursive: true });
    await cp(now, old, { recursive: true });
    await rm(join(old, "public"), { recursive: true });
    await rm(join(old, "journal"), { recursive: true });
    await using forged = await createLedger(old, { name, key });
    await forged.appendAll(["a", "b", "forged"]);
  }
});

test("entries can be added while a witness is unreachable", async (t) => {
  const folder = temporaryFolder(t);
  let isUp = false;
  await using witness = await witnessIn(join(folder, "witness"), createKey("witness.example", "cosignature"));
  await using ledger = await ledgerIn(join(folder, "ledger"), async (request) => {
    if (!isUp) throw new Error("no route to the witness");
    return witness.addCheckpoint(request);
  });
  await ledger.append("a");
  await t.throwsAsync(ledger.receipt(0), { code: "LEDGER_WITNESS", message: /no route to the witness/ });
  isUp = true;
  t.is(verifyReceipt(await ledger.receipt(0), "a", { log, witnesses: [witness.verifier] }).index, 0);
});

test("a witness that does not reply is given up after witnessMs", async (t) => {
  const folder = temporaryFolder(t);
  let received: AbortSignal | undefined;
  const hang: AskWitness = (_, signal) => {
    received = signal;
    return new Promise(() => {});
  };
  await using ledger = await createLedger(folder, { name, key, witnesses: [hang], witnessMs: 1 });
  await ledger.append("a");
  await t.throwsAsync(ledger.receipt(0), { code: "LEDGER_WITNESS", message: /did not reply within 1 ms/ });
  t.true(received!.aborted);
});

test("a witness rejects requests with the status codes of C2SP", async (t) => {
  const folder = temporaryFolder(t);
  await using witness = await witnessIn(join(folder, "witness"), createKey("witness.example", "cosignature"));
  await using ledger = await createLedger(join(folder, "ledger"), { name, key });
  await ledger.appendAll(["a", "b", "c"]);
  const checkpoint = ledger.checkpoint();
  const ask = async (old: number, note = checkpoint, from = old): Promise<number> => {
    const { hashes } = await ledger.consistency(from);
    return (await witness.addCheckpoint(witnessRequestText({ old, hashes, checkpoint: note }))).status;
  };
  const { body } = await witness.addCheckpoint(`old 2\n\n${checkpoint}`);
  t.is(body, "0\n", "the reply has the size that it has signed");
  t.is(await ask(2), 409);
  t.is(await ask(0, checkpoint.replace(name, "example.com/other")), 404);
  t.is(await ask(0, checkpoint.replace("\n3\n", "\n2\n")), 403);
  t.is((await witness.addCheckpoint("old 4\n\n")).status, 400);
  t.is(await ask(0, checkpoint, 2), 422, "a proof for an empty log");
  t.is(await ask(0), 200);
  t.is(await ask(0), 409);
  t.is(await ask(3), 200, "a repeated request");
  const shorter = await createLedger(join(folder, "shorter"), { name, key });
  await shorter.append("a");
  t.is((await witness.addCheckpoint(`old 3\n\n${shorter.checkpoint()}`)).status, 400);
  await shorter[Symbol.asyncDispose]();
});

test("of contradictory checkpoints that arrive together, a witness signs one, and stores it before it closes", async (t) => {
  const folder = temporaryFolder(t);
  const secret = createKey("witness.example", "cosignature");
  const otherKey = createKey("example.com/other");
  const requestOf = (key: string, text: string): string => {
    const signer = readSigner(key);
    const body = checkpointText({ origin: signer.verifier.name, size: 1, root: leafHash(Buffer.from(text)) });
    return witnessRequestText({ old: 0, hashes: [], checkpoint: signNote(body, signer) });
  };
  const requests = [requestOf(key, "a"), requestOf(key, "b"), requestOf(otherKey, "c"), requestOf(key, "d")];
  const open = () => createWitness(folder, { key: secret, logs: [log, verifierOf(otherKey)] });
  const witness = await open();
  const statuses: number[] = [];
  for (const request of requests)
    void witness.addCheckpoint(request).then(({ status }) => statuses.push(status));
  await witness[Symbol.asyncDispose]();
  t.deepEqual(statuses, [200, 409, 200, 409]);
  await t.throwsAsync(witness.addCheckpoint(requests[0]!), { code: "LEDGER_STOPPED" });
  await using again = await open();
  for (const [origin, text] of Object.entries({ [name]: "a", "example.com/other": "c" }))
    t.true(
      (await again.latest(origin))!.includes(Buffer.from(leafHash(Buffer.from(text))).toString("base64")),
    );
});

test("a witness that cannot read or store its checkpoint signs nothing, and works again once it can", async (t) => {
  const folder = temporaryFolder(t);
  await using witness = await witnessIn(folder, createKey("witness.example", "cosignature"));
  const body = checkpointText({ origin: name, size: 1, root: leafHash(Buffer.from("a")) });
  const request = witnessRequestText({ old: 0, hashes: [], checkpoint: signNote(body, readSigner(key)) });
  await writeFile(join(folder, "signed"), "not a folder");
  await t.throwsAsync(witness.addCheckpoint(request));
  await rm(join(folder, "signed"));
  t.is(await witness.latest(name), undefined);
  await rm(join(folder, "signed"), { recursive: true });
  await t.throwsAsync(witness.addCheckpoint(request), { name: "AtomicFileFailedError" });
  t.like(await witness.addCheckpoint(request), { status: 200 });
});

test("a receipt has all witnesses, even if its entry arrives while they sign an earlier checkpoint", async (t) => {
  const folder = temporaryFolder(t);
  await using one = await witnessIn(join(folder, "one"), createKey("one.example", "cosignature"));
  await using two = await witnessIn(join(folder, "two"), createKey("two.example", "cosignature"));
  const [asked, gate] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let requests = 0;
  const slow: AskWitness = async (request) => {
    if (++requests > 1) return two.addCheckpoint(request);
    asked.resolve();
    await gate.promise;
    throw new Error("no route to the witness");
  };
  await using ledger = await ledgerIn(join(folder, "ledger"), (request) => one.addCheckpoint(request), slow);
  await ledger.append("a");
  const published = ledger.publish();
  await asked.promise;
  await ledger.append("b");
  const receipt = ledger.receipt(1);
  gate.resolve();
  await published;
  const trust = { log, witnesses: [one.verifier, two.verifier] };
  t.is(verifyReceipt(await receipt, "b", trust).witnesses.length, 2);
  await ledger.append("c");
  await ledger.receipt(2);
  t.is(requests, 3, "the ledger remembers the size that a witness has signed");
});
