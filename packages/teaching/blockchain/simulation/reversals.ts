import { type Random, seededRandom } from "@coterie/node-kit";
import { reversalProbability } from "../src/index.ts";

/** Blocks behind at which an attacker gives up. With a third of the work, one in a million would still catch up. */
const giveUpAt = 20;

/** The final lengths of both branches. */
export interface Race {
  readonly honest: number;
  readonly secret: number;
}

/**
 * Simulates an attacker with a share of the total work who pays a shop, and starts with one unpublished block that spends the
 * same coin elsewhere. The shop waits for a number of confirmations. After that, the attacker publishes the secret branch as
 * soon as it is longer.
 */
export function race(random: Random, share: number, confirmations: number): Race {
  let [honest, secret] = [0, 1];
  while (honest < confirmations || (secret <= honest && honest - secret < giveUpAt)) {
    if (random.float() < share) secret++;
    else honest++;
  }
  return { honest, secret };
}

/** Returns the fraction of simulated attacks that reversed the payment. */
export function reversals(share: number, confirmations: number, races: number): number {
  const random = seededRandom(`${share} ${confirmations}`);
  let undone = 0;
  for (let i = 0; i < races; i++) {
    const { honest, secret } = race(random, share, confirmations);
    if (secret > honest) undone++;
  }
  return undone / races;
}

const shares = [0.1, 0.2, 0.3];

/** Returns the table in docs/chain.md. */
export function reversalTable(): string {
  const shown = (chance: number): string => `${(100 * chance).toFixed(2)} %`;
  const rows = [1, 2, 3, 6, 10].map((confirmations) => [
    `${confirmations}`,
    ...shares.flatMap((share) => [
      shown(reversalProbability(share, confirmations)),
      shown(reversals(share, confirmations, 50_000)),
    ]),
  ]);
  const head = [
    "Confirmations",
    ...shares.flatMap((share) => [`${100 * share} % of the work: formula`, "Simulated"]),
  ];
  return [head, head.map(() => "---"), ...rows].map((row) => `| ${row.join(" | ")} |`).join("\n");
}
