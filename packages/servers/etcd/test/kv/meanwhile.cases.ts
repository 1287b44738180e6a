// Something else happens at every step of a call or a stream, and then nothing more.
import { isDeepStrictEqual } from "node:util";
import test from "ava";
import { Calls } from "../../src/calls.ts";
import * as wire from "../../src/gen/etcd.ts";
import { CallCounts } from "../../src/monitoring/call-counts.ts";
import { addLeases } from "../../src/service/leases.ts";
import { setAlarm } from "../../src/service/maintenance/alarms.ts";
import { Cluster, interject } from "../support/cluster.ts";
import { bytes, calls, changes, operationOf, plain, whole, withWireIds } from "../support/requests.ts";
import { Stream, turns } from "../support/watch-stream.ts";

const range = (count) => Array.from({ length: count }, (_, i) => i);
const put = (key, value, more = {}) => ({ type: "put", key, value, ...more });
const send = (server, name, request) => {
  const [path, message] = (calls[name] ?? changes[name])(request);
  return server.call(path, withWireIds(message), {});
};
const does = (name, request) => (server) => send(server, name, request);
const isOld = { key: "k", end: "", target: "value", relation: "=", operand: "old" };
const isUnset = { key: "flag", end: "", target: "version", relation: "=", operand: 0 };
const keepsValue = (key, lease) => put(key, "", { ignoreValue: true, lease });
const alarm = (member) => (server) =>
  setAlarm(server.backend, { member, type: "NOSPACE" }, true).then(() => {});

const leader = { name: bytes(""), key: bytes("k"), rev: 3, lease: "7" };
const inTurn =
  (...acts) =>
  async (server) => {
    for (const act of acts) await act(server);
  };

const firsts = {
  "a put that keeps its value": does("put", keepsValue("k", 8)),
  "a put that keeps its lease": does("put", put("k", "first", { ignoreLease: true, prevKv: true })),
  "two puts that keep their values": does("txn", {
    compare: [isUnset],
    success: [keepsValue("j", 8), put("x", "1"), keepsValue("k", 8)],
    failure: [keepsValue("k", 0)],
  }),
  "a put in the second branch": does("txn", {
    compare: [{ ...isOld, relation: "!=" }],
    success: [put("x", "2")],
    failure: [keepsValue("k", 8)],
  }),
  "a new user": does("add", { name: "ann" }),
  "a new role": does("addRole", { role: "r" }),
  "an alarm": alarm("1"),
  "a revocation": does("revoke", { ID: 7 }),
  "a put that keeps both": does("put", put("k", "", { ignoreValue: true, ignoreLease: true })),
  "a role for a user": (server) => server.call(...changes.grant({ name: "bob", role: "old" }), {}),
  "a permission": does("grantPermission", { role: "old", perm: { type: 0, key: "k", end: "" } }),
  "a deleted role": does("deleteRole", { role: "old" }),
  "a proclamation": (server) => server.call("Election/Proclaim", { leader, value: bytes("first") }, {}),
  "a resignation": (server) => server.call("Election/Resign", { leader }, {}),
};
const seconds = {
  "the key changes": does("put", put("k", "second", { lease: 8 })),
  "the key is deleted": does("delete", { type: "delete", key: "k" }),
  "only the value changes": does("put", put("k", "second", { lease: 7 })),
  "only the lease changes": does("put", put("k", "old", { lease: 8 })),
  // The key has the same version as before.
  "the key is created again": inTurn(
    does("delete", { type: "delete", key: "k" }),
    does("put", put("k", "second")),
  ),
  "another key changes": does("put", put("j", "second")),
  "the old lease ends": does("revoke", { ID: 7 }),
  "the new lease ends": does("revoke", { ID: 8 }),
  "the role is deleted": does("deleteRole", { role: "old" }),
  "the role changes": does("grantPermission", { role: "old", perm: { type: 1, key: "j", end: "" } }),
  "a condition changes": does("put", put("flag", "1")),
  "the same user is added": does("add", { name: "ann" }),
  "an alarm is raised": alarm("2"),
};

const isShared = (name) => /user|role|permission|alarm/.test(name);

/** Two servers, of which the first has not heard of the keys yet. */
async function prepared() {
  const cluster = new Cluster();
  const [a, b] = [await cluster.server("1"), await cluster.server("2")];
  for (const ID of [7, 8]) await send(b, "grant", { ID, TTL: 60 });
  for (const key of ["j", "k"]) await send(b, "put", put(key, key === "k" ? "old" : "j", { lease: 7 }));
  await send(b, "add", { name: "bob" });
  await send(b, "addRole", { role: "old" });
  return { cluster, a, b };
}

const outcomeOf = (call) => call.then(plain, ({ message }) => message);

async function stateOf(server) {
  const { kvs } = plain(await send(server, "range", { type: "range", key: "\0", end: "\0" }));
  const { accounts, alarms } = server.backend.shared;
  const users = [...accounts.users].map(([name, { roles }]) => [name, roles]);
  return [kvs, users, [...accounts.roles], alarms];
}

test("a call of several steps has the effect of one step, whatever another server does between them [slow]", async (t) => {
  const orders = new Set();
  for (const [name, first] of Object.entries(firsts))
    for (const [otherName, second] of Object.entries(seconds)) {
      // Any change of the shared record has the same effect on a call for keys, and no key concerns the record.
      if (isShared(name) !== isShared(otherName) && otherName !== "an alarm is raised") continue;
      const allowed = [];
      for (const isFirst of [true, false]) {
        const { a, b } = await prepared();
        const early = isFirst ? undefined : await outcomeOf(second(b));
        const own = await outcomeOf(first(a));
        allowed.push([own, isFirst ? await outcomeOf(second(b)) : early, await stateOf(b)]);
      }
      for (let place = 0; ; place++) {
        const { a, b } = await prepared();
        let other = null;
        const progress = interject(a, place, async () => (other = await outcomeOf(second(b))));
        const own = await outcomeOf(first(a));
        if (progress.steps <= place) break;
        const outcome = [own, other, await stateOf(b)];
        const order = allowed.findIndex((one) => isDeepStrictEqual(one, outcome));
        if (order < 0) t.deepEqual(outcome, allowed[1], `${name}, ${otherName} at step ${place}`);
        orders.add(order);
      }
    }
  t.deepEqual([...orders].sort(), [0, 1]);
});

test("an observer ends with the current leader and its value, whenever they change, also if it reads slowly", async (t) => {
  const removal = (key) => ({ type: "delete", key });
  const scripts = [
    [[put("e/1", "b")], [put("e/1", "c")]],
    [[removal("e/1")], [put("e/2", "b")]],
    [[removal("e/1"), removal("e/2")], [put("e/0", "b")], [put("e/1", "c")]],
    [[put("e/2", "b")], [put("e/0", "c")], [removal("e/1")], [removal("e/2")]],
  ];
  let interjected = 0;
  for (const script of scripts)
    for (const early of range(script.length + 1))
      for (const place of [0, 1, 2, 3, "write"]) {
        const cluster = new Cluster();
        const [a, b] = [await cluster.server("1"), await cluster.server("2")];
        for (const key of ["e/1", "e/2"]) await send(b, "put", put(key, "a"));
        const left = [...script];
        const change = () => send(b, "txn", { compare: [], success: left.shift(), failure: [] });
        const rest = async () => {
          interjected += left.length;
          while (left.length > 0) await change();
        };
        const seen = [];
        const write = ({ kv }) => {
          seen.push(plain(kv));
          return place === "write" && seen.length === Math.min(early + 1, 2)
            ? rest().then(() => a.backend.catchUp())
            : undefined;
        };
        const closed = new AbortController();
        const { api } = a.backend;
        const catchUp = api.read.bind(api, { revision: 0, if: [], do: [], else: [] }, {});
        interject(a, place, rest);
        const observing = a.open("Election/Observe", {
          requests: [{ name: bytes("e") }],
          write,
          signal: closed.signal,
        });
        for (let i = 0; i <= script.length; i++) {
          await new Promise(setImmediate);
          if (left.length > 0) await change();
          if (i >= early) await catchUp();
        }
        await new Promise(setImmediate);
        const about = `${JSON.stringify(script)}, ${early}, ${place}`;
        t.deepEqual(seen.at(-1), plain(await b.call("Election/Leader", { name: bytes("e") }, {})).kv, about);
        t.is(new Set(seen.map((kv) => JSON.stringify(kv))).size, seen.length, about);
        closed.abort();
        await observing.catch(() => {});
      }
  t.true(interjected > 50);
});

test("each renewal in a stream is answered in order, also if more arrive than the server works on at once", async (t) => {
  for (const [count, isEnded] of [
    [1, false],
    [256, false],
    [257, true],
    [520, false],
    [520, true],
  ]) {
    const { a } = await prepared();
    const served = new Calls(new CallCounts(), () => true, a.backend.host.clock);
    addLeases(served, a.backend);
    const [asked, answers, room] = [[], [], Promise.withResolvers()];
    let proposed = 0;
    const { propose } = a.backend;
    // Earlier renewals take longer.
    a.backend.propose = async (...args) => {
      if (proposed++ % 100 === 0) await new Promise(setImmediate);
      return propose.apply(a.backend, args);
    };
    const call = {
      headers: new Map([[":path", "/etcdserverpb.Lease/LeaseKeepAlive"]]),
      listen: (onMessage, onEnd) => Object.assign(call, { onMessage, onEnd }),
      write: (message) => answers.push(wire.LeaseKeepAliveResponse.decode(message)) && room.promise,
      close: (code = 0) => answers.push({ ID: "end", TTL: code }),
    };
    const renew = (i) => {
      asked.push(`${7 + (i % 3)}: ${i % 3 < 2 ? 60 : 0}`);
      call.onMessage(wire.LeaseRequest.encode(whole(wire.LeaseRequest, { ID: `${7 + (i % 3)}` })).finish());
    };
    void served.serve(call);
    for (const i of range(count)) renew(i);
    await turns();
    t.deepEqual(
      [proposed, answers.length],
      [Math.min(count, 256), 1],
      "a client that does not read holds the server back",
    );
    renew(count);
    if (isEnded) call.onEnd();
    room.resolve();
    await turns();
    await turns();
    t.is(
      answers.map(({ ID, TTL }) => `${ID}: ${TTL}`).join(),
      [...asked, ...(isEnded ? ["end: 0"] : [])].join(),
    );
  }
});

test("a watch sends all fragments of the latest revision, also if its client pauses and nothing else is written", async (t) => {
  for (const isPaused of [false, true]) {
    const server = await new Cluster().server("a");
    const stream = new Stream(server);
    await stream.create({ key: bytes("a"), rangeEnd: bytes("z") }, { fragment: true });
    const resume = isPaused ? stream.pause() : turns;
    const success = [..."abc"].map((key) =>
      operationOf(put(key, key === "c" ? "x" : "x".repeat(800_000), { lease: "0" })),
    );
    await server.call("KV/Txn", { compare: [], success, failure: [] }, {});
    await turns();
    await resume();
    t.deepEqual(stream.take(), ["0 created", "0 more a=xxxxx b=xxxxx", "0 c=x"]);
    stream.close();
  }
});
