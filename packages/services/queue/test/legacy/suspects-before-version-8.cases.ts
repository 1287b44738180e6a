// What happens to the messages of lost sessions in versions 5 to 7.
import test from "ava";
import { laggingNodes } from "../support/lagging-nodes.ts";
import { Scene, textOf } from "../support/scene.ts";

const upgrade = { type: "upgrade", version: 5 };

function upgraded(settings) {
  const scene = new Scene(settings);
  scene.do(upgrade);
  return scene;
}

/** Starts a worker. If it ran before, its session is lost. */
function start(scene, name, prefetch, leaseMs = 1e9) {
  const session = scene.session(name, leaseMs, scene.machine.state.turn + 1);
  scene.consume(session, prefetch);
  return session;
}

/** Lets a session take the messages, and returns a function that loses the session. */
function doomed(scene, texts) {
  start(scene, "doomed", texts.length);
  for (const text of texts) scene.put(text);
  scene.taken();
  return () => scene.session("doomed", 1e9, 1e9);
}

const named = (prefix, length) => Array.from({ length }, (_, i) => `${prefix}${i}`);

test("half of the sessions try one suspect each, also after a restore, and the others take new messages", async (t) => {
  const scene = upgraded();
  const lose = doomed(scene, named("s", 5));
  const [w, x, y, z] = named("worker", 4).map((name) => start(scene, name, 5));
  await scene.restore();
  scene.taken();
  lose();
  for (const text of ["a", "b", "c"]) scene.put(text);
  t.deepEqual(scene.taken(), [`s0>${w}`, `s1>${x}`, `a>${y}`, `b>${z}`, `c>${y}`]);
  await scene.restore();
  scene.taken();
  scene.end("s1");
  t.deepEqual(scene.taken(), [`s2>${x}`]);
});

test("a queue has one judge until the upgrade, which also speeds up the suspects that wait", (t) => {
  const scene = new Scene();
  const lose = doomed(scene, named("s", 20));
  const [x, y] = named("worker", 4).map((name) => start(scene, name, 5));
  lose();
  t.deepEqual(scene.taken(), [`s0>${x}`]);
  scene.do(upgrade);
  t.deepEqual(scene.taken(), [`s1>${y}`]);
});

test("a session that becomes idle replaces a judge that waits for a long job of its own", (t) => {
  const scene = upgraded();
  const lose = doomed(scene, ["s"]);
  const [x, y] = ["x", "y"].map((name) => start(scene, name, 5));
  for (const text of ["short", "long"]) scene.put(text);
  lose();
  scene.put("a");
  t.deepEqual(scene.taken(), [`short>${x}`, `long>${y}`, `a>${x}`]);
  for (const text of ["short", "a"]) scene.end(text);
  t.deepEqual(scene.taken(), [`s>${x}`]);
  scene.put("b");
  t.deepEqual(scene.taken(), [`b>${y}`]);
});

test("workers that die together do not get each other's suspects", (t) => {
  const scene = upgraded({ attemptsMax: 1 });
  start(scene, "first", 2, 3_000);
  for (const text of ["a", "b"]) scene.put(text);
  scene.pass(900);
  start(scene, "second", 2, 3_000);
  const alive = start(scene, "alive", 2, 4_000);
  scene.taken();
  scene.pass(2_102);
  t.deepEqual(scene.taken(), [], "the renewals of both are overdue");
  scene.do({ type: "renew", session: alive });
  scene.end("a");
  t.deepEqual(scene.taken(), [`a>${alive}`, `b>${alive}`]);
});

for (const workers of [1, 4])
  test(`${workers} busy workers: a message that crashes them is found after three crashes, and no other is blamed`, async (t) => {
    const scene = upgraded({ attemptsMax: 1 });
    for (const text of named("m", 300).with(20, "poison")) scene.put(text);
    for (const name of named("worker", workers)) start(scene, name, 50);
    let crashes = 0;
    while (scene.held.length > 0 && crashes < 9) {
      const poison = scene.held.find((message) => textOf(message) === "poison");
      if (poison === undefined) scene.end(textOf(scene.held[0]));
      else {
        await scene.restore();
        start(scene, scene.machine.state.sessions.get(poison.session).client, 50);
        crashes++;
      }
    }
    t.deepEqual([crashes, scene.waiting("q.dead"), scene.waiting()], [3, ["poison"], []]);
  });

/** 20 workers run jobs of ten seconds for ten minutes, and one is killed every minute. The queue never runs out of jobs. */
function underKills(scene, prefetch) {
  const { state } = scene.machine;
  const queue = state.queues.get("q");
  for (const name of named("worker", 20)) start(scene, name, prefetch);
  let suspectsMax = 0;
  for (let step = 1; step <= 60; step++) {
    const messages = Array(20 * prefetch - queue.places.ready.size).fill({ body: Uint8Array.of(1) });
    scene.do({ type: "put", queue: "q", messages });
    if (step % 6 === 1) start(scene, `worker${(step * 7) % 20}`, prefetch);
    scene.time += 10_000;
    for (const [session, held] of Map.groupBy(scene.held, ({ session }) => session)) {
      const endings = held.map(({ id, attempt }) => ({ id, attempt, how: "acknowledged" }));
      scene.do({ type: "settle", session, endings });
    }
    suspectsMax = Math.max(suspectsMax, queue.places.suspect.size);
  }
  return { suspectsMax, share: queue.totals.acknowledged / (60 * 20 * prefetch) };
}

test("suspects do not pile up if workers are killed at random, and cost little throughput [slow]", (t) => {
  t.true(underKills(new Scene(), 10).suspectsMax > 30, "they do before the upgrade");
  for (const prefetch of [10, 20]) {
    const { suspectsMax, share } = underKills(upgraded({ bytesMax: 1e9 }), prefetch);
    t.true(suspectsMax <= 10 && share > 0.85, `${suspectsMax} suspects, ${share} of the throughput`);
  }
});

test("a new group begins at the latest version", async (t) => {
  const { state, clock } = await laggingNodes();
  t.deepEqual([state.hasManyJudges, state.isVersion7, state.isVersion8, clock.now()], [true, true, true, 0]);
});
