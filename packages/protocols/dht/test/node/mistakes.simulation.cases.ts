import { divertWarnings } from "@coterie/options";
import { jsonCodec, World } from "@coterie/simulation";
import test from "ava";
import { createChord, createDht, createKademlia, createMulticast, OptionError } from "../../src/index.ts";

const codec = jsonCodec();
const promised = () => Promise.resolve([]);

/** Tests that use this are serial, because the listener gets all warnings of the process. */
function warningsOf(t) {
  const warnings = [];
  t.teardown(divertWarnings((text) => warnings.push(text)));
  return warnings;
}

async function onHost(act) {
  const world = new World({ seed: 1, nodes: 1, start: (host) => ({ host }) });
  await world.runFor(1);
  return world.call("n1", async ({ host }) => act(host));
}

const members = ["n1"];
const put = async (host, options) => (await createDht(host, { members, ...options })).put("k", 1);

test("mistakes: a callback's wrong result gets an error with its name", async (t) => {
  for (const [name, use, wrong] of [
    ["members", (host, members) => put(host, { members }), [promised]],
    ["members", (host, members) => createMulticast(host, { members }), [promised]],
    ["zoneOf", (host, zoneOf) => put(host, { zoneOf }), [promised]],
    ["merge", (host, merge) => put(host, { merge }), []],
    ["merge", (host, merge) => createKademlia(host, { seeds: [], merge }), []],
    ["delay", (host, delay) => createMulticast(host, { members, delay }), []],
    [
      "codec.decode",
      async (host, decode) => {
        const table = await createDht(host, { members, codec: { ...codec, decode } });
        await table.put("k", 1);
        await table.get("k").catch(({ cause }) => Promise.reject(cause));
      },
      [promised],
    ],
    [
      "codec.encode",
      (host, encode) => put(host, { codec: { ...codec, encode } }),
      [promised, JSON.stringify],
    ],
    [
      "codec.encode",
      (host, encode) => createMulticast(host, { members, codec: { ...codec, encode } }).send("g", 1),
      [promised],
    ],
  ])
    for (const callback of [async () => t.fail(), ...wrong])
      await t.throwsAsync(
        onHost((host) => use(host, callback)),
        { instanceOf: OptionError, message: new RegExp(`^${name} must`) },
      );
});

test.serial("mistakes: a merge without a result fails the write, and keeps the value", async (t) => {
  const warnings = warningsOf(t);
  for (const merge of [promised, () => {}])
    await onHost(async (host) => {
      const table = await createDht(host, { members, codec, merge, timeoutMs: 500 });
      await table.put("k", 1);
      await t.throwsAsync(table.put("k", 2));
      t.is((await table.get("k")).value, 1);
      t.regex(warnings.splice(0).join(), /merge must/);
    });
});

test.serial("mistakes: a promise from delay only warns", async (t) => {
  const warnings = warningsOf(t);
  await onHost(async (host) => {
    const many = Array.from({ length: 40 }, (_, i) => `n${i + 1}`);
    createMulticast(host, { members: many, delay: promised }).join("g", () => {});
  });
  t.regex(warnings.join(), /delay has .* returned a promise/);
});

test("mistakes: a timeout names the members without an address", async (t) => {
  await t.throwsAsync(
    onHost((host) => put(host, { members: ["n1", "b"], timeoutMs: 500 })),
    { message: /no address for b:/ },
  );
});

test("mistakes: each factory checks its host, and close() frees its name", async (t) => {
  for (const [create, options] of [
    [createDht, { members }],
    [createKademlia, { seeds: [] }],
    [createChord, {}],
    [createMulticast, { members }],
  ]) {
    await t.throwsAsync(async () => create(promised(), options), { message: /await createHost/ });
    await onHost(async (host) => {
      const first = await create(host, options);
      await first.close();
      await first.close();
      await (await create(host, options)).close();
    });
  }
});

test("mistakes: a table with Infinity warns when it drops tombstones for room, at most once a minute", async (t) => {
  for (const [create, keepDeletedMs, expected] of [
    [(host, options) => createDht(host, { members, ...options }), Number.POSITIVE_INFINITY, 1],
    [(host, options) => createKademlia(host, { seeds: [], ...options }), Number.POSITIVE_INFINITY, 1],
    [(host, options) => createKademlia(host, { seeds: [], ...options }), 1_000, 0],
  ]) {
    const warnings = [];
    const warn = (text) => warnings.push(text);
    const options = { keepDeletedMs, bytesMax: 16_000, repairIntervalMs: 1_000 };
    const start = (host) => create(Object.assign(host, { warn }), options);
    const world = new World({ seed: 1, nodes: 1, start });
    await world.runFor(1_000);
    for (const [batch, count] of [0, expected, expected].entries()) {
      for (let i = 0; i < 20; i++) await world.call("n1", (table) => table.delete(`${batch}/${i}`));
      await world.runFor(8_000);
      t.is(warnings.length, count);
    }
    t.true(world.node("n1").metrics().entries < 60);
    for (const text of warnings) t.regex(text, /"values" drops its oldest tombstones.*Raise bytesMax/);
  }
});

test("mistakes: a key with a lone surrogate is refused", async (t) => {
  await onHost(async (host) => {
    const table = await createDht(host, { members });
    for (const call of ["put", "get", "delete", "owners"])
      await t.throwsAsync(table[call]("Team🍀".slice(0, 5), {}), {
        instanceOf: OptionError,
        message: /surrogate/,
      });
    await table.put("Team🍀", 1);
  });
});
