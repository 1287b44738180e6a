import type { Clock } from "@coterie/host";
import type { Command } from "../core/commands.ts";
import type { QueuesMachine } from "../core/machine.ts";
import type { Addition } from "../core/operations.ts";
import type { QueuesLog } from "../options.ts";

/** How long the members may take to confirm the version, besides the round trips. */
const confirmMs = 1_000;
/** The time between two attempts. */
const againMs = 10_000;

/** The field of the state that shows each version. */
const flags = { 3: "isUpgraded", 7: "isVersion7", 10: "isVersion10" } as const;
type Version = keyof typeof flags;

export interface Upgrades {
  /** To version 3. */
  readonly upgrade: Pick<Upgrade, "isDone" | "request">;
  /** A client leaves the later upgrades to its gateway. */
  readonly upgradeTo7?: Pick<Upgrade, "isDone" | "request">;
  readonly upgradeTo10?: Pick<Upgrade, "isDone" | "request">;
}

/**
 * Finds out whether the group can apply commands of a version. Calls that also work without them, such as a put with an id, must
 * not fail because a member is down or runs an earlier release. So they use the version only after an `upgrade` command.
 */
export class Upgrade {
  readonly #log: QueuesLog;
  readonly #machine: QueuesMachine;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #version: Version;
  #attempt: Promise<void> | undefined;
  #failedAt: number | undefined;

  constructor(log: QueuesLog, machine: QueuesMachine, clock: Clock, timeoutMs: number, version: Version = 3) {
    this.#log = log;
    this.#machine = machine;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#version = version;
  }

  get isDone(): boolean {
    return this.#machine.state[flags[this.#version]];
  }

  /** Tries the upgrade if necessary. Returns a promise if the caller should wait, which it does until one attempt has failed. */
  request(): Promise<void> | undefined {
    if (this.isDone) return undefined;
    const failedAt = this.#failedAt;
    if (failedAt === undefined || this.#clock.now() >= failedAt + againMs)
      this.#attempt ??= this.#try()
        .catch(() => {})
        .then(() => {
          this.#attempt = undefined;
        });
    return failedAt === undefined ? this.#attempt : undefined;
  }

  async #try(): Promise<void> {
    const began = this.#clock.now();
    // Without a majority, the attempt shows nothing about the members' versions.
    await this.#log.barrier({ timeoutMs: this.#timeoutMs });
    const readMs = this.#clock.now() - began;
    try {
      const upgrade: Addition = { type: "upgrade", version: this.#version };
      const sessions = [...this.#machine.state.sessions.values()];
      // The log asks only members. Consumers without a vote apply the commands too.
      if (this.isDone || sessions.some(({ supports = 0 }) => supports < upgrade.version)) return;
      await this.#log.propose(upgrade as unknown as Command, {
        timeoutMs: Math.min(confirmMs + 2 * readMs, this.#timeoutMs / 4),
      });
    } finally {
      this.#failedAt = this.#clock.now();
    }
  }
}
