// A page's objects and calls. The test plays the gateway, and replaces the global timers.
import { getEventListeners } from "node:events";
import test from "ava";
import { Calls } from "../../src/client/calls.ts";
import { OpenObject } from "../../src/client/open-object.ts";
import { manualClock, settled } from "../support/clock.ts";

/** `act` awaits only promises that need no timer, so no other code sees the replaced timers. */
function onPage(title, act) {
  test.serial(`pages: ${title}`, async (t) => {
    const [clock, sent, { setTimeout, clearTimeout }, { now }] = [manualClock(), [], globalThis, Date];
    const session = {
      ...{
        id: "s",
        token: "t",
        objects: new Set(),
        channels: new Map(),
        lastChannel: 0,
        reconnects: 0,
        limits: { callsMax: 2 },
      },
      send: (message) => void sent.push(structuredClone(message)),
      reconnect: () => session.reconnects++,
    };
    session.calls = new Calls(session, 600_000);
    const open = async (options = {}, isOnline = true) => {
      const object = new OpenObject(session, "room", "a", options);
      session.objects.add(object);
      void object.connect();
      await settled();
      if (isOnline) object.receive(opened);
      return object;
    };
    const pass = async (ms) => {
      await settled();
      clock.pass(ms);
      await settled();
      return sent.splice(0);
    };
    Object.assign(globalThis, {
      setTimeout: (run, ms) => clock.wake(clock.now() + ms, run),
      clearTimeout: (cancel) => cancel(),
    });
    Date.now = clock.wall;
    try {
      await act(t, { session, open, pass, clock });
      for (const object of session.objects) object.close();
      t.deepEqual([clock.timers.size, session.channels.size, session.objects.size], [0, 0, 0]);
    } finally {
      Object.assign(globalThis, { setTimeout, clearTimeout });
      Date.now = now;
    }
  });
}

const opened = { kind: "opened", sequence: 0, history: "h", user: "ada" };
const unavailable = { kind: "closed", problem: { code: "unavailable" } };
const endOf = (call) => call.catch((error) => `${error.code} ${error.mayCommit}`);
const kindsOf = (messages) => messages.map(({ kind, channel }) => `${kind} ${channel}`);

onPage(
  "a token that comes late, fails or hangs opens only the latest channel",
  async (t, { session, open, pass }) => {
    const tokens = [];
    session.token = () => tokens[tokens.push(Promise.withResolvers()) - 1].promise;
    const object = await open({}, false);
    for (const _ of [2, 3]) void object.connect();
    await pass(0);
    tokens[0].resolve("old");
    tokens[1].reject(new Error());
    t.deepEqual([await pass(14_000), object.error], [[], undefined]);
    t.deepEqual([kindsOf(await pass(2_000)), object.error.code], [["close 3"], "unavailable"]);
    tokens[3].reject(new Error());
    await pass(1_000);
    tokens[4].resolve("new");
    t.like(await pass(60_000), [{ kind: "open", channel: 5, token: "new" }]);
    void object.connect();
    await pass(0);
    object.close();
    tokens[5].resolve("late");
    t.deepEqual(kindsOf(await pass(60_000)), ["close 6"]);
  },
);

onPage(
  "an object continues after its last broadcast or load, and from the start after a gap",
  async (t, { open, pass }) => {
    const argument = [1];
    const object = await open({ load: "read", argument, after: 3, history: "g" }, false);
    argument.push(2);
    for (const [event, after, history] of [
      [{ kind: "presence", users: [] }, 3, "g"],
      [{ ...opened, sequence: 3 }, 3, "h"],
      [{ kind: "message", sequence: 4 }, 4, "h"],
      [{ kind: "gap" }, undefined, undefined],
      [{ kind: "loaded", sequence: 0, history: "i" }, 0, "i"],
    ]) {
      object.receive(event);
      object.receive(unavailable);
      t.like((await pass(3_000)).at(-1), {
        kind: "open",
        after,
        history,
        load: { method: "read", argument: [1] },
      });
    }
  },
);

onPage(
  "a call waits until its object is online, and each repetition has its first argument and age",
  async (t, { open, pass }) => {
    const object = await open({}, false);
    const [argument, { signal }] = [[1], new AbortController()];
    const call = endOf(object.call("add", argument, { signal }));
    argument.push(2);
    t.deepEqual(kindsOf(await pass(1_000)), ["open 1"]);
    object.receive(opened);
    const ages = [];
    for (const mayCommit of [false, true, false]) {
      object.receive({ kind: "error", id: 1, problem: { code: "unavailable", mayCommit } });
      ages.push(...(await pass(500)).map(({ ageMs }) => ageMs));
    }
    t.deepEqual(ages, [undefined, undefined, 1_000, 1_500]);
    object.disconnected();
    await object.connect();
    t.deepEqual(kindsOf(await pass(500)), ["close 1", "open 2"]);
    object.receive(opened);
    t.like(await pass(0), [{ channel: 2, id: 1, argument: [1], ageMs: 2_000 }]);
    object.receive({ kind: "error", id: 1, problem: { code: "busy", mayCommit: false } });
    t.deepEqual([await call, getEventListeners(signal, "abort")], ["busy true", []]);
  },
);

onPage(
  "an object that goes offline or is closed makes room for the calls of the others",
  async (t, { open, pass }) => {
    const [a, b, c, d] = [await open(), await open(), await open(), await open()];
    const calls = [a, b, b, c, d].map((object) => endOf(object.call("add")));
    t.deepEqual(kindsOf(await pass(0)).slice(4), ["call 1", "call 2"]);
    a.receive(unavailable);
    t.deepEqual(kindsOf(await pass(0)), ["close 1", "call 3"]);
    b.receive({ kind: "closed", problem: { code: "forbidden" } });
    t.deepEqual(kindsOf(await pass(0)), ["close 2", "call 4"]);
    a.close();
    t.deepEqual(await Promise.all([...calls.slice(0, 3), endOf(b.call("add"))]), [
      "closed true",
      "forbidden true",
      "forbidden false",
      "forbidden false",
    ]);
    t.deepEqual(kindsOf(await pass(5_000)), []);
    const abort = new AbortController();
    const aborted = c.call("add", 1, { signal: abort.signal }).catch(String);
    c.receive({ kind: "result", id: 4 });
    c.receive({ kind: "error", id: 6, problem: { code: "unavailable" } });
    void endOf(c.call("add"));
    await pass(0);
    abort.abort("aborted");
    t.like([await aborted, await pass(0)], ["aborted", [{ id: 7 }]]);
    t.is(await c.call("add", 1, { signal: abort.signal }).catch(String), "aborted");
  },
);

onPage(
  "the client tries its next address after three failures in a row, unless an object is online",
  async (t, { session, open, pass }) => {
    const [a, b] = [await open(), await open()];
    const fail = async (count) => {
      for (let i = 0; i < count; i++) {
        a.receive(unavailable);
        t.is((await pass(3_000)).at(-1).kind, "open");
      }
      return session.reconnects;
    };
    t.is(await fail(8), 0);
    b.close();
    a.receive(opened);
    t.deepEqual([await fail(2), await fail(1), await fail(3)], [0, 1, 2]);
  },
);

onPage(
  "invalid options and arguments are refused, and so is an open that is too large",
  async (t, { session, open, pass }) => {
    for (const [type, options] of [
      [1, {}],
      ["room", { after: -1 }],
      ["room", { load: "read", argument: Symbol() }],
    ])
      t.throws(() => new OpenObject(session, type, "a", options), { code: "invalid" });
    const object = await open({}, false);
    t.deepEqual(
      [await endOf(object.call("add", Symbol())), await endOf(object.call("add", 1, { timeoutMs: 0 }))],
      Array(2).fill("invalid false"),
    );
    const patient = endOf(object.call("add", 1, { timeoutMs: Number.POSITIVE_INFINITY }));
    await pass(0);
    session.send = () => ({ code: "limit" });
    await object.connect();
    t.deepEqual([object.status, await patient], ["closed", "limit false"]);
  },
);

onPage("10,000 calls may wait for a connection, and no more", async (t, { session, open }) => {
  session.limits = undefined;
  const object = await open({}, false);
  for (let i = 0; i < 10_000; i++) session.calls.add(object, {}, {}).catch(() => {});
  t.is(await endOf(object.call("add")), "busy false");
  session.calls.rejectAll(object, { code: "closed" });
});
