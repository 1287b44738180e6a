import type { LogPosition } from "@coterie/state-machine";
import type { Command, Operation } from "../../src/core/commands.ts";
import { keysWithPrefix, oneKey } from "../../src/core/key-range.ts";
import { type LeaseId, leaseFields } from "../../src/core/lease-id.ts";
import { type StateLimits, stateLimits } from "../../src/core/state.ts";

export const limits: StateLimits = { ...stateLimits, history: { revisionsMax: 6, bytesMax: 2 ** 20 } };

export const change = (...steps: Operation[]): Command => ({
  type: "transaction",
  if: [],
  do: steps,
  else: [],
});

/** A log with many keys, deletions, a history and all kinds of lease ids. The files `stored/525b9260.*` were made from it. */
export function varied(): [Command, LogPosition][] {
  const leases: LeaseId[] = [0, 0, 0, 5, -5, 2n ** 60n + 1n];
  const commands = leases
    .slice(3)
    .map((id): Command => ({ type: "grant", ttlMs: 10_000, ...leaseFields(id) }));
  for (let round = 0; round < 24; round++) {
    const puts = Array.from({ length: 20 }, (_, i): Operation => {
      const number = (round * 20 + i) * 7;
      const value = `\xfe${number}`.repeat(i === 19 && round % 8 === 0 ? 2_000 : i);
      return { type: "put", key: `key/${number % 300}`, value, ...leaseFields(leases[number % 6]!) };
    });
    commands.push(change(...puts), change({ type: "delete", keys: oneKey(`key/${round * 11}`) }));
  }
  commands.push(change({ type: "delete", keys: keysWithPrefix("key/2") }), { type: "renew", lease: 5 });
  return commands.map((command, i) => [command, { index: i + 1, time: i }]);
}
