import type { Reader } from "../bytes/reader.ts";
import type { Writer } from "../bytes/writer.ts";

/** Identifies an element on all replicas. */
export interface ElementId {
  readonly replica: string;
  readonly seq: number;
}

/**
 * The content of a sequence's elements. For each replica, there is one entry per element, in the order of insertion. The
 * structure of a sequence contains only ids, so texts and lists differ only in this store.
 *
 * Received content is staged first, and committed when the whole update has been validated.
 */
export interface Content {
  /** Identifies the type of content in encodings. */
  readonly tag: number;
  /** Decodes and validates the content of `count` elements, and stages it. Returns its position among the staged entries. */
  stage(reader: Reader, count: number): number;
  /** Stages elements whose content was erased. */
  stageDropped(count: number): number;
  /** Appends staged content to that of a replica. */
  commit(replica: number, stagedAt: number, count: number): void;
  /** Appends elements whose content was erased or will be filled in later. */
  commitDropped(replica: number, count: number): void;
  /** The number of staged entries. */
  readonly staged: number;
  /** Removes staged entries from `length` on. */
  unstage(length: number): void;
  /** Whether staged content equals a replica's content. Erased content counts as equal to any content. */
  matches(replica: number, at: number, stagedAt: number, count: number): boolean;
  /** Writes the content of the entries `[from, to)`. None of them may be erased. */
  write(writer: Writer, replica: number, from: number, to: number): void;
  /** The length of the run that starts at `at`, in which the entries are all erased or all present; at most `count`. */
  runLength(replica: number, at: number, count: number): number;
  isDropped(replica: number, at: number): boolean;
  /** Whether the value of an entry was erased, although the rest of the entry is kept. */
  lacksValue?(replica: number, at: number): boolean;
  lacksValueStaged?(at: number): boolean;
  /** Erases the content of `count` elements. */
  drop(replica: number, at: number, count: number): void;
  /** Decodes the content of elements that already exist, for documents without history. */
  fill(replica: number, at: number, reader: Reader, count: number): void;
  /** Whether the content contains characters of several elements, which a position could split. */
  readonly mayCut: boolean;
  /** Whether a position before entry `at` would split a character. */
  splits(replica: number, at: number): boolean;
  splitsStaged(at: number): boolean;
  /** Whether all entries are visible and no entry refers to other elements. */
  readonly plain: boolean;
  /** The elements that staged entries refer to. They must be known before the entries can be applied. */
  references(stagedAt: number, count: number): readonly ElementId[];
  /** Whether an entry is always hidden, such as a mark. Hidden elements are separate children of the root. */
  hides(replica: number, at: number): boolean;
  hidesStaged(at: number): boolean;
  /** Whether an entry can be removed. An entry that only refers to other entries cannot. Erased entries count as removable. */
  removable(replica: number, at: number): boolean;
  removableStaged(at: number): boolean;
}

/** Content without hidden entries or references. */
export class PlainContent {
  readonly plain: boolean = true;

  references(_stagedAt: number, _count: number): readonly ElementId[] {
    return [];
  }

  hides(_replica: number, _at: number): boolean {
    return false;
  }

  hidesStaged(_at: number): boolean {
    return false;
  }

  removable(_replica: number, _at: number): boolean {
    return true;
  }

  removableStaged(_at: number): boolean {
    return true;
  }
}
