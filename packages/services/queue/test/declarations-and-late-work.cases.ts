import test from "ava";
import { Scene } from "./support/scene.ts";

function start(settings = {}, version = 11) {
  const scene = new Scene(settings);
  scene.do({ type: "upgrade", version });
  const late = (queue = "q") =>
    scene.do({
      type: "acknowledge-late",
      version: 11,
      endings: [{ id: 1, attempt: 1, how: "acknowledged", queue }],
    }).values;
  scene.put("a", { id: "a" });
  scene.consume(scene.session("blocked", 100), 1);
  scene.pass(200);
  return { scene, late };
}

test("late work: a last attempt fails one lease after its loss, and can still succeed", async (t) => {
  const { scene, late } = start({ attemptsMax: 1, keepMs: 1_000 });
  await scene.restore();
  scene.consume(scene.session("other"), 1);
  t.deepEqual(scene.waiting(), ["a"]);
  scene.pass(100);
  t.deepEqual([scene.waiting("q.dead"), late("q.dead"), late(), late()], [["a"], [], [0], []]);
  const { attempts } = scene.machine.query({ type: "life", id: 1 });
  t.deepEqual(
    attempts.map(({ worker, outcome }) => [worker, outcome]),
    [["blocked", "done"]],
  );
});

test("late work: it does not count for another attempt, or for a replacement", (t) => {
  const [taken, replaced] = [start(), start()];
  taken.scene.consume(taken.scene.session("other"), 1);
  replaced.scene.put("b", { id: "a", replace: true });
  t.deepEqual([taken.late(), replaced.late()], [[], []]);
});

test("declarations: a snapshot keeps definitions, overrides and the time for a restart", async (t) => {
  const { scene } = start();
  const [, second] = [{}, { rateMax: 1, keepMax: 1e6 }].map((definition, i) => {
    const session = scene.session(`worker ${i}`);
    scene.do({ type: "declare", version: 11, session, queue: "q", definitions: [definition] });
    return session;
  });
  scene.open("q", { rateMax: 1 });
  await scene.restore();
  scene.do({ type: "close", session: second });
  await scene.restore();
  const queue = scene.machine.state.queues.get("q");
  t.like(queue.settings, { rateMax: 1, keepMax: 1e6 });
  scene.pass(60_000);
  scene.do({ type: "renew", session: scene.machine.state.sessionsOf("worker 0")[0].id });
  t.like(queue.settings, { rateMax: 1, keepMax: 100_000 });
});

for (const version of [11, 12])
  test(`declarations: each protective option outlasts every restart of its worker, in version ${version}`, (t) => {
    const { scene } = start({}, version);
    const protective = {
      keepMs: 1e10,
      keepMax: 1e6,
      rememberMs: 86_400_000,
      attemptsMax: 9,
      lostAttemptsMax: 9,
      bytesMax: 9e9,
      failureQueue: "failures",
      subjects: ["orders"],
    };
    const names = Object.keys(protective);
    const work = (worker, definition) => {
      const session = scene.session(worker);
      scene.do({ type: "declare", version: 11, session, queue: "q", definitions: [definition] });
      return session;
    };
    const plain = work("plain", {});
    scene.open("q", { reset: names });
    const keptAfter = (ms) => {
      scene.pass(ms);
      scene.do({ type: "renew", session: plain });
      const { settings } = scene.machine.state.queues.get("q");
      return names.filter((name) => String(settings[name]) === String(protective[name]));
    };
    for (const worker of ["first", "second"]) {
      const session = work(worker, protective);
      work(`later than ${worker}`, {});
      for (const ms of [60_000, 30_000]) t.deepEqual(keptAfter(ms), names);
      scene.do({ type: "close", session });
      t.deepEqual(keptAfter(59_999), names);
    }
    t.deepEqual(keptAfter(1), []);
  });

test("declarations: settings of version 10 keep their origins after the upgrade", (t) => {
  const scene = new Scene();
  scene.do({ type: "upgrade", version: 10 });
  scene.open("q", { backoffMs: 7, declared: { backoffMs: 7 } });
  scene.open("q", { rateMax: 50 });
  scene.do({ type: "upgrade", version: 12 });
  const queue = scene.machine.state.queues.get("q");
  t.like(queue.settings, { backoffMs: 7, rateMax: 50 });
  scene.do({ type: "declare", version: 11, session: scene.session("worker"), queue: "q", definitions: [{}] });
  t.like(queue.settings, { backoffMs: 1_000, rateMax: 50 });
});

test("declarations: a rate for keys holds nothing back after it has left the definition", (t) => {
  const { scene } = start();
  scene.open("q", { declared: { keyRateMax: 1, keyRateWindowMs: 1e7 } });
  scene.consume(scene.session("worker"), 9);
  for (const text of ["b", "c"]) scene.put(text, { key: "k" });
  scene.put("later", { key: "other", delayMs: 1e7 });
  scene.end("b");
  t.deepEqual(scene.waiting(), ["c", "later"]);
  scene.open("q", { declared: {} });
  t.deepEqual(scene.waiting(), ["later"]);
});

test("late work: since version 12, it counts only until the permanent failure", async (t) => {
  const [timely, failed] = [start({ attemptsMax: 1 }, 12), start({ attemptsMax: 1 }, 12)];
  await failed.scene.restore();
  failed.scene.pass(100);
  t.deepEqual([timely.late(), failed.late(), failed.scene.waiting("q.dead")], [[0], [], ["a"]]);
});

test("declarations: since version 12, an option stays while a running worker declares it", (t) => {
  const { scene } = start();
  const limits = { rateMax: 2, attemptsMax: 1, deadLetters: null };
  const defaults = { rateMax: Number.POSITIVE_INFINITY, attemptsMax: 5, deadLetters: "q.dead" };
  const [first] = [{ ...limits, backoffMs: 7 }, { backoffMs: 8 }].map((definition, i) => {
    const session = scene.session(`worker ${i}`);
    scene.do({ type: "declare", version: 11, session, queue: "q", definitions: [definition] });
    return session;
  });
  scene.open("q", { reset: Object.keys(limits) });
  const queue = scene.machine.state.queues.get("q");
  t.like(queue.settings, defaults);
  scene.do({ type: "upgrade", version: 12 });
  t.like(queue.settings, { ...limits, backoffMs: 8 });
  scene.do({ type: "close", session: first });
  t.like(queue.settings, defaults);
});
