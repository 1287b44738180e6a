// The functions that a protocol calls for each packet. The baseline has the members in an array.
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Bench, opsPerSecond } from "@coterie/bench";
import { createHost } from "@coterie/host";
import { createMembership, type GossipMembership, ringNeighbours } from "../src/index.ts";

const size = 50;

export async function peerLists(bench: Bench): Promise<void> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "gossip-bench-"));
  await using cluster = new AsyncDisposableStack();
  const members: GossipMembership[] = [];
  const metadata = { zone: "north", role: "web" };
  for (let i = 0; i < size; i++) {
    const host = cluster.use(
      await createHost({ id: `n${i}`, listen: "tcp://127.0.0.1:*", directory: join(folder.path, `n${i}`) }),
    );
    const seeds = members.slice(0, 1).map(({ self }) => self.address);
    members.push(cluster.use(createMembership(host, { seeds, metadata })));
  }
  const first = members[0]!;
  await first.ready({ members: size, timeoutMs: 60_000 });
  const list = first.members();
  const baseline = (): string[] => list.filter(({ state }) => state === "alive").map(({ id }) => id);
  const ids = baseline();
  const cases: Record<string, () => unknown> = {
    "the ids of alive()": () => first.alive().map(({ id }) => id),
    ringNeighbours: () => ringNeighbours(ids, "n0"),
  };
  for (const [name, ours] of Object.entries(cases))
    await bench.compare({
      case: `${name}, ${size} members`,
      unit: "µs",
      better: "lower",
      ours: () => microsEach(ours),
      peers: { "an array": () => microsEach(baseline) },
    });
}

function microsEach(work: () => unknown): number {
  const repeat = (n: number): void => {
    for (let i = 0; i < n; i++) work();
  };
  return 1e6 / opsPerSecond(repeat, 50);
}
