// What happens to an open document while it is read, saved, closed or deleted.
import { createDocument, createText, decodeText, schema } from "@coterie/crdt";
import test from "ava";
import { Turns } from "../../../src/server/turns.ts";
import {
  append,
  assemble,
  follow,
  hold,
  inWorld,
  startServers,
  upTo,
  withServer,
} from "../../support/servers.ts";

const beyondSaveLimit = "x".repeat(70_000);
const forgetting = { content: schema.text(), forgetAfter: 1 };
const copyOf = (replica) => createDocument(forgetting.content, { replica });

for (const secondSave of ["go", "fail"])
  test(`open documents: after a failed save, the waiting saves leave the next opening alone: ${secondSave}`, (t) =>
    withServer({}, async ({ store, page, read, pause, warnings }) => {
      const saves = hold(store.saved, "save");
      const ann = await page("ann");
      for (const words of [beyondSaveLimit, "y".repeat(999), ..."abc"]) await ann.write(words);
      saves.shift().fail();
      await pause(10);
      t.is(ann.heard().at(-1), "not-stored");
      t.regex(warnings.join(), /document d could not be stored.*disk is full/);
      const waiting = saves.splice(0);
      const bob = await page("bob");
      // The new opening saves nothing, so that only its journal has Bob's words.
      store.unsaved.bytes = () => 0;
      await bob.write("stored");
      t.is(bob.heard().at(-1), "stored");
      saves.end();
      for (const one of waiting) one[secondSave]();
      await pause(200);
      const { whole, updates } = await store.read("d");
      const onDisk = whole ? decodeText(whole, { replica: "disk" }) : createText({ replica: "disk" });
      for (const bytes of updates) onDisk.apply(bytes);
      t.is(String(onDisk).slice(-9), "abcstored");
      t.is((await read("d")).slice(-9), "abcstored");
      await bob.write("!");
      t.is((await read("d")).slice(-10), "abcstored!");
    }));

test("open documents: a change that was not stored is not served, and its replica id is not used again", (t) =>
  withServer({}, async ({ store, documents, page, write, read, pause }) => {
    const ann = await page("ann");
    await write("d", "kept");
    const appends = hold(store, "append");
    const [lost, digest] = [
      follow(write("d", " lost")),
      follow(pause(1).then(() => documents.digestOf("d"))),
    ];
    const bob = await page("bob");
    t.is(digest.end, "pending");
    appends.shift().fail();
    appends.end();
    await pause(10);
    t.deepEqual([lost.end, digest.end], ["The disk is full.", "The disk is full."]);
    t.deepEqual([bob.heard(), documents.count], [["present", "not-stored"], 0]);
    await write("d", " next");
    t.is(await read("d"), "kept next");
    await ann.join();
    t.regex(String(ann.content), /^kept( lost next| next lost)$/);
  }));

test("open documents: a companion gets a new replica id after a failed write, and only then", (t) =>
  withServer({}, async ({ store, documents }) => {
    const name = `.coterie-internal/${"0".repeat(24)}/authors/`;
    const replicaOf = (of = name) => documents.visit(of, ({ content }) => content.replica);
    const first = await replicaOf();
    t.is(await replicaOf(), first);
    store.append = () => Promise.reject(new Error("failed"));
    const write = (shared) => {
      shared.content.root.at("key").set(1);
      return shared.whenStored();
    };
    await t.throwsAsync(documents.visit(name, write));
    t.not(await replicaOf(), first);
    await t.throwsAsync(replicaOf(name.replace("authors", "future")), { message: /kind future/ });
  }));

test("open documents: an update that is too long for the journal is not confirmed while it is pending", (t) =>
  withServer({}, async ({ documents, write }) => {
    const author = createText({ replica: "author" });
    append(author, "first");
    author.takeUpdate();
    append(author, "x".repeat(2 ** 21));
    await write("d", "kept");
    await t.throwsAsync(documents.merge("d", author.takeUpdate()), { message: /depends on changes/ });
  }));

const interruptions = {
  "a page joins": async ({ page }, content) => {
    const bob = await page("bob", "d", content);
    return () => bob.write("!").then(() => bob.heard().at(-1) === "stored" && bob.leave() === undefined);
  },
  "the program holds it": async ({ documents }) => {
    const { promise, resolve } = Promise.withResolvers();
    const used = documents.use("d", async (shared) => {
      await promise;
      append(shared.content.root, "!");
      await shared.whenStored();
      return !shared.isClosed;
    });
    return () => resolve() ?? used;
  },
};

for (const [what, interrupt] of Object.entries(interruptions))
  for (const step of ["save", "saveHistory"])
    test(`open documents: a document stays open if ${what} during ${step}`, (t) =>
      withServer(forgetting, async (node) => {
        const { store, documents, page, pause, timers } = node;
        const ann = await page("ann", "d", copyOf("ann"));
        await ann.write("words");
        const held = hold(store, step);
        ann.leave();
        await pause(300);
        t.is(held.length, 1);
        const finish = await interrupt(node, copyOf("bob"));
        held.end();
        await pause(1_000);
        const epoch = await documents.use("d", ({ content }) => content.version().epoch);
        t.deepEqual([epoch, await finish()], [step === "save" ? 0 : 1, true]);
        await pause(1_000);
        t.deepEqual([documents.count, timers.size], [0, 0]);
        t.is(await documents.use("d", ({ content }) => content.value()), "words!");
      }));

test("open documents: history is kept if it cannot be archived, and while an update is pending", (t) =>
  withServer(forgetting, async ({ store, documents, page, pause }) => {
    const state = () => documents.use("d", ({ content }) => [content.value(), content.version().epoch]);
    const ann = await page("ann", "d", copyOf("ann"));
    await ann.write("a");
    const held = hold(store, "saveHistory");
    ann.leave();
    await pause(300);
    held.shift().fail();
    held.end();
    await pause(10);
    t.deepEqual([documents.count, await state()], [0, ["a", 0]]);
    const [second, third] = [..."bc"].map(
      (letter) => append(ann.content.root, letter) ?? ann.content.takeUpdate(),
    );
    await t.throwsAsync(documents.merge("d", third));
    // Earlier releases have stored such an update.
    await store.append("d", third);
    await pause(1_000);
    t.deepEqual(await state(), ["a", 0]);
    await documents.merge("d", second);
    await pause(1_000);
    t.deepEqual(await state(), ["abc", 1]);
  }));

test("open documents: a page that was offline waits while the discarded history cannot be read", (t) =>
  withServer(forgetting, async ({ store, connect, page, pause, warnings }) => {
    const ann = await page("ann", "d", copyOf("ann"));
    await ann.write("early");
    const offline = copyOf("offline");
    offline.apply(ann.content.encode());
    await ann.write(" later");
    ann.leave();
    await pause(1_000);
    const [back, reads] = [connect(), hold(store, "history")];
    await back.join("d", offline);
    reads.shift().fail(new Error("The file is damaged."));
    await pause(10);
    t.like(back.messages.at(-1), { code: "unavailable", isFinal: false });
    t.regex(warnings.join(), /file is damaged/);
    reads.end();
    back.heard();
    for (const _ of upTo(2)) await back.join();
    t.deepEqual(back.heard(), ["present", "update", "unavailable", "present", "joined"]);
    t.is(offline.value(), "early later");
  }));

for (const step of ["read", "fetch", "save", "append"])
  test(`open documents: a deletion during ${step} leaves no file and no open document`, (t) =>
    withServer({}, async ({ host, store, documents, page, write, pause, timers }) => {
      await write("d", "saved");
      await pause(1_000);
      const owner = { read: store, fetch: documents, save: store.saved, append: store }[step];
      const held = hold(owner, step, (name) => name === "d");
      const written = follow(write("d", " late"));
      await pause(300);
      t.is(held.length, 1);
      const ann = await page("ann");
      const deleted = follow(documents.deletion.delete("d"));
      await pause(300);
      if (step === "save") t.is(deleted.end, "pending");
      held.end();
      await pause(1_000);
      if (step === "read" || step === "fetch") t.is(written.end, "SYNC_DOCUMENT_DELETED");
      t.like(ann.messages.at(-1), { code: "deleted", isFinal: true });
      ann.leave();
      t.deepEqual(
        [deleted.end, await host.disk.list("crdt-sync/documents/64"), documents.catalog.has("d")],
        [undefined, [], false],
      );
      t.deepEqual([documents.count, timers.size, store.saved.digestOf("d")], [0, 0, undefined]);
    }));

test("open documents: a deletion removes discarded history, and the next start removes files that were left", async (t) => {
  const { ask, restart } = await startServers(1, (host) => assemble(host, forgetting));
  const files = async ({ host, store, pause }) => {
    await pause(1_000);
    const folders = ["documents/64", "past/64.1", "documents/65", "past/65.1"];
    const found = await Promise.all(folders.map((folder) => host.disk.list(`crdt-sync/${folder}`)));
    return [found.map(({ length }) => length), await store.historyLengths("d"), store.unsaved.has("d")];
  };
  await ask("n1", async (node) => {
    for (const name of "de") await node.documents.use(name, ({ content }) => append(content.root, "x"));
    t.deepEqual(await files(node), [[1, 1, 1, 1], [1], false]);
    await node.documents.use("d", ({ content }) => append(content.root, "y"));
    node.store.remove = () => Promise.reject(new Error("failed"));
    await t.throwsAsync(node.documents.deletion.delete("d"));
  });
  await restart("n1");
  t.deepEqual(await ask("n1", files), [[0, 0, 1, 1], [], false]);
});

test("open documents: a stop ends the calls that wait, saves what is open, and leaves no timer", (t) =>
  withServer(
    { openMax: 3, idleMs: 60_000 },
    async ({ store, documents, page, read, close, pause, timers }) => {
      const ann = await page("ann");
      await ann.write("words");
      const [fetches, reads] = [hold(documents, "fetch"), hold(store, "read", (name) => name === "read")];
      const calls = ["fetched", "read", "no place"].map((name) => follow(read(name)));
      await pause(100);
      const closed = close();
      await pause(100);
      for (const held of [fetches, reads]) held.end();
      await closed;
      await pause(10);
      t.like(ann.messages.at(-1), { code: "stopping", isFinal: false });
      ann.leave();
      t.deepEqual(new Set(calls.map(({ end }) => end)), new Set(["SYNC_DOCUMENTS_FULL"]));
      t.deepEqual([store.unsaved.names, timers.size, documents.count], [[], 0, 0]);
    },
  ));

test("open documents: a place is refused at once if pages have all places, and is free again after they leave", (t) =>
  withServer({ openMax: 2, idleMs: 60_000 }, async ({ store, documents, page, read, pause }) => {
    for (const ending of ["leave", "fail", "delete"]) {
      const [name, other] = [`first ${ending}`, await page("bob", "other")];
      const ann = await page("ann", name);
      const refused = follow(read("third"));
      await pause(10);
      t.is(refused.end, "SYNC_DOCUMENTS_FULL");
      if (ending === "leave") ann.leave();
      else if (ending === "delete") await documents.deletion.delete(name);
      else {
        const appends = hold(store, "append");
        await ann.write("x");
        appends.shift().fail();
        appends.end();
      }
      await pause(10);
      t.deepEqual(await Promise.all([read("third"), read("fourth"), read("fifth")]), ["", "", ""]);
      other.leave();
    }
  }));

test("open documents: the server's own work opens 16 documents at a time, and pages do not wait for it", (t) =>
  withServer({}, async ({ store, documents, page, read, pause }) => {
    const reads = hold(store, "read", (name) => name !== "d");
    const calls = upTo(40).map((number) => follow(read(`${number}`)));
    const ann = await page("ann");
    t.deepEqual([reads.length, ann.heard()], [16, ["present", "joined"]]);
    for (const { fail } of reads.splice(0)) fail();
    await pause(10);
    t.is(reads.length, 16);
    reads.end();
    await pause(10);
    t.deepEqual([calls.filter(({ end }) => end === "").length, documents.count], [24, 25]);
  }));

test("open documents: at most 1,000 unused documents stay open", (t) =>
  withServer({ idleMs: 60_000 }, async ({ documents, read, pause }) => {
    await Promise.all(upTo(1_005).map((number) => read(`${number}`)));
    await pause(1);
    t.is(documents.count, 1_000);
  }));

test("open documents: the peers are asked again after a failure, or once their answer is old and no page is there", (t) =>
  withServer({ idleMs: 60_000 }, async ({ documents, page, read, pause }) => {
    let count = 0;
    documents.fetch = async () => {
      await pause(1_500);
      if (++count === 1) throw new Error("damaged");
    };
    await t.throwsAsync(read("d"), { message: "damaged" });
    await Promise.all([read("d"), pause(1_200).then(() => read("d"))]);
    await pause(990).then(() => read("d"));
    t.is(count, 2);
    await pause(20).then(() => read("d"));
    await page("ann");
    await pause(5_000).then(() => read("d"));
    t.is(count, 3);
  }));

test("open documents: a full journal is shortened again after a save has failed", (t) =>
  withServer({ idleMs: 60_000 }, async ({ store, write, pause, warnings }) => {
    await write("oldest", "x");
    Object.defineProperty(store, "journalBytes", { value: 2 ** 27 });
    const saves = hold(store.saved, "save");
    for (const _ of upTo(3)) await write("other", "x");
    t.is(saves.length, 1);
    saves.shift().fail();
    saves.end();
    await pause(100);
    t.regex(warnings.join(), /oldest could not be saved/);
    t.is(store.unsaved.oldest.name, "other", "its updates have moved to the end");
    await write("other", "x");
    await pause(100);
    await write("other", "x");
    await pause(100);
    t.deepEqual(store.unsaved.names, ["other"]);
  }));

test("open documents: turns are given in order, and never to more tasks than allowed", (t) =>
  inWorld("turns", async ({ pause, pick }) => {
    const [turns, begun] = [new Turns(3), []];
    let [running, most] = [0, 0];
    const run = (number) =>
      turns.run(async () => {
        begun.push(number);
        most = Math.max(most, ++running);
        await pause(pick(1, 9));
        running--;
        if (number % 3 === 0) throw new Error("failed");
      });
    for (const number of upTo(60)) await Promise.race([run(number).catch(() => {}), pause(pick(0, 0, 0, 8))]);
    await pause(1_000);
    t.deepEqual([begun, most], [upTo(60), 3]);
  }));
