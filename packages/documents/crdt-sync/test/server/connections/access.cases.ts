// Rights that change, deleted documents and attachments, as pages see them.
import { readdir, readFile } from "node:fs/promises";
import { createText } from "@coterie/crdt";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { attachmentsOf } from "../../../src/attachments/client.ts";
import { connectDocuments } from "../../../src/client.ts";
import { serve } from "../../support/served.ts";

async function open(t, url, token, name = "plans") {
  const text = createText({ replica: crypto.randomUUID() });
  const client = connectDocuments(url, { token });
  t.teardown(() => client[Symbol.dispose]());
  const room = client.open(name, text);
  await until(() => room.status.isConnected || room.status.error !== undefined);
  return { text, room };
}

test("reauthorize on one server withdraws and changes the rights of pages on another [slow]", async (t) => {
  const rights = { ann: "write", bob: "write", eve: "write" };
  const authorize = ({ token }) => rights[token] && { rights: rights[token], user: token };
  const start = async (id) => serve(t, temporaryFolder(t), { id, peers: ["a", "b"], authorize });
  const [a, b] = [await start("a"), await start("b")];
  a.host.transport.connect("b", b.host.transport.address);
  b.host.transport.connect("a", a.host.transport.address);
  const [ann, bob, eve] = [
    await open(t, b.url, "ann"),
    await open(t, b.url, "bob"),
    await open(t, b.url, "eve"),
  ];
  const annStatuses = [];
  ann.room.onStatus(({ isConnected }) => annStatuses.push(isConnected));
  Object.assign(rights, { bob: "read", eve: undefined });
  await a.documents.reauthorize("plans");
  eve.text.insert(0, "graffiti");
  bob.text.insert(0, "late");
  ann.text.insert(0, "secret");
  await until(() => eve.room.status.error !== undefined && String(bob.text).includes("secret"));
  t.like(eve.room.status, { isStored: false, error: { code: "forbidden" } });
  t.like(bob.room.status, { isStored: false, mayWrite: false });
  t.deepEqual([String(eve.text), String(ann.text)], ["graffiti", "secret"]);
  t.false(annStatuses.includes(false), "a page whose rights are the same stays connected");

  rights.bob = "write";
  await a.documents.reauthorize({ user: "bob" });
  await until(() => String(ann.text).includes("late"));
});

test("a numeric user is accepted, and an invalid grant is rejected", async (t) => {
  const invalid = {
    true: true,
    admin: { rights: "admin" },
    expired: { rights: "write", expiresInMs: 0 },
    unknown: { rights: "write", expiresInMs: Number.NaN },
  };
  const asked = [];
  const authorize = ({ token, document }) =>
    asked.push(document) && (invalid[token] ?? { rights: "write", user: 7 });
  const { url, documents } = await serve(t, temporaryFolder(t), { authorize });
  t.true((await open(t, url, "")).room.status.isConnected);
  for (const token of Object.keys(invalid))
    t.is((await open(t, url, token)).room.status.error.code, "forbidden");
  await open(t, url, "", "other");
  for (const [selection, wanted] of [
    [undefined, ["plans", "other"]],
    ["other", ["other"]],
    [{ user: 7, document: "plans" }, ["plans"]],
    [{ user: "8" }, []],
  ]) {
    asked.length = 0;
    await documents.reauthorize(selection);
    t.deepEqual(asked, wanted);
  }
  await t.throwsAsync(documents.reauthorize({ userId: 7 }), { name: "OptionError" });
});

test("a grant that expires makes the page bring a new token", async (t) => {
  const authorize = ({ token }) => (token === "3" ? undefined : { rights: "write", expiresInMs: 100 });
  const { url } = await serve(t, temporaryFolder(t), { authorize });
  let tokens = 0;
  const { room } = await open(t, url, () => String(++tokens));
  await until(() => room.status.error !== undefined);
  t.deepEqual([tokens, room.status.error.code], [3, "forbidden"]);
});

test("delete closes the pages, rejects later ones, and removes the files", async (t) => {
  const folder = temporaryFolder(t);
  const first = await serve(t, folder);
  const author = await open(t, first.url, "");
  author.text.insert(0, "a secret");
  await until(() => author.room.status.isStored);
  await first.stop();
  const { url, documents } = await serve(t, folder);
  const saved = async () => {
    const entries = await readdir(`${folder}/crdt-sync/documents`, { recursive: true, withFileTypes: true });
    const files = entries.filter((entry) => entry.isFile());
    return (await Promise.all(files.map(({ parentPath, name }) => readFile(`${parentPath}/${name}`)))).join();
  };
  const { room } = await open(t, url, "");
  t.regex(await saved(), /a secret/);
  await documents.delete("plans");
  t.notRegex(await saved(), /a secret/);
  await until(() => room.status.error !== undefined);
  t.is(room.status.error.code, "deleted");
  t.is((await open(t, url, "")).room.status.error.code, "deleted");
});

test("attachments follow the rights of their document, and their limits leave it open [slow]", async (t) => {
  const options = { authorize: ({ token }) => token, attachmentBytesMax: 3e6, attachmentsBytesMax: 4e6 };
  const { url } = await serve(t, temporaryFolder(t), options);
  const [writer, reader, other] = [
    await open(t, url, "write"),
    await open(t, url, "read"),
    await open(t, url, "write", "other"),
  ];
  const picture = new Uint8Array(2_500_000).map((_, i) => i * 7);
  const files = attachmentsOf(writer.room);
  const id = await files.put(new Blob([picture]));
  t.is(await files.put(picture), id);
  t.is(Buffer.compare(await attachmentsOf(reader.room).get(id), picture), 0);
  await t.throwsAsync(attachmentsOf(other.room).get(id), { code: "not-found" });
  await t.throwsAsync(attachmentsOf(reader.room).put(picture), { code: "forbidden" });
  await t.throwsAsync(files.put(new Uint8Array(3e6 + 1)), {
    code: "too-large",
    message: /attachmentBytesMax/,
  });
  await t.throwsAsync(files.put(new Uint8Array(2e6)), { code: "limit", message: /attachmentsBytesMax/ });
  t.like(writer.room.status, { isConnected: true, error: undefined });
  t.is((await open(t, url, "write", ".coterie-internal/x")).room.status.error.code, "invalid");
  writer.room[Symbol.dispose]();
  await t.throwsAsync(files.get(id), { code: "closed" });
});
