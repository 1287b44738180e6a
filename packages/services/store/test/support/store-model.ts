import { deepStrictEqual, ok } from "node:assert/strict";
import { commands, results } from "../../src/core/encoding/put-codec.ts";
import { allKeys, oneKey } from "../../src/core/key-range.ts";
import { Machine } from "../../src/core/machine.ts";
import { historyOf, sendable } from "../../src/core/shards/shard-summary.ts";

/** The shards of a store, as one state machine. Every command also advances the time of the others. */
export class Shards {
  /** The number of the shard, plus 1, or 0 for all, before the command. */
  commands = {
    encode: ({ shard = -1, command }) => Buffer.concat([Buffer.of(shard + 1), commands.encode(command)]),
    decode: (bytes) => ({
      ...(bytes[0] > 0 && { shard: bytes[0] - 1 }),
      command: commands.decode(bytes.subarray(1)),
    }),
  };
  results = results;
  machines;

  /** Without `shards`, the store is not sharded. */
  constructor(limits, shards) {
    this.machines =
      shards === undefined
        ? [new Machine(limits)]
        : Array.from({ length: shards }, (_, shard) => new Machine(limits, shard));
  }

  /** Applies a command to one shard, or to all. */
  apply({ shard, command }, at) {
    const done = this.machines.map((machine, i) =>
      machine.apply(shard === undefined || shard === i ? command : { type: "tick" }, at),
    );
    return done[shard ?? 0];
  }

  /** Everything that members must have in common, also after one was restored. */
  digest() {
    return this.machines.map((machine) => {
      const { keyspace, owned, migration, received, reach, kept, leases } = machine.state;
      const ends = [...leases].map(({ exactId, deadline, keys }) => [exactId, deadline, [...keys].sort()]);
      const { bytesMax, needsVersion2, isSharded } = machine.state;
      return [
        machine.digest(),
        keyspace.counts,
        owned,
        migration,
        received,
        reach,
        kept,
        ends,
        bytesMax,
        needsVersion2,
        isSharded,
      ];
    });
  }

  /** Reads the snapshot of each shard only when its chunk is due. */
  snapshot() {
    const all = this.machines.map((machine) => machine.snapshot());
    return (function* () {
      for (const chunks of all) yield Buffer.from(`${Buffer.concat([...chunks]).toString("base64")}\n`);
    })();
  }

  async restore(chunks) {
    const lines = `${Buffer.concat(await Array.fromAsync(chunks))}`.split("\n");
    for (const [i, machine] of this.machines.entries()) {
      const bytes = Buffer.from(lines[i], "base64");
      const size = 1 + (bytes.length % 200);
      await machine.restore(
        (async function* () {
          for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
        })(),
      );
    }
  }
}

const isIn = ({ from, to }, key) => key >= from && (to === null || key < to);
const sizeOf = ({ key, value }) => key.length + value.length + 150;
const bytesOf = (entries) => entries.reduce((sum, entry) => sum + sizeOf(entry), 0);
const leaseOf = ({ lease, exactLease }) => exactLease ?? lease;
/** Whether two ids differ only beyond the precision of a number. */
const areTwins = (a, b) => a !== b && Number(a) === Number(b);
const deletion = (key, revision) => ({ key, value: "", created: 0, revision, version: 0, lease: 0 });
const plain = ({ key, value, created, revision, version, lease, exactLease }) => ({
  key,
  value,
  created,
  revision,
  version,
  lease,
  ...(exactLease && { exactLease }),
});
const never = Number.POSITIVE_INFINITY;

const shared = [
  ...["transaction: full", "transaction: changes", "transaction: lost", "renew: lost", "revoke: lost"],
  ...["grant: leases", "compact: compacted", "compact: future"],
  "a lease ends in this millisecond",
  "two leases with keys end at once",
  "a key moves to another lease",
  "a put without a lease takes a key from its lease",
  "two leases with the same rounded id have the same deadline",
  "a lease ends before another one with the same rounded id",
  "a key moves to a lease with the same rounded id",
  "a command names a lost lease with the rounded id of another one",
  "a transaction is full before a smaller put",
  "the store is exactly full",
  "the history has too many revisions",
  "the history has too many bytes",
  "a watch is behind the history",
  "a second page of changes",
];

/** The rare situations of a store with one shard, and with several. */
export const situations = {
  plain: [
    ...shared,
    ...["grant: exists", "transaction: guard", "transaction: compacted", "transaction: future", "load: full"],
    "a client has chosen the next id of a lease",
    "a full store gets smaller",
    "a condition tells two leases with the same rounded id apart",
    "a lease is granted again with another time to live",
    "an import is full before a smaller key",
    "a lease has too many keys",
    "an imported key replaces another",
    "an imported key has lost its lease",
    "a second page of an earlier revision",
  ],
  sharded: [
    ...shared,
    ...[
      "transaction: elsewhere",
      "give: giving",
      "give: elsewhere",
      "give: size",
      "give: ranges",
      "take: giving",
    ],
    "a migration has several pieces",
    "a piece arrives again",
    "a lease ends while its key migrates",
    "keys return to a shard",
    "a former owner is read at an earlier revision",
  ],
};

/** What users are promised of a store, in maps and lists. It contains all versions of all keys, and knows which shard owns a key. */
export class StoreModel {
  /** All versions of each key, the latest last. */
  versions = new Map();
  leases = new Map();
  kept = { changes: 0, text: "" };
  needsVersion2 = false;
  /** The revisions with changes, of all shards. */
  revisions = new Set();

  /** `bounds` are the places where ranges may begin or end, in order. Ownership changes only there. */
  constructor(run, bounds, shards) {
    Object.assign(this, { run, bounds, limits: run.settings, bytesMax: run.settings.bytesMax });
    this.hasShards = shards !== undefined;
    const own = situations[this.hasShards ? "sharded" : "plain"];
    this.reach = (name, ...condition) => own.includes(name) && run.reach(name, ...condition);
    /** Which shard has owned the keys from each bound on, in which revisions. */
    this.owners = new Map(bounds.map((bound) => [bound, [{ shard: 0, since: 0, until: never }]]));
    this.shards = Array.from({ length: shards ?? 1 }, (_, id) => ({
      ...{ id, isSharded: id > 0, revision: 1, compacted: 1, written: 0, reach: 0 },
      /** The revisions that can still be read. */
      history: [],
      atCompacted: [],
      migration: undefined,
    }));
  }

  // Keys

  /** The entries of a range at a revision, by default with the changes of the current transaction. */
  in(range, revision = never) {
    return [...this.versions]
      .filter(([key]) => isIn(range, key))
      .map(([, versions]) => versions.findLast((one) => one.revision <= revision))
      .filter((found) => found?.version > 0)
      .sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  get(key) {
    return this.in(oneKey(key))[0];
  }

  /** Undefined while the key migrates. */
  ownerOf(key) {
    const last = this.owners.get(this.bounds.findLast((bound) => bound <= key)).at(-1);
    return last.until === never ? last.shard : undefined;
  }

  owns({ id }, range, revision = never) {
    const has = ({ shard, since, until }) => shard === id && since <= revision && revision <= until;
    return this.bounds.every((bound) => !isIn(range, bound) || this.owners.get(bound).some(has));
  }

  /** A shard stores the keys that it has given away until the migration ends. */
  storedBy({ id, migration }) {
    return [...this.in(allKeys).filter(({ key }) => this.ownerOf(key) === id), ...(migration?.entries ?? [])];
  }

  // Revisions

  nextRevision({ id, isSharded, revision }) {
    let next = revision + 1;
    while (isSharded && next % 64 !== id) next++;
    return next;
  }

  /** Adds a version, and returns it as a watch does. */
  change(entry) {
    const previous = this.get(entry.key) ?? null;
    const versions = this.versions.get(entry.key) ?? [];
    ok(entry.revision >= (versions.at(-1)?.revision ?? 0), `the revision of ${entry.key} decreases`);
    this.versions.set(entry.key, [...versions, entry]);
    return { ...entry, previous };
  }

  /** `isQuiet`: keys have only migrated. */
  commit(shard, changes, isQuiet = false) {
    if (changes.length === 0) return;
    const revision = this.nextRevision(shard);
    ok(!this.revisions.has(revision), `revision ${revision} belongs to two transactions`);
    this.revisions.add(revision);
    shard.revision = revision;
    shard.history.push({ revision, changes, isQuiet });
    if (!isQuiet) shard.written += changes.length;
    const { revisionsMax, bytesMax } = this.limits.history;
    for (;;) {
      const isLong = shard.history.length > revisionsMax;
      if (!isLong && bytesOf(shard.history.flatMap((one) => one.changes)) <= bytesMax) return;
      this.reach(`the history has too many ${isLong ? "revisions" : "bytes"}`);
      this.compactTo(shard, shard.history[0].revision);
    }
  }

  compactTo(shard, revision) {
    if (revision <= shard.compacted) return;
    shard.atCompacted = shard.history.find((one) => one.revision === revision)?.changes.map(plain) ?? [];
    shard.history = shard.history.filter((one) => one.revision > revision);
    shard.compacted = revision;
  }

  unreadable({ compacted, revision: current }, revision) {
    if (revision < compacted) return { refused: "compacted", revision, compacted };
    return revision > current ? { refused: "future", revision, current } : undefined;
  }

  /** Deletes keys in one revision. */
  deleteAll(shard, entries) {
    const revision = this.nextRevision(shard);
    this.commit(
      shard,
      entries.map(({ key }) => this.change(deletion(key, revision))),
    );
  }

  // Commands

  /** Without `shard`, the command goes to all shards, and the result is that of the first. */
  apply({ shard: id, command }, { index, time }) {
    Object.assign(this, { index, time });
    const over = [...this.leases].filter(([, { deadline }]) => deadline <= time);
    over.sort(([a, x], [b, y]) => x.deadline - y.deadline || (a < b ? -1 : 1));
    this.reach("a lease ends in this millisecond", over.at(-1)?.[1].deadline === time);
    this.reach(
      "two leases with keys end at once",
      over.filter(([lease]) => this.keysOf(lease).length > 0).length > 1,
    );
    for (const [lease, { deadline }] of over) {
      for (const [other, twin] of this.leases) {
        if (!areTwins(lease, other)) continue;
        this.reach("two leases with the same rounded id have the same deadline", twin.deadline === deadline);
        this.reach("a lease ends before another one with the same rounded id", twin.deadline > time);
      }
      this.endLease(lease);
    }
    const shard = this.shards[id ?? 0];
    this.changed = shard;
    const isStale = command.guard !== undefined && command.guard !== this.kept.changes;
    const { type, version, exactLease } = command;
    const isVersion2 =
      version === 2 || ["limit", "load"].includes(type) || (type === "grant" && !!exactLease);
    this.needsVersion2 ||= isVersion2 && !isStale;
    this.version = isVersion2 ? 2 : 0;
    const needsShards = command.after !== undefined || (type === "grant" && command.lease !== undefined);
    if (this.hasShards && (needsShards || ["advance", "give", "take", "forget"].includes(type)))
      this.version ||= 1;
    const result = isStale ? { refused: "guard" } : (this[type](shard, command, isVersion2) ?? {});
    this.reach(`${type}: ${result.refused}`);
    return result.refused
      ? result
      : { revision: shard.revision, succeeded: true, answers: [], lease: 0, ...result };
  }

  tick() {}

  keep(_, { kept }) {
    this.kept = { changes: this.kept.changes + 1, text: kept };
  }

  limit(_, { bytesMax }) {
    this.bytesMax = bytesMax;
  }

  compact(shard, { revision }) {
    return this.unreadable(shard, revision) ?? this.compactTo(shard, revision);
  }

  load(shard, { revision, entries }) {
    const alive = entries.filter((entry) => entry.lease === 0 || this.leases.has(leaseOf(entry)));
    const refusal = this.fullness(shard, alive, "an import is full before a smaller key");
    if (refusal) return refusal;
    this.reach("an imported key has lost its lease", alive.length < entries.length);
    shard.revision = Math.max(shard.revision, revision, ...alive.map((entry) => entry.revision));
    this.compactTo(shard, alive.length > 0 ? shard.revision : revision);
    for (const entry of alive) {
      const before = this.get(entry.key);
      this.reach("an imported key replaces another", before !== undefined);
      if (entry.revision === shard.compacted && before?.revision !== entry.revision)
        shard.atCompacted.push(entry);
      this.versions.set(entry.key, [entry]);
    }
    return undefined;
  }

  // Leases

  keysOf(lease) {
    return this.in(allKeys).filter((entry) => leaseOf(entry) === lease);
  }

  endLease(lease) {
    for (const shard of this.shards)
      this.deleteAll(
        shard,
        this.keysOf(lease).filter(({ key }) => this.ownerOf(key) === shard.id),
      );
    this.leases.delete(lease);
  }

  grant(_, command, isVersion2) {
    let id = leaseOf(command);
    if (id === undefined) {
      this.reach("a client has chosen the next id of a lease", this.leases.has(this.index));
      for (id = this.index; this.leases.has(id);) id++;
    }
    const { ttlMs } = this.leases.get(id) ?? command;
    this.reach("a lease is granted again with another time to live", ttlMs !== command.ttlMs);
    if (this.leases.has(id)) return { refused: "exists", lease: Number(id) };
    const limit = this.limits.leasesMax * (isVersion2 ? 10 : 1);
    if (this.leases.size >= limit) return { refused: "leases", limit };
    this.leases.set(id, { ttlMs: command.ttlMs, deadline: this.time + command.ttlMs });
    return { lease: Number(id) };
  }

  lossOf(named) {
    if (this.leases.has(leaseOf(named))) return undefined;
    this.reach(
      "a command names a lost lease with the rounded id of another one",
      [...this.leases.keys()].some((id) => areTwins(id, leaseOf(named))),
    );
    return { refused: "lost", lease: named.lease };
  }

  renew(_, command) {
    const lease = this.leases.get(leaseOf(command));
    if (lease) lease.deadline = this.time + lease.ttlMs;
    return this.lossOf(command);
  }

  revoke(_, command) {
    return this.lossOf(command) ?? this.endLease(leaseOf(command));
  }

  // Transactions

  holds({ keys, target, relation, operand, exactLease }, revision) {
    const found = this.in(keys, revision).map((one) => (target === "lease" ? leaseOf(one) : one[target]));
    // All fields of a missing key are 0, but it has no value.
    if (found.length === 0 && target === "value") return false;
    if (found.length === 0) found.push(0);
    const b = exactLease ?? operand;
    this.reach(
      "a condition tells two leases with the same rounded id apart",
      target === "lease" && found.some((a) => areTwins(a, b)),
    );
    return found.every((a) => ({ "=": a === b, "!=": a !== b, "<": a < b, ">": a > b })[relation]);
  }

  /** All conditions are evaluated before anything changes. */
  plan(transaction, revision) {
    const succeeded = transaction.if.every((one) => this.holds(one, revision));
    const steps = succeeded ? transaction.do : transaction.else;
    return {
      succeeded,
      steps: steps.map((step) => (step.type === "nested" ? this.plan(step, revision) : step)),
    };
  }

  ownsAll(shard, transaction, revision) {
    return [...transaction.if, ...transaction.do, ...transaction.else].every((one) =>
      one.type === "nested"
        ? this.ownsAll(shard, one, revision)
        : this.owns(shard, one.keys ?? oneKey(one.key), revision),
    );
  }

  transaction(shard, command, isVersion2) {
    if (!this.ownsAll(shard, command)) return { refused: "elsewhere" };
    if (command.after > 0) this.advance(shard, { revision: command.after });
    const plan = this.plan(command);
    const refusal = this.refusal(shard, operationsOf(plan), isVersion2 ? never : this.limits.changesMax);
    if (refusal) return refusal;
    const changes = [];
    const result = this.execute(plan, undefined, this.nextRevision(shard), changes);
    this.commit(shard, changes);
    return result;
  }

  /** Reads at the revision `readAt`, and writes with `revision`. */
  execute(step, readAt, revision, changes) {
    if (step.steps)
      return {
        succeeded: step.succeeded,
        answers: step.steps.map((one) => this.execute(one, readAt, revision, changes)),
      };
    if (step.type === "put") {
      const { type: _, ...put } = step;
      const { created = revision, version = 0, ...before } = this.get(put.key) ?? {};
      const [from, to] = [leaseOf(before), leaseOf(put)];
      this.reach("a key moves to another lease", !!from && !!to && from !== to);
      this.reach("a key moves to a lease with the same rounded id", areTwins(from, to));
      this.reach("a put without a lease takes a key from its lease", !!from && !to);
      changes.push(this.change({ ...put, created, revision, version: version + 1 }));
      return { previous: changes.at(-1).previous };
    }
    const found = this.in(step.keys, step.revision ?? readAt);
    if (step.type === "get") {
      const count = step.counts && { count: found.length };
      return { entries: found.slice(0, step.limit), more: found.length > step.limit, ...count };
    }
    for (const { key } of found) changes.push(this.change(deletion(key, revision)));
    return { deleted: found.length };
  }

  refusal(shard, operations, changesMax) {
    const puts = operations.filter(({ type }) => type === "put");
    const deleted = operations.filter(({ type }) => type === "delete").flatMap(({ keys }) => this.in(keys));
    if (puts.length + deleted.length > changesMax) return { refused: "changes", limit: changesMax };
    for (const [i, put] of puts.entries()) {
      if (put.lease === 0) continue;
      if (this.lossOf(put)) return this.lossOf(put);
      const [has, gets] = [this.storedBy(shard), puts.slice(0, i + 1)].map((all) =>
        all.filter((one) => leaseOf(one) === leaseOf(put)),
      );
      if (has.length + gets.length <= changesMax || has.some(({ key }) => key === put.key)) continue;
      this.reach("a lease has too many keys");
      return { refused: "changes", limit: changesMax };
    }
    const unreadable = operations.map(({ revision }) => revision && this.unreadable(shard, revision));
    return (
      unreadable.find(Boolean) ?? this.fullness(shard, puts, "a transaction is full before a smaller put")
    );
  }

  fullness(shard, puts, situation) {
    const growthOf = (some) => bytesOf(some) - bytesOf(some.flatMap(({ key }) => this.get(key) ?? []));
    const room = this.bytesMax - bytesOf(this.storedBy(shard));
    const added = growthOf(puts);
    const excess = added - room;
    const fits = puts.map((put) => growthOf([put]) <= room);
    this.reach(situation, added > 0 && excess > 0 && fits.includes(false) && fits.at(-1));
    this.reach("the store is exactly full", added > 0 && excess === 0);
    this.reach("a full store gets smaller", added < 0 && excess > 0);
    return added > 0 && excess > 0 ? { refused: "full", limit: this.bytesMax } : undefined;
  }

  // Migrations

  advance(shard, { revision }) {
    Object.assign(shard, { isSharded: true, revision: Math.max(shard.revision, revision) });
  }

  give(shard, { keys, to, pieceBytes }) {
    const { givenKeysMax, givenBytesMax, rangesMax } = this.limits;
    if (shard.migration) return { refused: "giving" };
    if (to === shard.id) return undefined;
    if (!this.owns(shard, keys)) return { refused: "elsewhere" };
    if (shard.ranges >= rangesMax) return { refused: "ranges", limit: rangesMax };
    const entries = this.in(keys);
    const isTooLarge = entries.some((entry) => sizeOf(entry) > pieceBytes);
    if (isTooLarge || entries.length > givenKeysMax || bytesOf(entries) > givenBytesMax)
      return { refused: "size", limit: givenKeysMax };
    shard.isSharded = true;
    shard.revision = this.nextRevision(shard);
    for (const bound of this.bounds)
      if (isIn(keys, bound)) this.owners.get(bound).at(-1).until = shard.revision;
    shard.migration = { keys, until: shard.revision, next: keys.from, entries };
    shard.reach = Math.max(shard.reach, to);
    return undefined;
  }

  /** Each piece is taken once, in order. */
  take(shard, { keys, from, until }) {
    const { migration } = this.shards[from];
    if (migration?.until !== until || keys.from !== migration.next)
      return void this.reach("a piece arrives again");
    const bounds = this.bounds.filter((bound) => isIn(keys, bound));
    if (shard.migration && bounds.some((bound) => isIn(shard.migration.keys, bound)))
      return { refused: "giving" };
    for (const owners of bounds.map((bound) => this.owners.get(bound))) {
      this.reach(
        "keys return to a shard",
        owners.some((one) => one.shard === shard.id),
      );
      owners.push({ shard: shard.id, since: until, until: never });
    }
    migration.next = keys.to === migration.keys.to ? undefined : keys.to;
    this.reach("a migration has several pieces", migration.next !== undefined);
    shard.reach = Math.max(shard.reach, from, shard.id);
    this.advance(shard, { revision: until });
    this.commit(shard, this.in(keys), true);
    const lost = this.in(keys).filter((entry) => entry.lease !== 0 && this.lossOf(entry));
    this.reach("a lease ends while its key migrates", lost.length > 0);
    return this.deleteAll(shard, lost);
  }

  forget(shard, { until }) {
    if (shard.migration?.until !== until) return;
    this.commit(
      shard,
      shard.migration.entries.map(({ key }) => deletion(key, 0)),
      true,
    );
    shard.migration = undefined;
  }

  // Comparison

  /** `drawQuery` draws ranges, and transactions that only read. */
  compare({ machines }, drawQuery) {
    for (const shard of this.shards) this.compareState(machines[shard.id].state, shard);
    for (const shard of new Set([this.changed, this.run.pick(this.shards)])) {
      this.compareWatch(machines[shard.id].state.keyspace, shard, drawQuery.range());
      this.compareRead(machines[shard.id], shard, drawQuery.transaction());
    }
    if (!this.hasShards) this.compareListing(machines[0], this.shards[0], drawQuery.range());
  }

  compareState(state, shard) {
    const { keyspace, owned, leases } = state;
    const stored = this.storedBy(shard);
    const { revision, compacted, written, reach } = shard;
    deepStrictEqual(
      [
        state.revision,
        keyspace.compacted,
        state.written,
        state.reach,
        keyspace.size,
        state.bytes,
        state.kept,
      ],
      [revision, compacted, written, reach, stored.length, bytesOf(stored), this.kept],
      `the counts of shard ${shard.id}`,
    );
    if (!this.hasShards)
      deepStrictEqual(
        [keyspace.atCompacted.map(plain), state.needsVersion2],
        [shard.atCompacted, this.needsVersion2],
        "the changes of the oldest revision, and the format",
      );
    // When adjacent ranges are merged is up to the shard.
    shard.ranges = owned.now.length;
    deepStrictEqual(
      this.bounds.filter((bound) => owned.find(bound)),
      this.bounds.filter((bound) => this.ownerOf(bound) === shard.id),
      `the keys of shard ${shard.id}`,
    );
    const keysOf = (id) => stored.filter((entry) => leaseOf(entry) === id).map(({ key }) => key);
    deepStrictEqual(
      [...leases].map(({ exactId, deadline, keys }) => [exactId, deadline, [...keys].sort()]).sort(),
      [...this.leases].map(([id, { deadline }]) => [id, deadline, keysOf(id).sort()]).sort(),
      "the leases",
    );
  }

  /** Usually one of the revisions at which something has happened, or next to it. */
  drawRevision({ compacted, revision, history }) {
    const { pick, between } = this.run;
    const moves = pick([...this.owners.values()]).map(({ since }) => since);
    const near = pick([
      compacted,
      revision,
      ...history.map((one) => one.revision),
      ...moves.filter((one) => one >= compacted),
    ]);
    return Math.max(1, near + pick([0, 0, 0, between(-1, 1)]));
  }

  compareWatch(keyspace, shard, keys) {
    const [after, limit] = [this.drawRevision(shard), this.run.between(1, 4)];
    const told = shard.history.filter(({ isQuiet }) => !isQuiet);
    const all = told
      .map((one) => ({ ...one, changes: one.changes.filter(({ key }) => isIn(keys, key)) }))
      .filter(({ revision, changes }) => revision > after && changes.length > 0);
    const expected =
      after < shard.compacted
        ? { done: [], upTo: after, compacted: shard.compacted }
        : { done: all.slice(0, limit), upTo: all[limit - 1]?.revision ?? Math.max(after, shard.revision) };
    const found = sendable(historyOf(keyspace, keys, after, limit));
    for (const change of found.done.flatMap(({ changes }) => changes))
      change.previous = change.previous?.version > 0 ? plain(change.previous) : null;
    deepStrictEqual(found, expected, "what a watch returns");
    this.reach("a watch is behind the history", after < shard.compacted);
    this.reach("a second page of changes", all.length > limit);
    const latest = told.toReversed().flatMap(({ changes }) => changes.map(({ key }) => key));
    deepStrictEqual(keyspace.lastChanged(limit), latest.slice(0, limit), "the keys that changed last");
  }

  compareRead(machine, shard, transaction) {
    const revision = this.run.isLikely(0.3) ? 0 : this.drawRevision(shard);
    const at = revision || never;
    const done = { revision: shard.revision, lease: 0 };
    const refusal =
      (revision > 0 && this.unreadable(shard, revision)) ||
      (!this.ownsAll(shard, transaction, at) && { refused: "elsewhere" });
    deepStrictEqual(
      machine.query({ ...transaction, revision }),
      refusal || { ...done, ...this.execute(this.plan(transaction, at), at) },
      `a read of shard ${shard.id} at revision ${revision}`,
    );
    this.reach(
      "a former owner is read at an earlier revision",
      !refusal && !this.ownsAll(shard, transaction),
    );
  }

  /** Lists a range page by page, with counts. */
  compareListing(machine, shard, range) {
    const revision = this.drawRevision(shard);
    if (this.unreadable(shard, revision)) return;
    for (let keys = range; keys;) {
      const get = { type: "get", keys, limit: this.run.between(0, 2), counts: true };
      const [page] = machine.query({ revision, if: [], do: [get], else: [] }).answers;
      deepStrictEqual(page, this.execute(get, revision), `a page at revision ${revision}`);
      this.reach("a second page of an earlier revision", keys !== range && revision < shard.revision);
      keys = page.more && get.limit > 0 && { from: `${page.entries.at(-1).key}\0`, to: range.to };
    }
  }
}

const operationsOf = ({ steps }) => steps.flatMap((step) => (step.steps ? operationsOf(step) : [step]));
