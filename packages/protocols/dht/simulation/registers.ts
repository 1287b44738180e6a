import type { Operation } from "@coterie/simulation";

/** Writes a number, or deletes with `null`. Without `value` it reads. Each number is written once. */
export interface Call {
  readonly op: "put" | "get" | "delete";
  readonly key: string;
  readonly value?: number;
}

type Write = Operation<Call>;

/**
 * A table with fixed members is a regular register per key: a read returns the last write that was confirmed before it began, or
 * a concurrent or later one. Returns what is wrong.
 */
export function judge(history: readonly Operation<Call>[]): string | undefined {
  for (const read of history) {
    if (read.input.op !== "get" || read.outcome !== "ok") continue;
    const { key } = read.input;
    const writes = history.filter(({ input }) => input.key === key && input.op !== "get");
    const seen = (read.output ?? undefined) as number | undefined;
    // No value: before the first write, or after any deletion.
    const sources: readonly (Write | undefined)[] =
      seen === undefined
        ? [undefined, ...writes.filter(({ input }) => input.op === "delete")]
        : writes.filter(({ input }) => input.value === seen);
    if (sources.length === 0) return `${key} was read as ${seen}, which was never written`;
    const isOld = (source: Write | undefined): boolean =>
      writes.some(
        (later) =>
          later.outcome === "ok" &&
          later.completedAt! < read.invokedAt &&
          (source === undefined || (source.completedAt ?? Number.POSITIVE_INFINITY) < later.invokedAt) &&
          (source === undefined || source.outcome === "ok"),
      );
    if (sources.every(isOld))
      return `${key} was read as ${seen} at ${read.invokedAt} ms, though it had been overwritten before`;
  }
  return undefined;
}
