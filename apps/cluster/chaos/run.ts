import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  checkLinearizable,
  drawLinearizability,
  formatHistory,
  type History,
  type KvInput,
  type KvOutput,
  kv,
} from "@coterie/checker";
import { seededRandom } from "@coterie/host";
import type { ConsensusName } from "../src/consensus.ts";
import { startClients } from "../src/lab/load/clients.ts";
import type { Member } from "../src/lab/supervisor/member.ts";
import { Supervisor } from "../src/lab/supervisor/supervisor.ts";
import { Links } from "./links.ts";
import { unleash } from "./nemesis.ts";

export interface ChaosOptions {
  readonly seconds: number;
  readonly nodes: number;
  readonly clients: number;
  /** The seed of the faults and calls. */
  readonly seed: number;
  /** The folder for the nodes' data and logs, and for the history if it is not linearizable. */
  readonly directory: string;
  /** Default: `raft`. */
  readonly consensus?: ConsensusName;
  /** The number of groups that share the keys. Default: 1. */
  readonly groups?: number;
  readonly say: (text: string) => void;
  /** Monitors the first node during the run, which is then never killed. */
  readonly watch?: (first: Member) => AsyncDisposable;
}

export interface ChaosReport {
  readonly verdict: string;
  /** Nodes that failed, with their errors. */
  readonly failures: readonly string[];
  /** How often each fault was injected, by name. */
  readonly faults: ReadonlyMap<string, number>;
  readonly counts: { readonly ok: number; readonly failed: number; readonly unknown: number };
}

/** Runs a cluster under load while injecting faults, and checks the clients' history. */
export async function chaos(options: ChaosOptions): Promise<ChaosReport> {
  const { seconds, nodes, clients: count, directory, consensus, groups, say } = options;
  const random = seededRandom(options.seed);
  const failures: string[] = [];
  await using links = new Links();
  const layout = { nodes, cluster: "chaos", directory, port: 0, consensus, groups, between: links.between };
  await using supervisor = await Supervisor.create(layout, {
    onEnded: (member, ending) => failures.push(`${member.id}: ${ending.lastError || ending.signal}`),
  });
  await supervisor.start();
  const urls = supervisor.members.map((member) => member.url);
  const clients = startClients(urls, count, random.fork("clients"));
  const [first] = supervisor.members;
  const nemesis = unleash(supervisor, links, random.fork("nemesis"), say, options.watch && first);
  {
    await using _watched = options.watch?.(first!);
    await sleep(seconds * 1000);
  }
  await nemesis.stop();
  // After the last fault, the clients continue: their reads must see all acknowledged writes.
  await sleep(2_000);
  const history = await clients.stop();

  const verdict = await judge(history, directory);
  return { verdict, failures, faults: nemesis.done, counts: clients.counts };
}

/** Checks a history for linearizability. Unless it passes, writes the history and a diagram to a folder. */
export async function judge(history: History<KvInput, KvOutput>, directory: string): Promise<string> {
  const report = checkLinearizable(history, kv);
  const { answers, gaps, story } = report.judged;
  // A history without a completed read is always linearizable.
  const verdict = report.verdict === "linearizable" && (answers === 0 || gaps) ? story : report.verdict;
  if (verdict !== "linearizable") {
    await writeFile(join(directory, "history.jsonl"), formatHistory(history));
    await writeFile(join(directory, "violation.html"), drawLinearizability(history, kv, report));
  }
  return verdict;
}

/** Prints a line with the time since the start of this process. */
export function say(text: string): void {
  console.log(`${(performance.now() / 1000).toFixed(1).padStart(7)} s  ${text}`);
}
