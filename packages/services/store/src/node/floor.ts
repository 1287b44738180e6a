import { type FollowedLog, presumeVersion } from "@coterie/log-engine";
import type { Changeable } from "@coterie/log-engine/internal";
import type { Clock, Wait } from "@coterie/ports";
import { VersionFloor } from "@coterie/service-kit/internal";
import type { Command, Query, Result } from "../core/commands.ts";
import type { StoreMachine } from "../core/machine.ts";

/** The version that every member has, even one that is down. With shards, it is one higher. */
export const storeFloor = 6;

/**
 * Call this before the log is opened. While a store gets its shards one member at a time, the first shard has members without
 * them. So only a member that does not answer is presumed to have shards there.
 */
export function presumeFloor(machine: StoreMachine): void {
  const { shard } = machine;
  presumeVersion(machine, shard ? storeFloor + 1 : storeFloor);
  if (shard === 0) presumeVersion(machine, () => storeFloor + 1);
}

export interface FloorParts {
  readonly machine: StoreMachine;
  readonly log: FollowedLog<Command, Result, Query, Result>;
  /** The option of the log, if it was set. */
  readonly timeoutMs?: number | undefined;
  /** Whether the store has several groups. A single one stays open to nodes of the even version, whatever its other options. */
  readonly hasShards?: boolean;
}

/** Raises a group to the floor, and holds back this node's commands until then. */
export class Floor {
  /** Commands wait for the first. */
  readonly #steps: readonly VersionFloor<Command>[];

  constructor(clock: Clock, { log, machine, timeoutMs = 10_000, hasShards }: FloorParts) {
    const barrier = (wait: Wait): Promise<void> =>
      log.barrier(wait).catch((error: Error) => {
        if (error.name === "StoppedError" || error.name === "WitnessError") this.close(() => error);
        throw error;
      });
    const stepTo = (version: number): VersionFloor<Command> =>
      new VersionFloor<Command>(clock, {
        log: {
          barrier,
          propose: (command, wait) => log.propose(command, wait),
          status: () => log.status(),
          inspect: () => (log as Pick<Changeable, "inspect">).inspect?.() ?? {},
        },
        missing() {
          // A node without a vote does not know the group's version. Its copy shows whether the rules for writes are current.
          const { requiredVersion = machine.state.reserveStart === undefined ? 0 : version } = log.status();
          return requiredVersion < version ? [{ type: "tick", version }] : [];
        },
        timeoutMs,
      });
    const sharded = storeFloor + 1;
    this.#steps = (machine.shard ? [sharded] : hasShards ? [storeFloor, sharded] : [storeFloor]).map(stepTo);
  }

  after<Options extends Wait>(
    options: Options,
    send: (options: Options) => Promise<Result>,
  ): Promise<Result> {
    return this.#steps[0]!.after(options, send);
  }

  onChange(): void {
    for (const step of this.#steps) step.onChange();
  }

  close(error: () => Error): void {
    for (const step of this.#steps) step.close(error);
  }
}
