// Prometheus' text format.

/** The labels of a series, such as `To="a1"`, and its value. */
export type Series<Value> = Iterable<readonly [labels: string, value: Value]>;

/** Labels for a series. The values may be any text. */
export function labelsOf(labels: Readonly<Record<string, string | number>>): string {
  const quoted = (value: string | number): string =>
    `${value}`.replaceAll(/["\\]/g, "\\$&").replaceAll("\n", "\\n");
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${quoted(value)}"`)
    .join();
}

const numberText = (value: number): string =>
  Math.abs(value) === Number.POSITIVE_INFINITY ? `${value > 0 ? "+" : "-"}Inf` : `${value}`;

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

/** Collects metrics, each with its type and an optional description. */
export class MetricsText {
  readonly #lines: string[] = [];

  gauge(name: string, values: number | Series<number>, help?: string): void {
    this.#numbers("gauge", name, values, help);
  }

  counter(name: string, values: number | Series<number>, help?: string): void {
    this.#numbers("counter", name, values, help);
  }

  /** Adds a counter if the name ends with `_total`, and otherwise a gauge. */
  add(name: string, values: number | Series<number>, help?: string): void {
    this.#numbers(name.endsWith("_total") ? "counter" : "gauge", name, values, help);
  }

  histogram(name: string, values: Histogram | Series<Histogram>, help?: string): void {
    this.#header("histogram", name, help);
    for (const [labels, histogram] of values instanceof Histogram ? [["", values] as const] : values)
      this.#lines.push(...histogram.lines(name, labels));
  }

  #numbers(type: string, name: string, values: number | Series<number>, help: string | undefined): void {
    this.#header(type, name, help);
    for (const [labels, value] of typeof values === "number" ? [["", values] as const] : values)
      this.#lines.push(`${name}${braced(labels)} ${numberText(value)}`);
  }

  #header(type: string, name: string, help: string | undefined): void {
    if (help !== undefined) this.#lines.push(`# HELP ${name} ${help}`);
    this.#lines.push(`# TYPE ${name} ${type}`);
  }

  toString(): string {
    return `${this.#lines.join("\n")}\n`;
  }
}
