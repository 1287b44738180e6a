// What a membership asks of its host, and how its calls end.
import { idle, outcomeOf } from "@coterie/test-support";
import test from "ava";
import { hashText } from "../../src/core/membership/member-list.ts";
import { State } from "../../src/gen/membership.ts";
import { createMembership } from "../../src/index.ts";
import { HandHosts } from "../support/hand-hosts.ts";

/** The member a. `hear` gives it a record as gossip. */
function alone(options = {}, changes = {}) {
  const hosts = new HandHosts();
  const host = hosts.host("a", changes);
  const a = createMembership(host, { cluster: "c", ...options });
  const hear = (id, state = State.ALIVE, incarnation = 1, address = `hand://${id}`) => {
    const records = [{ id, address, state, incarnation, metadata: new Uint8Array(), accuser: "" }];
    host.channels.get("membership").receiver("other", { cluster: hashText("c"), records, events: [] });
    return idle();
  };
  return { hosts, clock: hosts.clock, host, a, hear };
}

async function pair(settings) {
  const first = alone({ settings });
  const b = createMembership(first.hosts.host("b"), { cluster: "c", seeds: ["hand://a"], settings });
  await first.clock.pass(3_000);
  return { ...first, b };
}

const answersTo = (query) =>
  outcomeOf(Array.fromAsync(query, ({ from, payload }) => `${from} ${payload.length}`));

test("the transport follows the members' addresses, and an invalid one does not stop the node", async (t) => {
  const { clock, host, a, hear } = alone({ settings: { forgetAfterMs: 5_000, healIntervalMs: 1_000 } });
  const conflicts = [];
  a.on("conflict", ({ address }) => conflicts.push(address));
  await hear("b");
  await hear("b", State.LEFT, 2, "hand://moved");
  await hear("c", State.ALIVE, 1, "nonsense");
  await hear("a", State.ALIVE, a.self.incarnation + 1, "hand://twin");
  t.deepEqual(
    [a.alive().map(({ id }) => id), a.member("a"), conflicts],
    [["a", "c"], a.self, ["hand://twin"]],
  );
  await clock.pass(7_000);
  t.deepEqual(host.calls, ["connect b hand://b", "connect b hand://moved", "disconnect b"]);
  t.deepEqual([a.member("b"), host.failed.aborted], [undefined, false]);
});

test("a forgotten member stays in the transport while another protocol uses its link", async (t) => {
  const { clock, host, hear } = alone({ settings: { forgetAfterMs: 5_000, healIntervalMs: 1_000 } });
  let links = { b: { queuedBytes: 1, silentMs: Infinity }, c: { queuedBytes: 0, silentMs: 10 } };
  host.transport.link = (id) => links[id];
  const forget = async (ids) => {
    for (const id of ids) await hear(id, State.LEFT);
    await clock.pass(7_000);
    return host.calls.splice(0).filter((call) => call.startsWith("disconnect"));
  };
  t.deepEqual(await forget("bcd"), ["disconnect d"]);
  links = { c: links.c };
  t.deepEqual(await forget("e"), ["disconnect b", "disconnect e"]);
});

test("a suspected member counts as alive, and a flapping one as failed until it is reported again", async (t) => {
  const { a, hear, clock } = alone({ settings: { flapsMax: 1 } });
  const view = () => [a.member("b").state, a.members()[1].state, a.alive().length, a.fingerprint()];
  const lonely = a.fingerprint();
  await hear("b", State.SUSPECT);
  t.deepEqual(view().slice(0, 3), ["suspect", "suspect", 2]);
  for (const incarnation of [1, 2]) {
    await hear("b", State.DEAD, incarnation);
    await clock.pass(4_000);
    await hear("b", State.ALIVE, incarnation + 1);
  }
  t.deepEqual(view(), ["failed", "failed", 1, lonely]);
  await hear("b", State.SUSPECT, 3);
  t.deepEqual(view(), ["failed", "failed", 1, lonely]);
});

test("a seed is asked once at a time, again after a failure, and not used if it is this node or the node has stopped", async (t) => {
  const hosts = new HandHosts();
  const host = hosts.host("a");
  const searches = [];
  host.transport.discover = (_, { signal }) => {
    searches.push({ ...Promise.withResolvers(), signal });
    return searches.at(-1).promise;
  };
  const a = createMembership(host, { seeds: ["hand://seed"] });
  for (const [i, end] of [({ reject }) => reject(new Error()), ({ resolve }) => resolve("a")].entries()) {
    await hosts.clock.pass(5_000);
    t.is(searches.length, i + 1);
    end(searches[i]);
  }
  await hosts.clock.pass(5_000);
  await a[Symbol.asyncDispose]();
  searches[2].resolve("b");
  await idle();
  t.deepEqual([host.calls, hosts.sent, host.warnings, searches[2].signal.aborted], [[], [], [], true]);
});

test("an invalid seed causes one warning, however often it is tried", async (t) => {
  const { clock, host } = alone({ seeds: ["nonsense", "hand://down"] });
  await clock.pass(10_000);
  t.true(host.calls.filter((call) => call === "discover nonsense").length > 3);
  t.is(host.warnings.length, 1);
});

test("stored addresses are used only when the host allows it, also by a node without seeds", async (t) => {
  const { hosts, clock, a } = await pair();
  await a[Symbol.asyncDispose]();
  hosts.loses = ({ to }) => to === "a";
  const recalled = Promise.withResolvers();
  const host = hosts.host("a", { recall: () => recalled.promise });
  createMembership(host, { cluster: "c" });
  await clock.pass(3_000);
  t.deepEqual(host.calls, []);
  recalled.resolve();
  await clock.pass(1);
  t.deepEqual(host.calls, ["discover hand://b", "connect b hand://b"]);
});

test("ready needs another member unless the node is its only seed, and then answers every caller", async (t) => {
  const own = outcomeOf(alone({ seeds: ["hand://a"] }).a.ready());
  const { a, hear } = alone({ seeds: ["hand://a", "hand://b"] });
  const calls = [a.ready(), a.ready()].map(outcomeOf);
  await hear("gone", State.DEAD);
  t.like([own, ...calls], [{ is: "done" }, { is: "pending" }, { is: "pending" }]);
  await hear("b");
  calls.push(outcomeOf(a.ready()));
  await idle();
  t.like(calls, Array(3).fill({ is: "done" }));
});

for (const [how, stop] of Object.entries({
  "is disposed of": ({ a }) => a[Symbol.asyncDispose](),
  "loses its host": ({ host }) => host.fail(new Error("the disk is gone")),
  leaves: ({ a, hosts }) => hosts.finish(a.leave()),
}))
  test(`a member that ${how} ends every call and loop, and keeps no timer`, async (t) => {
    const node = alone({ seeds: ["hand://down"] });
    const { a, host, clock } = node;
    const pending = [outcomeOf(a.ready()), answersTo(a.query("x")), answersTo(a.query("y"))];
    const loops = [a, a].map((changes) => outcomeOf(Array.fromAsync(changes)));
    await clock.pass(10);
    await stop(node);
    loops.push(outcomeOf(Array.fromAsync(a)), outcomeOf(a.leave()));
    pending.push(outcomeOf(a.ready()));
    await idle();
    t.like(pending, Array(4).fill({ error: { code: "GOSSIP_STOPPED" } }));
    t.like(loops, Array(4).fill({ is: "done" }));
    for (const call of [() => a.update({}), () => a.query("x")]) t.throws(call, { code: "GOSSIP_STOPPED" });
    t.deepEqual([clock.alarms.size, a.metrics().queries], [0, 0]);
    await a[Symbol.asyncDispose]();
    t.is(host.channels.size, 0);
  });

test("a member that stops after a change does not write its addresses later", async (t) => {
  const { a, clock, hear } = alone();
  await hear("b");
  await a[Symbol.asyncDispose]();
  t.is(clock.alarms.size, 0);
});

test("leave ends when the others have been told, or at its timeout, and refuses other calls meanwhile", async (t) => {
  for (const timeoutMs of [30, 60_000]) {
    const { clock, a, b } = await pair();
    const leaving = outcomeOf(a.leave({ timeoutMs }));
    t.throws(() => a.update({ late: "yes" }), { code: "GOSSIP_STOPPED" });
    await clock.pass(40);
    t.is(leaving.is, timeoutMs === 30 ? "done" : "pending");
    await clock.pass(3_000);
    t.deepEqual([leaving.is, b.member("a").state], ["done", "left"]);
  }
});

test("events and metadata leave at once, and up to their limits", async (t) => {
  const { clock, a, b } = await pair({ probeIntervalMs: 600_000, syncIntervalMs: 600_000 });
  await clock.pass(20_000);
  const heard = [];
  for (const member of [a, b])
    member.on("event", ({ from, payload }) => heard.push(`${from} ${payload.length} ${payload[0]}`));
  const reused = Buffer.alloc(510, 1);
  a.broadcast("é", reused);
  reused.fill(2);
  t.throws(() => a.broadcast("é", new Uint8Array(511)), { code: "GOSSIP_OPTION" });
  await clock.pass(1);
  t.deepEqual(heard, ["a 510 1", "a 510 1"]);
  await clock.pass(3_000);
  a.update({ zone: "new" });
  await clock.pass(1);
  t.deepEqual(b.member("a").metadata, { zone: "new" });
});

test("answers take the bulk lane up to their limit, and a failing or removed answer function gives none", async (t) => {
  const { hosts, clock, a, b } = await pair();
  const remove = b.answer("size", () => new Uint8Array(1));
  remove();
  b.answer("size", ({ payload }) => new Uint8Array(65_536 + payload.length));
  remove();
  b.answer("removed", () => new Uint8Array(1))();
  b.on("event", () => t.fail("a query is no event"));
  const queries = [
    a.query("size", undefined, { timeoutMs: 600_000, answersMax: 1 }),
    a.query("size", Uint8Array.of(1)),
    a.query("removed", undefined, { timeoutMs: 0.5 }),
  ].map(answersTo);
  await clock.pass(5_000);
  t.deepEqual(
    queries.map(({ value }) => value),
    [["b 65536"], [], []],
  );
  const bulk = hosts.sent.flatMap(({ lane, message }) => (lane === "bulk" ? message.kind.$case : []));
  t.deepEqual(new Set(bulk), new Set(["answer"]));
  t.throws(() => a.query("size", undefined, { timeoutMs: 600_001 }), { code: "GOSSIP_OPTION" });
  t.throws(() => a.query("size", undefined, { signal: AbortSignal.abort() }), { name: "AbortError" });
  t.is(b.alive().length, 2);
});

test("members of clusters with different names do not join each other", async (t) => {
  const { hosts, clock, a } = alone();
  createMembership(hosts.host("b"), { cluster: "other", seeds: ["hand://a"] });
  await clock.pass(1_000);
  t.deepEqual([a.alive().length, a.metrics().strangers_total > 0], [1, true]);
});

test("the log says until when a flapping member is held back", async (t) => {
  const { a, hear, clock, host } = alone({ settings: { flapsMax: 1, flapHalfLifeMs: 1_500 } });
  await hear("b");
  for (const incarnation of [1, 2]) {
    await hear("b", State.DEAD, incarnation);
    await clock.pass(4_000);
    await hear("b", State.ALIVE, incarnation + 1);
  }
  t.is(host.warnings.length, 1);
  const [, until] = /"b" .* alive\(\) for 2 s, until (\S+Z).*flapsMax/.exec(host.warnings[0]);
  await clock.pass(Date.parse(until) - clock.wall() - 1);
  t.is(a.alive().length, 1);
  await clock.pass(2);
  t.is(a.alive().length, 2);
});

test("at membersMax, members that have left make room, then failed ones, and then the node warns once", async (t) => {
  const { a, hear, clock, host } = alone({ settings: { membersMax: 3 } });
  const listAfter = async (id, state) => {
    await hear(id, state);
    await clock.pass(1);
    return a.members().reduce((ids, member) => ids + member.id, "");
  };
  await listAfter("b", State.DEAD);
  for (const id of "cd") await listAfter(id, State.LEFT);
  t.is(await listAfter("x", State.LEFT), "abcd");
  t.deepEqual([await listAfter("e"), await listAfter("f"), await listAfter("g")], ["abde", "abef", "aefg"]);
  t.deepEqual(host.warnings, []);
  t.deepEqual([await listAfter("h"), await listAfter("i"), host.warnings.length], ["aefg", "aefg", 1]);
  t.regex(host.warnings[0], /"h".*membersMax/);
});

test("the address of a member that had already gone is only suggested, until it returns", async (t) => {
  const { host, hear } = alone();
  host.transport.suggest = (id) => host.calls.push(`suggest ${id}`);
  await hear("b", State.LEFT);
  await hear("c", State.DEAD);
  await hear("b", State.ALIVE, 2);
  t.deepEqual(host.calls, ["suggest b", "suggest c", "connect b hand://b"]);
});

test("a member for which the transport had no room is named again when it is suspected", async (t) => {
  const { host, hear } = alone();
  host.transport.link = () => undefined;
  await hear("b");
  await hear("b", State.SUSPECT);
  t.deepEqual(host.calls, ["connect b hand://b", "connect b hand://b"]);
});

test("phi does not learn from the time in which its only neighbor was down", async (t) => {
  const { hosts, clock, a } = alone({ detector: "phi" });
  for (let life = 0; life < 2; life++) {
    const b = createMembership(hosts.host("b"), { cluster: "c", seeds: ["hand://a"], detector: "phi" });
    await clock.pass(10_000);
    t.like(a.metrics(), { members: 2, suspicions_total: life });
    await b[Symbol.asyncDispose]();
    await clock.pass(120_000);
    t.is(a.member("b").state, "failed");
  }
});

test("leave passes on the events that wait, also with a short timeout", async (t) => {
  for (const timeoutMs of [undefined, 100]) {
    const { hosts, a, b } = await pair();
    let heard = 0;
    b.on("event", () => heard++);
    for (let i = 0; i < 1_000; i++) a.broadcast("e", new Uint8Array(400));
    await hosts.finish(a.leave({ timeoutMs }));
    t.deepEqual([heard, b.member("a").state], [1_000, "left"]);
  }
});

test("a listener that overwrites its payload does not change it for other members", async (t) => {
  const { clock, a, b } = await pair();
  const heard = [];
  const wipe = ({ payload }) => {
    heard.push(payload.toString());
    payload.fill(0);
  };
  for (const member of [a, b]) {
    member.on("event", wipe);
    member.answer("q", wipe);
  }
  a.broadcast("e", Buffer.from("text"));
  a.query("q", Uint8Array.of(7));
  await clock.pass(1_000);
  t.deepEqual(heard, ["text", "7", [...Buffer.from("text")].join(), "7"]);
});

test("leave does not wait for a member that takes no events", async (t) => {
  const { hosts, host, a, hear } = alone();
  await hear("b");
  host.transport.link = () => ({ queuedBytes: 1e6, deliveredBytes: 0, receivedBytes: 0, silentMs: 0 });
  for (let i = 0; i < 300; i++) a.broadcast("e", new Uint8Array(500));
  await t.notThrowsAsync(hosts.finish(a.leave({ timeoutMs: Number.POSITIVE_INFINITY })));
});

test("an answer function may reuse its buffer", async (t) => {
  const { hosts, a, b } = await pair();
  const buffer = Buffer.alloc(1);
  for (const member of [a, b]) member.answer("q", ({ payload }) => buffer.fill(payload[0]));
  const ask = (n) => Array.fromAsync(a.query("q", Uint8Array.of(n)), ({ payload }) => payload[0]);
  t.deepEqual((await hosts.finish(Promise.all([ask(1), ask(2)]))).flat(), [1, 1, 2, 2]);
});

test("metadata is decoded once for each change, and a caller cannot change it for others", async (t) => {
  const { clock, a, b } = await pair({});
  for (const zone of ["north", "south"]) {
    b.update({ zone });
    await clock.pass(3_000);
    const { metadata } = a.member("b");
    t.deepEqual(metadata, { zone });
    t.is(a.alive()[1].metadata, metadata);
    t.true(Object.isFrozen(metadata));
  }
});
