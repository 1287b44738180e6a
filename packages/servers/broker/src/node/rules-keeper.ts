import type { Wait } from "@coterie/host";
import { rulesEntry } from "../core/entries.ts";
import type { BrokerMachine } from "../core/machine.ts";
import { automaticRules, latestRules } from "../core/rules.ts";
import type { BrokerLog } from "../options.ts";

/** How long members have to report that they support the latest rules. */
const timeoutMs = 2_000;

/** Activates the broker's rules: the latest in a new cluster, and those that allow a rollback in an upgraded one. */
export class RulesKeeper {
  readonly #log: BrokerLog;
  readonly #machine: BrokerMachine;
  #wanted: number = automaticRules;

  constructor(log: BrokerLog, machine: BrokerMachine) {
    this.#log = log;
    this.#machine = machine;
  }

  get #rules(): number {
    return this.#machine.state.rules;
  }

  /** Whether the cluster is new, and still lacks the rules that it begins with. */
  get isFounding(): boolean {
    return this.#rules === 0 || (this.#wanted === latestRules && this.hasWork);
  }

  get hasWork(): boolean {
    return this.#rules < this.#wanted;
  }

  /** Throws the errors of the log. Repeat it while `hasWork` is true. */
  async step(): Promise<void> {
    // A node with an empty folder must not take its cluster for a new one.
    if (this.#rules === 0) await this.#log.barrier();
    if (this.#rules === 0) this.#wanted = latestRules;
    if (this.#rules < automaticRules) await this.#log.propose(rulesEntry(automaticRules));
    // All founders have now reported their versions.
    if (this.#wanted === latestRules && !(await this.activateLatest())) this.#wanted = automaticRules;
  }

  /** Resolves with false if a member does not support the latest rules. */
  async activateLatest({ signal }: Wait = {}): Promise<boolean> {
    try {
      if (this.#rules < latestRules) await this.#log.propose(rulesEntry(latestRules), { signal, timeoutMs });
      return true;
    } catch (error) {
      if ((error as Error).name === "MembersBehindError") return false;
      throw error;
    }
  }
}
