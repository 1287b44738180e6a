// Finds the restore points of a continuous backup.
import { ClusterBackupError } from "../../errors.ts";
import type { Archive } from "../format/archive.ts";
import { type Branch, openBranches, type Point, routesTo } from "../format/branches.ts";
import type { ClockJump, Link } from "../format/layout.ts";
import { corrections, timeText } from "../format/times.ts";
import { defaultBranch } from "../ownership/policy.ts";

/** A time span in which a backup can restore every point. Times are milliseconds since 1970. */
export interface BackupRange {
  readonly from: number;
  readonly to: number;
  /** 1 for the first cluster, and one more after each restore. */
  readonly generation: number;
  /** Missing if the backup has only its first branch. */
  readonly branch?: {
    /** The value for the option `restore.branch`. */
    readonly id: number;
    readonly cluster: string;
    /** The branch from whose data this one began. */
    readonly parent?: number;
    /** Whether a restore without that option takes this branch. */
    readonly isDefault: boolean;
  };
}

/** Segments whose times ascend. */
interface Stretch {
  readonly branch: Branch;
  readonly first: number;
  readonly last: number;
  readonly jump: ClockJump | undefined;
}

/** Segments of the first format do not list the clock's jumps. So a search looks this far beyond a later time. */
const lookAhead = 64;
/** With the default interval, any point may be this much older than the requested time. */
const usualGapMs = 500;

export const noBase = ({ url }: Archive): Error =>
  new ClusterBackupError(
    `${url} has no complete backup. Check the URL, and whether the cluster has finished its first upload. If objects were deleted from bases/, put them back, or restore another backup.`,
  );

/** The last point before a segment, in its branch or in the data from which that began. */
export async function pointBefore(
  branches: readonly Branch[],
  branch: Branch,
  number: number,
): Promise<Point | undefined> {
  const link = await branch.pointUpTo(number - 1);
  if (link) return { ...link, branch };
  const place = branch.head?.header.branch?.parent;
  const parent = branches.find(({ id }) => id === place?.branch && id < branch.id);
  return parent && pointBefore(branches, parent, place!.number + 1);
}

/** The stretches of a branch up to the segment `last`, after those of the branches that it has replaced. */
function stretchesOf(branches: readonly Branch[], branch: Branch, last: number): Stretch[] {
  const { branch: start, jumps = [] } = branch.head?.header ?? {};
  const before = start?.hasReturned ? start.parent : start?.replaces;
  const earlier = branches.find(({ id }) => id === before?.branch && id < branch.id);
  const firsts = [...new Set([start?.first ?? 1, ...jumps.map(({ number }) => number)])].filter(
    (first) => first <= last,
  );
  return [
    ...(earlier ? stretchesOf(branches, earlier, before!.number) : []),
    ...firsts.map((first, i) => ({
      ...{ branch, first, last: (firsts[i + 1] ?? last + 1) - 1 },
      jump: jumps.find(({ number }) => number === first),
    })),
  ];
}

/** The last point of a stretch up to the time `at`. */
async function search({ branch, first, last }: Stretch, at: number): Promise<Link | undefined> {
  // The segments before the oldest base are usually pruned.
  const oldest = branch.bases[0];
  const isKept = oldest && (oldest.time <= at || !branch.head?.header.branch);
  if (!isKept) await branch.list();
  const lowest = isKept ? Math.max(first, oldest.first) : first;
  let low = lowest - 1;
  for (let high = last; low < high;) {
    const middle = Math.ceil((low + high) / 2);
    const link = await branch.linkUpTo(middle);
    if (!link || link.number <= low || link.header.time <= at) low = middle;
    else high = link.number - 1;
  }
  let best = low < lowest ? undefined : await branch.pointUpTo(low);
  if (!best || best.number < lowest) return undefined;
  for (
    let next = low + 1;
    best.header.ageMs === undefined && next <= Math.min(last, best.number + lookAhead);
    next++
  ) {
    const link = await branch.pointUpTo(next);
    if (link && link.header.time <= at && link.header.time >= best.header.time) best = link;
  }
  return best;
}

/** The time that an operator must give to restore this point. It differs from the stored time if the clock was wrong. */
export function timeOfPoint(branches: readonly Branch[], chosen: Branch, point: Point, wall: number): number {
  const stretches = stretchesOf(branches, chosen, chosen.last);
  const { branch, number, header } = point;
  const index = stretches.findIndex(
    (one) => one.branch.id === branch.id && one.first <= number && number <= one.last,
  );
  const jumps = stretches.map(({ jump }) => jump);
  return (
    header.time + (corrections(jumps, { at: header.time, wall, end: chosen.head!.header.time })[index] ?? 0)
  );
}

/**
 * The point that comes closest to the time `at` without passing it. It is exact unless a gap or damage follows it. `outage` is set
 * if it may lack writes from before that time, because uploads had stopped. `wall` is the current time. Throws `ClusterBackupError` if the backup begins later.
 */
export async function pointAt(
  branches: readonly Branch[],
  chosen: Branch,
  at: number,
  wall: number,
): Promise<{ point: Point; isExact: boolean; outage: string | undefined; warnings: string[] }> {
  const stretches = stretchesOf(branches, chosen, chosen.last);
  const jumps = stretches.map(({ jump }) => jump);
  const added = corrections(jumps, { at, wall, end: chosen.head!.header.time });
  let best: { point: Point; time: number; index: number } | undefined;
  for (const [index, stretch] of stretches.entries()) {
    const link = await search(stretch, at - added[index]!);
    const time = (link?.header.time ?? 0) + added[index]!;
    if (link && (!best || time >= best.time))
      best = { point: { ...link, branch: stretch.branch }, time, index };
  }
  if (
    !best ||
    (best.index === 0 && best.point.branch.bases.every(({ time }) => time > at) && !jumps.some(Boolean))
  ) {
    const oldest = stretches.find(({ branch }) => branch.bases.length > 0)?.branch;
    if (!oldest) throw noBase(chosen.archive);
    throw new ClusterBackupError(
      `${oldest.archive.url} begins at ${timeText(oldest.bases[0]!.time)}. Choose a later time.`,
    );
  }
  const { point, time, index } = best;
  const rest =
    point.number < stretches[index]!.last ? { ...point, first: point.number + 1 } : stretches[index + 1];
  const next = await rest?.branch.linkUpTo(rest.first);
  const isBeforeBranch = rest?.branch !== point.branch && at < (rest?.branch.head?.header.branch?.time ?? 0);
  const isGap =
    next?.number !== rest?.first || (next?.header.run.followsGap && next.header.run.first === next.number);
  const near = jumps.findLast(
    (jump, i) =>
      jump &&
      ((i <= index && added[index] !== 0) ||
        (Math.min(jump.from, jump.to) <= at && at < Math.max(jump.from, jump.to))),
  );
  const doubt = near
    ? `The cluster's clock has jumped from ${timeText(near.from)} to ${timeText(near.to)}.`
    : next &&
      next.header.time > wall + 60_000 &&
      `The backup's next point has the future time ${timeText(next.header.time)}.`;
  const warnings: string[] = [];
  if (doubt)
    warnings.push(
      `${doubt} For ${timeText(at)}, the restore has chosen the point of ${timeText(time)}. Check that it has the data that you expect.`,
    );
  const lateSince = rest?.branch === point.branch ? next?.header.lateSince : undefined;
  const outage =
    lateSince !== undefined && at > Math.max(time, lateSince + added[index]!) + usualGapMs
      ? `The backup has no restore point at ${timeText(at)}, because its uploads had stopped. Set restore.at (COTERIE_RESTORE_AT) to ${timeText(time)} for the point before that outage, or to ${timeText(next!.header.time + added[index]!)} for the point after it.`
      : undefined;
  return { point, isExact: !isGap || isBeforeBranch, outage, warnings };
}

/** The time spans that can be restored, by branch and oldest first. Notices missing segments, but reads only few objects. */
export async function findRanges(root: Archive): Promise<BackupRange[]> {
  const branches = await openBranches(root);
  const usual = defaultBranch(branches);
  const ranges: BackupRange[] = [];
  for (const branch of branches) await branch.list();
  for (const branch of branches.toReversed())
    for (let link = await branch.pointUpTo(branch.last); link;) {
      const { run, time: to, cluster, branch: start } = link.header;
      let from: number | undefined;
      for await (const { base, legs } of routesTo(branches, { ...link, branch }))
        from = Math.min(from ?? to, legs.length > 1 ? start!.time : base.time);
      const about = {
        id: branch.id,
        cluster,
        ...(start && { parent: start.parent.branch }),
        isDefault: branch === usual,
      };
      if (from !== undefined)
        ranges.unshift({
          from,
          to,
          generation: run.generation,
          ...(branches.at(-1)!.id > 1 && { branch: about }),
        });
      link = await branch.pointUpTo(Math.max(branch.holeUpTo(link.number), run.first) - 1);
    }
  const [damage] = usual?.damage.values() ?? [];
  if (ranges.length === 0 && damage) throw damage;
  return ranges;
}
