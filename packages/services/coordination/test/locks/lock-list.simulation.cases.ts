import test from "ava";
import { Clients, contract, Group } from "../support/group.ts";

contract("locks are listed with their holders and the nodes that wait, in pages", async (t, Group) => {
  const group = await Group.open("listed");
  const end = Promise.withResolvers();
  const holding = group.start("n1", (node) => node.withLock("a", () => end.promise));
  const names = async (options) =>
    (await group.ask("n3", (node) => node.locks(options))).locks.map(({ name }) => name);
  await group.world.runFor(5_000);
  const waiting = group.start("n2", (node) => node.withLock("a", () => "done"));
  const other = group.start("n3", (node) => node.withLock("b", () => end.promise));
  await group.world.runFor(5_000);
  const { locks, next } = await group.ask("n3", (node) => node.locks({ limit: 1 }));
  t.like(locks, [{ name: "a", holders: [group.nameOf("n1")], waiting: [group.nameOf("n2")] }]);
  t.is(next, "a");
  t.deepEqual(await names({ after: next }), ["b"]);
  end.resolve();
  await group.world.until(() => [holding, waiting, other].every((one) => "settled" in one), 10_000);
  t.deepEqual(await names(), []);
});

/** Lets a node hold the lock `a` until its signal is aborted, while `n2` waits for it. */
async function contend(Group, seed, holder, rights = false) {
  const group = await Group.open(seed, rights);
  const events = [];
  const holding = group.start(holder, async (node) => {
    await node.files.write("/up", "", { ephemeral: true });
    return node.withLock(
      "a",
      ({ signal }) =>
        new Promise((end) => signal.addEventListener("abort", () => end(events.push("aborted")))),
    );
  });
  await group.world.runFor(5_000);
  group.start("n2", (node) => node.withLock("a", () => events.push("granted"), { timeoutMs: 60_000 }));
  await group.world.runFor(5_000);
  const [lock] = (await group.ask("n3", (node) => node.locks())).locks;
  return { group, events, holding, lock };
}

contract(
  "sessions are listed, and an ended session aborts its work before its lock is passed on",
  async (t, Group) => {
    const { group, events, holding, lock } = await contend(Group, "ended", "n4");
    t.true(lock.heldForMs > 5_000 && lock.heldForMs < 10_500);
    const first = await group.ask("n3", (node) => node.sessions({ limit: 3 }));
    const second = await group.ask("n3", (node) => node.sessions({ after: first.next }));
    const all = Object.fromEntries(
      [...first.sessions, ...second.sessions].map((one) => [one.node.split(".")[0], one]),
    );
    // Each member has a session, but only the clients that need one.
    t.like(second, { sessions: { length: Group === Clients ? 2 : 1 }, next: undefined });
    t.like(all.n4, { id: lock.sessions[0], locks: ["a"], waitsFor: [], files: ["/up"], leaseMs: 3_000 });
    t.like(all.n2, { locks: [], waitsFor: ["a"], counts: { waitsFor: 1 } });
    t.true(Object.values(all).every(({ expiresInMs }) => expiresInMs > 1_500 && expiresInMs <= 3_000));
    // Shorter than the rest of the lease.
    t.true(await group.ask("n3", (node) => node.endSession(all.n4.id, { timeoutMs: 1_000 })));
    await group.world.runFor(500);
    t.deepEqual(events, ["aborted", "granted"]);
    t.is(holding.settled.name, "LockLostError");
    t.is(await group.ask("n3", (node) => node.files.read("/up")), null);
    t.false(await group.ask("n3", (node) => node.endSession(all.n4.id)));
    t.is(await group.ask("n4", (node) => node.withLock("a", () => "again")), "again");
  },
);

contract(
  "an ended session keeps its lock until its lease is over if its node does not respond",
  async (t, Group) => {
    const { group, events, lock } = await contend(Group, "silent", "n4");
    group.isolate("n4");
    const end = (wait) => group.ask("n3", (node) => node.endSession(lock.sessions[0], wait));
    await t.throwsAsync(end({ timeoutMs: 500 }), { name: "TimeoutError" });
    t.true(await end());
    await group.world.runFor(500);
    t.deepEqual(events, ["aborted", "granted"]);
  },
);

test("a client can list and end only its own session", async (t) => {
  const { group, events, lock } = await contend(Group, "client", "n1", true);
  const { sessions } = await group.ask("n4", (node) => node.sessions());
  t.deepEqual(
    sessions.map(({ node }) => node),
    ["n4"],
  );
  t.false(await group.ask("n4", (node) => node.endSession(lock.sessions[0])));
  t.true(await group.ask("n4", (node) => node.endSession(sessions[0].id)));
  t.deepEqual(events, []);
});
