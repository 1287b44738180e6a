import { depth, isShort } from "@coterie/test-support";
import { Situations, swarm } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { Log, logStart, positionOf } from "../../src/core/log.ts";
import { Persistence } from "../../src/core/persistence.ts";
import { Recovery } from "../../src/core/recovery.ts";

const members = { voters: [], outgoing: [], learners: [] };

/** A core's log and its disk, whose writes complete when the test says. */
class Disk {
  log = new Log();
  persistence = new Persistence(0);
  /** The latest durable snapshot. */
  snapshot = logStart;
  state = 0;
  term = 1;
  writing = [];
  journal = [];

  append(count) {
    for (let i = 0; i < count; i++) {
      const index = this.log.lastIndex + 1;
      const entry = { index, term: this.term, kind: 0, time: index + this.term, origin: "a", id: index };
      this.log.append({ ...entry, data: new Uint8Array(index % 7) });
    }
  }

  /** Another leader replaces entries that are not committed. */
  truncate(share) {
    const { index: from } = this.snapshot;
    const index = from + 1 + Math.floor(share * (this.log.lastIndex - from));
    this.log.truncate(index);
    this.persistence.truncated(index);
    this.term++;
    this.append(1);
  }

  /** Keeps some entries before the snapshot, as a log does for slow members. */
  compact(share) {
    const { base } = this.log;
    const index = base.index + Math.ceil(share * (this.persistence.stable - base.index));
    if (index <= this.snapshot.index) return;
    this.snapshot = positionOf(this.log.position(index));
    this.log.compact(Math.max(base.index, index - 2));
    if (this.log.base.index > base.index) this.persistence.compacted = this.log.base;
  }

  install(ahead) {
    this.snapshot = { index: this.log.lastIndex + ahead, term: ++this.term, time: 9 };
    this.log.reset(this.snapshot);
    this.persistence.reset(this.snapshot);
  }

  change() {
    this.state++;
    this.persistence.stateChanged();
  }

  /** Something that must wait until everything so far is durable, such as an acknowledgement. */
  promise() {
    const { index, term } = this.log.last;
    this.persistence.whenDurable.push({ type: "promise", state: this.state, index, term });
  }

  take() {
    const write = this.persistence.take(this.log, () => Uint8Array.of(this.state));
    if (write) this.writing.push(write);
  }

  /** Completes the oldest write. Returns the promises that it keeps. */
  complete() {
    const write = this.writing.shift();
    if (write === undefined) return [];
    for (const written of write.records)
      if ("entries" in written)
        for (const value of written.entries) this.journal.push({ record: { $case: "entry", value } });
      else this.journal.push(written);
    const { ticket, last } = write.whenDurable.at(-1);
    this.persistence.completed(ticket, last, this.log);
    return write.whenDurable.slice(0, -1);
  }

  /** What a restart finds if the power fails now. */
  recovered() {
    const recovery = new Recovery();
    for (const record of this.journal) recovery.add(record);
    return recovery.finish(this.snapshot, members, 0);
  }
}

const share = fc.nat(99).map((percent) => percent / 100);
const anySteps = swarm(
  [
    fc.tuple(fc.constant("append"), fc.integer({ min: 1, max: 6 })),
    ...["truncate", "compact"].map((name) => fc.tuple(fc.constant(name), share)),
    fc.tuple(fc.constant("install"), fc.integer({ min: 1, max: 4 })),
    ...["change", "promise", "take", "take", "take", "complete"].map((name) => fc.constant([name])),
  ],
  40,
);

test("a crash at any time leaves everything that was reported as durable", async (t) => {
  const situations = new Situations("truncate", "compact", "install", "change", "promise");
  await fc.assert(
    fc.property(anySteps, (steps) => {
      const disk = new Disk();
      disk.append(6);
      disk.take();
      disk.complete();
      for (const [name, value] of [...steps, ["take"], ...steps.map(() => ["complete"]), ["complete"]]) {
        // Each of these steps also happens while a write is in progress and the log has durable entries.
        if (situations.missed.includes(name))
          situations.reach(name, disk.writing.length > 0 && disk.persistence.stable > disk.snapshot.index);
        const kept = disk[name](value) ?? [];
        const { log, persistence } = disk;
        const { log: found, state } = disk.recovered();
        for (const promise of kept) {
          t.true((state?.[0] ?? 0) >= promise.state);
          if (log.term(promise.index) === promise.term) t.is(found.term(promise.index), promise.term);
        }
        if (persistence.stateIsDurable) t.is(state?.[0] ?? 0, disk.state);
        t.true(found.lastIndex >= persistence.stable && persistence.stable <= log.lastIndex);
        for (let index = found.base.index + 1; index <= persistence.stable; index++)
          if (index > log.base.index) t.deepEqual(found.position(index), positionOf(log.position(index)));
        log.evict(persistence.stable, 100);
      }
      const { log, persistence } = disk;
      const { log: found } = disk.recovered();
      t.is(persistence.stable, log.lastIndex);
      t.true(persistence.stateIsDurable);
      t.deepEqual([found.base, positionOf(found.last)], [log.base, positionOf(log.last)]);
      t.is(
        persistence.take(log, () => new Uint8Array()),
        undefined,
        "nothing is left to write",
      );
    }),
    { numRuns: depth(80) },
  );
  t.deepEqual(isShort ? [] : situations.missed, []);
});

test("a completed write that was not the next one, or of an entry that has changed unnoticed, is an error", (t) => {
  const disk = new Disk();
  disk.append(2);
  disk.take();
  t.throws(() => disk.persistence.completed(2, disk.log.last, disk.log), {
    message: /persist 2 completed after 0/,
  });
  disk.log.truncate(2);
  disk.term++;
  disk.append(1);
  t.throws(() => disk.complete(), { message: /entry 2 of term 1 was replaced unnoticed/ });
});
