// What a calm world records about its costs, and helpers to judge them.
import type { Change, Operation, World } from "./program.ts";
import type { Use } from "./use.ts";

/** The result of the program's `measure` at one time. */
export interface Sample {
  readonly atMs: number;
  readonly values: Readonly<Record<string, number>>;
}

/** A node from one start to the next stop. */
export interface Process<Node> {
  readonly id: string;
  readonly node: Node;
  /** Taken every five seconds, before and after each load, and before the node closes. */
  readonly samples: Sample[];
}

/** A stream or a burst, with the quiet time after it. */
export interface Load {
  readonly kind: "stream" | "burst";
  readonly fromMs: number;
  readonly untilMs: number;
}

/** A world that has ended. */
export interface Ending<Node, Call> {
  readonly use: Use;
  readonly history: readonly Operation<Call>[];
  readonly changes: readonly Change[];
  readonly loads: readonly Load[];
  readonly processes: readonly Process<Node>[];
  /** The processes that still run. */
  readonly running: readonly Process<Node>[];
  readonly warnings: World<Node>["warnings"];
  /** From when the world should have been idle, and when the final calls began. */
  readonly idle: { readonly fromMs: number; readonly untilMs: number };
  except(name: string): void;
}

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
