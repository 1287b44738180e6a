import type { Host } from "@coterie/host";
import type { Pool } from "pg";
import { type Coordinator, createCoordinator, type Outcome, postgres } from "../../src/index.ts";

/** Initial balance on each server. */
export const moneyOfEach = 1_000;

/** A node whose transactions move money between two servers. */
export interface Bank extends AsyncDisposable {
  readonly coordinator: Coordinator;
  /** Moves 1 from west to east. */
  move(timeoutMs?: number): Promise<Outcome<void>>;
}

export async function openBank(
  host: Host,
  pools: { readonly west: Pool; readonly east: Pool },
): Promise<Bank> {
  const west = postgres({ name: "west", pool: pools.west });
  const east = postgres({ name: "east", pool: pools.east });
  const coordinator = await createCoordinator(host, { participants: [west, east], resendIntervalMs: 50 });
  return {
    coordinator,
    move: (timeoutMs = 5_000) =>
      coordinator.transaction(
        async (tx) => {
          await tx.on(west).query("UPDATE account SET money = money - 1");
          await tx.on(east).query("UPDATE account SET money = money + 1");
        },
        { timeoutMs },
      ),
    [Symbol.asyncDispose]: () => coordinator[Symbol.asyncDispose](),
  };
}

/** Wraps a host and calls `spring` when a crash point is reached for the `nth` time. */
export function trapped(host: Host, point: string, nth: number, spring: () => void): Host {
  let left = nth;
  const reach = (reached: string): void => {
    if (reached === point && --left === 0) spring();
  };
  return new Proxy(host, {
    get(target, name) {
      if (name === "reach") return reach;
      const value: unknown = Reflect.get(target, name, target);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}

/** Every phase of a transaction over two databases, as crash points for the coordinator or a server. */
export const phases: readonly (readonly [point: string, nth: number])[] = [
  ["commit:send-prepare", 1],
  ["commit:send-prepare", 2],
  ["commit:prepare", 2],
  ["commit:prepare-done", 1],
  ["commit:prepare-done", 2],
  ["commit:hear-yes", 2],
  ["commit:before-persist", 1],
  ["commit:after-persist", 1],
  ["commit:send-decision", 2],
  ["commit:commit", 1],
  ["commit:commit", 2],
  ["commit:commit-done", 1],
  ["commit:commit-done", 2],
  ["commit:hear-done", 2],
];
