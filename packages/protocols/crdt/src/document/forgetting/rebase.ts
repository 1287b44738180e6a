import { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import type { ElementId } from "../../sequence/content.ts";
import type { Engine } from "../../sequence/engine.ts";
import { inCanonicalOrder } from "../../sequence/formats/canonical-order.ts";
import { ElementsAt } from "../../sequence/history/elements-at.ts";
import { type Past, pastOf } from "../../sequence/history/time-travel.ts";
import { INSERT_LEFT, INSERT_RIGHT, type Kind, REMOVE_FORWARD, ROOT } from "../../sequence/log.ts";
import type { Version } from "../../sequence/version.ts";
import { BASE } from "../version.ts";

/** The parent of an element: the side of the parent on which the element is, and the parent's replica and sequence number. */
export type Parent = readonly [kind: Kind, refReplica: number, refSeq: number];

/** What has become of an element: its index in the new sequence, if it is visible there, and its replica id there. */
export interface Outcome {
  readonly index: number | undefined;
  readonly author: string;
}

export const underRoot: Parent = [INSERT_RIGHT, ROOT, 0];

/** Adds a placeholder to an empty text or list. Texts that were already empty when history was discarded have one, too. */
export function insertPlaceholder({ sequence, content }: Engine): void {
  const base = sequence.replicas.intern(BASE);
  content.commitDropped(base, 1);
  sequence.insertUnder(base, 1, ...underRoot, true);
}

/**
 * Rebases a text or list onto a new epoch. The content at the version becomes one run by replica `~`, without tombstones,
 * followed by the later operations.
 *
 * All later operations were made by replicas that had seen the whole version. So each of them refers either to a later element,
 * or to a gap between two elements of the base. It does not matter which tombstone in the gap an operation names. In the new
 * sequence, the gap is the position to the left of the next element, where Fugue also inserts text typed in the gap. A hidden
 * placeholder marks the end.
 *
 * Subclasses refine this for movable lists and rich texts.
 */
export class Rebase {
  protected readonly old: Engine;
  protected readonly fresh: Engine;
  protected readonly past: Past;
  /** The internal number of `~` in the new sequence. */
  protected readonly base: number;
  /** The elements of the old sequence at the version. */
  protected elements!: ElementsAt;

  /** Whether version 1 has begun the epoch, so that the base must equal the one that it has built. */
  isLegacy = false;

  /** `at` contains the number of operations in the old sequence for each replica id. */
  constructor(old: Engine, at: Version, fresh: Engine) {
    this.old = old;
    this.fresh = fresh;
    this.base = fresh.sequence.replicas.intern(BASE);
    this.past = pastOf(old.sequence, at);
  }

  run(): void {
    const { log } = this.old.sequence;
    this.elements = this.#elementsAt();
    this.layBase();
    this.insert(this.base, 1, this.behind(this.elements.count));
    this.afterBase();
    inCanonicalOrder(this.old.sequence, this.past.seen.entries(), (replica, run) => {
      const skip = Math.max(0, this.past.seen[replica]! - log.seq(run));
      if (log.kind(run) <= INSERT_LEFT) this.#insertions(replica, run, skip);
      else this.#removals(replica, run, skip);
    });
    this.fresh.sequence.observer?.committed?.();
  }

  /** After `run`, the outcome for each visible element of the old sequence, in order. */
  *outcomes(): Generator<Outcome> {
    const { tree } = this.old.sequence;
    const { sequence } = this.fresh;
    if (tree.isEmpty) return;
    tree.toStart();
    do {
      const { replica, seq: first, size, removed } = tree;
      for (let seq = first; !removed && seq < first + size; seq++) {
        const at = this.elements.find(replica, seq);
        const [author, place] = at
          ? [this.base, at.visible ? at.rank : this.elements.count]
          : this.#element(replica, seq);
        yield { index: sequence.indexOf(author, place), author: sequence.replicas.id(author) };
      }
    } while (tree.nextSpan());
  }

  /** Whether an element was visible at the version. */
  protected isVisible(replica: number, seq: number): boolean {
    if (this.past.removed[replica]!.has(seq)) return false;
    const { content, sequence } = this.old;
    return content.plain || !content.hides(replica, sequence.log.contentOf(replica, seq));
  }

  /** Inserts the visible content at the version, in order. */
  protected layBase(): void {
    const { log } = this.old.sequence;
    let rank = 0;
    for (const { replica, seq: first, size, visible } of this.elements.inOrder) {
      if (!visible) continue;
      for (let seq = first; seq < first + size;) {
        const at = log.contentOf(replica, seq);
        const inRun = Math.min(log.last(log.runOf(replica, seq)) + 1, first + size) - seq;
        const piece = this.old.content.runLength(replica, at, inRun);
        this.copy(this.base, piece, this.behind(rank), replica, at);
        rank += piece;
        seq += piece;
      }
    }
  }

  protected afterBase(): void {}

  /** Inserts elements with the content of elements in the old sequence, unless that content was erased. */
  protected copy(author: number, size: number, parent: Parent, replica: number, at: number): void {
    const { content } = this.fresh;
    if (this.old.content.isDropped(replica, at)) {
      this.insert(author, size, parent);
      return;
    }
    const writer = new Writer();
    this.old.content.write(writer, replica, at, at + size);
    content.commit(author, content.stage(new Reader(writer.bytes()), size), size);
    content.unstage(0);
    this.fresh.sequence.insertUnder(author, size, ...parent, false);
  }

  /** Inserts elements without content. */
  protected insert(author: number, size: number, parent: Parent): void {
    this.fresh.content.commitDropped(author, size);
    this.fresh.sequence.insertUnder(author, size, ...parent, true);
  }

  /** The rank of an element among the elements of the base; undefined if the element was removed before the version. */
  protected rankOf(replica: number, seq: number): number | undefined {
    const { rank, visible } = this.elements.of(replica, seq);
    return visible ? rank : undefined;
  }

  /** Maps the id of an element from the old sequence to the new one. If the element was discarded, returns the placeholder. */
  protected idOf({ replica, seq }: ElementId): ElementId {
    const [author, place] = this.#element(this.old.sequence.replicas.find(replica)!, seq);
    return { replica: this.fresh.sequence.replicas.id(author), seq: place };
  }

  /** The parent of a new element right after the first `rank` elements of the base. */
  protected behind(rank: number): Parent {
    return rank === 0 ? underRoot : [INSERT_RIGHT, this.base, rank - 1];
  }

  #elementsAt(): ElementsAt {
    const { replicas } = this.old.sequence;
    const base = replicas.find(BASE);
    // The placeholder of an earlier epoch was never visible, so treat it as removed.
    if (base !== undefined) this.past.removed[base]!.add(lastPlace(this.old, base));
    return new ElementsAt(this.old.sequence, this.past.seen, (replica, seq) => this.isVisible(replica, seq));
  }

  #insertions(replica: number, run: number, skip: number): void {
    const { log } = this.old.sequence;
    const end = log.last(run) + 1;
    let seq = log.seq(run) + skip;
    let parent = this.#gap(
      skip > 0 ? [INSERT_RIGHT, replica, seq - 1] : [log.kind(run), log.refReplica(run), log.refSeq(run)],
    );
    const author = this.#author(replica);
    while (seq < end) {
      const at = log.contentOf(replica, seq);
      const size = this.old.content.runLength(replica, at, end - seq);
      this.copy(author, size, parent, replica, at);
      seq += size;
      parent = [INSERT_RIGHT, author, seq - 1 - this.past.seen[replica]!];
    }
  }

  #removals(replica: number, run: number, skip: number): void {
    const { log } = this.old.sequence;
    const author = this.#author(replica);
    const step = log.kind(run) === REMOVE_FORWARD ? 1 : -1;
    for (let i = skip; i < log.size(run); i++) {
      const [target, seq] = this.#element(log.refReplica(run), log.refSeq(run) + step * i);
      this.fresh.sequence.removeRun(author, 1, REMOVE_FORWARD, target, seq);
    }
  }

  /** Maps a parent from the old sequence to the new one. */
  #gap([kind, refReplica, refSeq]: Parent): Parent {
    if (refReplica === ROOT) return [INSERT_LEFT, this.base, 0];
    if (refSeq >= this.past.seen[refReplica]!)
      return [kind, this.#author(refReplica), refSeq - this.past.seen[refReplica]!];
    const { rank, visible } = this.elements.of(refReplica, refSeq);
    return [INSERT_LEFT, this.base, rank + (visible && kind === INSERT_RIGHT ? 1 : 0)];
  }

  #element(replica: number, seq: number): [replica: number, seq: number] {
    const before = this.past.seen[replica]!;
    if (seq >= before) return [this.#author(replica), seq - before];
    return [this.base, this.rankOf(replica, seq) ?? this.elements.count];
  }

  #author(replica: number): number {
    return this.fresh.sequence.replicas.intern(this.old.sequence.replicas.id(replica));
  }
}

/** The position of the placeholder in the content of `~`. Only hidden elements follow it. */
function lastPlace({ sequence, content }: Engine, base: number): number {
  let last = sequence.log.inserted(base) - 1;
  while (content.hides(base, last)) last--;
  return last;
}
