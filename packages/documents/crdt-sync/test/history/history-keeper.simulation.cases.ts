// How versions and authors reach the disk and other servers, while documents change, fail and close.
import { createText } from "@coterie/crdt";
import test from "ava";
import { encodeJson } from "../../src/history/wire.ts";
import { isCompanion } from "../../src/server/names.ts";
import { assemble, follow, hold, startServers, upTo, withServer } from "../support/servers.ts";

const options = { history: true };
const isVersions = (name) => name.includes("/versions/");

async function versionsOf({ histories }, name = "d") {
  const history = histories.of(name);
  return Promise.all((await history.list()).map(({ id }) => history.read(id)));
}

async function creditsOf({ histories }, version) {
  const [{ pieces }] = await histories.of("d").authors(version);
  return pieces.map(({ text, user }) => `${text}: ${user}`);
}

test("keeper: authors are known at once, and survive a crash after a second and a stop at once", async (t) => {
  const { ask, restart } = await startServers(1, (host) => assemble(host, options));
  await ask("n1", async (node) => {
    const ann = await node.page("ann");
    for (const letter of "abc") await ann.write(letter);
    t.deepEqual(await creditsOf(node), ["abc: ann"]);
    await node.pause(1_100);
  });
  await restart("n1");
  await ask("n1", async (node) => {
    const bob = await node.page("bob");
    for (const letter of "def") await bob.write(letter);
    await node.close();
    bob.leave();
    t.deepEqual([node.timers.size, node.warnings], [0, []]);
  });
  await restart("n1");
  await ask("n1", async (node) => {
    t.deepEqual(await versionsOf(node), ["abc", "abcdef"]);
    const [first] = await node.histories.of("d").list();
    t.deepEqual(
      [await creditsOf(node), await creditsOf(node, first.id)],
      [["abc: ann", "def: bob"], ["abc: ann"]],
    );
  });
});

test("keeper: claims that could not be written are reported, and written by the next try", async (t) => {
  const { ask, restart } = await startServers(1, (host) => assemble(host, options));
  await ask("n1", async ({ store, page, pause, warnings }) => {
    const appends = hold(store, "append", isCompanion);
    await (await page("ann")).write("words");
    appends.shift().fail();
    appends.end();
    await pause(1_100);
    t.regex(warnings.join(), /history of the document d could not be stored/);
  });
  await restart("n1");
  t.deepEqual(await ask("n1", creditsOf), ["words: ann"]);
});

test("keeper: a failed call saves no version, and stops neither later calls nor the automatic version", (t) =>
  withServer({ history: { everyMs: 1_000, versionsMax: 2 } }, async (node) => {
    const { store, histories, page, pause, warnings } = node;
    const [history, ann] = [histories.of("d"), await page("ann")];
    await ann.write("one");
    const appends = hold(store, "append", isVersions);
    const [saved, listed] = [follow(history.save("lost")), follow(history.list())];
    await pause(100);
    t.deepEqual([saved.end, listed.end], ["pending", "pending"]);
    appends.shift().fail();
    appends.end();
    await pause(2_000);
    t.deepEqual([saved.end, listed.end, await versionsOf(node)], ["The disk is full.", [], ["one"]]);
    const both = await Promise.all([history.save("a"), history.save("b".repeat(256))]);
    t.deepEqual(await history.list(), [{ ...both[0], users: ["ann"] }, both[1]]);
    await ann.write(" two");
    await t.throwsAsync(history.save("c"), { code: "limit" });
    await pause(2_000);
    t.regex(warnings.at(-1), /does not fit into versionsMax/);
  }));

test("keeper: a state is saved once, however often its document is opened", (t) =>
  withServer(options, async (node) => {
    for (const words of "abc") await node.write("d", words).then(() => node.pause(1_000));
    await node.histories.of("d").restore(new Date(node.host.clock.wall()));
    t.deepEqual(await versionsOf(node), ["a", "ab", "abc"]);
  }));

test("keeper: a restore saves the changes that arrive while it waits, and can be repeated", (t) =>
  withServer(options, async (node) => {
    const { store, histories, page, pause } = node;
    const [history, ann] = [histories.of("d"), await page("ann")];
    await ann.write("good");
    const { id } = await history.save("good");
    await ann.write(" bad");
    const appends = hold(store, "append", isVersions);
    const restored = follow(history.restore(id));
    await pause(100);
    await ann.write(" late");
    appends.shift().go();
    await pause(200);
    t.deepEqual([appends.length, restored.end], [1, "pending"]);
    appends.end();
    await pause(200);
    t.deepEqual([restored.end, String(ann.content)], [undefined, "good"]);
    t.deepEqual(await versionsOf(node), ["good", "good bad", "good bad late"]);
    const [, bad] = await history.list();
    await history.restore(bad.id);
    t.deepEqual([String(ann.content), await creditsOf(node)], ["good bad", ["good: ann", " bad: undefined"]]);
    t.like(await history.diff(bad.id, id), [
      { pieces: [{ text: "good" }, { change: "removed", text: " bad" }] },
    ]);
  }));

test("keeper: a restore is refused if its document is closed while it waits", (t) =>
  withServer(options, async ({ store, histories, page, read, pause }) => {
    for (const [name, method] of [
      ["first", "read"],
      ["second", "append"],
    ]) {
      const [history, ann] = [histories.of(name), await page("ann", name)];
      await ann.write("good");
      const { id } = await history.save("good");
      await ann.write(" bad");
      const held = hold(store, method, isVersions);
      const restored = follow(history.restore(id));
      await pause(100);
      const appends = hold(store, "append", (of) => of === name);
      await ann.write(" lost");
      appends.shift().fail();
      appends.end();
      await pause(10);
      held.end();
      await pause(500);
      t.deepEqual([restored.end, await read(name)], ["unavailable", "good bad"]);
    }
  }));

test("keeper: a server has the authors and versions of its peer, and does not write a restored change twice", async (t) => {
  const { ask } = await startServers(2, (host) => assemble(host, { ...options, peers: ["n1", "n2"] }));
  const version = await ask("n1", async (node) => {
    const ann = await node.page("ann");
    await ann.write("words");
    return node.histories.of("d").save("named");
  });
  await ask("n2", async (node) => {
    t.deepEqual(await creditsOf(node), ["words: ann"]);
    await node.histories.of("d").remove(version.id);
  });
  t.deepEqual(await ask("n1", versionsOf), []);
  const { id } = await ask("n1", ({ write, histories }) =>
    write("e", "new").then(() => histories.of("e").save("new")),
  );
  await ask("n2", async ({ documents, histories, copier, read }) => {
    const { fetch } = documents;
    documents.fetch = async (name) => isCompanion(name) && fetch(name);
    await histories.of("e").restore(id);
    await copier.synchronize();
    t.is(await read("e"), "new");
  });
});

test("keeper: a stop with a slow disk writes 64 archives at a time, and gives up on the others", (t) =>
  withServer({ ...options, idleMs: 60_000 }, async ({ store, histories, write, pause }) => {
    await Promise.all(upTo(66).map((number) => write(`${number}`, "x")));
    const reads = hold(store, "read", isVersions);
    const closed = follow(histories.close());
    await pause(5_001);
    t.deepEqual([reads.length, closed.end], [64, "pending"]);
    for (const { fail } of reads.splice(0)) fail();
    await pause(10);
    t.deepEqual([reads.length, closed.end], [0, undefined]);
  }));

test("keeper: a deleted document gets no more versions or claims, and causes no warning", (t) =>
  withServer(options, async ({ documents, page, pause, warnings, timers }) => {
    const ann = await page("ann");
    for (const letter of "ab") await ann.write(letter);
    await documents.deletion.delete("d");
    ann.leave();
    await pause(2_000);
    t.deepEqual([documents.catalog.withPrefix("").length, warnings, timers.size], [1, [], 0]);
  }));

test("keeper: a date selects the last version by then, and wrong requests get a code", (t) =>
  withServer(options, async ({ host, histories, handlers, page, pause }) => {
    const [history, ann] = [histories.of("d"), await page("ann")];
    await ann.write("one");
    const { timeMs } = await history.save("one");
    await pause(100);
    await ann.write(" two");
    const call = (method, body) =>
      handlers[`history.${method}`]({ document: "d", user: "", mayWrite: true, body: encodeJson(body) });
    const [state, now] = [await call("state", { timeMs }), await call("state", {})];
    t.true(state.length < now.length);
    const ages = [80, 0].map((ms) => history.read(new Date(host.clock.wall() - ms)));
    t.deepEqual(await Promise.all(ages), ["one", "one two"]);
    const stranger = createText({ replica: "stranger" });
    stranger.insert(0, "x");
    for (const [code, wrong] of [
      ["not-found", () => history.read(stranger.version())],
      ["not-found", () => history.remove("one")],
      ["not-found", () => history.restore("one")],
      ["invalid", () => history.read(new Date(Number.NaN))],
      ["invalid", () => history.save("x".repeat(257))],
      ["invalid", () => call("restore", { id: 5 })],
      ["invalid", () => call("restore", { version: ["x"] })],
      ["invalid", () => call("list", undefined)],
    ])
      await t.throwsAsync(wrong, { code });
    await t.throwsAsync(histories.of(".coterie-internal/x").list(), { name: "OptionError" });
  }));
