// Compares an outbox with a list of its records, in random sequences of calls.
import { setImmediate as turn } from "node:timers/promises";
import { channelId } from "@coterie/node-kit/wire";
import { Situations, swarm } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { Counters } from "../src/metrics.ts";
import { Outbox, outboxLimits } from "../src/outbox/outbox.ts";
import { frameBytes } from "../src/wire/frame.ts";
import { countsOf } from "./support/counts.ts";
import { textsIn } from "./support/frames.ts";
import { text } from "./support/text.ts";

const limits = { outboxBytesMax: 4_000, outboxRecordsMax: 12, recordBytesMax: 1_500, frameBytesTarget: 600 };
const channel = (droppable) => ({
  name: "c",
  id: channelId("c"),
  codec: {
    ...text,
    encode(message, writer) {
      text.encode(message, writer);
      if (message.startsWith("bad")) throw new RangeError("not this one");
      return writer;
    },
  },
  lane: "bulk",
  droppable,
  lend: false,
});

const push = fc.record({
  do: fc.constant("push"),
  length: fc.oneof(fc.nat(20), fc.nat(700)),
  droppable: fc.boolean(),
});
const anySteps = swarm(
  [
    push,
    push,
    fc.constantFrom({ do: "push", length: 1_600 }, { do: "fail" }, { do: "clear" }),
    fc.constantFrom({ do: "take" }, { do: "take" }, { do: "putBack" }),
    fc.record({ do: fc.constant("inFlight"), bytes: fc.nat(4_000) }),
    fc.constant({ do: "drained" }),
  ],
  80,
);

test("records leave an outbox once and in order, its limits hold, and waiting senders continue when there is room", async (t) => {
  const situations = new Situations("full of bytes", "full of records", "put back", "a sender waits");
  await fc.assert(
    fc.property(anySteps, async (steps) => {
      const outbox = new Outbox(outboxLimits(limits));
      const counters = new Counters();
      let queued = [];
      let taken = outbox.take();
      let [sent, inFlight, waiting, refused, oversized] = [0, 0, 0, 0, 0];
      for (const one of steps) {
        const { bytes, records } = outbox;
        const waited = waiting;
        if (one.do === "push") {
          const message = `${sent++}`.padEnd(one.length, ".");
          const share = one.droppable ? 0.75 : 1;
          const hasRoom = bytes < 4_000 * share && records < 12 * share;
          situations.reach(bytes < 4_000 * share ? "full of records" : "full of bytes", !hasRoom);
          const accepted = hasRoom && one.length < 1_500;
          t.is(outbox.push(channel(one.droppable), message, counters), accepted);
          if (accepted) queued.push(message);
          else if (hasRoom) oversized++;
          else refused++;
          if (accepted) t.true(outbox.bytes >= bytes + message.length);
          else t.is(outbox.bytes, bytes);
        } else if (one.do === "fail") {
          if (bytes < 4_000 && records < 12)
            t.throws(() => outbox.push(channel(false), "bad".padEnd(300), counters), {
              message: "not this one",
            });
          t.is(outbox.bytes, bytes);
        } else if (one.do === "take") {
          taken = outbox.take();
          t.is(taken === undefined, queued.length === 0);
          if (taken === undefined) continue;
          t.deepEqual(textsIn(taken.bytes), queued.splice(0, taken.records));
          t.is(outbox.bytes, bytes - frameBytes(taken));
        } else if (one.do === "putBack") {
          if (taken === undefined) continue;
          situations.reach("put back", queued.length > 0);
          outbox.putBack(taken);
          queued = [...textsIn(taken.bytes), ...queued];
          t.is(outbox.bytes, bytes + frameBytes(taken));
          taken = undefined;
        } else if (one.do === "inFlight") {
          outbox.setInFlight(one.bytes);
          t.is(outbox.bytes, bytes - inFlight + one.bytes);
          inFlight = one.bytes;
        } else if (one.do === "clear") {
          t.is(outbox.clear(), queued.length);
          t.is(outbox.bytes, 0);
          [queued, inFlight] = [[], 0];
        } else {
          waiting++;
          void Promise.resolve(outbox.drained()).then(() => waiting--);
        }
        await turn();
        t.is(outbox.records, queued.length);
        const hasRoom = outbox.bytes <= 2_000 && outbox.records <= 6;
        if (hasRoom) t.is(waiting, 0);
        else t.is(waiting, waited + Number(one.do === "drained"), "no sender continues without room");
        situations.reach("a sender waits", waiting > 0);
        t.deepEqual([counters.droppedOutboxFull, counters.droppedOversized], [refused, oversized]);
      }
      while (outbox.take());
      outbox.setInFlight(0);
      t.deepEqual(countsOf(outbox, "FastWriter"), {});
    }),
    { numRuns: 50 },
  );
  t.deepEqual(situations.missed, []);
});
