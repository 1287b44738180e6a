import { systemClock } from "@coterie/node-kit";
import { memoryDisk } from "@coterie/storage";
import test from "ava";
import { DocumentStore } from "../../../src/server/storage/document-store.ts";
import { JournalBound } from "../../../src/server/storage/journal-bound.ts";

test("slow saves hold back writers, and a document that cannot be saved does not keep the journal", async (t) => {
  const host = { disk: memoryDisk(), clock: systemClock(), epoch: 1, fail: t.fail, warn: t.fail };
  await using store = await DocumentStore.open(host);
  const slow = Promise.withResolvers<void>();
  const save = (name) => slow.promise.then(() => name === "busy" && store.save(name, new Uint8Array(1), ""));
  const bound = new JournalBound({ host, store, save, isClosed: () => false }, 40_000);
  await store.append("stuck", Uint8Array.of(7));
  const waiting = [];
  await t.throwsAsync(
    async () => {
      for (let i = 0; i < 20; i++) {
        bound.admit(10_000);
        await store.append("busy", new Uint8Array(10_000));
        waiting.push(bound.written());
      }
    },
    { message: /faster than the disk/ },
  );
  const end = store.journalEnd;
  slow.resolve();
  await Promise.all(waiting);
  t.true(store.unsaved.oldest.position >= end);
  t.deepEqual(store.unsaved.updates("stuck"), [Uint8Array.of(7)]);
  t.notThrows(() => bound.admit(10_000));
});
