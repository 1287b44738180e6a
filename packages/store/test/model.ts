import { deepStrictEqual, ok } from "node:assert/strict";
import { values } from "@coterie/state-machine";
import { allKeys } from "../src/core/key-range.ts";
import { Machine } from "../src/core/machine.ts";
import { commands, results } from "../src/core/put-codec.ts";
import { historyOf } from "../src/core/shard-summary.ts";

const snapshots = values();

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
      const ends = [...leases].map(({ id, deadline, keys }) => [id, deadline, [...keys].sort()]);
      return [machine.digest(), keyspace.counts, owned, migration, received, reach, kept, ends.sort()];
    });
  }

  *snapshot() {
    yield snapshots.encode(this.machines.map((machine) => Buffer.concat([...machine.snapshot()])));
  }

  async restore(chunks) {
    for await (const chunk of chunks)
      for (const [i, bytes] of snapshots.decode(chunk).entries())
        await this.machines[i].restore(
          (async function* () {
            yield bytes;
          })(),
        );
  }
}

const isIn = ({ from, to }, key) => key >= from && (to === null || key < to);
const sizeOf = ({ key, value }) => key.length + value.length + 150;

/**
 * What users are promised of a store, in maps and lists. It contains all versions of all keys, and knows which shard owns a key. The numbers
 * of revisions come from the state machine: they must increase, and belong to one transaction.
 */
export class StoreModel {
  limits;
  /** The places where ranges may begin or end, in order. Ownership changes only there. */
  bounds;
  /** The shard that owns the keys from each of these places on; undefined while they migrate. */
  owners;
  migrations = new Map();
  /** All versions of each key, the latest last. `value` is null if the key was deleted. */
  versions = new Map();
  leases = new Map();
  kept = 0;
  /** What each shard has told watches. */
  seen;
  revisions = new Set([1]);
  /** The size of the changes of each revision that can still be read. */
  history = [];
  compacted = 1;

  constructor(limits, bounds, shards) {
    this.limits = limits;
    this.bounds = bounds;
    this.isSharded = shards !== undefined;
    this.owners = new Map(bounds.map((bound) => [bound, 0]));
    this.seen = Array.from({ length: shards ?? 1 }, () => 1);
  }

  // Keys

  get(key) {
    const last = this.versions.get(key)?.at(-1);
    return last?.value === null ? undefined : last;
  }

  /** The entries of a range at a revision, by default with the changes of the current transaction. */
  in(range, revision = Number.POSITIVE_INFINITY) {
    return [...this.versions]
      .filter(([key]) => isIn(range, key))
      .map(([, versions]) => versions.findLast((one) => one.revision <= revision))
      .filter((found) => found && found.value !== null)
      .sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  owns(shard, range) {
    return this.bounds.every((bound) => !isIn(range, bound) || this.owners.get(bound) === shard);
  }

  change(changes, key, value, lease, revision) {
    const before = this.get(key);
    const { created = revision, version = 0 } = before ?? {};
    const after =
      value === null
        ? { key, value, created: 0, revision, version: 0, lease: 0 }
        : { key, value, created, revision, version: version + 1, lease };
    const versions = this.versions.get(key) ?? [];
    this.versions.set(key, versions);
    // A transaction may change a key twice.
    if (versions.at(-1)?.revision === revision) versions.pop();
    else ok(revision > (versions.at(-1)?.revision ?? 0), `the revision of ${key} does not increase`);
    versions.push(after);
    changes.push(after);
    return before;
  }

  // Commands

  follow({ machines }, { shard, command }, result) {
    const time = machines[0].state.time;
    for (const [i, machine] of machines.entries()) {
      const told = historyOf(machine.state.keyspace, allKeys, this.seen[i], 1_000);
      deepStrictEqual(told.compacted, undefined, "changes were compacted although they are new");
      const revisions = told.done.map(({ revision }) => revision);
      const changes = [];
      const next = () => {
        const revision = revisions.shift();
        ok(revision !== undefined, "a watch misses a change");
        ok(!this.revisions.has(revision), `revision ${revision} belongs to two transactions`);
        this.revisions.add(revision);
        return revision;
      };
      this.endLeases(time, i, changes, next);
      if (shard === undefined || shard === i) {
        const expected = this.perform(i, command, changes, next, result, time);
        if (i === (shard ?? 0)) {
          const { revision } = machine.state.keyspace;
          deepStrictEqual(
            result,
            expected.refused ? expected : { ...done, revision, ...expected },
            "the result",
          );
        }
      }
      deepStrictEqual(revisions, [], "a watch returns changes that did not happen");
      const seen = told.done.flatMap((one) => one.changes.map(plain));
      deepStrictEqual(seen, changes.map(stored), "what a watch returns");
      this.seen[i] = machine.state.keyspace.revision;
      for (const one of told.done)
        this.history.push({
          revision: one.revision,
          bytes: one.changes.reduce((sum, change) => sum + sizeOf(change), 0),
        });
    }
    for (const [id, { deadline }] of this.leases) if (deadline <= time) this.leases.delete(id);
    this.compare(machines, shard ?? 0);
  }

  /** Deletes the keys of leases that are over, each in one revision. */
  endLeases(time, shard, changes, next) {
    const over = [...this.leases].filter(([, { deadline }]) => deadline <= time);
    for (const [id] of over.sort(([a, x], [b, y]) => x.deadline - y.deadline || a - b))
      this.deleteOf(id, shard, changes, next);
  }

  deleteOf(lease, shard, changes, next) {
    const keys = this.in(allKeys).filter((one) => one.lease === lease && this.ownerOf(one.key) === shard);
    if (keys.length === 0) return;
    const revision = next();
    for (const { key } of keys) this.change(changes, key, null, 0, revision);
  }

  ownerOf(key) {
    return this.owners.get(this.bounds.findLast((bound) => bound <= key));
  }

  perform(shard, command, changes, next, result, time) {
    if (command.guard !== undefined && command.guard !== this.kept) return { refused: "guard" };
    const lease = this.leases.get(command.lease);
    const isOver = !lease || lease.deadline <= time;
    const isLast = shard === this.seen.length - 1;
    switch (command.type) {
      case "transaction":
        return this.transact(shard, command, changes, next, time);
      case "grant": {
        const id = command.lease ?? result.lease;
        if (!isOver && shard === 0) return { refused: "exists", lease: id };
        const count = [...this.leases.values()].filter(({ deadline }) => deadline > time).length;
        if (shard === 0 && count >= this.limits.leasesMax)
          return { refused: "leases", limit: this.limits.leasesMax };
        this.leases.set(id, { ttlMs: command.ttlMs, deadline: time + command.ttlMs });
        return { lease: id };
      }
      case "renew":
        if (isOver) return { refused: "lost", lease: command.lease };
        lease.deadline = time + lease.ttlMs;
        return {};
      case "revoke":
        if (isOver) return { refused: "lost", lease: command.lease };
        this.deleteOf(command.lease, shard, changes, next);
        if (isLast) this.leases.delete(command.lease);
        return {};
      case "compact": {
        const { revision } = command;
        const current = this.seen[shard];
        if (revision < this.compacted) return { refused: "compacted", revision, compacted: this.compacted };
        const latest = Math.max(current, ...changes.map((one) => one.revision));
        if (revision > latest) return { refused: "future", revision, current: latest };
        this.compacted = revision;
        return {};
      }
      case "keep":
        this.kept++;
        return {};
      case "give":
        return this.give(shard, command, result);
      case "take":
        return this.take(shard, command, changes, next, time);
      case "forget":
        if (this.migrations.get(shard)?.until === command.until) this.migrations.delete(shard);
        return {};
      default:
        return {};
    }
  }

  // Transactions

  holds({ keys, target, relation, operand }) {
    const found = this.in(keys).map((one) => one[target]);
    // All fields of a missing key are 0, but it has no value.
    if (found.length === 0 && target === "value") return false;
    if (found.length === 0) found.push(0);
    const relations = {
      "=": (a) => a === operand,
      "!=": (a) => a !== operand,
      "<": (a) => a < operand,
      ">": (a) => a > operand,
    };
    return found.every(relations[relation]);
  }

  /** All conditions are evaluated before anything changes. */
  plan(transaction) {
    const succeeded = transaction.if.every((one) => this.holds(one));
    const steps = succeeded ? transaction.do : transaction.else;
    return { succeeded, steps: steps.map((step) => (step.type === "nested" ? this.plan(step) : step)) };
  }

  transact(shard, command, changes, next, time) {
    const rangesOf = (one) => [
      ...one.if.map(({ keys }) => keys),
      ...[...one.do, ...one.else].flatMap((step) =>
        step.type === "nested"
          ? rangesOf(step)
          : [step.type === "put" ? { from: step.key, to: `${step.key}\0` } : step.keys],
      ),
    ];
    if (!rangesOf(command).every((range) => this.owns(shard, range))) return { refused: "elsewhere" };
    const plan = this.plan(command);
    const flat = ({ steps }) => steps.flatMap((step) => (step.steps ? flat(step) : [step]));
    const operations = flat(plan);
    const refusal = this.refusal(operations, time);
    if (refusal) return refusal;
    const writes = operations.some(
      (one) => one.type === "put" || (one.type === "delete" && this.in(one.keys).length > 0),
    );
    const revision = writes ? next() : 0;
    const perform = (step) => {
      if (step.steps) return { succeeded: step.succeeded, answers: step.steps.map(perform) };
      if (step.type === "put")
        return { previous: this.change(changes, step.key, step.value, step.lease, revision) ?? null };
      const found = this.in(step.keys);
      if (step.type === "get")
        return { entries: found.slice(0, step.limit), more: found.length > step.limit };
      for (const { key } of found) this.change(changes, key, null, 0, revision);
      return { deleted: found.length };
    };
    return perform(plan);
  }

  refusal(operations, time) {
    const { changesMax, bytesMax } = this.limits;
    const puts = operations.filter(({ type }) => type === "put");
    const deleted = operations.filter(({ type }) => type === "delete").flatMap(({ keys }) => this.in(keys));
    if (puts.length + deleted.length > changesMax) return { refused: "changes", limit: changesMax };
    for (const { lease } of puts)
      if (lease !== 0 && !(this.leases.get(lease)?.deadline > time)) return { refused: "lost", lease };
    const sum = (all) => all.reduce((bytes, one) => bytes + sizeOf(one), 0);
    const added = sum(puts) - sum(puts.map(({ key }) => this.get(key)).filter(Boolean));
    const isFull = added > 0 && sum(this.in(allKeys)) + added > bytesMax;
    return isFull ? { refused: "full", limit: bytesMax } : undefined;
  }

  // Migrations

  give(shard, { keys, to }, result) {
    if (this.migrations.has(shard)) return { refused: "giving" };
    if (to === shard) return {};
    if (!this.owns(shard, keys)) return { refused: "elsewhere" };
    if (this.in(keys).length > this.limits.givenKeysMax)
      return { refused: "size", limit: this.limits.givenKeysMax };
    for (const bound of this.bounds) if (isIn(keys, bound)) this.owners.set(bound, undefined);
    this.migrations.set(shard, { keys, to, until: result.revision, next: keys.from });
    return {};
  }

  /** Each piece is taken once, in order. */
  take(shard, { keys, from, until }, changes, next, time) {
    const migration = this.migrations.get(from);
    if (migration?.until !== until || keys.from !== migration.next) return {};
    const own = this.migrations.get(shard);
    if (own && this.bounds.some((bound) => isIn(own.keys, bound) && isIn(keys, bound)))
      return { refused: "giving" };
    for (const bound of this.bounds) if (isIn(keys, bound)) this.owners.set(bound, shard);
    migration.next = keys.to === migration.keys.to ? undefined : keys.to;
    const lost = this.in(keys).filter(
      ({ lease }) => lease !== 0 && !(this.leases.get(lease)?.deadline > time),
    );
    if (lost.length === 0) return {};
    const revision = next();
    for (const { key } of lost) this.change(changes, key, null, 0, revision);
    return {};
  }

  // Comparison

  compare(machines, changed) {
    for (const [shard, { state }] of machines.entries()) {
      const owned = this.bounds.filter((bound) => this.owners.get(bound) === shard);
      for (const bound of this.bounds)
        deepStrictEqual(state.owned.find(bound) !== undefined, owned.includes(bound), `who owns ${bound}`);
      deepStrictEqual(
        [...state.leases].map(({ id }) => id).sort(),
        [...this.leases.keys()].sort(),
        "the leases",
      );
      for (const { id, deadline, keys } of state.leases) {
        deepStrictEqual(deadline, this.leases.get(id).deadline, "when a lease ends");
        const own = this.in(allKeys).filter(({ key, lease }) => lease === id && this.ownerOf(key) === shard);
        if (!this.migrations.has(shard))
          deepStrictEqual(
            [...keys].sort(),
            own.map(({ key }) => key),
            "the keys of a lease",
          );
      }
    }
    if (this.isSharded) return this.compareShard(machines[changed], changed);
    const { keyspace } = machines[0].state;
    const keys = this.in(allKeys);
    deepStrictEqual(keyspace.size, keys.length, "the number of keys");
    deepStrictEqual(
      keyspace.bytes,
      keys.reduce((sum, one) => sum + sizeOf(one), 0),
      "their size",
    );
    this.compareHistory(machines[0]);
  }

  /** Reads the oldest revision, one in the middle, and the latest one. */
  compareHistory(machine) {
    const { revision, compacted } = machine.state.keyspace;
    const revisions = [...this.revisions].sort((a, b) => a - b);
    deepStrictEqual(revision, revisions.length, "revisions are consecutive");
    const { revisionsMax, bytesMax } = this.limits.history;
    this.history = this.history.filter((one) => one.revision > this.compacted);
    while (
      this.history.length > revisionsMax ||
      this.history.reduce((sum, { bytes }) => sum + bytes, 0) > bytesMax
    )
      this.compacted = this.history.shift().revision;
    deepStrictEqual(compacted, this.compacted, "the oldest revision");
    const read = (at) => {
      const page = { type: "get", keys: allKeys, limit: 1_000 };
      return machine.query({ revision: at, if: [], do: [page], else: [] });
    };
    for (const at of new Set([compacted, (compacted + revision) >> 1, revision]))
      deepStrictEqual(read(at).answers, [{ entries: this.in(allKeys, at), more: false }], `revision ${at}`);
    deepStrictEqual(read(revision + 1).refused, "future");
    if (compacted > 1) deepStrictEqual(read(compacted - 1).refused, "compacted");
  }

  /** The owner of a key returns it, and no other shard does. Earlier values are also correct, if the shard returns them. */
  compareShard(machine, shard) {
    const { owned, keyspace } = machine.state;
    const middle = (keyspace.compacted + keyspace.revision) >> 1;
    for (const bound of this.bounds) {
      const keys = { from: bound, to: `${bound}\0` };
      const read = (revision) =>
        machine.query({ revision, if: [], do: [{ type: "get", keys, limit: 1 }], else: [] });
      const { refused, answers } = read(0);
      if (this.owners.get(bound) !== shard)
        deepStrictEqual(refused, "elsewhere", `shard ${shard} returns ${bound}`);
      else deepStrictEqual(answers[0].entries, this.in(keys), `the latest value of ${bound}`);
      const past = read(middle);
      // After keys have returned to a shard, it may still show those that were deleted elsewhere at some earlier revisions.
      const hasReturned = owned.find(bound) && owned.past.some((range) => isIn(range, bound));
      if (!past.refused && !hasReturned)
        deepStrictEqual(past.answers[0].entries, this.in(keys, middle), `${bound} at revision ${middle}`);
    }
  }
}

const done = { succeeded: true, answers: [], lease: 0 };
const plain = ({ key, value, created, revision, version, lease }) => ({
  key,
  value,
  created,
  revision,
  version,
  lease,
});
const stored = (version) => ({ ...version, value: version.value ?? "" });
