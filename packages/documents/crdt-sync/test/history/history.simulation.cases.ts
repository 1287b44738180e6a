import { createText, schema } from "@coterie/crdt";
import test from "ava";
import { usersFrom } from "../../src/history/claims.ts";
import { Witness } from "../../src/history/witness.ts";
import { serveDocuments } from "../../src/index.ts";
import { startServers } from "../support/servers.ts";

const HOUR = 3_600_000;

/** Servers in virtual time. */
async function start(options, nodes = 1) {
  const { world, restart } = await startServers(nodes, (host) => serveDocuments(host, options));
  const ask = (act, id = "n1") => world.call(id, (server) => act(server.history("d"), server), 120_000);
  const write = (words, id) =>
    ask((_, server) => server.use("d", (content) => (content.root ?? content).update(words)), id);
  const all = (id) =>
    ask(async (history) => Promise.all((await history.list()).map((one) => history.read(one.id))), id);
  const crash = () => restart("n1");
  return { world, ask, write, all, crash, now: () => new Date(world.host("n1").clock.wall()) };
}

test("versions are saved without any call: by time, when a document closes, and after a crash", async (t) => {
  const { world, ask, write, all, crash, now } = await start({ history: { everyMs: 1_000 }, idleMs: 5_000 });
  const beginning = now();
  await world.runFor(10);
  await write("first");
  t.is(await ask((history) => history.read(now())), "first");
  await world.runFor(1_500);
  const yesterday = now();
  await write("second");
  await world.runFor(500);
  t.deepEqual(await all(), ["first"]);
  await crash();
  await write("third");
  await world.runFor(24 * HOUR);
  await write("fourth");
  await world.runFor(HOUR);
  t.deepEqual(await all(), ["first", "second", "third", "fourth"]);
  t.is(await ask((history) => history.read(new Date(yesterday - 1))), "first");
  await t.throwsAsync(
    ask((history) => history.read(beginning)),
    { code: "not-found" },
  );
});

test("automatic versions are thinned out, and named versions are never removed for room [slow]", async (t) => {
  const { world, ask, write, all } = await start({ history: { versionsMax: 6 } });
  await write("named");
  await ask((history) => history.save("Mine"));
  for (let hour = 0; hour < 30; hour++) await write(`${hour}`).then(() => world.runFor(HOUR));
  const [named, ...hours] = await all();
  t.deepEqual([named, hours.length, hours.at(-1)], ["named", 5, "29"]);
  t.true(hours[0] < 20 && hours[3] > 25, `old versions are far apart, and recent ones are close: ${hours}`);
  for (let left = 5; left > 0; left--) await ask((history) => history.save("More"));
  await t.throwsAsync(
    ask((history) => history.save("Too many")),
    { code: "limit", message: /versionsMax \(6\)/ },
  );
  await ask(async (history) => history.restore((await history.list())[0].id));
  t.is(await ask((_, server) => server.use("d", String)), "named");
});

for (const content of ["text", schema.richText()])
  test(`bytesMax bounds the history of a ${content.kind ?? content} [slow]`, async (t) => {
    const bytesMax = 12_000;
    const { world, ask, write } = await start({ content, history: { bytesMax } });
    const words = () => world.host("n1").random.uint32().toString(36);
    let first = null;
    for (let round = 0; round < 20; round++) {
      await write("");
      await write(Array.from({ length: 200 }, words).join(" "));
      first ??= await ask((_, server) => server.use("d", (one) => one.version()));
      await world.runFor(HOUR);
    }
    const stored = await ask((_, server) => Array.fromAsync(server.export()));
    const size = stored.reduce((sum, { bytes }) => sum + bytes.length, 0);
    t.true(
      size > bytesMax / 2 && size < bytesMax + 3_000,
      `${size} bytes, of which the text and its tombstones have about 2,500`,
    );
    await t.throwsAsync(
      ask((history) => history.read(first)),
      { code: "not-found", message: /bytesMax/ },
    );
    await t.notThrowsAsync(ask(async (history) => history.read((await history.list())[0].id)));
  });

test("versions survive forgetAfter and a backup", async (t) => {
  const options = { content: schema.text(), history: true, forgetAfter: 1 };
  const { world, ask, write, all } = await start(options, 2);
  for (const words of ["one", "two"]) await write(words).then(() => world.runFor(HOUR));
  t.is(await ask((_, server) => server.use("d", (content) => content.version().epoch)), 2);
  const backup = await ask((_, server) => Array.fromAsync(server.export()));
  for (const entry of backup) await ask((_, server) => server.import(entry), "n2");
  for (const id of ["n1", "n2"]) {
    t.deepEqual(await all(id), ["one", "two"]);
    await ask(async (history) => history.restore((await history.list())[0].id), id);
    t.is(await ask((_, server) => server.use("d", (content) => content.value()), id), "one");
  }
});

test("each server has the versions of the others", async (t) => {
  const { world, ask, write, all } = await start({ history: true, peers: ["n1", "n2"] }, 2);
  await write("first");
  const { id } = await ask((history) => history.save("One"));
  await write("second", "n2");
  await ask((history) => history.save("Two"), "n2");
  t.deepEqual(await all(), ["first", "second"]);
  await world.runFor(20_000);
  world.crash("n1");
  await ask((history) => history.restore(id), "n2");
  t.is(await ask((_, server) => server.use("d", String), "n2"), "first");
});

test("a pending update is not credited to the user whose update releases it", (t) => {
  const [server, ann] = ["server", "ann"].map((replica) => createText({ unsafeReplicaId: replica }));
  const witness = new Witness(
    () => server,
    () => 0,
  );
  const [first, second, third] = ["a", "b", "c"].map((letter) => {
    ann.insert(ann.length, letter);
    return ann.takeUpdate();
  });
  for (const [user, update] of [
    ["ann", first],
    ["eve", third],
    ["ann", second],
  ])
    witness.observe({ replica: user, user }, () => server.apply(update).applied);
  const userOf = usersFrom(witness.unstored.values());
  t.deepEqual([String(server), userOf("ann", 0), userOf("ann", 2)], ["abc", "ann", undefined]);
});

test("a page that relays another user's changes to a second server is not their author", (t) => {
  const claim = (user, from, to, isOwn, timeMs) => ({ replica: "r", user, from, to, isOwn, timeMs });
  const userOf = usersFrom([
    claim("bob", 0, 6, false, 1),
    claim("eve", 0, 4, true, 3),
    claim("ann", 1, 3, true, 2),
  ]);
  t.deepEqual(
    [0, 1, 2, 3, 4].map((at) => userOf("r", at)),
    ["eve", "ann", "ann", "eve", undefined],
  );
});
