// Random calls of the parts that keep or carry updates: the server's store, a page's local copy, and the wire.
import assert from "node:assert/strict";
import { mock } from "node:test";
import { createText } from "@coterie/crdt";
import { seededRandom } from "@coterie/node-kit";
import { CrashDisk } from "@coterie/storage/test/crash-disk";
import { idle, slowDisk, turns } from "@coterie/storage/test/slow-disk";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { LocalCopy } from "../src/client/local-copy.ts";
import { LocalSync } from "../src/client/local-sync.ts";
import { UnstoredUpdates } from "../src/client/unstored.ts";
import { DocumentStore } from "../src/server/storage/document-store.ts";
import { Inbox, Outbox, PART_BYTES } from "../src/wire/outbox.ts";

/** Runs `count` cases. Each gets a function that draws an integer below a bound, and one that runs drawn steps. */
async function cases(count, run) {
  for (let number = 0; number < count; number++) {
    const random = seededRandom(`${process.env.FC_SEED ?? 1}/${number}`);
    const below = (bound) => Math.floor(random.float() * bound);
    const play = async (length, actions, check = () => {}) => {
      // Each case has its own weights, and leaves out some actions, but never the first.
      const weighted = Object.values(actions).flatMap((action, i) =>
        new Array(i === 0 ? 3 : [0, 1, 1, 3][below(4)]).fill(action),
      );
      for (let step = 0; step < length; step++) {
        await weighted[below(weighted.length)]();
        check();
      }
    };
    await run(below, play).catch((cause) => {
      throw new Error(`case ${number}: ${cause.message}`, { cause });
    });
  }
}

test("a store has every acknowledged update, under any mix of appends, saves, reads and crashes [slow]", async (t) => {
  const situations = new Situations(
    "an append during a save",
    "a read during a save",
    "a crash during a save",
    "a start after a trim",
    "a kept place",
  );
  await cases(20, async (below, play) => {
    let disk = new CrashDisk(below);
    const open = () => DocumentStore.open({ disk: slowDisk(disk, below), fail() {} }, false, 8_192);
    let store = await open();
    let [serial, calls] = [0, []];
    const documents = ["a", "B", "ä/.."].map((name) => ({ name, sent: [], acknowledged: [], history: [] }));
    const pick = () => documents[below(2) * below(3)];
    const begin = (call) => {
      const used = disk;
      calls.push(call.catch((error) => assert.ok(used.crashed && error.code !== "ERR_ASSERTION", error)));
    };
    /** Each update is its number and some padding, and a whole document is a list of numbers. */
    const read = async ({ name, acknowledged }) => {
      const wanted = [...acknowledged];
      const { whole = Buffer.from("[]"), updates } = await store.read(name);
      const found = new Set([whole, ...updates].flatMap((bytes) => JSON.parse(Buffer.from(bytes))));
      assert.deepEqual(
        wanted.filter((number) => !found.has(number)),
        [],
      );
      assert.ok([...found].every((number) => number.startsWith(name)));
      return [...found];
    };
    const restart = async () => {
      situations.reach(
        "a crash during a save",
        documents.some(({ isSaving }) => isSaving),
      );
      disk.crashed = true;
      await Promise.all(calls.splice(0));
      await idle();
      disk = disk.restart({ power: below(2) === 0 });
      store = await open();
      situations.reach("a start after a trim", !disk.names.has("crdt-sync/journal/0000000000000000.journal"));
      for (const document of documents) {
        const { name, acknowledged, history, isReportDue } = document;
        document.sent = await read(document);
        if (acknowledged.length > 0) assert.ok(store.catalog.page({ limit: 9 }).names.includes(name));
        if (isReportDue) assert.ok(store.unsaved.has(name), "the document no longer counts as changed");
        situations.reach("a kept place", isReportDue === "saved");
        assert.deepEqual(
          (await store.history(name)).map(([first]) => first),
          history,
        );
      }
    };
    await play(60, {
      append() {
        for (let count = 1 + below(3); count > 0; count--) {
          const document = pick();
          const number = `${document.name}${++serial}`;
          document.sent.push(number);
          situations.reach("an append during a save", document.isSaving === true);
          const appended = store.append(document.name, Buffer.from(`"${number}"`.padEnd(below(1_500))));
          begin(appended.then(() => document.acknowledged.push(number)));
        }
      },
      save() {
        const document = pick();
        if (document.isSaving) return;
        const keepsPlace = below(4) === 0 && store.unsaved.has(document.name);
        Object.assign(document, { isSaving: true, isReportDue: keepsPlace });
        const bytes = Buffer.from(JSON.stringify(document.sent));
        const digest = `${++serial}`;
        const saved = store.save(document.name, bytes, digest, keepsPlace).then(async () => {
          document.isReportDue &&= "saved";
          assert.deepEqual(await store.summary(document.name), { bytes: bytes.length, digest });
        });
        begin(saved.finally(() => Object.assign(document, { isSaving: false })));
      },
      read() {
        const document = pick();
        situations.reach("a read during a save", document.isSaving === true);
        begin(read(document));
      },
      pause: () => turns(below(300)),
      settle: () => Promise.all(calls.splice(0)),
      async seldom() {
        if (below(3) > 0) return below(2) === 0 && restart();
        const { name, history } = pick();
        history.push(history.length + 9);
        await store.saveHistory(name, history.at(-1), Uint8Array.of(history.at(-1)));
      },
    });
    await restart();
    for (const { name } of documents) await store.save(name, Buffer.from("[]"), "");
    assert.ok(store.journalBytes <= 8_192 && store.unsaved.names.length === 0, "saved updates are kept");
  });
  t.deepEqual(situations.missed, []);
});

test.serial(
  "a tab that says that its copy is complete can be restored from the browser's store [slow]",
  async (t) => {
    const situations = new Situations(
      "a failed write",
      "complete after a failure",
      "a deleted database",
      "an update during a whole write",
      "combined updates",
    );
    mock.timers.enable({ apis: ["setTimeout"] });
    t.teardown(() => mock.reset());
    await cases(25, async (below, play) => {
      // As in IndexedDB, transactions end in order, and a new database counts its keys from 1 again.
      let database = { entries: new Map(), lastKey: 0 };
      const waiting = [];
      const transact = (work) => new Promise((resolve, reject) => waiting.push({ work, resolve, reject }));
      const store = {
        load: () => transact(() => [...database.entries.values()]),
        write(_, update, { instead, user }) {
          const [former, replaced] = [database, [...instead]];
          return transact(() => {
            if (former === database) for (const key of replaced) database.entries.delete(key);
            situations.reach("combined updates", replaced.length >= 200);
            const key = ++database.lastKey;
            database.entries.set(key, { key, update, user, server: "s" });
            return key;
          });
        },
      };
      const finish = async (count, fails = false) => {
        for (let left = count; left > 0 && waiting.length > 0; left--) {
          const { work, resolve, reject } = waiting.shift();
          if (fails) reject(new Error("the disk is full"));
          else resolve(work());
          await turns(12);
        }
      };
      let opened = 0;
      const openTab = () => {
        const content = createText({ replica: `tab ${++opened}` });
        const apply = (update) => {
          const { applied, held } = content.apply(update);
          return applied > 0 ? "changed" : held > 0 ? "pending" : "known";
        };
        const copy = new LocalCopy(store, "d");
        const hooks = { loaded() {}, changed() {}, isConnected: () => false, mayShow: () => true };
        return { content, local: new LocalSync({ content, copy, link: {}, apply, ...hooks }) };
      };
      const tabs = [openTab(), openTab()];
      const type = async ({ content, local }) => {
        const before = new Map(content.version());
        content.insert(0, "x");
        situations.reach(
          "an update during a whole write",
          local.writer.problem !== undefined && waiting.length > 0,
        );
        local.addOwn(content.updateSince(before));
        await turns(4);
      };
      const check = () => {
        const kept = tabs.filter(({ local }) => local.isKept);
        if (kept.length === 0) return;
        const restored = createText({ replica: "reader" });
        for (const { update } of database.entries.values()) restored.apply(update);
        for (const tab of kept) {
          for (const [replica, count] of tab.content.version())
            assert.ok(restored.version().get(replica) >= count, `the changes of ${replica} are not stored`);
          situations.reach("complete after a failure", tab.hasFailed === true);
        }
      };
      const actions = {
        type: () => type(tabs[below(2)]),
        finish: () => finish(1 + below(6)),
        async fail() {
          await finish(1, true);
          for (const tab of tabs) tab.hasFailed ||= tab.local.writer.problem !== undefined;
          situations.reach("a failed write", tabs[0].hasFailed);
        },
        async wait() {
          mock.timers.tick(below(4_000));
          await turns(4);
        },
        async seldom() {
          const choice = below(12);
          if (choice < 3) {
            situations.reach("a deleted database");
            database = { entries: new Map(), lastKey: 0 };
            for (const { local } of tabs) local.storeLost(false);
          } else if (choice < 6) tabs.splice(below(2), 1, openTab())[0].local.close();
          else if (choice === 6) for (let i = 0; i < 205; i++) await type(tabs[0]).then(() => finish(1));
        },
      };
      await play(40, actions, check);
      // Without further edits, every tab catches up.
      for (let round = 0; round < 3; round++) {
        await turns(12);
        await finish(Infinity);
        mock.timers.tick(30_000);
      }
      assert.deepEqual(
        tabs.map(({ local }) => [local.isKept, local.writer.problem]),
        tabs.map(() => [true, undefined]),
      );
      check();
      for (const { local } of tabs) local.close();
    });
    t.deepEqual(situations.missed, []);
  },
);

test("each message arrives whole and once, and no update counts as stored before it has arrived", async (t) => {
  const situations = new Situations("overtaken", "too large", "a full socket", "drained");
  const bytesMax = 3 * PART_BYTES;
  const lengths = [
    4,
    4,
    900,
    PART_BYTES - 32,
    PART_BYTES,
    PART_BYTES + 1,
    2 * PART_BYTES,
    bytesMax,
    bytesMax + 1,
  ];
  await cases(20, async (below, play) => {
    const [wire, timers, onTheWay] = [[], new Set(), new Map()];
    const socket = {
      bufferedBytes: 0,
      send(bytes) {
        wire.push(bytes);
        socket.bufferedBytes += bytes.length;
      },
    };
    const outbox = new Outbox(socket, (_, run) => timers.add(run) && (() => timers.delete(run)));
    const unstored = new UnstoredUpdates();
    let waits = false;
    const arrive = (number) => {
      situations.reach("overtaken", number > Math.min(...onTheWay.keys()));
      assert.ok(onTheWay.delete(number));
      unstored.stored(number);
      assert.equal(unstored.isEmpty, onTheWay.size === 0);
    };
    const inbox = new Inbox(bytesMax, ([number], length) => {
      assert.ok(length > bytesMax && length === onTheWay.get(number).length);
      situations.reach("too large");
      arrive(number);
    });
    const deliver = () => {
      for (const bytes of wire.splice(0, 1 + below(3))) {
        socket.bufferedBytes -= bytes.length;
        const message = inbox.receive(bytes);
        if (message === undefined) continue;
        assert.ok(message.length <= bytesMax && onTheWay.get(message[0]).equals(message));
        arrive(message[0]);
      }
    };
    const poll = () => {
      situations.reach("a full socket", timers.size > 0);
      for (const run of [...timers]) if (timers.delete(run)) run();
    };
    await play(40, {
      send() {
        const message = Buffer.alloc(lengths[below(lengths.length)], `${below(1e6)}.`);
        message[0] = unstored.add(message);
        onTheWay.set(message[0], message);
        outbox.send(message);
      },
      deliver,
      poll,
      whenDrained() {
        waits = true;
        outbox.whenDrained(() => {
          assert.ok(waits && outbox.bytes < 2 * PART_BYTES);
          situations.reach("drained");
          waits = false;
        });
      },
    });
    for (let round = 0; round < 500 && wire.length + timers.size > 0; round++)
      for (const act of [deliver, poll]) act();
    assert.deepEqual(
      [onTheWay.size, outbox.bytes, timers.size, waits, inbox.isReceiving],
      [0, 0, 0, false, false],
    );
  });
  t.deepEqual(situations.missed, []);
});
