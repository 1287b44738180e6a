// Whole operations, repeated with a fault at each write and each message.
import { deepEqual, equal, ok } from "node:assert/strict";
import { createDocument, decodeDocumentVersion, encodeDocumentVersion, schema } from "@coterie/crdt";
import { faultAtEveryStep, World } from "@coterie/simulation";
import { settles, sleep, started } from "@coterie/simulation/test/waiting";
import { allTrials, depth, isShort } from "@coterie/test-support";
import test from "ava";
import { serveDocuments } from "../../src/index.ts";
import { Connection } from "../../src/server/connections/connection.ts";
import { Documents } from "../../src/server/documents/documents.ts";
import { DocumentStore } from "../../src/server/storage/document-store.ts";
import { clientMessages, serverMessages } from "../../src/wire/messages.ts";
import { Inbox } from "../../src/wire/outbox.ts";
import { shortenJournal } from "../support/servers.ts";

const idleMs = 20;
const segmentBytes = 8_192;
const cutPower = (_, __, trial) => trial.cutPower();
const usual = {
  faults: ["kill", "power", "error", "slow", "twice"],
  atOnce: cutPower,
  // The tests of @coterie/storage cover the steps within a snapshot.
  only: ({ text }) => !/\.draft$|^fsync/.test(text),
  slowMs: 100,
  downMs: 10,
};

// --- Pages -----------------------------------------------------------------------------------------------------------------

const content = schema.map({ body: schema.text() });
const wordsOf = (document) => document.root.body.toString().split(/ +/).filter(Boolean);

/** Joins with a page's copy, and sends `word`, if given. Resolves once the server has reported the whole copy as stored. */
function visit({ host, documents }, copy, word, name = "notes") {
  const later = (ms, run) => host.clock.wake(host.clock.now() + ms, run);
  const { promise, resolve, reject } = Promise.withResolvers();
  const inbox = new Inbox(1 << 26);
  const say = (message) => connection.receive(clientMessages.encode({ room: 0, ...message }));
  const join = () =>
    say({
      kind: "join",
      document: name,
      replica: copy.replica,
      token: "",
      version: encodeDocumentVersion(copy.version()),
    });
  const arriving = [];
  const isReader = word === undefined && copy.version().seen.size === 0;
  let tries = 0;
  const hear = (message) => {
    if (message.update?.length > 0) copy.apply(message.update);
    if (message.kind === "refused")
      return message.isFinal || ++tries > 2 ? reject(new Error(message.reason)) : join();
    if (message.kind === "stored") return resolve();
    if (message.kind !== "joined") return;
    if (isReader) return resolve();
    if (word && !wordsOf(copy).includes(word)) copy.root.body.insert(0, word.padEnd(segmentBytes / 5));
    const update = copy.updateSince(decodeDocumentVersion(message.version));
    if (update === undefined) resolve();
    else say({ kind: "update", number: 1, update });
  };
  const send = (bytes) => {
    const whole = inbox.receive(bytes);
    if (whole === undefined) return;
    arriving.push(serverMessages.decode(whole));
    later(0, () => hear(arriving.shift()));
  };
  const limits = { messageBytesMax: 1 << 26, outboxBytesMax: 1 << 20, roomsMax: 10, timeoutMs: 60_000 };
  const authorize = async () => ({ mayWrite: true, user: "" });
  const connection = new Connection(
    { bufferedBytes: 0, close() {}, send },
    { later, documents, authorize, ...limits },
  );
  join();
  return promise.finally(() => connection.close());
}

test.serial(
  "an edit that was reported as stored survives saving, closing and discarding history",
  async (t) => {
    const counts = await faultAtEveryStep({
      trialsMax: allTrials,
      ...usual,
      async prepare() {
        const settings = { content, idleMs, openMax: 10, forgetAfter: 1, peers: [] };
        const start = async (host) => ({
          host,
          documents: new Documents(host, await DocumentStore.open(host, false, segmentBytes), settings),
        });
        const world = new World({ seed: "operations", nodes: 1, start });
        let pages = 0;
        const scene = { world, at: "n1", missed: [], stored: { notes: new Set(), other: new Set() } };
        scene.newCopy = () => createDocument(content, { replica: `page ${pages++}` });
        /** Each page leaves for good, so no page can make up for a lost edit. */
        scene.edit = async (node, name, isReader = false) => {
          const [copy, before] = [scene.newCopy(), new Set(scene.stored[name])];
          scene.latest = name;
          await visit(node, copy, isReader ? undefined : `word${pages}`, name);
          // A restart could hide that the running server has lost an edit.
          scene.missed.push(...before.difference(new Set(wordsOf(copy))));
          for (const word of wordsOf(copy)) scene.stored[name].add(word);
        };
        scene.offline = scene.newCopy();
        await world.call("n1", (node) => visit(node, scene.offline, "early"));
        scene.offline.root.body.insert(0, "offline ");
        return scene;
      },
      async call(node, { edit }) {
        // This edit is only in the journal while the other document is saved.
        await edit(node, "notes");
        await sleep(node.host, idleMs - 1);
        await edit(node, "other");
        await sleep(node.host, idleMs / 2);
        await edit(node, "notes");
        await sleep(node.host, 2 * idleMs);
        await edit(node, "other");
      },
      // A page counts all that it gets when it joins as stored.
      meanwhile: ({ world, edit, latest }, trial) =>
        world.on("n1", async (node) => {
          await edit(node, latest, true);
          trial.cutPower();
        }),
      async check(_, { world, stored, missed, offline, newCopy }) {
        deepEqual(missed, []);
        await world.call("n1", (node) => visit(node, offline));
        for (const word of ["early", "offline"]) stored.notes.add(word);
        await world.runFor(3 * idleMs);
        equal(world.node("n1").documents.count, 0);
        for (const [name, words] of Object.entries(stored)) {
          const copy = newCopy();
          await world.call("n1", (node) => visit(node, copy, undefined, name));
          const found = wordsOf(copy);
          deepEqual(
            [...words].filter((word) => !found.includes(word)),
            [],
          );
          equal(new Set(found).size, found.length);
          if (name === "notes") deepEqual(wordsOf(offline), found);
        }
      },
      faults: ["power", "error", "slow"],
      only: ({ text }) => /^sync .*(sync\/journal|draft$)|^remove crdt-sync\/journal/.test(text),
      repeats: 3,
    });
    for (const step of ["sync crdt-sync/past", "remove crdt-sync/journal"])
      t.true(
        counts.kinds.some((kind) => kind.includes(step)),
        step,
      );
  },
);

// --- The server's calls ----------------------------------------------------------------------------------------------------

const write = (server, name, words) => server.use(name, (text) => text.insert(text.length, words));
const file = Uint8Array.of(7);

/** The first server has the document "a", which was saved with an attachment, and then changed. */
async function open(nodes, options = {}) {
  const scene = { at: "n1", peers: nodes > 1 ? ["n1", "n2"] : [] };
  const start = async (host) => {
    await shortenJournal(host, 8 * segmentBytes);
    const peers = nodes > 1 ? () => scene.peers : [];
    return { host, server: await serveDocuments(host, { idleMs, peers, ...options }) };
  };
  scene.world = new World({ seed: "operations", nodes, start });
  await started(scene.world);
  await scene.world.call("n1", async ({ host, server }) => {
    await write(server, "a", "saved");
    await server.attachments.put("a", file);
    await sleep(host, 2 * idleMs);
    await write(server, "a", " journaled");
    await sleep(host, 5);
  });
  return scene;
}

/** All that a server shows: the text and the attachments of each document. */
async function view({ server }) {
  const found = {};
  for (const { name } of (await server.list()).documents) {
    const ids = await server.attachments.list(name);
    const files = await Promise.all(ids.map((id) => server.attachments.get(name, id)));
    found[name] = [await server.use(name, String), ...files];
  }
  return found;
}

const whole = ["saved journaled", file];
const filesOf = (world, id) => [...world.platter(id).copy().files.keys()];

/** Checks what a server shows without its peers, and that it closes all documents afterwards. */
async function shows(scene, id, wanted) {
  scene.peers = [];
  deepEqual(await scene.world.call(id, view), wanted);
  await settles(scene.world, id, ({ server }) => equal(server.metrics().documents, 0), { withinMs: 1_000 });
}

const operations = {
  "a copy appears with its attachment, or not at all": {
    prepare: () => open(1),
    call: ({ server }, _, { outcomes }) =>
      server.copy("a", "b").catch((error) => {
        if (!/b exists/.test(error.message) || outcomes.length === 0) throw error;
      }),
    async failed(_, { world }) {
      const { a, b = whole } = await world.call("n1", view);
      deepEqual([a, b], [whole, whole]);
    },
    check: (_, scene) => shows(scene, "n1", { a: whole, b: whole }),
  },

  "a deleted document leaves both servers with all its files": {
    async prepare() {
      const scene = await open(2);
      await scene.world.call("n2", ({ server }) => server.synchronize());
      return scene;
    },
    call: ({ server }) => server.delete("a"),
    meanwhile: ({ world }) => world.on("n1", ({ server }) => write(server, "a", "late").catch(() => {})),
    async check(_, scene) {
      const { world } = scene;
      deepEqual(await world.call("n1", ({ server }) => server.list()), {
        documents: [],
        next: undefined,
        total: 0,
      });
      for (const id of world.ids)
        await settles(world, id, async ({ server }) => {
          equal((await Array.fromAsync(server.export())).length, 1, "only the tombstone stays");
          const folders = filesOf(world, id).filter((path) => path.startsWith("crdt-sync/documents/"));
          deepEqual(
            folders.filter((path) => !path.includes(Buffer.from("/deleted/").toString("hex"))),
            [],
          );
          equal(await server.use("a", String).catch(({ code }) => code), "SYNC_DOCUMENT_DELETED");
        });
    },
    trialsMax: depth(14),
  },

  "after synchronize, each server has the documents of both on its disk": {
    async prepare() {
      const scene = await open(2);
      await scene.world.call("n2", ({ server }) =>
        server.attachments.put("b", file).then(() => write(server, "b", "other")),
      );
      await scene.world.runFor(5);
      return { ...scene, secondAt: "n2", shared: scene };
    },
    call: ({ server }) => server.synchronize(),
    async check(_, { shared }) {
      for (const id of ["n1", "n2"]) await shows(shared, id, { a: whole, b: ["other", file] });
    },
    trialsMax: depth(12),
  },

  "an import is on disk when it resolves, also after a reader has stopped halfway": {
    async prepare() {
      const { world } = await open(1);
      const entries = await world.call("n1", async ({ server }) => {
        for await (const _ of server.export()) break;
        return Array.fromAsync(server.export());
      });
      world.crash("n1");
      world.wipe("n1");
      world.start("n1");
      await started(world);
      return { world, at: "n1", entries };
    },
    async call({ server }, { entries }) {
      for (const entry of entries) await server.import(entry);
    },
    check: (_, scene) => shows(scene, "n1", { a: whole }),
  },

  "restoring a version keeps the replaced state as a version": {
    async prepare() {
      const scene = await open(1, { history: true });
      const version = await scene.world.call("n1", async ({ host, server }) => {
        const { id } = await server.history("a").save("good");
        await write(server, "a", " spoiled");
        await sleep(host, 5);
        return id;
      });
      return { ...scene, version };
    },
    call: ({ server }, { version }) => server.history("a").restore(version),
    async check(_, scene) {
      const versions = await scene.world.call("n1", async ({ server }) => {
        const history = server.history("a");
        return Promise.all((await history.list()).map(({ id }) => history.read(id)));
      });
      ok(
        versions.includes("saved journaled") && versions.includes("saved journaled spoiled"),
        versions.join(),
      );
      deepEqual(await scene.world.call("n1", view), { a: whole });
    },
  },

  "onChange reports the last stored change, even if the document is saved and the server stops first": {
    async prepare() {
      const reports = [];
      const onChange = ({ content }) => void reports.push(String(content));
      const scene = await open(1, { onChange, debounceMs: 500, debounceMsMax: 500 });
      return { ...scene, reports };
    },
    async call({ host, server }) {
      await sleep(host, 2 * idleMs);
      await server[Symbol.asyncDispose]();
    },
    async check(_, scene) {
      await scene.world.runFor(600);
      equal(scene.reports.at(-1), "saved journaled");
      await shows(scene, "n1", { a: whole });
    },
    faults: ["kill", "power", "error"],
  },
};

for (const [title, operation] of Object.entries(operations))
  test.serial(title, async (t) => {
    const counts = await faultAtEveryStep({
      trialsMax: allTrials,
      ...usual,
      repeats: 1,
      ...operation,
    });
    t.true(isShort || counts.unknown > 0);
  });
