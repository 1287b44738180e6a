// Prunes the branches that a backup's writer and its predecessors have replaced.
import type { Branch } from "../format/branches.ts";
import { Inventory } from "./inventory.ts";
import { prune } from "./pruning.ts";
import { type Dated, oldestNeeded, SteadyClock, steadyTimeOf } from "./retention.ts";

/** A branch and those of the same cluster name that it has replaced, newest first. */
export function lineOf(branches: readonly Branch[], branch: Branch): Branch[] {
  const { branch: start, cluster } = branch.head!.header;
  const earlier = branches.find(({ id }) => id === start?.replaces.branch && id < branch.id);
  return [branch, ...(earlier?.head?.header.cluster === cluster ? lineOf(branches, earlier) : [])];
}

/** Deletes what precedes the line's last complete base before the retention. `neededIn` gives the segment that others continue. */
export async function pruneAncestors(
  line: readonly Branch[],
  neededIn: (id: number) => number,
  present: Dated,
  retentionMs: number,
): Promise<void> {
  let now = present;
  for (const [index, branch] of line.entries()) {
    const [later, earlier] = [line.slice(0, index), line.slice(index + 1)];
    const parents = later.flatMap(({ head }) => head!.header.branch?.parent ?? []);
    const needed = ({ id }: Branch): number =>
      Math.min(neededIn(id), ...parents.flatMap((one) => (one.branch === id ? one.number : [])));
    const first = (branch.bases[0] && (await branch.base(branch.bases[0]))) ?? branch.head!.header;
    const stock =
      oldestNeeded([first], now, retentionMs) && (await new Inventory().take(branch.archive, branch.head!));
    const usable = stock?.complete.filter(({ point }) => point <= needed(branch)) ?? [];
    const oldest = oldestNeeded(usable, now, retentionMs);
    if (oldest) {
      if (index > 0) await prune(branch.archive, branch.bases, oldest.first);
      // Only a branch's last segment leads to its ancestors, so it is deleted after them and after its other objects.
      for (const one of earlier.toReversed()) {
        const { replaces } = line[line.indexOf(one) - 1]!.head!.header.branch!;
        const hasGoneOn = one.last > replaces.number && one.head!.header.time > oldest.time;
        if (hasGoneOn || needed(one) <= one.last) return;
        await prune(one.archive, one.bases, one.last);
        await prune(one.archive, one.bases, Number.POSITIVE_INFINITY);
      }
      return;
    }
    if (!earlier[0]) return;
    // Each branch has its own steady time. The pause between two counts like a downtime.
    const began = new SteadyClock(earlier[0].head!.header, 0, first.time, retentionMs).at(0, first.time);
    now = { time: now.time, steadyTime: began + steadyTimeOf(now) - steadyTimeOf(first) };
  }
}
