import type { ShardCounts } from "../../core/shard-nodes.ts";
import type { TokenTable } from "../../core/token-table.ts";

/*
 * A continuous backup consists of these objects, each written once:
 *
 *   log/000000001/234             Segment 1,234: the entries and documents that follow segment 1,233.
 *   merged/FIRST-LAST             Replaces these segments after some minutes. See stored-segments.ts.
 *   parts/000000001234-ID/000000  The parts of a base, which is a backup in the format of `cluster.backup()`.
 *   bases/000000001234-TIME       Describes a complete base. A restore from it reads the segments from 1,234 on.
 *
 * These objects are the first branch. A cluster that was restored, moved or recovered begins another one:
 *
 *   claims/000002                 Reserves the number of branch 2, or only asks who runs.
 *   claims/after-000001           Of two clusters that want to replace branch 1, only one can create this.
 *   branches/000002/...           The objects above, for branch 2. Its segments' numbers continue those of its parent.
 *
 * A segment's name depends only on its branch and its number, so of two writers only one can append the next segment.
 */

/** The position of a group's last entry. */
export interface GroupEnd {
  readonly index: number;
  readonly term: number;
  /** Log time. It tells apart two copies of a leader. Missing if it was not known. */
  readonly time?: number | undefined;
}

/** A segment of a branch, with the id of its run. */
export interface Place {
  readonly branch: number;
  readonly number: number;
  readonly run: string;
}

/** How a branch began. */
export interface BranchStart {
  /** The point from which the cluster got its data. */
  readonly parent: Place;
  /** The end of the branch that was the default then, and the claim that its writer has left unanswered. */
  readonly replaces: Omit<Place, "run"> & { readonly claim?: number };
  /** The number and the time of the first segment. */
  readonly first: number;
  readonly time: number;
  /** Set once the branch stays the default, whatever earlier branches do. */
  readonly isSettled?: boolean;
  /** Set if the branch has not replaced the backup's writer, as that of staging. Missing if the branch began unsettled. */
  readonly isCopy?: boolean;
  /** Set if the parent's cluster has taken the backup back from instances that closed without a write. */
  readonly hasReturned?: true | undefined;
}

/** The segment `number` has the time `to`. By the clock of the previous segment, it was `from` or later. */
export interface ClockJump {
  readonly number: number;
  readonly from: number;
  readonly to: number;
}

/** Segments without a gap between them. A run is restorable from its first base on, or through its parent. */
export interface Run {
  /** Random, so that objects of another backup with the same key are noticed. */
  readonly id: string;
  /** The number of the first segment. */
  readonly first: number;
  /** 1 for the first cluster, and one more after each restore. */
  readonly generation: number;
  /** Whether the cluster had discarded entries between the previous run and this one. */
  readonly followsGap: boolean;
  /** Set if the first segment has the entries that follow a segment of another branch. */
  readonly parent?: Place | undefined;
}

/** The state of the chain after a segment. */
export interface SegmentHeader {
  readonly run: Run;
  /** Missing in the first branch. */
  readonly branch?: BranchStart | undefined;
  /** Only next to a branch that began unsettled: a branch that is the default if it has gone on after this segment of it. Repeated up to that age. */
  readonly rival?: (Omit<Place, "run"> & { readonly untilAgeMs: number }) | undefined;
  /** Set if the cluster's only voter has stopped after this segment. */
  readonly isClosed?: true | undefined;
  /** Set if the cluster has had no write since it began this branch. */
  readonly isUnchanged?: true | undefined;
  readonly cluster: string;
  /** Identifies the cluster: the public marks of its founders. */
  readonly marks: readonly string[];
  /** The number to which the cluster's ids have last jumped, or 0. A recovery changes it. Missing in the first format. */
  readonly idsFrom?: number | undefined;
  /** The process that wrote the segment. The cluster's record lists its writers. */
  readonly writer: string;
  /** The wall-clock time of the restore point that this segment completes or leads to. */
  readonly time: number;
  /** The time by the `SteadyClock`, for the retention. Missing in the first format. */
  readonly steadyTime?: number | undefined;
  /** The monotonic time that the branch's writers have seen pass. Missing in the first format. */
  readonly ageMs?: number | undefined;
  /** The branch's latest jumps. Between them, the times ascend. */
  readonly jumps?: readonly ClockJump[] | undefined;
  /** Whether `ends` are the commit indexes of one moment. The entries of one point may fill several segments. */
  readonly isPoint: boolean;
  readonly ends: Readonly<Record<string, GroupEnd>>;
  readonly services: readonly string[];
  /** Set if the store has shards. */
  readonly counts?: ShardCounts | undefined;
  /** Missing in segments up to cluster version 5. */
  readonly clusterVersion?: number | undefined;
  /** The version of the state machine that each group needs. */
  readonly versions: Readonly<Record<string, number>>;
  /** The name of the run's latest complete base. */
  readonly base?: string | undefined;
  /** The `first` of the latest base that has a point. Its uploader may still complete it, even after a takeover. */
  readonly copyFrom?: number | undefined;
  /** The size of the segments since that base. */
  readonly bytes: number;
  /** The latest segment with digests, unless a base has followed it. */
  readonly digestsIn?: number | undefined;
  /** Set if the segment has writes that may have waited since this time, because uploads had stopped. */
  readonly lateSince?: number | undefined;
  /** Set if the tokens may have changed. */
  readonly tokens?: TokenTable | undefined;
  /** Identifies the current tokens, so that a restore can tell whether later segments have changed them. Missing before 2.0. */
  readonly tokensDigest?: string | undefined;
}

/** A segment without its data. */
export interface Link {
  readonly number: number;
  readonly header: SegmentHeader;
}

/** Who has written an object. */
export type Author = Pick<SegmentHeader, "writer" | "marks" | "idsFrom" | "branch">;

/** What the name of a base says. */
export interface BaseName {
  /** The first segment that may have entries which the base lacks. */
  readonly first: number;
  /** The time of the first point that can be restored from the base. */
  readonly time: number;
}

export interface Base extends BaseName, Pick<SegmentHeader, "steadyTime"> {
  readonly run: Run;
  readonly id: string;
  readonly parts: number;
  readonly bytes: number;
  /** The segment with that first point. */
  readonly point: number;
  /** Missing in the first format. */
  readonly author?: Author;
}

export const folders = {
  log: "log/",
  parts: "parts/",
  bases: "bases/",
  branches: "branches/",
  claims: "claims/",
} as const;

const digits = (number: number, count: number): string => String(number).padStart(count, "0");

export const branchFolder = (id: number): string => (id === 1 ? "" : `${folders.branches}${digits(id, 6)}/`);

export const claimName = (id: number): string => `${folders.claims}${digits(id, 6)}`;

export const heirName = (id: number): string => `${folders.claims}after-${digits(id, 6)}`;

export const survivorName = (id: number): string => `${folders.claims}survivor-${digits(id, 6)}`;

export const survivorIn = (name: string): number => Number(/^claims\/survivor-(\d{6})$/.exec(name)?.[1] ?? 0);

/** The branch that the name of an heir's claim replaces. 0 for any other name. */
export const replacedIn = (name: string): number => Number(/^claims\/after-(\d{6})$/.exec(name)?.[1] ?? 0);

/** The branch of a claim, or of an object below `branches/`. 0 for any other name. */
export const branchIn = (name: string): number =>
  Number(/^(?:claims|branches)\/(\d{6})(?:$|\/)/.exec(name)?.[1] ?? 0);

export const segmentName = (number: number): string =>
  `${folders.log}${digits(Math.floor(number / 1_000), 9)}/${digits(number % 1_000, 3)}`;

export const partName = ({ first, id }: Pick<Base, "first" | "id">, part: number): string =>
  `${folders.parts}${digits(first, 12)}-${id}/${digits(part, 6)}`;

export const baseName = ({ first, time }: BaseName): string => `${folders.bases}${digits(first, 12)}-${time}`;

/** The number of a segment, or the `first` of a part's base. Undefined for any other name. */
export function numberIn(name: string): number | undefined {
  const match = /^log\/(\d{9})\/(\d{3})$/.exec(name) ?? /^parts\/(\d{12})-\w+\/\d{6}$/.exec(name);
  return match ? Number(match.slice(1).join("")) : undefined;
}

export function parseBaseName(name: string): BaseName | undefined {
  const match = /^bases\/(\d{12})-(\d+)$/.exec(name);
  return match ? { first: Number(match[1]), time: Number(match[2]) } : undefined;
}
