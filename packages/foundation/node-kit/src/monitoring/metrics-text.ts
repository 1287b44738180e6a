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

/** A histogram as plain data. */
export interface HistogramData {
  readonly bounds: readonly number[];
  /** The number of values in each bucket. The last count is that of values above all bounds. */
  readonly counts: readonly number[];
  readonly sum: number;
}

function histogramLines(name: string, labels: string, { bounds, counts, sum }: HistogramData): string[] {
  let count = 0;
  const buckets = counts.map((inBucket, i) => {
    count += inBucket;
    return `${name}_bucket{${labels}${labels && ","}le="${bounds[i] ?? "+Inf"}"} ${count}`;
  });
  return [...buckets, `${name}_sum${braced(labels)} ${sum}`, `${name}_count${braced(labels)} ${count}`];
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

  get data(): HistogramData {
    return { bounds: this.#bounds, counts: [...this.#counts], sum: this.#sum };
  }

  lines(name: string, labels: string): string[] {
    return histogramLines(name, labels, this.data);
  }
}

/** Collects metrics, each with its type and an optional description. */
export class MetricsText {
  readonly #lines: string[] = [];
  readonly #descriptions: Readonly<Record<string, string>>;

  /** `descriptions` apply to the metrics that are added without one. */
  constructor(descriptions: Readonly<Record<string, string>> = {}) {
    this.#descriptions = descriptions;
  }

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

  /** Adds a value of which nothing but its name is known. */
  untyped(name: string, values: Series<number>, help?: string): void {
    this.#numbers("untyped", name, values, help);
  }

  histogram(name: string, values: Histogram | Series<Histogram | HistogramData>, help?: string): void {
    this.#header("histogram", name, help);
    for (const [labels, histogram] of values instanceof Histogram ? [["", values] as const] : values)
      this.#lines.push(...histogramLines(name, labels, "data" in histogram ? histogram.data : histogram));
  }

  #numbers(type: string, name: string, values: number | Series<number>, help: string | undefined): void {
    this.#header(type, name, help);
    for (const [labels, value] of typeof values === "number" ? [["", values] as const] : values)
      this.#lines.push(`${name}${braced(labels)} ${numberText(value)}`);
  }

  #header(type: string, name: string, help: string | undefined = this.#descriptions[name]): void {
    if (help !== undefined)
      this.#lines.push(`# HELP ${name} ${help.replaceAll("\\", "\\\\").replaceAll("\n", "\\n")}`);
    this.#lines.push(`# TYPE ${name} ${type}`);
  }

  toString(): string {
    return `${this.#lines.join("\n")}\n`;
  }
}
