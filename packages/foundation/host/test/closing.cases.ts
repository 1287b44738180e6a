import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { closable, requireHost } from "@coterie/node-kit";
import { DiskError, openJournal } from "@coterie/storage";
import test from "ava";
import { createHost, FolderInUseError, HostOptionError, withHost } from "../src/index.ts";

async function starter(t) {
  const directory = await mkdtemp(join(tmpdir(), "coterie-host-"));
  t.teardown(() => rm(directory, { recursive: true }));
  return (options = {}) => createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory, ...options });
}

test("closing waits for writes in progress, and refuses later changes", async (t) => {
  const host = await (await starter(t))();
  const { disk } = host;
  await using file = await disk.open("file", { create: true });
  let written = 0;
  for (let at = 0; at < 100; at += 2)
    void file.write(at, [Uint8Array.of(1), Uint8Array.of(2)]).then(() => written++);
  await host.close();
  t.is(written, 50);
  for (const change of [
    () => file.write(0, [Uint8Array.of(9)]),
    () => file.truncate(0),
    () => disk.open("other", { create: true }),
    () => disk.createFolder("other"),
    () => disk.rename("file", "other"),
    () => disk.remove("file"),
  ])
    await t.throwsAsync(change, { instanceOf: DiskError, message: /before their host/ });
  t.deepEqual(await file.read(0, 2), Uint8Array.of(1, 2));
});

test("a journal closes after its host, and a late write only warns", async (t) => {
  const start = await starter(t);
  const host = await start();
  const warnings = [];
  host.warn = (text) => warnings.push(text);
  const found = [];
  const options = {
    folder: "log",
    identity: "log",
    segmentBytes: 16_384,
    recordBytesMax: 16,
    replay: ([byte]) => found.push(byte),
  };
  const journal = await openJournal(host.disk, options);
  await journal.append([Uint8Array.of(1)]);
  await host.close();
  for (const byte of [2, 3]) host.fail(await t.throwsAsync(journal.append([Uint8Array.of(byte)])));
  await journal[Symbol.asyncDispose]();
  t.false(host.failed.aborted);
  t.is(warnings.length, 1);
  await using next = await start();
  await using _again = await openJournal(next.disk, options);
  t.deepEqual(found, [1]);
});

test("a held folder stays locked after its host has closed", async (t) => {
  const start = await starter(t);
  const host = await start();
  host.holdFolder()();
  const release = host.holdFolder();
  await host.close();
  await t.throwsAsync(start, { instanceOf: FolderInUseError });
  release();
  await (await start()).close();
});

test("disk must return a disk at once, or nothing", async (t) => {
  const start = await starter(t);
  for (const disk of [async (files) => files, () => Promise.reject(new Error("late")), () => true])
    await t.throwsAsync(start({ disk }), { instanceOf: HostOptionError, message: /^disk must/ });
  await (await start({ disk() {} })).close();
});

test("close of a wrapper runs the wrapper's disposal", async (t) => {
  const steps = [];
  const host = closable({ [Symbol.dispose]: () => steps.push("host") });
  const wrapper = withHost(host, {
    async [Symbol.asyncDispose]() {
      steps.push("wrapper");
      await host.close();
    },
  });
  await withHost(wrapper, {}).close();
  t.deepEqual(steps, ["wrapper", "host"]);
});

test("a part of a host counts as a host, but a promise or options do not", (t) => {
  t.notThrows(() => requireHost("open", { clock: {} }));
  for (const wrong of [Promise.resolve(), { id: "a" }, undefined])
    t.throws(() => requireHost("open", wrong), { message: /^open .*await createHost/ });
});
