import type { Host } from "@coterie/node-kit";
import type { Cancel, NodeId } from "@coterie/ports";
import type { StateMachine } from "@coterie/state-machine";
import type { MachineWord } from "../../gen/log.ts";
import { warnOfMachine } from "../../warn.ts";

export type MachineFields = Pick<
  StateMachine<never, unknown>,
  "version" | "fieldHashes" | "hasAddedFields" | "allowsEarlySnapshot" | "twin"
>;

export interface InitialFieldsParts {
  readonly host: Pick<Host, "id" | "clock" | "warn">;
  readonly group: string;
  readonly machine: MachineFields | undefined;
  readonly others: () => readonly NodeId[];
  /** Asks a member for a new report. */
  readonly ask: (member: NodeId) => void;
}

/** A short deployment ends without a warning. */
const patienceMs = 30_000;

/** Compares the fields that the members have in the `initial` of a `stateMachine()`, and warns once of a lasting difference. */
export class InitialFields {
  readonly #parts: InitialFieldsParts;
  readonly #differing: Map<NodeId, { readonly dueAt: number; readonly cancel: Cancel }> = new Map();
  #isStopped = false;

  constructor(parts: InitialFieldsParts) {
    this.#parts = parts;
  }

  /** The part of each report that describes this member's fields. */
  get own(): Pick<MachineWord, "initialFields" | "knownFields"> {
    return this.#parts.machine?.fieldHashes?.() ?? {};
  }

  /** Whether the fields may explain why that member has another digest. A repair would then add the same fields again. */
  differFrom({ initialFields, knownFields }: MachineWord): boolean {
    const { own } = this;
    if (initialFields === undefined || own.initialFields === undefined)
      return this.#parts.machine?.hasAddedFields?.() === true;
    return initialFields !== own.initialFields && knownFields !== own.knownFields;
  }

  reported(from: NodeId, { version, initialFields }: MachineWord): void {
    const { host, group, machine, others, ask } = this.#parts;
    const own = this.own.initialFields;
    if (this.#isStopped || own === undefined) return;
    const earlier = this.#differing.get(from);
    if ((initialFields ?? own) === own || version !== machine?.version || !others().includes(from)) {
      earlier?.cancel();
      this.#differing.delete(from);
    } else if (!earlier) {
      const dueAt = host.clock.now() + patienceMs;
      this.#differing.set(from, { dueAt, cancel: host.clock.wake(dueAt, () => ask(from)) });
    } else if (host.clock.now() >= earlier.dueAt) {
      this.stop();
      warnOfMachine(
        host,
        `The members ${host.id} and ${from} of group ${group} have the same version, but different fields or rows in initial. Each adds its own to the group's state, so their states may diverge unnoticed. Unless a deployment is under way, give all members the same initial, and add rows with commands. See "Fields" in docs/changing.md of @coterie/raft.`,
      );
    }
  }

  stop(): void {
    this.#isStopped = true;
    for (const { cancel } of this.#differing.values()) cancel();
    this.#differing.clear();
  }
}
