import { getEventListeners } from "node:events";
import { ManualClock, outcomeOf } from "@coterie/test-support";
import test from "ava";
import { AsyncQueue } from "../../src/node/membership/async-queue.ts";
import { openMembershipChannel } from "../../src/node/membership/membership-channel.ts";
import { Query } from "../../src/node/membership/queries.ts";

test("a slow reader loses the oldest items, and gets the others before the error", async (t) => {
  let ends = 0;
  const queue = new AsyncQueue(3, () => ends++);
  const waiting = [queue.next(), queue.next()];
  for (const item of [1, 2, 3, 4, 5]) queue.push(item);
  queue.end(new Error("first"));
  queue.end(new Error("second"));
  queue.push(6);
  const items = [...(await Promise.all(waiting)), await queue.next()];
  t.deepEqual([items.map(({ value }) => value), ends], [[3, 4, 5], 1]);
  await t.throwsAsync(queue.next(), { message: "first" });
});

test("a query counts each member once, and leaves nothing behind however it ends", async (t) => {
  for (const [how, is, members] of [
    ["enough", "done", "abc"],
    ["timeout", "done", "ab"],
    ["abort", "AbortError", "ab"],
    ["break", "done", "a"],
  ]) {
    const [clock, abort] = [new ManualClock(1_000_000), new AbortController()];
    let [ends, seen] = [0, ""];
    const query = new Query(clock, 100, { signal: abort.signal, answersMax: 3 }, () => ends++);
    const read = async () => {
      for await (const { from } of query.answers) {
        seen += from;
        if (how === "break") break;
      }
    };
    const reading = outcomeOf(read());
    for (const from of how === "enough" ? "aabacd" : "aaba") query.answered(from, new Uint8Array());
    if (how === "abort") abort.abort();
    await clock.pass(how === "timeout" ? 100 : 99);
    t.deepEqual([reading.is, seen, ends], [is, members, 1], how);
    t.deepEqual([clock.alarms.size, getEventListeners(abort.signal, "abort")], [0, []], how);
  }
});

test("only the large messages of a sync take the bulk lane, so idle members need no second connection", (t) => {
  const channel = openMembershipChannel({ open: (_name, _codec, { lane }) => ({ send: () => lane }) });
  const record = (bytes: number) => ({
    id: "a",
    address: "sim://a",
    accuser: "",
    metadata: new Uint8Array(bytes),
  });
  const hashes = (count: number): number[] => Array(count).fill(1);
  for (const [$case, value, lane] of [
    ["page", { records: [], wanted: [] }, "control"],
    ["page", { records: [record(512)], wanted: hashes(10) }, "control"],
    ["holdings", { buckets: hashes(10), hashes: hashes(10) }, "control"],
    ["page", { records: [record(512), record(512)], wanted: [] }, "bulk"],
    ["page", { records: [], wanted: hashes(200) }, "bulk"],
    ["holdings", { buckets: hashes(64), hashes: hashes(200) }, "bulk"],
  ])
    t.is(channel.send("b", { kind: { $case, value }, records: [], events: [] }), lane);
});
