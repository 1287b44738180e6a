import test from "ava";
import {
  type Coordination,
  type Holding,
  LockBusyError,
  LockLostError,
  LockTimeoutError,
  StaleTokenError,
} from "../../src/index.ts";
import { Clients, contract, Group } from "../support/group.ts";

/** Holds a lock until it is told to stop, or for good. */
function hold(name: string, holdings: Holding[], heeds = true) {
  return (node: Coordination) =>
    node.withLock(name, (holding) => {
      holdings.push(holding);
      return new Promise<void>((_, reject) => {
        if (heeds) holding.signal.addEventListener("abort", () => reject(holding.signal.reason));
      });
    });
}

contract("work under a lock is done by one process at a time, with increasing tokens", async (t, Group) => {
  const group = await Group.open("one at a time");
  const tokens: number[] = [];
  let inside = 0;
  const works = ["n1", "n2", "n3", "n1", "n2", "n3"].map((id) =>
    group.start(id, (node) =>
      node.withLock("x", async ({ token }) => {
        t.is(++inside, 1);
        tokens.push(token);
        await node.files.write("/x", String(token));
        inside--;
      }),
    ),
  );
  await group.world.until(() => works.every((work) => "settled" in work), 60_000);
  t.deepEqual(
    works.map(({ settled }) => settled),
    works.map(() => undefined),
  );
  t.is(tokens.length, 6);
  t.deepEqual(
    tokens,
    [...new Set(tokens)].sort((a, b) => a - b),
  );
});

contract(
  "a busy lock, a timeout and an abort have different errors, and leave no request behind",
  async (t, Group) => {
    const group = await Group.open("errors");
    const holdings: Holding[] = [];
    group.start("n1", hold("x", holdings));
    await group.world.until(() => holdings.length === 1, 20_000);
    const never = () => void t.fail();
    const busy = await t.throwsAsync(
      group.ask("n2", (node) => node.withLock("x", never, { timeoutMs: 0 })),
      { instanceOf: LockBusyError },
    );
    t.is(busy.holder, group.nameOf("n1"));
    const late = await t.throwsAsync(
      group.ask("n2", (node) => node.withLock("x", never, { timeoutMs: 500 })),
      { instanceOf: LockTimeoutError },
    );
    t.is(late.holder, group.nameOf("n1"));
    const stop = new AbortController();
    const waiting = group.start("n2", (node) => node.withLock("x", never, { signal: stop.signal }));
    await group.world.runFor(100);
    group.world.on("n2", () => stop.abort(new Error("changed my mind")));
    await group.world.until(() => "settled" in waiting, 10_000);
    t.like(waiting.settled, { message: "changed my mind" });
    await group.ask("n1", async (node) => node[Symbol.asyncDispose]());
    t.is(await group.ask("n3", (node) => node.withLock("x", () => "mine", { timeoutMs: 1_000 })), "mine");
  },
);

contract("a change of leaders loses no session, no lock and no ephemeral file", async (t, Group) => {
  // A client may also need time to find another gateway.
  const group = await Group.open("new leader", false, undefined, {
    leaseMs: Group === Clients ? 6_000 : 3_000,
  });
  await group.world.until(() => group.leader !== null, 20_000);
  const leader = group.leader!;
  const holder = leader === "n1" ? "n2" : "n1";
  const holdings: Holding[] = [];
  await group.ask(holder, (node) => node.files.write("/up", "", { ephemeral: true }));
  group.start(holder, hold("x", holdings));
  await group.world.until(() => holdings.length === 1, 20_000);
  group.world.crash(leader, "process");
  await group.world.runFor(30_000);
  t.false(holdings[0]!.signal.aborted);
  t.truthy(await group.ask(holder, (node) => node.files.read("/up")));
});

for (const fault of ["cut off", "stopped"])
  contract(
    `a holder that is ${fault} learns that the lock is lost, and its writes are refused`,
    async (t, Group) => {
      const group = await Group.open(fault);
      await group.world.until(() => group.leader !== null, 20_000);
      // Not the leader: without one no lease ends, and there would be time to spare.
      const leader = group.leader!;
      const [holder, rival] = ["n1", "n2", "n3"].filter((id) => id !== leader) as [string, string];
      const holdings: Holding[] = [];
      const old = group.start(holder, hold("x", holdings));
      await group.world.until(() => holdings.length === 1, 20_000);
      // The first lease began late, when there was a leader; from now on they follow each other.
      await group.world.runFor(3_000);
      const heal = fault === "cut off" ? group.isolate(holder) : undefined;
      if (fault === "stopped") group.world.pause(holder);
      const order: string[] = [];
      holdings[0]!.signal.addEventListener("abort", () => order.push("told"));
      group.start(rival, (node) =>
        node.withLock(
          "x",
          (holding) => {
            holdings.push(holding);
            order.push("taken");
            return new Promise(() => {});
          },
          { timeoutMs: 20_000 },
        ),
      );
      await group.world.until(() => holdings.length === 2, 20_000);
      t.deepEqual(order, fault === "cut off" ? ["told", "taken"] : ["taken"]);
      if (fault === "stopped") group.world.resume(holder);
      heal?.();
      await group.world.until(() => "settled" in old, 20_000);
      t.true(old.settled instanceof LockLostError);
      t.true(holdings[1]!.token > holdings[0]!.token);
      const write = (i: number) =>
        group.ask(holder, (node) => node.files.write("/x", "", { holding: holdings[i]! }));
      await t.throwsAsync(write(0), { instanceOf: StaleTokenError });
      await write(1);
    },
  );

contract("the leader does the work, which restarts when the leadership is lost", async (t, Group) => {
  const group = await Group.open("lead");
  const starts: string[] = [];
  let isEnough = false;
  const lead = (id: string) => (node: Coordination) =>
    node.lead("job", ({ signal }) => {
      starts.push(id);
      if (isEnough) return `done by ${id}`;
      return new Promise<string>((_, reject) =>
        signal.addEventListener("abort", () => reject(signal.reason)),
      );
    });
  const first = group.start("n1", lead("n1"));
  await group.world.until(() => starts.length === 1, 20_000);
  const second = group.start("n2", lead("n2"));
  const heal = group.isolate("n1");
  await group.world.until(() => starts.length === 2, 20_000);
  t.deepEqual(starts, ["n1", "n2"]);
  heal();
  isEnough = true;
  group.world.crash("n2", "process");
  await group.world.until(() => "settled" in first, 20_000);
  t.is(first.settled, "done by n1");
  t.false("settled" in second);
});

contract("finished work leaves no listener on the caller's signal", async (t, Group) => {
  const group = await Group.open("signal");
  const { signal } = new AbortController();
  let listeners = 0;
  const { addEventListener, removeEventListener } = signal;
  signal.addEventListener = (...args: Parameters<AbortSignal["addEventListener"]>) => {
    listeners++;
    addEventListener.apply(signal, args);
  };
  signal.removeEventListener = (...args: Parameters<AbortSignal["removeEventListener"]>) => {
    listeners--;
    removeEventListener.apply(signal, args);
  };
  const work = (holding: Holding) => holding.signal.addEventListener("abort", () => t.fail());
  await group.ask("n1", (node) => node.withLock("x", work, { signal }));
  await group.ask("n1", (node) => node.barrier("x", 1, { signal }));
  t.is(listeners, 0);
});

contract("a node can hold more than 1,024 locks at a time", async (t, Group) => {
  const group = await Group.open("many", false, ["n1"]);
  const all = Promise.withResolvers<void>();
  let held = 0;
  const work = (): Promise<void> => {
    if (++held === 1_100) all.resolve();
    return all.promise;
  };
  const ends = await group.ask("n1", (node) =>
    Promise.all(Array.from({ length: 1_100 }, (_, i) => node.withLock(`${i}`, work))),
  );
  t.is(ends.length, 1_100);
});

contract(
  "lead with a signal warns of an error of its work, but not of the end that the signal asked for",
  async (t, Group) => {
    const group = await Group.open("warnings", false, ["n1"]);
    const warnings: string[] = [];
    Object.assign(group.world.host("n1")!, { warn: (text: string) => warnings.push(text) });
    const stop = new AbortController();
    const fail = (): never => {
      throw new Error("the database is away");
    };
    const heed = ({ signal }: Holding): void => {
      stop.abort();
      signal.throwIfAborted();
    };
    for (const work of [fail, heed])
      await group.ask("n1", (node) => node.lead("report", work, { signal: stop.signal }).catch(() => {}));
    t.is(warnings.length, 1);
    t.regex(warnings[0]!, /lead\("report"\) has failed: Error: the database is away/);
  },
);

contract(
  "the default timeout does not end while the node's earlier calls get the lock, but a given timeout does",
  async (t, Group) => {
    const group = await Group.open("burst", false, ["n1"]);
    const { clock } = group.world.host("n1")!;
    const work = (ms: number) => () => new Promise<void>((resolve) => clock.wake(clock.now() + ms, resolve));
    const from = clock.now();
    const ends = await group.ask("n1", (node) =>
      Promise.allSettled([
        ...[6_000, 6_000, 15_000, 0].map((ms) => node.withLock("x", work(ms))),
        node.withLock("x", work(0), { timeoutMs: 10_000 }).catch(() => clock.now() - from),
      ]),
    );
    t.deepEqual(
      ends.map(({ status }) => status),
      ["fulfilled", "fulfilled", "fulfilled", "rejected", "fulfilled"],
    );
    t.like(ends[3], { reason: { name: "LockTimeoutError" } });
    t.true((ends[4] as PromiseFulfilledResult<number>).value < 15_000);
  },
);

test("with all defaults, a caller gets the lock of a leader that has just crashed", async (t) => {
  const group = await Group.open("defaults", false, undefined, {});
  await group.world.until(() => group.leader !== null, 20_000);
  const holder = group.leader!;
  const holdings: Holding[] = [];
  group.start(holder, hold("x", holdings));
  await group.world.until(() => holdings.length === 1, 20_000);
  await group.world.runFor(3_400);
  group.world.crash(holder);
  t.is(await group.ask("n4", (node) => node.withLock("x", () => "held")), "held");
});

contract("holding protects files only with an exclusive lock", async (t, Group) => {
  const group = await Group.open("several places");
  await group.ask("n1", async (node) => {
    const { files } = node;
    const refusal = { name: "OptionError", message: /several holders.*exclusive lock, or pass ifRevision/ };
    const work = async ({ name, token }: Holding) => {
      const holding = { name, token };
      await t.throwsAsync(files.write("/a", "", { holding }), refusal);
      await t.throwsAsync(files.remove("/a", { holding }), refusal);
      await t.throwsAsync(files.transaction([{ path: "/a", content: "" }], { holding }), refusal);
      await files.write("/a", "first", { ifRevision: 0 });
    };
    await node.withLock("x", work, { holders: 2 });
    await node.withLock("x", (holding) => files.write("/a", "second", { holding }));
    t.is((await files.read("/a"))?.content, "second");
  });
});
