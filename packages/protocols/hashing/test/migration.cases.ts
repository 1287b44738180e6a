import test from "ava";
import * as fc from "fast-check";
import { scale } from "../src/hash/mix.ts";
import {
  type CellPlacement,
  HashRing,
  InvalidOptionError,
  JumpHash,
  Maglev,
  Migration,
  type MigrationOptions,
  MismatchedHashError,
  NoNodesError,
  Partitions,
  planKeys,
  planMigration,
  Rendezvous,
  StalePlanError,
  type Step,
  shares,
  UnknownStepError,
} from "../src/index.ts";
import { nodeIds } from "./strategies.ts";

const small = { virtualNodes: 64, arcs: 8192 };
const ring = (ids: Iterable<string>): HashRing => new HashRing(ids, small);
const keys = Array.from({ length: 3000 }, (_, i) => `key:${i}`);

const pairs: Record<string, readonly [CellPlacement, CellPlacement]> = {
  "a node joins a ring": [ring(nodeIds(9)), ring(nodeIds(10))],
  "three nodes leave a ring": [ring(nodeIds(9)), ring(nodeIds(6))],
  "rings with different numbers of arcs": [
    ring(nodeIds(5)),
    new HashRing(nodeIds(6), { virtualNodes: 32, arcs: 1024 }),
  ],
  "from ring to Maglev": [ring(nodeIds(5)), new Maglev(nodeIds(5), { table: 1009 })],
  "Maglev tables of two sizes": [
    new Maglev(nodeIds(5), { table: 251 }),
    new Maglev(nodeIds(6), { table: 509 }),
  ],
  "partitions of two strategies": [
    new Partitions(new Rendezvous(nodeIds(5)), { partitions: 700 }),
    new Partitions(new JumpHash(nodeIds(6)), { partitions: 700 }),
  ],
};

for (const [name, [before, after]] of Object.entries(pairs)) {
  test(`${name}: the ranges contain exactly the hashes whose owner changes`, (t) => {
    const plan = planMigration(before, after);
    const flow = (hash: number) =>
      plan.moves.filter(({ ranges }) => ranges.some(({ start, end }) => start <= hash && hash < end));
    const edges = plan.moves.flatMap(({ ranges }) =>
      ranges.slice(0, 50).flatMap(({ start, end }) => [start, end - 1]),
    );
    for (const hash of [
      ...edges.slice(0, 500),
      ...keys.slice(0, 500).map((key) => before.hash(key)),
      0,
      2 ** 32 - 1,
    ]) {
      const [from, to] = [before.ownerAt(hash), after.ownerAt(hash)];
      t.deepEqual(
        flow(hash).map((move) => [move.from, move.to]),
        from === to ? [] : [[from, to]],
      );
    }
  });

  test(`${name}: shares add up, and at least the least possible share moves`, (t) => {
    const plan = planMigration(before, after);
    const [old, now] = [shares(before), shares(after)];
    const near = (a: number, b: number) => t.true(Math.abs(a - b) < 1e-9, `${a} and ${b}`);
    for (const id of new Set([...old.keys(), ...now.keys()])) {
      const sum = (side: "from" | "to") =>
        plan.moves.filter((move) => move[side] === id).reduce((total, { share }) => total + share, 0);
      near((old.get(id) ?? 0) + sum("to") - sum("from"), now.get(id) ?? 0);
    }
    for (const { ranges, share } of plan.moves) {
      near(ranges.reduce((sum, { start, end }) => sum + (end - start), 0) / 2 ** 32, share);
      for (const [i, { start, end }] of ranges.entries())
        t.true(start < end && start > (ranges[i - 1]?.end ?? -1));
    }
    near(
      plan.share,
      plan.moves.reduce((sum, { share }) => sum + share, 0),
    );
    t.true(plan.share >= plan.least - 1e-12);
    t.true(plan.moves.every(({ from, to }) => from !== to));
  });
}

test("adding or removing nodes of a ring moves the least possible share, about K / N", async (t) => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 2, max: 12 }),
      fc.integer({ min: 1, max: 5 }),
      fc.nat(1000),
      (count, more, seed) => {
        const make = (ids: string[]) => new HashRing(ids, { virtualNodes: 512, arcs: 16_384, seed });
        const [few, many] = [make(nodeIds(count)), make(nodeIds(count + more))];
        const [join, leave] = [planMigration(few, many), planMigration(many, few)];
        t.is(join.share, join.least);
        t.is(leave.share, leave.least);
        t.is(leave.share, join.share);
        // The bound of the paper, with the ring's own unevenness of 1 / sqrt(1024) or so for each node.
        const bound = more / (count + more);
        t.true(join.share < 1.2 * bound, `${join.share} for ${bound}`);
      },
    ),
    { numRuns: 5 },
  );
});

test("with replicas, each new owner gets the range once, from an old owner", (t) => {
  const [before, after] = [ring(nodeIds(6)), ring([...nodeIds(5), "new"])];
  const plan = planMigration(before, after, { replicas: 3 });
  for (const key of keys.slice(0, 400)) {
    const hash = before.hash(key);
    const [old, now] = [before.owners(key, 3), after.owners(key, 3)];
    const moves = plan.moves.filter(({ ranges }) =>
      ranges.some(({ start, end }) => start <= hash && hash < end),
    );
    t.deepEqual(moves.map(({ to }) => to).sort(), now.filter((id) => !old.includes(id)).sort());
    t.true(moves.every(({ from }) => old.includes(from)));
    const lost = old.filter((id) => !now.includes(id));
    if (lost.length === moves.length) t.deepEqual(moves.map(({ from }) => from).sort(), lost.sort());
  }
  t.true(plan.share >= plan.least - 1e-12 && plan.least > 0);
});

test("placements without cells, and values that are not placements or plans, throw", (t) => {
  const [flat, cells] = [new Rendezvous(["a"]) as unknown as CellPlacement, ring(["b"])];
  const plan = planMigration(ring(["a"]), cells);
  const move = plan.moves[0]!;
  const bad: (() => unknown)[] = [
    () => planMigration(flat, cells),
    () => planMigration(cells, flat),
    () => planMigration(null as never, cells),
    () => planMigration({} as never, cells),
    () => planKeys(cells, undefined as never, []),
    () => shares(flat),
    () => new Migration(null as never, cells),
    () => new Migration({ ...plan, moves: 3 as never }, cells),
    () => new Migration({ ...plan, moves: [null as never] }, cells),
    () => new Migration({ ...plan, moves: [{ ...move, ranges: [{ start: 5, end: 5 }] }] }, cells),
    () => new Migration({ ...plan, moves: [{ ...move, ranges: [{ start: 0, end: 2 ** 33 }] }] }, cells),
    () => new Migration(plan, {} as never),
  ];
  for (const call of bad) t.throws(call, { instanceOf: InvalidOptionError });
  t.notThrows(() => new Migration(JSON.parse(JSON.stringify(plan)), cells));
});

test("nothing moves between equal placements", (t) => {
  const plan = planMigration(ring(nodeIds(4)), ring(nodeIds(4).reverse()));
  t.deepEqual(plan, { hashing: "murmur3-32,seed=0", moves: [], share: 0, least: 0 });
  t.true(new Migration(plan, ring(nodeIds(4))).done);
});

test("planKeys lists the keys that move between any two strategies", (t) => {
  const [before, after] = [new JumpHash(nodeIds(5)), new Rendezvous(nodeIds(5))];
  const plan = planKeys(before, after, keys);
  for (const { from, to, keys: moved } of plan.moves) {
    for (const key of moved) t.deepEqual([before.owner(key), after.owner(key)], [from, to]);
  }
  const moved = plan.moves.reduce((sum, move) => sum + move.keys.length, 0);
  t.is(plan.share, moved / keys.length);
  t.is(moved, keys.filter((key) => before.owner(key) !== after.owner(key)).length);
  t.true(plan.least <= plan.share);
  t.is(planKeys(before, after, []).share, 0);
});

test("placements with different seeds, and empty ones, cannot be compared", (t) => {
  const other = new HashRing(nodeIds(3), { ...small, seed: 1 });
  t.throws(() => planMigration(ring(nodeIds(3)), other), { instanceOf: MismatchedHashError });
  t.throws(() => planKeys(ring(nodeIds(3)), other, keys), { instanceOf: MismatchedHashError });
  t.throws(() => new Migration(planMigration(other, other), ring(["a"])), {
    instanceOf: MismatchedHashError,
  });
  t.throws(() => planMigration(ring([]), ring(["a"])), { instanceOf: NoNodesError });
  t.throws(() => planMigration(ring(["a"]), ring([])), { instanceOf: NoNodesError });
  t.throws(() => planMigration(ring(["a"]), ring(["b"]), { replicas: 0 }), {
    instanceOf: InvalidOptionError,
  });
});

function migrate(options: MigrationOptions): { before: HashRing; after: HashRing; migration: Migration } {
  const [before, after] = [ring(nodeIds(5)), ring(nodeIds(7))];
  return { before, after, migration: new Migration(planMigration(before, after), after, options) };
}

test("owner() returns the node that has the key after each step, and its new owner at the end", (t) => {
  const { before, after, migration } = migrate({ stepShareMax: 1 / 100 });
  const data = new Map(keys.map((key) => [key, before.owner(key)]));
  const copy = (step: Step): void => {
    for (const [key, at] of data) {
      const hash = before.hash(key);
      if (!step.ranges.some(({ start, end }) => start <= hash && hash < end)) continue;
      if (after.owner(key) !== step.to) continue;
      t.is(at, step.from);
      data.set(key, step.to);
    }
  };
  let last = 0;
  for (let now = 0; !migration.done; now++) {
    for (const step of migration.next(now)) {
      t.true(step.share <= 1 / 100 + 1e-12);
      for (const [key, at] of [...data].slice(0, 300)) t.is(migration.owner(key), at);
      copy(step);
      migration.complete(step);
    }
    for (const [key, at] of data) t.is(migration.owner(key), at);
    t.true(migration.progress().part > last);
    last = migration.progress().part;
  }
  t.is(last, 1);
  t.is(migration.deadline, Infinity);
  for (const key of keys) t.is(migration.owner(key), after.owner(key));
});

test("stepsMax and stepsPerNodeMax limit the steps under way", (t) => {
  const { migration } = migrate({ stepShareMax: 1 / 500, stepsMax: 5, stepsPerNodeMax: 2 });
  const underWay: Step[] = [];
  let most = 0;
  for (let turn = 0; !migration.done; turn++) {
    underWay.push(...migration.next(turn));
    t.true(underWay.length <= 5);
    most = Math.max(most, underWay.length);
    for (const id of nodeIds(7))
      t.true(underWay.filter(({ from, to }) => from === id || to === id).length <= 2);
    t.is(migration.progress().underWay, underWay.length);
    t.is(migration.deadline, Infinity);
    migration.complete(underWay.splice(turn % underWay.length, 1)[0]!);
  }
  t.is(most, 4);
});

test("sharePerSecond limits the rate, and deadline is the time of the next step", (t) => {
  const { migration } = migrate({
    stepShareMax: 1 / 1000,
    stepsMax: 100,
    stepsPerNodeMax: 100,
    sharePerSecond: 1 / 100,
  });
  let now = 50_000;
  let share = 0;
  while (!migration.done) {
    const steps = migration.next(now);
    t.is(steps.length, 1);
    share += steps[0]!.share;
    t.deepEqual(migration.next(now), []);
    migration.complete(steps[0]!);
    if (!migration.done) {
      t.true(migration.deadline > now);
      t.deepEqual(migration.next(migration.deadline - 0.001), []);
      now = migration.deadline;
    }
  }
  t.true((now - 50_000) / 1000 > (share - 1 / 1000) * 100 - 1e-6);
  t.true((now - 50_000) / 1000 < share * 100 + 1e-6);
});

test("a failed step moves nothing and is started again after the others", (t) => {
  const { before, migration } = migrate({ stepsMax: 1 });
  const [first] = migration.next(0);
  migration.fail(first!);
  t.true(keys.every((key) => migration.owner(key) === before.owner(key)));
  const order: number[] = [];
  for (let now = 1; !migration.done; now++) {
    const [step] = migration.next(now);
    order.push(step!.number);
    migration.complete(step!);
  }
  t.is(order.at(-1), first!.number);
  t.is(order.length, migration.progress().steps);
});

test("invalid steps and options throw typed errors, and the migration can go on", (t) => {
  const { after, migration } = migrate({});
  const [step] = migration.next(0);
  const invalidSteps = [undefined, null, {}, { ...step }, { number: 1e9 }, { number: -1 }] as Step[];
  for (const invalid of invalidSteps) {
    t.throws(() => migration.complete(invalid), { instanceOf: UnknownStepError });
    t.throws(() => migration.fail(invalid), { instanceOf: UnknownStepError });
  }
  migration.complete(step!);
  t.throws(() => migration.complete(step!), { instanceOf: UnknownStepError });
  t.throws(() => migration.next(Number.NaN), { instanceOf: InvalidOptionError });
  const plan = planMigration(ring(["a"]), ring(["b"]));
  for (const options of [
    { stepShareMax: 0 },
    { stepShareMax: 2 },
    { stepsMax: 0 },
    { stepsPerNodeMax: 1.5 },
    { sharePerSecond: -1 },
  ]) {
    t.throws(() => new Migration(plan, ring(["b"]), options), { instanceOf: InvalidOptionError });
  }
  after.add("late");
  t.throws(() => migration.owner("k"), { instanceOf: StalePlanError });
});

test("each edge of each range belongs to the old owner until its own step is completed", (t) => {
  const [before, after] = [3, 5].map((count) => new Maglev(nodeIds(count), { table: 61 }));
  const migration = new Migration(planMigration(before!, after!), after!, {
    stepShareMax: 1 / 40,
    stepsMax: 3,
  });
  const edges = Array.from({ length: 61 }, (_, cell) => Math.ceil((cell * 2 ** 32) / 61));
  const completed: Step[] = [];
  for (let now = 0; !migration.done; now++)
    for (const [i, step] of migration.next(now).reverse().entries()) {
      if (i === 1 && now < 4) migration.fail(step);
      else migration.complete(completed[completed.push(step) - 1]!);
      const ranges = completed.flatMap(({ ranges }) => ranges);
      const hashes = [...edges, ...step.ranges.flatMap(({ start, end }) => [start, end])].flatMap((at) => [
        at - 1,
        at,
      ]);
      const wrong = hashes.filter((hash) => {
        const placement = ranges.some(({ start, end }) => start <= hash && hash < end) ? after : before;
        return hash >= 0 && hash < 2 ** 32 && migration.ownerAt(hash) !== placement!.ownerAt(hash);
      });
      t.deepEqual(wrong, []);
    }
  t.like(migration.progress(), { steps: completed.length, waiting: 0, underWay: 0 });
});

test("a migration that was idle does not catch up in a burst", (t) => {
  const { migration } = migrate({ stepShareMax: 1 / 1000, stepsPerNodeMax: 8, sharePerSecond: 1 / 100 });
  t.deepEqual(
    [0, 60_000].map((now) => migration.next(now).length),
    [1, 1],
  );
});

test("if a placement had fewer nodes than replicas, every new owner still gets every range", (t) => {
  const { moves, share } = planMigration(ring(["a"]), ring(["a", "b", "c"]), { replicas: 3 });
  t.deepEqual([moves.map(({ from, to, share }) => from + to + share), share], [["ab1", "ac1"], 2]);
});

function stepsOf(before: CellPlacement, after: CellPlacement, stepShareMax: number): Step[] {
  const options: MigrationOptions = { stepShareMax, stepsMax: 1e6, stepsPerNodeMax: 1e6 };
  return new Migration(planMigration(before, after), after, options).next(0);
}

test("steps keep partitions whole, and only a single partition exceeds stepShareMax", (t) => {
  const partitioned = (nodes: number, partitions: number): Partitions =>
    new Partitions(new Rendezvous(nodeIds(nodes)), { partitions });
  for (const [before, after, stepShareMax] of [
    [partitioned(3, 256), partitioned(4, 256), 2 ** -10],
    [partitioned(3, 271), partitioned(4, 271), 1 / 50],
    [partitioned(3, 100), partitioned(4, 37), 1 / 50],
    [new Maglev(nodeIds(3), { table: 1009 }), partitioned(4, 37), 1 / 100],
  ] as const) {
    const steps = stepsOf(before, after, stepShareMax);
    const moved: string[] = [];
    for (const { from, to, share, ranges } of steps) {
      const partitions = new Set<number>();
      for (const { start, end } of ranges)
        for (let at = scale(start, after.cells); at <= scale(end - 1, after.cells); at++) partitions.add(at);
      t.true(share <= stepShareMax || partitions.size === 1);
      for (const partition of partitions) moved.push(`${partition} ${from} ${to}`);
    }
    t.is(new Set(moved).size, moved.length);
    t.is(
      steps.reduce((sum, { share }) => sum + share, 0),
      planMigration(before, after).share,
    );
  }
});

test("the steps of a ring or a Maglev table stay within stepShareMax, even if a cell is larger", (t) => {
  for (const [before, after] of [
    [3, 4].map((count) => new Maglev(nodeIds(count), { table: 61 })),
    [3, 4].map((count) => new HashRing(nodeIds(count), { arcs: 256, virtualNodes: 8 })),
  ])
    t.is(Math.max(...stepsOf(before, after, 2 ** -10).map(({ share }) => share)), 2 ** -10);
});
