import { join, resolve } from "node:path";
import { type Bench, buildGoPeer } from "@coterie/bench";
import { EmbeddedGroup, type Workload } from "./embedded-group.ts";

const libraries = ["golang-github-hashicorp-raft-dev", "golang-github-hashicorp-raft-boltdb-dev"];
const root = resolve(import.meta.dirname, "../../../../..");
/** Turns are short, so that other load on the machine affects all contenders equally. */
const turnMs = 400;
const small = { valueBytes: 100, keys: 10_000 };
const large = { valueBytes: 64 * 1024, keys: 16 };
const workloads: Readonly<Record<string, Workload>> = {
  "64 callers": { ...small, callers: 64 },
  "1 caller": { ...small, callers: 1 },
  "1,000 callers": { ...small, callers: 1_000 },
  "16 callers, 64 KiB": { ...large, callers: 16 },
  "1 caller, 64 KiB": { ...large, callers: 1 },
};

/**
 * Compares Raft with hashicorp/raft, next to Paxos and, with `--against FOLDER`, the Raft of another checkout. Each group has three
 * processes with TLS, and syncs its log. `--rounds N` sets the number of turns, and scales the warm-up.
 */
export async function compareWithHashicorp(bench: Bench): Promise<void> {
  const { args } = bench;
  const option = (name: string): string | undefined =>
    args.includes(name) ? args[args.indexOf(name) + 1] : undefined;
  const quick = args.includes("--quick");
  const rounds = Number(option("--rounds")) || (quick ? 1 : 25);
  const against = option("--against");
  const program = await buildGoPeer(bench, import.meta.dirname, libraries);

  const node = [process.execPath, ...process.execArgv, join(import.meta.dirname, "member.ts")];
  await using raft = new EmbeddedGroup([...node, root, "raft"]);
  await using paxos = new EmbeddedGroup([...node, root, "paxos"]);
  await using other = against === undefined ? undefined : new EmbeddedGroup([...node, against, "raft"]);
  await using peer = program === undefined ? undefined : new EmbeddedGroup([program]);
  const groups = [raft, paxos, other, peer].filter((group) => group !== undefined);
  await Promise.all(groups.map((group) => group.start()));

  for (const [name, workload] of Object.entries(workloads)) {
    const warmUpMs = rounds * (workload.callers === 1 ? 400 : 200);
    if (!quick) for (const group of groups) await group.load(workload, warmUpMs);
    const turnOf = (group: EmbeddedGroup) => (): Promise<number> => group.load(workload, turnMs);
    await bench.compare({
      case: `writes with TLS, embedded in the leader, ${name}`,
      unit: "calls/s",
      better: "higher",
      rounds,
      target: 1,
      ours: turnOf(raft),
      others: { "our Paxos": turnOf(paxos), ...(other && { [against!]: turnOf(other) }) },
      peers: { "hashicorp/raft, BoltDB": peer && turnOf(peer) },
    });
  }
}
