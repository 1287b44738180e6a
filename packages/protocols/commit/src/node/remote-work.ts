import { type Host, within } from "@coterie/node-kit";
import type { Method, Rpc } from "@coterie/node-kit/rpc";
import { jsonCodec } from "@coterie/node-kit/wire";
import { OptionError } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import type { CommitCore } from "../core/commit-core.ts";
import { type Site, siteKey, type TransactionId } from "../core/transaction-id.ts";
import { keyOf } from "../core/two-phase/branches.ts";
import type { Branch } from "../core/two-phase/open-transaction.ts";
import { EndedError, UnavailableError } from "../errors.ts";
import type { FirstRecoveries } from "./first-recoveries.ts";

/** One operation of a transaction for a participant on another node. Field names are part of the wire format. */
export interface Request {
  readonly transaction: TransactionId;
  readonly participant: string;
  readonly operation: unknown;
  /** The transaction's remaining time. */
  readonly leaseMs: number;
  /** The transaction also uses another participant. */
  readonly spans?: boolean;
}

interface SentRequest extends Request {
  /** The only incarnation that may carry out the operation. 0 until the sender has had a response from that node. */
  readonly life: number;
  /** Counts the transaction's operations at this participant, from 1. */
  readonly number: number;
  /** The latest `endings` that the sender has got from that incarnation. */
  readonly endings: number;
}

export interface Response {
  readonly result?: unknown;
  /** The incarnation of the node that responds. */
  readonly life: number;
  /** How many transactions have ended at that incarnation. */
  readonly endings: number;
  /** The operation was meant for another incarnation, or may be a very late copy. It has not run. */
  readonly isFenced?: boolean;
  /** The participant has `validateReads`. */
  readonly validates?: boolean;
  readonly shared?: boolean;
  /** The operation has only read, and holds its lock. */
  readonly isLockedRead?: boolean;
  /** The nodes of a replicated store. */
  readonly members?: readonly NodeId[] | undefined;
  /** The participant has `reportWaits`. */
  readonly reportsWaits?: boolean;
}

const workMethod: Method<SentRequest, Response> = {
  name: "commit/work",
  request: jsonCodec<SentRequest>(),
  response: jsonCodec<Response>(),
};

export interface RemoteWorkParts {
  readonly host: Host;
  readonly core: CommitCore;
  readonly incarnation: number;
  readonly resendIntervalMs: number;
}

/**
 * Carries operations between nodes. A participant starts a transaction's operations in the order of their calls. A late copy
 * never runs after a restart: it would begin the transaction again, and the abort of that work would undo an earlier vote.
 * Nor does it run once the node may have discarded the transaction's outcome: the transaction could commit a second time.
 */
export class RemoteWork {
  readonly #parts: RemoteWorkParts;
  readonly #rpc: Rpc;
  readonly #firstRecoveries: FirstRecoveries;
  readonly #work: (request: Request) => Promise<Response>;
  readonly #known: Map<NodeId, Pick<Response, "life" | "endings">> = new Map();
  /** The latest call for each participant of each transaction. */
  readonly #latest: WeakMap<Branch, Promise<Response>> = new WeakMap();
  /** Lets an operation start that has arrived before its predecessor. */
  readonly #early: Map<string, () => void> = new Map();

  /** `work` must start the operation before it returns. */
  constructor(
    parts: RemoteWorkParts,
    rpc: Rpc,
    firstRecoveries: FirstRecoveries,
    work: (request: Request) => Promise<Response>,
  ) {
    this.#parts = parts;
    this.#rpc = rpc;
    this.#firstRecoveries = firstRecoveries;
    this.#work = work;
    rpc.serve(workMethod, (request) => this.#serve(request), { once: true });
  }

  /** Sends the operation that was just enlisted. */
  call(site: Site, request: Request): Promise<Response> {
    const branch = this.#parts.core.coordinator.branchAtWork(request.transaction, site)!;
    const sent = this.#send(site, { ...request, number: branch.operations });
    // A predecessor that fails may never arrive. The transaction then aborts, so this call need not wait for it.
    const previous = this.#latest.get(branch);
    const response = previous === undefined ? sent : Promise.race([sent, previous.then(() => sent)]);
    this.#latest.set(branch, response);
    return response;
  }

  async #send(site: Site, first: Request & Pick<SentRequest, "number">): Promise<Response> {
    const { host, core, resendIntervalMs: retryMs } = this.#parts;
    const deadline = host.clock.now() + first.leaseMs;
    // The caller may change its values before the operation is sent again.
    const request = copyOf(first);
    for (let { leaseMs } = request; ;) {
      // A later incarnation would wait in vain for the operations that an earlier one has run.
      const earlier = core.coordinator.branchAtWork(request.transaction, site)?.incarnation;
      const { life = 0, endings = 0 } = this.#known.get(site.node) ?? {};
      const addressed: SentRequest = { ...request, leaseMs, life: earlier ?? life, endings };
      const response = await this.#rpc.call(site.node, workMethod, addressed, {
        timeoutMs: leaseMs,
        retryMs,
      });
      this.#known.set(site.node, { life: response.life, endings: response.endings });
      if (!response.isFenced) return response;
      const branch = core.coordinator.branchAtWork(request.transaction, site);
      leaseMs = deadline - host.clock.now();
      if (branch === undefined || leaseMs <= 0) throw new EndedError(request.transaction);
      if ((branch.incarnation ?? response.life) !== response.life) throw new UnavailableError(siteKey(site));
    }
  }

  async #serve(request: SentRequest): Promise<Response> {
    const { host, core, incarnation } = this.#parts;
    const { transaction, participant, leaseMs, life, number, endings } = request;
    if (!(typeof transaction === "string" && typeof participant === "string" && leaseMs > 0))
      throw new OptionError(
        "The request is not an operation of a transaction. Check that all nodes run compatible versions.",
      );
    const deadline = host.clock.now() + leaseMs;
    if (this.#firstRecoveries.isPending(participant))
      return this.#firstRecoveries.hold(participant, deadline, async () => {
        const leftMs = deadline - host.clock.now();
        if (leftMs <= 0) throw new EndedError(transaction, participant);
        return this.#serve({ ...request, leaseMs: leftMs });
      });
    const mayBeLate =
      !core.participants.isWorking(participant, transaction) &&
      core.participants.mayHaveForgotten(transaction, endings);
    if (life !== incarnation || mayBeLate)
      return { life: incarnation, endings: core.participants.endings, isFenced: true };
    const turn = (one: number): string => `${keyOf(participant, transaction)}/${one}`;
    if (core.participants.isEarly(participant, transaction, number)) {
      const isNext = new Promise<void>((resolve) => this.#early.set(turn(number), resolve));
      const ended = (): Error => new EndedError(transaction, participant);
      await within(host.clock, isNext, { timeoutMs: leaseMs }, ended).finally(() =>
        this.#early.delete(turn(number)),
      );
    }
    const response = this.#work({ ...request, leaseMs: deadline - host.clock.now() });
    this.#early.get(turn(number + 1))?.();
    return response;
  }

  /** Ends the waits of early operations. Call it once `work` rejects all operations. */
  stop(): void {
    for (const start of this.#early.values()) start();
  }
}

/** If JSON cannot hold the value, the operation reports that later. */
export function copyOf<Value>(value: Value): Value {
  try {
    return JSON.parse(JSON.stringify(value));
  } catch {
    return value;
  }
}
