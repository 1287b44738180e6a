import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { createText } from "@coterie/crdt";
import { temporaryFolder, until } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { type ConnectOptions, connectDocuments } from "../../src/client.ts";
import { serveDocuments } from "../../src/index.ts";
import { serve } from "../support/served.ts";

/** Connects a page to a text. */
function page(t: ExecutionContext, url: string, replica: string, options: ConnectOptions = {}) {
  const client = connectDocuments(url, options);
  t.teardown(() => client[Symbol.dispose]());
  const text = createText({ unsafeReplicaId: replica });
  return { client, text, room: client.open("notes", text) };
}

test("changes reach the other pages, and survive a restart of the server", async (t) => {
  const folder = temporaryFolder(t);
  const first = await serve(t, folder);
  const [ann, bob] = [page(t, first.url, "ann"), page(t, first.url, "bob")];
  ann.text.insert(0, "hello");
  await until(() => bob.text.toString() === "hello");
  bob.text.insert(5, " world");
  await until(() => ann.text.toString() === "hello world" && bob.room.status.isStored);
  await first.stop();
  await until(() => !ann.room.status.isConnected);
  ann.text.insert(0, "> ");
  t.false(ann.room.status.isStored);
  const second = await serve(t, folder, { port: first.port });
  await until(() => ann.room.status.isStored && bob.text.toString() === "> hello world");
  const eve = page(t, second.url, "eve");
  await eve.room.loaded;
  t.is(eve.text.toString(), "> hello world");
  t.is(await second.documents.use("notes", (content) => content.toString()), "> hello world");
});

test("a server without room refuses attachments, and gets the changes of a page later", async (t) => {
  let hasRoom = false;
  const { url, documents } = await serve(t, temporaryFolder(t), { hasRoom: () => hasRoom });
  const { room, text } = page(t, url, "ann");
  const stored = () => documents.use("notes", String);
  await until(() => room.status.isConnected);
  text.insert(0, "hello");
  await until(() => !room.status.isConnected);
  await t.throwsAsync(documents.attachments.put("notes", new Uint8Array(1)), { code: "limit" });
  t.is(await stored(), "");
  hasRoom = true;
  await until(() => room.status.isStored);
  t.is(await stored(), "hello");
});

test("a page without the right to write can read, and a page without rights gets an error", async (t) => {
  const { url } = await serve(t, temporaryFolder(t), {
    authorize: ({ token }) =>
      token === "owner" ? { rights: "write", user: "Olga" } : token === "guest" ? "read" : undefined,
  });
  const owner = page(t, url, "o", { token: "owner" });
  const guest = page(t, url, "g", { token: async () => "guest" });
  const rejected = page(t, url, "r");
  owner.text.insert(0, "mine");
  await until(() => guest.text.toString() === "mine");
  t.false(guest.room.status.mayWrite);
  owner.room.others.set({ name: "Olga's phone" });
  await until(() => guest.room.others.states.size === 1);
  t.deepEqual(guest.room.others.states.get("o"), { name: "Olga's phone", user: "Olga" });
  guest.text.insert(0, "not ");
  await until(() => rejected.room.status.error !== undefined);
  t.like(rejected.room.status.error, { code: "forbidden" });
  t.is(owner.text.toString(), "mine");
});

test("a second server on one host is rejected, and the first one keeps working", async (t) => {
  const { url, host, documents } = await serve(t, temporaryFolder(t));
  await t.throwsAsync(serveDocuments(host), { code: "ERR_CHANNEL_IN_USE" });
  const ann = page(t, url, "ann");
  ann.text.insert(0, "hello");
  await until(() => ann.room.status.isStored);
  t.false(host.failed.aborted);
  await t.throwsAsync(serveDocuments(host, { forgetAfter: 10, peers: ["x"] }), { message: /forgetAfter/ });
  await documents[Symbol.asyncDispose]();
  await (await serveDocuments(host))[Symbol.asyncDispose]();
});

test("a long document is sent in parts [slow]", async (t) => {
  const { url } = await serve(t, temporaryFolder(t));
  const ann = page(t, url, "ann");
  ann.text.insert(0, "long ".repeat(400_000));
  await until(() => ann.room.status.isStored);
  const bob = page(t, url, "bob");
  await until(() => bob.text.length === 2_000_000);
  ann.text.insert(0, "!");
  await until(() => bob.text.length === 2_000_001);
  t.is(bob.text.toString(), ann.text.toString());
});

test("two servers share a document and its presences [slow]", async (t) => {
  const peers = ["a", "b"];
  const a = await serve(t, temporaryFolder(t), { id: "a", peers });
  const b = await serve(t, temporaryFolder(t), { id: "b", peers });
  a.host.transport.connect("b", b.host.transport.address);
  b.host.transport.connect("a", a.host.transport.address);
  const [ann, bob] = [page(t, a.url, "ann"), page(t, b.url, "bob")];
  ann.text.insert(0, "from a");
  ann.room.others.set({ name: "Ann" });
  await until(() => bob.text.toString() === "from a" && bob.room.others.states.size === 1);
  bob.text.insert(6, ", and b");
  await until(() => ann.text.toString() === "from a, and b");
  ann.client[Symbol.dispose]();
  await until(() => bob.room.others.states.size === 0);
  t.is(await b.documents.use("notes", (content) => content.toString()), "from a, and b");
});

test("a server that is stopping rejects connections and opens no documents", async (t) => {
  const { documents, port } = await serve(t, temporaryFolder(t));
  const stopped = documents[Symbol.asyncDispose]();
  const headers = { connection: "Upgrade", upgrade: "websocket", "sec-websocket-version": "13" };
  const asked = request({
    port,
    headers: { ...headers, "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==" },
  }).end();
  const [{ statusCode }] = (await once(asked, "response")) as [IncomingMessage];
  t.is(statusCode, 503);
  await t.throwsAsync(
    documents.use("notes", () => {}),
    { code: "SYNC_DOCUMENTS_FULL", message: /shutting down/ },
  );
  await stopped;
});

test("pages of other sites may connect only if origins lists them", async (t) => {
  const { port } = await serve(t, temporaryFolder(t), { origins: ["https://example.org"] });
  const upgrade = { connection: "Upgrade", upgrade: "websocket", "sec-websocket-version": "13" };
  const statusOf = async (origin?: string, host = `localhost:${port}`): Promise<number | undefined> => {
    const headers = { ...upgrade, host, "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==" };
    const asked = request({ port, headers: origin === undefined ? headers : { ...headers, origin } }).end();
    const [{ statusCode }] = (await Promise.race([once(asked, "response"), once(asked, "upgrade")])) as [
      IncomingMessage,
    ];
    asked.destroy();
    return statusCode;
  };
  for (const origin of [undefined, `http://localhost:${port}`, "https://example.org"])
    t.is(await statusOf(origin), 101, origin);
  for (const origin of ["https://example.com", "https://example.org.example.com", "null"])
    t.is(await statusOf(origin), 403, origin);
  t.is(await statusOf(`http://rebound.example:${port}`, `rebound.example:${port}`), 403);
});
