import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { intervalOf, type Pace } from "../alarm.ts";
import { type CommitEffect, sendTo } from "../effects.ts";
import { setLimited } from "../maps.ts";
import { arbiterOf, originOf, type TransactionId, transactionId } from "../transaction-id.ts";

// The log of decisions aborts any id that it does not know. So a node that finds a prepared transaction must first know that this
// log is the one that decides it. With a deployment's name, each start of a coordinator draws a *run*, which is part of its ids.
// Before the first vote, the coordinator registers the run under that name, as a commit that never ends.

/** A node's run, and the deployment that it belongs to. */
export interface Deployment {
  readonly name: string;
  readonly run: string;
}

export interface RegistrationsOptions extends Pace {
  readonly voters: readonly NodeId[];
  readonly deployment?: Deployment | undefined;
}

const capitals = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
const characters = `${capitals}${capitals.toLowerCase()}0123456789`;

/** A run replaces the name of the coordinator's log in ids, and is as long. Only a run begins with a capital. */
export function drawRun(random: Random, log: string): string {
  const draw = (from: string): string => from[random.between(0, from.length - 1)]!;
  return Array.from(log, (_, at) => draw(at === 0 ? capitals : characters)).join("");
}

/** Whether the replicated log decides the transaction, and its coordinator has registered there. */
export const hasRun = (id: TransactionId): boolean =>
  arbiterOf(id) === "replicas" && capitals.includes(originOf(id)!.log[0]!);

/** The id under which a transaction's run is registered. Its time is beyond any horizon of the log. */
export function registrationOf(deployment: string, id: TransactionId): TransactionId {
  const { node, log } = originOf(id)!;
  return transactionId({ node: `${deployment}@${node}`, log, startedAt: 2 ** 52, serial: 0 });
}

/** An answer counts for this many resend intervals, because the log may be replaced while this node runs. */
const validIntervals = 50;
const rememberedMax = 1_000;

/** Finds out which runs the replicated log knows. */
export class Registrations {
  readonly #options: RegistrationsOptions;
  readonly #emit: (effect: CommitEffect) => void;
  readonly #known: Map<TransactionId, { readonly isRegistered: boolean; readonly until: number }> = new Map();

  constructor(options: RegistrationsOptions, emit: (effect: CommitEffect) => void) {
    this.#options = options;
    this.#emit = emit;
  }

  /** Whether the log has the transaction's run. False until the log has answered. */
  isRegistered(id: TransactionId, now: number): boolean {
    const { deployment, voters } = this.#options;
    if (deployment === undefined || !hasRun(id)) return false;
    const registration = registrationOf(deployment.name, id);
    const known = this.#known.get(registration);
    if (known !== undefined && now < known.until) return known.isRegistered;
    setLimited(
      this.#known,
      registration,
      { isRegistered: false, until: now + intervalOf(this.#options) },
      rememberedMax,
    );
    for (const voter of voters) this.#emit(sendTo(voter, registration, { $case: "lookUp", value: true }));
    return false;
  }

  answered(registration: TransactionId, isRegistered: boolean, now: number): void {
    const until = now + validIntervals * intervalOf(this.#options);
    if (this.#known.has(registration)) this.#known.set(registration, { isRegistered, until });
  }
}
