import type { Clock } from "@coterie/host";
import type { Command } from "../core/commands.ts";
import type { QueuesMachine } from "../core/machine.ts";
import type { Addition } from "../core/operations.ts";
import type { QueuesLog } from "../options.ts";

/** How long the members may take to confirm the version. */
const confirmMs = 1_000;
/** The time between two attempts. */
const againMs = 10_000;

/**
 * Finds out whether the group can apply commands of version 3. Calls that also work without them, such as a put with an id, must
 * not fail because a member is down or runs an earlier release. So they use version 3 only after an `upgrade` command.
 */
export class Upgrade {
  readonly #log: QueuesLog;
  readonly #machine: QueuesMachine;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  #attempt: Promise<void> | undefined;
  #failedAt: number | undefined;

  constructor(log: QueuesLog, machine: QueuesMachine, clock: Clock, timeoutMs: number) {
    this.#log = log;
    this.#machine = machine;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  get isDone(): boolean {
    return this.#machine.state.isUpgraded;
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
    // Without a majority, the attempt shows nothing about the members' versions.
    await this.#log.barrier({ timeoutMs: this.#timeoutMs });
    try {
      const upgrade: Addition = { type: "upgrade", version: 3 };
      const sessions = [...this.#machine.state.sessions.values()];
      // The log asks only members. Consumers without a vote apply the commands too.
      if (this.isDone || sessions.some(({ supports = 0 }) => supports < upgrade.version)) return;
      await this.#log.propose(upgrade as unknown as Command, {
        timeoutMs: Math.min(confirmMs, this.#timeoutMs / 4),
      });
    } finally {
      this.#failedAt = this.#clock.now();
    }
  }
}
