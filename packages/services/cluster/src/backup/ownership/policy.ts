// The decisions about a continuous backup, without I/O.
import type { Author, BranchStart, Link, Place } from "../format/layout.ts";

/** How often a writer looks for a new claim. */
export const lookEveryMs = 5_000;
/** The time in which a running writer answers a claim. */
export const answerMs: number = lookEveryMs + 3_000;
const idsPerMs = 100;
const idsBegin = Date.UTC(2026, 0);

/** What a cluster's record says about its continuous backup. */
export interface BackupRights {
  /** The latest processes of this cluster that may have written segments. */
  readonly writers?: readonly string[];
  /** The marks in its segments at `url`. By these, an old folder finds its branch without knowing the last writer. */
  readonly marks?: readonly string[];
  readonly url?: string;
  /** Where this cluster was restored from. A record without `parent` has the backup's last segment. */
  readonly restoredAfter?: Pick<BranchStart, "parent" | "replaces"> | Omit<Place, "branch">;
  /** A process that has uploaded entries which this copy of the cluster lacks. */
  readonly behind?: string;
}

export const placeOf = (branch: number, { number, header }: Link): Place => ({
  branch,
  number,
  run: header.run.id,
});

/** A copy of a cluster has other marks. A copy of whole disks has the same marks, but only one of the two records lists the writer. */
export function isOwn(author: Author, rights: BackupRights | undefined, marks: readonly string[]): boolean {
  const isSameCluster = marks.length === 0 || marks.some((mark) => author.marks.includes(mark));
  return isSameCluster && rights?.writers?.includes(author.writer) === true;
}

/**
 * What a cluster is to a branch's last writer. Only the `owner` appends to the branch. A cluster that was `moved` or `recovered`
 * begins its own, because the original may still run.
 */
export function roleIn(
  author: Author & { readonly time?: number },
  {
    backup,
    jump,
  }: { readonly backup?: BackupRights; readonly jump?: { readonly to: number; readonly history?: string } },
  marks: readonly string[],
): "owner" | "moved" | "recovered" | "stranger" {
  if (!backup?.writers?.includes(author.writer)) return "stranger";
  const idsFrom = jump?.to ?? 0;
  const moved = backup.behind === author.writer ? "stranger" : "moved";
  // Copied folders make the ids jump too. But only a recovery gives up the writes that the backup has.
  const jumped = jump?.history === undefined ? "recovered" : moved;
  if ((author.idsFrom ?? idsFrom) !== idsFrom) return jumped;
  if (isOwn(author, backup, marks)) return "owner";
  return author.idsFrom === undefined && idsFrom > firstRevisionAt(author.time ?? 0) ? jumped : moved;
}

interface BranchEnd {
  readonly id: number;
  readonly last: number;
  readonly head: Link | undefined;
}

/**
 * The branch that a restore takes unless it is told otherwise: the last settled one. A branch that began without
 * `isSettled` replaces another one only if that has not written since, and a node of the cluster `name` does not leave a
 * branch with this name for one with another name. `all` are oldest first.
 */
export function defaultBranch<End extends BranchEnd>(all: readonly End[], name?: string): End | undefined {
  const branches = all.filter(
    ({ head }, i) => i === 0 || !head?.header.branch?.isCopy || head.header.cluster === name,
  );
  const startOf = ({ head }: End): BranchStart | undefined => head?.header.branch;
  const replaced = (one: End): BranchStart["replaces"] => startOf(one)?.replaces ?? { branch: 0, number: 0 };
  const latestFirst = (a: End, b: End): number =>
    replaced(b).branch - replaced(a).branch || replaced(b).number - replaced(a).number;
  const follow = (current: End): End => {
    const { cluster, rival } = current.head?.header ?? {};
    const heirs = branches
      .filter(
        (one) =>
          one.id > current.id && replaced(one).branch === current.id && replaced(one).number >= current.last,
      )
      .sort(latestFirst);
    if (rival) heirs.push(...branches.filter(({ id, last }) => id === rival.branch && last > rival.number));
    const namesake = heirs.find(({ head }) => head?.header.cluster === cluster);
    const heir = namesake ?? (name !== undefined && name === cluster ? undefined : heirs[0]);
    return heir ? follow(heir) : current;
  };
  const settled = branches.findLast((one) => startOf(one)?.isSettled);
  // The operator may have deleted earlier branches.
  const [root] = branches
    .filter((one) => !branches.some(({ id }) => id === replaced(one).branch))
    .sort(latestFirst);
  const first = settled && root && replaced(root).branch > settled.id ? root : (settled ?? root);
  return first && follow(first);
}

/**
 * The number from which a cluster continues that is restored or recovered at this time: 100 for each millisecond since 2026. No cluster uses
 * ids or fencing tokens that fast, so this is beyond those of the lost cluster, and of earlier restores of the same backup.
 */
export const firstRevisionAt = (wallMs: number): number =>
  idsPerMs * Math.max(0, Math.floor(wallMs) - idsBegin);

/** The time whose numbers a branch may have used by its last segment. It is in the future if the clock was ahead at its restore. */
export const idTimeOf = ({ head }: BranchEnd): number =>
  head?.header.idsFrom ? idsBegin + head.header.idsFrom / idsPerMs + (head.header.ageMs ?? 0) : 0;
