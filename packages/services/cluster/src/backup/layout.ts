import type { ShardCounts } from "../core/shard-nodes.ts";
import type { TokenTable } from "../core/token-table.ts";

/*
 * A continuous backup consists of these objects, each written once:
 *
 *   log/000000001/234             Segment 1,234: the entries and documents that follow segment 1,233.
 *   parts/000000001234-ID/000000  The parts of a base, which is a backup in the format of `cluster.backup()`.
 *   bases/000000001234-TIME       Describes a complete base. A restore from it reads the segments from 1,234 on.
 *
 * The segments form one chain, also across restores. A segment's name depends only on its number, so of two writers only one can
 * append the next segment.
 */

/** The position of a group's last entry. */
export interface GroupEnd {
  readonly index: number;
  readonly term: number;
  /** Log time. It tells apart two copies of a leader. Missing if it was not known. */
  readonly time?: number | undefined;
}

/** Segments without a gap between them. A run is restorable from its first base on. */
export interface Run {
  /** Random, so that objects of another backup with the same key are noticed. */
  readonly id: string;
  /** The number of the first segment. */
  readonly first: number;
  /** 1 for the first cluster, and one more after each restore. */
  readonly generation: number;
  /** Whether the cluster had discarded entries between the previous run and this one. */
  readonly followsGap: boolean;
}

/** The state of the chain after a segment. */
export interface SegmentHeader {
  readonly run: Run;
  readonly cluster: string;
  /** Identifies the cluster: the public marks of its founders. */
  readonly marks: readonly string[];
  /** The process that wrote the segment. The cluster's record lists its writers. */
  readonly writer: string;
  /** The wall-clock time of the restore point that this segment completes or leads to. */
  readonly time: number;
  /** Whether `ends` are the commit indexes of one moment. The entries of one point may fill several segments. */
  readonly isPoint: boolean;
  readonly ends: Readonly<Record<string, GroupEnd>>;
  readonly services: readonly string[];
  /** Set if the store has shards. */
  readonly counts?: ShardCounts | undefined;
  /** The version of the state machine that each group needs. */
  readonly versions: Readonly<Record<string, number>>;
  /** The name of the run's latest complete base. */
  readonly base?: string | undefined;
  /** The size of the segments since that base. */
  readonly bytes: number;
  /** Set if the tokens may have changed. */
  readonly tokens?: TokenTable | undefined;
}

/** What the name of a base says. */
export interface BaseName {
  /** The first segment that may have entries which the base lacks. */
  readonly first: number;
  /** The time of the first point that can be restored from the base. */
  readonly time: number;
}

export interface Base extends BaseName {
  readonly run: Run;
  readonly id: string;
  readonly parts: number;
  readonly bytes: number;
  /** The segment with that first point. */
  readonly point: number;
}

export const folders = { log: "log/", parts: "parts/", bases: "bases/" } as const;

const digits = (number: number, count: number): string => String(number).padStart(count, "0");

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
