import { setTimeout as sleep } from "node:timers/promises";
import type { History, KvInput, KvOutput } from "@coterie/checker";
import { seededRandom } from "@coterie/host";
import { statusOf } from "../src/client/ask-node.ts";
import { type Clients, startClients } from "../src/lab/load/clients.ts";
import type { Member } from "../src/lab/supervisor/member.ts";
import { Supervisor } from "../src/lab/supervisor/supervisor.ts";
import { programArguments } from "../src/paths.ts";

export interface UpgradeOptions {
  /** A checkout of the last release. */
  readonly from: string;
  readonly nodes: number;
  readonly clients: number;
  /** How long the clients work in each phase. */
  readonly seconds: number;
  readonly secure: boolean;
  /** Whether to kill the nodes instead of stopping them cleanly. */
  readonly kill: boolean;
  readonly directory: string;
  readonly say: (text: string) => void;
}

export interface UpgradeReport {
  readonly history: History<KvInput, KvOutput>;
  readonly counts: Clients["counts"];
  /** The longest time without a response to any client. */
  readonly longestGapMs: number;
  /** Nodes that failed, with their errors. */
  readonly failures: readonly string[];
}

/** The time limit for a node to catch up after its start. */
const readyMs = 60_000;

/** Starts a cluster of the last release. Replaces one node at a time with this version, and then rolls each back. */
export async function upgrade(options: UpgradeOptions): Promise<UpgradeReport> {
  const { from, nodes, clients: count, seconds, secure, kill, directory, say } = options;
  const failures: string[] = [];
  const layout = { nodes, cluster: "upgrade", directory, port: 0, secure };
  await using supervisor = await Supervisor.create(layout, {
    onEnded: (member, ending) => failures.push(`${member.id}: ${ending.lastError || ending.signal}`),
  });
  const { members } = supervisor;
  const lastRelease = ["--conditions=@coterie/source", `${from}/apps/cluster/src/main.ts`];
  for (const member of members) member.program = lastRelease;
  await supervisor.start();
  await Promise.all(members.map(caughtUp));
  say(`${nodes} nodes of the last release have a leader`);
  const clients = startClients(
    members.map(({ url }) => url),
    count,
    seededRandom(1),
  );
  const watch = watchGaps(clients);
  await sleep(seconds * 1_000);
  const releases = { "this version": programArguments, "the last release": lastRelease };
  for (const [release, program] of Object.entries(releases))
    for (const member of members) {
      await (kill ? supervisor.kill(member) : supervisor.stopMember(member));
      member.program = program;
      await supervisor.startMember(member);
      await Promise.all(members.map(caughtUp));
      const before = clients.counts.ok;
      await sleep(seconds * 1_000);
      if (clients.counts.ok === before)
        failures.push(`no client was answered after ${member.id} had started ${release}`);
      say(`${member.id} runs ${release}`);
    }
  const longestGapMs = watch();
  return { history: await clients.stop(), counts: clients.counts, longestGapMs, failures };
}

/** Resolves once a node knows a leader and has applied all entries that it knows to be committed. */
async function caughtUp({ id, url, logFile }: Member): Promise<void> {
  for (const began = performance.now(); performance.now() - began < readyMs; await sleep(100)) {
    const status = await statusOf(url);
    if (status && status.leader != null && status.appliedIndex >= status.commitIndex) return;
  }
  throw new Error(`${id} has not caught up within ${readyMs} ms: see ${logFile}`);
}

/** Measures the longest time without a response. Returns a function that stops the measurement and returns the result. */
function watchGaps({ counts }: Clients): () => number {
  let answered = counts.ok;
  let since = performance.now();
  let longest = 0;
  const timer = setInterval(() => {
    const now = performance.now();
    longest = Math.max(longest, now - since);
    if (counts.ok > answered) since = now;
    answered = counts.ok;
  }, 20);
  return () => {
    clearInterval(timer);
    return longest;
  };
}
