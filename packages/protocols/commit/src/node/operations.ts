import { within } from "@coterie/node-kit";
import { createRpc, type Method, type Rpc } from "@coterie/node-kit/rpc";
import { jsonCodec } from "@coterie/node-kit/wire";
import { OptionError } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import { type Site, siteKey, siteOf, type TransactionId } from "../core/transaction-id.ts";
import { ConflictError, EndedError, UnavailableError } from "../errors.ts";
import { type KeyValueOperation, withPlainValue } from "../participants/key-values/key-value-session.ts";
import type { Store } from "../participants/key-values/store.ts";
import type { Participant, Target } from "../participants/participant.ts";
import { ReplicatedStore } from "../participants/replicated/replicated-key-values.ts";
import {
  type Position,
  plainWaits,
  reporterOf,
  type Spans,
  type Waits,
  type WaitsRequest,
} from "../participants/waits.ts";
import { Admission } from "./admission.ts";
import { FirstRecoveries } from "./first-recoveries.ts";
import { Namesakes } from "./namesakes.ts";
import { RemoteWork, type RemoteWorkParts, type Request, type Response } from "./remote-work.ts";
import { subordinateName } from "./subordinate.ts";

type Inquiry = WaitsRequest & Pick<Request, "participant">;
/** `site` and `origin` are results of `siteKey`. They differ for a participant behind a subordinate. */
export type Located = Position & {
  readonly id: TransactionId;
  readonly site: string;
  readonly origin: string;
};

const waitsMethod: Method<Inquiry, Waits> = {
  name: "commit/positions",
  request: jsonCodec<Inquiry>(),
  response: jsonCodec<Waits>(),
};

/** Time limit for a participant's report of waits. */
const reportMs = 1_000;

type Validation = Pick<Request, "transaction" | "participant"> & Pick<Response, "life">;

const validateMethod: Method<Validation, boolean> = {
  name: "commit/validate",
  request: jsonCodec<Validation>(),
  response: jsonCodec<boolean>(),
};

export interface OperationsParts extends RemoteWorkParts {
  readonly participants: ReadonlyMap<string, Participant>;
  readonly lastErrorOf: (name: string) => unknown;
  /** Must be called after each change to the core. */
  readonly touch: () => void;
}

/** Sends the operations of this node's transactions to their participants, and serves operations from other nodes. */
export class Operations implements Disposable {
  readonly #parts: OperationsParts;
  readonly #rpc: Rpc;
  readonly #remote: RemoteWork;
  readonly #namesakes: Namesakes;
  readonly admission: Admission;
  readonly firstRecoveries: FirstRecoveries;
  /** The participants of other nodes that report waits, by `siteKey`. */
  readonly #reporters: Set<string> = new Set();
  #stopped = false;

  constructor(parts: OperationsParts) {
    this.#parts = parts;
    this.admission = new Admission(parts.host.clock, parts.participants.values());
    this.firstRecoveries = new FirstRecoveries(parts.host, parts.participants.values());
    this.#rpc = createRpc(parts.host, { channel: "commit:work" });
    this.#remote = new RemoteWork(parts, this.#rpc, this.firstRecoveries, (request) => this.#serve(request));
    this.#namesakes = new Namesakes(parts.host, parts.participants);
    this.#rpc.serve(waitsMethod, (request) => this.#reportWaits(request));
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
    superiorSpans?: Spans,
  ): Promise<unknown> {
    const { host, core, incarnation } = this.#parts;
    this.#namesakes.check(target);
    const site = this.siteOf(target);
    if (site.node === host.id && this.firstRecoveries.isPending(site.name))
      return this.firstRecoveries.hold(site.name, deadline, () =>
        this.perform(id, target, operation, deadline, superiorSpans),
      );
    // This may throw. After `enlist`, the next operation would wait for one that is never sent.
    const plain = site.node === host.id ? operation : withPlainValue(site.name, operation);
    const leaseMs = deadline - host.clock.now();
    if (leaseMs <= 0 || !core.coordinator.enlist(id, site)) throw new EndedError(id);
    const { node, name } = site;
    const spans: Spans = () => core.coordinator.sitesAtWork(id).length > 1 || superiorSpans?.() === true;
    if (node === host.id) {
      const result = await this.#work(id, name, operation, leaseMs, spans);
      core.coordinator.operationDone(
        id,
        site,
        incarnation,
        this.#validates(name),
        this.#isShared(name),
        this.#isLockedRead(name, operation),
      );
      if (this.#isShared(name)) this.#refuseSecondNode(id, site, this.#membersOf(name));
      return result;
    }
    const request: Request = {
      transaction: id,
      participant: name,
      operation: plain,
      leaseMs,
      spans: spans(),
    };
    const { result, life, validates, shared, members, isLockedRead, reportsWaits } = await this.#remote.call(
      site,
      request,
    );
    if (reportsWaits) this.#reporters.add(siteKey(site));
    if (!core.coordinator.operationDone(id, site, life, validates, shared, isLockedRead))
      throw new UnavailableError(`${node}/${name}`);
    if (shared) this.#refuseSecondNode(id, site, members);
    return result;
  }

  /** Each node would have a part of the work, which neither sees the other's writes nor keeps its reads valid. */
  #refuseSecondNode(id: TransactionId, { node, name }: Site, members: readonly NodeId[] | undefined): void {
    const { coordinator } = this.#parts.core;
    const isOther = (site: Site): boolean =>
      site.name === name &&
      site.node !== node &&
      (members?.includes(site.node) ?? true) &&
      coordinator.branchAtWork(id, site)?.votesFirst === true;
    const other = coordinator.sitesAtWork(id).find(isOther);
    if (other !== undefined)
      throw new OptionError(
        `The transaction uses ${name} through several nodes: ${other.node} and ${node}. Use only one of them.`,
      );
  }

  async #serve({ transaction, participant, operation, leaseMs, spans }: Request): Promise<Response> {
    const result = await this.#work(transaction, participant, operation, leaseMs, () => spans === true);
    const reportsWaits = reporterOf(this.#parts.participants.get(participant)) !== undefined;
    return {
      result,
      life: this.#parts.incarnation,
      endings: this.#parts.core.participants.endings,
      validates: this.#validates(participant),
      shared: this.#isShared(participant),
      isLockedRead: this.#isLockedRead(participant, operation),
      members: this.#membersOf(participant),
      reportsWaits,
    };
  }

  #reportsWaits(site: Site): boolean {
    const { host, participants } = this.#parts;
    return site.node === host.id
      ? reporterOf(participants.get(site.name)) !== undefined
      : this.#reporters.has(siteKey(site));
  }

  /** Whether the transaction can be part of a deadlock that `waitsOf` shows. */
  mayDeadlock(id: TransactionId): boolean {
    const sites = this.#parts.core.coordinator.sitesAtWork(id);
    const spans = sites.length > 1 || sites[0]?.name === subordinateName;
    return !this.#stopped && spans && sites.some((site) => this.#reportsWaits(site));
  }

  /** Whether the transaction has gone on to a new participant since its first use of this one. */
  returnsTo(id: TransactionId, { node, name }: Site): boolean {
    const last = this.#parts.core.coordinator.sitesAtWork(id).at(-1);
    return last?.node !== node || last.name !== name;
  }

  /** Combines the reports of the transactions' participants. Never rejects. */
  async waitsOf({ from, ids, posted }: WaitsRequest): Promise<Waits<Located>> {
    const { host, core } = this.#parts;
    const uses = ids.flatMap((id) => core.coordinator.sitesAtWork(id).map((site) => ({ id, site })));
    const asked = [...Map.groupBy(uses, ({ site }) => siteKey(site))].map(async ([site, users]) => {
      const { node, name } = siteOf(site);
      const request: Inquiry = { participant: name, from, ids: users.map(({ id }) => id), posted };
      const limit = { timeoutMs: reportMs };
      const report =
        node === host.id
          ? within(host.clock, this.#reportWaits(request), limit, () => new UnavailableError(name))
          : this.#rpc.call(node, waitsMethod, request, limit);
      const waits = await report.catch(() => plainWaits(site, request.ids));
      return { ...waits, positions: waits.positions.map((one) => ({ origin: site, ...one, site })) };
    });
    const reports = await Promise.all(asked);
    return {
      positions: reports.flatMap((report) => report.positions),
      groups: reports.flatMap((report) => report.groups),
      posted: reports.flatMap((report) => report.posted),
    };
  }

  async #reportWaits({ participant: name, ...request }: Inquiry): Promise<Waits> {
    const participant = this.#parts.participants.get(name);
    const site = siteKey({ node: this.#parts.host.id, name });
    return reporterOf(participant)?.reportWaits(request) ?? plainWaits(site, request.ids, participant);
  }

  #isShared(name: string): boolean {
    return this.#parts.participants.get(name)?.shared === true;
  }

  #isLockedRead(name: string, operation: unknown): boolean {
    const participant: Partial<Pick<Store, "name" | "locksReads">> | undefined =
      this.#parts.participants.get(name);
    return participant?.locksReads === true && (operation as KeyValueOperation).op === "get";
  }

  #membersOf(name: string): readonly NodeId[] | undefined {
    const participant = this.#parts.participants.get(name);
    return participant instanceof ReplicatedStore ? participant.members : undefined;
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

  async #work(
    id: TransactionId,
    name: string,
    operation: unknown,
    leaseMs: number,
    spans: Spans,
  ): Promise<unknown> {
    const { host, core, participants, lastErrorOf, touch } = this.#parts;
    const participant = participants.get(name);
    if (participant === undefined || !core.participants.isReady(name))
      throw new UnavailableError(`${host.id}/${name}`, { cause: lastErrorOf(name) });
    if (this.#stopped || !core.participants.work(name, id, leaseMs, host.clock.now()))
      throw new EndedError(id, name);
    touch();
    host.reach("commit:work");
    const reporter = reporterOf(participant);
    if (reporter === undefined) return participant.perform(id, operation);
    return reporter.perform(id, operation, spans, this.admission.enter(id, name, spans()));
  }

  /** Rejects all further operations. */
  close(): void {
    this.#stopped = true;
    this.firstRecoveries.stop();
    this.#remote.stop();
  }

  [Symbol.dispose](): void {
    this.close();
    this.#namesakes[Symbol.dispose]();
    this.admission.stop();
    for (const one of this.#parts.participants.values()) reporterOf(one)?.connections?.observer.close();
    this.#rpc[Symbol.dispose]();
  }
}
