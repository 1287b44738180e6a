// Readers stop at every point, and resume on another member from what they were told.

import { calmRaft } from "@coterie/raft/test/calm-raft";
import { World } from "@coterie/simulation";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { Machine } from "../../src/core/machine.ts";
import { stateLimits } from "../../src/core/state.ts";
import { openStore } from "../../src/node/open.ts";
import { run } from "../support/run.ts";

/** So small that a few keys are spread over the groups. */
const limits = { ...stateLimits, givenKeysMax: 100, givenBytesMax: 10_000 };
const ids = ["n1", "n2", "n3"];
const names = ["a/1", "a/2", "a/3", "b/1", "b/2", "c/1", "c/2", "c/3"];
const value = "x".repeat(3_000);

/** Returns a store with a history, and the revision and key of each change. */
async function storeWithHistory(groups) {
  const world = new World({
    seed: groups,
    nodes: ids.length,
    start: (host, voters) =>
      openStore(host, calmRaft, { group: "store", groups, voters }, (group) => new Machine(limits, group)),
  });
  await world.until(() => ids.every((id) => world.node(id)?.status().leader != null), 10_000);
  const history = [];
  const note = (revision, keys) => history.push(...keys.map((key) => ({ revision, key })));
  await run(world, async (store) => {
    const putAll = async (keys, put) =>
      note((await store.txn({ do: keys.map((key) => ({ put: key, value: "", ...put })) })).revision, keys);
    await putAll(["a/1", "b/1", "a/2"]);
    await putAll(["c/1"]);
    note((await store.txn({ do: [{ delete: { prefix: "a/" } }] })).revision, ["a/1", "a/2"]);
    await putAll(names, { value });
  });
  const isSpread = () => groups === 1 || world.node("n1").metrics().store_bytes_1 > 0;
  for (let i = 0; i < 600 && !isSpread(); i++) await world.runFor(100);
  for (const key of ["c/3", "a/1", "b/2", "a/3"])
    note(await run(world, (store) => store.put(key, value)), [key]);
  return { world, history, isSpread: isSpread() };
}

/** The ways in which a reader stops. */
const stops = [
  (watch) => watch.return(),
  (watch) => watch[Symbol.asyncDispose](),
  (watch, controller) => {
    controller.abort();
    return watch.next().catch(() => {});
  },
];

/** Reads some changes and stops. Returns them with the revision that the watch reports afterwards. */
async function read(store, prefix, from, count, stop) {
  const controller = new AbortController();
  const watch = store.watch({ prefix }, { from, signal: controller.signal });
  const changes = [];
  while (changes.length < count) {
    const { revision, key, more } = (await watch.next()).value;
    changes.push({ revision, key, more });
  }
  await stop(watch, controller);
  return { changes, revision: watch.revision };
}

for (const groups of [1, 2])
  test(`readers of ${groups} group(s) stop anywhere, and miss nothing when they resume`, async (t) => {
    const situations = new Situations(
      "a reader stops before the first change",
      "a reader stops within a transaction",
      "a reader stops between two transactions",
      "a transaction ends with a key that is not watched",
      "a key changes between two pages",
    );
    const { world, history, isSpread } = await storeWithHistory(groups);
    t.true(isSpread);
    let turn = 0;
    const onNextMember = (act) => run(world, act, ids[turn++ % ids.length]);

    for (const prefix of ["", "a/", "b/"]) {
      const all = history
        .filter(({ key }) => key.startsWith(prefix))
        .map((change, i, own) => ({ ...change, more: own[i + 1]?.revision === change.revision }));
      for (let count = 0; count < all.length; count++)
        for (const stop of stops) {
          const where = `"${prefix}" after ${count} changes`;
          const { changes, revision } = await onNextMember((store) => read(store, prefix, 2, count, stop));
          t.deepEqual(changes, all.slice(0, count), where);
          // Only an unfinished transaction is read again.
          const rest = all.slice(changes.findLastIndex(({ more }) => !more) + 1);
          t.deepEqual(
            all.filter((change) => change.revision > revision),
            rest,
            where,
          );
          const resumed = await onNextMember((store) => read(store, prefix, revision + 1, rest.length, stop));
          t.deepEqual(resumed.changes, rest, where);
          const last = changes.at(-1);
          situations.reach("a reader stops before the first change", !last);
          situations.reach("a reader stops within a transaction", last?.more);
          situations.reach("a reader stops between two transactions", last?.more === false);
          const end = history.findLast((change) => change.revision === last?.revision);
          situations.reach(
            "a transaction ends with a key that is not watched",
            end && !end.key.startsWith(prefix),
          );
        }
    }

    const revisions = new Map(history.map(({ key, revision }) => [key, revision]));
    for (let limit = 1; limit <= names.length; limit++) {
      const expected = names.map((key) => [key, revisions.get(key)]);
      const listed = [];
      for (let page = { rest: {} }; page.rest !== null;) {
        const { rest, revision } = page;
        page = await onNextMember((store) => store.range(rest, { limit, revision }));
        listed.push(...page.entries.map((entry) => [entry.key, entry.revision]));
        const next = names[listed.length];
        if (next) revisions.set(next, await onNextMember((store) => store.put(next, value)));
        situations.reach("a key changes between two pages", next);
      }
      t.deepEqual(listed, expected, `pages of ${limit}`);
    }
    t.deepEqual(situations.missed, []);
  });
