import type { ContextPart, ContextQuery } from "../../gen/replica.ts";
import type { MapSettings } from "../../options.ts";
import { Context, firstLeaf, packed, type Run, unpacked } from "./context.ts";
import { digestsMax, fanout } from "./merkle.ts";

/** The usual size of a run in a message. */
export const runBytes = 13;
/** So few runs are sent at once, in place of the digests below their tree node. */
const directMax = 64;
/** A leaf is sent in pages. */
const runsPerPage = 256;
const pagesMax = 64;
/** Grants are not acknowledged, so those of one sync must fit into the transport's outbox. */
const surplusMax = 65_536;

/** Finds where two contexts differ, on the side that has started the sync. It changes neither of them. */
export class ContextSync {
  readonly #own: Context;
  /** The peer's runs, where the digests differ. */
  readonly theirs: Context = new Context();
  /** This node's runs that the peer lacks. */
  readonly surplus: Run[] = [];
  /** About how many bytes the differences take in messages. */
  bytes = 0;
  readonly #frontier: Pick<ContextQuery, "node" | "page">[] = [{ node: 0, page: 0 }];
  #unanswered = 0;

  constructor(own: Context) {
    this.#own = own;
  }

  get hasWork(): boolean {
    return this.#frontier.length > 0;
  }

  get isReading(): boolean {
    return this.hasWork || this.#unanswered > 0;
  }

  takeQueries(): ContextQuery[] {
    const taken = this.#frontier.splice(-digestsMax);
    this.#unanswered += taken.length;
    return taken.map(({ node, page }) => {
      const { high, low } = this.#own.summaryOf(node);
      return { node, page, high, low };
    });
  }

  /** Returns whether the peer has answered any of the queries. */
  receive(queries: readonly ContextQuery[], parts: readonly ContextPart[]): boolean {
    this.#unanswered -= queries.length;
    let hasAnswer = false;
    for (const query of queries) {
      const part = parts.find(({ node }) => node === query.node);
      hasAnswer ||= part !== undefined;
      if (part === undefined) this.#frontier.push(query);
      else if (part.runs) this.#take(query, part);
      else if (part.digests.length > 0 && part.node < firstLeaf) this.#descend(part);
    }
    return hasAnswer;
  }

  #descend({ node, digests }: ContextPart): void {
    this.bytes += 8 * fanout;
    for (let i = 0; i < fanout; i++) {
      const child = node * fanout + 1 + i;
      const { high, low } = this.#own.summaryOf(child);
      if (high !== digests[2 * i] || low !== digests[2 * i + 1])
        this.#frontier.push({ node: child, page: 0 });
    }
  }

  #take({ node, page }: ContextQuery, { runs, hasMore }: ContextPart): void {
    for (const run of unpacked(runs)) this.theirs.add(run);
    this.bytes += runBytes * runs!.openings.length;
    if (hasMore && page + 1 < pagesMax) return void this.#frontier.push({ node, page: page + 1 });
    for (const run of this.#own.runs(node)) {
      if (this.surplus.length >= surplusMax) return;
      if (this.theirs.covers(run)) continue;
      this.surplus.push(run);
      this.bytes += runBytes;
    }
  }
}

/** Answers as many queries as fit into `room` bytes, and at least one. */
export function answerQueries(
  queries: readonly ContextQuery[],
  context: Context,
  room: number,
): ContextPart[] {
  const parts: ContextPart[] = [];
  let left = room;
  for (const { node, page, high, low } of queries.slice(0, digestsMax)) {
    const own = context.summaryOf(node);
    const part: ContextPart = { node, digests: [], hasMore: false };
    const differs = own.high !== high || own.low !== low;
    if (differs && (node >= firstLeaf || own.size <= directMax)) {
      const pages = packed(context.runs(node), runsPerPage);
      for (let i = 0; i < Math.min(page, pagesMax); i++) pages.next();
      part.runs = pages.next().value ?? { openings: [], after: [], upTo: [] };
      part.hasMore = !pages.next().done;
    } else if (differs)
      for (let i = 1; i <= fanout; i++) {
        const child = context.summaryOf(node * fanout + i);
        part.digests.push(child.high, child.low);
      }
    left -= 4 * part.digests.length + 2 * runBytes * (part.runs?.openings.length ?? 0);
    if (left < 0 && parts.length > 0) break;
    parts.push(part);
  }
  return parts;
}

/** What comparisons may add to the average sync. */
const bytesPerSync = 16;
/** However briefly tombstones are kept, a costly comparison is followed by so many syncs without one. */
const plainSyncs = 8;

/**
 * Decides which syncs compare contexts. Equal contexts cost one digest, so every sync does. But in a busy map they always differ.
 * So a comparison is followed by a pause in proportion to its cost, of at most `certificateMs / 100`.
 */
export class ContextSchedule {
  readonly #intervalMs: number;
  readonly #pauseMsMax: number;
  #dueAt: number = Number.NEGATIVE_INFINITY;
  /** How often a complete sync may still end a pause. A new node's first comparison may fail, or be with another new node. */
  #retries = 8;

  constructor({ intervalMs, certificateMs }: Pick<MapSettings<never>, "intervalMs" | "certificateMs">) {
    this.#intervalMs = intervalMs;
    this.#pauseMsMax = Math.max(certificateMs / 100, plainSyncs * intervalMs);
  }

  isDue(now: number): boolean {
    return now >= this.#dueAt;
  }

  /** Call at the end of each sync. `bytes` is undefined if the sync has not compared contexts. */
  ended(bytes: number | undefined, isComplete: boolean, now: number): void {
    if (bytes !== undefined)
      this.#dueAt = now + Math.min(this.#pauseMsMax, (bytes / bytesPerSync) * this.#intervalMs);
    if (isComplete && !this.isDue(now) && this.#retries > 0) {
      this.#retries--;
      this.#dueAt = now;
    }
  }
}
