// Has a process of its own, because it replaces globals.
import { createDocument, documentSource } from "@coterie/crdt";
import test from "ava";
import { Replica } from "../../src/lab/page/documents/replica.ts";
import { encodeExchanged, texts } from "../../src/lab/page/documents/shared-texts.ts";

test("the editor's error ends when the node is back, before a long poll returns", async (t) => {
  const version = documentSource(createDocument(texts, { replica: "node" })).version();
  const waits = Promise.withResolvers<void>();
  let requests = 0;
  Object.assign(globalThis, {
    document: new EventTarget(),
    // Pauses end at once, and time limits never.
    setTimeout: (act, ms) => void (ms <= 1_000 && setImmediate(act)),
    async fetch(url) {
      if (++requests === 2) throw new Error("The node is down.");
      if (url.endsWith("waitMs=0")) return new Response(encodeExchanged({ version, update: undefined }));
      return new Promise(() => waits.resolve());
    },
  });
  const troubles: string[] = [];
  const replica = new Replica("documents", () => troubles.push(replica.trouble));
  await waits.promise;
  t.deepEqual(troubles, ["", "The node is down.", ""]);
});
