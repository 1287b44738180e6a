// What a server gives to clients that the program has not named, and to readers.
import { createDocument, createText, schema } from "@coterie/crdt";
import { World } from "@coterie/simulation";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { WebSocket } from "ws";
import { connectDocuments } from "../../../src/client.ts";
import { historyOf } from "../../../src/history/index.ts";
import { serveDocuments } from "../../../src/index.ts";
import { clientMessages, serverMessages } from "../../../src/wire/messages.ts";
import { join } from "../../support/page-steps.ts";
import { serve } from "../../support/served.ts";

async function open(t, url, token, content) {
  const client = connectDocuments(url, { token });
  t.teardown(() => client[Symbol.dispose]());
  // Everything that the server sends, as text.
  const received = [];
  const apply = content.apply.bind(content);
  content.apply = (update) => received.push(Buffer.from(update).toString("latin1")) && apply(update);
  const room = client.open("offer", content);
  await room.loaded;
  return { room, content, received, close: () => client[Symbol.dispose]() };
}

test("without authorize, only local clients without a proxy may open or upload", async (t) => {
  const { url, host } = await serve(t, temporaryFolder(t), { origins: ["*"] });
  const warnings = [];
  Object.assign(host, { warn: (text) => warnings.push(text) });
  const upload = { kind: "upload", room: 1, document: "d", token: "", updates: new Uint8Array() };
  for (const [headers, isLocal] of [
    [{}, true],
    [{ Origin: "http://localhost:5173" }, true],
    [{ Origin: "https://example.org" }, false],
    [{ Host: "example.org" }, false],
    [{ "X-Forwarded-For": "203.0.113.5" }, false],
  ])
    for (const message of [join(1), upload]) {
      const socket = new WebSocket(url, ["coterie.2", "coterie.wire.1"], { headers });
      const heard = [];
      socket.on("open", () => socket.send(clientMessages.encode(message)));
      socket.on("message", (data) => heard.push(serverMessages.decode(data)));
      await until(() => heard.length > 1);
      socket.terminate();
      t.like(heard[1], isLocal ? { kind: "present" } : { code: "forbidden" }, JSON.stringify(headers));
    }
  t.regex(warnings.join("\n"), /^[^\n]*Pass authorize[^\n]*$/);
  await t.throwsAsync(serveDocuments(host, { keepAll: false }), { message: /Remove keepAll/ });
});

test("use resolves only once its change survives a power cut", async (t) => {
  const world = new World({ seed: 1, nodes: 1, start: (host) => serveDocuments(host, { keepAll: true }) });
  for (const words of ["a", "ab", "abc"]) {
    await world.call("n1", (documents) => documents.use("d", (text) => text.update(words)));
    world.crash("n1");
    world.start("n1");
    t.is(await world.call("n1", (documents) => documents.use("d", String)), words);
  }
});

const grants = {
  writer: "write",
  reader: "read",
  auditor: { rights: "read", history: true },
  typist: { rights: "write", history: false },
};
const authorize = ({ token }) => grants[token];

for (const content of ["text", schema.text()]) {
  const create = (replica) =>
    content === "text"
      ? createText({ replica, history: true })
      : createDocument(content, { replica, history: true });
  const textOf = (one) => one.root ?? one;

  test(`only clients with that right get deleted text: ${content === "text" ? "text" : "document"}`, async (t) => {
    const { url, documents } = await serve(t, temporaryFolder(t), { content, history: true, authorize });
    const update = (words) => documents.use("offer", (one) => textOf(one).update(words));
    await update("We ask 1,200.");
    const earlier = await open(t, url, "reader", create("earlier"));
    earlier.close();
    await update("We ask 1,200. SECRET");
    const { id } = await documents.history("offer").save("Draft");
    await update("We ask 1,200.");
    const denied = [
      await open(t, url, "reader", create("new")),
      await open(t, url, "reader", earlier.content),
      await open(t, url, "typist", create("typist")),
    ];
    const [writer, auditor] = [
      await open(t, url, "writer", create("w")),
      await open(t, url, "auditor", create("a")),
    ];
    for (const { room } of [writer, auditor]) t.regex(await historyOf(room).read(id), /SECRET/);
    t.regex(auditor.received.join(), /SECRET/);
    writer.close();
    for (const words of ["We ask 1,200. SECRET", "We ask 1,300."]) textOf(writer.content).update(words);
    await open(t, url, "writer", writer.content);
    textOf(writer.content).insert(0, "!");
    for (const { room, content, received } of denied) {
      await until(() => `${textOf(content)}` === "!We ask 1,300.");
      t.notRegex(received.join(), /SECRET/);
      for (const call of ["list", "read", "authors"]) {
        const history = historyOf(room);
        await t.throwsAsync(call === "read" ? history.read(id) : history[call](), { code: "forbidden" });
      }
    }
  });
}

test("reauthorize withdraws the right to the history", async (t) => {
  let history = true;
  const options = { history: true, authorize: () => ({ rights: "read", history }) };
  const { url, documents } = await serve(t, temporaryFolder(t), options);
  const { room } = await open(t, url, "", createText({ replica: "reader" }));
  await historyOf(room).list();
  history = false;
  await documents.reauthorize();
  await t.throwsAsync(historyOf(room).list(), { code: "forbidden" });
});

test("a returning reader gets the document, but not the archive of forgetAfter", async (t) => {
  const content = schema.text();
  const { url, documents } = await serve(t, temporaryFolder(t), {
    content,
    authorize,
    forgetAfter: 1,
    idleMs: 1,
  });
  const update = async (words) => {
    await documents.use("offer", ({ root }) => root.update(words));
    await until(() => documents.metrics().documents === 0);
  };
  await update("one");
  const first = await open(t, url, "reader", createDocument(content, { replica: "reader" }));
  first.close();
  for (const words of ["one SECRET", "one two"]) await update(words);
  const again = await open(t, url, "reader", first.content);
  t.is(again.content.value(), "one two");
  t.notRegex(again.received.join(), /SECRET/);
});
