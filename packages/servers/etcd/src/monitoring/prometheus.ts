// Prometheus' text format.

/** The labels of a series, such as `To="a1"`, and its value. */
export type Series<Value> = Iterable<readonly [labels: string, value: Value]>;

const braced = (labels: string): string => (labels === "" ? "" : `{${labels}}`);

/** The bounds of buckets that double, starting at `first`. */
export function doubling(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => first * 2 ** i);
}

export class Histogram {
  readonly #bounds: readonly number[];
  /** The last count is that of values above all bounds. */
  readonly #counts: number[];
  #sum = 0;

  constructor(bounds: readonly number[]) {
    this.#bounds = bounds;
    this.#counts = Array.from({ length: bounds.length + 1 }, () => 0);
  }

  observe(value: number, times: number = 1): void {
    let at = 0;
    while (at < this.#bounds.length && value > this.#bounds[at]!) at++;
    this.#counts[at]! += times;
    this.#sum += value * times;
  }

  lines(name: string, labels: string): string[] {
    let count = 0;
    const buckets = this.#counts.map((inBucket, i) => {
      count += inBucket;
      return `${name}_bucket{${labels}${labels && ","}le="${this.#bounds[i] ?? "+Inf"}"} ${count}`;
    });
    return [
      ...buckets,
      `${name}_sum${braced(labels)} ${this.#sum}`,
      `${name}_count${braced(labels)} ${count}`,
    ];
  }
}

/** Collects metrics, each with its type. */
export class MetricsText {
  readonly #lines: string[] = [];

  gauge(name: string, values: number | Series<number>): void {
    this.#numbers("gauge", name, values);
  }

  counter(name: string, values: number | Series<number>): void {
    this.#numbers("counter", name, values);
  }

  histogram(name: string, values: Histogram | Series<Histogram>): void {
    this.#lines.push(`# TYPE ${name} histogram`);
    for (const [labels, histogram] of values instanceof Histogram ? [["", values] as const] : values)
      this.#lines.push(...histogram.lines(name, labels));
  }

  #numbers(type: string, name: string, values: number | Series<number>): void {
    this.#lines.push(`# TYPE ${name} ${type}`);
    for (const [labels, value] of typeof values === "number" ? [["", values] as const] : values)
      this.#lines.push(`${name}${braced(labels)} ${value}`);
  }

  toString(): string {
    return `${this.#lines.join("\n")}\n`;
  }
}
