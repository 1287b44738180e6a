// The parts of a node that gather many changes into few commands, on a log that the test controls.
import { deepEqual, equal, ok } from "node:assert/strict";
import { StoppedError, TimeoutError } from "@coterie/host";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { idle, ManualClock } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { AckBatcher } from "../../src/node/delivery/ack-batcher.ts";
import { Downtime } from "../../src/node/downtime.ts";
import { Scene } from "../support/scene.ts";

const sizeOf = ({ result, error, reason }) => (result ?? error ?? "").length + (reason ?? "").length;

test("each ending reaches the group once, and its caller learns what the group has made of it", async (t) => {
  const situations = new Situations(
    "a batch has as many endings as a command takes",
    "a batch is full of bytes",
    "an ending arrives while a command is on its way",
    "a command is lost",
    "an ending loses its error",
    "an ending loses its result",
    "an ending loses a part of its reason",
    "an ending is late",
    "the session ends",
  );
  await forEachSeed(24, async ({ between, pick, isLikely, seed }) => {
    const clock = new ManualClock();
    const bytesMax = pick([300, 5_000, Number.POSITIVE_INFINITY]);
    const [given, taken, told] = [new Map(), new Map(), new Map()];
    const sessions = {
      session: 1,
      end: (ended) => (sessions.session = Math.max(sessions.session, ended + 1)),
    };
    let [current, running] = [1, 0];
    const isLate = (id) => id % 7 === 0;
    const log = {
      async propose({ session, endings, at }) {
        const bytes = endings.reduce((sum, ending) => sum + sizeOf(ending), 0);
        if (bytes > bytesMax) throw Object.assign(new Error("too large"), { code: "RAFT_COMMAND_TOO_LARGE" });
        running++;
        await new Promise((resolve) => clock.wake(clock.now() + 5, resolve));
        running--;
        if (isLikely(0.1)) {
          situations.reach("a command is lost");
          throw new TimeoutError("lost", { mayCommit: true });
        }
        if (session !== current) return { refused: "session" };
        commands.push({ session, endings, bytes, at });
        return { values: endings.flatMap(({ id }, i) => (isLate(id) ? [i] : [])) };
      },
    };
    const commands = [];
    const acks = new AckBatcher(log, clock, 1e9, sessions);
    const kinds = [
      () => ({ how: "acknowledged" }),
      () => ({ how: "acknowledged", result: new Uint8Array(pick([10, 262_144])) }),
      () => ({ how: "refused", reason: "r".repeat(pick([5, 1_000])), error: "e".repeat(pick([5, 4_000])) }),
    ];
    for (let step = 0; step < 6; step++) {
      const isBurst = step === 0 && seed % 8 === 0;
      for (let count = isBurst ? 1_001 : between(0, 8); count > 0; count--) {
        const ending = { id: given.size + 1, attempt: 1, ...(isBurst ? kinds[0] : pick(kinds))() };
        const { session } = sessions;
        given.set(ending.id, { ending, session });
        situations.reach("an ending arrives while a command is on its way", running > 0);
        acks.settle(session, "q", ending).then(
          () => told.set(ending.id, "done"),
          ({ name }) => told.set(ending.id, name),
        );
      }
      if (isLikely(0.1) && current === sessions.session) current++;
      await clock.pass(pick([0, 2, 200]));
      ok(running <= 1);
    }
    await clock.pass(60_000);
    for (const { session, endings, bytes, at } of commands) {
      ok(endings.length <= 1_000 && bytes < 600_000);
      situations.reach("a batch has as many endings as a command takes", endings.length === 1_000);
      situations.reach("a batch is full of bytes", bytes >= 524_288);
      equal(typeof at, "number");
      for (const ending of endings) {
        ok(!taken.has(ending.id));
        equal(given.get(ending.id).session, session);
        taken.set(ending.id, ending);
      }
    }
    for (const [id, { ending, session }] of given) {
      const arrived = taken.get(id);
      equal(told.get(id), arrived && !isLate(id) ? "done" : "DeliveryLostError", `ending ${id}`);
      situations.reach(arrived ? "an ending is late" : "the session ends", !arrived || isLate(id));
      if (arrived === undefined) ok(session < current);
      else if (sizeOf(ending) <= bytesMax) deepEqual(arrived, ending);
      else if (ending.result) {
        situations.reach("an ending loses its result");
        deepEqual(arrived, {
          id,
          attempt: 1,
          how: "acknowledged",
          reason: "the result is too large for the log",
        });
      } else {
        const fits = ending.reason.length <= bytesMax;
        situations.reach(fits ? "an ending loses its error" : "an ending loses a part of its reason");
        deepEqual(arrived, {
          id,
          attempt: 1,
          how: "refused",
          reason: fits ? ending.reason : "r".repeat(250),
        });
      }
    }
  });
  t.deepEqual(situations.missed, []);
});

/** A leader with `count` messages that are due in 100 seconds. */
function leaderWith(count) {
  const [scene, clock] = [new Scene(), new ManualClock()];
  const messages = Array(count).fill({ body: Uint8Array.of(1), delayMs: 100_000 });
  scene.do({ type: "upgrade", version: 3 });
  scene.do({ type: "put", queue: "q", messages, at: 1 });
  clock.wall = () => clock.time + 1;
  const leader = { scene, clock, sizes: [], async onPropose() {} };
  const log = {
    status: () => ({ leader: "n1" }),
    async propose(command) {
      leader.sizes.push(command.delays.length);
      await leader.onPropose();
      return scene.do(command);
    },
  };
  const downtime = new Downtime({ id: "n1", clock }, scene.machine, log, { isDone: true });
  downtime.onChange();
  /** Time passes, but not in the log. */
  leader.lose = (ms) => {
    clock.time += ms;
    downtime.onChange();
    return idle();
  };
  leader.dueAt = () => [...new Set([...scene.machine.state.messages.values()].map((one) => one.availableAt))];
  return leader;
}

for (const [count, sizes] of [
  [1, [1]],
  [1_000, [1_000]],
  [2_001, [1_000, 1_000, 1]],
])
  test(`time without a majority is taken off the delays of ${count} messages`, async (t) => {
    const leader = leaderWith(count);
    await leader.lose(30_000);
    t.deepEqual([leader.dueAt(), leader.sizes], [[70_000], sizes]);
  });

for (const outcome of ["succeeds", "fails"])
  test(`time that is lost while an earlier correction ${outcome} is taken off too`, async (t) => {
    const leader = leaderWith(3);
    const gate = Promise.withResolvers();
    leader.onPropose = () => gate.promise;
    await leader.lose(30_000);
    await leader.lose(10_000);
    leader.onPropose = async () => {};
    if (outcome === "fails") gate.reject(new TimeoutError("lost"));
    else gate.resolve();
    await leader.clock.pass(5_000);
    t.deepEqual(leader.dueAt(), [60_000]);
    // The five seconds of the wait were lost as well.
    await leader.lose(10_000);
    t.deepEqual([leader.dueAt(), leader.clock.alarms.size], [[45_000], 0]);
  });

test("a correction of delays is not repeated once the log has stopped", async (t) => {
  const leader = leaderWith(1);
  leader.onPropose = () => Promise.reject(new StoppedError());
  await leader.lose(30_000);
  t.deepEqual([leader.sizes, leader.clock.alarms.size], [[1], 0]);
});
