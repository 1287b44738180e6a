import type { Command } from "@coterie/log-engine/contract";
import type { Host } from "@coterie/node-kit";
import type { Release, Settings } from "@coterie/simulation";
import { type StateMachine, stateMachine } from "@coterie/state-machine";

/** Only the second release knows `fee`. The first would ignore it. */
export type FeeCommand = Command & { readonly fee?: number };

interface State {
  /** Stands for data that no command has written. */
  readonly origin: string;
  readonly padding: Uint8Array;
  readonly values: Record<string, number>;
  /** A hash of all commands so far. */
  hash: number;
  /** The new field of the second release, with the setting `hasNewField`. */
  fees?: { total: number };
}

/** Registers in two releases. `onApplied` gets the state after each command, in a form that is equal in both. */
export function registersOf(
  host: Host,
  release: Release,
  { founders, initial, isLarge, hasNewField, isAsync }: Settings,
  onApplied: (index: number, state: string) => void,
): StateMachine<FeeCommand, boolean, string, number | null> {
  const isNew = release === 2;
  const origin = { "by node": host.id, "by release": `release ${release}` }[String(initial)] ?? "shared";
  // Several founders must begin with the same state if it is large. Otherwise they stop with `GroupStateError`.
  const padding = new Uint8Array(isLarge && (founders === "one" || initial === "shared") ? 2_000 : 0);

  function begin(state: State, { value, fee }: FeeCommand): void {
    state.hash = (Math.imul(state.hash, 31) + value) | 0;
    if (!isNew || fee === undefined) return;
    state.hash ^= fee;
    if (hasNewField) state.fees!.total += fee;
  }

  function finish(state: State, { key, value, from }: FeeCommand, index: number): boolean {
    const matches = from === undefined || from === (state.values[key] ?? null);
    if (matches) state.values[key] = value;
    const { origin, values, hash, fees } = state;
    onApplied(index, JSON.stringify({ origin, values, hash, fees: fees?.total ?? 0 }));
    return matches;
  }

  return stateMachine<State, FeeCommand, boolean, string, number | null>({
    initial: {
      origin,
      padding,
      values: {},
      hash: 0,
      ...(isNew && hasNewField ? { fees: { total: 0 } } : {}),
    },
    ...(isNew && { version: 1, versionOf: ({ fee }: FeeCommand) => (fee === undefined ? 0 : 1) }),
    apply(state, command, { index }) {
      begin(state, command);
      if (!isAsync) return finish(state, command, index);
      // The wait is between two changes, so a snapshot or digest of a half-applied command is noticed.
      const dueAt = host.clock.now() + host.random.between(0, 20);
      return new Promise<void>((resolve) => host.clock.wake(dueAt, resolve)).then(() =>
        finish(state, command, index),
      );
    },
    query: (state, key) => state.values[key] ?? null,
  });
}
