// What a ledger does if its disk, its witnesses or its replicated log are slow or fail.
import { idle } from "@coterie/test-support";
import test from "ava";
import { writeBundle } from "../../src/core/entries/bundle.ts";
import { readSigner, readVerifier } from "../../src/core/signatures/keys.ts";
import { readNote, signatureLine } from "../../src/core/signatures/note.ts";
import { cosign } from "../../src/core/witnesses/cosignature.ts";
import { createKey, createSharedLedger, verifyKeys, verifyReceipt } from "../../src/index.ts";
import { JournalWriter } from "../../src/node/journal-writer.ts";
import {
  diskOf,
  filesOf,
  key,
  log,
  name,
  open,
  openMember,
  publishMs,
  texts,
} from "../support/memory-ledger.ts";

const failure = (code) => Object.assign(new Error(code), { code });
const codeOf = (promise) =>
  promise.then(
    () => "done",
    ({ code }) => code,
  );
const bundle = (first, count) => writeBundle(texts(first, count).map((text) => Buffer.from(text)));
const position = (value) => new Map([["applied", value === null ? null : Uint8Array.of(value)]]);
const isPending = (promise) => Promise.race([promise.then(() => false), idle().then(() => true)]);
const witness = readSigner(createKey("witness.example", "cosignature"));
const signing = (request) => ({
  status: 200,
  body: signatureLine(cosign(readNote(request.slice(request.indexOf("\n\n") + 2)).text, 1, witness)),
});

/** Makes the steps on matching paths wait, until the returned function is called. */
function hold(scene, pattern) {
  const { promise, resolve } = Promise.withResolvers();
  scene.onStep = (_, path) => pattern.test(path) && promise;
  return resolve;
}

/** Returns a function that lets the step with this number fail. */
function failingAt(failing, code = "DISK_FAILED") {
  const onStep = (method, path) => {
    if (method === "close" || ++onStep.count !== failing) return;
    onStep.path = path;
    throw failure(code);
  };
  return Object.assign(onStep, { count: 0 });
}

test("a writer waits for room, and after a refused record it writes nothing more of that call", async (t) => {
  for (let refused = 1; refused <= 3; refused++) {
    const [added, room] = [[], Promise.withResolvers()];
    let records = 0;
    const journal = { append: async () => ++records === refused && Promise.reject(failure("JOURNAL_FULL")) };
    const merkleLog = { size: 0, add: ([byte]) => (merkleLog.size = added.push(byte)) };
    const writer = new JournalWriter(journal, merkleLog, { segmentBytes: 800, pendingBytesMax: 1_000 });
    writer.waitForRoom = () => room.promise;
    const calls = [[1, 2, 3], [4]].map((bytes) => writer.append(bytes.map((byte) => Buffer.alloc(60, byte))));
    await idle();
    t.deepEqual([records, writer.pendingBytes], [0, 4 * 62]);
    room.resolve();
    t.deepEqual(await Promise.all(calls.map((call) => call.catch(({ code }) => code))), [
      "JOURNAL_FULL",
      refused - 1,
    ]);
    t.deepEqual([added, writer.pendingBytes], [[...[1, 2].slice(0, refused - 1), 4], 0]);
  }
});

test("above 64 MiB of unpublished data, entries wait until enough is published, each time", async (t) => {
  const scene = await openMember();
  const { machine, writer } = scene;
  for (let round = 0; round < 2; round++) {
    const release = hold(scene, /^public/);
    writer.onDurable(2 ** 26);
    t.false(await isPending(machine.store(position(1))));
    // These arrive during the publication, so they need another one.
    machine.apply(bundle(round, 1));
    writer.onDurable(2 ** 26);
    const stored = machine.store(position(2));
    t.true(await isPending(stored));
    release();
    await stored;
    t.is(machine.publisher.size, round + 1);
  }
});

test("a member that gets a snapshot publishes it as it arrives, even if the header comes in pieces", async (t) => {
  const [from, to] = [await openMember(), await openMember()];
  from.machine.apply(bundle(0, 300));
  const snapshot = from.machine.snapshot();
  const { value: header } = await snapshot.next();
  from.machine.apply(bundle(300, 1));
  const chunks = [
    header.subarray(0, 7),
    header.subarray(7, 39),
    header.subarray(39),
    ...(await Array.fromAsync(snapshot)),
  ];
  const release = hold(to, /^public/);
  const { onDurable } = to.writer;
  to.writer.onDurable = (bytes) => onDurable(bytes && 2 ** 27);
  // The sender reuses its buffer.
  const buffer = new Uint8Array(20_000);
  const arriving = async function* () {
    for (const chunk of chunks) {
      buffer.set(chunk);
      yield buffer.subarray(0, chunk.length);
    }
  };
  const restoring = to.machine.restore(arriving(), position(1));
  await idle();
  t.is(to.machine.query(), 256);
  release();
  await restoring;
  const { machine, records } = await openMember(to.disk);
  t.deepEqual(
    [machine.query(), records, await machine.merkleLog.tree.rootOf(300)],
    [300, position(1), await from.machine.merkleLog.tree.rootOf(300)],
  );
  t.is(`${Buffer.from(await machine.merkleLog.read(0))}`, texts(0, 1)[0]);
});

test("a member stores no position that its files do not cover, and refuses files that are behind its position", async (t) => {
  const scene = await openMember();
  const { machine, disk } = scene;
  const empty = await filesOf(disk);
  machine.apply(bundle(0, 1));
  await machine.store(position(1));
  const release = hold(scene, /^public/);
  const syncing = machine.sync();
  machine.apply(bundle(1, 1));
  await machine.store(position(2));
  await idle();
  t.deepEqual((await openMember(await diskOf(await filesOf(disk)))).records, new Map());
  release();
  await syncing;
  const files = await filesOf(disk);
  t.deepEqual((await openMember(await diskOf(files))).records, position(1));
  await t.throwsAsync(openMember(await diskOf([...empty, ["applied", files.get("applied")]])), {
    code: "LEDGER_DAMAGED",
  });
  await machine.store(position(null));
  await machine.sync();
  machine.apply(bundle(2, 1));
  await machine.close();
  t.like(
    [(await openMember(disk)).records, machine.publisher, scene.clock.alarms],
    [{ size: 0 }, { size: 3 }, { size: 0 }],
  );
});

test("a shared ledger refuses what one command cannot hold, and stops its host and its log if its disk fails", async (t) => {
  const { disk, clock } = await openMember();
  const [failures, proposals] = [[], []];
  let isClosed = false;
  const openLog = async (_, { stateMachine }) => {
    await stateMachine.open();
    const propose = async (command, wait) => proposals.push(wait.timeoutMs) && stateMachine.apply(command);
    return { propose, [Symbol.asyncDispose]: async () => (isClosed = true) };
  };
  const host = { disk, clock, fail: ({ code }) => failures.push(code) };
  const ledger = await createSharedLedger(host, { log: openLog, voters: ["a"], key, group: "g" });
  const entries = Array(20).fill(Buffer.alloc(49_998));
  t.is(await codeOf(ledger.appendAll([...entries, ""])), "LEDGER_OPTION");
  t.is(await ledger.appendAll(entries, { timeoutMs: 7 }), 0);
  t.deepEqual([proposals, ledger.name, await disk.list("ledger")], [[7], name, ["g"]]);
  disk.rename = () => Promise.reject(failure("DISK_FAILED"));
  await codeOf(ledger.publish());
  await ledger[Symbol.asyncDispose]();
  t.deepEqual([failures, isClosed], [["DISK_FAILED"], true]);
});

test("after a failed write at any step, a ledger stops once, ends its followers, signs nothing, and opens with all confirmed entries", async (t) => {
  for (let failing = 1; ; failing++) {
    const scene = await open();
    const { ledger, clock, disk, failures } = scene;
    const following = Array.fromAsync(ledger.follow(5));
    scene.onStep = failingAt(failing);
    const outcome = await codeOf(ledger.appendAll(texts(0, 3)));
    await clock.pass(publishMs);
    if (scene.onStep.count < failing) return t.true(failing > 15);
    // The journal can do without some of its writes.
    const isSpared = scene.onStep.path.startsWith("journal") && outcome === "done" && failures.length === 0;
    if (isSpared) continue;
    t.is(failures.length, 1, `step ${failing}: ${outcome}`);
    t.deepEqual(await following, []);
    for (const call of ["append", "read", "receipt", "consistency", "rootOf", "publish"])
      t.is(await codeOf(ledger[call](0)), "LEDGER_STOPPED", call);
    const steps = [];
    scene.onStep = (method) => steps.push(method);
    await ledger[Symbol.asyncDispose]();
    t.deepEqual(
      [steps.filter((method) => method === "write" || method === "rename"), clock.alarms.size],
      [[], 0],
    );
    if (outcome === "done") t.is((await open(disk)).ledger.size, 3);
  }
});

test("a start that fails at any step loses no entry, and a change of the key can be finished or given up [slow]", async (t) => {
  const next = { signer: readSigner(createKey(name)), previous: [readVerifier(log)] };
  const { ledger, disk: first } = await open(undefined, { witnesses: [signing] });
  await ledger.receipt(await ledger.append("published"));
  await ledger.append("in the journal");
  const files = await filesOf(first);
  for (let failing = 1; ; failing++) {
    const [disk, onStep, sync] = [await diskOf(files), failingAt(failing), failing % 2 === 0];
    const outcome = await codeOf(open(disk, { keys: next, onStep, sync }));
    if (onStep.count < failing) return t.true(failing > 20);
    t.not(outcome, "LEDGER_DAMAGED", `step ${failing}`);
    const { ledger: again } = await open(disk, {
      keys: failing % 4 < 2 ? next : { previous: [next.signer.verifier] },
    });
    const after = await filesOf(disk);
    t.deepEqual(
      [again.size, verifyKeys(`${after.get("public/keys")}`, again.verifier).at(-1).verifier],
      [2, again.verifier],
    );
    if (sync)
      t.regex(`${after.get("public/checkpoint")}`, /witness.example/, "the witnesses' signatures stay");
  }
});

test("replayed entries are published without a call, over longer files that a crash has left", async (t) => {
  for (const sync of [true, false]) {
    const { ledger, disk: first } = await open(undefined, { sync });
    await ledger.appendAll(texts(0, 3));
    const leftovers = ["checkpoint.draft", "tile/0/000.p/3", "tile/entries/000.p/3"].map((path) => [
      `public/${path}`,
      "x".repeat(999),
    ]);
    const {
      ledger: again,
      disk,
      clock,
    } = await open(await diskOf([...(await filesOf(first)), ...leftovers]), { sync });
    t.is(again.metrics().published, sync ? 0 : 3);
    await clock.pass(publishMs);
    t.like((await open(disk, { sync })).ledger.metrics(), { size: 3, published: 3 });
  }
});

test("a publication trims the journal, and removes the partial files of a full tile one publication later, also after a restart", async (t) => {
  for (const restarts of [false, true]) {
    let { ledger, disk } = await open();
    const left = [];
    for (const count of [3, 600, 1]) {
      await ledger.appendAll(texts(ledger.size, count));
      await ledger.publish();
      left.push([...(await filesOf(disk)).keys()].filter((path) => path.endsWith("000.p/3")).length);
      if (restarts && count === 3) ({ ledger } = await open(disk));
    }
    t.deepEqual(left, [2, 2, 0]);
    t.true([...(await filesOf(disk)).keys()].filter((path) => path.endsWith(".journal")).length <= 2);
  }
  const { ledger, disk } = await open();
  for (const count of [3, 300]) await ledger.appendAll(texts(0, count)).then(() => ledger.publish());
  const { ledger: again } = await open(disk);
  await again.append("x");
  await again.publish();
  t.deepEqual(await disk.list("public/tile/0/000.p"), []);
});

test("a witness's invalid reply fails the receipt, but neither stops the ledger nor gets into its checkpoint", async (t) => {
  let answer = signing;
  const { ledger, clock } = await open(undefined, { witnesses: [signing, (request) => answer(request)] });
  const replies = [
    () => ({ status: 409, body: "many" }),
    () => ({ status: 409, body: "0\n" }),
    (request) => ({ ...signing(request), status: 500 }),
    (request) => ({ status: 200, body: signing(request).body.repeat(600) }),
    () => ({ status: 200, body: "" }),
    () => ({ status: 200, body: "\nno signature\n" }),
    () => JSON.parse("{"),
  ];
  const first = await ledger.receipt(await ledger.append("first"));
  for (const reply of replies) {
    answer = reply;
    t.regex(
      await codeOf(ledger.receipt(await ledger.append("x"))),
      /^LEDGER_(WITNESS|NOTE_FORMAT)$/,
      `${reply}`,
    );
    t.is(readNote(await ledger.publish()).signatures.length, 2);
    t.is(await ledger.receipt(0), first, "an earlier entry keeps the checkpoint that all have signed");
  }
  answer = signing;
  t.is(verifyReceipt(await ledger.receipt(7), "x", { log, witnesses: [witness.verifier.text] }).index, 7);
  t.is(clock.alarms.size, 0);
});

test("closing waits for a publication that only asks the witnesses again", async (t) => {
  let answer = () => ({ status: 500, body: "" });
  const { ledger, clock } = await open(undefined, { witnesses: [(request) => answer(request)] });
  await codeOf(ledger.receipt(await ledger.append("x")));
  answer = () => new Promise(() => {});
  const receipt = codeOf(ledger.receipt(0));
  await idle();
  const closing = ledger[Symbol.asyncDispose]();
  t.true(await isPending(closing));
  await clock.pass(1_000);
  t.deepEqual([await closing, await receipt, clock.alarms.size], [undefined, "LEDGER_WITNESS", 0]);
});

test("personal data is overwritten before its file is removed, and a failing disk does not pass for erased data", async (t) => {
  const scene = await open();
  const { personal } = scene.ledger;
  const steps = [];
  scene.onStep = (method) => ["write", "sync", "remove", "syncFolder"].includes(method) && steps.push(method);
  const hash = await personal.add("secret");
  const [[path]] = await filesOf(scene.disk, "personal");
  const file = await scene.disk.open(path);
  const { onStep } = scene;
  for (const call of ["read", "disclose", "erase"]) {
    scene.onStep = failingAt(1);
    t.is(await codeOf(personal[call](hash)), "DISK_FAILED");
  }
  scene.onStep = onStep;
  await personal.erase(hash);
  t.is(steps.join(), "write,sync,syncFolder,write,sync,remove,syncFolder");
  t.deepEqual([...(await file.read(0, 99))], Array(38).fill(0));
});
