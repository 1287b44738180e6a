import { errorText, type Host, StoppedError, TimeoutError } from "@coterie/node-kit";
import { failureOf, type IncomingCall, type Rpc } from "@coterie/node-kit/rpc";
import type { Chosen } from "@coterie/options";
import { AnswerForgottenError, encodePooled, SessionExpiredError, values } from "@coterie/state-machine";
import {
  type EventPage,
  type PreparedEntry,
  type ServiceCommand,
  type ServiceLimits,
  type ServiceMachine,
  type ServiceOutcome,
  type ServiceQuery,
  serviceMachine,
} from "@coterie/state-machine/internal";
import type { ConsensusHandle } from "../consensus.ts";
import { DivergedError, MembersBehindError, OutcomeUnknownError, WitnessError } from "../errors.ts";
import { changedMembers, nothing } from "../follow/serving/serving.ts";
import type { Refusal } from "../gen/follow.ts";
import { ServiceRequest_Kind as Kind, type ServiceRequest, type ServiceResponse } from "../gen/service.ts";
import type { ServiceOptions } from "./options.ts";
import { askMethod, commandMethod, pollMs } from "./wire.ts";

/** A member of one shard's log. */
export type ServiceLog = ConsensusHandle<ServiceCommand, ServiceOutcome, ServiceQuery, unknown>;

interface Replica {
  readonly log: ServiceLog;
  /** Ends each poll that waits for an event. */
  readonly polls: Set<() => void>;
}

/** The errors after which another replica may succeed. */
const localErrors = [TimeoutError, StoppedError, OutcomeUnknownError, DivergedError, WitnessError];
const body = values<never>();

/** Serves the replicas of one service on this node. The caller closes their logs. */
export class ServedReplicas implements Disposable {
  readonly #host: Host;
  readonly #definition: object;
  readonly #version: number;
  readonly #limits: ServiceLimits;
  readonly #replicas: Map<string, Replica> = new Map();
  readonly #served: DisposableStack = new DisposableStack();

  /** `definition` is the user's state machine. */
  constructor(host: Host, calls: Rpc, definition: object, options: Chosen<ServiceOptions>) {
    this.#host = host;
    this.#definition = definition;
    this.#version = serviceMachine(definition).version ?? 0;
    this.#limits = [options.keyTimeoutMs, options.keysMax, options.eventsMax];
    this.#served.use(
      calls.serve(commandMethod, (request, call) => this.#respond(request, call), { once: true }),
    );
    this.#served.use(calls.serve(askMethod, (request, call) => this.#respond(request, call)));
  }

  /** Opens a replica, and serves it until `forget`. */
  async open(
    group: string,
    open: (stateMachine: ServiceMachine) => Promise<ServiceLog>,
  ): Promise<ServiceLog> {
    const polls = new Set<() => void>();
    const log = await open(serviceMachine(this.#definition, () => endAll(polls)));
    this.#replicas.set(group, { log, polls });
    return log;
  }

  forget(group: string): void {
    endAll(this.#replicas.get(group)?.polls ?? []);
    this.#replicas.delete(group);
  }

  /** See `ShardAccess`. */
  async prepared(group: string): Promise<readonly PreparedEntry[]> {
    const log = this.#replicas.get(group)?.log;
    if (log === undefined || !this.#votes(log)) return [];
    return (await log.read({ op: "prepared" }, { consistency: "stale" })) as PreparedEntry[];
  }

  /** A learner may be far behind, and a removed member would never learn a result. */
  #votes(log: ServiceLog): boolean {
    const { voters, isRemoved } = log.status();
    return voters.includes(this.#host.id) && !isRemoved;
  }

  async #respond(request: ServiceRequest, call: IncomingCall): Promise<ServiceResponse> {
    const replica = this.#replicas.get(request.group);
    let [encoded, refusal]: [Uint8Array, Refusal?] = [nothing];
    try {
      if (replica && this.#votes(replica.log))
        encoded = encodePooled(await this.#run(replica, request, call));
      else refusal = { code: "", message: "", mayCommit: false, elsewhere: true };
    } catch (error) {
      refusal = refusalOf(error);
    }
    const leader = replica?.log.status().leader ?? "";
    // A member without a leader may have an outdated list.
    const members = leader === "" ? undefined : changedMembers(replica!.log, request.membersVersion);
    return { body: encoded, refusal, leader, members };
  }

  async #run(replica: Replica, request: ServiceRequest, call: IncomingCall): Promise<unknown> {
    const { log } = replica;
    const timeoutMs = Math.max(0, call.deadline - this.#host.clock.now());
    switch (request.kind) {
      case Kind.COMMAND: {
        if (request.commandVersion > this.#version)
          throw new MembersBehindError(request.commandVersion, [this.#host.id]);
        const command = Object.assign(body.decode(request.body), { limits: this.#limits });
        return log.propose(command, { timeoutMs, once: request.once });
      }
      case Kind.QUERY:
        return log.read(body.decode(request.body), { timeoutMs });
      case Kind.POLL:
        return this.#poll(replica, body.decode(request.body), timeoutMs);
      case Kind.OPEN_SESSION:
        return (await log.openSession({ timeoutMs })).id;
      default:
        throw new TypeError(`${this.#host.id} does not know this kind of request. Upgrade it.`);
    }
  }

  async #poll({ log, polls }: Replica, query: ServiceQuery, timeoutMs: number): Promise<unknown> {
    const { clock } = this.#host;
    const { promise, resolve } = Promise.withResolvers<void>();
    polls.add(resolve);
    const cancel = clock.wake(clock.now() + Math.min(pollMs, timeoutMs / 2), resolve);
    try {
      // A replica that is behind would take the position for a lost one.
      const page = (await log.read(query, { timeoutMs })) as EventPage | null;
      if (page?.events.length !== 0) return page;
      await promise;
      return await log.read(query, { consistency: "stale" });
    } finally {
      polls.delete(resolve);
      cancel();
    }
  }

  [Symbol.dispose](): void {
    this.#served[Symbol.dispose]();
    for (const group of this.#replicas.keys()) this.forget(group);
  }
}

function endAll(polls: Iterable<() => void>): void {
  for (const end of polls) end();
}

function refusalOf(error: unknown): Refusal {
  // The session's own errors mean that this attempt was not applied.
  const isOfSession = error instanceof SessionExpiredError || error instanceof AnswerForgottenError;
  const { mayCommit = !isOfSession } = Object(error) as { readonly mayCommit?: boolean };
  const elsewhere = localErrors.some((kind) => error instanceof kind);
  return { code: failureOf(error).code, message: errorText(error), mayCommit, elsewhere };
}
