import { firstWhere } from "@coterie/state-machine";
import type { Horizon, Span } from "../../gen/dht.ts";
import { type Identifier, straight } from "../identifiers.ts";
import { checksumOf } from "./entry-store.ts";

/**
 * For each identifier, the latest date of a tombstone that was dropped in its range, or 0. A replica has all acknowledged values
 * up to that date, so an older value that it lacks was deleted or has failed.
 */
export class Horizons {
  /** Sorted and disjoint. Spans that touch have different dates. */
  readonly spans: readonly Horizon[];
  readonly latestMs: number;

  constructor(spans: readonly Horizon[] = []) {
    this.spans = spans;
    this.latestMs = spans.reduce((latest, { wallMs }) => Math.max(latest, wallMs), 0);
  }

  at(id: Identifier): number {
    const span = this.spans[this.#firstEndingAfter(id)];
    return span !== undefined && span.from <= id ? span.wallMs : 0;
  }

  /** The horizons in (after, upTo], sorted. */
  within(after: Identifier, upTo: Identifier): Horizon[] {
    return after === upTo
      ? [...this.spans]
      : straight(after, upTo)
          .toReversed()
          .flatMap((span) => this.in(span));
  }

  in({ from, to }: Span): Horizon[] {
    return this.spans
      .slice(this.#firstEndingAfter(from), this.#firstEndingAfter(to) + 1)
      .filter((span) => span.from < to)
      .map((span) => ({ from: Math.max(from, span.from), to: Math.min(to, span.to), wallMs: span.wallMs }));
  }

  /** A checksum of the horizons in (after, upTo], which is 0 if there are none. */
  sum(after: Identifier, upTo: Identifier): number {
    const spans = this.spans.length > 0 ? this.within(after, upTo) : [];
    return spans.length > 0
      ? checksumOf(spans.map(({ from, to, wallMs }) => `${from} ${to} ${wallMs}`).join())
      : 0;
  }

  /** Takes the later date everywhere, but none of `added` beyond `limitMs`. The added spans must be disjoint. */
  raised(added: readonly Horizon[], limitMs: number = Number.POSITIVE_INFINITY): Horizons {
    const other = new Horizons(added.toSorted((one, next) => one.from - next.from));
    const ends = new Set([...this.spans, ...added].flatMap(({ from, to }) => [from, to]));
    const points = [...ends].sort((one, next) => one - next);
    const spans: Horizon[] = [];
    let hasRisen = false;
    for (const [i, from] of points.slice(0, -1).entries()) {
      const [to, own, last] = [points[i + 1]!, this.at(from), spans.at(-1)];
      const wallMs = Math.max(own, Math.min(other.at(from), limitMs));
      hasRisen ||= wallMs > own;
      if (last?.to === from && last.wallMs === wallMs) last.to = to;
      else if (wallMs > 0) spans.push({ from, to, wallMs });
    }
    return hasRisen ? new Horizons(spans) : this;
  }

  without(after: Identifier, upTo: Identifier): Horizons {
    return new Horizons(after === upTo ? [] : this.within(upTo, after));
  }

  #firstEndingAfter(id: Identifier): number {
    return firstWhere(0, this.spans.length, (at) => this.spans[at]!.to > id);
  }
}
