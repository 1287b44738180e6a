import type { Better } from "./bench.ts";

export function median(figures: readonly number[]): number {
  const sorted = figures.toSorted((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
}

/** The smallest figure that this share of the figures does not exceed. */
export function quantile(figures: readonly number[], share: number): number {
  return figures.toSorted((a, b) => a - b)[Math.ceil(figures.length * share) - 1]!;
}

/** Whether the mean of the last three figures is within 5 % of the mean of the three before them. */
export function isLevel(figures: readonly number[]): boolean {
  const sum = (some: readonly number[]): number => some.reduce((sum, figure) => sum + figure, 0);
  return figures.length >= 6 && Math.abs(sum(figures.slice(-3)) / sum(figures.slice(-6, -3)) - 1) <= 0.05;
}

/** Returns the ratio of our figure to the best peer's figure. Above 1, ours is better. `undefined` if no peer has a figure. */
export function ratioToBest(
  ours: number,
  peers: Readonly<Record<string, number | undefined>>,
  better: Better,
): number | undefined {
  const figures = Object.values(peers).filter((figure) => figure !== undefined);
  if (figures.length === 0 || Number.isNaN(ours)) return undefined;
  const best = better === "higher" ? Math.max(...figures) : Math.min(...figures);
  // Both may be 0.
  if (ours === best) return 1;
  return better === "higher" ? ours / best : best / ours;
}

/** A copy in random order (Fisher and Yates). */
export function shuffled<T>(items: readonly T[], random: () => number = Math.random): T[] {
  const order = [...items];
  for (let i = order.length - 1; i > 0; i--) {
    const j = Math.floor(random() * (i + 1));
    [order[i], order[j]] = [order[j]!, order[i]!];
  }
  return order;
}
