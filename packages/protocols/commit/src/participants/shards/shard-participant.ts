import { BusyError } from "@coterie/node-kit";
import {
  errorOf,
  type Key,
  type ServiceOutcome,
  type ShardAccess,
  shardsOf,
} from "@coterie/state-machine/internal";
import { getOrCreate } from "../../core/maps.ts";
import type { Site, TransactionId } from "../../core/transaction-id.ts";
import { ConflictError } from "../../errors.ts";
import type { Participant, Perform, PreparedTransaction } from "../participant.ts";

/** Adds a command to a transaction. */
export interface ShardOperation {
  readonly command: unknown;
  readonly key?: Key | undefined;
}

/** One transaction's commands. They stay on this node until the transaction prepares. */
interface Work {
  readonly commands: unknown[];
  key?: Key | undefined;
  /** Whether the log may contain the prepared transaction. */
  isSent?: boolean;
}

/** After this time, a replica finishes a prepared transaction, because its own node may have failed. */
const adoptAfterMs = 1_000;

/** A vote against a transaction whose key belongs to another attempt of the same commands. */
export class KeyTaken extends Error {
  /** `applied`: that attempt has committed. `held`: it is undecided. */
  readonly outcome: ServiceOutcome["is"];
  constructor(outcome: ServiceOutcome["is"]) {
    super("Another attempt has this transaction's key.");
    this.outcome = outcome;
  }
}

/** A prepared transaction is part of the shard's state, so it moves with the shard, and any node can finish it. */
export class ShardParticipant implements Participant<Perform> {
  readonly name: string;
  readonly shared = true;
  readonly shard: ShardAccess;
  readonly #works: Map<TransactionId, Work> = new Map();
  /** When this node first saw each prepared transaction. */
  #firstSeen: Map<TransactionId, number> = new Map();

  constructor(shard: ShardAccess) {
    this.name = shard.name;
    this.shard = shard;
  }

  session(perform: Perform): Perform {
    return perform;
  }

  async recover(): Promise<readonly PreparedTransaction[]> {
    const prepared = (await this.shard.preparedHere()) as readonly PreparedTransaction[];
    const now = this.shard.now();
    this.#firstSeen = new Map(prepared.map(({ transaction: id }) => [id, this.#firstSeen.get(id) ?? now]));
    return prepared.filter(({ transaction }) => now - this.#firstSeen.get(transaction)! >= adoptAfterMs);
  }

  async perform(id: TransactionId, operation: unknown): Promise<void> {
    const { command, key } = operation as ShardOperation;
    const work = getOrCreate(this.#works, id, (): Work => ({ commands: [] }));
    work.commands.push(command);
    work.key ??= key;
  }

  /** A prepare that arrives after its abort stays until `recover` finds it. The session keeps any from arriving after its commit. */
  async prepare(id: TransactionId, participants: readonly Site[]): Promise<"yes"> {
    const work = this.#works.get(id);
    if (work === undefined) throw new ConflictError(this.name);
    const { commands, key } = work;
    work.isSent = true;
    const outcome = await this.shard.propose({
      op: "prepare",
      id,
      commands,
      participants,
      ...(key && { key }),
    });
    if (outcome.is === "prepared") return "yes";
    work.isSent = false;
    if (outcome.is === "blocked")
      throw Object.assign(new ConflictError(this.name), {
        message: `It conflicts with an undecided transaction in ${this.name}: ${outcome.reason}`,
      });
    if (outcome.is === "applied" || outcome.is === "held") throw new KeyTaken(outcome.is);
    throw errorOf(outcome, key?.[0], (text) => new BusyError(text));
  }

  async commit(id: TransactionId): Promise<void> {
    await this.shard.propose({ op: "commit", id });
    this.#works.delete(id);
  }

  async abort(id: TransactionId): Promise<void> {
    const work = this.#works.get(id);
    if (work === undefined || work.isSent) await this.shard.propose({ op: "abort", id });
    this.#works.delete(id);
  }
}

const participants: WeakMap<ShardAccess, ShardParticipant> = new WeakMap();

/** Throws `OptionError`. */
export function participantOf(service: object, number: number): ShardParticipant {
  const shard = shardsOf(service)[number]!;
  if (!participants.has(shard)) participants.set(shard, new ShardParticipant(shard));
  return participants.get(shard)!;
}

/**
 * Returns one participant for each shard of these services, for `createCoordinator` on every node. They need
 * `termination: "replicated"`. Throws `OptionError`.
 */
export function participantsOf(...services: readonly object[]): Participant[] {
  return services.flatMap((service) => shardsOf(service).map((_, number) => participantOf(service, number)));
}
