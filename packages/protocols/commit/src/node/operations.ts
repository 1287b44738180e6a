import { type Host, jsonCodec, OptionError } from "@coterie/host";
import { createRpc, type Method, type Rpc } from "@coterie/transport";
import type { CommitCore } from "../core/commit-core.ts";
import type { Site, TransactionId } from "../core/transaction-id.ts";
import { ConflictError, EndedError, UnavailableError } from "../errors.ts";
import type { Participant, Target } from "../participants/participant.ts";

/** One operation of a transaction for a participant on another node. Field names are part of the wire format. */
interface Request {
  readonly transaction: TransactionId;
  readonly participant: string;
  readonly operation: unknown;
  /** The transaction's remaining time. */
  readonly leaseMs: number;
}

interface Response {
  readonly result?: unknown;
  /** The incarnation of the node that carried out the operation. */
  readonly life: number;
  /** The participant has `validateReads`. */
  readonly validates?: boolean;
}

type Validation = Pick<Request, "transaction" | "participant"> & Pick<Response, "life">;

const validateMethod: Method<Validation, boolean> = {
  name: "commit/validate",
  request: jsonCodec<Validation>(),
  response: jsonCodec<boolean>(),
};

const workMethod: Method<Request, Response> = {
  name: "commit/work",
  request: jsonCodec<Request>(),
  response: jsonCodec<Response>(),
};

export interface OperationsParts {
  readonly host: Host;
  readonly core: CommitCore;
  readonly incarnation: number;
  readonly resendIntervalMs: number;
  readonly participants: ReadonlyMap<string, Participant>;
  readonly lastErrorOf: (name: string) => unknown;
  /** Must be called after each change to the core. */
  readonly touch: () => void;
}

/** Sends the operations of this node's transactions to their participants, and serves operations from other nodes. */
export class Operations implements Disposable {
  readonly #parts: OperationsParts;
  readonly #rpc: Rpc;
  #stopped = false;

  constructor(parts: OperationsParts) {
    this.#parts = parts;
    this.#rpc = createRpc(parts.host, { channel: "commit:work" });
    this.#rpc.serve(workMethod, (request) => this.#serve(request), { once: true });
    this.#rpc.serve(validateMethod, (request) => this.#validate(request), { once: true });
  }

  siteOf({ node = this.#parts.host.id, name }: Target<unknown>): Site {
    return { node, name };
  }

  async perform(
    id: TransactionId,
    target: Target<unknown>,
    operation: unknown,
    deadline: number,
  ): Promise<unknown> {
    const { host, core, incarnation, resendIntervalMs: retryMs } = this.#parts;
    const site = this.siteOf(target);
    const leaseMs = deadline - host.clock.now();
    if (leaseMs <= 0 || !core.coordinator.enlist(id, site)) throw new EndedError(id);
    const { node, name } = site;
    if (node === host.id) {
      const result = await this.#work(id, name, operation, leaseMs);
      core.coordinator.operationDone(id, site, incarnation, this.#validates(name));
      return result;
    }
    const request: Request = { transaction: id, participant: name, operation, leaseMs };
    const { result, life, validates } = await this.#rpc.call(node, workMethod, request, {
      timeoutMs: leaseMs,
      retryMs,
    });
    if (!core.coordinator.operationDone(id, site, life, validates))
      throw new UnavailableError(`${node}/${name}`);
    return result;
  }

  async #serve({ transaction, participant, operation, leaseMs }: Request): Promise<Response> {
    const known = typeof transaction === "string" && typeof participant === "string" && leaseMs > 0;
    if (!known)
      throw new OptionError(
        "The request is not an operation of a transaction. Check that all nodes run compatible versions.",
      );
    const result = await this.#work(transaction, participant, operation, leaseMs);
    return { result, life: this.#parts.incarnation, validates: this.#validates(participant) };
  }

  #validates(name: string): boolean {
    return this.#parts.participants.get(name)?.validateReads !== undefined;
  }

  /** Resolves with a participant that does not confirm the transaction's reads, if there is one. Never rejects. */
  async validateReads(
    transaction: TransactionId,
    deadline: number,
  ): Promise<{ readonly site: Site; readonly error: unknown } | undefined> {
    const { host, core, resendIntervalMs: retryMs } = this.#parts;
    const timeoutMs = Math.max(1, deadline - host.clock.now());
    const failures = core.coordinator.validators(transaction).map(async ({ site, incarnation }) => {
      const request: Validation = { transaction, participant: site.name, life: incarnation! };
      try {
        const isValid = await (site.node === host.id
          ? this.#validate(request)
          : this.#rpc.call(site.node, validateMethod, request, { timeoutMs, retryMs }));
        return isValid ? undefined : { site, error: new ConflictError(site.name) };
      } catch (error) {
        return { site, error };
      }
    });
    return (await Promise.all(failures)).find((failure) => failure !== undefined);
  }

  async #validate({ transaction, participant: name, life }: Validation): Promise<boolean> {
    const { core, incarnation, participants } = this.#parts;
    if (life !== incarnation || !core.participants.isWorking(name, transaction))
      throw new EndedError(transaction, name);
    return (await participants.get(name)!.validateReads?.(transaction)) ?? true;
  }

  async #work(id: TransactionId, name: string, operation: unknown, leaseMs: number): Promise<unknown> {
    const { host, core, participants, lastErrorOf, touch } = this.#parts;
    const participant = participants.get(name);
    if (participant === undefined || !core.participants.isReady(name))
      throw new UnavailableError(`${host.id}/${name}`, { cause: lastErrorOf(name) });
    if (this.#stopped || !core.participants.work(name, id, leaseMs, host.clock.now()))
      throw new EndedError(id, name);
    touch();
    host.reach("commit:work");
    return participant.perform(id, operation);
  }

  [Symbol.dispose](): void {
    this.#stopped = true;
    this.#rpc[Symbol.dispose]();
  }
}
