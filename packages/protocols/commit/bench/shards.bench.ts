import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Bench, LineProcess } from "@coterie/bench";
import type { StackStatus } from "@coterie/stack";
import { freePorts } from "@coterie/test-support";
import type { Work } from "./shards-node.ts";

export const peers: Readonly<Record<string, string>> = {};

const ids = ["n1", "n2", "n3", "n4"];

/** Four processes. Compares calls of a service from a node without a replica with those from members that do not lead. */
export async function run(bench: Bench): Promise<void> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "shards-bench-"));
  await using started = new AsyncDisposableStack();
  const ports = await freePorts(ids.length);
  const addresses = JSON.stringify(
    Object.fromEntries(ids.map((id, at) => [id, `tcp://127.0.0.1:${ports[at]}`])),
  );
  const program = [process.execPath, ...process.execArgv, join(import.meta.dirname, "shards-node.ts")];
  const nodes = new Map(
    ids.map((id) => [id, started.use(new LineProcess([...program, id, join(folder.path, id), addresses]))]),
  );
  const shard = async (): Promise<StackStatus["groups"][number]> =>
    (await nodes.get("n1")!.ask<StackStatus>({ do: "status" })).groups.find(({ name }) => name === "one.0")!;
  const rate = (id: string, work: Work, callers: number): Promise<number> =>
    nodes.get(id)!.ask({ do: "load", work, callers });
  for (const id of ids) await rate(id, "service", 64);
  const voters = (await shard()).members.map(({ id }) => id);
  await Promise.all(voters.map((id) => nodes.get(id)!.ask({ do: "open-plain", voters })));
  const outsider = ids.find((id) => !voters.includes(id))!;
  const followerOf = (leader: string | null): string => voters.find((id) => id !== leader)!;
  const plainLeader = (): Promise<string> => nodes.get(voters[0]!)!.ask({ do: "plain-leader" });
  for (const callers of [64, 1]) {
    const row = { unit: "calls/s", better: "higher", rounds: 5 } as const;
    await bench.compare({
      ...row,
      case: `a node without a replica, ${callers} callers`,
      target: 0.7,
      ours: () => rate(outsider, "service", callers),
      peers: {
        "follower of the service": async () => rate(followerOf((await shard()).leader), "service", callers),
      },
      others: {
        "follower of a plain group": async () => rate(followerOf(await plainLeader()), "plain", callers),
        "with keys": () => rate(outsider, "keys", callers),
        "six shards": () => rate(outsider, "shards", callers),
        "transfers with keys": () => rate(outsider, "transfers", callers),
      },
    });
  }
}
