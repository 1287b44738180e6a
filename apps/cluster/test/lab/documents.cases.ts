import { createDocument, documentSource } from "@coterie/crdt";
import type { Host } from "@coterie/host";
import { until } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { createBareServer } from "../../src/http/bare.ts";
import { type Documents, openDocuments } from "../../src/lab/documents/documents.ts";
import { documentRoutes } from "../../src/lab/documents/routes.ts";
import { encodeExchanged, texts } from "../../src/lab/page/documents/shared-texts.ts";
import { hosts } from "../support/hosts.ts";

const group = { status: () => ({ voters: ["a", "b"], learners: [] }) };
const soon = (): AbortSignal => AbortSignal.timeout(10_000);

/** A page that edits the text through any node. */
function writer(replica: string) {
  const document = createDocument(texts, { replica });
  const source = documentSource(document);
  return {
    text: document.root.at("notes"),
    /** Synchronises with a node. `isPatient`: only waits for changes of others. */
    async through(documents: Documents, isPatient = false): Promise<void> {
      const over = isPatient ? soon() : AbortSignal.abort();
      const version = source.version();
      const given = isPatient
        ? undefined
        : document.updateSince(createDocument(texts, { replica: "new" }).version());
      const { update } = await documents.exchange({ version, update: given }, over);
      if (update !== undefined) source.apply(update);
    },
  };
}

async function open(t: ExecutionContext, host: Host): Promise<Documents> {
  const documents = await openDocuments(host, group);
  t.teardown(() => documents[Symbol.asyncDispose]());
  return documents;
}

test("edits through two nodes are merged, and survive a restart", async (t) => {
  const [a, b] = await hosts(t, ["a", "b"]);
  const [atA, atB] = [await open(t, a!), await open(t, b!)];
  const [ann, bob] = [writer("ann"), writer("bob")];
  ann.text.insert(0, "Hello");
  await ann.through(atA);
  await bob.through(atB, true);
  t.is(bob.text.toString(), "Hello");
  bob.text.insert(5, ", Ann");
  ann.text.insert(0, "> ");
  await until(async () => {
    await Promise.all([ann.through(atA), bob.through(atB)]);
    return ann.text.toString() === bob.text.toString();
  });
  t.is(ann.text.toString(), "> Hello, Ann");

  await atA[Symbol.asyncDispose]();
  const reader = writer("cid");
  await reader.through(await open(t, a!));
  t.is(reader.text.toString(), "> Hello, Ann");
});

test("invalid changes of the documents are rejected", async (t) => {
  const [a] = await hosts(t, ["a"]);
  const server = createBareServer();
  documentRoutes(server, await open(t, a!));
  const version = documentSource(createDocument(texts, { replica: "x" })).version();
  const put = async (payload: Uint8Array, query = "") => {
    const answer = await server.inject({
      method: "PUT",
      url: `/documents${query}`,
      payload: Buffer.from(payload),
    });
    return [answer.statusCode, answer.statusCode === 200 ? undefined : answer.json().error.code];
  };
  t.deepEqual(await put(encodeExchanged({ version, update: undefined })), [200, undefined]);
  t.deepEqual(await put(encodeExchanged({ version, update: Uint8Array.of(1, 2, 3) })), [
    400,
    "MALFORMED_UPDATE",
  ]);
  t.deepEqual(await put(Uint8Array.of(9)), [400, "MALFORMED_UPDATE"]);
  t.deepEqual(await put(Uint8Array.of(255, 0, 0, 0, 1)), [400, "MALFORMED_UPDATE"]);
  t.deepEqual(await put(encodeExchanged({ version, update: undefined }), "?waitMs=1e9"), [
    400,
    "MALFORMED_WAIT",
  ]);
});
