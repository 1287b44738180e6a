// Helpers to judge what a calm world has spent.
import type { Process } from "./program.ts";

/** How much a counter has grown on all processes together. */
export function growthOf(
  processes: readonly Process<unknown>[],
  name: string,
  { fromMs, untilMs }: { readonly fromMs: number; readonly untilMs: number } = {
    fromMs: 0,
    untilMs: Number.POSITIVE_INFINITY,
  },
): number {
  const valueAt = ({ samples }: Process<unknown>, ms: number): number =>
    samples.findLast(({ atMs }) => atMs <= ms)?.values[name] ?? 0;
  return processes.reduce((sum, one) => sum + valueAt(one, untilMs) - valueAt(one, fromMs), 0);
}

/** The value that this share of the values does not exceed, or 0 without values. */
export function quantileOf(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.floor(share * (values.length - 1))] ?? 0;
}
