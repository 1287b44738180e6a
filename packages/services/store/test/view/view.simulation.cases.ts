// Typed views, on members and through clients whose connections break.
import test from "ava";
import { z } from "zod";
import { storeView } from "../../src/index.ts";
import { run } from "../support/run.ts";
import { bothWays, members } from "../support/stores.ts";

const schema = z.object({ name: z.string(), since: z.coerce.date().optional() });
const failureOf = (call) =>
  call.then(
    () => "no error",
    (error) => error,
  );

bothWays("a view writes JSON under its prefix, and reads the JSON of other programs", async (t, start) => {
  await run(await start(1), async (store) => {
    const users = storeView(store, "üsers/", { schema });
    await store.put("üsers/bob", '{ "name": "Bob" }');
    await store.put("üsersx", "outside");
    await using changes = users.watch({ from: (await users.list()).revision + 1 });
    const revision = await users.put("ada", { name: "Ada", since: new Date(0) });
    await users.put("ada/2", { name: "Two" });
    t.is((await store.get("üsers/ada")).value, '{"name":"Ada","since":"1970-01-01T00:00:00.000Z"}');
    const ada = { key: "ada", value: { name: "Ada", since: new Date(0) }, revision };
    t.deepEqual([await users.get("ada"), await users.get("eve")], [ada.value, undefined]);
    t.like(await users.list({ limit: 1 }), { entries: [ada], next: "ada" });
    t.like(await users.list({ after: "ada" }), {
      entries: [{ key: "ada/2" }, { key: "bob" }],
      next: undefined,
    });
    const keys = async (options) => (await Array.fromAsync(users.entries(options))).map(({ key }) => key);
    t.deepEqual([await keys({ limit: 1 }), await keys({ prefix: "b" })], [["ada", "ada/2", "bob"], ["bob"]]);
    t.deepEqual([await users.delete("ada"), await users.delete("ada")], [true, false]);
    t.deepEqual((await changes.next()).value, { ...ada, type: "put", more: false });
    await changes.next();
    t.like((await changes.next()).value, { type: "delete", key: "ada", value: undefined });
    const waiting = changes.next();
    await changes.return();
    t.true((await waiting).done);
  });
});

bothWays("a view names the key of a value that it cannot read, and put repairs it", async (t, start) => {
  await run(await start(2), async (store) => {
    const users = storeView(store, "users/", { schema });
    for (const [text, message] of [
      ["Ada", /users\/ada .*JSON/],
      ['{"name":1}', /users\/ada .*name: /],
    ]) {
      const revision = await store.put("users/ada", text);
      const watch = users.watch({ from: revision });
      for (const read of [
        () => users.get("ada"),
        () => users.list(),
        () => users.update("ada", (v) => v),
        watch.next,
      ]) {
        const error = await failureOf(read());
        t.like(error, { code: "STORE_VALUE", key: "users/ada", revision });
        t.regex(error.message, message);
      }
      t.true((await watch.next()).done);
    }
    await users.put("ada", { name: "Ada" });
    t.deepEqual(await users.get("ada"), { name: "Ada" });
  });
});

test("a view refuses what it could not read back, and writes nothing", async (t) => {
  await run(await members(3), async (store) => {
    const [plain, users] = [storeView(store, "plain/"), storeView(store, "users/", { schema })];
    const cycle = [];
    cycle.push(cycle);
    for (const value of [
      undefined,
      [undefined],
      { a: Number.NaN },
      new Map(),
      { a: new Date(0) },
      1n,
      cycle,
      Buffer.of(1),
    ])
      t.regex((await failureOf(plain.put("a", value))).message, /cannot be stored as JSON/);
    const slow = storeView(store, "slow/", { schema: z.number().refine(async (number) => number > 0) });
    for (const write of [users.put("a", { name: 1 }), users.update("a", () => ({})), slow.put("a", 0)].map(
      failureOf,
    ))
      t.is((await write).code, "COTERIE_INVALID_INPUT");
    for (const change of [() => {}, async () => 1, 1])
      t.regex((await failureOf(plain.update("a", change))).message, /return(s)? the new value/);
    t.is((await failureOf(plain.put(undefined, 1))).code, "STORE_OPTION");
    t.throws(() => storeView(store, "users/", schema), { message: /\{ schema \}/ });
    t.throws(() => storeView(Promise.resolve(store), "users/"), { message: /await/ });
    t.deepEqual((await store.range({})).entries, []);
    await Promise.all([plain.put("a", { gone: undefined }), plain.put("a", null)]);
    t.is(await plain.get("a"), null);
  });
});

bothWays(
  "concurrent updates of several processes lose nothing, and keep the key's lease",
  async (t, start) => {
    const world = await start(4, 3);
    const lease = await run(world, (store) => store.lease({ ttlMs: 600_000 }));
    await run(world, (store) => storeView(store, "n/").put("a", 0, { lease }));
    let [attempts, ended] = [0, 0];
    const results = [];
    const increment = (count) => {
      attempts++;
      return count + 1;
    };
    for (const node of ["n1", "n2", "n3"])
      await run(
        world,
        async (store) => {
          const counts = storeView(store, "n/");
          for (let i = 0; i < 25; i++)
            void counts
              .update("a", increment)
              .then((count) => results.push(count))
              .finally(() => ended++);
        },
        node,
      );
    await world.until(() => ended === 75, 600_000);
    t.is(new Set(results).size, 75);
    t.true(attempts > 75 && attempts <= 3 * 75, `${attempts} attempts`);
    t.like(await run(world, (store) => store.get("n/a")), { value: "75", lease: lease.id });
  },
);

test("an update gives up after 100 conflicts, can be aborted while it waits, and skips an equal value", async (t) => {
  await run(await members(5), async (store) => {
    const counts = storeView(store, "n/");
    let attempts = 0;
    const stop = new AbortController();
    const calls = [
      counts.update("a", () => {
        void store.put("n/a", `${++attempts}`);
        return -1;
      }),
      counts.update("a", () => t.fail(), { signal: stop.signal }),
      counts.update("a", (count) => count),
    ].map((call) => call.catch(({ name }) => name));
    stop.abort();
    t.deepEqual(await Promise.all(calls), ["BusyError", "AbortError", 100]);
    t.is((await store.get("n/a")).version, 100);
  });
});

test("without a majority, waiting updates time out together", async (t) => {
  const world = await members(6, 3);
  world.crash("n2");
  world.crash("n3");
  const ends = await run(world, (store) => {
    const counts = storeView(store, "n/");
    const update = () => counts.update("a", () => 1, { timeoutMs: 1_000 }).catch(() => world.now);
    return Promise.all(Array.from({ length: 20 }, update));
  });
  t.true(ends.at(-1) - ends[0] < 2_000, String(ends));
});

test("an update keeps the stored data that its schema hides", async (t) => {
  const name = z.object({ name: z.string() });
  const tags = name.extend({ tags: z.array(z.object({ id: z.number() })) });
  const rename = (user) => ({ ...user, name: "B" });
  const tagged = { name: "A", tags: [{ id: 1, by: "x" }, { id: 2 }] };
  const trials = [
    [name, { name: "A", phone: "1" }, () => ({ name: "B" }), { name: "B", phone: "1" }],
    [
      name,
      { name: "A", phone: null },
      (user) => Object.assign(user, { name: "B" }),
      { name: "B", phone: null },
    ],
    [
      z.record(z.string(), name),
      { a: { name: "A", n: 1 }, b: { name: "A", n: 2 } },
      ({ a }) => ({ a: rename(a) }),
      { a: { name: "B", n: 1 } },
    ],
    [
      name.extend({ plan: z.enum(["free"]).catch("free") }),
      { name: "A", plan: "pro" },
      rename,
      { name: "B", plan: "pro" },
    ],
    [
      name.extend({ age: z.number().optional() }),
      { name: "A", age: 1, n: 1 },
      () => ({ name: "A" }),
      { name: "A", n: 1 },
    ],
    [tags, tagged, rename, rename(tagged)],
    [
      tags,
      tagged,
      (user) => ({ ...user, tags: [...user.tags, { id: 3 }] }),
      { name: "A", tags: [...tagged.tags, { id: 3 }] },
    ],
    // A field that the schema converts must not come back.
    [
      z.preprocess((user) => ({ name: user.title ?? user.name }), name),
      { title: "A", n: 1 },
      rename,
      { name: "B", n: 1 },
    ],
  ];
  await run(await members(4), async (store) => {
    const stored = async () => JSON.parse((await store.get("a")).value);
    for (const [schema, before, change, after] of trials) {
      const view = storeView(store, "", { schema });
      const revision = await store.put("a", JSON.stringify(before));
      if (before.name) await view.update("a", (value) => value);
      t.is((await store.get("a")).revision, revision, "an equal value cancels the update");
      t.deepEqual(await view.update("a", change), await view.get("a"));
      t.deepEqual(await stored(), after);
    }
    await store.put("a", JSON.stringify(tagged));
    const reverse = (user) => ({ ...user, tags: user.tags.toReversed() });
    const view = storeView(store, "", { schema: tags });
    await t.throwsAsync(view.update("a", reverse), { code: "STORE_VALUE", message: /tags\.0\.by.*put/ });
    t.deepEqual(await stored(), tagged);
    const loose = name.extend({ tags: z.array(z.looseObject({ id: z.number() })) });
    await storeView(store, "", { schema: loose }).update("a", reverse);
    t.deepEqual(await stored(), reverse(tagged));
    await view.put("a", await view.get("a"));
    t.deepEqual((await stored()).tags, [{ id: 2 }, { id: 1 }]);
  });
});

test("an update neither keeps nor misses the fields that a transform renames or hides", async (t) => {
  class User {
    readonly #name: string;
    constructor({ name }) {
      this.#name = name;
    }
    get name() {
      return this.#name;
    }
  }
  const titled = z.preprocess((user) => ({ name: user.title ?? user.name }), z.object({ name: z.string() }));
  const items = z.array(z.object({ key: z.number() }).transform(({ key }) => ({ id: key })));
  const append = (all) => [...all.map(({ id }) => ({ key: id })), { key: 2 }];
  const trials = [
    [items, [{ key: 1 }], append, [{ key: 1 }, { key: 2 }]],
    [z.array(titled), [{ title: "A" }, { title: "B" }], (all) => all.slice(1), [{ name: "B" }]],
    [
      z.object({ name: z.string(), token: z.string().optional() }).transform((user) => new User(user)),
      { name: "A", token: "t", n: 1 },
      ({ name }) => ({ name }),
      { name: "A", n: 1 },
    ],
    [
      titled.transform((user) => ({ ...user, greet: () => user.name })),
      { title: "A", n: 1 },
      () => ({ name: "B" }),
      { name: "B", n: 1 },
    ],
  ];
  await run(await members(4), async (store) => {
    for (const [schema, before, change, after] of trials) {
      await store.put("a", JSON.stringify(before));
      await storeView(store, "", { schema }).update("a", change);
      t.deepEqual(JSON.parse((await store.get("a")).value), after);
    }
    await store.put("a", JSON.stringify([{ key: 0 }, { key: 1, by: "x" }]));
    await t.throwsAsync(storeView(store, "", { schema: items }).update("a", append), { message: /1\.by/ });
  });
});

test("appending does not bring back the elements that a transform drops, unless it drops any unknown one", async (t) => {
  const latest = z.array(z.number()).transform((all) => all.slice(-2));
  const known = z.array(z.number().catch(0)).transform((all) => all.filter(Boolean));
  await run(await members(4), async (store) => {
    for (const [schema, before, after] of [
      [latest, [1, 2, 3], [2, 3, 4]],
      [known, [1, "new", 3], [1, "new", 3, 4]],
    ]) {
      await store.put("a", JSON.stringify(before));
      await storeView(store, "", { schema }).update("a", (all) => [...all, 4]);
      t.deepEqual(JSON.parse((await store.get("a")).value), after);
    }
  });
});

test("an update keeps unknown fields while a default follows the time", async (t) => {
  await run(await members(4), async (store) => {
    for (let tickAt = 1; tickAt < 8; tickAt++) {
      let reads = 0;
      const schema = z.object({ n: z.number(), at: z.number().default(() => Number(++reads > tickAt)) });
      await store.put("a", '{"n":0,"phone":"1"}');
      await storeView(store, "", { schema }).update("a", () => ({ n: 1 }));
      t.is((await store.get("a")).value, '{"n":1,"phone":"1"}');
    }
  });
});

test("an update does not check the whole value again for each entry with a renamed field", async (t) => {
  let checks = 0;
  const user = z.object({ key: z.string().optional(), id: z.string().optional() });
  const schema = z
    .record(
      z.string(),
      user.transform(({ key, id }) => ({ id: id ?? key })),
    )
    .refine(() => ++checks);
  const users = (name) =>
    Object.fromEntries(Array.from({ length: 200 }, (_, i) => [i, { [name]: "a", by: "x" }]));
  await run(await members(4), async (store) => {
    await store.put("a", JSON.stringify(users("key")));
    await storeView(store, "", { schema }).update("a", (all) => all);
    t.deepEqual(JSON.parse((await store.get("a")).value), users("id"));
  });
  t.true(checks < 10, `${checks}`);
});

test("an update keeps an unknown field in a part that another field's issue names", async (t) => {
  const schema = z
    .object({ n: z.number(), max: z.unknown().optional(), items: z.array(z.object({ id: z.number() })) })
    .refine(({ max }) => max === undefined || typeof max === "number", { path: ["items"] })
    .transform(({ max: _, ...rest }) => rest);
  await run(await members(4), async (store) => {
    await store.put("a", '{"n":1,"max":5,"items":[{"id":1,"by":"x"}]}');
    await storeView(store, "", { schema }).update("a", (value) => ({ ...value, n: 2 }));
    t.is((await store.get("a")).value, '{"n":2,"items":[{"id":1,"by":"x"}]}');
  });
});
