// Long commands and large revisions, which are handled in steps, and work that must not depend on other keys.
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { SqliteFile } from "@coterie/service-kit/internal/disk";
import test from "ava";
import * as fc from "fast-check";
import { allKeys, keysWithPrefix, oneKey } from "../../src/core/key-range.ts";
import { Machine } from "../../src/core/machine.ts";
import { stateLimits } from "../../src/core/state.ts";
import { createStore } from "../../src/index.ts";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";
import { onlyGroupOf } from "../../src/node/only-group.ts";
import { pollChanges } from "../../src/remote/change-polls.ts";
import { groupBackend } from "../../src/remote/group-backend.ts";
import { RemotePosition } from "../../src/remote/remote-position.ts";
import { folderFor } from "../support/folder.ts";
import { laggingStores } from "../support/lagging-stores.ts";
import { everythingOf, story } from "../support/stories.ts";

const at = { index: 1, time: 0 };
const txn = (...steps) => ({ type: "transaction", if: [], do: steps, else: [] });
const names = (prefix, count) => Array.from({ length: count }, (_, i) => prefix + `${i}`.padStart(5, "0"));
const puts = (keys, value = "") => txn(...keys.map((key) => ({ type: "put", key, value, lease: 0 })));
const remove = (prefix) => txn({ type: "delete", keys: keysWithPrefix(prefix) });

async function onDisk(t, limits = stateLimits) {
  const machine = new DiskMachine(join(await folderFor(t), "state"), limits, 0);
  await machine.open();
  t.teardown(() => machine.close());
  return machine;
}

test("between two steps of a command, readers see each revision completely or not at all", async (t) => {
  const limits = { ...stateLimits, stepKeys: 1, history: { revisionsMax: 5, bytesMax: 2 ** 20 } };
  const disk = await onDisk(t, limits);
  const [memory, whole] = [new Machine(limits, 0), new Machine(stateLimits, 0)];
  const read = ({ state: { keyspace } }, revision) => [
    keyspace.page(allKeys, 1_000, revision),
    keyspace.countedPage(allKeys, 0, revision).count,
  ];
  let [index, time, halfDone] = [0, 0, 0];
  for (const [command, passed] of (await fc.sample(story, { numRuns: 25 })).flat()) {
    time += passed;
    const position = { index: ++index % 40, time };
    const result = whole.apply(command, position);
    for (const machine of [memory, disk]) {
      while (!machine.prepareApply(command, position)) {
        const { revision, compacted, hasUncommitted } = machine.state.keyspace;
        if (hasUncommitted) halfDone++;
        for (const one of [revision, compacted])
          if (!isDeepStrictEqual(read(machine, one), read(whole, one))) t.fail(`at revision ${one}`);
      }
      t.deepEqual(machine.apply(command, position), result);
    }
  }
  t.true(halfDone > 50, `${halfDone}`);
  t.deepEqual(everythingOf(disk.state), everythingOf(memory.state));
});

test("a snapshot that replaces the state in the middle of a command ends that command", async (t) => {
  const machine = new Machine();
  machine.apply(puts(names("a/", 300)), at);
  const snapshot = [...machine.snapshot()];
  t.false(machine.prepareApply(remove("a/"), at));
  t.deepEqual([...machine.state.keyspace.snapshot().history].length, 1);
  await machine.restore(snapshot);
  t.true(machine.prepareApply(puts(["b"]), at));
  machine.apply(puts(["b"]), at);
  t.is(machine.state.keyspace.size, 301);
});

test("a snapshot with a large revision is written and read with pauses [slow]", async (t) => {
  const [memory, disk] = [new Machine(), await onDisk(t)];
  for (const command of [puts(names("ä/", 2_500), "\xff"), remove("ä/"), puts(["b"])])
    memory.apply(command, at);
  for (const [from, to] of [
    [memory, disk],
    [disk, new Machine()],
  ]) {
    const pauses = [0, 0];
    for (const [i, machine] of [from, to].entries()) machine.pause = async () => void pauses[i]++;
    await to.restore(from.snapshot(), new Map());
    t.true(pauses[0] >= 6 && pauses[1] >= 30, `${pauses}`);
    t.true(isDeepStrictEqual(everythingOf(to.state), everythingOf(memory.state)));
  }
});

test.serial("a listing on disk reads neither deleted keys nor their part of the index", async (t) => {
  const disk = await onDisk(t);
  for (const command of [
    puts([...names("due/", 4_000), "due/z"]),
    remove("due/0"),
    puts(["due/a"]),
    remove("due/a"),
  ])
    disk.apply(command, at);
  await disk.store(new Map());
  await disk.close();
  await disk.open();
  const first = (revision) => disk.state.keyspace.page(keysWithPrefix("due/"), 1, revision).entries[0].key;
  t.deepEqual([5, 4, 3, 2].map(first), ["due/z", "due/a", "due/z", "due/00000"]);
  const { get } = SqliteFile.prototype;
  let reads = 0;
  SqliteFile.prototype.get = function (...query) {
    reads++;
    return get.apply(this, query);
  };
  t.teardown(() => Object.assign(SqliteFile.prototype, { get }));
  t.deepEqual([first(5), reads < 5], ["due/z", true]);
  disk.apply(puts(["due/02000"]), at);
  t.is(first(6), "due/02000");
});

test("a watch that is far behind finds the changes of few keys without reading the history", async (t) => {
  const stored = names("other/", 300).map((key) => puts([key]));
  stored.splice(100, 0, puts(["mine/b", "other", "mine/a"]), puts(names("other/", 99)), remove(""));
  const { store, until } = laggingStores({ stored });
  const { keyspace } = store.base.state;
  keyspace.pieceAfter = () => t.fail();
  const watch = store.watch({ prefix: "mine/" }, { from: 2 });
  const told = [];
  while (told.length < 4) told.push((await until(watch.next())).value);
  t.deepEqual(
    told.map(
      ({ type, key, revision, more, previous }) => `${type} ${key} ${revision} ${more} ${previous?.revision}`,
    ),
    [
      "put mine/b 102 true undefined",
      "put mine/a 102 false undefined",
      "delete mine/a 104 true 102",
      "delete mine/b 104 false 102",
    ],
  );
});

test("a watch that catches up with many revisions lets other work run", async (t) => {
  const { store, until, clock } = laggingStores({ stored: names("a/", 1_500).map((key) => puts([key])) });
  const watch = store.watch({}, { from: 2 });
  let [count, countThen] = [0, 0];
  clock.wake(clock.now(), () => (countThen = count));
  await until(
    (async () => {
      for await (const _ of watch) if (++count === 1_500) break;
    })(),
  );
  t.true(countThen < 1_500, `${countThen}`);
});

for (const isOnDisk of [false, true])
  test(`a large delete ${isOnDisk ? "on disk" : "in memory"} is one revision for readers, watches and clients [slow]`, async (t) => {
    const folder = await folderFor(t);
    await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory: folder });
    const options = { log: createRaft, voters: ["a"], timeoutMs: 60_000 };
    await using store = await createStore(host, {
      ...options,
      ...(isOnDisk && { folder: join(folder, "state") }),
    });
    const keys = names("a/", 3_000);
    for (let i = 0; i < 3_000; i += 1_000)
      await store.txn({ do: keys.slice(i, i + 1_000).map((put) => ({ put, value: "x".repeat(700) })) });
    const { group, feed } = onlyGroupOf(store);
    const [all, last, other] = [{ prefix: "a/" }, keys.at(-1), "b"].map((one) => store.watch(one));
    const waiting = [all.next(), other.next()];
    const deleted = store.delete({ prefix: "a/" });
    const seen = new Set();
    for (let isOver = false; !isOver; await setImmediate()) {
      if (group.state.keyspace.hasUncommitted) {
        waiting[2] ??= last.next();
        seen.add((await store.get(keys[0], { consistency: "stale" }))?.revision);
      }
      isOver = store.revision === 5;
    }
    t.deepEqual([await deleted, [...seen], (await waiting[2]).value.key], [3_000, [2], keys.at(-1)]);
    const told = [(await waiting[0]).value];
    while (told.at(-1).more) told.push((await all.next()).value);
    t.true(
      isDeepStrictEqual(
        told.map(({ key }) => key),
        keys,
      ),
    );
    t.true(told.every(({ revision, previous }) => revision === 5 && previous.value.length === 700));

    // Every other poll goes to a gateway that does not know offsets.
    for (const [range, expected] of [
      [allKeys, keys],
      [oneKey(keys[2_900]), [keys[2_900]]],
      [{ from: keys[10], to: keys[2_400] }, keys.slice(10, 2_400)],
    ]) {
      let polls = 0;
      const call = async (_, cursor, { signal }) => {
        let reply = pollChanges(
          groupBackend(group, feed),
          feed,
          ++polls % 2 ? cursor : { ...cursor, offset: 0 },
          { signal },
        );
        while (reply instanceof Promise) reply = (await reply)();
        return reply.value;
      };
      const position = new RemotePosition(
        { clock: host.clock, hold: () => () => {}, call, saw() {} },
        range,
        4,
      );
      let step = position.next();
      for (; !step; step = position.next()) await feed.nextFor(position, []);
      t.true(
        isDeepStrictEqual(
          step.changes.map(({ key }) => key),
          expected,
        ),
      );
    }
    await store.compact(5);
    await store.put("b", "");
    t.is((await waiting[1]).value.revision, 6);
  });
