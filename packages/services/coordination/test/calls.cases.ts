// The calls on files, caches, barriers, names and rights: their limits, their errors, and their conditions.
import { StoppedError, TimeoutError } from "@coterie/host";
import { sleep } from "@coterie/simulation/test/waiting";
import test from "ava";
import { createCoordination } from "../src/index.ts";
import { endOf, laggingNodes, lowerLimits, never } from "./support/lagging-nodes.ts";

test("each argument is accepted at its limit, and refused beyond it without a command", async (t) => {
  const { a, until, log } = await laggingNodes();
  const { files, rights } = a;
  const lock = (name) => (value) => a.withLock("x", () => {}, { [name]: value });
  const revisions = [[], [-1, 0.5, "1", null]];
  const checks = (count) => Array(count).fill({ path: "/none", ifRevision: 0 });
  const paths = [[], ["a", "/a/"]];
  for (const [call, valid, invalid] of [
    [(name) => a.withLock(name, () => {}), ["x".repeat(1_024)], ["x".repeat(1_025), "\ud800", 5]],
    [(work) => a.lead("x", work), [() => {}], [undefined]],
    [lock("signal"), [undefined], [{}]],
    [lock("timeoutMs"), [0, Number.POSITIVE_INFINITY], [-1, Number.NaN, "1"]],
    [lock("holders"), [1], [0, 1.5, "2"]],
    [lock("delayMs"), [0, 60_000], [-1, 60_001, Number.NaN]],
    [
      (content) => files.write("/a", content),
      ["ä".repeat(131_072), new Uint8Array(262_144)],
      [`${"ä".repeat(131_072)}x`, new Uint8Array(262_145), {}, null],
    ],
    [(ifRevision) => files.write("/a", "", { ifRevision }), ...revisions],
    [(ifRevision) => files.remove("/a", { ifRevision }), ...revisions],
    [(ifRevision) => rights.set("/a", {}, { ifRevision }), ...revisions],
    [(from) => files.watch("/a", { from }), ...revisions],
    [(changes) => files.transaction(changes), [checks(1_000)], [checks(1_001), [], {}]],
    [
      (change) => files.transaction([{ path: "/a", ...change }]),
      [{ content: null }],
      [{}, { content: 5 }, { ifRevision: -1 }, { path: "a", content: "" }],
    ],
    [(limit) => files.list("/", { limit }), [1, 1_000], [0, 1_001]],
    [(limit) => a.locks({ limit }), [1_000], [0]],
    [(limit) => a.sessions({ limit }), [1_000], [0]],
    [(id) => a.endSession(id), [0], [-1, "1", undefined]],
    [(count) => a.barrier("x", count), [1], [0, 1.5]],
    [
      (acl) => rights.set("/a", acl),
      [{ change: "*", read: undefined }],
      [null, { owner: "*" }, { read: "a/b" }, { read: ".." }, { write: 5 }],
    ],
    ...["read", "list", "remove", "watch", "cache"].map((name) => [(path) => files[name](path), ...paths]),
    ...["get", "set"].map((name) => [(path) => rights[name](path, {}), ...paths]),
  ]) {
    for (const value of valid) await t.notThrowsAsync(until((async () => call(value))()), String(call));
    const { length } = log.proposed;
    for (const value of invalid)
      await t.throwsAsync(async () => call(value), { name: "OptionError" }, String(call));
    t.is(log.proposed.length, length);
  }
  const options = { log: () => t.fail(), voters: ["b"], rights: true };
  await t.throwsAsync(createCoordination({ id: "a" }, options), { name: "OptionError" });
});

test("each kind of change obeys its lock and its revision, and names the file that has refused it", async (t) => {
  const { a, until } = await laggingNodes();
  const { files } = a;
  const stale = await until(a.withLock("x", (holding) => holding));
  const changes = [
    (options) => files.write("/a", "new", options),
    ({ holding, ifRevision }) =>
      files.transaction(
        [
          { path: "/b", content: "" },
          { path: "/a", content: "new", ifRevision },
        ],
        { holding },
      ),
    (options) => files.remove("/a", options),
  ];
  const tryAll = async (holding) => {
    const endings = [];
    for (const change of changes) {
      const { revision } = await files.write("/a", "old");
      for (const options of [
        { holding: stale },
        { holding, ifRevision: 0 },
        { holding, ifRevision: revision },
      ]) {
        const ending = await change(options).then(
          () => "done",
          ({ name, message }) => name + (/\/\w/.exec(message) ?? ""),
        );
        endings.push(`${ending} ${(await files.read("/a"))?.content === "old"}`);
      }
    }
    return endings;
  };
  const wanted = ["StaleTokenError true", "ConflictError/a true", "done false"];
  t.deepEqual(await until(a.withLock("x", tryAll)), [...wanted, ...wanted, ...wanted]);
});

test.serial("each refusal of the group has its own error", async (t) => {
  lowerLimits(t, { filesMax: 5, changesMax: 2, cachesMax: 1 });
  const { a, b, until } = await laggingNodes();
  const { files } = a;
  await until(
    files.transaction([
      { path: "/a/b", content: "" },
      { path: "/up", content: "", ephemeral: true },
    ]),
  );
  t.like(await Promise.all([files.read("/a/b"), files.read("/up")]), [
    { isEphemeral: false },
    { isEphemeral: true },
  ]);
  const calls = [
    files.remove("/a"),
    files.write("/up/x", ""),
    b.files.write("/up", "", { ephemeral: true }),
    files.write("/c/d", ""),
  ];
  t.deepEqual(await until(Promise.all(calls.map(endOf))), [
    "NotEmptyError",
    "EphemeralError",
    "EphemeralError",
    "FullError",
  ]);
  t.deepEqual(await until(Promise.all([files.remove("/up"), files.remove("/up")])), [true, false]);
  t.is(await until(endOf(files.watch("/a", { from: 1 }).next())), "WatchBehindError");
  t.like(await until(files.watch("/up", { from: 2 }).next()), { value: { revision: 3 } });
  files.cache("/a");
  t.throws(() => files.cache("/b"), { name: "FullError" });
  const full = await laggingNodes(({ type }) => type === "open" && { refused: "full" });
  t.is(await full.until(endOf(full.a.files.write("/up", "", { ephemeral: true }))), "FullError");
});

test("an ephemeral file and a cache that find their session ended belong to the next one at once", async (t) => {
  const { a, until, expire, clock } = await laggingNodes();
  const expired = [];
  a.on("expired", ({ session }) => expired.push(session));
  await expire(a);
  await until(a.files.write("/up", "", { ephemeral: true }));
  t.like((await a.sessions()).sessions[1], { id: a.session, files: ["/up"] });
  await expire(a);
  const cache = a.files.cache("/");
  await clock.pass(0);
  t.deepEqual([cache.isCurrent, expired.length, clock.now()], [true, 2, 0]);
  await t.throwsAsync(cache.read("/up", { signal: AbortSignal.abort() }), { name: "AbortError" });
});

test("every kind of change waits for a silent cache: by default until its lease ends, or until its timeout or signal", async (t) => {
  for (const change of [
    ({ files }, wait) => files.write("/a/b", "", wait),
    ({ files }, wait) => files.remove("/a/b", wait),
    ({ files }, wait) =>
      files.transaction(
        [
          { path: "/other", content: "" },
          { path: "/a/c", content: "" },
        ],
        wait,
      ),
    ({ rights }, wait) => rights.set("/a/b", {}, wait),
  ])
    for (const [waitOf, ending, ms] of [
      [() => ({}), "done", 4_000],
      [() => ({ timeoutMs: 100 }), "TimeoutError", 100],
      [(signal) => ({ signal }), "AbortError", 200],
    ]) {
      const { a, b, until, log, clock } = await laggingNodes();
      await until(a.files.write("/a/b", ""));
      b.files.cache("/a");
      await clock.pass(0);
      log.before = (_, member) => member === b.log && never();
      const stop = new AbortController();
      void sleep({ clock }, 200).then(() => stop.abort());
      t.deepEqual(await until(endOf(change(a, waitOf(stop.signal))).then((end) => [end, clock.now()])), [
        ending,
        ms,
      ]);
    }
});

test("a write waits for a cache only for one round trip, also after the cache was closed", async (t) => {
  const { a, b, until, clock, log } = await laggingNodes();
  const [first, second] = [b.files.cache("/a"), b.files.cache("/b")];
  await clock.pass(0);
  await until(a.files.write("/a", "new"));
  t.like(await first.read("/a"), { content: "new" });
  for (const cache of [first, second]) cache[Symbol.dispose]();
  await clock.pass(0);
  log.before = (_, member) => member === b.log && never();
  await until(a.files.write("/b", ""));
  t.is(clock.now(), 0);
});

test("a node that loses its session at a barrier is counted again, and one that has given up is not", async (t) => {
  const { a, b, until, expire, clock } = await laggingNodes();
  t.is(await until(endOf(b.barrier("start", 2, { timeoutMs: 100 }))), "TimeoutError");
  const passed = [];
  void a.barrier("start", 2).then(() => passed.push("a"));
  await clock.pass(0);
  await expire(a);
  t.deepEqual([passed, (await a.files.list("/barriers/start")).names], [[], ["a"]]);
  await until(b.barrier("start", 2));
  t.deepEqual(passed, ["a"]);
});

test("a barrier that could not be opened fails, and two nodes may open it at once", async (t) => {
  const { a, b, until, log } = await laggingNodes();
  await until(Promise.all([a, b].map((node) => node.barrier("both", 2))));
  t.is(log.proposed.filter(({ path }) => path?.endsWith("(open)")).length, 2);
  log.fails = ({ path }) => path?.endsWith("(open)");
  t.is(await until(endOf(a.barrier("alone", 1))), "TimeoutError");
});

test("a registration replaces the file of an earlier session, and stays when that session ends", async (t) => {
  const { a, b, until, expire } = await laggingNodes();
  await until(b.files.write("/services/web/a", "old", { ephemeral: true }));
  const entry = await until(a.names.register("web", "new"));
  await expire(b);
  t.deepEqual([...(await a.names.find("web"))], [["a", "new"]]);
  await until(entry[Symbol.asyncDispose]());
  await until(a.files.write("/services/web/a", "another"));
  await until(entry[Symbol.asyncDispose]());
  t.is((await a.names.find("web")).size, 1);
});

test("a registration stays away if it is disposed of while the node registers again", async (t) => {
  for (const isSent of [false, true]) {
    const { a, until, expire, clock, log } = await laggingNodes();
    const entry = await until(a.names.register("web", "here"));
    let removal = null;
    const dispose = () => {
      removal ??= entry[Symbol.asyncDispose]();
    };
    if (isSent) log.before = ({ type }) => void (type === "write" && dispose());
    else a.on("expired", () => queueMicrotask(dispose));
    await expire(a);
    await clock.pass(3_000);
    t.truthy(removal);
    t.is((await until(a.names.find("web"))).size, 0);
  }
});

test("the disposal of a replaced registration leaves the later one", async (t) => {
  const { a, until } = await laggingNodes();
  const first = await until(a.names.register("web", "here"));
  const second = await until(a.names.register("web", "here"));
  await until(first[Symbol.asyncDispose]());
  t.is((await until(a.names.find("web"))).size, 1);
  await until(second[Symbol.asyncDispose]());
  t.is((await until(a.names.find("web"))).size, 0);
});

test("a barrier replaces the file of an earlier session, and counts its node once", async (t) => {
  const { a, b, until } = await laggingNodes();
  await until(b.files.write("/barriers/start/a", "", { ephemeral: true }));
  t.is(await until(endOf(a.barrier("start", 2, { timeoutMs: 100 }))), "TimeoutError");
  await until(Promise.all([a.barrier("start", 2), b.barrier("start", 2)]));
});

test("a node repeats a registration or a removal after an unknown outcome, but not after a final error", async (t) => {
  const unknown = Object.assign(new Error("unknown"), { name: "OutcomeUnknownError" });
  for (const type of ["write", "remove"]) {
    const { a, until, expire, log, clock, sent } = await laggingNodes();
    const entry = await until(a.names.register("web", "here"));
    const errors = [unknown, new TimeoutError("late"), unknown, new StoppedError()];
    log.proposed.length = 0;
    log.before = (command) =>
      command.type === type && (errors.length > 0 ? Promise.reject(errors.shift()) : never());
    await (type === "write" ? expire(a) : until(endOf(entry[Symbol.asyncDispose]())));
    await clock.pass(1_500);
    t.is(sent(type).length, 4);
  }
});

test("a search on a member that is behind finds what was registered before it", async (t) => {
  const { a, b, until, clock } = await laggingNodes();
  b.log.isHeld = true;
  await until(a.names.register("web", "here"));
  const searches = [
    b.names.find("web"),
    b.names
      .watch("web")
      .next()
      .then(({ value }) => value),
  ];
  await clock.pass(10);
  b.log.isHeld = false;
  b.log.learn();
  t.deepEqual(
    (await until(Promise.all(searches))).map(({ size }) => size),
    [1, 1],
  );
});

test("an ACL is changed only at its revision, and all its lists must exist", async (t) => {
  const { a, until } = await laggingNodes();
  const { rights, files } = a;
  await until(files.write("/acl/ops", "x"));
  const { revision } = await until(rights.set("/a", { read: "ops", change: "*" }, { ifRevision: 0 }));
  const calls = [rights.set("/a", {}, { ifRevision: 0 }), rights.set("/a", { read: "ops", change: "none" })];
  t.deepEqual(await until(Promise.all(calls.map(endOf))), ["ConflictError", "OptionError"]);
  t.deepEqual(await rights.get("/a"), { read: "ops", change: "*", revision });
  t.is((await rights.get("/a/b")).revision, 0);
});

test("ending a session waits for that session only, and by default for its whole lease", async (t) => {
  const { a, b, until, log, clock } = await laggingNodes();
  t.true(await until(b.endSession(a.session)));
  t.true(clock.now() <= 50, "the later session of the other node is not awaited");
  log.before = (_, member) => member === b.log && never();
  const stop = new AbortController();
  void sleep({ clock }, 70).then(() => stop.abort());
  const calls = [{ signal: stop.signal }, { timeoutMs: 100 }, {}].map((wait) =>
    endOf(a.endSession(b.session, wait)),
  );
  t.deepEqual(await until(Promise.all(calls)), ["AbortError", "TimeoutError", "done"]);
});

test("a write that waits for a cache when its node closes does not deny its effect", async (t) => {
  const { a, b, until, log, clock } = await laggingNodes();
  b.files.cache("/a");
  await clock.pass(0);
  log.before = (_, member) => member === b.log && never();
  const write = a.files.write("/a/b", "").catch((error) => error);
  await clock.pass(100);
  void a[Symbol.asyncDispose]();
  t.like(await until(write), { name: "StoppedError", mayCommit: true });
});
