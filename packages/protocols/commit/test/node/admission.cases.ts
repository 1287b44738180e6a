import test from "ava";
import { transactionId } from "../../src/core/transaction-id.ts";
import { Admission } from "../../src/node/admission.ts";
import { ConnectionQueue } from "../../src/participants/connection-queue.ts";
import { VirtualTime } from "../support/virtual-time.ts";

for (const origin of ["large", "another node"])
  test(`transactions that come from ${origin} do not starve one that begins at a small pool`, async (t) => {
    const clock = new VirtualTime();
    let [last, serial, isServed] = [Promise.resolve(), 0, false];
    const small = ConnectionQueue.of(
      {},
      {
        size: 1,
        connect() {
          const [before, { promise, resolve }] = [last, Promise.withResolvers()];
          last = promise;
          return before.then(() => ({ release: resolve }));
        },
      },
    );
    const admission = new Admission(clock, [
      { name: "large", connections: { size: 10 }, reportWaits() {} },
      { name: "small", connections: small, reportWaits() {} },
    ]);
    const run = async (first) => {
      const id = transactionId({ node: "a", log: "l", startedAt: clock.time, serial: serial++ });
      await admission.enter(id, first, false);
      const spans = () => first !== "small";
      const claim = { id, spans, admitted: admission.enter(id, "small", spans()) };
      const connection = await small.forTransaction(claim);
      await clock.sleep(20);
      small.withdraw(claim);
      connection.release();
      for (const name of [first, "small"]) admission.leave(id, name);
    };
    const streams = Array.from({ length: 5 }, async () => {
      while (!isServed && clock.time < 5_000) await run(origin);
    });
    await clock.until(clock.sleep(50).then(() => run("small")));
    isServed = true;
    t.true(clock.time < 2_000);
    await clock.until(Promise.all(streams));
  });

const idOf = (serial) => transactionId({ node: "a", log: "l", startedAt: 0, serial });
const admissionOf = (pools) =>
  new Admission(
    new VirtualTime(),
    pools.map((connections, i) => ({ name: `db${i}`, connections, reportWaits() {} })),
  );

test("ten participants on one pool of ten leave only two connections free", (t) => {
  const pools = Array(10).fill({ size: 10 });
  const admission = admissionOf(pools);
  t.is(pools.filter((_, i) => admission.enter(idOf(i), `db${i}`, false) === undefined).length, 8);
});

test("once a transaction has needed three connections of a pool, one stays free for each participant", (t) => {
  const pools = Array(6).fill({ size: 10 });
  const admission = admissionOf(pools);
  const names = ["db0", "db1", "db2"];
  for (const name of names) void admission.enter(idOf(10), name, name !== "db0");
  for (const name of names) admission.leave(idOf(10), name);
  t.is(pools.filter((_, i) => admission.enter(idOf(i), "db0", false) === undefined).length, 4);
});

test("a busy pool delays another only if transactions go from one to the other", (t) => {
  for (const names of [["db0"], ["db0", "db1"], ["db1", "db0"]]) {
    const admission = admissionOf([{ size: 1 }, { size: 1 }]);
    for (const name of names) void admission.enter(idOf(0), name, name !== names[0]);
    for (const name of names) admission.leave(idOf(0), name);
    void admission.enter(idOf(1), "db0", false);
    t.is(admission.enter(idOf(2), "db1", false) !== undefined, names.length > 1);
  }
});
