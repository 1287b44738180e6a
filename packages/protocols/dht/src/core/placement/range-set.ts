import { firstWhere } from "@coterie/state-machine";
import type { Span } from "../../gen/dht.ts";
import { type Identifier, identifierBits, straight } from "../identifiers.ts";

/** A set of identifiers, as sorted spans that neither overlap nor touch. */
export class RangeSet {
  readonly spans: readonly Span[];

  constructor(spans: readonly Span[] = []) {
    this.spans = spans;
  }

  has(id: Identifier): boolean {
    const span = this.spans[this.#after(id) - 1];
    return span !== undefined && id < span.to;
  }

  /** Whether the set contains all of (after, upTo]. */
  covers(after: Identifier, upTo: Identifier): boolean {
    return straight(after, upTo).every(({ from, to }) => {
      const span = this.spans[this.#after(from) - 1];
      return span !== undefined && to <= span.to;
    });
  }

  /** The gaps between the spans of this set. */
  *gaps(): Generator<Span> {
    let from = 0;
    for (const span of this.spans) {
      if (span.from > from) yield { from, to: span.from };
      from = span.to;
    }
    const to = 2 ** identifierBits;
    if (from < to) yield { from, to };
  }

  with(after: Identifier, upTo: Identifier): RangeSet {
    return this.union(straight(after, upTo));
  }

  /** The parts of this set in (after, upTo]. */
  within(after: Identifier, upTo: Identifier): readonly Span[] {
    return after === upTo ? this.spans : this.without(upTo, after).spans;
  }

  intersection(others: readonly Span[]): RangeSet {
    const parts = others.flatMap((other) =>
      this.spans.map(({ from, to }) => ({ from: Math.max(from, other.from), to: Math.min(to, other.to) })),
    );
    return new RangeSet().union(parts.filter(({ from, to }) => from < to));
  }

  union(added: readonly Span[]): RangeSet {
    let { spans } = this;
    for (const { from, to } of added) {
      const touching = spans.filter((span) => span.from <= to && span.to >= from);
      const first = spans.findLastIndex((span) => span.to < from) + 1;
      const merged = {
        from: Math.min(from, ...touching.map((span) => span.from)),
        to: Math.max(to, ...touching.map((span) => span.to)),
      };
      spans = spans.toSpliced(first, touching.length, merged);
    }
    return new RangeSet(spans);
  }

  without(after: Identifier, upTo: Identifier): RangeSet {
    let { spans } = this;
    for (const { from, to } of straight(after, upTo))
      spans = spans.flatMap((span) => {
        if (span.to <= from || span.from >= to) return [span];
        const left = [
          { from: span.from, to: from },
          { from: to, to: span.to },
        ];
        return left.filter((one) => one.from < one.to);
      });
    return new RangeSet(spans);
  }

  /** The number of spans that begin at or before an identifier. */
  #after(id: Identifier): number {
    return firstWhere(0, this.spans.length, (at) => this.spans[at]!.from > id);
  }
}
