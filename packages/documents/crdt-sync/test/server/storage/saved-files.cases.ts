// The files of saved documents: old, replaced, damaged and unreadable ones.
import { createText } from "@coterie/crdt";
import { memoryDisk, openSnapshots } from "@coterie/storage";
import test from "ava";
import { sourceOf } from "../../../src/content.ts";
import { Repairs } from "../../../src/server/replication/repairs.ts";
import { DocumentStore } from "../../../src/server/storage/document-store.ts";
import { digestOfVersion } from "../../../src/server/storage/saver.ts";

const FOLDER = "crdt-sync/documents/64";

/** A host that collects what is said about its health. */
function hostOf(disk = memoryDisk()) {
  const [said, scrubs] = [[], new Set()];
  const health = {
    damaged: (text) => said.push(text),
    repaired: (text) => said.push(text),
    scrub: (scrub) => scrubs.add(scrub) && (() => scrubs.delete(scrub)),
  };
  const verify = async () => {
    for (const scrub of scrubs) await Array.fromAsync(scrub());
  };
  return { disk, health, epoch: 1, said, scrubs, verify, warn: (text) => said.push(text) };
}

const open = (host) => DocumentStore.open(host, false, 8_192);

async function saveByHand(disk, metadata, bytes) {
  const writer = await (await openSnapshots(disk, { folder: FOLDER, keep: 1 })).begin(Buffer.from(metadata));
  await writer.write(bytes);
  await writer.commit();
}

async function empty(disk, folder) {
  for (const file of await disk.list(folder)) await disk.remove(`${folder}/${file}`);
}

async function damage(disk, folder) {
  await using file = await disk.open(`${folder}/${(await disk.list(folder))[0]}`);
  await file.truncate((await file.size()) - 1);
}

test("a file of an earlier release is read, and is missed from then on if it disappears", async (t) => {
  const host = hostOf();
  await saveByHand(host.disk, "", Uint8Array.of(1, 2, 3));
  await host.disk.createFolder("crdt-sync/documents/.DS_Store");
  {
    await using store = await open(host);
    t.deepEqual([await store.summary("d"), store.catalog.withPrefix("")], [{ bytes: 3 }, ["d"]]);
  }
  await empty(host.disk, FOLDER);
  await using store = await open(host);
  await t.throwsAsync(store.summary("d"), { message: /missing/ });
  await store.remove("d");
  t.deepEqual([store.saved.damaged.size, (await store.read("d")).whole], [0, undefined]);
});

test("an intact file with another version is damage, except in a folder that was restored from a backup", async (t) => {
  const host = hostOf();
  {
    await using store = await open(host);
    await store.save("d", Uint8Array.of(2), "saved");
  }
  await empty(host.disk, FOLDER);
  await saveByHand(host.disk, JSON.stringify({ bytes: 1, digest: "other" }), Uint8Array.of(1));
  {
    await using store = await open(host);
    for (let i = 0; i < 2; i++) await t.throwsAsync(store.read("d"), { message: /another version/ });
    t.is(host.said.length, 1);
  }
  await using store = await open({ ...host, epoch: 5, restoredAt: 5 });
  t.deepEqual([...(await store.read("d")).whole], [1]);
});

test("an error of the disk is no damage, is not remembered, and does not end the check of other files", async (t) => {
  const host = hostOf();
  const { disk } = host;
  {
    await using store = await open(host);
    for (const name of "de") await store.save(name, Uint8Array.of(1), "");
    await store.saveHistory("d", 1, Uint8Array.of(1));
  }
  await damage(disk, "crdt-sync/documents/65");
  let failing = /index/;
  const list = disk.list.bind(disk);
  disk.list = (folder) => (failing?.test(folder) ? Promise.reject(new Error("EIO")) : list(folder));
  await t.throwsAsync(open(host), { message: "EIO" });
  t.is(host.scrubs.size, 0, "the journal is closed again");
  failing = /64$|past$/;
  const store = await open(host);
  for (const call of [() => store.summary("d"), () => store.history("d"), host.verify])
    await t.throwsAsync(call, { message: "EIO" });
  t.deepEqual([...store.saved.damaged], ["e"]);
  failing = undefined;
  t.deepEqual([(await store.summary("d")).bytes, (await store.history("d")).length], [1, 1]);
  await damage(disk, "crdt-sync/past/64.1");
  for (let i = 0; i < 2; i++) await host.verify();
  t.regex(host.said.join("\n"), /^The document e is damaged.*\nThe discarded history of d is damaged.*$/);
  await store[Symbol.asyncDispose]();
  t.is(host.scrubs.size, 0);
});

test("a repair joins the peers' copies with the journal, and takes the journal alone only if it has the saved version", async (t) => {
  const text = createText({ replica: "page" });
  const [a, b, c] = [..."abc"].map((letter) => text.insert(text.length, letter) ?? text.takeUpdate());
  const create = () => createText({ replica: "repair" });
  const saved = create();
  for (const update of [a, b]) saved.apply(update);
  for (const [copies, journaled, wanted] of [
    [[], [a, b], "abc"],
    [[], [a], undefined],
    [[], [b], undefined],
    [[a], [b], "abc"],
    [[a, b], [], "abc"],
    [[a], [], "a"],
  ]) {
    const host = hostOf();
    await using store = await open(host);
    for (const update of journaled) await store.append("d", update);
    await store.append("other", c);
    await store.save("d", saved.encode(), digestOfVersion(sourceOf(saved).version()));
    await store.append("d", c);
    const repairs = new Repairs(host, store, async () => {});
    repairs.sources = { copiesOf: async () => copies, awaitPeers: async () => false };
    const [content, { lastChange }] = [create(), store.catalog];
    const isRepaired = await repairs.restore("d", () => content);
    t.deepEqual(
      [
        isRepaired ? String(content) : undefined,
        store.catalog.lastChange > lastChange,
        store.unsaved.has("d"),
      ],
      [wanted, isRepaired, true],
    );
    t.is(/lost recent changes/.test(host.said.join()), wanted === "a");
  }
});
