import type { Host } from "@coterie/node-kit";
import { originOf, type TransactionId } from "../core/transaction-id.ts";
import type { ParticipantHost, PreparedTransaction } from "./participant.ts";
import { PeerWarning } from "./takeover/peer-warning.ts";
import type { PeerBranch } from "./takeover/takeover.ts";

const intervalMsMin = 1_000;
/** Maximum time from the start of a transaction to the next search. */
const intervalMsInUse = 10_000;

/**
 * Decides when a participant searches its server for prepared transactions. They may appear at any time: the server completes
 * a statement whose client has disconnected, and a crash or a failover can undo a rollback. The pauses between searches grow
 * while the participant is idle, so that an idle database can be suspended.
 */
export class RecoverySchedule {
  readonly #clock: Host["clock"];
  /** The latest time at which the server may have prepared an unknown transaction. Undefined before the first search. */
  #unsureSince: number | undefined;
  #searchAt = Number.NEGATIVE_INFINITY;
  /** Transactions that ended during the current search. Its result may still include them. */
  #ended: Set<TransactionId> | undefined;

  /** The transactions under other names that the first search has found. */
  #others: { readonly since: number; names: readonly string[] } | undefined;
  readonly #peers: PeerWarning = new PeerWarning();

  constructor(clock: Host["clock"]) {
    this.#clock = clock;
  }

  /** Calls `list` if a search is due. */
  async search(list: (isFirst: boolean) => Promise<TransactionId[]>): Promise<PreparedTransaction[]> {
    const now = this.#clock.now();
    if (now < this.#searchAt) return [];
    const since = this.#unsureSince;
    if (since !== undefined) this.#searchAt = now + Math.max(intervalMsMin, (now - since) / 4);
    const ended = new Set<TransactionId>();
    this.#ended = ended;
    try {
      const found = await list(since === undefined);
      if (since === undefined) this.searchSoon();
      return found
        .filter((id) => originOf(id) !== undefined && !ended.has(id))
        .map((transaction) => ({ transaction }));
    } catch (error) {
      if (since !== undefined) this.searchSoon();
      throw error;
    } finally {
      this.#ended = undefined;
    }
  }

  /** Warns of the transactions under other names that the node's other participants have not finished after the start. */
  sawOthers(host: ParticipantHost, participant: string, names: readonly string[]): void {
    this.#others ??= { since: this.#clock.now(), names };
    const left = this.#others.names.filter((name) => names.includes(name));
    if (left.length === 0 || this.#clock.now() < this.#others.since + 2 * intervalMsMin) return;
    this.#others.names = [];
    host.warn(
      `The server of ${participant} has prepared transactions of node ${host.id} under another participant's name, such as ${left[0]}. They hold their locks. If you have renamed or removed a participant, start the node once with the former name too.`,
    );
  }

  sawPeers(host: ParticipantHost, participant: string, branches: readonly PeerBranch[]): void {
    if (this.#peers.saw(host, participant, branches)) this.#searchWithin(intervalMsInUse / 2);
  }

  /** Called when a connection was lost. */
  searchSoon(): void {
    this.#unsureSince = this.#clock.now();
    this.#searchWithin(intervalMsMin);
  }

  /** Called when a search has reached a replica, which may not have received all of the primary's transactions. */
  sawReplica(): void {
    this.#searchWithin(intervalMsInUse);
  }

  began(): void {
    this.#searchWithin(intervalMsInUse);
  }

  ended(id: TransactionId): void {
    this.#ended?.add(id);
  }

  #searchWithin(ms: number): void {
    const now = this.#clock.now();
    this.#searchAt =
      this.#searchAt === Number.NEGATIVE_INFINITY ? now + ms : Math.min(this.#searchAt, now + ms);
  }
}

export function idsOf(names: readonly string[], prefix: string): TransactionId[] {
  const ids = names.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));
  return ids.filter((id) => originOf(id) !== undefined);
}
