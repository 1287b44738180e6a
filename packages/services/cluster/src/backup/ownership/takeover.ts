// Finds out whether a backup's writer has stopped, so that another cluster may replace it.
import { sleep } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { ClusterBackupError } from "../../errors.ts";
import { type Archive, BucketError } from "../format/archive.ts";
import { Branch, openRecent } from "../format/branches.ts";
import type { BranchStart } from "../format/layout.ts";
import { answerMs, defaultBranch } from "./policy.ts";

interface Asker {
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

const pollMs = 1_000;
const patienceMs = 60_000;

/** Writes a claim that only asks who runs. Resolves with its number, or with undefined if another process has just taken that. */
export async function ask(root: Archive): Promise<number | undefined> {
  const claim = (await root.newestClaim()) + 1;
  return (await root.claim(claim, { writer: "", marks: [] })) ? claim : undefined;
}

/** A running writer answers each new claim with a segment. Waits for that long, unless the writer says that it has closed. */
export async function awaitAnswer(root: Archive, asked: Branch, { clock, signal }: Asker): Promise<Branch> {
  // The time in which the bucket fails does not count.
  let branch = asked;
  for (let ms = pollMs; ms <= answerMs && !branch.isClosed; ms += pollMs) {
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
  const text = `Another instance of cluster ${cluster} still writes to ${root.url}. COTERIE_RESTORE=auto replaces a lost disk, and is no way to deploy with an overlap. For that, run the program as clients of a server (COTERIE_URL): see the guide "Deploy on hosts without disks". Otherwise, stop the other instance before this one starts. For staging, set COTERIE_RESTORE to the backup's URL and COTERIE_RESTORE_PAUSED to true, and give this cluster its own COTERIE_CLUSTER and COTERIE_BACKUP_URL.`;
  for (const until = asker.clock.now() + patienceMs; asker.clock.now() < until;) {
    const asked = defaultBranch(await openRecent(root), cluster);
    if (asked?.head?.header.cluster !== cluster) return undefined;
    const survivors = await Promise.all((await root.survivors()).map((id) => Branch.open(root, id)));
    const all = [asked, ...survivors.filter((one): one is Branch => one?.head?.header.cluster === cluster)];
    const claim = await ask(root).catch((cause: unknown) => {
      if (!(cause instanceof BucketError)) throw cause;
      throw new ClusterBackupError(
        `COTERIE_RESTORE=auto must write to the bucket, to ask whether cluster ${cluster} still runs. Allow that. If the cluster has stopped, you can set COTERIE_RESTORE to the backup's URL instead. ${cause.message}`,
        { cause },
      );
    });
    if (claim === undefined) continue;
    const ends = await Promise.all(all.map((one) => awaitAnswer(root, one, asker)));
    if (ends.every(({ isClosed, last }, i) => isClosed || last === all[i]!.last))
      return { branch: asked.id, number: ends[0]!.last, claim };
    tell(`The restore waits. ${text}`, true);
  }
  throw new ClusterBackupError(text);
}
