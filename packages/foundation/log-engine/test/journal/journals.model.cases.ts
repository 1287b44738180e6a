// Two groups write their logs at once, to journals of their own or to a shared one, on a slow disk that loses power.
import assert from "node:assert/strict";
import { CrashDisk, chance } from "@coterie/storage/test/crash-disk";
import { idle, slowDisk, turns } from "@coterie/storage/test/slow-disk";
import { depth, isShort } from "@coterie/test-support";
import { origins, Situations, swarm } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { logStart } from "../../src/core/log.ts";
import * as errors from "../../src/errors.ts";
import { EntryKind } from "../../src/gen/log.ts";
import { GroupJournal } from "../../src/journal/group-journal.ts";
import { SharedJournal } from "../../src/journal/shared/shared-journal.ts";

const situations = new Situations(
  "two writes at once",
  "a read in several pieces",
  "a read continues after a rewrite",
  "the longest command",
  "an unanswered entry is lost",
  "a snapshot that the journal does not know",
  "a start after a trim",
  "a start after a move",
  "a crash during a move",
  "opened again",
  "destroyed",
);
const protocol = { name: "raft", errors };
const sizes = { segmentBytes: 28_672, commandBytesMax: 1_024 };
const members = { voters: [{ id: "a", address: "" }], outgoing: [], learners: [] };
const plain = ({ data, index, term, kind, time, origin, id }) =>
  `${[index, term, kind, time, origin, id, data.length, data[0], data.at(-1)]}`;

/** One member, and what its journal has promised. */
class Group {
  /** The latest durable snapshot. */
  snapshot = logStart;
  base = logStart;
  entries = [];
  /** Every entry that was ever written, by index and term. */
  written = new Map();
  /** Entries up to this index are acknowledged, and are not being replaced. */
  stable = 0;
  promised = { state: 0, mark: 0, base: 0 };
  state = 0;
  rewrites = 0;
  epoch = 0;
  writing = new Set();
  readTo = 0;

  constructor(world, name) {
    Object.assign(this, { world, name, term: world.origin + 1 });
  }

  get lastIndex() {
    return this.base.index + this.entries.length;
  }

  at(index) {
    const { term, time } = this.entries[index - this.base.index - 1] ?? this.base;
    return { index, term, time };
  }

  async open() {
    const { host, shared, writesMax } = this.world;
    const bootstrap = { group: this.name, configuration: members };
    const opener = shared?.opener(this.name, () => {});
    const opened = await GroupJournal.open(host, protocol, bootstrap, { ...sizes, writesMax }, opener);
    this.journal = opened.journal;
    const epoch = shared?.epoch(this.name) ?? this.journal.epoch;
    assert.ok(epoch > this.epoch, "an epoch is used twice");
    const { log, state, replaced, configurations } = opened.recovery.finish(this.snapshot, members, 0);
    const found = Number(Buffer.from(state ?? "0"));
    assert.ok(this.promised.state <= found && found <= this.state, `state ${found}`);
    assert.ok((this.journal.marked?.index ?? 0) >= this.promised.mark, "the mark is lost");
    assert.ok(log.base.index >= this.promised.base && log.lastIndex >= this.stable, "entries are lost");
    const entries = [];
    for (let index = log.base.index + 1; index <= log.lastIndex; index++) {
      const entry = this.written.get(`${index}/${log.term(index)}`);
      assert.equal(log.position(index).time, entry.time);
      if (this.base.index < index && index <= this.stable) assert.equal(entry.term, this.at(index).term);
      entries.push(entry);
    }
    const changes = entries.filter(({ kind }) => kind === EntryKind.CONFIGURATION);
    assert.deepEqual(
      configurations.map(plain),
      changes.filter(({ index }) => index > this.snapshot.index).map(plain),
    );
    situations.reach("an unanswered entry is lost", log.lastIndex < this.lastIndex);
    situations.reach("a snapshot that the journal does not know", replaced);
    const { index, term, time } = log.base;
    if (index === this.base.index) assert.deepEqual({ index, term, time }, this.base);
    Object.assign(this, { epoch, entries, base: { index, term, time }, stable: log.lastIndex });
    this.term++;
    if (replaced) this.persist([{ record: { $case: "installed", value: this.base } }]);
    await this.read({ from: 0, count: 1e6, bytesMax: 1e6 });
  }

  persist(written) {
    const { lastIndex, state, rewrites, base, journal } = this;
    situations.reach("two writes at once", this.writing.size > 0);
    this.track(journal.persist(written), () => {
      if (rewrites === this.rewrites) this.stable = lastIndex;
      if (written.some(({ record }) => record?.$case === "state")) this.promised.state = state;
      this.promised.base = base.index;
      assert.ok(journal.baseIndex >= base.index);
    });
  }

  track(write, done) {
    const tracked = write.then(done, this.world.host.fail).finally(() => this.writing.delete(tracked));
    this.writing.add(tracked);
  }

  append({ back, count, length, votes }) {
    const from = Math.max(this.snapshot.index, this.lastIndex - back) + 1;
    if (from <= this.lastIndex) {
      this.entries.length = from - 1 - this.base.index;
      this.stable = Math.min(this.stable, from - 1);
      this.rewrittenFrom = from;
      this.rewrites++;
      this.term++;
    }
    const { term, world } = this;
    const entries = Array.from({ length: length > 500 ? count % 12 || 1 : count }, (_, i) => ({
      index: from + i,
      term,
      kind: [EntryKind.NOOP, EntryKind.CONFIGURATION][(from + i) % 11] ?? EntryKind.COMMAND,
      time: world.origin + ++world.serial,
      origin: ["a", "b", "nö", ""][world.serial % 4],
      id: world.serial * 2 ** 20,
      data: new Uint8Array(length).fill(world.serial),
    }));
    situations.reach("the longest command", length === sizes.commandBytesMax);
    for (const entry of entries) this.written.set(`${entry.index}/${term}`, entry);
    this.entries.push(...entries);
    const state = votes ? [{ record: { $case: "state", value: Buffer.from(`${++this.state}`) } }] : [];
    this.persist([...state, { entries }]);
  }

  async compact({ behind, kept, isAtRewrite }) {
    if (this.stable - behind <= this.snapshot.index) return;
    this.snapshot = this.at(this.stable - behind);
    const edge = Math.min(this.snapshot.index, (isAtRewrite && this.rewrittenFrom) || Infinity);
    const base = this.at(Math.max(this.base.index, edge - kept));
    this.entries.splice(0, base.index - this.base.index);
    this.base = base;
    this.persist([{ record: { $case: "compacted", value: base } }]);
    if (!isAtRewrite) return;
    await Promise.all(this.writing).then(idle);
    await this.read({ from: 0, count: 3, bytesMax: 1e6 });
  }

  install({ ahead }) {
    const { origin } = this.world;
    const index = Math.max(this.snapshot.index + ahead, origin);
    this.snapshot = this.base = { index, term: ++this.term, time: origin + 9 };
    Object.assign(this, { entries: [], stable: index, rewrites: this.rewrites + 1 });
    this.persist([{ record: { $case: "installed", value: this.base } }]);
  }

  mark() {
    const meta = { ...this.snapshot, configuration: members, configurationIndex: 0 };
    this.track(this.journal.mark(meta), () => {
      this.promised.mark = meta.index;
    });
  }

  /** Without `from`, continues after the last read, as a leader does for a slow member. */
  async read({ from, count, bytesMax }) {
    if (this.stable <= this.base.index) return;
    const continues = from === undefined && this.base.index < this.readTo && this.readTo < this.stable;
    situations.reach("a read continues after a rewrite", continues && this.readAt !== this.rewrites);
    const first =
      1 + (continues ? this.readTo : this.base.index + ((from ?? 0) % (this.stable - this.base.index)));
    const last = Math.min(this.stable, first + count);
    const found = [];
    for (let pieces = 0; first + found.length <= last && pieces < 3; pieces++) {
      const piece = await this.journal.read(first + found.length, last, bytesMax);
      assert.ok(piece.length > 0, `entry ${first + found.length} cannot be read`);
      situations.reach("a read in several pieces", pieces > 0);
      found.push(...piece);
    }
    const wanted = this.entries.slice(first - this.base.index - 1, last - this.base.index);
    assert.equal(found.map(plain).join("\n"), wanted.slice(0, found.length).map(plain).join("\n"));
    Object.assign(this, { readTo: first + found.length - 1, readAt: this.rewrites });
  }

  async wait({ count }) {
    await (count < 50 ? turns(count) : Promise.all(this.writing));
  }

  async reopen({ destroys }) {
    const { world, name, epoch } = this;
    await this.journal.close();
    await Promise.all(this.writing);
    situations.reach("opened again");
    if (destroys && world.shared) {
      situations.reach("destroyed");
      await world.shared.destroy(name);
      world.shared.forget(name);
      Object.assign(this, new Group(world, name), { epoch });
    }
    await this.open();
  }

  restart(how) {
    return this.world.restart(how);
  }
}

class World {
  serial = 0;
  failures = [];
  isMoving = false;

  constructor(settings, seed) {
    Object.assign(this, settings);
    this.disk = new CrashDisk(chance(seed));
    this.groups = [new Group(this, "a"), new Group(this, "b")];
  }

  async start() {
    const { disk } = this;
    this.host = {
      id: "a",
      epoch: (this.host?.epoch ?? 6) + 1,
      disk: slowDisk(disk, disk.random),
      clock: { now: () => 0, wake: () => () => {} },
      reach: (place) => {
        this.isMoving = place.endsWith("before-move");
      },
      fail: (error) => void (disk.crashed || this.failures.push(error)),
    };
    const options = { protocol, segmentBytes: 8_192, recordBytesMax: 2_000, bytesMax: 16_000 };
    if (this.isShared) this.shared = await SharedJournal.open(this.host, options);
    for (const group of this.groups) await group.open();
  }

  async restart({ power, after }) {
    // A move takes only a few steps, so the crash waits for one.
    for (let turn = 0; turn < 4 * after && !this.isMoving; turn++) await null;
    await turns(after);
    situations.reach("a crash during a move", this.isMoving);
    situations.reach("a start after a move", this.shared?.metrics().moved > 0);
    const names = [...this.disk.names.keys()];
    situations.reach(
      "a start after a trim",
      !names.includes("raft/a/journal/0000000000000000.journal") && !this.shared,
    );
    this.disk.crashed = true;
    await idle();
    for (const group of this.groups) await Promise.all(group.writing);
    this.disk = this.disk.restart({ power });
    this.isMoving = false;
    await this.start();
  }
}

const step = (name, fields = {}) =>
  fc.record({ name: fc.constant(name), group: fc.noBias(fc.constantFrom(0, 0, 0, 1)), ...fields });
const append = step("append", {
  back: fc.oneof(fc.constant(0), fc.constant(0), fc.nat(30)),
  count: fc.oneof({ weight: 15, arbitrary: fc.integer({ min: 1, max: 25 }) }, fc.constant(260)),
  length: fc.noBias(fc.constantFrom(0, 20, 20, 1_000, 1_024)),
  votes: fc.boolean(),
});
const wait = step("wait", { count: fc.nat(200) });
const read = step("read", {
  from: fc.option(fc.nat(), { nil: undefined, freq: 2 }),
  count: fc.nat(30),
  bytesMax: fc.constantFrom(1, 3_000, 1e6),
});
const compact = step("compact", { behind: fc.nat(5), kept: fc.nat(3), isAtRewrite: fc.boolean() });
const steps = swarm(
  [
    ...[append, append, append, wait, wait, read, compact],
    fc.oneof(step("install", { ahead: fc.integer({ min: 1, max: 40 }) }), step("mark")),
    fc.oneof(
      step("reopen", { destroys: fc.boolean() }),
      step("restart", { power: fc.boolean(), after: fc.nat(100) }),
    ),
  ],
  70,
);
const settings = fc.record({ isShared: fc.boolean(), writesMax: fc.constantFrom(1, 2), origin: origins });

test("journals return and keep what they have acknowledged, under any mix of writes, reads and crashes", async (t) => {
  await fc.assert(
    fc.property(settings, steps, fc.nat(), async (chosen, plan, seed) => {
      const world = new World(chosen, seed);
      await world.start();
      for (const next of plan) await world.groups[next.group][next.name](next);
      await world.restart({ power: false, after: seed % 100 });
      assert.deepEqual(world.failures, []);
    }),
    { numRuns: depth(50) },
  );
  t.deepEqual(isShort ? [] : situations.missed, []);
});
