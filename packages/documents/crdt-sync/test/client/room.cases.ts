// A room whose server is played by the test, with replies that are late, out of order or unusable.
import { getEventListeners } from "node:events";
import { createDocument, createText, encodeDocumentVersion, schema } from "@coterie/crdt";
import test from "ava";
import { attachmentsOf } from "../../src/attachments/client.ts";
import { requestIn } from "../../src/client/requests.ts";
import { OpenRoom } from "../../src/client/room.ts";
import { sourceOf } from "../../src/content.ts";
import { RefusedError } from "../../src/errors.ts";
import { historyOf } from "../../src/history/index.ts";
import { clientMessages } from "../../src/wire/messages.ts";
import { Pages } from "../support/pages.ts";

function scripted(world, { content = createText({ replica: "page" }), token = () => "" } = {}) {
  const sent = [];
  const send = (message) => sent.push(clientMessages.decode(clientMessages.encode(message)));
  const link = { isOpen: true, send, resetBackoff() {}, wake() {} };
  const room = new OpenRoom({ number: 0, name: "notes", content, token, link, closed() {} });
  const hear = (kind, fields) => room.receive({ kind, room: 0, ...fields });
  const version = sourceOf(content).version();
  /** Resolves with the kinds of the messages that the room has sent by then. */
  const said = (ms = 0) =>
    world.runFor(ms).then(() =>
      sent
        .splice(0)
        .map(({ kind }) => kind)
        .join(),
    );
  const joined = (fields) => hear("joined", { mayWrite: true, version, update: new Uint8Array(), ...fields });
  const refuse = (code, reason = "") => hear("refused", { isFinal: false, code, reason });
  room.join();
  return { room, content, link, sent, hear, said, joined, refuse };
}

async function connected(world, options) {
  const page = scripted(world, options);
  await page.said();
  page.joined();
  return page;
}

function updates(letters) {
  const text = createText({ replica: "other" });
  return [...letters].map((letter) => text.insert(text.length, letter) ?? text.takeUpdate());
}

test.serial(
  "a room joins again for a missing update, unless it has arrived or may still be arriving",
  async (t) => {
    using world = new Pages();
    const { room, link, hear, said, joined } = await connected(world);
    const [a, b, c, d] = updates("abcd");
    for (const update of [b, a]) hear("update", { update });
    t.is(await said(5_000), "");
    link.isReceiving = true;
    hear("update", { update: d });
    t.is(await said(5_000), "");
    link.isReceiving = false;
    t.deepEqual([await said(5_000), room.status.isConnected], ["leave,join", true]);
    room.content.insert(0, "x");
    t.deepEqual([await said(), room.status.isStored], ["", false], "the page's rights are unknown");
    joined({ update: c });
    t.deepEqual([await said(5_000), room.content.length], ["update", 5]);
  },
);

test.serial("a room asks once more at once if it cannot apply the reply to its join", async (t) => {
  using world = new Pages();
  const { room, said, joined } = scripted(world);
  const [, update] = updates("ab");
  await said();
  joined({ update });
  t.deepEqual([await said(), room.status.isConnected], ["leave,join", false]);
  joined({ update });
  t.deepEqual([await said(), room.status.isConnected], ["", true]);
});

test.serial("a refused room ignores the overtaken reply, and waits longer after each refusal", async (t) => {
  using world = new Pages();
  const { room, said, joined, refuse } = await connected(world);
  Math.random = () => 0.5;
  for (const waits of [[0, 2_000, 4_000, 6_000, 8_000, 10_000, 10_000], [0]]) {
    for (const ms of waits) {
      refuse("rights-changed");
      joined();
      t.false(room.status.isConnected);
      if (ms > 0) t.is(await said(ms - 1), "");
      t.is(await said(1), "leave,join");
    }
    joined();
  }
  refuse("unavailable");
  t.deepEqual([await said(1_999), room.status.problem.code], ["", "unavailable"]);
  room.disconnected();
  t.deepEqual([await said(60_000), room.status.problem], ["", undefined]);
});

test.serial("a token that arrives or fails after its join was given up has no effect", async (t) => {
  using world = new Pages();
  const tokens = [];
  const token = () => new Promise((resolve, reject) => tokens.push({ resolve, reject }));
  const { room, sent, said, joined } = scripted(world, { token });
  for (let round = 0; round < 2; round++) {
    room.disconnected();
    room.join();
  }
  tokens[0].resolve("old");
  tokens[2].resolve("new");
  await world.runFor(1);
  t.like(sent, [{ token: "new" }]);
  joined();
  tokens[1].reject(new Error("late"));
  t.deepEqual([await said(60_000), room.status.isConnected, tokens.length], ["join", true, 3]);
});

test.serial("a room that cannot go on leaves with an error, and ignores later messages", async (t) => {
  using world = new Pages();
  const [update] = updates("a");
  const damaged = await connected(world);
  for (const one of [update.with(5, 255), update]) damaged.hear("update", { update: one });
  t.like(damaged.room.status, { isConnected: false, error: { code: "CRDT_CORRUPT_BYTES" } });
  t.deepEqual([await damaged.said(60_000), damaged.content.length], ["leave", 0]);

  for (const mayWrite of [true, false]) {
    const { room, content, said, joined } = scripted(world, {
      // A drawn id, whose operations may have reached the server through another client.
      content: createDocument(schema.text(), { replica: "a" }),
    });
    content.root.insert(0, "words");
    const version = encodeDocumentVersion(content.version());
    content.root.insert(0, "more ");
    await said();
    content.forgetForAll();
    joined({ mayWrite, version });
    t.deepEqual(
      [room.status.isStored, room.status.error?.name],
      [false, mayWrite ? "HistoryForgottenError" : undefined],
    );
  }

  const { room, link } = await connected(world);
  link.problem = new RefusedError("origin", "This site is not allowed.");
  room.updateStatus();
  t.deepEqual([room.status.error, room.status.problem], [link.problem, undefined]);
});

test.serial("a room sends its last change before it leaves, also if a listener closes it", async (t) => {
  using world = new Pages();
  const { room, content, said } = await connected(world);
  content.insert(0, "last");
  for (let i = 0; i < 2; i++) room[Symbol.dispose]();
  content.insert(0, "late");
  room.retry();
  t.is(await said(), "update,leave");
  const other = scripted(world);
  await other.said();
  other.content.onChange(() => other.room[Symbol.dispose]());
  other.joined({ update: updates("a")[0] });
  t.deepEqual([await other.said(), other.room.status.isConnected, world.left.timers], ["leave", false, 0]);
});

test.serial(
  "requests end by their time limit or with the room's error, and leave nothing behind",
  async (t) => {
    using world = new Pages();
    const { room, sent, hear } = await connected(world);
    const [{ signal }, ends] = [new AbortController(), []];
    for (const timeoutMs of [100, undefined, Number.POSITIVE_INFINITY])
      requestIn(room, "any", new Uint8Array(), { signal, timeoutMs }).catch(({ code }) => ends.push(code));
    await world.runFor(101);
    t.deepEqual([ends, sent.length], [["timeout"], 3]);
    await world.runFor(60_000);
    hear("refused", { isFinal: true, code: "forbidden", reason: "" });
    await world.runFor(1);
    t.deepEqual(
      [ends, getEventListeners(signal, "abort"), world.left.timers],
      [["timeout", "timeout", "forbidden"], [], 0],
    );
    await t.throwsAsync(
      requestIn(room, "any", new Uint8Array(), { signal: AbortSignal.abort(new Error("no")) }),
      { message: "no" },
    );
  },
);

test.serial(
  "only calls that change nothing twice are sent again, with the bytes that they had at first",
  async (t) => {
    using world = new Pages();
    const bytes = Buffer.of(1, 2);
    const { buffer } = Uint8Array.from(bytes);
    for (const [call, isRepeated, body] of [
      [(room) => historyOf(room).list(), true],
      [(room) => historyOf(room).read("id"), true],
      [(room) => historyOf(room).save("name"), false],
      [(room) => historyOf(room).restore("id"), false],
      [(room) => historyOf(room).remove("id"), false],
      [(room) => attachmentsOf(room).get("id"), true],
      [(room) => attachmentsOf(room).put(bytes).finally(bytes.fill(0)), true, [1, 2]],
      [(room) => attachmentsOf(room).put(buffer).finally(new Uint8Array(buffer).fill(0)), true, [1, 2]],
    ]) {
      const { room, sent, said, joined } = await connected(world);
      call(room).catch(() => {});
      t.is(await said(), "request");
      room.disconnected();
      joined();
      if (body) t.deepEqual([...sent[0].body], body);
      t.is(await said(), isRepeated ? "request" : "", String(call));
      await t.throwsAsync(attachmentsOf(room).put("text"), { code: "CRDT_INVALID_ARGUMENT" });
    }
  },
);

test.serial(
  "a room whose changes cannot be stored says so, and sends them less and less often",
  async (t) => {
    using world = new Pages();
    const { room, content, hear, said, joined, refuse } = await connected(world);
    Math.random = () => 0.5;
    content.insert(0, "x");
    await said();
    for (const ms of [0, 2_000, 4_000]) {
      refuse("not-stored");
      if (ms > 0) t.is(await said(ms - 1), "");
      t.is(await said(1), "leave,join");
      joined();
      t.deepEqual([await said(), room.status.problem?.code], ["update", "unavailable"]);
    }
    content.insert(0, "y");
    await said();
    hear("stored", { number: 4 });
    t.like(room.status, { isStored: false, problem: undefined });
    refuse("not-stored");
    t.is(await said(1), "leave,join");
  },
);
