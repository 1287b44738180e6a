import {
  createCoordinator,
  openReplicatedKeyValues,
  type ReplicatedKeyValues,
  type Step,
} from "@coterie/commit";
import { Rendezvous } from "@coterie/hashing";
import type { Host } from "@coterie/host";
import { serveGroup } from "@coterie/log-engine";
import { World } from "@coterie/simulation";
import test from "ava";
import { type Bank, branchNames, openBank } from "../../src/lab/bank/bank.ts";
import { branchMachine } from "../../src/lab/bank/branch.ts";
import type { Transfer } from "../../src/lab/bank/transfers.ts";
import { type OpenLog, protocols } from "../../src/node/consensus.ts";
import { consensus } from "../support/consensus.ts";

const voters = ["n1", "n2", "n3"];
const log: OpenLog = protocols[consensus].open;
const wait = { timeoutMs: 60_000 };
const placement = new Rendezvous([...branchNames]);
/** Two accounts at each branch. */
const [a, b, c, d, e, f] = [0, 1].flatMap((at) =>
  branchNames.map(
    (branch) => [..."abcdefghijklmnopqrstuvwxyz"].filter((name) => placement.owner(name) === branch)[at]!,
  ),
) as [string, string, string, string, string, string];

const open = (host: Host): Promise<Bank> => openBank(host, { voters, log, legacyLog: log });

/** The bank of 1.x. Its stores never carry out the decision of a transfer named `stuck`, and `to` never votes on one named `undecided`. */
async function openOld(host: Host): Promise<Pick<Bank, "transfer">> {
  const stores = new Map<string, ReplicatedKeyValues>();
  for (const name of branchNames)
    stores.set(name, await openReplicatedKeyValues(host, { name, log, voters }));
  const never = (): Promise<never> => new Promise(() => {});
  for (const store of stores.values()) store.recover = async () => [];
  const participants = [...stores.values()];
  const coordinator = await createCoordinator(host, { log, voters, termination: "replicated", participants });
  const storeOf = (account: string): ReplicatedKeyValues => stores.get(placement.owner(account)!)!;
  return {
    async transfer({ id, from, to, cents }, limit) {
      if (id === "stuck") storeOf(to).commit = never;
      if (id === "undecided") storeOf(to).prepare = never;
      await coordinator.transaction(async (tx) => {
        for (const [account, change] of [
          [from, -cents],
          [to, cents],
        ] as const) {
          const store = tx.on(storeOf(account));
          await store.put(`booked/${id}/${account}`, change);
          await store.put(
            `balance/${account}`,
            ((await store.get<number>(`balance/${account}`)) ?? 0) + change,
          );
        }
      }, limit);
    },
  };
}

const transfer = (world: World<Bank>, node: string, one: Transfer): Promise<void> =>
  world.call(node, (bank) => bank.transfer(one, wait));
const balances = (world: World<Bank>, node: string): Promise<number[]> =>
  world.call(node, (bank) =>
    Promise.all([a, b, c, d, e, f].map(async (name) => (await bank.account(name, [])).cents)),
  );

test("the bank books a transfer once, and its steps name the branches", async (t) => {
  const world = new World<Bank>({ seed: 1, nodes: voters, start: open });
  await world.runFor(1_000);
  const first = { id: "1", from: a, to: b, cents: 5 };
  await world.call("n1", (bank) => Promise.all([bank.transfer(first, wait), bank.transfer(first, wait)]));
  await transfer(world, "n2", first);
  await transfer(world, "n3", { ...first, to: c });
  await transfer(world, "n3", { id: "2", from: a, to: d, cents: 1 });
  t.deepEqual(await balances(world, "n2"), [-6, 5, 0, 1, 0, 0]);
  const named = world.node("n1")!.steps.map(({ participant }: Step) => participant);
  t.deepEqual(new Set(named), new Set([undefined, "east", "south"]));
});

test("the bank's sum gets its turn while transfers run without a pause", async (t) => {
  const world = new World<Bank>({ seed: 1, nodes: voters, start: open });
  await world.runFor(5_000);
  const sums: number[] = [];
  let moved = 0;
  await world.call("n1", async (bank) => {
    const move = async (from: string, to: string): Promise<void> => {
      while (sums.length < 4) await bank.transfer({ id: `${++moved}`, from, to, cents: moved }, wait);
    };
    const audit = async (): Promise<void> => {
      while (sums.length < 4) {
        await bank.transfer({ id: `audit ${sums.length}`, from: e, to: f, cents: 1 }, wait);
        sums.push(await bank.sum(wait));
      }
    };
    await Promise.all([move(a, b), move(b, c), move(c, a), move(d, e), move(f, d), audit()]);
  });
  t.deepEqual(new Set(sums), new Set([0]));
  t.true(moved > 4);
});

for (const late of ["commit", "count"])
  test(`the bank's sum never sees half a transfer, although one branch's ${late} is late`, async (t) => {
    const released = Promise.withResolvers<void>();
    const slow: OpenLog = async (host, options) => {
      const group = await log(host, options);
      const propose = group.propose.bind(group);
      group.propose = async (command, limit) => {
        const { op, command: inner } = command as { op: string; command?: { op: string } };
        if (options.group === "bank.south" && (inner?.op ?? op) === late) await released.promise;
        return propose(command, limit);
      };
      return group;
    };
    const start = (host: Host): Promise<Bank> => openBank(host, { voters, log: slow, legacyLog: log });
    const world = new World<Bank>({ seed: 1, nodes: voters, start });
    await world.runFor(5_000);
    const bank = world.node("n1")!;
    let sum: Promise<number> | undefined;
    const steps = [
      () => bank.transfer({ id: "1", from: a, to: b, cents: 5 }, wait),
      () => (sum = bank.sum(wait)),
    ];
    for (const step of late === "commit" ? steps : steps.toReversed()) {
      void step();
      await world.runFor(2_000);
    }
    released.resolve();
    t.is(await world.call("n1", () => sum!), 0);
  });

/** Leaves the folders of 1.x with two finished transfers, one that is committed at one branch only, and one without a decision. */
async function oldWorld(seed: number, openNew: typeof open = open): Promise<World<Bank>> {
  let isOld = true;
  const start = async (host: Host): Promise<Bank> =>
    isOld ? (openOld(host) as Promise<Bank>) : openNew(host);
  const world = new World<Bank>({ seed, nodes: voters, start });
  await world.runFor(5_000);
  await transfer(world, "n1", { id: "first", from: a, to: b, cents: 100 });
  // This id fills a command, so that the import needs several.
  await transfer(world, "n2", { id: "x".repeat(110_000), from: b, to: c, cents: 30 });
  void world.node("n1")!.transfer({ id: "stuck", from: a, to: b, cents: 7 }, wait);
  void world.node("n2")!.transfer({ id: "undecided", from: d, to: f, cents: 9 }, wait);
  await world.runFor(1_000);
  for (const id of voters) world.crash(id);
  isOld = false;
  return world;
}
const imported = [-107, 77, 30, 0, 0, 0];

test("the accounts of 1.x are imported with their prepared transfers, and a late member imports nothing again", async (t) => {
  const world = await oldWorld(1);
  for (const id of ["n1", "n2"]) world.start(id);
  await world.runFor(10_000);
  t.deepEqual(await balances(world, "n2"), imported);
  const ids = ["first", "stuck", "undecided"];
  t.deepEqual((await world.call("n1", (bank) => bank.account(b, ids))).booked, ["first", "stuck"]);
  await transfer(world, "n1", { id: "stuck", from: a, to: b, cents: 7 });
  await transfer(world, "n1", { id: "undecided", from: d, to: f, cents: 9 });
  await transfer(world, "n1", { id: "new", from: a, to: b, cents: 1 });
  world.start("n3");
  await world.runFor(10_000);
  t.deepEqual(await balances(world, "n3"), [-108, 78, 30, -9, 0, 9]);
  t.is(await world.call("n3", (bank) => bank.sum(wait)), 0);
});

test("crashes during the import neither lose nor repeat anything", async (t) => {
  let [applied, crashes] = [0, 0];
  const counting: OpenLog = async (host, options) => {
    const group = await log(host, options);
    const propose = group.propose.bind(group);
    // Each round lets the import get further.
    group.propose = async (command, limit) => {
      const result = await propose(command, limit);
      const op = (command as { command?: { op: string } }).command?.op;
      return (op === "import" || op === "open") && ++applied > crashes ? new Promise(() => {}) : result;
    };
    return group;
  };
  const world = await oldWorld(2, (host) => openBank(host, { voters, log: counting, legacyLog: log }));
  for (; crashes < 8; crashes += 2) {
    applied = 0;
    for (const id of voters) world.start(id);
    await world.until(() => applied > crashes, 10_000);
    for (const id of voters) world.crash(id);
  }
  crashes = Number.POSITIVE_INFINITY;
  for (const id of voters) world.start(id);
  await world.runFor(10_000);
  t.deepEqual(await balances(world, "n3"), imported);
});

test("an open branch refuses a slow node's import", async (t) => {
  const world = new World({
    seed: 1,
    nodes: ["n1"],
    start: (host) => serveGroup(host, { group: "east", voters: ["n1"], log, stateMachine: branchMachine }),
  });
  await world.runFor(1_000);
  await world.call("n1", (branch) => branch.propose({ op: "open" }));
  const late = world.call("n1", (branch) => branch.propose({ op: "import", balances: [[a, 1]], keys: [] }));
  await t.throwsAsync(late, { name: "RefusedError" });
});
