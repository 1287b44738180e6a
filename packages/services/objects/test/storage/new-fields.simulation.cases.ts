import test from "ava";
import { onObjects } from "../support/store.ts";

const key = "$objects/data/user/ada\0";

/** `release` restarts with another definition, and `run` runs a function as a method. */
const withUser = (initial, act) =>
  onObjects(
    (scene) => ({ user: { initial, methods: { run: (object) => scene.method(object) }, ...scene.more } }),
    {},
    (scene) => {
      const release = (more) => Object.assign(scene, { more }).restart();
      const run = (method) => Object.assign(scene, { method }).objects.get("user", "ada").run();
      return act({ release, run, read: () => run(({ state }) => state), store: scene.store });
    },
  );

test("new fields: a stored object gets them at any depth, and a read writes nothing", (t) =>
  withUser({ name: "", limits: { day: 1 } }, async ({ release, run, read, store }) => {
    await run(({ state }) => (state.name = "Ada"));
    await release({ initial: { name: "", credit: 0, tags: [], limits: { day: 2, week: 7 } } });
    const { revision } = await store.get(key);
    t.deepEqual(await read(), { name: "Ada", credit: 0, tags: [], limits: { day: 1, week: 7 } });
    t.is((await store.get(key)).revision, revision);
    await run(({ items }) => items.add(1));
    await run(({ state }) => (state.credit += 5));
    t.is((await read()).credit, 5);
  }));

test("new fields: a deleted field does not return, whichever release writes in between", async (t) => {
  const initial = { name: "", voucher: 10, gifts: { tea: 1 } };
  for (const remove of [
    ({ state }) => delete state.voucher && delete state.gifts.tea,
    ({ state }) => Object.assign(state, { voucher: undefined, gifts: { tea: undefined } }),
    (object) => void Object.assign(object, { state: { name: "Ada", gifts: {} } }),
  ])
    await withUser({ name: "", gifts: {} }, async ({ release, run, read }) => {
      await run(({ state }) => (state.name = "Ada"));
      await release({ initial });
      await run(remove);
      await run(({ items }) => items.add(1));
      await release({});
      await run(({ state }) => (state.name = "Ada L."));
      await release({ initial });
      t.deepEqual(await read(), { name: "Ada L.", gifts: {} });
      await run((object) => object.delete());
      t.deepEqual(await read(), initial);
    });
});

test("new fields: they are added after migrate, which may delete a field", (t) =>
  withUser({ user: "", voucher: 10 }, async ({ release, run, read }) => {
    await run(({ state }) => (state.user = "Ada"));
    const migrate = ({ user, credit = 3 }) => ({ name: user, credit });
    await release({ version: 2, initial: { name: "", voucher: 10, credit: 0, level: 1 }, migrate });
    t.deepEqual(await read(), { name: "Ada", credit: 3, level: 1 });
    await run(({ state }) => state.level++);
    t.deepEqual(await read(), { name: "Ada", credit: 3, level: 2 });
  }));

test("new fields: a record of 1.2.0 keeps its missing fields, and never gets NaN in them", (t) =>
  withUser({ name: "", voucher: 10, credit: 0 }, async ({ release, run, read, store }) => {
    await store.put(
      key,
      '{"format":1,"version":1,"alarm":null,"retry":null,"purgeAt":null,"i":[1,1,0],"b":[1,1,0],"r":[1,1,0],"h":[1,1,0],"base":0,"sessions":{"open":[],"evicted":-1}}\n{"name":"Ada"}',
    );
    const add = () => run(({ state }) => (state.credit += 5));
    for (const change of [({ items }) => items.add(1), ({ state }) => (state.name = "Ada L.")]) {
      await t.throwsAsync(add(), { code: "OBJECTS_VALUE", message: /credit.*migrate/ });
      await run(change);
    }
    const spread = run(({ state }) => (state.name = 1 + state.credit));
    await t.throwsAsync(spread, { code: "OBJECTS_VALUE", message: /name.*NaN.*migrate/ });
    t.deepEqual(await read(), { name: "Ada L." });
    await t.throwsAsync(add(), { code: "OBJECTS_VALUE" });
    await release({ version: 2, migrate: (state) => ({ credit: 0, ...state }) });
    t.is(await add(), 5);
  }));

test("new fields: migrate never stores NaN for a field that was added without a version", (t) =>
  withUser({ name: "" }, async ({ release, run, read }) => {
    await run(({ state }) => (state.name = "Ada"));
    await release({ initial: { name: "", credit: 0 } });
    t.is((await read()).credit, 0);
    const second = { version: 2, initial: { name: "", cents: 0, mean: Number.NaN } };
    await release({ ...second, migrate: ({ name, credit }) => ({ name, cents: credit * 100 }) });
    await t.throwsAsync(read(), { code: "OBJECTS_VALUE", message: /cents.*default in migrate/ });
    await release({ ...second, migrate: ({ name, credit = 0 }) => ({ name, cents: credit * 100 }) });
    await run(({ state }) => (state.cents = Number.NaN));
    await release({ ...second, version: 3, migrate: (state) => state });
    t.deepEqual(await read(), { name: "Ada", cents: Number.NaN, mean: Number.NaN });
  }));
