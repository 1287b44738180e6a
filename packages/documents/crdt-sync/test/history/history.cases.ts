// Versions and authors, as pages see them.
import { createDocument, createText, schema } from "@coterie/crdt";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { connectDocuments } from "../../src/client.ts";
import { historyOf } from "../../src/history/index.ts";
import { serve } from "../support/served.ts";

const authorize = ({ token }) => ({
  rights: token === "reader" ? "read" : "write",
  user: token,
  history: true,
});

async function open(t, url, token, content = createText({ replica: crypto.randomUUID() })) {
  const client = connectDocuments(url, { token });
  t.teardown(() => client[Symbol.dispose]());
  const room = client.open("plans", content);
  await until(() => room.status.isConnected);
  return { content, room, history: historyOf(room), leave: () => client[Symbol.dispose]() };
}

const credits = async (history) => (await history.authors())[0].pieces.map(({ text, user }) => [text, user]);

test("pages without a history of their own save, compare and restore versions, also after a restart [slow]", async (t) => {
  const content = schema.map({ body: schema.richText(), due: schema.lwwRegister() });
  const [directory, options] = [temporaryFolder(t), { content, authorize, history: true }];
  const page = (url, user) => open(t, url, user, createDocument(content, { replica: crypto.randomUUID() }));
  const first = await serve(t, directory, options);
  const ann = await page(first.url, "ann");
  ann.content.root.body.insert(0, "We sail on Monday", { bold: true });
  const draft = ann.content.value();
  const saved = await ann.history.save("Draft");
  t.like(saved, { name: "Draft", savedBy: "ann", users: ["ann"] });
  const bob = await page(first.url, "bob");
  bob.content.root.body.update("We sail on Friday");
  bob.content.root.due.set(5);
  await until(() => bob.room.status.isStored);
  await first.stop();

  const { url } = await serve(t, directory, options);
  const { history } = await page(url, "reader");
  t.deepEqual(
    (await history.list()).map(({ name, users }) => [name, users]),
    [
      ["Draft", ["ann"]],
      [undefined, ["bob"]],
    ],
  );
  t.deepEqual(await history.read(saved.id), draft);
  const attributes = { bold: true };
  t.deepEqual(await history.diff(saved.id), [
    {
      kind: "text",
      path: ["body"],
      pieces: [
        { change: "same", text: "We sail on ", attributes },
        { change: "removed", text: "Monday", user: "ann", attributes },
        { change: "added", text: "Friday", user: "bob", attributes },
      ],
    },
    { kind: "changed", path: ["due"], before: undefined, after: 5 },
  ]);
  for (const call of [history.save("Mine"), history.restore(saved.id), history.remove(saved.id)])
    await t.throwsAsync(call, { code: "forbidden" });

  const cat = await page(url, "cat");
  await cat.history.restore(saved.id);
  t.deepEqual(cat.content.value(), draft);
  t.deepEqual(await credits(history), [
    ["We sail on ", "ann"],
    ["Monday", "cat"],
  ]);
  await cat.history.remove(saved.id);
  await t.throwsAsync(history.read(saved.id), { code: "not-found" });
  for (const call of [cat.history.save(""), cat.history.save(5), history.read(5), history.read(new Map())])
    await t.throwsAsync(call, { code: "invalid" });
});

test("words are credited to the user who sent them, whatever replica id they have", async (t) => {
  const { url } = await serve(t, temporaryFolder(t), { authorize, history: true });
  const ann = await open(t, url, "ann", createText({ unsafeReplicaId: "ann's" }));
  ann.content.insert(0, "own ");
  const tab = createText({ replica: "her other tab" });
  tab.apply(ann.content.updateSince(new Map()));
  tab.insert(4, "relayed ");
  await until(() => ann.room.status.isStored);
  ann.leave();
  const relaying = await open(t, url, "ann", tab);
  await until(() => relaying.room.status.isStored);
  const eve = await open(t, url, "eve", createText({ unsafeReplicaId: "ann's" }));
  eve.content.insert(12, "forged");
  t.deepEqual(await credits(eve.history), [
    ["own relayed ", "ann"],
    ["forged", "eve"],
  ]);
});

test("a page reads any earlier state, unless the server kept no history then", async (t) => {
  const directory = temporaryFolder(t);
  const first = await serve(t, directory);
  const ann = await open(t, first.url, "ann");
  ann.content.insert(0, "lost kept");
  const lost = ann.content.version();
  ann.content.remove(0, 5);
  await t.throwsAsync(ann.history.list(), { code: "invalid", message: /history: true/ });
  await first.stop();

  const { url } = await serve(t, directory, { history: true });
  const { content, history } = await open(t, url, "bob");
  content.insert(4, " for a moment");
  const moment = content.version();
  await history.list();
  content.update("gone");
  t.is(await history.read(moment), "kept for a moment");
  t.is(String(await history.load(moment)), "kept for a moment");
  await t.throwsAsync(history.read(lost), { code: "not-found" });
  const [before] = await history.list();
  t.is(await history.read(before.id), "kept", "the state from before history was turned on is a version");
  await history.restore(moment);
  t.is(String(content), "kept for a moment");
});

test("authors survive forgetAfter, and are deleted with their document", async (t) => {
  const content = schema.richText();
  const options = { content, authorize, history: true, forgetAfter: 1, idleMs: 1 };
  const { url, documents } = await serve(t, temporaryFolder(t), options);
  const page = (user) => open(t, url, user, createDocument(content, { replica: user }));
  for (const user of ["ann", "bob"]) {
    const { content, room, leave } = await page(user);
    content.root.insert(0, `${user} was here `, { bold: true });
    await until(() => room.status.isStored);
    leave();
    await until(() => documents.metrics().documents === 0);
  }
  const cat = await page("cat");
  t.is(cat.content.version().epoch, 2);
  t.deepEqual(await credits(cat.history), [
    ["bob was here ", "bob"],
    ["ann was here ", "ann"],
  ]);
  cat.content.root.insert(0, "last words");
  await until(() => cat.room.status.isStored);
  await documents.delete("plans");
  await until(() => documents.metrics().documents === 0);
  t.is((await Array.fromAsync(documents.export())).length, 1, "only the tombstone is left");
});

test("a page with its own history reads the states since the server's history was turned on", async (t) => {
  const [content, directory] = [schema.lwwRegister(), temporaryFolder(t)];
  const set = (value) => (document) => {
    document.root.set(value);
    return document.version();
  };
  const first = await serve(t, directory, { content });
  const before = await open(t, first.url, "bob", createDocument(content, { replica: "bob" }));
  before.content.root.set("before");
  await until(() => before.room.status.isStored);
  await first.stop();
  const { url, documents } = await serve(t, directory, { content, history: true });
  const version = await documents.use("plans", set("yesterday"));
  await documents.use("plans", set("today"));
  const page = await open(t, url, "ann", createDocument(content, { replica: "ann", history: true }));
  t.is(page.content.at(version), "yesterday");
});
