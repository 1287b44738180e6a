import type { Events } from "@coterie/node-kit";
import type { NodeId, Wait } from "@coterie/ports";
import type { AnyOrderingCore } from "../../core/ordering-core.ts";
import type { Entry, MachineWord } from "../../gen/log.ts";
import type { LogEvents } from "../../replicated-log.ts";
import type { Snapshots } from "../../snapshots/exchange.ts";
import type { SnapshotPolicy } from "../../snapshots/policy.ts";
import type { Applier } from "../applying/applier.ts";
import { Digests } from "../digests/digests.ts";
import type { Opened } from "../open.ts";
import { Agreement } from "./agreement.ts";
import { InitialFields } from "./initial-fields.ts";
import { hasKnownVersions } from "./known-versions.ts";
import { Repair, type RepairSource } from "./repair.ts";
import { StateChecks } from "./state-checks.ts";

/** What the guard needs from the `StateFeed`, which turns the entries away from the state during a repair. */
export interface GuardedFeed {
  readonly restores: number;
  beginRepair(error: Error, source?: RepairSource): void;
  onRepaired(held: readonly Entry[], proposals: readonly number[]): void;
}

export interface GuardParts {
  readonly core: AnyOrderingCore;
  readonly events: Pick<Events<LogEvents>, "emit">;
  readonly applier: Applier;
  /** Also carries the members' reports about their state machines. */
  readonly snapshots: Snapshots;
  readonly policy: SnapshotPolicy;
  /** Is created after the guard. */
  readonly feed: () => GuardedFeed;
  readonly barrier: (wait: Wait) => Promise<void>;
  /** Gives the leadership to another member, if this member leads. */
  readonly handOver: () => void;
  /** Called for each entry that a repair skips, and that is not a command. */
  readonly passed: (entry: Entry) => void;
  readonly touch: () => void;
  readonly fail: (error: Error) => void;
}

/** The parts that check a member's state, compare it with the other members' states, and repair it. */
export class StateGuard<Message, Command, Result, Query, Answer> {
  /** Finds damage in a state on disk. */
  readonly checks: StateChecks;
  /** Finds a state that has diverged. Undefined if the state has no digest. */
  readonly digests: Digests | undefined;
  /** Keeps a command out of the log until all members can apply it. */
  readonly agreement: Agreement;
  /** Replaces a damaged or diverged state. */
  readonly repair: Repair;
  readonly #opened: Opened<Message, Command, Result, Query, Answer>;
  readonly #parts: GuardParts;
  readonly #fields: InitialFields;
  #isStopped = false;

  constructor(opened: Opened<Message, Command, Result, Query, Answer>, parts: GuardParts) {
    const { host, protocol, options, replica } = opened;
    const { group, stateMachine } = options;
    const { core, events, applier, snapshots, policy, feed, barrier, handOver, passed, touch, fail } = parts;
    this.#opened = opened;
    this.#parts = parts;
    this.repair = new Repair(opened, {
      core,
      applier,
      replica,
      fullDisk: host.health && replica.isOnDisk && stateMachine.isOnDisk ? stateMachine.fullDisk : undefined,
      sources: () => (protocol.trustsMembers ? this.#others() : []),
      request: (from, index) => snapshots.request(from, index),
      handOver,
      idle: () => policy.idle(),
      passed,
      touch,
      ended: (held, proposals) => feed().onRepaired(held, proposals),
      failed: fail,
    });
    this.checks = new StateChecks(opened, {
      applier,
      replica,
      restores: () => feed().restores,
      outlasts: (error) => this.repair.outlasts(error),
      repair: (error) => feed().beginRepair(error),
    });
    this.#fields = new InitialFields({
      host,
      group,
      machine: opened.machineFields,
      others: () => this.#others(),
      ask: (to) => this.#report(to, { asks: true }),
    });
    this.agreement = new Agreement({
      group,
      clock: host.clock,
      errors: protocol.errors,
      replica,
      stateMachine,
      others: () => this.#others(applier.position.index),
      barrier,
      send: (to, report) => this.#report(to, report),
    });
    this.digests = opened.hasDigest
      ? new Digests(opened, {
          core,
          applier,
          others: () => this.#others(),
          send: (to, digest) => this.#report(to, { digest }),
          differs: (index, members) => events.emit("diverged", { index, members }),
          repair: (error, source) => feed().beginRepair(error, source),
          mayMeetNewCommands: () => !hasKnownVersions(stateMachine),
          handOver,
          fail,
        })
      : undefined;
  }

  /** Begins to look for damage. Called once the member can repair its state. */
  start(): void {
    this.#opened.replica.onDamage = (error) => this.#parts.feed().beginRepair(error);
    this.checks.start();
  }

  /** Called when another member has reported something about its state machine. */
  reported(from: NodeId, report: MachineWord): void {
    this.#fields.reported(from, report);
    if (!report.digest) this.agreement.reported(from, report);
    else if (this.#opened.replica.defaultDigest || !this.#fields.differFrom(report))
      this.digests?.reported(from, report.digest);
  }

  /** Called when another member repairs its state, and asks for a snapshot that includes `index`. */
  requested(from: NodeId, index: number): void {
    const { applier, snapshots } = this.#parts;
    const isMember = this.#others().includes(from);
    if (
      this.#opened.protocol.trustsMembers &&
      isMember &&
      !this.#isStopped &&
      applier.position.index >= index
    )
      snapshots.offer(from, index);
  }

  /** Stops everything except the repair. */
  stopChecking(error: () => Error): void {
    this.#isStopped = true;
    this.checks.stop();
    this.digests?.stop(error);
    this.#fields.stop();
  }

  #report(to: NodeId, report: Partial<MachineWord>): void {
    const { version } = this.#opened.replica;
    this.#parts.snapshots.report(to, { version, asks: false, ...this.#fields.own, ...report });
  }

  /** All other members except the witness, which has no state. */
  #others(index: number = this.#parts.core.inspection.log.lastIndex): NodeId[] {
    const { voters, outgoing, learners } = this.#parts.core.membersAt(index).configuration;
    const full = [...voters, ...outgoing, ...learners].filter(({ witness }) => !witness);
    return [...new Set(full.map(({ id }) => id))].filter((id) => id !== this.#opened.host.id);
  }
}
