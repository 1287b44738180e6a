// Calls all methods of a journal at once, on a slow disk that fills up, fails and loses power.
import assert from "node:assert/strict";
import { depth, isShort } from "@coterie/test-support";
import { origins, Situations, swarm } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { peekJournal } from "../../src/index.ts";
import { frameBytes } from "../../src/journal/format.ts";
import { createSegment } from "../../src/journal/segments/segment.ts";
import { CrashDisk, chance } from "../support/crash-disk.ts";
import { numberOf, openNumbered, record } from "../support/records.ts";
import { idle, slowDisk, turns } from "../support/slow-disk.ts";

const situations = new Situations(
  "JOURNAL_FULL",
  "JOURNAL_FAILED",
  "JOURNAL_OVERLOADED",
  "RECORD_TOO_LARGE",
  "an append after a full disk",
  "the longest record",
  "a read in several pieces",
  "a trimmed position",
  "several segments trimmed",
  "a failed trim",
  "a check that stops halfway",
  "closed while appends wait",
  "opened twice",
  "a failed open",
  "an unanswered record survives",
  "an unanswered record is lost",
);

interface Entry {
  readonly number: number;
  /** `unknown`: its append is in progress or has failed. `optional`: the disk was full, so later records may follow a gap. */
  state: "durable" | "unknown" | "optional";
  /** Known for the first record of an append, and for replayed records. */
  position?: number;
}

class World {
  log: Entry[] = [];
  next = 0;
  /** Records below this number may have been trimmed. */
  keptFrom = 0;
  /** The journal never again starts before this position. */
  start = 0;
  calls: Promise<unknown>[] = [];
  timers = new Set();
  now = 5_000;

  constructor(settings, seed) {
    this.settings = settings;
    this.disk = new CrashDisk(chance(seed));
    this.slow = slowDisk(this.disk, chance(seed + 1));
  }

  clock = {
    now: () => this.now,
    wake: (at, call) => {
      const timer = { at, call };
      this.timers.add(timer);
      return () => this.timers.delete(timer);
    },
  };

  get hasFaults() {
    return this.disk.operations > (this.disk.faults.failAt ?? this.disk.faults.crashAt ?? Infinity);
  }

  /** Lets a call run beside the next steps. The call may fail only if the disk has failed or is full. */
  begin(call, onFailure = () => {}) {
    const checked = call.catch((error) => {
      const isExcused =
        error.code === "JOURNAL_FULL" || error.code === "DISK_FULL" ? this.wasFull : this.hasFaults;
      if (error instanceof assert.AssertionError || error.code === "JOURNAL_CORRUPT") throw error;
      if (!isExcused && !this.isRetired) throw error;
      onFailure(error);
    });
    checked.catch(() => {});
    this.calls.push(checked);
  }

  async settle() {
    await Promise.all(this.calls.splice(0));
  }

  /** `numbers` must be the log from `from` on. Only records that were never acknowledged may be missing. */
  demandLog(numbers, from, durable) {
    const wanted = this.log.filter(({ number, state }) => {
      if (numbers.includes(number)) return true;
      if (number < from || state === "optional") return false;
      return number <= durable || number < numbers.at(-1);
    });
    assert.deepEqual(
      numbers,
      wanted.map(({ number }) => number),
    );
  }

  get lastDurable() {
    return this.log.findLast(({ state }) => state === "durable")?.number ?? -1;
  }

  async open() {
    const { hasClock, origin: _, ...options } = this.settings;
    const opened = await openNumbered(this.slow, { ...options, clock: hasClock ? this.clock : undefined });
    const { journal, numbers, positions } = opened;
    await this.settle();
    this.demandLog(numbers, Math.min(this.keptFrom, numbers[0] ?? Infinity), this.lastDurable);
    for (const { number, state, position } of this.log) {
      const at = numbers.indexOf(number);
      if (at >= 0 && position !== undefined) assert.equal(positions[at], position);
      if (state === "unknown") situations.reach(`an unanswered record ${at < 0 ? "is lost" : "survives"}`);
    }
    assert.ok(journal.start >= this.start, "a trim was undone");
    assert.ok(positions.every((position) => journal.start < position && position < journal.end));
    this.log = numbers.map((number, i) => ({ number, state: "durable", position: positions[i] }));
    Object.assign(this, { journal, isRetired: false, wasRefused: false, answered: -1 });
  }

  append({ sizes }) {
    const { journal } = this;
    const { recordBytesMax, pendingBytesMax } = this.settings;
    const lengths = sizes.map((size) => (typeof size === "number" ? size : recordBytesMax + size.aboveMax));
    const entries = lengths.map(() => ({ number: this.next++, state: "unknown" }));
    const encode = () => entries.map(({ number }, i) => Buffer.from(record(number, lengths[i])));
    const pending = lengths.reduce((sum, length) => sum + frameBytes(length), journal.pendingBytes);
    const records = encode();
    const appended = journal.append(records);
    for (const bytes of records) bytes.fill(0xee);
    if (Math.max(...lengths) > recordBytesMax || pending > pendingBytesMax) {
      const code = Math.max(...lengths) > recordBytesMax ? "RECORD_TOO_LARGE" : "JOURNAL_OVERLOADED";
      situations.reach(code);
      const refused = appended.then(
        () => assert.fail(`accepted in spite of ${code}`),
        (error) => (error.code === code ? undefined : Promise.reject(error)),
      );
      return this.begin(refused);
    }
    this.log.push(...entries);
    const order = this.next;
    const acknowledge = (position) => {
      assert.ok(order >= this.answered, "appends resolve in order");
      this.answered = order;
      const files = [...this.disk.names.values()].map(({ durable }) => Buffer.from(durable.buffer));
      for (const bytes of encode()) assert.ok(files.some((file) => file.includes(bytes)));
      for (const entry of entries) entry.state = "durable";
      if (entries.length === 0) return;
      assert.ok(position < journal.end);
      entries[0].position = position;
      situations.reach("the longest record", lengths.includes(recordBytesMax));
      situations.reach("an append after a full disk", this.wasRefused);
    };
    this.begin(appended.then(acknowledge), ({ code }) => {
      situations.reach(code);
      if (code !== "JOURNAL_FULL") return;
      this.wasRefused = true;
      for (const entry of entries) entry.state = "optional";
    });
  }

  pick(place) {
    const known = this.log.filter(({ position }) => position !== undefined);
    return known[place % known.length];
  }

  read({ place, bytesMax }) {
    const [first, durable, { journal }] = [this.pick(place), this.lastDurable, this];
    if (first === undefined) return;
    const wasTrimmed = first.position < journal.start;
    const read = async () => {
      const numbers = [];
      for (let at = first.position, pieces = 0; pieces < 4; pieces++) {
        const excerpt = await journal.read(at, bytesMax).catch((error) => {
          if (error.code !== "JOURNAL_CLOSED" || !this.isClosing) throw error;
          return "closed";
        });
        if (excerpt === "closed") return;
        situations.reach("a trimmed position", excerpt === undefined);
        if (excerpt === undefined) return assert.ok(first.number < this.keptFrom, "a kept record is gone");
        assert.ok(!wasTrimmed);
        if (excerpt.records.length === 0) return this.demandLog(numbers, first.number, durable);
        situations.reach("a read in several pieces", pieces > 0);
        numbers.push(...excerpt.records.map(numberOf));
        assert.ok(excerpt.next <= journal.end, "only durable records are read");
        at = excerpt.next;
      }
      this.demandLog(numbers, first.number, -1);
    };
    this.begin(read());
  }

  trim({ place }) {
    const [kept, { journal }] = [this.pick(place), this];
    if (kept === undefined) return;
    const { segmentBytes } = this.settings;
    const before = journal.start;
    this.keptFrom = Math.max(this.keptFrom, kept.number);
    const trimmed = journal.trim(kept.position).then(() => {
      assert.ok(journal.start + segmentBytes > kept.position, "an outdated segment is left");
      this.start = Math.max(this.start, kept.position - segmentBytes + 1);
      situations.reach("several segments trimmed", journal.start > before + segmentBytes);
    });
    this.begin(trimmed, () => situations.reach("a failed trim"));
  }

  /** Trims beyond the end, while a reader and a check are at the beginning. */
  async trimAll() {
    await this.settle();
    this.read({ place: 0, bytesMax: 1 });
    this.verify({ stepsMax: 0 });
    this.keptFrom = this.next;
    const { journal } = this;
    this.begin(journal.trim(2 ** 52).then(() => assert.equal(journal.metrics().segments, 1)));
    await this.settle();
  }

  roll() {
    const { end } = this.journal;
    this.begin(this.journal.roll().then((position) => assert.ok(position >= end - 4_096)));
  }

  verify({ stepsMax }) {
    const check = async () => {
      let steps = 0;
      for await (const _ of this.journal.verify())
        if (++steps === stepsMax) return situations.reach("a check that stops halfway");
    };
    this.begin(check());
  }

  async peek() {
    await this.settle();
    const numbers = [];
    const replay = (bytes) => void numbers.push(numberOf(bytes));
    const peeked = peekJournal(this.slow, { folder: "journal", replay });
    this.begin(peeked.then(() => this.demandLog(numbers, this.keptFrom, this.lastDurable)));
    await this.settle();
  }

  async wait({ count }) {
    if (count < 60) return turns(count);
    await this.settle();
    assert.equal(this.journal.pendingBytes, 0);
    await idle();
  }

  tick() {
    this.now += 7;
    for (const timer of this.timers) if (timer.at <= this.now && this.timers.delete(timer)) timer.call();
  }

  fill({ isFull }) {
    this.wasFull ||= isFull;
    this.disk.faults = { ...this.disk.faults, fullFrom: isFull ? 0 : undefined };
  }

  fail({ kind, after }) {
    const { failAt, crashAt } = this.disk.faults;
    if ((failAt ?? crashAt) === undefined)
      this.disk.faults = { ...this.disk.faults, [kind]: this.disk.operations + after };
  }

  async restart({ how, crashAt }) {
    if (how === "twice" && this.disk.faults.failAt === undefined && this.disk.faults.crashAt === undefined) {
      const former = this.journal;
      this.fill({ isFull: false });
      this.isRetired = true;
      await this.open();
      situations.reach("opened twice");
      await assert.rejects(former.append([record(0)]), { code: "JOURNAL_FAILED" });
      return former[Symbol.asyncDispose]();
    }
    if (how === "close") {
      situations.reach("closed while appends wait", this.journal.pendingBytes > 0);
      this.isClosing = true;
      await this.journal[Symbol.asyncDispose]();
      await this.settle();
      if (!this.hasFaults) assert.deepEqual([this.slow.openFiles, this.timers.size], [0, 0]);
    }
    for (const faults of [{ crashAt }, {}]) {
      this.disk.crashed = true;
      this.disk.faults = { crashAt: -1 };
      await this.settle();
      await idle();
      this.timers.clear();
      this.disk = this.disk.restart({ power: how === "process", faults });
      Object.assign(this, { slow: slowDisk(this.disk, this.disk.random), wasFull: false, isClosing: false });
      try {
        return await this.open();
      } catch (error) {
        if (!this.hasFaults || error.code !== "DISK_FAILED") throw error;
        situations.reach("a failed open");
      }
    }
  }
}

const step = (name, fields = {}) => fc.record({ name: fc.constant(name), ...fields });
const size = fc.oneof(
  { weight: 8, arbitrary: fc.integer({ min: 8, max: 60 }) },
  { weight: 12, arbitrary: fc.integer({ min: 8, max: 1_500 }) },
  { weight: 1, arbitrary: fc.record({ aboveMax: fc.constantFrom(0, 0, 1) }) },
);
const append = step("append", { sizes: fc.array(size, { maxLength: 4 }) });
const wait = step("wait", { count: fc.nat(100) });
const steps = swarm(
  [
    ...[append, append, append, wait, wait],
    step("read", { place: fc.nat(), bytesMax: fc.constantFrom(1, 5_000, 1e6) }),
    step("trim", { place: fc.nat() }),
    fc.oneof(step("roll"), step("peek"), step("trimAll"), step("verify", { stepsMax: fc.nat(2) })),
    step("tick"),
    step("fill", { isFull: fc.boolean() }),
    fc.oneof(
      step("fail", { kind: fc.constantFrom("failAt", "crashAt"), after: fc.nat(20) }),
      step("restart", {
        how: fc.constantFrom("power", "process", "close", "twice"),
        crashAt: fc.option(fc.nat(25), { nil: undefined, freq: 2 }),
      }),
    ),
  ],
  80,
);
const settings = fc
  .record({
    segmentBytes: fc.constantFrom(8_192, 12_288),
    hasLongRecords: fc.boolean(),
    pendingBytesMax: fc.constantFrom(5_000, 2 ** 26),
    writesMax: fc.integer({ min: 1, max: 4 }),
    extent: fc.constantFrom("none", "check"),
    replayReuses: fc.boolean(),
    hasClock: fc.boolean(),
    origin: origins,
  })
  .map(({ hasLongRecords, ...rest }) => ({
    ...rest,
    recordBytesMax: hasLongRecords ? rest.segmentBytes - 4_144 : 1_500,
  }));

test("a journal keeps its promises under any mix of calls, faults and restarts", async (t) => {
  await fc.assert(
    fc.property(settings, steps, fc.nat(), async (chosen, plan, seed) => {
      const world = new World(chosen, seed);
      const base = chosen.origin - (chosen.origin % 4_096);
      await world.disk.createFolder("journal");
      await createSegment(world.disk, "journal", { base, bytes: chosen.segmentBytes, identity: "" });
      await world.open();
      for (const next of plan) await world[next.name](next);
      await world.restart({ how: seed % 2 === 0 ? "power" : "close" });
    }),
    { numRuns: depth(100) },
  );
  t.deepEqual(isShort ? [] : situations.missed, []);
});
