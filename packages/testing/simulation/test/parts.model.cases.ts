// Compares the event queue, the bytes of a file and a disk with simple models, in random sequences of calls.
import { seededRandom } from "@coterie/host";
import { Situations, swarm } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { SparseBytes } from "../src/disk/bytes.ts";
import { calmDisk, Platter } from "../src/disk/platter.ts";
import { EventQueue } from "../src/time/queue.ts";

test("events leave the queue in the order of their times, without those that were cancelled", async (t) => {
  const step = fc.oneof(
    {
      weight: 5,
      arbitrary: fc.record({
        do: fc.constant("push"),
        at: fc.nat(50),
        count: fc.integer({ min: 1, max: 40 }),
      }),
    },
    { weight: 3, arbitrary: fc.record({ do: fc.constant("cancel"), nth: fc.nat(3), from: fc.nat(5) }) },
    { weight: 2, arbitrary: fc.record({ do: fc.constant("pop"), untilMs: fc.nat(60) }) },
  );
  await fc.assert(
    fc.property(fc.array(step, { minLength: 15, maxLength: 40 }), (steps) => {
      const queue = new EventQueue();
      let order = 0;
      let waiting = [];
      for (const one of steps) {
        if (one.do === "push")
          for (let i = 0; i < one.count; i++) {
            const event = { at: (one.at + i * 7) % 50, order: order++, act: () => {} };
            queue.push(event);
            waiting.push(event);
          }
        else if (one.do === "cancel") {
          const cancelled = waiting.filter((_, i) => i >= one.from && (i + one.nth) % 4 !== 0);
          for (const event of [...cancelled, ...cancelled]) queue.callOff(event);
          waiting = waiting.filter((event) => !cancelled.includes(event));
        } else {
          waiting.sort((a, b) => a.at - b.at || a.order - b.order);
          t.is(queue.peek(), waiting[0]);
          const due = waiting[0]?.at <= one.untilMs ? waiting.shift() : undefined;
          t.is(queue.pop(one.untilMs), due);
        }
      }
      waiting.sort((a, b) => a.at - b.at || a.order - b.order);
      for (const event of waiting) t.is(queue.pop(), event);
      t.is(queue.pop(), undefined);
    }),
    { numRuns: 100 },
  );
});

const position = fc.oneof(fc.nat(10), fc.integer({ min: 4_090, max: 4_100 }), fc.nat(13_000));
const length = fc.oneof(fc.nat(10), fc.integer({ min: 4_090, max: 8_200 }));

/** Changes a plain array like a file. */
function changed(bytes, { do: what, position, length, value }) {
  if (what === "truncate") {
    const next = Buffer.alloc(position);
    bytes.copy(next);
    return next;
  }
  const next = Buffer.alloc(Math.max(bytes.length, position + length));
  bytes.copy(next);
  next.fill(value, position, position + length);
  return next;
}

const change = fc.record({
  do: fc.constantFrom("write", "write", "clear", "truncate"),
  position,
  length,
  value: fc.constantFrom(0, 1, 2),
});

test("a file that stores only its used pages has the same bytes as a plain one", async (t) => {
  await fc.assert(
    fc.property(
      fc.array(change, { minLength: 5, maxLength: 12 }),
      position,
      length,
      (changes, from, count) => {
        const sparse = new SparseBytes();
        let plain = Buffer.alloc(0);
        for (const one of changes) {
          const before = sparse.copy();
          if (one.do === "truncate") sparse.truncate(one.position);
          else if (one.do === "clear") sparse.clear(one.position, one.length);
          else sparse.write(one.position, new Uint8Array(one.length).fill(one.value));
          t.true(plain.equals(before.read(0, 1e6)), "a copy does not change");
          plain = changed(plain, one.do === "clear" ? { ...one, value: 0 } : one);
          t.is(sparse.length, plain.length);
          t.true(plain.equals(sparse.read(0, 1e6)));
          t.true(plain.subarray(from, from + count).equals(sparse.read(from, count)));
          const used = new Uint8Array(count + 1).fill(7);
          t.true(plain.subarray(from, from + count).equals(sparse.read(from, count, used)));
          const pages = sparse.used();
          t.true(plain.every((byte, at) => byte === 0 || pages.includes(at - (at % 4_096))));
        }
      },
    ),
    { numRuns: 60 },
  );
});

test("a disk keeps what was synced before a power failure, and everything if only the process ends", async (t) => {
  const situations = new Situations("a durable change", "a lost change", "restored");
  const write = change.filter((one) => one.do !== "clear");
  const sync = fc.constant({ do: "sync" });
  const kinds = [
    ...[write, write, sync, fc.constant({ do: "power" })],
    fc.oneof(sync, fc.constantFrom({ do: "sync", isLate: true }, { do: "sync", fails: true })),
    fc.constantFrom({ do: "copy" }, { do: "restore" }, { do: "full" }),
  ];
  await fc.assert(
    fc.property(swarm(kinds, 40), fc.nat(), (steps, seed) => {
      const platter = new Platter(seededRandom(seed), calmDisk);
      const create = () => {
        platter.create("f");
        platter.syncFolder("");
      };
      create();
      const inode = () => platter.find("f");
      const read = () => Buffer.from(inode().live.read(0, 1e6));
      let [live, isDurable, hasFailed, copy] = [Buffer.alloc(0), true, false, undefined];
      for (const one of steps) {
        if (one.do === "write") {
          platter.write(inode(), one.position, [new Uint8Array(one.length).fill(one.value)], "f");
          [live, isDurable] = [changed(live, one), false];
        } else if (one.do === "truncate") {
          platter.truncate(inode(), one.position, "f");
          [live, isDurable] = [changed(live, one), false];
        } else if (one.do === "sync") {
          const { mark } = platter;
          if (one.isLate) {
            const late = { do: "write", position: 5, length: 3, value: 2 };
            platter.write(inode(), 5, [new Uint8Array(3).fill(2)], "f");
            live = changed(live, late);
          }
          if (one.fails) {
            platter.failingSyncs = 1;
            t.throws(() => platter.sync(inode(), mark, "f"), { code: "DISK_FAILED" });
            hasFailed ||= !isDurable;
          } else {
            platter.sync(inode(), mark, "f");
            isDurable = !one.isLate;
          }
        } else if (one.do === "power") {
          platter.powerFailure();
          situations.reach("a durable change", isDurable && !hasFailed && live.length > 0);
          situations.reach("a lost change", !live.equals(read()));
          // What a failed sync has covered may be lost, although a later sync succeeds.
          if (isDurable && !hasFailed) t.true(live.equals(read()));
          [live, isDurable, hasFailed] = [read(), true, false];
          platter.powerFailure();
        } else if (one.do === "copy") copy = { content: live, disk: platter.copy() };
        else if (one.do === "restore" && copy !== undefined) {
          situations.reach("restored", !live.equals(copy.content));
          platter.restore(copy.disk);
          [live, isDurable, hasFailed] = [copy.content, true, false];
        } else if (one.do === "full") {
          platter.full = true;
          const error = { code: "DISK_FULL" };
          t.throws(() => platter.write(inode(), live.length, [Uint8Array.of(1)], "f"), error);
          t.throws(() => platter.truncate(inode(), live.length + 1, "f"), error);
          if (live.length > 0) platter.write(inode(), 0, [live.subarray(0, 1)], "f");
          platter.full = false;
          if (isDurable) platter.sync(inode(), platter.mark, "f");
        }
        t.true(live.equals(read()), JSON.stringify(one));
      }
    }),
    { numRuns: 100 },
  );
  t.deepEqual(situations.missed, []);
});
