// The stream of frames between two processes on one machine, with a socket and shared memory that the test controls.
import { equal, ok } from "node:assert/strict";
import { EventEmitter } from "node:events";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { temporaryFolder } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { Outgoing } from "../../src/local-transport/outgoing.ts";
import { RecordReader } from "../../src/local-transport/records.ts";
import { takeRemainder } from "../../src/local-transport/remainder.ts";
import { SharedMemory, slotBytes, slotsMax } from "../../src/local-transport/shared-memory.ts";

function frame(number, length, synchronous) {
  const payload = new Uint8Array(Buffer.alloc(length, `${number},abcd`));
  const value = { message: 2 ** 40 + number, context: "é", tag: 7, length, payload };
  const envelope = { ...value, comesInPieces: false, synchronous, format: 1 };
  const unset = { run: undefined, receiver: undefined, nodes: undefined };
  return { ...unset, number, arrived: 3, taken: 2 ** 33, kind: { $case: "envelope", value: envelope } };
}

/** The operating system has accepted `accepted`. The rest is lost if the writer ends. */
class HeldSocket extends EventEmitter {
  waiting = Buffer.alloc(0);
  accepted = Buffer.alloc(0);

  get writableLength() {
    return this.waiting.length;
  }
  get writableNeedDrain() {
    return this.waiting.length > 16_384;
  }
  write(bytes) {
    this.waiting = Buffer.concat([this.waiting, bytes]);
  }
  accept(length) {
    this.accepted = Buffer.concat([this.accepted, this.waiting.subarray(0, length)]);
    this.waiting = this.waiting.subarray(length);
    if (!this.writableNeedDrain) this.emit("drain");
  }
}

test("frames arrive complete and in order, however they are cut, and whenever memory runs out or their writer ends", async (t) => {
  const situations = new Situations(
    ...["all slots are taken", "memory runs out", "a frame before the reader has connected"],
    ...[
      "the writer ends with frames left",
      "the writer ends before the reader has connected",
      "the writer stays",
    ],
  );
  const folder = temporaryFolder(t);
  await forEachSeed(24, ({ seed, pick, between, isLikely }) => {
    const [socket, slots, sent, arrived] = [new HeldSocket(), [], [], []];
    let [room, received, slot, emptied, reported, toReport] = [pick([3, 99, 99]), 0, 0, 0, 0, 0];
    const write = (_, at, bytes) => {
      situations.reach("memory runs out", room === 0);
      if (room-- <= 0) return false;
      ok(at < slotsMax && slots[at] === undefined, "a slot is written only when it is empty");
      slots[at] = bytes.slice();
      situations.reach("all slots are taken", slots.filter(Boolean).length === slotsMax);
      return true;
    };
    const outgoing = new Outgoing(0, { write });
    const reader = new RecordReader({
      arrived: (one) => arrived.push(one),
      released: (count) => (reported += count),
      readShared(into) {
        into.set(slots[slot]);
        [slots[slot], slot, emptied] = [undefined, (slot + 1) % slotsMax, emptied + 1];
      },
    });
    const read = (length) => {
      const chunk = Buffer.from(socket.accepted.subarray(0, length));
      [socket.accepted, received] = [socket.accepted.subarray(length), received + chunk.length];
      reader.feed(chunk);
      chunk.fill(0);
    };
    const release = () => {
      outgoing.release(emptied);
      emptied = 0;
    };
    const send = () => {
      const about = [
        sent.length + 1,
        pick([0, 1, 8_192, 8_193, 70_000, 70_000, 2 * slotBytes + 1]),
        isLikely(0.5),
      ];
      const one = frame(...about);
      sent.push(frame(...about));
      outgoing.send(one);
      if (!one.kind.value.synchronous) one.kind.value.payload.fill(0);
    };
    const some = () => pick([between(1, 9), between(1, 100_000)]);
    const joinsAt = seed % 8 === 7 ? Infinity : pick([0, 5]);
    const steps = [
      send,
      send,
      () => socket.accept(some()),
      () => read(some()),
      release,
      () => ++toReport && outgoing.emptied(),
    ];
    for (let step = 0; step < 30; step++) {
      if (step === joinsAt) outgoing.join(socket, seed % 4 > 0);
      pick(steps)();
      situations.reach("a frame before the reader has connected", step < joinsAt && sent.length > 0);
    }
    const path = join(folder, `${seed}`);
    if (seed % 2 === 1) {
      situations.reach(
        joinsAt > 30 ? "the writer ends before the reader has connected" : "the writer ends with frames left",
        !outgoing.isFlushed,
      );
      outgoing.handOver(path);
      ok(outgoing.isFlushed);
      read(socket.accepted.length);
      reader.feed(takeRemainder(path, received) ?? Buffer.alloc(0));
    } else {
      situations.reach("the writer stays");
      for (let round = 0; !outgoing.isFlushed || socket.accepted.length > 0; round++) {
        ok(round < 500, "the writer goes on");
        socket.accept(socket.waiting.length);
        read(socket.accepted.length);
        release();
      }
      ok(
        reported <= toReport && toReport - reported < slotsMax / 2,
        "emptied slots are reported once, and in time",
      );
    }
    equal(arrived.length, sent.length);
    for (const [i, one] of sent.entries()) ok(isDeepStrictEqual(arrived[i], one), `frame ${i}`);
  });
  t.deepEqual([situations.missed, await readdir(folder)], [[], []]);
});

test("a writer that cannot leave its frames in a file keeps them, and drops them once their reader has ended", (t) => {
  const outgoing = new Outgoing(0, undefined);
  outgoing.send(frame(1, 1, false));
  outgoing.handOver(join(import.meta.filename, "remainder"));
  t.false(outgoing.isFlushed);
  outgoing.leave();
  t.deepEqual([outgoing.isFlushed, outgoing.send(frame(2, 1, false))], [true, false]);
});

test.runIf(process.platform === "linux")(
  "each slot of each reader has its own place in the shared memory",
  (t) => {
    using memory = SharedMemory.create(`coterie-mpi-test-${process.pid}`);
    using view = SharedMemory.open(memory.path);
    const places = [
      [1, 0],
      [0, slotsMax - 1],
      [0, 1],
      [0, 0],
    ];
    for (const [i, place] of places.entries()) memory.write(...place, Buffer.alloc(slotBytes, i + 1));
    const into = Buffer.alloc(slotBytes);
    for (const [i, place] of places.entries()) {
      view.read(...place, into);
      t.true(into.equals(Buffer.alloc(slotBytes, i + 1)));
    }
    t.throws(() => view.read(2, 0, into));
  },
);
