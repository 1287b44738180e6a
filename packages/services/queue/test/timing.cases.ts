import { seededRandom } from "@coterie/host";
import test from "ava";
import { Machine } from "../src/core/machine.ts";
import { JobTimer } from "../src/node/timing/job-timer.ts";
import { ReadyTimes } from "../src/node/timing/ready-times.ts";

test("timing: the ages of a long backlog are right within 2 %, in any order of leaving", (t) => {
  const random = seededRandom("ready times");
  const budget = { left: 10_000 };
  const times = new ReadyTimes(budget);
  const truth = new Map<number, number>();
  let [now, merged, outOfOrder] = [0, 0, 0];
  const check = (found, real) => {
    if (found > real || real - found > 0.02 * (now - real)) t.fail(`${found} in place of ${real}, at ${now}`);
  };
  for (let id = 1; id <= 30_000; id++) {
    now += random.between(0, 20);
    times.add(id, now);
    truth.set(id, now);
    const other = random.between(1, id);
    if (truth.has(other)) {
      const found = times.take(other);
      check(found, truth.get(other));
      merged += Number(found !== truth.get(other));
      truth.delete(other);
    } else if (other < id && id % 3 === 0) {
      times.add(other, now);
      truth.set(other, now);
      outOfOrder++;
    }
    if (id % 100 === 0) check(times.oldest, truth.values().next().value);
  }
  t.true(merged > 1_000 && outOfOrder > 1_000);
  for (const id of truth.keys()) times.take(id);
  t.deepEqual([times.size, times.oldest, budget.left], [0, Number.POSITIVE_INFINITY, 10_000]);
});

test("timing: a member that repairs its state does not report the same commands again", async (t) => {
  const machine = new Machine();
  const events = [];
  const note = (...event) => events.push(event);
  const listener = { onStarted: note, onEnded: note, onDied: note };
  const timer = new JobTimer({ machine, listener, logTime: () => 9_000, hasCaughtUp: () => true });
  machine.state.observer = timer;
  machine.onRestored = () => timer.onRestored();
  const body = new Uint8Array(1);
  const commands = [
    { type: "open-queue", queue: "q", settings: {} },
    { type: "open", client: "a", epoch: 1, leaseMs: 60_000 },
    { type: "put", queue: "q", messages: [{ body }, { body }] },
    { type: "consume", session: 2, consumer: 1, queue: "q", prefetch: 1, wants: 1, mayWait: true },
    { type: "settle", session: 2, endings: [{ id: 1, attempt: 1, how: "acknowledged" }] },
  ];
  const apply = (from, to) => {
    for (let index = from; index <= to; index++)
      machine.apply(commands[index - 1], { index, time: 1_000 * index });
  };
  apply(1, 3);
  const chunks = [...machine.snapshot()];
  apply(4, 5);
  await machine.restore(ReadableStream.from(chunks));
  apply(4, 5);
  t.deepEqual(events, [
    ["q", 1_000],
    ["q", true, 1_000],
  ]);
  t.like(timer.loads()[0], { ready: 1, oldestWaitMs: 6_000 });
});
