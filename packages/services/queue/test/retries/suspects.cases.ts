// The search for a message that crashes its consumers. Workers are modelled around the state machine, in log time.
import test from "ava";
import { Scene, textOf } from "../support/scene.ts";

const [stepMs, leaseMs] = [100, 10_000];
const queues = ["q", "long", "short"];

/** A job's text is its name and its duration. A job named `poison` then crashes its worker, and `parent` waits for `child`. */
class Workers {
  scene = new Scene();
  crashes = 0;
  done = new Set();
  /** The longest time from the put of a short job to its first delivery. */
  waitedMsMax = 0;
  #putAt = new Map();
  #workers;
  #started = 0;

  /** `isClient`: a new process does not end the session of the one before. */
  constructor(count, { isClient = false, slots = 300, ...settings } = {}) {
    Object.assign(this, { isClient, slots });
    this.scene.do({ type: "upgrade", version: 8 });
    for (const queue of queues) this.scene.open(queue, { attemptsMax: 5, bytesMax: 1e9, ...settings });
    this.#workers = Array.from({ length: count }, (_, name) => ({ name, startsAt: 0 }));
  }

  add(name, ms, queue = "q", count = 1) {
    for (let i = 0; i < count; i++) {
      const [id] = this.scene.put(`${name} ${ms}`, {}, queue).values;
      if (queue === "short") this.#putAt.set(id, this.scene.time);
    }
  }

  kill(worker = this.#workers[0]) {
    Object.assign(worker, { session: undefined, startsAt: this.scene.time + 500 });
  }

  /** The names of the jobs that live workers hold. */
  get running() {
    return this.#workers.flatMap((worker) => this.#heldBy(worker)).map((one) => textOf(one).split(" ")[0]);
  }

  get parked() {
    return this.scene.waiting("q.dead").map((text) => text.split(" ")[0]);
  }

  /** Runs for `ms`, or until `isDone`, and returns the time that has passed. `each` is called every second. */
  async run(ms, isDone = () => false, each = () => {}) {
    const { scene } = this;
    const began = scene.time;
    do {
      const { crashes } = this;
      scene.time += stepMs;
      if (scene.machine.state.nextDue <= scene.time) scene.pass(0);
      if (scene.time % 1_000 === 0) each();
      for (const worker of this.#workers) this.#step(worker);
      for (const { id, attempt, session, losses } of scene.handed.splice(0)) {
        if (attempt === 1 && this.#putAt.has(id))
          this.waitedMsMax = Math.max(this.waitedMsMax, scene.time - this.#putAt.get(id));
        const worker = this.#workers.find((one) => one.session === session);
        if (losses && worker) worker.renewsAt = Math.min(worker.renewsAt, scene.time + 200);
      }
      if (this.crashes === crashes) continue;
      await scene.restore();
      scene.taken();
    } while (scene.time < began + ms && !isDone());
    return scene.time - began;
  }

  #heldBy({ session }) {
    const { sessions, messages } = this.scene.machine.state;
    return [...(sessions.get(session)?.held ?? [])].map((id) => messages.get(id));
  }

  #step(worker) {
    const { scene } = this;
    const lease = (command) => {
      const [value, isUrgent] = scene.do(command).values;
      worker.renewsAt = scene.time + (isUrgent ? 200 : leaseMs / 3);
      return value;
    };
    if (scene.time < worker.startsAt) return;
    if (worker.session === undefined) {
      const epoch = ++this.#started;
      worker.session = lease({
        type: "open",
        client: `w${this.isClient ? epoch : worker.name}`,
        epoch,
        leaseMs,
      });
      for (const [i, queue] of queues.toReversed().entries())
        scene.consume(worker.session, this.slots, queue, i);
    }
    for (const message of this.#heldBy(worker)) {
      const [name, ms] = textOf(message).split(" ");
      if (scene.time < message.heldSince + Number(ms) || (name === "parent" && !this.done.has("child")))
        continue;
      if (name === "poison") {
        this.crashes++;
        return this.kill(worker);
      }
      this.done.add(name);
      const endings = [{ id: message.id, attempt: message.attempt, how: "acknowledged" }];
      scene.do({ type: "settle", session: worker.session, endings });
    }
    if (scene.time >= worker.renewsAt) lease({ type: "renew", session: worker.session });
  }
}

test("lost jobs come back at once after one kill, and within a bounded time after each further kill", async (t) => {
  const workers = new Workers(1);
  workers.add("video", 1e9, "long", 200);
  await workers.run(20_000);
  const seconds = [];
  for (let kills = 1; kills <= 5; kills++) {
    workers.kill();
    const mail = () => workers.add("mail", 100, "short");
    seconds.push((await workers.run(600_000, () => workers.running.length >= 200, mail)) / 1_000);
  }
  t.is(seconds[0], 0.5, "the time of the restart");
  t.true(seconds[1] > 0.5 && seconds[1] < 2 && seconds[4] < 25, seconds.join());
  t.deepEqual([workers.parked, workers.waitedMsMax], [[], 0]);
});

test("a suspect that waits for another suspect gets it, even if it has started later", async (t) => {
  const workers = new Workers(1);
  workers.add("child", 100_000, "long");
  workers.add("parent", 0);
  for (let kills = 1; kills <= 2; kills++) {
    await workers.run(90_000);
    workers.kill();
  }
  await workers.run(800);
  t.deepEqual(workers.running, ["parent"]);
  await workers.run(102_000);
  t.deepEqual([...workers.done], ["child", "parent"]);
});

for (const [count, isClient] of [
  [1, false],
  [1, true],
  [2, true],
])
  for (const crashMs of [0, 1_500, 20_000])
    for (const [videos, attemptsMax, kills] of [
      [1, 5, 5],
      [12, 5, 5],
      [12, 1, 0],
    ])
      test(`${count} ${isClient ? "clients" : "node"}, ${videos} long jobs, ${attemptsMax} attempts, ${kills} kills: only the job that crashes after ${crashMs} ms is parked`, async (t) => {
        const workers = new Workers(count, { isClient, attemptsMax });
        const mail = () => workers.add("mail", 2_500, "short");
        workers.add("video", 1e9, "long", videos);
        await workers.run(5_000, undefined, mail);
        for (let i = 0; i < kills; i++) {
          workers.kill();
          await workers.run(14_000, undefined, mail);
        }
        workers.add("poison", crashMs);
        workers.add("video", 1e9, "q", videos - 1);
        await workers.run(3_600_000, () => workers.parked.length > 0, mail);
        await workers.run(2_000);
        t.is(workers.running.filter((name) => name === "video").length, 2 * videos - 1);
        t.deepEqual([workers.parked, workers.waitedMsMax], [["poison"], 0]);
        t.true(workers.crashes <= 12, `${workers.crashes} crashes`);
      });

test("a job that runs alone survives five kills, unless it has few attempts", async (t) => {
  for (const [attemptsMax, fatal] of [
    [5, 6],
    [1, 1],
    [3, 3],
  ]) {
    const workers = new Workers(1, { attemptsMax });
    workers.add("video", 1e9);
    let kills = 0;
    for (await workers.run(2_000); workers.running.length > 0 && kills < 9; kills++) {
      workers.kill();
      await workers.run(2_000);
    }
    t.deepEqual([kills, workers.parked], [fatal, ["video"]]);
  }
});

test("several jobs that crash their worker are all parked, and no other", async (t) => {
  const workers = new Workers(1, { slots: 3 });
  workers.add("video", 1e9, "long", 2);
  workers.add("poison", 0, "q", 8);
  await workers.run(3_600_000, () => workers.parked.length === 8);
  t.deepEqual(workers.parked, Array(8).fill("poison"));
  t.true(workers.crashes <= 8 * 8, `${workers.crashes} crashes`);
});

test("the upgrade frees a session that tries a suspect by the earlier rules", (t) => {
  const scene = new Scene();
  scene.consume(scene.session("app"), 5);
  for (const text of ["a", "b"]) scene.put(text);
  scene.taken();
  const session = scene.session("app", 1e6, 2);
  scene.consume(session, 5);
  scene.put("new");
  scene.pass(1_000);
  scene.do({ type: "renew", session });
  t.deepEqual(scene.taken(), [`a>${session}`]);
  scene.do({ type: "upgrade", version: 8 });
  t.deepEqual(scene.taken(), [`b>${session}`, `new>${session}`]);
});
