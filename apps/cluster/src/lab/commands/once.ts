import { setTimeout as sleep } from "node:timers/promises";
import { ClusterUnreachableError, SettingsError, StoreClient, table } from "@coterie/server/internal";
import { type Line, linesOf, openText, type TextFile } from "../../client/lines.ts";
import { forEachConcurrently } from "../../client/pool.ts";
import { progress } from "../../commands/output.ts";
import type { Supervisor } from "../supervisor/supervisor.ts";
import { type TrialOptions, trial } from "./trial.ts";

export interface OnceOptions extends TrialOptions {
  readonly input: string;
  /** Default: the encoding of the byte-order mark, or UTF-8. */
  readonly encoding?: string | undefined;
}

interface Written {
  readonly file: TextFile;
  /** Numbers of the lines whose write was acknowledged. */
  readonly acknowledged: ReadonlySet<number>;
  /** The node through which the lines were written. */
  readonly through: string;
  readonly leadership: Leadership;
}

/** The leadership changes during a run. */
interface Leadership {
  /** The number of terms that had a leader, without the first term. */
  readonly elections: number;
  /** How long no running node was the leader, in milliseconds. Leaders are polled every `pollMs`. */
  readonly withoutLeaderMs: number;
}

const pollMs = 10;

/** Polls the roles of the running nodes until the returned object is disposed of. */
function watchLeadership(supervisor: Supervisor): Disposable & { seen(): Leadership } {
  const terms = new Set<number>();
  let withoutLeaderMs = 0;
  let stopped = false;
  const poll = async (): Promise<void> => {
    let last = performance.now();
    while (!stopped) {
      const leaders = (await supervisor.statuses()).filter((status) => status?.role === "leader");
      for (const leader of leaders) terms.add(leader!.term);
      const now = performance.now();
      if (leaders.length === 0) withoutLeaderMs += now - last;
      last = now;
      await sleep(pollMs);
    }
  };
  void poll();
  return {
    seen: () => ({ elections: Math.max(0, terms.size - 1), withoutLeaderMs: Math.round(withoutLeaderMs) }),
    [Symbol.dispose]() {
      stopped = true;
    },
  };
}

async function* countedLines(file: TextFile): AsyncGenerator<Line> {
  // If the input is a log file, it may have grown since its lines were counted.
  for await (const line of linesOf(file)) {
    if (line.number > file.lines) return;
    yield line;
  }
}

/**
 * Writes every line through one follower, and kills the leader after half of the lines. If a write is not acknowledged in time,
 * its outcome is unknown, so the line is not checked later.
 */
async function write(supervisor: Supervisor, file: TextFile, options: OnceOptions): Promise<Written> {
  const first = await supervisor.leader();
  const followers = supervisor.members.filter((member) => member.id !== first.id);
  const through = followers[0]!.id;
  const urls = followers.map((member) => member.url);
  const client = new StoreClient(urls, { timeoutMs: 60_000, repeatWrites: true });
  const { lines } = file;
  options.say(`loading ${lines} lines of ${options.input} through ${through}; ${first.id} leads`);
  using watch = watchLeadership(supervisor);
  using bar = progress("writing", lines);
  const acknowledged = new Set<number>();
  let ended = 0;
  let killed: Promise<void> | undefined;
  const killLeader = async (): Promise<void> => {
    const { id, term } = await supervisor.leader();
    const { pid } = supervisor.member(id);
    await supervisor.kill(supervisor.member(id));
    options.say(`killed ${id} (pid ${pid}), the leader of term ${term}, after ${ended} writes`);
  };
  await forEachConcurrently(countedLines(file), options.concurrency, async (line) => {
    try {
      await client.put(line.key, line.value);
      acknowledged.add(line.number);
    } catch (error) {
      if (!(error instanceof ClusterUnreachableError)) throw error;
    }
    bar.set(++ended);
    if (ended < lines / 2 || killed) return;
    // Does not wait here, so that the other writes continue while the leader is killed.
    killed = killLeader();
    killed.catch(() => {});
  });
  await killed;
  // Gives `watch` time to see the new leader.
  await supervisor.leader();
  await sleep(5 * pollMs);
  return { file, acknowledged, through, leadership: watch.seen() };
}

/** Reads every acknowledged line from another node. Resolves with the numbers of lines that are missing or different. */
async function findLost(supervisor: Supervisor, written: Written, options: OnceOptions): Promise<number[]> {
  const reader = supervisor.running.find((member) => member.id !== written.through)!;
  options.say(`reading ${written.acknowledged.size} keys back from ${reader.id}, linearizable`);
  const client = new StoreClient([reader.url], { timeoutMs: 30_000 });
  using bar = progress("reading", written.acknowledged.size);
  const lost: number[] = [];
  let read = 0;
  await forEachConcurrently(countedLines(written.file), options.concurrency, async (line) => {
    if (!written.acknowledged.has(line.number)) return;
    const found = await client.get(line.key, "linearizable");
    if (!found || Buffer.compare(found.value, line.value) !== 0) lost.push(line.number);
    bar.set(++read);
  });
  return lost;
}

/** Loads a file, kills the leader half-way, and checks that no acknowledged line is lost. Resolves with the exit code. */
export async function once(options: OnceOptions): Promise<number> {
  const file = await openText(options.input, options);
  const { lines } = file;
  if (lines === 0) throw new SettingsError(`${options.input} has no lines: there is nothing to load`);
  return trial(options, {}, async (supervisor) => {
    const written = await write(supervisor, file, options);
    const lost = await findLost(supervisor, written, options);
    const { elections, withoutLeaderMs } = written.leadership;
    const head = ["written", "acknowledged", "lost", "elections", "ms without a leader"];
    const row = [lines, written.acknowledged.size, lost.length, elections, withoutLeaderMs];
    options.say(table(head, [row]));
    if (lost.length > 0) options.say(`lost lines: ${lost.slice(0, 20).join(", ")}`);
    return lost.length === 0 && written.acknowledged.size === lines;
  });
}
