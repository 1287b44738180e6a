// What only the clients of a gateway do: sessions on demand, pushed news, failover, and scopes.

import { Access } from "@coterie/service-kit/internal/gateway";
import { RemoteLog } from "@coterie/service-kit/internal/remote";
import test from "ava";
import * as fc from "fast-check";
import { limits } from "../../src/core/limits.ts";
import { changeFields, commands, questions } from "../../src/validate-requests.ts";
import { Clients } from "../support/group.ts";
import { endOf, lowerLimits, never } from "../support/lagging-nodes.ts";

/** Renewals are rare, so only news can be quick. */
const longLease = { leaseMs: 600_000 };

/** `n1` has these scopes, and the other clients have all. */
const scoped =
  (...scopes) =>
  (id) =>
    new Access(
      id,
      id === "n1" ? scopes.map(([right, prefix]) => ({ service: "coordination", right, prefix })) : "all",
    );

const rawLog = (group, id) =>
  new RemoteLog(group.links.get(id), { service: "coordination", timeoutMs: 5_000 });

/** Takes a lock for good, and returns its holding. */
const hold = (group, id, name) =>
  group.ask(
    id,
    (node) =>
      new Promise((held) => node.withLock(name, (holding) => held(holding) ?? never()).catch(() => {})),
  );

const sessionNames = async (group) =>
  (await group.ask("g1", (node) => node.sessions())).sessions.map(({ node }) => node);

test("a client has a session and a poll only while it needs them", async (t) => {
  const group = await Clients.with({ seed: "on demand" });
  const link = group.links.get("n1");
  const isIdle = async () => {
    await group.world.runFor(2_500);
    const before = link.metrics().calls_total;
    await group.world.runFor(3_500);
    const { calls_total: calls, calls_open: open } = link.metrics();
    return [calls === before, open === 0, (await sessionNames(group)).length === 1];
  };
  const uses = {
    lock: (node) => new Promise((held) => node.withLock("x", () => new Promise(held))),
    cache: async ({ files }) => {
      const cache = files.cache("/a");
      return () => cache[Symbol.dispose]();
    },
    name: async ({ names }) => {
      const name = await names.register("web", "");
      return () => name[Symbol.asyncDispose]();
    },
    transaction: async ({ files }) => {
      await files.transaction([{ path: "/up", content: "", ephemeral: true }]);
      return () => files.transaction([{ path: "/up", content: null }]);
    },
  };
  for (const [name, use] of Object.entries(uses)) {
    const end = await group.ask("n1", use);
    t.deepEqual(await isIdle(), [false, false, false], name);
    await group.ask("n1", async () => end());
    t.deepEqual(await isIdle(), [true, true, true], name);
  }
  await group.ask("n1", (node) => node.barrier("start", 1));
  const refused = await group.ask("n1", ({ files }) =>
    endOf(files.write("/barriers", "", { ephemeral: true })),
  );
  t.deepEqual([refused, await isIdle()], ["EphemeralError", [true, true, true]]);
});

test("a client keeps a lock that it gets after its session has taken most of a lease to open", async (t) => {
  // The renewals have fixed times, so the test tries several starts between two of them.
  for (const offsetMs of [0, 250, 500, 750]) {
    const group = await Clients.with({ seed: "slow opening" });
    await group.world.runFor(offsetMs);
    group.world.pause("g1");
    const signals = [];
    group.start("n1", (node) => node.withLock("x", ({ signal }) => signals.push(signal) && never()));
    await group.world.runFor(2_450);
    group.world.resume("g1");
    await group.world.runFor(3_000);
    t.false(signals[0].aborted, `after ${offsetMs} ms`);
  }
});

test("a lock, a change and the end of a session are pushed to the client that they concern, and cost the others nothing", async (t) => {
  const group = await Clients.with({ seed: "pushed", lease: longLease });
  const seen = [];
  const cache = await group.ask("n1", async ({ files }) => files.cache("/own"));
  group.start("n1", async ({ files }) => {
    for await (const { path } of files.watch("/own")) seen.push(path);
  });
  const release = await group.ask(
    "n2",
    (node) => new Promise((held) => node.withLock("x", () => new Promise(held))),
  );
  const waiting = group.start("n1", (node) =>
    node.withLock(
      "x",
      ({ signal }) => seen.push("x") && new Promise((end) => signal.addEventListener("abort", end)),
    ),
  );
  await group.world.runFor(500);
  const { log } = group.world.node("g1");
  const { read } = log;
  let reads = 0;
  log.read = (...given) => ++reads && read.apply(log, given);
  await group.ask("g1", (node) => node.withLock("y", () => node.files.write("/other", "")));
  await group.world.runFor(3_000);
  t.is(reads, 0);
  group.world.on("n2", release);
  await group.world.runFor(100);
  await group.ask("n3", ({ files }) => files.write("/own", "new", { timeoutMs: 200 }));
  t.deepEqual([seen, cache.isCurrent], [["x", "/own"], true]);
  t.true(
    await group.ask("n3", (node) => node.endSession(group.world.node("n1").session, { timeoutMs: 500 })),
  );
  t.is(waiting.settled.name, "LockLostError");
});

test("a lock survives the loss of each gateway in turn [slow]", async (t) => {
  const group = await Clients.with({ seed: "failover", members: 3, lease: {} });
  const { signal, token } = await hold(group, "n1", "x");
  const link = group.links.get("n1");
  for (let i = 0; i < 3; i++) {
    const { node } = link;
    group.world.crash(node);
    group.world.at(group.world.now + 4_000, () => group.world.start(node));
    await group.world.runFor(12_000);
  }
  t.true(link.metrics().connections_total > 3);
  t.false(signal.aborted);
  t.like(await group.ask("n2", (node) => node.locks()), { locks: [{ holders: [link.id], token }] });
});

test("a client that loses its token stops its work at once", async (t) => {
  const revoked = new AbortController();
  const accessOf = (id) => new Access(id, "all", revoked.signal);
  const group = await Clients.with({ seed: "revoked", lease: longLease, accessOf });
  const { signal } = await hold(group, "n1", "x");
  group.world.on("g1", () => revoked.abort(Object.assign(new Error(), { name: "AccessDeniedError" })));
  await group.world.runFor(100);
  t.is(signal.reason?.name, "AccessDeniedError");
});

test.serial("a quiet watch is not left behind while the group forgets other changes [slow]", async (t) => {
  lowerLimits(t, { changesMax: 8 });
  const group = await Clients.with({ seed: "quiet", cutMs: 400 });
  const first = group.start("n1", ({ files }) => files.watch("/quiet")[Symbol.asyncIterator]().next());
  for (let i = 0; i < 40; i++) {
    await group.world.runFor(50);
    await group.ask("g1", ({ files }) => files.write("/busy", ""));
  }
  await group.ask("g1", ({ files }) => files.write("/quiet", ""));
  await group.world.runFor(500);
  t.like(first.settled, { value: { path: "/quiet" } });
});

test.serial("clients leave some sessions to the nodes", async (t) => {
  lowerLimits(t, { sessionsMax: 10 });
  const group = await Clients.with({ seed: "room" });
  const log = rawLog(group, "n1");
  const ends = [];
  for (let i = 0; i < limits.sessionsMax; i++)
    ends.push(await group.ask("n1", () => endOf(log.propose({ type: "open", ttlMs: 60_000 }))));
  t.deepEqual([ends.at(-1), (await sessionNames(group)).length], ["BusyError", 9]);
});

test("a token's scopes limit locks, paths, listings and endSession", async (t) => {
  const accessOf = scoped(["write", "jobs/"], ["write", "/own/"], ["read", "/config/"]);
  const group = await Clients.with({ seed: "scopes", accessOf });
  const secret = await hold(group, "n2", "secret");
  const own = await hold(group, "n1", "jobs/a");
  const next = (changes) => changes[Symbol.asyncIterator]().next();
  const allowed = [
    ({ files }) => files.write("/own/a", "", { holding: own }),
    ({ files }) => files.read("/config/a"),
    ({ files }) => files.list("/config"),
    ({ files }) => next(files.watch("/own", { from: 0 })),
    ({ files }) =>
      files.transaction([
        { path: "/config/a", ifRevision: 0 },
        { path: "/own/a", content: null },
      ]),
  ];
  const denied = [
    (node) => node.withLock("secret", t.fail),
    (node) => node.withLock("/config/a", t.fail),
    (node) => node.endSession(group.world.node("n2").session),
    (node) => node.barrier("start", 1),
    ({ names }) => names.register("web", ""),
    ({ rights }) => rights.set("/own/a", {}),
    ({ rights }) => rights.get("/secret"),
    ({ files }) => files.write("/config/a", ""),
    ({ files }) => files.remove("/config/a"),
    ({ files }) => files.write("/own/a", "", { holding: secret }),
    ({ files }) =>
      files.transaction([
        { path: "/own/a", content: "" },
        { path: "/config/a", content: "" },
      ]),
    ({ files }) => files.transaction([{ path: "/secret", ifRevision: 0 }]),
    ({ files }) => files.read("/configuration"),
    ({ files }) => files.list("/"),
    ({ files }) => next(files.watch("/")),
    ({ files }) => files.cache("/secret").read("/secret"),
  ];
  for (const call of denied)
    t.is(await group.ask("n1", (node) => endOf(call(node))), "AccessDeniedError", `${call}`);
  for (const call of allowed) t.is(await group.ask("n1", (node) => endOf(call(node))), "done", `${call}`);
  t.deepEqual((await group.ask("n1", (node) => node.locks())).names, ["jobs/a"]);
  const { sessions } = await group.ask("n1", (node) => node.sessions());
  t.like(sessions, { length: 1, 0: { node: group.nameOf("n1") } });
  t.true(await group.ask("n1", (node) => node.endSession(sessions[0].id)));
  t.false(secret.signal.aborted);
});

test("writers do not wait for a client that may only read, and its cache reads the latest content", async (t) => {
  for (const more of [[], [["write", "/own/"]]]) {
    const accessOf = scoped(["read", "/config/"], ...more);
    const group = await Clients.with({ seed: "reader", lease: longLease, accessOf });
    const log = rawLog(group, "n1");
    // This client never confirms a change.
    const caching = async () => {
      const { session } = await log.propose({ type: "open", ttlMs: 600_000 });
      await log.propose({ type: "cache", session, request: 1, folder: "/config" });
    };
    const refusal = await group.ask("n1", () => endOf(caching()));
    const cache = await group.ask("n1", async ({ files }) => files.cache("/config"));
    for (const content of ["old", "new"]) {
      await group.ask("n2", ({ files }) => files.write("/config/a", content, { timeoutMs: 1_000 }));
      t.is((await group.ask("n1", () => cache.read("/config/a"))).content, content);
    }
    const hasSession = (await sessionNames(group)).includes(group.nameOf("n1"));
    t.deepEqual([refusal, cache.isCurrent, hasSession], ["AccessDeniedError", false, more.length > 0]);
  }
});

for (const [end, name] of [
  ["closes", "StoppedError"],
  ["loses its token", "AccessDeniedError"],
])
  test(`a reader's watches outlive its refused session, and end when it ${end}`, async (t) => {
    const revoked = new AbortController();
    const scopes = [{ service: "coordination", right: "read", prefix: "/config/" }];
    const accessOf = (id) => new Access(id, scopes, revoked.signal);
    const group = await Clients.with({ seed: "watching reader", lease: longLease, accessOf });
    const seen = [];
    const watch = async ({ files }) => {
      for await (const { path } of files.watch("/config")) seen.push(path);
    };
    const earlier = group.start("n1", watch);
    await group.ask("n1", async ({ files }) => files.cache("/config"));
    t.is(await group.ask("n1", (node) => endOf(node.withLock("x", t.fail))), "AccessDeniedError");
    const later = group.start("n1", watch);
    await group.world.runFor(100);
    await group.ask("g1", ({ files }) => files.write("/config/a", ""));
    await group.world.runFor(100);
    t.deepEqual(seen.sort(), ["/config", "/config", "/config/a", "/config/a"]);
    if (end === "closes") await group.ask("n1", (node) => node.close());
    else group.world.on("g1", () => revoked.abort(Object.assign(new Error(), { name })));
    await group.world.runFor(100);
    t.deepEqual([earlier.settled?.name, later.settled?.name], [name, name]);
  });

test("a client cannot use the session of another, even with all scopes", async (t) => {
  const group = await Clients.with({ seed: "owners" });
  const { signal } = await hold(group, "n2", "x");
  const { session } = group.world.node("n2");
  const log = rawLog(group, "n1");
  for (const command of [
    { type: "close" },
    { type: "release", request: 1 },
    { type: "keep-alive", live: [], upTo: 9 },
    { type: "acquire", request: 2, name: "y", mayWait: true },
    { type: "cache", request: 3, folder: "/" },
    { type: "write", path: "/a", content: "" },
    { type: "together", changes: [] },
  ])
    t.deepEqual(await group.ask("n1", () => log.propose({ ...command, session })), { refused: "session" });
  t.is(await group.ask("n1", () => log.read({ type: "news", session, after: 0, told: [] })), null);
  await group.world.runFor(2_000);
  t.false(signal.aborted);
});

test("no request of a client stops a member", async (t) => {
  const group = await Clients.with({ seed: "anything", lease: longLease });
  const log = rawLog(group, "n1");
  const { session } = await group.ask("n1", () => log.propose({ type: "open", ttlMs: 600_000 }));
  const mostly = (...values) =>
    fc.oneof({ weight: 12, arbitrary: fc.constantFrom(...values) }, fc.jsonValue({ maxDepth: 1 }));
  const [number, path] = [mostly(0, 1, 2, Number.MAX_SAFE_INTEGER), mostly("/", "/a", "/a/b", "/acl")];
  const target = { path, content: mostly("", Uint8Array.of(1)), expected: mostly(undefined, 0) };
  const fitted = (one, known, ...more) =>
    Object.fromEntries(
      ["type", ...more, ...Object.keys(new Map(Object.entries(known)).get(one.type) ?? {})].map((name) => [
        name,
        one[name],
      ]),
    );
  const change = fc.record({
    ...target,
    type: mostly("write", "remove", "check"),
    isEphemeral: fc.boolean(),
  });
  const request = fc.record({
    ...target,
    ...{ request: number, upTo: number, seen: number, after: number, revision: number, limit: mostly(1) },
    ...{
      name: mostly("x", "y"),
      mayWait: mostly(true, false),
      places: mostly(1, Infinity),
      delayMs: mostly(0, 0.5),
    },
    ...{
      folder: path,
      paths: mostly(["/a"]),
      live: mostly([], [1]),
      told: mostly([]),
      acl: mostly({ read: "*" }),
    },
    type: mostly(
      ..."acquire release keep-alive cache write remove together acl read list changes locks sessions settled news".split(
        " ",
      ),
    ),
    session: mostly(session, session, null),
    holding: mostly(undefined, undefined, { name: "x", token: 1 }),
    changes: fc.array(
      change.map((one) => fitted(one, changeFields)),
      { maxLength: 3 },
    ),
    as: fc.jsonValue({ maxDepth: 0 }),
  });
  const requests = await fc.sample(request, { numRuns: 300, seed: Number(process.env.FC_SEED ?? 1) });
  const ends = await group.ask("n1", () =>
    Promise.all(
      requests.flatMap((one) =>
        [log.propose(fitted(one, commands, "as")), log.read(fitted(one, questions, "as"))].map(endOf),
      ),
    ),
  );
  t.deepEqual(
    [[...new Set(ends)].sort(), group.world.failures],
    [["OptionError", "UnsupportedError", "done"], []],
  );
  t.true(ends.filter((end) => end === "done").length > 100);
});
