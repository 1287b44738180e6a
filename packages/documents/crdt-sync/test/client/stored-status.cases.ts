// When a room reports changes as stored, and what a slow page receives.

import { createText, encodeVersion } from "@coterie/crdt";
import { systemClock } from "@coterie/node-kit";
import test from "ava";
import type { Link } from "../../src/client/link.ts";
import { OpenRoom } from "../../src/client/room.ts";
import type { Content } from "../../src/content.ts";
import { sourceOf } from "../../src/content.ts";
import { Connection } from "../../src/server/connections/connection.ts";
import type { Documents } from "../../src/server/documents/documents.ts";
import { PackedContent, Packer } from "../../src/server/documents/packing.ts";
import { SharedDocument } from "../../src/server/documents/shared-document.ts";
import { clientMessages, serverMessages, type ToServer } from "../../src/wire/messages.ts";

/** A room whose server is played by the test. */
function room(text = createText({ replica: "page" })) {
  const said: ToServer[] = [];
  const link = { isOpen: true, resetBackoff() {}, send: (message: ToServer) => void said.push(message) };
  const opened = new OpenRoom({
    number: 0,
    name: "notes",
    content: text,
    token: () => "",
    copy: undefined,
    link: link as unknown as Link,
    closed() {},
  });
  const server = sourceOf(createText({ replica: "server" }));
  const joined = (): void =>
    opened.receive({
      kind: "joined",
      room: 0,
      mayWrite: true,
      version: server.version(),
      update: new Uint8Array(),
    });
  const numbers = (): number[] =>
    said.flatMap((message) => (message.kind === "update" ? [message.number] : []));
  const stored = (number: number): void => opened.receive({ kind: "stored", room: 0, number });
  return { room: opened, text, joined, numbers, stored };
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

const unpacked = (content: Content): PackedContent =>
  new PackedContent(new Packer(systemClock()), content, { encode: () => undefined, decode: () => content });

test("a late reply to an earlier update does not count for a later one", async (t) => {
  const { room: opened, text, joined, numbers, stored } = room();
  joined();
  text.insert(0, "one");
  await turn();
  // The document was closed and opened again on the same connection, so the page sends what the server lacks.
  joined();
  const [first, second] = numbers();
  stored(first!);
  t.false(opened.status.isStored);
  stored(second!);
  t.true(opened.status.isStored);
});

test("rejected changes do not count as stored, even if a reply arrives later", async (t) => {
  const { room: opened, text, joined, numbers, stored } = room();
  joined();
  text.insert(0, "one");
  await turn();
  opened.receive({ kind: "refused", room: 0, isFinal: true, code: "invalid", reason: "It does not fit." });
  stored(numbers()[0]!);
  t.like(opened.status, { isStored: false, isConnected: false, error: { code: "invalid" } });
});

test("an update that the program has taken itself does not count as stored until the server has it", async (t) => {
  const { room: opened, text, joined, numbers, stored } = room();
  joined();
  t.true(opened.status.isStored);
  text.insert(0, "one");
  text.takeUpdate();
  await turn();
  text.insert(0, "two");
  await turn();
  stored(numbers()[0]!);
  t.false(opened.status.isStored);
  stored(numbers()[1]!);
  t.true(opened.status.isStored);
});

test("changes made after the room was closed do not count as stored", async (t) => {
  const { room: opened, text, joined } = room();
  joined();
  opened[Symbol.dispose]();
  t.true(opened.status.isStored);
  text.insert(0, "late");
  t.false(opened.status.isStored);
});

test("the server replies to a joining page only when the whole document is on disk", async (t) => {
  const nothing = (): void => {};
  const writes: (() => void)[] = [];
  const shared = new SharedDocument("notes", unpacked(createText({ replica: "server" })), {
    store: () => new Promise((resolve) => void writes.push(resolve)),
    changed: nothing,
    presenceChanged: nothing,
    membersChanged: nothing,
  });
  const told: string[] = [];
  const documents = { use: async (_: string, act: (of: SharedDocument) => unknown) => act(shared) };
  const connection = new Connection(
    {
      bufferedBytes: 0,
      close: nothing,
      send: (bytes) => void told.push(serverMessages.decode(bytes).kind),
    },
    {
      later: () => nothing,
      documents: documents as unknown as Documents,
      authorize: async () => ({ mayWrite: true, user: "" }),
      messageBytesMax: 1_000_000,
      outboxBytesMax: 1_000_000,
      presenceBytesMax: 100,
      roomsMax: 1,
      timeoutMs: 60_000,
    },
  );
  const page = createText({ replica: "page" });
  page.insert(0, "written before the connection was lost");
  const update = page.takeUpdate()!;
  const earlier = { replica: "page", user: "", update: nothing, presence: nothing, refuse: nothing };
  const first = shared.write(earlier, update);
  // Another tab of the same browser sends the same update. It is written once, and both wait for that.
  let isSecondStored = false;
  const second = shared.write({ ...earlier, replica: "tab" }, update).then(() => {
    isSecondStored = true;
  });
  const version = encodeVersion(page.version());
  connection.receive(
    clientMessages.encode({ kind: "join", room: 0, document: "notes", replica: "page", token: "", version }),
  );
  await turn();
  t.deepEqual([told, writes.length, isSecondStored], [["present"], 1, false]);
  writes[0]!();
  await Promise.all([first, second]);
  await turn();
  t.deepEqual(told, ["present", "joined"]);
  connection.close();
});

test.serial("changes made offline are sent even if a status listener throws", (t) => {
  const { room: opened, text, joined, numbers } = room();
  const thrown: (() => void)[] = [];
  const { queueMicrotask } = globalThis;
  globalThis.queueMicrotask = (task) => void thrown.push(task);
  t.teardown(() => {
    globalThis.queueMicrotask = queueMicrotask;
  });
  text.insert(0, "offline");
  opened.onStatus(() => {
    throw new Error("from the listener");
  });
  joined();
  t.is(numbers().length, 1);
  t.throws(() => thrown.forEach((task) => void task()), { message: "from the listener" });
});

test("a slow page gets one update for all that it missed", async (t) => {
  const nothing = (): void => {};
  const keeper = {
    store: async () => {},
    changed: nothing,
    presenceChanged: nothing,
    membersChanged: nothing,
  };
  const [written, page] = [createText({ replica: "server" }), createText({ replica: "page" })];
  const shared = new SharedDocument("notes", unpacked(written), keeper);
  const documents = { use: async (_: string, act: (of: SharedDocument) => unknown) => act(shared) };
  const due: (() => void)[] = [];
  let updates = 0;
  const socket = {
    bufferedBytes: 0,
    close: nothing,
    send(bytes: Uint8Array) {
      const message = serverMessages.decode(bytes);
      if (message.kind !== "update") return;
      page.apply(message.update);
      updates++;
    },
  };
  const connection = new Connection(socket, {
    later: (ms, run) => {
      if (ms < 1_000) due.push(run);
      return nothing;
    },
    documents: documents as unknown as Documents,
    authorize: async () => ({ mayWrite: true, user: "" }),
    messageBytesMax: 1_000_000,
    outboxBytesMax: 1_000,
    presenceBytesMax: 100,
    roomsMax: 1,
    timeoutMs: 60_000,
  });
  const version = encodeVersion(page.version());
  const join = { kind: "join", room: 0, document: "notes", replica: "page", token: "", version } as const;
  connection.receive(clientMessages.encode(join));
  await new Promise(setImmediate);
  socket.bufferedBytes = 1_000_000;
  for (let n = 0; n < 100; n++) written.insert(0, `${n} `);
  t.is(updates, 1);
  socket.bufferedBytes = 0;
  for (const run of due.splice(0)) run();
  t.is(updates, 2);
  t.is(page.toString(), written.toString());
  connection.close();
});
