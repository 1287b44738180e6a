import type { Random } from "@coterie/node-kit";

export const happens = (random: Random, probability: number): boolean => random.float() < probability;

export const pick = <T>(random: Random, items: readonly T[]): T =>
  items[random.between(0, items.length - 1)]!;
