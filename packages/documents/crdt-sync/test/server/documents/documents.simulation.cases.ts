// The server's work around its documents, with input out of order, beyond its thresholds, and while earlier work is pending.
import { deepEqual, equal, ok } from "node:assert/strict";
import { createDocument, createText, schema } from "@coterie/crdt";
import { World } from "@coterie/simulation";
import { started } from "@coterie/simulation/test/waiting";
import { memoryDisk } from "@coterie/storage";
import { depth, isShort } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { requestIn } from "../../../src/client/requests.ts";
import { Archive, archiveSchema } from "../../../src/history/archive.ts";
import { serveDocuments } from "../../../src/index.ts";
import { RequestQueue } from "../../../src/server/connections/requests.ts";
import { ChangeReports } from "../../../src/server/documents/change-reports.ts";
import { Documents } from "../../../src/server/documents/documents.ts";
import { PackedContent, Packer } from "../../../src/server/documents/packing.ts";
import { Vacancies } from "../../../src/server/documents/vacancies.ts";
import { Copier } from "../../../src/server/replication/copier.ts";
import { Catalog } from "../../../src/server/storage/catalog.ts";
import { DocumentStore } from "../../../src/server/storage/document-store.ts";
import { SavedIndex } from "../../../src/server/storage/saved-index.ts";
import { digestOfVersion } from "../../../src/server/storage/saver.ts";
import { drawsOf, inWorld, seedOf, upTo } from "../../support/servers.ts";

test("documents: a stored update is never needed again, in any order, and across saves and restarts", async (t) => {
  const situations = new Situations(
    ...[
      "closed with a pending update",
      "a restart with a pending update",
      "a pending update beyond the save limit",
    ],
    ...["an update too long for the journal", "the oldest is saved"],
  );
  const content = schema.record(schema.lwwRegister());
  for (const seed of upTo(depth(8))) {
    const settings = { content, idleMs: 20, openMax: 2, forgetAfter: 0, peers: [] };
    let isJournalFull = false;
    const start = async (host) => {
      Object.assign(host, { warn() {} });
      const store = await DocumentStore.open(host, false, 1 << 21);
      Object.defineProperty(store, "journalBytes", { get: () => (isJournalFull ? 2 ** 26 + 1 : 2 ** 26) });
      return { store, documents: new Documents(host, store, settings), ...drawsOf(host) };
    };
    const world = new World({ seed: seedOf(seed), nodes: 1, start });
    const ask = (act) => world.call("n1", act);
    const { below, pick } = await ask((node) => node);
    const authors = ["a", "b", "c"].map((name) => ({
      name,
      copy: createDocument(content, { unsafeReplicaId: name }),
      unsent: [],
      pending: new Set(),
      count: 0,
    }));
    const write = (author, length) => {
      author.copy.root.at(`${author.count}`).set("x".repeat(length));
      author.unsent.push({ number: author.count++, update: author.copy.takeUpdate() });
    };
    /** Only an update that the server can apply is confirmed. */
    const send = async ({ documents, store }, { name, unsent, pending }, index) => {
      const [sent] = unsent.splice(index, 1);
      const isConfirmed = await (below(2)
        ? documents.merge(name, sent.update).then(
            () => true,
            ({ code }) => equal(code, "CRDT_INVALID_UPDATE"),
          )
        : documents.use(
            name,
            (shared) => shared.write({ replica: name, user: "" }, sent.update)?.then(() => true),
            true,
          ));
      equal(isConfirmed === true, index === 0);
      // Earlier releases have stored and confirmed pending updates.
      if (!isConfirmed)
        await documents.visit(
          name,
          (shared) => shared.applyFromServer(sent.update) && store.append(name, sent.update),
        );
      situations.reach("a pending update beyond the save limit", index > 0 && sent.update.length > 65_536);
      if (index > 0) pending.add(sent.number);
      else if (unsent.length === 0) pending.clear();
    };
    if (seed === 0) {
      write(authors[0], 2 ** 21);
      await ask((node) => send(node, authors[0], 0));
      situations.reach(
        "an update too long for the journal",
        await ask(({ store }) => store.saved.names.has("a")),
      );
      world.crash("n1");
      world.start("n1");
      await ask(({ documents }) => documents.use("a", ({ content }) => ok(content.value()[0])));
      continue;
    }
    const isPending = () => authors.some(({ pending }) => pending.size > 0);
    for (let step = 0; step < 14; step++) {
      await ask((node) =>
        Promise.all(
          authors.slice(below(3)).map(async (author) => {
            while (author.unsent.length < pick(1, 2)) write(author, below(12) === 0 ? 70_000 : 5);
            await node.pause(pick(0, 1, 20));
            await send(node, author, below(author.unsent.length));
          }),
        ),
      );
      const next = pick("idle", "idle", "crash", "close", "full", "more");
      if (next === "idle") {
        await world.runFor(500);
        equal(world.node("n1").documents.count, 0);
        situations.reach("closed with a pending update", isPending());
      } else if (next === "full") {
        await ask(async (node) => {
          const { store, documents, pause } = node;
          for (const author of authors) {
            write(author, 5);
            while (author.unsent.length > 0) await send(node, author, 0);
          }
          const oldest = store.unsaved.oldest.name;
          const other = authors.find(({ name }) => name !== oldest);
          write(other, 5);
          await documents.use(oldest, async () => {
            situations.reach("the oldest is saved", store.unsaved.has(oldest));
            isJournalFull = true;
            await send(node, other, 0);
            isJournalFull = false;
            await pause(200);
            ok(!store.unsaved.has(oldest), "the oldest document is not saved");
          });
        });
      } else if (next === "crash" || next === "close") {
        if (next === "close") await ask(({ documents }) => documents.close());
        situations.reach("a restart with a pending update", isPending());
        world.crash("n1");
        world.start("n1");
      }
    }
    await ask(async (node) => {
      for (const author of authors) {
        while (author.unsent.length > 0) await send(node, author, 0);
        const digest = await node.documents.digestOf(author.name);
        await node.documents.use(author.name, ({ content, source }) => {
          deepEqual(Object.keys(content.value()), Object.keys(author.copy.value()));
          equal(digest, digestOfVersion(source.version()));
        });
      }
    });
  }
  t.deepEqual(isShort ? [] : situations.missed, []);
});

test("documents: the index of saved documents survives a compaction of several parts, during which it changes", async (t) => {
  const host = { disk: memoryDisk(), epoch: 1, fail: (error) => t.fail(error.message) };
  const [index, wanted] = [await SavedIndex.open(host), new Map()];
  const set = (number, sequence) => {
    const entry = { name: `${number}`.padEnd(40), sequence, digest: `${sequence}` };
    if (sequence === 0) wanted.delete(entry.name);
    else wanted.set(entry.name, entry);
    return index.set(entry);
  };
  await Promise.all(upTo(1_010).map((number) => set(number, 1)));
  await Promise.all([set(1, 0), ...upTo(4_100, 2).map((sequence) => set(0, sequence))]);
  for (const number of upTo(4))
    await Promise.all([set(2 + number, 0), set(1_008 - number, 2), set(2_000 + number, 1)]);
  await index[Symbol.asyncDispose]();
  t.false((await host.disk.list("crdt-sync/index")).includes("0000000000000000.journal"));
  await using again = await SavedIndex.open(host);
  deepEqual(new Map([...again.names].map((name) => [name, again.get(name)])), wanted);
});

test("documents: a crowd of quiet documents is packed, except those that would lose something", async (t) => {
  await inWorld("packing", async ({ host, pause }) => {
    const author = createText({ replica: "author" });
    const [first, second] = ["a", "b"].map((word) => {
      author.insert(author.length, word);
      return author.takeUpdate();
    });
    const [packer, packed] = [new Packer(host.clock), new Set()];
    let isHeld = true;
    const all = upTo(600).map((i) => {
      const encode = (content) => {
        if (i === 1 && isHeld) return undefined;
        packed.add(i);
        return i === 2 ? new Uint8Array(2 ** 17 + 1) : content.updateSince(new Map());
      };
      const decode = (bytes) => {
        const text = createText({ unsafeReplicaId: "server" });
        text.apply(bytes);
        return text;
      };
      const source = new PackedContent(packer, createText({ unsafeReplicaId: "server" }), { encode, decode });
      source.apply(i === 0 ? second : first);
      return source;
    });
    await pause(1_000);
    t.true(packed.size >= 88 && packed.size < 100, "beyond 512 documents, a short pause is enough");
    isHeld = false;
    await pause(10_000);
    t.is(packed.size, 600 - 64);
    const [empty, version] = [createText({ replica: "x" }), all[599].version()];
    t.deepEqual(
      [all[3].lacks(version), all[3].since(version), all[3].version()],
      [false, undefined, version],
    );
    empty.apply(all[3].since(Uint8Array.from(new PackedContent(packer, empty, {}).version())));
    t.is(String(empty), "a");
    for (const [i, source] of all.slice(0, 20).entries()) {
      source.apply(i === 0 ? first : second);
      t.is(String(source.content), "ab");
    }
  });
});

test("documents: onChange reports each change with its user, also one that arrives while a call waits, runs or fails", async (t) => {
  const situations = new Situations("during a call", "during the opening", "a failure", "eight calls");
  await inWorld("reports", async ({ host, below, pick, pause }) => {
    Object.assign(host, { warn() {} });
    const documents = upTo(12).map(() => ({ unreported: [], changes: 0 }));
    let [running, failures] = [0, 0];
    const onChange = async ({ document: name, users, isLocal }) => {
      const document = documents[name];
      const seen = [...document.unreported];
      document.wrong ||= document.isCalled || ++running > 8;
      document.isCalled = true;
      situations.reach("eight calls", running === 8);
      await pause(pick(0, 30, 80));
      running--;
      document.isCalled = false;
      if (failures-- > 0) throw new Error("The index is down.");
      const wanted = [
        [...new Set(seen.map(({ user }) => user))].filter(Boolean).sort(),
        seen.some((one) => one.isLocal),
      ];
      document.wrong ||=
        JSON.stringify([users.toSorted(), isLocal]) !== JSON.stringify(wanted) || seen.length === 0;
      document.unreported.splice(0, seen.length);
    };
    const visit = async (name, act) => {
      const before = documents[name].changes;
      await pause(pick(0, 15));
      situations.reach("during the opening", documents[name].changes > before);
      await act();
    };
    const reports = new ChangeReports(host, { onChange, debounceMs: 10, debounceMsMax: 40 }, visit);
    const change = (name) => {
      const one = { user: pick("", "ada", "bob", "eve"), isLocal: below(3) === 0 };
      situations.reach("during a call", documents[name].isCalled === true);
      documents[name].unreported.push(one);
      documents[name].changes++;
      reports.changed(`${name}`, one.isLocal, one.user);
    };
    for (let round = 0; round < 20; round++) {
      failures = pick(0, 0, 2);
      if (round % 4 === 0) for (const name of documents.keys()) change(name);
      for (let steps = 2 + below(12); steps > 0; steps--)
        await pause(pick(0, 6, 12, 30)).then(() => change(below(2)));
      situations.reach("a failure", failures > 0);
      await pause(4_000);
      for (const [name, { unreported, wrong }] of documents.entries())
        deepEqual([unreported, !!wrong, reports.isDue(`${name}`)], [[], false, false]);
    }
  });
  t.deepEqual(isShort ? [] : situations.missed, []);
});

test("documents: synchronize gets all earlier changes, also those made during a round of several pages", async (t) => {
  const situations = new Situations("during a round", "a failed copy", "a stream");
  let fails = false;
  /** A document is its number of changes. */
  const start = async (host, ids) => {
    Object.assign(host, { warn() {} });
    const [catalog, counts] = [new Catalog([]), new Map()];
    const set = (name, count) => counts.set(name, count) && catalog.changed(name);
    const versionOf = (name) => Uint8Array.of(counts.get(name) ?? 0);
    const since = (name) =>
      new Uint8Array(name === "101" ? 16_385 : name === "102" ? 16_384 : 1).fill(counts.get(name));
    const documents = {
      ...{ catalog, loss: { async end() {} }, repairs: {}, isDeleted: () => false },
      digestOf: async (name) => digestOfVersion(versionOf(name)),
      visit: async (name, act) =>
        act({ source: { version: () => versionOf(name), summary() {}, missingIn: () => since(name) } }),
      async merge(name, update) {
        situations.reach("a stream", update.length > 16_384);
        situations.reach("a failed copy", fails);
        if (fails) {
          fails = false;
          throw new Error("The disk is full.");
        }
        if (update.at(-1) > (counts.get(name) ?? 0)) set(name, update.at(-1));
      },
    };
    const peers = () => ids.filter((id) => id !== host.id);
    return { counts, set, copier: new Copier(host, documents, peers, false), ...drawsOf(host) };
  };
  const world = new World({ seed: seedOf("copier"), nodes: 2, start });
  await started(world);
  const [source, target] = world.ids.map((id) => world.node(id));
  const change = (name) => source.set(`${name}`, (source.counts.get(`${name}`) ?? 0) + 1);
  const synchronize = () => world.call("n2", ({ copier }) => copier.synchronize());
  for (const name of upTo(101, 100)) change(name);
  await synchronize();
  for (let round = 0; round < 8; round++) {
    // Documents that are announced again without a change fill the first page.
    for (const [name, count] of source.counts) source.set(name, count);
    for (const name of [101, 102, 199, 200]) change(name);
    fails = round === 2;
    let isOver = false;
    world.on("n2", ({ copier }) => copier.synchronize().then(() => (isOver = true)));
    await world.until(() => target.counts.get(round % 2 ? "199" : "200") === round + 2, 10_000);
    situations.reach("during a round", !isOver);
    change(100);
    if (round >= 4) await world.until(() => isOver, 10_000);
    await synchronize();
    deepEqual(target.counts, source.counts);
    await world.until(() => isOver, 10_000);
  }
  t.deepEqual(isShort ? [] : situations.missed, []);
});

test("documents: requests are limited exactly, wait for room, and free their place however they end", async (t) => {
  await inWorld("requests", async ({ host, pause }) => {
    let hasRoom = false;
    const handlers = { fail: () => Promise.reject(new Error("failed")), echo: async ({ body }) => body };
    const later = (ms, run) => host.clock.wake(host.clock.now() + ms, run);
    const queue = new RequestQueue({ later, handlers, bytesMax: 10, hasRoom: () => hasRoom, warn() {} });
    const codes = [];
    const add = (method, length, isWanted = () => true) =>
      queue.add(method, { body: new Uint8Array(length) }, { isWanted, send: ({ code }) => codes.push(code) });
    for (let round = 0; round < 2; round++) {
      let looks = 0;
      hasRoom = false;
      add("fail", 4);
      add("toString", 3);
      add("echo", 2, () => false);
      add("echo", 1, () => looks++ === 0);
      add("echo", 1);
      for (const _ of upTo(997)) add("echo", 0);
      await pause(100);
      t.deepEqual(codes.splice(0), ["limit", "limit"]);
      hasRoom = true;
      await pause(100);
      deepEqual(codes.splice(0), [
        "unavailable",
        "invalid",
        "unavailable",
        "unavailable",
        ...upTo(996).fill(""),
      ]);
    }
  });
});

test("documents: pages get a free place first, and a caller that has given up takes none", async (t) => {
  await inWorld("vacancies", async ({ host, pause }) => {
    const [vacancies, ends] = [new Vacancies(host.clock), []];
    const wait = (name) =>
      vacancies.wait(name.startsWith("page")).then((isFree) => ends.push(`${name} ${isFree}`));
    await wait("page 0");
    const waits = ["job 1", "page 1", "job 2", "page 2"].map(wait);
    await pause(9_999);
    for (const _ of upTo(3)) vacancies.freed();
    vacancies.close();
    await Promise.all(waits);
    t.deepEqual(ends, ["page 0 false", "page 1 true", "page 2 true", "job 1 true", "job 2 false"]);
  });
});

test("documents: a catalog forgets few or many names at once, and ignores unknown ones", (t) => {
  const names = upTo(250, 100).map(String);
  for (const count of [1, 100, 101]) {
    const [catalog, removed] = [new Catalog(names), names.filter((_, i) => i % 2 === 1).slice(0, count)];
    catalog.remove(["0", ...removed, ...removed]);
    t.deepEqual(
      catalog.withPrefix(""),
      names.filter((name) => !removed.includes(name)),
    );
  }
});

test("documents: attachments may fill their limits exactly, and a deleted one can be stored again", async (t) => {
  await inWorld("attachments", async ({ host, pause }) => {
    const limits = { attachmentBytesMax: 20_000, attachmentsBytesMax: 2 * 16_384, idleMs: 10 };
    await using server = await serveDocuments(host, limits);
    const { attachments } = server;
    const put = (name, length) =>
      attachments.put(name, new Uint8Array(length).fill(length)).catch(({ code }) => code);
    const ids = [await put("a", 0), await put("a", 16_384)];
    t.deepEqual(
      [await put("a", 1), await put("a", 16_384), await put("b", 20_001)],
      ["limit", ids[1], "too-large"],
    );
    const large = await put("b", 20_000);
    for (const isStored of [false, true, false]) {
      await (isStored ? put("b", 20_000) : attachments.delete("b", large));
      t.is((await attachments.get("b", large))?.length, isStored ? 20_000 : undefined);
      await pause(200);
    }
    t.deepEqual([await attachments.list("a"), (await attachments.get("a", ids[0])).length], [ids.sort(), 0]);
  });
});

test("documents: a full archive keeps its named versions and every user, or changes nothing", async (t) => {
  const situations = new Situations("refused", "several make room for one");
  await inWorld("archive", ({ pick }) => {
    const archive = new Archive(createDocument(archiveSchema, { replica: "server" }));
    const usersOf = (entries) => new Set(entries.flatMap(({ users }) => users));
    for (const i of upTo(60)) {
      const before = archive.entries();
      const state = new Uint8Array(pick(1, 1, 1, 1, 1_800, 3_000));
      const version = { id: `${99 - i}`, timeMs: i >> 1, users: [`user ${i}`], digest: "", state };
      const isAdded = archive.add(i === 3 ? { ...version, name: "named" } : version, {
        versionsMax: 5,
        bytesMax: 2_800,
      });
      const after = archive.entries();
      situations.reach("refused", !isAdded);
      situations.reach("several make room for one", after.length < before.length);
      deepEqual(isAdded ? after.at(-1).id : after, isAdded ? version.id : before);
      ok(after.length <= 5 && after.reduce((sum, one) => sum + one.state.length + 160, 0) <= 2_800);
      ok(before.every(({ id, name }) => !name || after.some((one) => one.id === id)));
      ok(usersOf(before).isSubsetOf(usersOf(after)));
    }
  });
  t.deepEqual(isShort ? [] : situations.missed, []);
});

test("documents: a page sends two requests at a time, and the next one however an earlier one ends", async (t) => {
  const [sent, ends, stop] = [[], [], new AbortController()];
  const room = {
    status: { isConnected: true },
    losses: 0,
    onStatus: (listener) => Object.assign(room, { listener }),
    route: { link: { send: ({ id }) => sent.push(id) } },
  };
  const requests = upTo(7, 1).map((id) =>
    requestIn(room, "m", new Uint8Array(), {
      mayRepeat: id === 5,
      signal: id === 2 ? stop.signal : undefined,
    })
      .catch((error) => error.code ?? error)
      .then((end) => ends.push(`${id} ${end}`)),
  );
  const connect = (isConnected) => Object.assign(room, { status: { isConnected } }).listener();
  const steps = [
    [() => {}, [1, 2]],
    [() => stop.abort("aborted"), [3]],
    [() => room.onReply({ id: 2, code: "", body: ["late"] }), []],
    [() => room.onReply({ id: 3, code: "limit" }), [4]],
    [() => room.onReply({ id: 1, code: "", body: ["done"] }), [5]],
    // The server has closed the room, but still answers.
    [() => connect(false), []],
    [() => connect(true), []],
    [() => room.onReply({ id: 5, code: "unavailable" }), [5]],
    [() => connect(false), []],
    [() => Object.assign(room, { losses: 1 }).onReply(), []],
    [() => connect(true), [5, 6]],
    [() => Object.assign(room, { isClosed: true }).onReply(), []],
  ];
  for (const [act, ids] of steps) {
    act();
    t.deepEqual(sent.splice(0), ids);
  }
  await Promise.all(requests);
  t.deepEqual(ends.sort(), [
    "1 done",
    "2 aborted",
    "3 limit",
    "4 unavailable",
    "5 closed",
    "6 closed",
    "7 closed",
  ]);
});
