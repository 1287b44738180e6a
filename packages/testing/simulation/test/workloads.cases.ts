import type { Host } from "@coterie/host";
import test from "ava";
import {
  counters,
  jsonCodec,
  sets,
  simulate,
  simulatedAddress,
  World,
  WorldOptionsError,
} from "../src/index.ts";

type Flaw = "none" | "stale" | "loses" | "repeats" | "n2 fails at the end";

/** Two nodes with a list for each key. A correct pair shares its lists, and a stale pair sends additions after a second. */
function run(
  type: "sets" | "counters",
  flaw: Flaw,
  options: { staleReads?: boolean; settleMs?: number } = {},
) {
  const shared: [string, unknown][] = [];
  const node = (host: Host) => {
    const entries = flaw === "stale" ? [] : shared;
    const channel = host.transport.open("entries", jsonCodec<[string, unknown]>());
    channel.receive((_, entry) => entries.push(entry));
    const startedAt = host.clock.now();
    entries.length = 0;
    return {
      add(key: string, value: unknown) {
        if (flaw !== "loses") entries.push([key, value]);
        if (flaw === "repeats") entries.push([key, value]);
        if (flaw === "stale")
          host.clock.wake(host.clock.now() + 1_000, () =>
            channel.send(host.id === "n1" ? "n2" : "n1", [key, value]),
          );
      },
      read(key: string) {
        if (flaw === "n2 fails at the end" && host.id === "n2" && host.clock.now() - startedAt >= 2_000)
          throw new Error("too late");
        const values = entries.filter(([name]) => name === key).map(([, value]) => value);
        return type === "sets" ? values : (values as number[]).reduce((a, b) => a + b, 0);
      },
    };
  };
  type Node = ReturnType<typeof node>;
  const workload = (type === "sets" ? sets : counters)<Node>({
    add: (node: Node, key: string, value: unknown) => node.add(key, value),
    read: (node, key) => node.read(key),
    ...options,
  });
  return simulate<Node, unknown>({
    name: flaw,
    nodes: 2,
    node,
    workload: workload as never,
    faults: "nothing",
    calls: 40,
    durationMs: 2_000,
    seed: 1,
  });
}

for (const type of ["sets", "counters"] as const) {
  test(`${type}: a correct system passes, and each node reads each key at the end`, async (t) => {
    const report = await run(type, "none");
    t.true(report.ok, report.story);
    const last = report.history
      .slice(-6)
      .map(({ input, outcome }) => `${Object.values(input as object)} ${outcome}`);
    t.deepEqual(
      last.sort(),
      ["k1", "k1", "k2", "k2", "k3", "k3"].map((key) => `read,${key} ok`),
    );
  });

  test(`${type}: stale reads pass only if they are allowed and end before the final reads`, async (t) => {
    t.is((await run(type, "stale")).violation?.kind, "history");
    t.is((await run(type, "stale", { staleReads: true })).violation, undefined);
    t.is((await run(type, "stale", { staleReads: true, settleMs: 0 })).violation?.kind, "history");
  });

  test(`${type}: lost and repeated additions are found even if reads may be stale`, async (t) => {
    for (const flaw of ["loses", "repeats"] as const) {
      const { violation } = await run(type, flaw, { staleReads: true });
      t.regex(violation?.message ?? "", /^(set|counter) k\d: operation .*\n {2}\d+: \[/, flaw);
      t.notRegex(violation?.message ?? "", /settledAt/);
    }
  });
}

test("a node that does not answer its final read is a violation", async (t) => {
  const { violation } = await run("sets", "n2 fails at the end");
  t.like(violation, { kind: "no progress", node: "n2" });
  t.regex(violation!.message, /final call .* too late/);
});

test("a cluster that answers no call is reported with the last error", async (t) => {
  const fail = () => Promise.reject(new Error("the disk is gone"));
  const workload = sets({ add: fail, read: fail });
  const { violation } = await simulate({ name: "broken", nodes: 1, node: () => ({}), workload, calls: 2 });
  t.regex(violation!.message, /although these nodes are healthy: Error: the disk is gone/);
});

test("sets and counters reject missing functions and invalid numbers", (t) => {
  const access = { add() {}, read() {} };
  t.throws(() => sets({ add() {} } as never), { instanceOf: WorldOptionsError, message: /read/ });
  t.throws(() => counters({ ...access, keys: 0 }), { instanceOf: WorldOptionsError, message: /keys/ });
  t.throws(() => sets({ ...access, settleMs: -1 }), { instanceOf: WorldOptionsError, message: /settleMs/ });
});

test.serial("a node is found at its simulated address, and a real address causes a warning", async (t) => {
  const warnings: string[] = [];
  const listener = ({ message }: Error) => warnings.push(message);
  process.on("warning", listener);
  t.teardown(() => process.off("warning", listener));
  const world = new World({ seed: 1, nodes: 2, start: (host) => host.transport });
  t.is(await world.call("n1", (transport) => transport.discover(simulatedAddress("n2"))), "n2");
  await t.throwsAsync(world.call("n1", (transport) => transport.discover("tcp://127.0.0.1:7301")));
  await new Promise((resolve) => setImmediate(resolve));
  t.is(warnings.filter((text) => text.includes("simulatedAddress")).length, 1);
});
