import { checkBoolean, checkCount, checkOptions as checkNames, describe } from "../arguments.ts";
import { refuseAsync } from "../callbacks.ts";
import { InvalidArgumentError } from "../errors.ts";
import type { EncodeOptions } from "../sequence/formats/body.ts";
import { limitsOf, SEQUENCE_OPTIONS, type SequenceOptions } from "../sequence/options.ts";
import { checkDocumentReplica } from "./version.ts";

export interface DocumentOptions extends SequenceOptions {
  /**
   * The ids of all replicas that must have seen history before `forget` discards it. This replica always counts. To
   * list it, give it an `unsafeReplicaId`: a label in `replica` is refused. Without members, `forget` does nothing.
   */
  readonly members?: readonly string[];
  /**
   * A wall clock in milliseconds since the epoch (an integer), for last-writer-wins registers. Without a clock, the write that
   * has seen more changes wins. Writing a register throws if the time is not from 0 to 2^52 - 2^32.
   */
  readonly nowMs?: () => number;
  /**
   * Keep removed content and all changes, for `at` and `diff`. Default false. Must be the same on all replicas, because a
   * replica cannot show content that other replicas have discarded.
   */
  readonly history?: boolean;
  /**
   * Maximum size of lattice changes kept for replicas that lack them, in bytes. Replicas that are further behind receive a
   * part of the state. Each change takes about 400 bytes of memory beyond its size. Default 1 MiB, or 256 MiB with `history`.
   */
  readonly historyBytesMax?: number;
  /** Maximum number of texts and lists in the document. Default 1,048,576. */
  readonly partsMax?: number;
}

export interface DocumentEncodeOptions extends EncodeOptions {
  /** @deprecated There is only one format. */
  readonly compact?: true;
}

const OPTIONS = [...SEQUENCE_OPTIONS, "members", "nowMs", "historyBytesMax", "partsMax"];

export function checkOptions(options: DocumentOptions): void {
  checkNames(options, OPTIONS);
  const { replica, unsafeReplicaId, members, nowMs, history, historyBytesMax = 1, partsMax = 1 } = options;
  for (const given of [replica, unsafeReplicaId]) if (given !== undefined) checkDocumentReplica(given);
  limitsOf(options);
  checkBoolean("history", history);
  checkCount("historyBytesMax", historyBytesMax);
  checkCount("partsMax", partsMax);
  refuseAsync("nowMs", nowMs);
  if (nowMs !== undefined && typeof nowMs !== "function")
    throw new InvalidArgumentError(`nowMs must be a function that returns the time, not ${describe(nowMs)}.`);
  if (members === undefined) return;
  if (!Array.isArray(members))
    throw new InvalidArgumentError(`members must be an array of replica ids, not ${describe(members)}.`);
  for (const member of members) checkDocumentReplica(member);
  // A label would match no member, so history would never be discarded.
  if (replica !== undefined && unsafeReplicaId === undefined)
    throw new InvalidArgumentError("With members, use the option unsafeReplicaId instead of replica.");
}
