// A gateway's connections in virtual time. The test plays the page and its socket.
import { EventEmitter } from "node:events";
import { BusyError, StoppedError, TimeoutError } from "@coterie/host";
import { apiOf } from "@coterie/store/internal/face";
import test from "ava";
import { accessOf } from "../../src/gateway/access.ts";
import { Connection } from "../../src/gateway/connection.ts";
import { parseMessage } from "../../src/gateway/parse.ts";
import { PresenceLists } from "../../src/gateway/presence-lists.ts";
import { PresenceWriter } from "../../src/gateway/presence-writer.ts";
import { problemOf } from "../../src/gateway/problems.ts";
import { ObjectLimitError, ObjectVersionError, OutcomeUnknownError } from "../../src/index.ts";
import { onObjects, upTo } from "../support/store.ts";

/** While `isStalled`, the page reads nothing. */
class Socket extends EventEmitter {
  sent = [];
  unread = [];
  pings = 0;
  isPaused = false;
  isStalled = false;
  get bufferedAmount() {
    return this.unread.length;
  }
  send(text, written) {
    this.unread.push([JSON.parse(text), written]);
    queueMicrotask(() => this.read());
  }
  read() {
    while (!this.isStalled && this.unread.length > 0) {
      const [message, written] = this.unread.shift();
      this.sent.push(message);
      written();
    }
  }
  pause = () => (this.isPaused = true);
  resume = () => (this.isPaused = false);
  ping = () => this.pings++;
  close = (code) => (this.code = code);
  terminate = () => (this.isTerminated = this.emit("close"));
}

function define({ pause }) {
  const validate = async (value) => {
    await pause(value.checkMs ?? 0);
    return value.isBad ? { issues: [{ message: "bad" }] } : { value: value.word };
  };
  const schema = { "~standard": { validate } };
  const note = (object, word) => object.state.push(word ?? "nothing") && object.state.join();
  const methods = {
    note,
    again: note,
    plain: note,
    read: ({ state }) => state.join(),
    say: (object, count) => upTo(count).forEach(object.broadcast),
  };
  const room = { initial: [], methods, browser: { note: schema, again: schema, plain: true, read: true } };
  return { room, hall: room };
}

const session = "0".repeat(32);
const opening = { kind: "open", channel: 1, type: "room", name: "a", token: "ada", session };

/** After `act`, all pages drop their sockets. Then the gateway must have no timer, watch, subscription or presence. */
const withGateway = (t, given, act) =>
  onObjects(define, { broadcastsKept: 40 }, async (scene) => {
    const { host, store, pause, objects, replaced } = scene;
    const [timers, watches, sockets, errors] = [new Set(), [], [], []];
    const later = (ms, run) => {
      const stop = host.clock.wake(host.clock.now() + ms, () => timers.delete(stop) && run());
      timers.add(stop);
      return () => timers.delete(stop) && stop();
    };
    const watched = replaced({ watch: (keys, wait) => watches.push(wait.signal) && store.watch(keys, wait) });
    const options = {
      authorize: ({ token }) => ({ rights: "write", user: token }),
      objectsMax: 4,
      callsMax: 4,
      outboxBytesMax: 2,
      ...given,
    };
    const parts = {
      ...{ objects, options, later, report: (error) => errors.push(error.name) },
      presenceWriter: new PresenceWriter(store, later, 600_000),
      presenceLists: new PresenceLists(watched, later, 9),
    };
    const connect = () => {
      const socket = new Socket();
      sockets.push(socket);
      const send = (message) => socket.emit("message", JSON.stringify(message));
      return {
        socket,
        send,
        connection: new Connection(socket, {}, parts),
        open: (more) => send({ ...opening, ...more }),
        call: (id, method, argument, more) =>
          send({ kind: "call", channel: 1, id, method, argument, ...more }),
        /** The messages of the next `ms`, and those that were not told yet. */
        async heard(ms = 100, ignored = /limits|presence/) {
          await pause(ms);
          return socket.sent
            .splice(0)
            .filter(({ kind }) => !ignored.test(kind))
            .map(({ kind, problem, value, users, sequence }) =>
              `${kind} ${problem?.code ?? value ?? users ?? sequence ?? ""}`.trim(),
            );
        },
      };
    };
    const present = async () =>
      (await store.range({ prefix: "$objects/presence/" })).entries.map(({ value }) => value);
    await act({
      ...scene,
      options,
      connect,
      present,
      errors,
      say: (count) => objects.call("room", "a", "say", [count]),
    });
    for (const socket of sockets) socket.emit("close");
    await pause(1_500);
    t.deepEqual(
      [
        timers.size,
        watches.filter(({ aborted }) => !aborted),
        scene.metric("subscriptions"),
        await present(),
      ],
      [0, [], 0, []],
    );
  });

test("channels: a page that leaves at any point of opening an object gets nothing more, and leaves nothing", (t) =>
  withGateway(t, { objectsMax: 1 }, async ({ options, connect, pause, present, metric, once, errors }) => {
    options.authorize = () => pause(1).then(() => ({ rights: "write", user: "ada", expiresInMs: 60_000 }));
    const [page, seen] = [connect(), new Set()];
    for (const i of upTo(24)) {
      once("txn", /"range"/, (real) => real().finally(() => pause(1)));
      page.open({ channel: i, load: { method: "note", argument: { checkMs: 1, word: "" } } });
      await pause(i / 2);
      seen.add((await page.heard(0)).map((text) => text.split(" ")[0]).join());
      page.send({ kind: "close", channel: i });
      t.deepEqual([await page.heard(100, /limits/), await present(), metric("subscriptions")], [[], [], 0]);
    }
    for (const i of upTo(24, 24)) {
      page.open({ channel: i });
      await pause(10);
      page.send({ kind: "close", channel: i });
    }
    t.deepEqual([[...seen], errors], [["", "loaded", "loaded,opened"], []]);

    page.socket.isStalled = true;
    for (const _ of upTo(3)) page.send({ kind: "ping" });
    for (const channel of upTo(3, 50)) {
      page.open({ channel });
      await pause(20);
      page.send({ kind: "close", channel });
    }
    await pause(20);
    t.deepEqual(
      [
        page.socket.unread.filter(([{ kind }]) => kind === "closed"),
        await present(),
        metric("subscriptions"),
      ],
      [[], [], 0],
    );
  }));

test("channels: calls keep their order behind a slow schema, and none runs before the grant or after the close", (t) =>
  withGateway(t, {}, async ({ connect, objects, onceCalled }) => {
    const page = connect();
    page.open();
    page.call(0, "note", { word: "early" });
    t.deepEqual(await page.heard(), ["error unavailable", "opened 0"]);
    page.call(1, "note", { word: "a", checkMs: 20 });
    page.call(2, "note", { isBad: true, checkMs: 10 });
    page.call(3, "note", { word: "b" });
    page.call(4, "plain", "unchecked");
    page.call(5, "note", { word: "too many" });
    t.deepEqual((await page.heard()).sort(), [
      "error invalid",
      "error unavailable",
      "result a",
      "result a,b",
      "result a,b,nothing",
    ]);
    for (const _ of upTo(5)) {
      page.call(6, "note", {}, { channel: 9 });
      await page.heard(1);
    }
    onceCalled(/"ageMs":70,"caller":\{"user":"ada"/, (real) => real());
    page.call(1, "note", { word: "a" }, { ageMs: 70 });
    page.call(1, "again", { word: "c" });
    t.deepEqual(await page.heard(), ["result a", "result a,b,nothing,c"]);
    page.call(7, "note", { word: "late", checkMs: 20 });
    page.send({ kind: "close", channel: 1 });
    t.deepEqual([await page.heard(), await objects.call("room", "a", "read")], [[], "a,b,nothing,c"]);
  }));

test("channels: a load needs the same rights as a call, and a passing failure lets the page try again", (t) =>
  withGateway(t, {}, async ({ connect, options, onceCalled, errors }) => {
    const page = connect();
    for (const [error, code] of [
      [new BusyError(""), "unavailable"],
      [new Error(""), "unavailable"],
      [new ObjectLimitError(""), "limit"],
    ]) {
      onceCalled(/"read"/, () => Promise.reject(error));
      page.open({ load: { method: "read" } });
      t.deepEqual(await page.heard(), [`closed ${code}`]);
    }
    t.deepEqual(errors, ["Error", "ObjectLimitError"]);
    for (const [grant, method] of [
      ["read", "read"],
      [{ rights: "write", methods: ["read"] }, "plain"],
      ["write", "say"],
    ]) {
      options.authorize = () => grant;
      page.open({ load: { method } });
      t.deepEqual(await page.heard(), ["closed forbidden"]);
    }
    options.authorize = () => new Promise(() => {});
    page.open();
    t.deepEqual(await page.heard(15_100), ["closed unavailable"]);
  }));

test("channels: reauthorize ends exactly the selected grants that have changed, failed or are still being read", (t) =>
  withGateway(t, {}, async ({ connect, options, pause }) => {
    const grant = { rights: "write", methods: ["read"], data: 1 };
    const visits = [{}, { type: "hall" }, { name: "b" }, { token: "7" }];
    for (const [select, change, wanted] of [
      [{}, () => ({}), []],
      [{ type: "room" }, () => ({ data: 2 }), [0, 2, 3]],
      [{ name: "a" }, () => ({ methods: [] }), [0, 1, 3]],
      [{ user: 7 }, () => ({ rights: "read" }), [3]],
      [{ type: "room", name: "a", user: "ada" }, () => ({ user: "eve" }), [0]],
      [{}, () => Promise.reject(new Error()), [0, 1, 2, 3]],
    ]) {
      options.authorize = ({ token }) => ({ ...grant, user: token });
      const page = connect();
      for (const [channel, more] of visits.entries()) page.open({ channel, ...more });
      await page.heard();
      options.authorize = async ({ token }) => ({ ...grant, user: token, ...(await change()) });
      await Promise.all([...page.connection.channels.values()].map((channel) => channel.reauthorize(select)));
      t.deepEqual(
        upTo(4).filter((channel) => !page.connection.channels.has(channel)),
        wanted,
      );
    }
    options.authorize = () => pause(50).then(() => "write");
    const page = connect();
    page.open();
    await page.connection.channels.get(1).reauthorize({ user: "ada" });
    t.deepEqual(await page.heard(), ["closed unavailable"]);
  }));

test("channels: a user stays present for a second after the grant has ended, but gets no broadcast", (t) =>
  withGateway(t, {}, async ({ connect, options, present, say }) => {
    options.authorize = () => ({ rights: "read", user: "ada", expiresInMs: 500 });
    const page = connect();
    page.open();
    t.deepEqual([await page.heard(490), await page.heard(20)], [["opened 0"], ["closed unavailable"]]);
    await say(1);
    t.deepEqual([await page.heard(900), await present()], [[], ["ada"]]);
    t.deepEqual([await page.heard(200), await present()], [[], []]);
  }));

test("channels: a slow page gets only the latest presence, and a gap instead of the broadcasts that are lost", (t) =>
  withGateway(t, {}, async ({ connect, say, pause, onceCalled, present }) => {
    const [page, others] = [connect(), connect()];
    page.open({ load: { method: "read" } });
    t.deepEqual(await page.heard(100, /limits/), ["loaded", "opened 0", "presence ada"]);
    const fallBehind = async () => {
      page.socket.isStalled = true;
      for (const _ of upTo(3)) page.send({ kind: "ping" });
      for (const _ of upTo(3)) await say(30);
    };
    const catchUp = async () => {
      t.deepEqual([page.socket.unread.length, page.socket.isPaused], [3, true]);
      page.socket.isStalled = false;
      page.socket.read();
      return page.heard(200, /pong|message/);
    };
    await fallBehind();
    for (const [channel, token] of ["bob", "cy"].entries()) {
      others.open({ channel, token });
      await pause(100);
    }
    t.deepEqual(await catchUp(), ["presence ada,bob,cy", "gap", "loaded", "opened 90"]);
    await say(1);
    others.socket.emit("close");
    t.deepEqual(await page.heard(100, /pong/), ["message 91", "presence ada"]);
    await fallBehind();
    onceCalled(/"read"/, (real) => real().finally(() => say(41)));
    t.deepEqual([await catchUp(), await present()], [["gap", "loaded", "gap", "closed unavailable"], []]);
  }));

test("channels: objects that are closed while they open count until their work has ended", (t) =>
  withGateway(t, { objectsMax: 1 }, async ({ connect, options, pause }) => {
    options.authorize = () => pause(50).then(() => "read");
    const page = connect();
    for (const channel of upTo(3)) {
      page.open({ channel });
      page.send({ kind: "close", channel });
    }
    t.deepEqual(await page.heard(), ["closed unavailable"]);
    page.open();
    t.deepEqual(await page.heard(), ["opened 0"]);
    page.open();
    page.open({ channel: 2 });
    t.deepEqual(
      [await page.heard(990), page.socket.code, page.connection.channels.size, page.socket.isTerminated],
      [[], 1008, 0, undefined],
    );
    await pause(20);
    t.true(page.socket.isTerminated);
  }));

test("channels: only a page that shows no sign of life is disconnected", (t) =>
  withGateway(t, {}, async ({ connect, pause }) => {
    const pages = upTo(4).map(connect);
    const [, answering, sending, reading] = pages;
    for (const _ of upTo(3)) {
      answering.socket.emit("pong");
      sending.send({ kind: "close", channel: 1 });
      reading.socket.isStalled = true;
      for (const _ of upTo(3)) reading.socket.emit("ping");
      t.true(reading.socket.isPaused);
      reading.socket.isStalled = false;
      await pause(35_000);
    }
    t.deepEqual(
      pages.map(({ socket }) => socket.isTerminated),
      [true, undefined, undefined, undefined],
    );
  }));

test("channels: a page learns of each error only its kind, and whether the call may have taken effect", (t) => {
  for (const mayCommit of [true, false])
    for (const [Class, code] of [
      [BusyError, "busy"],
      [ObjectLimitError, "limit"],
      [TimeoutError, "unavailable"],
      [StoppedError, "unavailable"],
      [ObjectVersionError, "unavailable"],
      [OutcomeUnknownError, "internal"],
    ]) {
      const problem = problemOf(Object.assign(new Class("secret"), { mayCommit }));
      t.deepEqual(
        [problem.code, problem.mayCommit, /secret/.test(problem.message)],
        [code, mayCommit, false],
      );
    }
});

test("channels: grants and messages are checked field by field", (t) => {
  for (const expiresInMs of [0, -1, Number.NaN]) t.is(accessOf({ rights: "write", expiresInMs }), undefined);
  for (const grant of [
    true,
    "admin",
    { rights: "read", methods: "read" },
    { rights: "read", user: "x".repeat(257) },
  ])
    t.throws(() => accessOf(grant), { instanceOf: TypeError });
  const grant = { rights: "read", user: 0, methods: ["read"], data: [1] };
  const access = accessOf(grant);
  for (const list of [grant.methods, grant.data]) list.push("more");
  t.deepEqual([access.caller, access.methods], [{ user: "0", rights: "read", data: [1] }, ["read"]]);

  const call = { kind: "call", channel: 0, id: 0, method: "m", ageMs: 0 };
  for (const message of [call, { ...opening, after: 0, history: "h", load: { method: "m" } }]) {
    t.deepEqual(parseMessage(JSON.stringify(message)), message);
    for (const field of Object.keys(message))
      for (const value of [-1, 0.5, {}])
        t.is(parseMessage(JSON.stringify({ ...message, [field]: value })), undefined, field);
  }
  t.is(parseMessage(JSON.stringify({ ...opening, session: "0" })), undefined);
});

test("channels: users are written again after their lease is lost, and a gateway that closes keeps no lease", (t) =>
  onObjects(define, {}, async ({ host, store, replaced, pause }) => {
    const leases = [];
    const slow = replaced({
      lease: ({ ttlMs }) =>
        store.lease({ ttlMs }).then((lease) => leases.push(lease) && pause(10).then(() => lease)),
    });
    const open = () =>
      new PresenceWriter(slow, (ms, run) => host.clock.wake(host.clock.now() + ms, run), 600);
    const present = async () => (await store.range({ prefix: "a/" })).entries.length;
    const [writer, closing] = [open(), open()];
    writer.add("a/", "ada");
    await pause(100);
    await apiOf(store).propose({ type: "revoke", lease: leases[0].id });
    await pause(600);
    t.is(await present(), 1);
    closing.add("a/", "bob");
    await pause(5);
    await Promise.all([writer.close(), closing.close()]);
    await pause(50);
    t.deepEqual([await present(), leases.length], [0, 3]);
    for (const lease of leases) await t.throwsAsync(store.put("a/late", "", { lease }));
  }));
