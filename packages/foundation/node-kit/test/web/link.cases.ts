// A page's WebSocket, in a browser whose sockets, timers and events the test controls.
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { addListener, notify, POLICY, WebSocketLink } from "../../src/web/client.ts";

/** Replaces the globals of a page until the end of the test, which must be serial. Each pause is as long as it can be. */
function browser(t, settings = {}) {
  const clock = Object.assign(new ManualClock(1_000_000), { time: 0 });
  const page = {
    clock,
    sockets: [],
    events: [],
    listeners: new Map(),
    unsent: 0,
    probe: async () => ({ status: 502 }),
  };
  class Socket {
    sent = [];
    constructor(url) {
      if (url.includes("blocked")) throw new Error("insecure");
      Object.assign(this, { url, at: clock.now(), isClosed: false });
      page.sockets.push(this);
    }
    send = (data) => this.sent.push(data);
    close = () => (this.isClosed = true);
  }
  const replace = (target, members) => {
    const before = Object.getOwnPropertyDescriptors(target);
    for (const [name, value] of Object.entries(members)) {
      Object.defineProperty(target, name, { value, configurable: true, writable: true });
      t.teardown(() =>
        before[name] ? Object.defineProperty(target, name, before[name]) : delete target[name],
      );
    }
  };
  replace(Math, { random: () => 1 });
  replace(globalThis, {
    WebSocket: Socket,
    setTimeout: (run, ms) => clock.wake(clock.now() + ms, run),
    clearTimeout: (cancel) => cancel(),
    fetch: (url) => page.probe(url),
    location: { host: "a" },
    document: { cookie: "session=secret; coterie-origin-1=1; coterie-origin-2=1" },
    addEventListener: (name, listener, capture) => capture && page.listeners.set(name, listener),
    removeEventListener: (name, _, capture) => capture && page.listeners.delete(name),
  });
  const note =
    (name, text = (value) => value) =>
    (value) =>
      page.events.push(`${name} ${text(value) ?? ""}`.trim());
  page.link = new WebSocketLink({
    urls: ["ws://a", "ws://b"],
    protocols: [],
    checkedProtocol: "checked",
    progressBytes: 100,
    unsentBytes: () => page.unsent,
    sendPing: note("ping", () => clock.now()),
    opened: note("opened", ({ url }) => url),
    diagnosed: note("problem", (problem) => problem?.code),
    ...Object.fromEntries(["received", "dropped", "rejected", "woke"].map((name) => [name, note(name)])),
    ...settings,
  });
  /** Raises an event of the latest socket, and returns what the link has reported since the last call. */
  page.raise = (name, event = {}) => {
    page.sockets.at(-1)[`on${name}`]?.(event);
    return page.events.splice(0);
  };
  page.fail = async (ms) => [page.raise("close", { code: 1006 }), await clock.pass(ms)][0];
  page.emit = (type) => page.listeners.get(type)({ type });
  return clock.pass(0).then(() => page);
}

test.serial(
  "a link tries its addresses in turn, waits longer after each round, and starts over after a reply",
  async (t) => {
    const { link, sockets, fail, raise, clock } = await browser(t, { retryMsMax: 1_500 });
    const pauses = [];
    const failOnce = async () => {
      const since = clock.now();
      await fail(2_000);
      pauses.push(`${sockets.at(-1).url} ${sockets.at(-1).at - since}`);
    };
    for (let i = 0; i < 5; i++) await failOnce();
    t.true(link.isUnreachable);
    raise("open");
    t.like(link, { isOpen: true, isUnreachable: false });
    await failOnce();
    link.resetBackoff();
    await failOnce();
    t.is(pauses.join().replaceAll("ws://", ""), "b 500,a 500,b 1000,a 1000,b 1500,a 1500,b 500");
    t.is(sockets.filter(({ isClosed }) => !isClosed).length, 1);
  },
);

test.serial(
  "a link gives up a connection that does not open, or answers no ping while no data leaves",
  async (t) => {
    const page = await browser(t);
    const { link, sockets, raise, clock, events } = page;
    await clock.pass(20_500);
    t.deepEqual([raise("open"), sockets[0].isClosed], [["dropped false", "opened ws://b"], true]);
    // Events of the earlier socket no longer count.
    sockets[0].onopen?.();
    sockets[0].onmessage?.({ data: "old" });
    sockets[0].onclose({ code: 1006 });
    await clock.pass(25_000);
    link.ping();
    t.deepEqual(raise("message", { data: "pong" }), ["ping 40500", "received pong"]);
    page.unsent = 1_000;
    await clock.pass(20_000);
    for (const leaving of [101, 101, 100]) {
      t.true(link.isOpen);
      page.unsent -= leaving;
      await clock.pass(10_000);
    }
    t.deepEqual(events.splice(0), ["ping 65500", "dropped true"]);
    await clock.pass(500);
    raise("open");
    await clock.pass(20_000);
    t.deepEqual(events, ["ping 116000"], "the next connection is checked too");
  },
);

test.serial(
  "a frozen page disconnects, a woken one connects or pings at once, and a closed link does nothing",
  async (t) => {
    const { link, sockets, raise, clock, emit, fail, listeners } = await browser(t);
    raise("open");
    emit("online");
    emit("freeze");
    t.deepEqual(raise("none"), ["ping 0", "woke", "dropped true"]);
    await clock.pass(60_000);
    for (const type of ["resume", "pageshow"]) emit(type);
    await fail(100);
    emit("freeze");
    t.deepEqual([sockets.length, clock.alarms.size], [2, 0]);
    emit("visibilitychange");
    await fail(100);
    emit("online");
    t.deepEqual([sockets.length, clock.alarms.size], [4, 1]);
    await fail(100);
    link.close();
    link.wake();
    link.reconnect();
    t.deepEqual([sockets.length, clock.alarms.size, listeners.size], [4, 0, 0]);
  },
);

test.serial(
  "a link shows its origin cookies only to the page's own server, and only if that asks",
  async (t) => {
    const { link, sockets, raise, fail } = await browser(t);
    for (const protocol of ["checked", "checked", "plain"]) {
      Object.assign(sockets.at(-1), { protocol });
      raise("open");
      await fail(1_000);
    }
    link.close();
    t.deepEqual(
      sockets.map(({ sent, isClosed }) => isClosed && sent),
      [["coterie-origin-1 coterie-origin-2"], [""], [], []],
    );
  },
);

test.serial(
  "a link reports each problem once until a message arrives, and leaves a rejection to its owner",
  async (t) => {
    const { raise, clock, sockets } = await browser(t, { urls: ["ws://blocked", "ws://a"] });
    await clock.pass(500);
    t.deepEqual(raise("open"), ["problem blocked", "dropped false", "opened ws://a"]);
    t.deepEqual(raise("close", { code: 4403 }), ["problem origin", "dropped true"]);
    await clock.pass(1_500);
    raise("open");
    t.deepEqual(
      [raise("message", { data: 1 }), raise("message", { data: 2 })],
      [["problem", "received 1"], ["received 2"]],
    );
    t.deepEqual(raise("close", { code: POLICY, reason: "invalid" }), ["rejected invalid"]);
    await clock.pass(5_000);
    t.is(sockets.length, 2);
  },
);

test.serial(
  "a link blames the proxy only if HTTP has answered twice in a row while no WebSocket could be opened",
  async (t) => {
    const page = await browser(t, { urls: ["wss://a"], retryMsMax: 500 });
    const problemsAfter = async (...statuses) => {
      const seen = [];
      for (const status of statuses) {
        page.probe = async (url) =>
          status && url === "https://a" ? { status: await status } : Promise.reject(new Error("down"));
        seen.push(...(await page.fail(500)));
      }
      return [...seen, ...page.raise("none")].filter((event) => event.startsWith("problem"));
    };
    t.deepEqual(await problemsAfter(404, 404, 502, 404, undefined, 501), []);
    t.deepEqual(await problemsAfter(200, 200, 504), ["problem no-upgrade", "problem"]);
    // An answer says nothing once a later connection has opened.
    const late = Promise.withResolvers();
    await problemsAfter(200, late.promise);
    page.raise("open");
    late.resolve(200);
    t.deepEqual(await problemsAfter(200, 200, 200), []);
  },
);

test.serial("a listener that throws is reported, and the other listeners are still called", (t) => {
  const [{ queueMicrotask }, reported, called, listeners] = [globalThis, [], [], new Set()];
  const removers = ["first", "throws", "removed", "last"].map((name) => addListener(listeners, name));
  removers[2]();
  globalThis.queueMicrotask = (report) => reported.push(report);
  notify(listeners, (name) => called.push(name === "throws" ? JSON.parse(name) : name));
  globalThis.queueMicrotask = queueMicrotask;
  t.deepEqual(called, ["first", "last"]);
  t.throws(reported[0], { name: "SyntaxError" });
});

test("notify calls neither a listener that is added meanwhile, nor one that is removed", (t) => {
  const listeners = new Set(["first", "removed"]);
  const called = [];
  notify(listeners, (listener) => {
    called.push(listener);
    listeners.delete("removed");
    listeners.add("added");
  });
  t.deepEqual(called, ["first"]);
});
