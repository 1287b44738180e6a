import test from "ava";
import { Links } from "../src/links.ts";

const idle = { silentMs: 0, queuedBytes: 0, deliveredBytes: 0, receivedBytes: 0 };

test("timeouts follow the round trip, and windows and messages follow the rate", (t) => {
  const limits = (transport) => {
    const links = new Links(transport);
    return [links.timeoutMs("a", 1_000, 0), links.windowBytes("a", 4e6, 0), links.messageBytes("a", 2e5, 0)];
  };
  const at = (roundTripMs, bytesPerSecond) =>
    limits({ link: () => ({ ...idle, roundTripMs, bytesPerSecond }) });
  for (const unchanged of [limits({}), at(1, undefined), at(1, 1e8)])
    t.deepEqual(unchanged, [1_000, 4e6, 2e5]);
  t.deepEqual(at(20, undefined), [1_000, 4e6, 65_536]);
  t.deepEqual(at(500, 200_000), [4_000, 250_000, 10_000]);
  t.deepEqual(at(1e6, 1), [40_000, 16_384, 4_096]);
});

test("data explains a silence only while it moves, and not once the heartbeats of the host get through", (t) => {
  /** After how many seconds a heartbeat, a response and data are overdue. */
  const waits = (statusAt, beatsUntil = -1, beatsEveryMs = 100) =>
    ["heartbeat", "response", "data"].map((awaited) => {
      let now = 0;
      const links = new Links({ link: () => ({ ...idle, ...statusAt(now) }) });
      for (; !links.isOverdue(awaited, "a", now, 1_000, now); now += 100)
        if (now <= beatsUntil && now % beatsEveryMs === 0) links.beatArrived("a", now, 500);
      return now / 1_000;
    });
  const arriving = (now) => ({ receivedBytes: 50 * now });
  const trickling = (now) => ({ receivedBytes: now });
  const leaving = () => ({ queuedBytes: 1e6 });
  const failed = (now) => ({ queuedBytes: 1e6, silentMs: now });
  t.deepEqual(waits(arriving), [5, 5, 30]);
  t.deepEqual(waits(arriving, 0), [30, 30, 30]);
  t.deepEqual(waits(arriving, 1e6), [1, 1, 30]);
  t.deepEqual(waits(arriving, 1e6, 3_000), [30, 30, 30], "single heartbeats between the data");
  const records = (now) => ({ receivedBytes: 16_384 * Math.floor(now / 450), silentMs: now % 450 });
  t.deepEqual(waits(records, 0), [30, 30, 30]);
  t.deepEqual(waits(leaving), [1, 5, 30]);
  t.deepEqual(waits(trickling), [1, 1, 1]);
  t.deepEqual(waits(failed), [1, 1, 1]);
});

test("while a long link's rate is unknown, messages grow with what it has just delivered", (t) => {
  const bytesAt = (bytesPerMs) => {
    let deliveredBytes = 0;
    const links = new Links({ link: () => ({ roundTripMs: 100, deliveredBytes }) });
    links.status("b", 0);
    deliveredBytes = 1_000 * bytesPerMs;
    return links.messageBytes("b", 1e6, 1_000);
  };
  t.deepEqual([125, 500, 20_000].map(bytesAt), [16_384, 25_000, 65_536]);
});
