import { createText } from "@coterie/crdt";
import { temporaryFolder } from "@coterie/test-support";
import { findLeaks } from "@coterie/test-support/leaks";
import test from "ava";
import { connectDocuments } from "../../src/client.ts";
import { serve } from "../support/served.ts";

const until = (room, holds) =>
  new Promise((resolve) => room.onStatus((status) => holds(status) && resolve()));

test.serial("pages leave nothing behind [slow]", async (t) => {
  const { url, documents } = await serve(t, temporaryFolder(t), {
    authorize: ({ token, document }) =>
      document === "forbidden" ? undefined : { rights: "write", user: token, expiresInMs: 600_000 },
    onChange() {},
    idleMs: 20,
    debounceMs: 10,
    outboxBytesMax: 1_000,
  });
  const replace = (name, by) =>
    documents.use(name, (text) => {
      text.remove(0, text.length);
      text.insert(0, by);
    });

  async function page({ name, defer }) {
    const client = connectDocuments(url, { token: name });
    defer(() => client[Symbol.dispose]());
    const open = (document, text = createText({ replica: name })) => client.open(document, text);
    // This document stays open, because a resident page has it.
    const shared = open("shared");
    shared.others.set({ name });
    const text = createText({ replica: name });
    // The server remembers the names of documents, so the crowds use the same names again.
    const ownName = `own${name.slice(1) % 10}`;
    const own = open(ownName, text);
    const closed = open(`${name}-closed`);
    const refused = until(open("forbidden"), ({ error }) => error);
    await Promise.all([shared.loaded, own.loaded, closed.loaded, refused]);
    closed[Symbol.dispose]();
    text.insert(0, name);
    await until(own, ({ isStored }) => isStored);
    return { leave: () => client[Symbol.dispose](), flood: () => replace(ownName, "x".repeat(70_000)) };
  }

  using resident = connectDocuments(url);
  await resident.open("shared", createText({ replica: "resident" })).loaded;
  const isSettled = () => documents.metrics().documents === 1;
  t.deepEqual(await findLeaks({ clients: [page], isSettled }), {});
});
