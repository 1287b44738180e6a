import type { NodeId } from "@coterie/ports";
import type { HistogramData } from "./metrics-text.ts";

/** Returns the current values of named counters and gauges. */
export type MetricsSource = () => Readonly<Record<string, number>>;

/** A metric for Prometheus. */
export interface Metric {
  /** Without the prefix `coterie_`. */
  readonly name: string;
  readonly type: "gauge" | "counter" | "histogram";
  readonly help: string;
  /** How the gauges of the parts that share the label `(other)` are combined. Default: they are added up. */
  readonly combine?: (one: number, other: number) => number;
}

/** How `prometheusMetrics` shows one part of a host, such as a group or a map. */
export interface MetricsDescription {
  /** Begins the names of the gauges and counters, after `coterie_`. Parts of one kind have the same prefix. */
  readonly prefix: string;
  /** Tells the part from others of its kind: `["group", "orders"]`. Each kind has its own name for the label. */
  readonly label?: readonly [name: string, value: string];
  /** The help texts by snake_case key. A value without a text is left out. */
  readonly gauges: Readonly<Record<string, string>>;
  /** As `gauges`. The key `sent_total` also matches the value `sent`. */
  readonly counters: Readonly<Record<string, string>>;
  /** Returns the values of the gauges and counters. Default: the part's source. */
  readonly values?: MetricsSource;
  /** Adds histograms, and series with further labels. */
  readonly more?: (
    add: (metric: Metric, value: number | HistogramData, labels?: Readonly<Record<string, string>>) => void,
  ) => void;
  /** The nodes whose round trips matter to the part. */
  readonly peers?: () => readonly NodeId[];
}

/** What was passed to `host.measure`. */
export interface MeasuredPart {
  readonly name: string;
  readonly source: MetricsSource;
  readonly description?: MetricsDescription | undefined;
}

/** The metrics of everything that runs on a host, with uniform names: `transport_dropped_outbox_full`. */
export class MetricsRegistry {
  readonly #parts: Map<string, MeasuredPart> = new Map();

  /** Adds a source and returns a function that removes it. A later source of the same name replaces it. */
  add(name: string, source: MetricsSource, description?: MetricsDescription): () => void {
    this.#parts.set(name, { name, source, description });
    return () => {
      const part = this.#parts.get(name);
      if (part?.source === source && part.description === description) this.#parts.delete(name);
    };
  }

  parts(): readonly MeasuredPart[] {
    return [...this.#parts.values()];
  }

  read(): Record<string, number> {
    const all: Record<string, number> = {};
    for (const { name, source } of this.#parts.values())
      for (const [metric, value] of Object.entries(source())) all[snakeCase(`${name}_${metric}`)] = value;
    return all;
  }
}

/** `gossip:map` and `droppedOutboxFull` become `gossip_map` and `dropped_outbox_full`. */
export function snakeCase(name: string): string {
  return name
    .replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
    .replaceAll(/[^a-z0-9_]/g, "_")
    .replaceAll(/__+/g, "_");
}
