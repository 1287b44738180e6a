import test from "ava";
import { Scene } from "./scene.ts";

function start(settings = {}) {
  const scene = new Scene(settings);
  scene.do({ type: "upgrade", version: 11 });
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
