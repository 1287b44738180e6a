import type { Content } from "../content.ts";
import { type Joinable, type Step, Steps } from "../events/changes.ts";
import type { ShownContent } from "../events/watch.ts";
import { INSERT_LEFT, REMOVE_FORWARD } from "../log.ts";
import type { Sequence } from "../sequence.ts";
import { checkKnown, type Version } from "../version.ts";

/**
 * The content at a version. The order of elements never changes, so this function only selects the elements that existed and
 * were not removed, without undoing or replaying operations. Elements removed later are included if their content was kept.
 * O(elements).
 */
export function contentAt<Inserted extends Joinable>(
  sequence: Sequence,
  content: ShownContent<Inserted>,
  version: Version,
): Inserted {
  let all = content.nothing;
  eachKept(sequence, content, [pastOf(sequence, version)], (replica, from, to, [there]) => {
    if (there) all = content.join(all, content.read(replica, from, to));
  });
  return all;
}

/** The steps from one version to another, forwards or backwards. O(elements). */
export function difference<Inserted extends Joinable>(
  sequence: Sequence,
  content: ShownContent<Inserted>,
  before: Version,
  after: Version,
): readonly Step<Inserted>[] {
  const steps = new Steps(content.nothing, content.join);
  let index = 0;
  const pasts = [pastOf(sequence, before), pastOf(sequence, after)];
  eachKept(sequence, content, pasts, (replica, from, to, [was, is]) => {
    if (was && !is) steps.removed(index, to - from);
    if (is && !was) steps.inserted(index, content.read(replica, from, to));
    if (is) index += to - from;
  });
  return steps.take();
}

/** Like eachElement, but passes the positions of the content, and skips erased and hidden elements. */
function eachKept(
  sequence: Sequence,
  content: Content,
  pasts: readonly Past[],
  visit: (replica: number, from: number, to: number, there: readonly boolean[]) => void,
): void {
  eachElement(sequence, pasts, (replica, seq, size, there) => {
    const first = sequence.log.contentOf(replica, seq);
    for (let at = first; at < first + size;) {
      const count = content.runLength(replica, at, first + size - at);
      if (!content.isDropped(replica, at) && !content.hides(replica, at))
        visit(replica, at, at + count, there);
      at += count;
    }
  });
}

/** Which elements existed at a version. */
export interface Past {
  /** For each replica, the number of its operations in the version. */
  readonly seen: readonly number[];
  /** For each replica, its removed elements. */
  readonly removed: readonly Set<number>[];
}

/** Throws UnknownVersionError if this replica lacks operations in the version. */
export function pastOf(sequence: Sequence, version: Version): Past {
  const { log, replicas } = sequence;
  checkKnown(version, (id) => {
    const replica = replicas.find(id);
    return replica === undefined ? 0 : log.next(replica);
  });
  const seen = Array.from({ length: replicas.size }, (_, replica) => version.get(replicas.id(replica)) ?? 0);
  return { seen, removed: removedBy(sequence, seen) };
}

/** Visits all elements in document order, in ranges that exist in the same versions. */
export function eachElement(
  { tree }: Sequence,
  pasts: readonly Past[],
  visit: (replica: number, seq: number, size: number, there: readonly boolean[]) => void,
): void {
  if (tree.isEmpty) return;
  const thereAt = (replica: number, seq: number): boolean[] =>
    pasts.map(({ seen, removed }) => seq < seen[replica]! && !removed[replica]!.has(seq));
  tree.toStart();
  do {
    const { replica, seq: first } = tree;
    const end = first + tree.size;
    for (let seq = first; seq < end;) {
      const there = thereAt(replica, seq);
      let next = seq + 1;
      while (next < end && thereAt(replica, next).every((is, past) => is === there[past])) next++;
      visit(replica, seq, next - seq, there);
      seq = next;
    }
  } while (tree.nextSpan());
}

/** Whether content that existed at a version was removed later, and then erased. O(operations). */
export function isErasedSince(sequence: Sequence, content: Content, version: Version): boolean {
  const { seen, removed } = pastOf(sequence, version);
  let isErased = false;
  eachRemoved(sequence, (replica, seq) => {
    if (isErased || seq >= seen[replica]! || removed[replica]!.has(seq)) return;
    const at = sequence.log.contentOf(replica, seq);
    isErased = content.isDropped(replica, at) || content.lacksValue?.(replica, at) === true;
  });
  return isErased;
}

/** The number of elements that a replica inserted before its operation `seq`. */
export function insertedBefore({ log }: Sequence, replica: number, seq: number): number {
  if (seq === log.next(replica)) return log.inserted(replica);
  const run = log.runOf(replica, seq);
  return log.content(run) + (log.kind(run) <= INSERT_LEFT ? seq - log.seq(run) : 0);
}

/** For each replica, its elements that were removed by the operations in `seen`. */
function removedBy({ log, replicas }: Sequence, seen: readonly number[]): Set<number>[] {
  const removed = Array.from({ length: replicas.size }, () => new Set<number>());
  log.eachRun((replica, run) => {
    if (log.kind(run) <= INSERT_LEFT) return;
    const count = Math.min(log.size(run), seen[replica]! - log.seq(run));
    const step = log.kind(run) === REMOVE_FORWARD ? 1 : -1;
    for (let i = 0; i < count; i++) removed[log.refReplica(run)]!.add(log.refSeq(run) + step * i);
  });
  return removed;
}

/** Visits all elements that were removed. An element that was removed several times is visited several times. */
export function eachRemoved({ log }: Sequence, visit: (replica: number, seq: number) => void): void {
  log.eachRun((_, run) => {
    if (log.kind(run) <= INSERT_LEFT) return;
    const lowest = log.lowestRef(run);
    for (let seq = lowest; seq < lowest + log.size(run); seq++) visit(log.refReplica(run), seq);
  });
}

/**
 * Erases the content of all removed elements. The bytes may be from a replica that keeps its history, and then still contain
 * this content. A replica without history must erase it, so that it writes the same bytes as its peers. O(operations).
 */
export function dropRemoved(sequence: Sequence, content: Content): void {
  eachRemoved(sequence, (replica, seq) => content.drop(replica, sequence.log.contentOf(replica, seq), 1));
}
