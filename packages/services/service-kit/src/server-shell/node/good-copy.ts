import { errorText, type Host, sleepUntil } from "@coterie/node-kit";
import type { Rpc } from "@coterie/node-kit/rpc";
import type { NodeId } from "@coterie/ports";
import { collectReports, confirmLeader } from "./calls.ts";

const askEveryMs = 250;
const answerMs = 2_000;
/** How long a node that may be the only one looks for others before it gives up. */
const searchMs = 5_000;
const warnAfterMs = 10_000;
const warnEveryMs = 60_000;

export interface GoodCopySearch {
  readonly host: Host;
  readonly rpc: Rpc;
  /** The group that is damaged, or that every node has. */
  readonly group: string;
  /** Whether all other groups of the other nodes are needed too. */
  readonly needsAll: boolean;
  /** The nodes that may be up. */
  readonly others: () => readonly NodeId[];
  /** Whether nothing suggests that the cluster has other nodes. */
  readonly isAlone: () => boolean;
  /** How the operator recovers a node, such as `call recoverCluster`. */
  readonly recovery: string;
  readonly warn: (text: string) => void;
  readonly signal: AbortSignal;
}

/**
 * Resolves once a node may delete its damaged data. It then forgets votes and entries, so the other nodes must first prove that
 * they are a majority without it: their leaders then have every acknowledged write. Throws `damage` if there is no other node,
 * and the signal's reason.
 */
export async function awaitGoodCopy(damage: Error, search: GoodCopySearch): Promise<void> {
  const { host, warn, signal } = search;
  const { id, clock, health } = host;
  const found = `Node ${id} has found damaged data in its folder: ${errorText(damage).replace(/\.?$/, ".")}`;
  const text = `${found} It looks for a good copy on the other nodes.`;
  const endProblem = health ? health.impair(text, { isDamage: true }) : void warn(text);
  const began = clock.now();
  try {
    for (let warnAt = began + warnAfterMs; !(await othersHaveMajority(search));) {
      if (search.isAlone() && clock.now() >= began + searchMs) {
        damage.message += ` (Node ${id} has found no other node with a good copy, and has changed nothing. Start the other nodes, or restore a backup into an empty folder.)`;
        throw damage;
      }
      if (clock.now() >= warnAt) {
        warn(
          `${found} It keeps the files and waits, because the other nodes are not a majority without it. Start them. If most voters are damaged or lost, ${search.recovery} on a healthy node, or restore a backup.`,
        );
        warnAt = clock.now() + warnEveryMs;
      }
      await sleepUntil(clock, clock.now() + askEveryMs, signal);
    }
  } finally {
    endProblem?.();
  }
}

/** Whether each group that is needed has a leader that a majority of other nodes confirms. */
async function othersHaveMajority({
  rpc,
  group,
  needsAll,
  others,
  signal,
}: GoodCopySearch): Promise<boolean> {
  const wait = { signal, silenceMs: answerMs };
  const reports = [...(await collectReports(rpc, others(), wait))];
  const reported = needsAll ? reports.flatMap(([, { groups }]) => Object.keys(groups)) : [];
  const confirmations = [...new Set([group, ...reported])].map((name) => {
    const leaders = reports.filter(([, { groups }]) => groups[name]?.role === "leader");
    return Promise.any(leaders.map(([id]) => rpc.call(id, confirmLeader, [name], wait)));
  });
  const outcomes = await Promise.allSettled(confirmations);
  signal.throwIfAborted();
  return outcomes.every(({ status }) => status === "fulfilled");
}
