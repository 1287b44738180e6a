// Results that are too large for one answer of a gateway.
import { join } from "node:path";
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { Access, Gateway } from "@coterie/service-kit/internal/gateway";
import { carrierPair, Link } from "@coterie/service-kit/internal/remote";
import test from "ava";
import { createStore } from "../../src/index.ts";
import { remoteStore, storeMethods } from "../../src/remote.ts";
import { folderFor } from "../support/folder.ts";

const names = Array.from({ length: 40 }, (_, i) => `key/${100 + i}`);
const value = "x".repeat(100_000);

for (const where of ["in memory", "on disk"])
  test(`a client gets large pages and revisions of a store ${where} whole, although its connection is cut [slow]`, async (t) => {
    const folder = await folderFor(t);
    await using host = await createHost({
      id: "a",
      listen: "tcp://127.0.0.1:*",
      directory: join(folder, "log"),
    });
    const onDisk = where === "on disk" && { folder: join(folder, "state") };
    await using own = await createStore(host, { log: createRaft, voters: ["a"], ...onDisk });
    using gateway = new Gateway(host, { services: { store: async () => storeMethods(gateway, own) } });
    let large = 0;
    const dial = async () => {
      const [near, far] = carrierPair(host.clock);
      const send = far.send.bind(far);
      far.send = (frame) => (frame.length > 500_000 && ++large % 3 === 0 ? far.close() : send(frame));
      gateway.accept(far, new Access("test", "all"));
      return near;
    };
    // On a local link, each answer is one frame.
    using link = new Link({ clock: host.clock, random: host.random, dial, silenceMs: 60_000, isLocal: true });
    await using store = remoteStore(host, link, { timeoutMs: 120_000 });
    for (let i = 0; i < names.length; i += 8)
      await store.txn({ do: names.slice(i, i + 8).map((put) => ({ put, value })) });

    const { entries, rest } = await store.range({ prefix: "key/" }, { limit: 30 });
    t.deepEqual([entries.map(({ key }) => key), large], [names.slice(0, 30), 4]);
    t.is((await store.range(rest, { limit: 1 })).entries[0].key, names[30]);
    const everything = Array(5).fill({ range: {} });
    for (const steps of [everything, [{ delete: "x" }, ...everything]])
      await t.throwsAsync(store.txn({ do: steps }), { name: "StoreLimitError" });

    const told = [];
    const watch = store.watch({ prefix: "key/" });
    await store.delete({ prefix: "key/" });
    await store.put("key/last", "");
    for await (const { key, more, previous } of watch)
      if (told.push([key, more, previous?.value.length]) > names.length) break;
    const deletions = names.map((key) => [key, key !== names.at(-1), value.length]);
    t.deepEqual(told, [...deletions, ["key/last", false, undefined]]);
    t.is(link.metrics().connections_total, 4);
  });
