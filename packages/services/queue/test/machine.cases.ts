import test from "ava";
import { limits } from "../src/core/limits.ts";
import { Machine } from "../src/core/machine.ts";
import { Scene } from "./support/scene.ts";

test("messages are delivered by priority, then in the order of their puts, to consumers in turn", (t) => {
  const scene = new Scene();
  for (const text of ["a", "b", "c", "d"]) scene.put(text);
  scene.put("urgent", { priority: 1 });
  const [x, y] = [scene.session("x"), scene.session("y")];
  scene.consume(x, 1);
  scene.consume(y, 2);
  t.deepEqual(scene.taken(), [`urgent>${x}`, `a>${y}`, `b>${y}`]);
  scene.end("a");
  t.deepEqual(scene.taken(), [`c>${y}`]);
  scene.end("urgent");
  t.deepEqual(scene.taken(), [`d>${x}`]);
  scene.put("e");
  t.deepEqual(scene.taken(), [], "both have as many as they wanted");
});

test("a late acknowledgement changes nothing, as it names the attempt", (t) => {
  const scene = new Scene();
  const x = scene.session("x", 100);
  scene.consume(x, 1);
  scene.put("a");
  const [first] = scene.held;
  const late = (session: number) =>
    scene.do({
      type: "settle",
      session,
      endings: [{ id: first!.id, attempt: first!.attempt, how: "acknowledged" }],
    });
  scene.end("a", "released");
  late(x);
  t.is(scene.held.length, 1, "the second attempt goes on");
  scene.pass(102);
  t.deepEqual(late(x), { refused: "session" });
  const y = scene.session("y");
  scene.consume(y, 1);
  late(y);
  t.is(scene.held.length, 1);
  scene.end("a");
  t.is(scene.machine.state.messages.size, 0);
});

test("of the messages that a lost process held, only the one that kills the next process counts as failed", (t) => {
  const scene = new Scene({ attemptsMax: 1 });
  for (const text of ["a", "b", "poison", "d"]) scene.put(text);
  const dies = (name: string, epoch: number): number => {
    const session = scene.session(name, 1_000_000, epoch);
    scene.consume(session, 10);
    return session;
  };
  dies("x", 1);
  t.is(scene.taken().length, 4);
  for (let epoch = 2; scene.waiting("q.dead").length === 0; epoch++) {
    t.true(epoch < 10, "it is found in a few lives");
    const x = dies("x", epoch);
    // Handles what it is given, until it is given the poison.
    for (;;) {
      const [text] = scene.taken().map((taken) => taken.split(">")[0]!);
      if (text === undefined || text === "poison") break;
      t.is(scene.held.length, 1, "suspects come one by one");
      scene.end(text);
    }
    t.true(x > 0);
  }
  t.deepEqual(scene.waiting("q.dead"), ["poison"]);
  const [dead] = scene.machine.query({ type: "peek", queue: "q.dead", limit: 1 }) as never[];
  t.like(dead, { death: { attempts: 2 } });
  t.is(scene.machine.state.queues.get("q")!.totals.acknowledged, 3);
});

test("while one process tries suspects, others continue, and a process that holds other messages gets no more", (t) => {
  const scene = new Scene();
  const x = scene.session("x", 100);
  scene.consume(x, 2);
  scene.put("s1");
  scene.put("s2");
  const [y, z] = [scene.session("y"), scene.session("z")];
  scene.open("other");
  scene.consume(y, 5, "other", 2);
  scene.put("o1", {}, "other");
  scene.taken();
  scene.pass(102);
  scene.consume(y, 5);
  t.deepEqual(scene.taken(), [], "y is to try them, and has something else in its hands");
  scene.put("o2", {}, "other");
  scene.put("a");
  t.deepEqual(scene.taken(), []);
  scene.consume(z, 5);
  t.deepEqual(scene.taken(), [`a>${z}`]);
  scene.end("o1");
  t.deepEqual(scene.taken(), [`s1>${y}`]);
  scene.end("s1");
  t.deepEqual(scene.taken(), [`s2>${y}`]);
  scene.end("s2");
  t.deepEqual(scene.taken(), [`o2>${y}`]);
});

test("messages with the same key are delivered one after another, however they end", (t) => {
  const scene = new Scene({ attemptsMax: 2 });
  const [x, y] = [scene.session("x"), scene.session("y")];
  scene.consume(x, 5);
  scene.consume(y, 5);
  for (const text of ["a1", "a2", "a3", "a4"]) scene.put(text, { key: "a" });
  scene.put("b1", { key: "b" });
  t.deepEqual(scene.taken(), [`a1>${x}`, `b1>${y}`]);
  scene.end("a1", "refused");
  t.deepEqual(scene.taken(), [], "those behind it wait with it");
  scene.pass(100);
  t.is(scene.taken().length, 1);
  scene.end("a1", "refused");
  t.is(scene.taken()[0]?.split(">")[0], "a2", "it is dead, and the next one's turn has come");
  scene.end("a2");
  scene.end("a3");
  scene.end("a4");
  t.deepEqual(scene.waiting("q.dead"), ["a1"]);
  t.is(scene.machine.state.queues.get("q")!.keys.size, 1, "only b is left");
});

test("delays and expiries end by log time", (t) => {
  const scene = new Scene({ ttlMs: 1_000 });
  scene.put("later", { delayMs: 50 });
  scene.put("short", { ttlMs: 10 });
  scene.put("usual");
  t.is(scene.machine.state.nextDue, 10);
  scene.pass(10);
  t.deepEqual(scene.waiting(), ["usual", "later"]);
  scene.pass(40);
  t.deepEqual(scene.waiting(), ["later", "usual"]);
  scene.consume(scene.session("x"), 1);
  scene.pass(10_000);
  t.deepEqual([scene.held.length, scene.waiting()], [1, []], "a held message does not expire");
  t.is(scene.machine.state.queues.get("q")!.totals.expired, 2);
});

test("many timers end in steps, and expired messages are not delivered in the meantime", (t) => {
  const scene = new Scene({ bytesMax: 1e9 });
  for (let i = 0; i < limits.stepMax + 5; i++) scene.put(`${i}`, { ttlMs: 100 });
  const x = scene.session("x");
  scene.time = 200;
  scene.consume(x, 10);
  t.deepEqual(scene.taken(), []);
  t.is(scene.machine.state.messages.size, 0);
});

test("a message with an id is added once, as long as the id is remembered", (t) => {
  const scene = new Scene();
  t.deepEqual(scene.put("a", { id: "1" }), { values: [1] });
  t.deepEqual(scene.put("a", { id: "1" }), { values: [1] });
  scene.time = 999;
  t.deepEqual(scene.put("b", { id: "2" }), { values: [2] });
  scene.time = 1_500;
  scene.put("c", { id: "3" });
  t.deepEqual(scene.put("b", { id: "2" }), { values: [2] }, "remembered for 1,000 ms at least");
  scene.time = 9_000;
  scene.put("d", { id: "4" });
  t.deepEqual(scene.put("a", { id: "1" }), { values: [5] }, "and not for ever");
});

test("a full queue refuses only puts, and adds all messages or none", (t) => {
  const scene = new Scene({ bytesMax: 2 * (limits.messageBytes + 1), attemptsMax: 1 });
  scene.put("a");
  const two = [{ body: new Uint8Array(1) }, { body: new Uint8Array(1) }];
  t.like(scene.do({ type: "put", queue: "q", messages: two }), { refused: "full", what: "queue" });
  t.deepEqual(scene.put("b"), { values: [2] });
  t.like(scene.put(""), { refused: "full" });
  scene.consume(scene.session("x"), 1);
  scene.end("a", "refused");
  t.deepEqual(scene.waiting("q.dead"), ["a"]);
  t.deepEqual(
    scene.put("c", { id: "c" }),
    { values: [3] },
    "what has gone to the dead letters has made room",
  );
  scene.open("q", { bytesMax: 1 });
  t.deepEqual(scene.put("c", { id: "c" }), { values: [3] }, "a repeated put needs no room");
});

test("queues can be purged, and removed when they have no consumers", (t) => {
  const scene = new Scene();
  for (const text of ["a", "b", "c"]) scene.put(text, { key: "k" });
  const x = scene.session("x");
  scene.consume(x, 1);
  t.deepEqual(scene.do({ type: "purge", queue: "q" }), { values: [2] });
  t.deepEqual(scene.do({ type: "remove-queue", queue: "q" }), { refused: "in-use" });
  scene.end("a");
  scene.do({ type: "close", session: x });
  t.deepEqual(scene.do({ type: "remove-queue", queue: "q" }), { values: [] });
  t.deepEqual(scene.put("d"), { refused: "no-queue", queue: "q" });
  t.is(scene.machine.query({ type: "queue", queue: "q" }), null);
  t.is(scene.machine.query({ type: "peek", queue: "q", limit: 1 }), null);
});

test("a restarted process ends its earlier session, and a late command of that opens no other", (t) => {
  const scene = new Scene();
  const old = scene.session("x", 1_000_000, 1);
  scene.consume(old, 1);
  scene.put("a");
  const next = scene.session("x", 1_000_000, 2);
  t.is(scene.held.length, 0);
  scene.consume(next, 1);
  t.is(scene.held.length, 1);
  scene.session("x", 1_000_000, 1);
  t.is(scene.held[0]?.session, next);
});

test("a snapshot contains the state at the time of the call, and a restored member continues in the same way", async (t) => {
  const scene = new Scene({ rememberMs: 5_000 });
  const [x, y] = [scene.session("x", 1_000), scene.session("y")];
  for (let i = 0; i < 50; i++) {
    const key = i % 3 === 0 ? { key: `k${i % 2}` } : {};
    scene.put(`${i}`, { priority: i % 4, id: `${i}`, ...(i % 5 === 0 && { delayMs: i }), ...key });
  }
  scene.consume(x, 3);
  scene.consume(y, 2);
  const snapshot = scene.machine.snapshot();
  const digest = scene.machine.digest();
  const go = (): unknown[] => {
    const seen: unknown[] = [scene.put("again", { id: "7" })];
    scene.pass(1_100);
    for (let i = 0; i < 40; i++) {
      const [first] = scene.held;
      if (first === undefined) break;
      const ending = { id: first.id, attempt: first.attempt, how: "acknowledged" } as const;
      seen.push(scene.do({ type: "settle", session: first.session, endings: [ending] }), first);
    }
    return [...seen, scene.machine.digest(), scene.waiting()];
  };
  const time = scene.time;
  const here = go();
  const other = new Machine();
  await other.restore(
    (async function* () {
      // Cut anywhere.
      for (const chunk of snapshot)
        for (let i = 0; i < chunk.length; i += 1_000) yield chunk.subarray(i, i + 1_000);
    })(),
  );
  t.is(other.digest(), digest);
  t.not(scene.machine.digest(), digest);
  scene.machine = other;
  scene.time = time;
  t.deepEqual(go(), here);
});

test("a large snapshot has bounded chunks, and an incomplete one is refused", async (t) => {
  const scene = new Scene({ bytesMax: 1e9 });
  for (let i = 0; i < 10; i++) scene.put(`${i}`.repeat(100_000), { id: `${i}` });
  const chunks = [...scene.machine.snapshot()];
  t.true(chunks.every(({ length }) => length < 400_000));
  const restore = async (some: readonly Uint8Array[]) => {
    const machine = new Machine();
    await machine.restore(
      (async function* () {
        yield* some;
      })(),
    );
    return machine;
  };
  t.is((await restore(chunks)).state.messages.size, 10);
  await t.throwsAsync(restore([...chunks.slice(0, -1), chunks.at(-1)!.subarray(0, 99)]));
  await t.throwsAsync(restore([]));
});

test("a queue with messages or consumers cannot become one of another cluster", (t) => {
  const scene = new Scene();
  const x = scene.session("x");
  const defaults = { ...scene.machine.state.queues.get("q")!.settings, forwards: "here 1" };
  const forward = () => scene.do({ type: "open-queue", queue: "q", settings: {}, defaults });
  scene.consume(x, 1);
  t.deepEqual(forward(), { refused: "in-use" });
  scene.do({ type: "close", session: x });
  scene.put("a");
  t.deepEqual(forward(), { refused: "in-use" });
  scene.do({ type: "purge", queue: "q", version: 1 });
  t.deepEqual(forward(), { values: [] });
});

test("before version 10, a dead-letter queue inherits declared settings", (t) => {
  for (const version of [9, 10]) {
    const scene = new Scene({ attemptsMax: 1, declared: { attemptsMax: 1 } });
    scene.do({ type: "upgrade", version });
    scene.consume(scene.session("worker"), 1);
    scene.put("a");
    scene.end("a", "refused");
    t.is("declared" in scene.machine.state.queues.get("q.dead").settings, version === 9);
  }
});
