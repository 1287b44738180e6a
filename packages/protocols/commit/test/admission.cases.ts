import test from "ava";
import { transactionId } from "../src/core/transaction-id.ts";
import { Admission } from "../src/node/admission.ts";
import { ConnectionQueue } from "../src/participants/connection-queue.ts";
import { VirtualTime } from "./support/virtual-time.ts";

for (const origin of ["large", "another node"])
  test(`transactions that come from ${origin} do not starve one that begins at a small pool`, async (t) => {
    const clock = new VirtualTime();
    let [last, serial, isServed] = [Promise.resolve(), 0, false];
    const small = ConnectionQueue.of({}, 1, () => {
      const [before, { promise, resolve }] = [last, Promise.withResolvers()];
      last = promise;
      return before.then(() => ({ release: resolve }));
    });
    const admission = new Admission(clock, [
      { name: "large", connections: { size: 10 }, reportWaits() {} },
      { name: "small", connections: small, reportWaits() {} },
    ]);
    const run = async (first) => {
      const id = transactionId({ node: "a", log: "l", startedAt: clock.time, serial: serial++ });
      await admission.enter(id, first, false);
      const spans = () => first !== "small";
      const connection = await small.forTransaction({
        id,
        spans,
        admitted: admission.enter(id, "small", spans()),
      });
      await clock.sleep(20);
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
