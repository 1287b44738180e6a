import { HeldLocks } from "@coterie/service-kit/internal/http-api";
import test from "ava";
import { Group } from "../support/group.ts";

/** `n1` holds a lock for an HTTP client, and `n2` waits for it. The node's lease is shorter than the client's. */
async function contested(seed: string) {
  const group = await Group.open(seed);
  const { world } = group;
  const held = new HeldLocks(world.host("n1")!);
  const { signal } = new AbortController();
  const { holding, silenceMs } = await group.ask("n1", (node) => held.acquire(node, "x", 20_000, signal));
  const promisedUntil = world.now + silenceMs;
  const next = group.start("n2", (node) => node.withLock("x", () => world.now, { timeoutMs: 60_000 }));
  const passedAt = async (): Promise<number> => {
    await world.until(() => "settled" in next, 60_000);
    return next.settled as number;
  };
  return { group, held, holding, promisedUntil, passedAt };
}

const faults: Record<string, (group: Group, held: HeldLocks) => unknown> = {
  stops: (group) => group.start("n1", async (node) => node[Symbol.asyncDispose]()),
  crashes: (group) => group.world.crash("n1", "process"),
  "is cut off": (group) => group.isolate("n1"),
  "loses its session": (group) =>
    group.start("n3", async (node) => node.endSession((await node.locks()).locks[0]!.sessions[0]!)),
  "releases all locks": (group, held) => group.start("n1", () => held.releaseAll()),
};

for (const [name, fault] of Object.entries(faults))
  test(`an HTTP client keeps its lock for the promised time when its node ${name}`, async (t) => {
    const { group, held, promisedUntil, passedAt } = await contested(name);
    fault(group, held);
    t.true((await passedAt()) >= promisedUntil);
  });

test("a stopping node refuses renewals, and passes the lock on when its HTTP client releases it", async (t) => {
  const { group, held, holding, promisedUntil, passedAt } = await contested("released");
  faults.stops!(group, held);
  await group.world.runFor(100);
  const lost = { code: "LOCK_LOST" };
  await t.throwsAsync(
    group.ask("n1", async () => held.renew("x", holding)),
    lost,
  );
  await t.throwsAsync(
    group.ask("n1", () => held.release("x", holding)),
    lost,
  );
  t.true((await passedAt()) < promisedUntil);
});
