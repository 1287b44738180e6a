import { BusyError, type Host, StoppedError, TimeoutError } from "@coterie/node-kit";
import type { IncomingCall } from "@coterie/node-kit/rpc";
import { syncResult } from "@coterie/options";
import type { NodeId, Wait } from "@coterie/ports";
import { diskRoomOf } from "@coterie/storage";
import type { ConsensusStatus } from "../../consensus.ts";
import type { History } from "../../core/history.ts";
import type { Members } from "../../core/members.ts";
import { DivergedError, WitnessError } from "../../errors.ts";
import type { CurrentMembers, ForwardResponse, Refusal } from "../../gen/follow.ts";
import type { LogOptions } from "../../options.ts";
import { OutsiderError } from "../../outsiders.ts";
import type { ReplicatedLog } from "../../replicated-log.ts";
import type { CommandGate } from "../command-gate.ts";
import { Departure } from "../departure.ts";
import type { Feed } from "../feed.ts";
import type { FollowerVersions } from "../follower-versions.ts";

export interface Within {
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
}

export interface FollowersSettings
  extends Pick<LogOptions<never, unknown, never, unknown>, "group" | "isMember"> {
  readonly isWitness: boolean;
  readonly versions: FollowerVersions;
}

/** A stand-in for a log may take queries as commands. */
export type ServedLog<Command, Result, Query, Answer> = ReplicatedLog<Command, Result, Query, Answer> & {
  isQuery?(command: Command): boolean;
  readonly history?: History;
};

export const nothing: Uint8Array = new Uint8Array();

/** What the handlers of all messages share: the member, its checks, and the form of an answer. */
export class Serving<Command, Result, Query, Answer> {
  readonly host: Host;
  readonly settings: FollowersSettings;
  readonly feed: Feed<Command, Result, Query, Answer>;
  readonly log: ServedLog<Command, Result, Query, Answer>;
  readonly gate: CommandGate;
  readonly departure: Departure;
  readonly #isDraining: () => boolean | undefined;

  constructor(
    host: Host,
    settings: FollowersSettings,
    feed: Feed<Command, Result, Query, Answer>,
    log: ServedLog<Command, Result, Query, Answer>,
    gate: CommandGate,
    isDraining: () => boolean | undefined,
  ) {
    this.host = host;
    this.settings = settings;
    this.feed = feed;
    this.log = log;
    this.gate = gate;
    this.departure = new Departure(host);
    this.#isDraining = isDraining;
  }

  leader(): string {
    return this.log.status().leader ?? "";
  }

  /** A member that has applied nothing only knows the voters of its own options. */
  history(): History | undefined {
    return this.log.status().appliedIndex > 0 ? this.log.history : undefined;
  }

  demandMember(node: NodeId): void {
    const { group, isMember } = this.settings;
    if (isMember !== undefined && !syncResult("isMember", isMember(node)))
      throw new OutsiderError(node, group);
  }

  /** A witness's log advances, but its state machine stays empty. */
  demandState(): void {
    if (this.settings.isWitness) throw new WitnessError("serve its state", this.log.status().leader);
  }

  /** A follower must neither copy a state that is in doubt, nor answer reads on its word. */
  demandAgreedState(): void {
    const { id, group, appliedIndex, isDiverged } = this.log.status();
    if (!isDiverged) return;
    const text = `The state of group ${group} on ${id} differs from that of another member, so it refuses calls. Its own calls and warnings name the way out.`;
    throw new DivergedError(group, appliedIndex, [], text);
  }

  /** A follower with a full disk forwards no commands, so their sender must try another member. */
  demandRoom(): void {
    if (diskRoomOf(this.host)?.isFull && this.leader() !== this.host.id)
      throw new BusyError("The disk of this member is full.");
  }

  /** Resolves with true when the log may have advanced, and with false at the deadline. */
  advances(deadline: number): Promise<boolean> {
    const { clock } = this.host;
    return new Promise((resolve) => {
      // Resolve in the next turn, so that the response includes everything applied in this turn.
      const ignore = this.feed.whenMore(() => {
        cancel();
        clock.wake(clock.now(), () => resolve(true));
      });
      const cancel = clock.wake(deadline, () => {
        ignore();
        resolve(false);
      });
    });
  }

  async barrier(wait: Wait): Promise<Uint8Array> {
    await this.log.barrier(wait);
    this.demandAgreedState();
    return nothing;
  }

  /** Returns the result of a request, or the reason for its failure. */
  async answer(call: IncomingCall, work: (wait: Within) => Promise<Uint8Array>): Promise<ForwardResponse> {
    const { host, log } = this;
    const { start } = this.gate;
    try {
      this.departure.admit(call.from);
      // A removed member would never learn the result.
      if (this.#isDraining() || (log.status() as Partial<ConsensusStatus>).isRemoved)
        throw new BusyError("This node has left the group, or is about to.");
      const timeoutMs = Math.max(0, call.deadline - host.clock.now());
      // The signal and its timer are only created on first use.
      const wait: Within = {
        timeoutMs,
        get signal() {
          return call.signal;
        },
      };
      const result = await work(wait);
      return { result, index: log.status().appliedIndex, leader: this.leader(), start };
    } catch (error) {
      const refusal = refusalOf(error as Error);
      return { result: nothing, index: 0, refusal, leader: this.leader(), start };
    }
  }
}

/** The members of the group, if the caller knows another version and the log reports its members. */
export function changedMembers(log: object, known: number | undefined): CurrentMembers | undefined {
  if (known === undefined) return undefined;
  const members = (log as { inspect?(): { readonly members?: Members } }).inspect?.().members;
  if (members === undefined || members.index + 1 === known) return undefined;
  const { voters, outgoing } = members.configuration;
  const all = [...voters, ...outgoing.filter(({ id }) => !members.voters.includes(id))];
  return {
    version: members.index + 1,
    voters: all.flatMap(({ id, address, witness }) => (witness ? [] : [{ id, address }])),
    learners: [...members.learners],
  };
}

/** The errors that concern only one member. */
const localErrors = [TimeoutError, BusyError, StoppedError, WitnessError, DivergedError];

/** Wraps an error of a service's handler that does not say whether the command had an effect. */
export class UncertainError extends Error {}

/** An aborted proposal may still be committed, whatever the signal's reason says. */
export const abandoned = (): Error => new TimeoutError("The command was given up.", { mayCommit: true });

function refusalOf(error: Error & { readonly code?: unknown; readonly mayCommit?: unknown }): Refusal {
  if (error instanceof UncertainError) return { ...refusalOf(error.cause as Error), isUncertain: true };
  const { code, message, mayCommit } = error;
  return {
    code: String(code ?? error.name),
    message,
    mayCommit: mayCommit === true,
    elsewhere: localErrors.some((kind) => error instanceof kind),
  };
}
