// The messages in `coterie.stored-schedules`.
import { compact, type Declaration } from "../declaration.ts";
import type { Entry } from "./record-queue.ts";

/** The version that an edit has replaced. */
export interface Previous extends Pick<Declaration, "id" | "pattern"> {
  readonly identity: string;
  /** The runs that it may not have added, oldest first. */
  readonly missed: readonly number[];
  /** The runs up to this time keep its ids, because it may add some before it learns of the edit. */
  readonly until: number;
}

/** The latest record of each identity counts. */
export interface ScheduleRecord {
  /** `schedule`: outlives its processes. `held`: fires only while a process declares it. */
  readonly kind: "schedule" | "held";
  readonly identity: string;
  readonly version: string;
  readonly declaration: Declaration;
  /** When the schedule was declared. */
  readonly at: number;
  /** If the record continues the times of earlier records: the number and the time of the first. */
  readonly first?: { readonly id: number; readonly at: number } | undefined;
  readonly previous?: Previous | undefined;
  /** Without an `id`: the siblings that a process has declared together with it. A stored record may lack it. */
  readonly beside?: readonly string[] | undefined;
  /** Orders siblings by age. Default: the number of the message. */
  readonly rank?: number | undefined;
}

/**
 * The schedule was replaced or disposed of, and lasts only while a process still declares it. The record names one message, so it
 * cannot affect a declaration that another node stores at the same time.
 */
export interface Retirement {
  /** `ended` is for a held schedule. */
  readonly kind: "retired" | "ended";
  readonly identity: string;
  readonly record: number;
  readonly at: number;
  /** The same schedule with an `id`, which fires in its place. */
  readonly successor?: string | undefined;
  /** The process that has disposed of a held schedule without `catchUp`. */
  readonly process?: string | undefined;
}

/** The stored schedules in the messages up to `upTo` have added their runs up to the time `at`. */
export interface Checkpoint {
  readonly kind: "checkpoint";
  readonly at: number;
  readonly upTo: number;
  readonly node: string;
}

/** The schedule has added or skipped its runs up to the time `at`. */
export interface Progress {
  readonly kind: "progress";
  readonly identity: string;
  readonly at: number;
  readonly lastRun?: { readonly at: number; readonly job: number } | undefined;
  /** The first run that was skipped after `lastRun`, because a job was unfinished. */
  readonly skippedSince?: number | undefined;
}

/** Asks whether any process declares the schedule in the message `record`. Such a process writes the answer. */
export interface Question {
  readonly kind: "question" | "answer";
  readonly identity: string;
  readonly record: number;
  readonly at: number;
  /** When a running leader gave up waiting for the answer. */
  readonly listedAt?: number;
}

export type Body = ScheduleRecord | Retirement | Checkpoint | Progress | Question;
export type Stored = Entry<ScheduleRecord>;

export function keyOf(body: Body): string | undefined {
  if (isSchedule(body)) return body.identity;
  if (isRetirement(body)) return `retired ${body.record}`;
  if (body.kind === "question" || body.kind === "answer") return `question ${body.identity}`;
  // Stored records may also have the kind `origin`, which is deleted with its schedule.
  if (body.kind === "checkpoint") return body.kind;
  return body.identity && `${body.kind} ${body.identity}${"node" in body ? ` ${body.node}` : ""}`;
}

export function isSchedule(body: Body): body is ScheduleRecord {
  return body.kind === "schedule" || body.kind === "held";
}

export function isRetirement(body: Body): body is Retirement {
  return body.kind === "retired" || body.kind === "ended";
}

export function compactRecord(body: Body): Body {
  if (!isSchedule(body)) return body;
  const { identity, version, at, first, previous, beside, rank } = body;
  const kind = body.kind === "held" ? "held" : "schedule";
  const declaration = compact(body.declaration);
  return { kind, identity, version, declaration, at, first, previous, beside, rank };
}

export function firstOf({ id, body }: Stored): { readonly id: number; readonly at: number } {
  return body.first ?? { id, at: body.at };
}
