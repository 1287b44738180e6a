import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { depth, isShort } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { Channels } from "../../src/channels.ts";
import { bytesCodec } from "../../src/codecs.ts";
import { Counters } from "../../src/metrics.ts";
import { Outbox, outboxLimits } from "../../src/outbox/outbox.ts";
import { Assembly, pieceHeader, unfinishedBytesMax } from "../../src/wire/pieces.ts";
import { countsOf } from "../support/counts.ts";
import { arrived } from "../support/hand-sockets.ts";

const lasting = "Backlog.#overtaken FastWriter";
const noise = randomBytes(61_000);
const ways = [undefined, { urgent: true }, { stream: "s" }];
const push = fc.record({
  channel: fc.nat(1),
  way: fc.nat(2),
  length: fc.constantFrom(9, 900, 20_000, 60_000),
  count: fc.nat(12),
});
const take = fc.record({
  pieceBytes: fc.constantFrom(1_000, 9_000, 70_000),
  canSplit: fc.constant(true),
  isFull: fc.boolean(),
  count: fc.nat(30),
});
const steps = fc.array(fc.oneof(push, push, take, take, fc.constant({ restarts: true, count: 1 })), {
  minLength: 30,
  maxLength: 40,
});

test("each stream arrives intact and in order, however it is cut, interleaved and restarted", async (t) => {
  const situations = new Situations("two unfinished records", "a restart in a record", "a reused buffer");
  const property = fc.property(steps, (plan) => {
    const [outbox, counters] = [new Outbox(outboxLimits({ outboxBytesMax: 2 ** 26 })), new Counters()];
    const channels = new Channels(
      { send: (_, to, message, how) => outbox.push(to, message, counters, how) },
      counters,
    );
    const expected = [0, 1].map(() => ways.map(() => []));
    const senders = expected.map((queues, i) => {
      const channel = channels.open(`${i}`, bytesCodec, { lend: i === 1 });
      channel.receive((_, bytes) => queues.find(([first]) => first?.equals(bytes))?.shift());
      return channel;
    });
    const unfinished = new Set();
    let [assembly, sent] = [new Assembly(1e6), 0];
    const move = (room) => {
      outbox.endTurn();
      const frame = outbox.take({ ...room, wholeBytes: 2 * room.pieceBytes });
      if (frame === undefined) return false;
      const [first, ...rest] = [frame.bytes, ...frame.lent].map(arrived);
      if (frame.pieceOf) unfinished[frame.records === 0 ? "add" : "delete"](first[1]);
      const parts = frame.pieceOf ? assembly.add(first, rest) : [first, ...rest];
      if (parts) channels.deliver("a", parts[0], parts.slice(1));
      if (frame.filled) outbox.reuse([frame.filled.fill(0)]);
      situations.reach("a reused buffer", frame.filled !== undefined);
      situations.reach("two unfinished records", unfinished.size > 1);
      return true;
    };
    for (const step of plan.flatMap((step) => Array(step.count).fill(step))) {
      if (step.pieceBytes) move(step);
      else if (step.restarts) {
        situations.reach("a restart in a record", unfinished.size > 0);
        unfinished.clear();
        outbox.restart();
        assembly = new Assembly(1e6);
      } else {
        const message = noise.subarray(++sent, sent + step.length);
        expected[step.channel][step.way].push(message);
        senders[step.channel].send("b", message, ways[step.way]);
      }
    }
    while (move({ pieceBytes: 9_000, canSplit: true }));
    assert.deepEqual(
      [expected.flat(2).length, counters.recordsReceived, outbox.bytes, outbox.records],
      [0, sent, 0, 0],
    );
    t.deepEqual(countsOf([outbox, assembly], lasting), {});
  });
  const long = { channel: 0, way: 0, length: 60_000, count: 30 };
  await fc.assert(property, {
    numRuns: depth(25),
    examples: [[[long]], [[long, { ...long, way: 2, count: 20 }]]],
  });
  t.deepEqual(isShort ? [] : situations.missed, []);
});

test("pieces that do not fit together are rejected, and unfinished frames take limited memory", (t) => {
  const assembly = new Assembly(unfinishedBytesMax);
  const add = (slot, lengths, bytes) => assembly.add(pieceHeader(slot, lengths), [Buffer.alloc(bytes)]);
  t.deepEqual([add(0, [], 1), add(0, [5], 6), add(0, [5, 1], 6)], Array(3).fill("malformed"));
  t.deepEqual([add(0, [unfinishedBytesMax], 1), add(1, [5], 5)], [undefined, "malformed"]);
  t.is(new Assembly(4).add(pieceHeader(0, [5]), [Buffer.alloc(5)]), "oversized");
});
