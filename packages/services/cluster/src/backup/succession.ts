// Finds out whether a backup's writer has stopped, so that another cluster may replace it.
import { type Clock, sleep } from "@coterie/host";
import { ClusterBackupError } from "../errors.ts";
import { type Archive, BucketError } from "./archive.ts";
import { Branch, openBranches } from "./branches.ts";
import type { BranchStart } from "./layout.ts";
import { answerMs, defaultBranch } from "./policy.ts";

interface Asker {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly intervalMs?: number | undefined;
}

const pollMs = 1_000;
const patienceMs = 60_000;

/** A running writer answers each new claim with a segment. Waits for that long, unless the writer says that it has closed. */
export async function awaitAnswer(
  root: Archive,
  asked: Branch,
  { clock, signal, intervalMs = 0 }: Asker,
): Promise<Branch> {
  // Earlier releases look for claims only once in an interval. The time in which the bucket fails does not count.
  const waitMs = answerMs + Math.min(intervalMs, 60_000);
  let branch = asked;
  for (let ms = pollMs; ms <= waitMs && !branch.isClosed; ms += pollMs) {
    await sleep(clock, pollMs, signal);
    branch = (await Branch.open(root, branch.id, branch.head)) ?? branch;
  }
  return branch;
}

/** Resolves with the end of the cluster's backup once its writer has stopped. Throws `ClusterBackupError` after about a minute. */
export async function awaitStop(
  root: Archive,
  cluster: string,
  asker: Asker,
  tell: (text: string, isProblem: boolean) => void,
): Promise<BranchStart["replaces"] | undefined> {
  const text = `Another instance of cluster ${cluster} still writes to ${root.url}. Stop it before this one starts. For staging, set COTERIE_RESTORE to that URL and COTERIE_RESTORE_PAUSED to true, and give this cluster its own COTERIE_CLUSTER and COTERIE_BACKUP_URL.`;
  for (const until = asker.clock.now() + patienceMs; asker.clock.now() < until; ) {
    const asked = defaultBranch(await openBranches(root), cluster);
    if (asked?.head?.header.cluster !== cluster) return undefined;
    const claim = (await root.newestClaim()) + 1;
    try {
      if (!(await root.claim(claim, { writer: "", marks: [] }))) continue;
    } catch (error) {
      // A bucket that takes no uploads can still be restored. The uploader asks again.
      if (error instanceof BucketError) return undefined;
      throw error;
    }
    const { id, last, isClosed } = await awaitAnswer(root, asked, asker);
    if (isClosed || last === asked.last) return { branch: id, number: last, claim };
    tell(`The restore waits. ${text}`, true);
  }
  throw new ClusterBackupError(text);
}
