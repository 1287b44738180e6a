import { type Host, sleep } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test from "ava";
import {
  type Coordinator,
  createCoordinator,
  keyValueSession,
  type Outcome,
  openKeyValues,
  openReplicatedKeyValues,
  type ReplicatedKeyValues,
  type Transaction,
  via,
} from "../../src/index.ts";

interface Member {
  readonly coordinator: Coordinator;
  readonly savings: ReplicatedKeyValues;
  readonly orders: ReplicatedKeyValues;
}

/** Three nodes, each with both replicated stores and the replicated decisions. */
async function start(host: Host, voters: readonly string[]): Promise<Member> {
  const common = { log: createRaft, voters };
  const savings = await openReplicatedKeyValues(host, { ...common, name: "savings" });
  const orders = await openReplicatedKeyValues(host, { ...common, name: "orders" });
  const coordinator = await createCoordinator(host, {
    ...common,
    termination: "replicated",
    participants: [savings, orders],
  });
  return { coordinator, savings, orders };
}

async function cluster(seed: number): Promise<World<Member>> {
  const world = new World<Member>({ seed, nodes: 3, start: (host, nodes) => start(host, nodes) });
  await world.runFor(2_000);
  return world;
}

/** Runs a transaction on a node until it has ended. */
async function run<Result>(
  world: World<Member>,
  id: string,
  work: (tx: Transaction, member: Member) => Promise<Result>,
  attemptsMax = 50,
): Promise<Outcome<Result>> {
  const running = begin(world, id, work, attemptsMax);
  await world.until(() => running.outcome !== undefined, 60_000);
  return running.outcome!;
}

function begin<Result>(
  world: World<Member>,
  id: string,
  work: (tx: Transaction, member: Member) => Promise<Result>,
  attemptsMax = 50,
): { outcome?: Outcome<Result> } {
  const running: { outcome?: Outcome<Result> } = {};
  world.on(id, (member) => {
    void member.coordinator
      .transaction((tx) => work(tx, member), { attemptsMax })
      .then((ending) => {
        running.outcome = ending;
      });
  });
  return running;
}

const transfer = async (tx: Transaction, { savings, orders }: Member) => {
  const balance = (await tx.on(savings).get<number>("x")) ?? 100;
  const order = (await tx.on(orders).get<number>("x")) ?? 0;
  await tx.on(savings).put("x", balance - 1);
  await tx.on(orders).put("x", order + 1);
};

const read = (tx: Transaction, { savings, orders }: Member) =>
  Promise.all([tx.on(savings).get("x"), tx.on(orders).get("x")]);

test("transactions on all nodes use the same stores, and none is lost [slow]", async (t) => {
  const world = await cluster(1);
  const all = Array.from({ length: 6 }, (_, i) => begin(world, `n${(i % 3) + 1}`, transfer));
  await world.until(() => all.every(({ outcome }) => outcome !== undefined), 60_000);
  for (const { outcome } of all) t.like(outcome, { status: "committed" });
  t.like(await run(world, "n2", read), { status: "committed", result: [94, 6] });
  // The store of another node, addressed by its name.
  const remote = { node: "n3", name: "orders", session: keyValueSession };
  t.like(await run(world, "n1", (tx) => tx.on(remote).get("x")), { result: 6 });
  t.deepEqual(world.failures, []);
});

test("a node that fails permanently during its transaction does not block others [slow]", async (t) => {
  const points = [
    ["commit:prepare-done", 2],
    ["commit:hear-outcome", 1],
    ["commit:commit-done", 1],
  ] as const;
  for (const [point, nth] of points) {
    const world = await cluster(2);
    world.crashAt("n1", point, nth);
    begin(world, "n1", transfer);
    t.true(await world.until(() => !world.isUp("n1"), 10_000), point);
    const began = world.now;
    const outcome = await run(world, "n2", async (tx, member) => {
      const seen = await read(tx, member);
      await transfer(tx, member);
      return seen;
    });
    t.is(outcome.status, "committed", point);
    const seen = outcome.status === "committed" ? outcome.result : undefined;
    t.log(`${point} ${nth}: ${seen}, after ${Math.round(world.now - began)} ms`);
    t.true(seen?.[0] === undefined ? seen?.[1] === undefined : seen[0] === 99 && seen[1] === 1);
    t.deepEqual(world.failures, []);
  }
});

test("write skew: two transactions that each read what the other writes take effect one after the other", async (t) => {
  for (let seed = 1; seed <= depth(2); seed++) {
    const world = await cluster(seed);
    const bothHaveRead = Promise.withResolvers<void>();
    const reads: number[] = [];
    const skewed =
      (from: "savings" | "orders", to: "savings" | "orders") => async (tx: Transaction, member: Member) => {
        const value = (await tx.on(member[from]).get<number>("x")) ?? 0;
        if (reads.push(value) === 2) bothHaveRead.resolve();
        await bothHaveRead.promise;
        await tx.on(member[to]).put("x", value + 1);
      };
    const both = [
      begin(world, "n1", skewed("savings", "orders")),
      begin(world, "n2", skewed("orders", "savings")),
    ];
    await world.until(() => both.every(({ outcome }) => outcome !== undefined), 60_000);
    t.deepEqual(reads.slice(0, 2), [0, 0], "both read before either wrote");
    t.deepEqual(
      both.map(({ outcome }) => outcome!.status),
      ["committed", "committed"],
    );
    // One of them has run again. With write skew, both values would be 1.
    const { result } = await run(world, "n3", read);
    t.deepEqual(result.toSorted(), [1, 2], `seed ${seed}`);
  }
});

test("a node proposes a repeated question only once while the log of decisions is slow", async (t) => {
  const proposers = [];
  const slowLog = async (host, options) => {
    const log = await createRaft(host, options);
    const propose = log.propose.bind(log);
    log.propose = async (command) => {
      if (command.commit) proposers.push(host.id);
      if (command.transaction !== "") await sleep(host.clock, 8_000);
      return propose(command);
    };
    return log;
  };
  const world = new World<Member>({
    seed: 1,
    nodes: 3,
    async start(host, voters) {
      const open = (name) => openReplicatedKeyValues(host, { log: createRaft, voters, name });
      const [savings, orders] = [await open("savings"), await open("orders")];
      const options = { log: slowLog, voters, termination: "replicated", participants: [savings, orders] };
      return { coordinator: await createCoordinator(host, options), savings, orders };
    },
  });
  await world.runFor(2_000);
  t.is((await run(world, "n1", transfer)).status, "committed");
  // The coordinator has asked every node in turn, and then again.
  t.deepEqual(proposers.sort(), ["n1", "n2", "n3"]);
});

test("a transaction that uses one store through two nodes is refused before it gets the second result", async (t) => {
  const world = await cluster(1);
  const at = (node: string) => ({ node, name: "orders", session: keyValueSession });
  for (const [first, second] of [
    ["n2", "n3"],
    ["n1", "n2"],
    ["n2", "n1"],
  ] as const) {
    const outcome = await run(world, "n1", async (tx: Transaction) => {
      await tx.on(at(first)).put("x", 1);
      t.fail(`read ${await tx.on(at(second)).get("x")} after its own write`);
    });
    t.like(outcome, { status: "aborted", reason: "refused" });
    t.regex(outcome.error.message, /through several nodes/);
  }
  const reads = (tx: Transaction) => Promise.all([tx.on(at("n2")).get("x"), tx.on(at("n3")).get("y")]);
  t.like(await run(world, "n1", reads), { status: "aborted", reason: "refused" });
});

/** n1 and n2 each have a replicated store `shard` of their own, and a plain store. */
async function shards(): Promise<World<Coordinator>> {
  const world = new World<Coordinator>({
    seed: 1,
    nodes: 2,
    async start(host) {
      const shard = await openReplicatedKeyValues(host, {
        name: "shard",
        log: createRaft,
        voters: [host.id],
      });
      return createCoordinator(host, { participants: [shard, await openKeyValues(host, { name: "plain" })] });
    },
  });
  await world.runFor(2_000);
  return world;
}

const storeAt = (node: string, name: string) => ({ node, name, session: keyValueSession });

test("a transaction may use two separate stores with one name", async (t) => {
  const world = await shards();
  const work = (tx: Transaction) =>
    Promise.all(world.ids.map((id) => tx.on(storeAt(id, "shard")).put("x", id)));
  t.like(await world.call("n1", (node) => node.transaction(work)), { status: "committed" });
});

for (const [name, first] of Object.entries({
  "a plain store": storeAt("n1", "plain"),
  "a plain store behind via": via("n1", storeAt("n1", "plain")),
  "a replicated store behind via": via("n1", storeAt("n1", "shard")),
}))
  test(`there is no write skew between ${name} and a replicated store behind via`, async (t) => {
    const world = await shards();
    const second = via("n2", storeAt("n2", "shard"));
    for (let round = 0; round < 5; round++) {
      const claim = (read: typeof first, written: typeof first) => async (tx: Transaction) => {
        if (await tx.on(read).get(`${round}`)) return false;
        await tx.on(written).put(`${round}`, 1);
        return true;
      };
      const outcomes = await world.call("n1", (node) =>
        Promise.all([node.transaction(claim(first, second)), node.transaction(claim(second, first))]),
      );
      t.true(outcomes.filter((one) => one.status === "committed" && one.result).length <= 1);
    }
  });
