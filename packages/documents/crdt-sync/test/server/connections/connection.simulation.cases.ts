// One page's connection, with messages that arrive while the server still works on earlier ones.
import { createText, encodeVersion } from "@coterie/crdt";
import test from "ava";
import { hold, upTo, withServer } from "../../support/servers.ts";

const all = () => true;
const request = (id, method = "slow") => ({ kind: "request", id, method, body: new Uint8Array() });

/** Rights that the test can change, and hold back. */
function rights(grant = { mayWrite: true, user: "ann" }) {
  const source = { grant, read: async () => source.grant };
  return Object.assign(source, { authorize: () => source.read() });
}

const waits = {
  authorize: (_, source) => hold(source, "read"),
  "the opening": ({ store }) => hold(store, "read"),
  "the disk": ({ store, write }) => {
    const held = hold(store, "append");
    void write("d", "words");
    return held;
  },
};
const endings = {
  leaves: (page) => page.say({ kind: "leave" }),
  disconnects: (page) => page.leave(),
  "loses its rights": (page, source) => {
    source.grant = undefined;
    return page.connection.reauthorize(all);
  },
};

for (const [wait, begin] of Object.entries(waits))
  test(`connection: a page that is gone while it waits for ${wait} gets nothing, and holds nothing`, (t) =>
    withServer({}, async (node) => {
      for (const [ending, end] of Object.entries(endings)) {
        const source = rights({ mayWrite: true, user: "ann", expiresInMs: 60_000 });
        const [page, held] = [node.connect(source), begin(node, source)];
        await node.pause(10);
        await page.join();
        await page.say(request(1));
        t.is(page.heard().at(-1), wait === "the disk" ? "invalid" : "unavailable");
        t.is(held.length, 1);
        await end(page, source);
        held.end();
        await node.write("d", "secret");
        await node.pause(1_000);
        t.deepEqual(page.heard(), ending === "loses its rights" ? ["rights-changed"] : [], ending);
        t.deepEqual([node.documents.count, node.timers.size], [0, ending === "disconnects" ? 0 : 1]);
        page.leave();
      }
    }));

test("connection: the end of an earlier join does not touch a later one with the same number", (t) =>
  withServer({}, async ({ connect, documents, pause }) => {
    for (const ending of ["go", "fail"]) {
      const source = rights({ mayWrite: true, user: "ann", expiresInMs: 500 });
      const [page, fetches] = [connect(source), hold(documents, "fetch", (name) => name === ending)];
      await page.join(ending);
      await page.say({ kind: "leave" });
      source.grant = { mayWrite: true, user: "ann" };
      await page.join("d");
      fetches.shift()[ending]();
      await pause(1_000);
      await page.write("x");
      t.deepEqual([page.heard(), documents.count], [["present", "present", "joined", "stored"], 1]);
      page.leave();
    }
  }));

test("connection: a new check ends a grant if the rights or the user differ, or if there is no answer", (t) =>
  withServer({}, async ({ connect, pause }) => {
    for (const [read, isSame] of [
      [async () => ({ mayWrite: true, user: "ann" }), true],
      [async () => ({ mayWrite: true, user: "bob" }), false],
      [async () => ({ mayWrite: false, user: "ann" }), false],
      [() => Promise.reject(new Error("down")), false],
      [() => new Promise(() => {}), false],
    ]) {
      const source = rights();
      const page = connect(source);
      await page.join("other");
      await page.say({
        kind: "join",
        room: 1,
        document: "d",
        replica: "r",
        token: "",
        version: encodeVersion(new Map()),
      });
      page.heard();
      source.read = read;
      await page.connection.reauthorize((name, user) => name === "d" && user === "ann");
      t.deepEqual(
        page.messages.map(({ room, code, isFinal }) => [room, code, isFinal]),
        isSame ? [] : [[1, "rights-changed", false]],
      );
      page.leave();
    }
    const source = rights();
    const page = connect(source);
    await page.join();
    const checks = hold(source, "read");
    void page.connection.reauthorize(all);
    await page.say({ kind: "leave" });
    const late = checks.shift();
    checks.end();
    await page.join();
    late.fail();
    await pause(10);
    t.is(page.heard().at(-1), "joined", "the late answer is about the earlier join");
  }));

test("connection: a new check can shorten a grant, and never extends it", (t) =>
  withServer({}, async ({ connect, pause, timers }) => {
    for (const [[first, ...checks], hasEnded] of [
      [[undefined, 500], true],
      [[60_000, 500], true],
      [[500, 60_000], true],
      [[60_000, 59_000], false],
      [[undefined, 500, undefined], false],
    ]) {
      const source = rights({ mayWrite: true, user: "ann", expiresInMs: first });
      const page = connect(source);
      await page.join();
      page.heard();
      for (const expiresInMs of checks) {
        source.grant = { ...source.grant, expiresInMs };
        await page.connection.reauthorize(all);
      }
      t.deepEqual(page.heard(), []);
      await pause(1_000);
      t.deepEqual(page.heard(), hasEnded ? ["rights-changed"] : []);
      page.leave();
      t.is(timers.size, 0);
    }
  }));

test("connection: a reader's update and a query for rights change nothing", (t) =>
  withServer({ roomsMax: 1 }, async ({ connect, documents, read }) => {
    const page = connect(rights({ mayWrite: false, user: "ann" }));
    for (const _ of upTo(2))
      await page.say({ kind: "join", document: "d", replica: "r", token: "", version: new Uint8Array() });
    t.like(page.messages, [
      { replica: "r", user: "ann" },
      { mayWrite: false },
      { user: "ann" },
      { kind: "joined" },
    ]);
    t.is(documents.count, 0);
    await page.join();
    await page.write("graffiti");
    t.like(page.messages.at(-1), { code: "forbidden", isFinal: true });
    t.is(await read("d"), "");
    page.connection.receive(Uint8Array.of(99));
    t.is(page.socket.closed, 1008);
  }));

test("connection: a page that reads slowly catches up in each room, but not in one that it has left", (t) =>
  withServer({ outboxBytesMax: 10 }, async ({ connect, write, pause, timers }) => {
    const page = connect();
    const version = encodeVersion(new Map());
    const texts = upTo(3).map(() => createText({ replica: "page" }));
    const join = (room, document) =>
      page.say({ kind: "join", room, document, replica: "r", token: "", version });
    page.content = { apply() {} };
    for (const room of upTo(3)) await join(room, `${room}`);
    for (const round of upTo(2)) {
      page.socket.bufferedBytes = 1 << 20;
      for (const letter of "abc") for (const room of upTo(3)) await write(`${room}`, letter);
      if (round === 0) {
        await page.say({ kind: "leave", room: 2 });
        page.messages.splice(0, Infinity, ...page.messages.filter(({ room }) => room !== 2));
        await join(2, "new");
        await write("new", "at once");
        t.like(page.messages.at(-1), { kind: "update", room: 2 });
      }
      page.socket.bufferedBytes = 0;
      await pause(50);
      for (const { room, update } of page.messages.splice(0)) if (update?.length) texts[room].apply(update);
      t.deepEqual(texts.map(String), ["abc".repeat(round + 1), "abc".repeat(round + 1), "at once"]);
    }
    page.socket.bufferedBytes = 1 << 20;
    await write("0", "x");
    await page.say(request(1));
    page.leave();
    await pause(1_000);
    t.is(timers.size, 0, "neither the outbox nor a request waits for a closed socket");
  }));

test("connection: requests carry the page's user, and get no result after its rights have ended", (t) =>
  withServer({}, async ({ connect, handlers, pause, warnings }) => {
    const [seen, source] = [[], rights()];
    handlers.slow = async ({ document, user, mayWrite }) => {
      seen.push([document, user, mayWrite]);
      await pause(200);
      if (seen.length === 1) throw new Error("the path of a file");
      return Uint8Array.of(1);
    };
    const page = connect(source);
    await page.join();
    await page.say(request(1));
    await pause(200);
    t.notRegex(page.messages.at(-1).reason, /path/);
    t.regex(warnings.join(), /path of a file/);
    page.heard();
    for (const id of [2, 3]) await page.say(request(id));
    source.grant = { mayWrite: false, user: "ann" };
    await page.connection.reauthorize(all);
    await page.join();
    await page.say(request(4));
    await pause(1_000);
    t.deepEqual(page.heard(), ["rights-changed", "present", "joined", "unavailable", "unavailable", "reply"]);
    t.deepEqual(
      seen,
      [true, true, false].map((mayWrite) => ["d", "ann", mayWrite]),
    );
  }));

test("connection: a page that replaces its old connection keeps its place and its presence", (t) =>
  withServer({ messageBytesMax: 1_024 }, async ({ page, documents, pause }) => {
    const [old, bob] = [await page("ann"), await page("bob")];
    await old.say({ kind: "present", state: "old" });
    const ann = await page("ann");
    await ann.say({ kind: "present", state: "new" });
    t.is(old.heard().at(-1), "replaced");
    old.leave();
    await bob.write("x");
    t.deepEqual([String(ann.content), (await documents.describe("d")).clients], ["x", 2]);
    await ann.say({ kind: "present", state: "x".repeat(2_000) });
    t.deepEqual(
      bob.messages.filter(({ replica }) => replica === "ann").map(({ state }) => state),
      ["old", "", "new", ""],
    );
    t.false(bob.heard().includes("update"), "a page does not get its own update");
    for (const one of [ann, bob]) one.leave();
    await pause(1_000);
    t.is(documents.count, 0);
  }));
