import type { Command, Result } from "../../src/core/commands.ts";
import { ZooKeeperMachine } from "../../src/core/machine.ts";

export const machine = (): ZooKeeperMachine =>
  new ZooKeeperMachine({ changed: () => {}, sessionChanged: () => {} });

export function apply(to: ZooKeeperMachine, commands: readonly Command[], from = 0): Result[] {
  return commands.map((command, i) => to.apply(command, { index: from + i + 1, time: (from + i) * 10 }));
}

/** A machine that starts from another one's snapshot. */
export async function restored(from: ZooKeeperMachine | Uint8Array): Promise<ZooKeeperMachine> {
  const chunks = from instanceof Uint8Array ? [from] : [...from.snapshot()];
  const other = machine();
  await other.restore(
    (async function* () {
      yield* chunks;
    })(),
  );
  return other;
}

const sessionsOf = ({ state }: ZooKeeperMachine) =>
  [...state.sessions.all].map(([id, { password, ...rest }]) => [id, [...password], rest]);

const nodesOf = ({ state }: ZooKeeperMachine) =>
  [...state.tree.nodes]
    .map(
      ([path, { data, children, ...rest }]) => [path, [...(data ?? [])], [...children].sort(), rest] as const,
    )
    .sort(([a], [b]) => (a < b ? -1 : 1));

/** The whole state, for comparisons. */
export const contents = (one: ZooKeeperMachine): unknown => [one.digest(), nodesOf(one), sessionsOf(one)];
