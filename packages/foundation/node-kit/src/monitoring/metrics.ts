/** Returns the current values of named counters and gauges. */
export type MetricsSource = () => Readonly<Record<string, number>>;

/**
 * The metrics of everything that runs on a host, with uniform names: `transport_dropped_outbox_full`.
 * @internal
 */
export class MetricsRegistry {
  readonly #sources: Map<string, MetricsSource> = new Map();

  /** Adds a source and returns a function that removes it. A later source of the same name replaces it. */
  add(name: string, source: MetricsSource): () => void {
    this.#sources.set(name, source);
    return () => {
      if (this.#sources.get(name) === source) this.#sources.delete(name);
    };
  }

  read(): Record<string, number> {
    const all: Record<string, number> = {};
    for (const [name, source] of this.#sources)
      for (const [metric, value] of Object.entries(source())) all[snakeCase(`${name}_${metric}`)] = value;
    return all;
  }
}

/**
 * @deprecated Use `MetricsRegistry`.
 * @internal
 */
export class MetricsBoard extends MetricsRegistry {}

/**
 * `gossip:map` and `droppedOutboxFull` become `gossip_map` and `dropped_outbox_full`.
 * @internal
 */
export function snakeCase(name: string): string {
  return name
    .replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
    .replaceAll(/[^a-z0-9_]/g, "_")
    .replaceAll(/__+/g, "_");
}
