import type { Host, Wait } from "@coterie/host";
import { rulesEntry } from "../../core/entries.ts";
import type { BrokerMachine } from "../../core/machine.ts";
import { automaticRules, latestRules } from "../../core/rules.ts";
import type { BrokerLog } from "../../options.ts";

/** How long members have to report that they support the latest rules. */
const timeoutMs = 2_000;
/** A new cluster passes through the earlier rules, so one check is not enough for a warning. */
const checksMax = 2;

/** Activates the broker's rules: the latest in a new cluster, and those that allow a rollback in an upgraded one. */
export class RulesKeeper {
  readonly #log: BrokerLog;
  readonly #machine: BrokerMachine;
  #wanted: number = automaticRules;
  #checks = 0;
  #isChecking = false;

  constructor(log: BrokerLog, machine: BrokerMachine) {
    this.#log = log;
    this.#machine = machine;
  }

  get #rules(): number {
    return this.#machine.state.rules;
  }

  /** Whether the cluster is new, and still lacks the rules that it begins with. */
  get isFounding(): boolean {
    return this.#rules === 0 || (this.#wanted > automaticRules && this.hasWork);
  }

  get hasWork(): boolean {
    return this.#rules < this.#wanted;
  }

  /** Throws the errors of the log. Repeat it while `hasWork` is true. */
  async step(): Promise<void> {
    // A node with an empty folder must not take its cluster for a new one.
    if (this.#rules === 0) await this.#log.barrier();
    // The first releases had no versions. If clients have used their cluster, only an operator raises it beyond version 4.
    const isUsed = this.#machine.state.vhosts.size > 0;
    if (this.#rules === 0) this.#wanted = Math.max(this.#wanted, isUsed ? 4 : latestRules);
    // One entry, if possible: nodes that restart between two versions would take their cluster for an upgraded one.
    if (this.#rules === 0 && this.#wanted === latestRules) await this.activate(latestRules);
    if (this.#rules < automaticRules) await this.#log.propose(rulesEntry(automaticRules));
    // All founders have now reported their versions. The cluster rises to the latest that all of them support.
    while (this.hasWork) if (!(await this.activate(this.#wanted))) this.#wanted--;
  }

  /** Warns once if the cluster waits for its operator. Call it every few seconds. */
  async warnOfFlag(host: Pick<Host, "warn">): Promise<void> {
    if (this.#rules !== automaticRules || this.hasWork || this.#isChecking || this.#checks === checksMax)
      return;
    this.#isChecking = true;
    const isCurrent = await this.#log.barrier().then(
      () => true,
      () => false,
    );
    this.#isChecking = false;
    if (isCurrent && this.#rules === automaticRules && ++this.#checks === checksMax)
      host.warn(
        `This cluster deletes transient queues and exchanges when the node that declared them stops, even if clients use them. Once all nodes run @coterie/broker 0.3.2 or later, send PUT /api/feature-flags/keep_transient/enable to the HTTP API. After that, you cannot roll back to an earlier version.`,
      );
  }

  /** Resolves with false if a member does not support this version of the rules. */
  async activate(rules: number, { signal }: Wait = {}): Promise<boolean> {
    try {
      if (this.#rules < rules) await this.#log.propose(rulesEntry(rules), { signal, timeoutMs });
      return true;
    } catch (error) {
      if ((error as Error).name === "MembersBehindError") return false;
      throw error;
    }
  }
}
