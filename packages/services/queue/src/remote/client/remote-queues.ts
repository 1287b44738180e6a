import type { ReadOptions } from "@coterie/log-engine";
import { type Host, StoppedError, Waiting } from "@coterie/node-kit";
import { chooseOptions, OptionError } from "@coterie/options";
import type { Cancel, Wait } from "@coterie/ports";
import { type Link, RemoteLog } from "@coterie/service-kit/internal/remote";
import type { Answer, Command, Query, Result } from "../../core/commands.ts";
import { urgencyOf } from "../../core/overload.ts";
import type { BatchResult } from "../../core/puts/put-batch.ts";
import { FlowConflictError, GroupLimitError, QueueElsewhereError, QueueFullError } from "../../errors.ts";
import { BaseQueues, type Queues } from "../../node/base-queues.ts";
import { Inbox } from "../../node/delivery/inbox.ts";
import { HistoryReader } from "../../node/history/history.ts";
import { Outcomes } from "../../node/history/outcomes.ts";
import { Inspector } from "../../node/inspector.ts";
import type { QueueParts } from "../../node/named-queue.ts";
import { cancelledIdWarner } from "../../node/puts/cancelled-ids.ts";
import { Producer } from "../../node/puts/producer.ts";
import type { ProducerView } from "../../node/views.ts";
import { type QueuesLog, type QueuesOptions, queuesTable } from "../../options.ts";
import type { GatewayLog } from "../protocol.ts";
import { RemoteCatalog } from "./remote-catalog.ts";
import { RemoteDeliveries } from "./remote-deliveries.ts";
import { RemoteListeners } from "./remote-listeners.ts";
import { RemoteOutcomes } from "./remote-outcomes.ts";
import { lackIn, RemoteRoom } from "./wait-at-gateway.ts";

/** A client uses `leaseMs`, `timeoutMs` and `cluster`. It accepts the other options, so that one program can run in both roles. */
export type RemoteQueuesOptions = Partial<QueuesOptions>;

/** The queues of the cluster that the link connects to. Sends nothing before the first call. Throws `OptionError`. */
export function remoteQueues(host: Host, link: Link, options: RemoteQueuesOptions = {}): Queues {
  return new QueuesClient(host, link, options);
}

const puts: ReadonlySet<string> = new Set(["put", "put-batch", "publish", "put-flows"]);
const isRepeatable = ({ type }: Command): boolean => ["renew", "close", "declare"].includes(type);

class QueuesClient extends BaseQueues {
  readonly log: QueuesLog;
  readonly history: HistoryReader;
  readonly outcomes: Outcomes;
  protected readonly parts: QueueParts;
  protected readonly catalog: RemoteCatalog;
  readonly #remote: GatewayLog;
  readonly #deliveries: RemoteDeliveries;
  readonly #listeners: RemoteListeners;
  readonly #measured: Cancel;
  readonly #onStopped = (): void => void this[Symbol.asyncDispose]();
  readonly #closing = new AbortController();
  #isClosed = false;

  constructor(host: Host, link: Link, options: RemoteQueuesOptions) {
    super();
    const { clock } = host;
    const chosen = chooseOptions(
      "queues",
      { log: (): never => undefined as never, voters: [], ...options },
      queuesTable,
    );
    const { timeoutMs } = chosen;
    const remote: GatewayLog = new RemoteLog(link, {
      service: "queues",
      timeoutMs,
      isRepeatable,
      urgencyOf,
      errors: { FlowConflictError, GroupLimitError, QueueElsewhereError, QueueFullError },
    });
    const log: QueuesLog = {
      propose: (command, wait) => this.#propose(command, wait),
      read: (query, read) => this.#read(query, read),
      barrier: async (wait) => this.#open.barrier(wait),
      status: () => remote.status(),
      metrics: () => remote.metrics(),
      [Symbol.asyncDispose]: () => this[Symbol.asyncDispose](),
    };
    this.log = log;
    this.#remote = remote;
    this.#listeners = new RemoteListeners(remote);
    this.catalog = new RemoteCatalog(remote, chosen.cluster, timeoutMs);
    this.#deliveries = new RemoteDeliveries(remote, this.catalog);
    const inbox = new Inbox(host, this.#deliveries, log, chosen);
    this.#deliveries.inbox = inbox;
    const view: ProducerView = {
      hasWallClock: false,
      room: new RemoteRoom(remote),
      lackIn,
      collectsFirst: true,
      afterCollecting: (flush) => clock.wake(clock.now(), flush),
    };
    const producer = new Producer(log, view, clock, timeoutMs);
    producer.onCancelledId = cancelledIdWarner(host);
    producer.onPropose = () => inbox.acks.flush();
    const inspector = new Inspector(log, clock, 0);
    const demandConsumer = (queue: string): void => this.catalog.demandConsumer(queue);
    this.parts = {
      log,
      gets: new Waiting(clock),
      inbox,
      producer,
      inspector,
      timeoutMs,
      demandConsumer,
    };
    this.history = new HistoryReader(this.parts, this.catalog, this.#awaitNews.bind(this));
    this.outcomes = new Outcomes(new RemoteOutcomes(remote, this.#closing.signal));
    this.#measured = host.measure("queue", () => inbox.metrics());
    link.stopped.addEventListener("abort", this.#onStopped);
  }

  get #open(): GatewayLog {
    if (this.#isClosed) throw this.closedError();
    return this.#remote;
  }

  async #propose(command: Command, wait: Parameters<GatewayLog["propose"]>[1]): Promise<Result> {
    if (puts.has(command.type)) this.#listeners.onPut();
    else if (urgencyOf(command) === "in-order") this.parts.producer.flush();
    if (command.type === "close") this.#deliveries.onClosing(command.session);
    if (command.type === "remove-queue") this.catalog.forget(command.queue);
    const result = await this.#open.propose(
      command,
      isRepeatable(command) ? { ...wait, isBackground: true } : wait,
    );
    for (const one of (result as BatchResult).refusals?.values() ?? [result])
      if (one.refused === "no-queue") this.catalog.forget(one.queue);
    if (command.type === "settle") this.#deliveries.onEnded(command.endings);
    return result;
  }

  async #read(query: Query, options: ReadOptions | undefined): Promise<Answer> {
    this.parts.producer.flush();
    const { answer, logTime, wall } = await this.#open.read(query, options);
    const { inspector, inbox } = this.parts;
    inspector.onChange(logTime);
    inspector.wallOffsetMs = wall - inbox.clock.wall();
    if (answer === null && "queue" in query && !("customId" in query)) this.catalog.forget(query.queue);
    return answer;
  }

  async #awaitNews(id: number, length: number, { signal: given, timeoutMs }: Wait): Promise<void> {
    const signal = given ? AbortSignal.any([given, this.#closing.signal]) : this.#closing.signal;
    try {
      await this.#open.call(
        "news",
        { id, length, seen: this.#remote.seen },
        { isPoll: true, signal, timeoutMs },
      );
    } catch (error) {
      if (signal.aborted || (error as Error).name !== "TimeoutError") throw error;
    }
  }

  onChange(listener: () => void): () => void {
    return this.#listeners.onChange(listener);
  }

  onUnserved(listener: (ready: ReadonlyMap<string, number>) => void): () => void {
    return this.#listeners.onUnserved(listener);
  }

  async setLimit(): Promise<void> {
    throw new OptionError(
      "A client cannot set the limit of the queues. Call setLimit on a node, or set quotaBytes there.",
    );
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.log.metrics(), ...this.parts.inbox.metrics() };
  }

  /** If a gateway has refused the client's token, the consumers end with that error. */
  protected closedError(): Error {
    const { reason } = this.#remote.link.stopped;
    const isRefused = reason !== undefined && !(reason instanceof StoppedError);
    return isRefused ? reason : new StoppedError("The queues were closed in this client.");
  }

  protected async dispose(): Promise<void> {
    const error = (): Error => this.closedError();
    const { producer, inbox, gets } = this.parts;
    const { link } = this.#remote;
    const release = link.hold();
    link.stopped.removeEventListener("abort", this.#onStopped);
    this.#listeners.close();
    this.#closing.abort(error());
    producer.close(error);
    await inbox.close(error);
    this.#isClosed = true;
    gets.refuseAll(error);
    this.catalog.close(error);
    this.#deliveries.close();
    this.#measured();
    release();
  }
}
