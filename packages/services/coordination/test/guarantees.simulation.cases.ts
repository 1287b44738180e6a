import test from "ava";
import type { Coordination, Holding } from "../src/index.ts";
import { contract, Group } from "./support/group.ts";

// Guarantees in docs/reference.md that no other test covers. Leases are 3 seconds long.

/** Holds a lock until it is lost. */
const hold = (holdings: Holding[]) => (node: Coordination) =>
  node.withLock(
    "x",
    (holding) => {
      holdings.push(holding);
      return new Promise<void>((resolve) => holding.signal.addEventListener("abort", () => resolve()));
    },
    { timeoutMs: 60_000 },
  );

/** Two nodes that do not lead. */
async function followers(group: Group): Promise<[string, string]> {
  await group.world.until(() => group.leader !== null, 20_000);
  return ["n1", "n2", "n3"].filter((id) => id !== group.leader) as [string, string];
}

contract("a lock is not used if its lease was over before it arrived", async (t, Group) => {
  const group = await Group.open("late lock");
  const [holder, waiter] = await followers(group);
  const first: Holding[] = [];
  const late: { token: number; isLost: boolean }[] = [];
  group.start(holder, hold(first));
  await group.world.until(() => first.length === 1, 20_000);
  const waiting = group.start(waiter, (node) =>
    node.withLock("x", ({ token, signal }) => late.push({ token, isLost: signal.aborted }), {
      timeoutMs: 60_000,
    }),
  );
  await group.world.runFor(500);
  // The lock is given to one that sleeps, and taken from it again when its lease is over.
  group.world.pause(waiter);
  group.world.crash(holder, "process");
  group.world.start(holder);
  await group.world.runFor(15_000);
  const { token } = await group.ask("n4", (node) => node.withLock("x", (holding) => holding));
  t.deepEqual(late, []);
  group.world.resume(waiter);
  await group.world.until(() => "settled" in waiting, 20_000);
  t.is(late.length, 1);
  t.true(late[0]!.token > token);
  t.false(late[0]!.isLost);
});

test("disks that take seconds for a write end no session [slow]", async (t) => {
  const group = await Group.open("slow disks");
  await group.ask("n1", (node) => node.files.write("/up", "", { ephemeral: true }));
  const expired: string[] = [];
  for (const id of ["n1", "n2", "n3", "n4"]) {
    group.world.on(id, (node) => void node.on("expired", () => expired.push(id)));
    const platter = group.world.platter(id);
    platter.model = { ...platter.model, sync: { minMs: 1_500, meanMs: 2_000 } };
  }
  await group.world.runFor(60_000);
  t.deepEqual(expired, []);
  t.truthy(await group.ask("n2", (node) => node.files.read("/up", { timeoutMs: 60_000 })));
});

contract("a request for a lock survives a network outage", async (t, Group) => {
  const group = await Group.open("away");
  const [holder, waiter] = await followers(group);
  const holdings: Holding[] = [];
  const first = group.start(holder, hold(holdings));
  await group.world.until(() => holdings.length === 1, 20_000);
  const waiting = group.start(waiter, (node) => node.withLock("x", () => "mine", { timeoutMs: 120_000 }));
  await group.world.runFor(500);
  const heal = group.world.partition(...group.world.ids.map((id) => [id]));
  await group.world.until(() => "settled" in first, 20_000);
  await group.world.runFor(20_000);
  heal();
  await group.world.until(() => "settled" in waiting, 20_000);
  t.is(waiting.settled, "mine");
});

contract(
  "the lock of a dead process is free after its lease, at most a third of a lease later",
  async (t, Group) => {
    const group = await Group.open("free again");
    const [holder, rival] = await followers(group);
    const holdings: Holding[] = [];
    group.start(holder, hold(holdings));
    await group.world.until(() => holdings.length === 1, 20_000);
    await group.world.runFor(4_000);
    group.start(rival, hold(holdings));
    await group.world.runFor(100);
    group.world.crash(holder, "process");
    const died = group.world.now;
    await group.world.until(() => holdings.length === 2, 20_000);
    t.true(group.world.now - died <= 4_100, `${group.world.now - died} ms`);
  },
);
