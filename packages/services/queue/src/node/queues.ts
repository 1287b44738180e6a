import { join } from "node:path";
import { type FollowedMember, presumeVersion } from "@coterie/log-engine";
import { Events, type Host, requireHost, StoppedError, Waiting } from "@coterie/node-kit";
import { type Chosen, chooseOptions, OptionError } from "@coterie/options";
import type { Cancel, Wait } from "@coterie/ports";
import { LogClock, type LogTime, openGroup, type VersionFloor } from "@coterie/service-kit/internal";
import { ifAvailable } from "@coterie/service-kit/internal/disk";
import type { Command } from "../core/commands.ts";
import { Machine, type QueuesMachine } from "../core/machine.ts";
import type { Message } from "../core/message.ts";
import type { Addition } from "../core/operations.ts";
import { type QueuesLog, type QueuesOptions, queuesTable } from "../options.ts";
import { BaseQueues, type Queues } from "./base-queues.ts";
import { Inbox } from "./delivery/inbox.ts";
import { DiskMachine } from "./disk/disk-machine.ts";
import { Downtime } from "./downtime.ts";
import { aboveFloor, floorOf, queuesFloor } from "./floor.ts";
import { Clusters } from "./forwarding/clusters.ts";
import { Forwarder } from "./forwarding/forwarder.ts";
import { HistoryReader } from "./history/history.ts";
import { Outcomes } from "./history/outcomes.ts";
import { Watchers } from "./history/watchers.ts";
import { Inspector } from "./inspector.ts";
import { LocalCatalog } from "./local-catalog.ts";
import { LocalView } from "./local-view.ts";
import type { QueueParts } from "./named-queue.ts";
import { cancelledIdWarner } from "./puts/cancelled-ids.ts";
import { Producer } from "./puts/producer.ts";
import { fullestRatio } from "./puts/wait-for-room.ts";
import { JobTimer } from "./timing/job-timer.ts";
import type { JobListener, JobTiming } from "./timing/timing.ts";
import { Watchdog } from "./watchdog.ts";

/** Learns of the deliveries to all processes. The methods are called while a command is applied, and must not throw. */
export interface Observer {
  onDelivered(message: Message): void;
  onOverdue(message: Message): void;
  onCancelled(message: Message): void;
  onSuperseded?(message: Message): void;
  onRestored(): void;
  onClosed(error: Error): void;
}

/**
 * Starts this host's member of a group that holds queues. Resolves even if there is no majority yet; calls then wait for one.
 * Throws `OptionError`, and the log's errors.
 */
export async function createQueues(host: Host, options: QueuesOptions): Promise<Queues> {
  return openQueues(host, options);
}

/** Like `createQueues`, with a state machine that the caller can inspect. */
export async function openQueues(
  host: Host,
  options: QueuesOptions,
  given?: Machine | DiskMachine,
): Promise<QueuesNode> {
  const chosen = chooseOptions("createQueues", options, queuesTable);
  requireHost("createQueues", host);
  const { log: openLog, voters, votes, folder, group, timeoutMs, needsAllFounders } = chosen;
  const machine = given ?? queuesMachine(host, group, votes ? folder : undefined);
  presumeVersion(machine, queuesFloor);
  // With two journal writes at a time, messages wait less while the disk is still writing earlier entries.
  const settings = { votes, group, voters, stateMachine: machine, timeoutMs, journalWritesMax: 2 };
  const { log, followers } = await openGroup(host, openLog, { ...settings, needsAllFounders });
  return new QueuesNode(host, machine, log, chosen, followers);
}

/** A new state machine, which keeps its state in `folder` or else in memory. Opens no file yet. */
export function queuesMachine(
  host: Host,
  group: string,
  folder: string | null | undefined,
): Machine | DiskMachine {
  return folder
    ? new DiskMachine(join(folder, `${group}.sqlite`), undefined, host.stateDisk, host)
    : new Machine();
}

/** Nothing is due while a state on disk is being repaired. */
function logTimeOf({ state }: QueuesMachine): LogTime {
  return { time: state.time, nextDue: ifAvailable(() => state.nextDue) ?? Number.POSITIVE_INFINITY };
}

/** The public fields, apart from `log` and `history`, are for the gateway. Commands must go through `parts.log`. */
export class QueuesNode extends BaseQueues {
  readonly log: QueuesLog;
  readonly history: HistoryReader;
  readonly watchers: Watchers;
  readonly outcomes: Outcomes;
  readonly machine: QueuesMachine;
  readonly view: LocalView;
  readonly catalog: LocalCatalog;
  readonly parts: QueueParts;
  readonly #observers: Set<Observer> = new Set();
  readonly #floor: VersionFloor<Command>;
  readonly #logClock: LogClock<{ readonly type: "tick" }>;
  readonly #clusters: Clusters;
  readonly #forwarder: Forwarder;
  readonly #downtime: Downtime;
  readonly #watchdog: Watchdog;
  readonly #followers: FollowedMember<unknown>["followers"] | undefined;
  readonly #measured: () => void;
  readonly #events: Events<{ change: undefined }> = new Events();
  #timer: JobTimer | undefined;

  /** `followers` serves nodes without a vote. */
  constructor(
    host: Host,
    machine: QueuesMachine,
    given: QueuesLog,
    options: Chosen<QueuesOptions>,
    followers?: FollowedMember<unknown>["followers"],
  ) {
    super();
    const { clock } = host;
    const { timeoutMs } = options;
    this.log = given;
    this.#floor = floorOf(clock, given, machine, timeoutMs);
    const log = aboveFloor(given, this.#floor);
    this.machine = machine;
    this.#followers = followers;
    const view = new LocalView(log, machine, clock);
    const { room } = view;
    this.view = view;
    const inbox = new Inbox(host, view, log, options);
    const producer = new Producer(log, view, clock, timeoutMs);
    producer.onCancelledId = cancelledIdWarner(host);
    producer.onPropose = () => inbox.acks.flush();
    const inspector = new Inspector(log, clock, machine.state.time);
    this.parts = {
      log,
      gets: new Waiting(clock),
      inbox,
      producer,
      inspector,
      timeoutMs,
    };
    this.#logClock = new LogClock(host, log, { type: "tick" }, () => logTimeOf(machine));
    this.#clusters = new Clusters(host, log, options, (queue) => room.demandForDeadLetters(queue));
    this.catalog = new LocalCatalog(log, machine, this.#clusters);
    const watchers = new Watchers(machine, clock);
    this.watchers = watchers;
    this.outcomes = new Outcomes({ follow: watchers.follow.bind(watchers) });
    this.history = new HistoryReader(this.parts, this.catalog, watchers.wait.bind(watchers));
    this.#forwarder = new Forwarder(host, machine, log, this.#clusters);
    machine.onDelivered = (message) => {
      inbox.onDelivered(watchers.markAwaited(message));
      for (const observer of this.#observers) observer.onDelivered(message);
    };
    machine.onOverdue = (message) => {
      inbox.onOverdue(message);
      for (const observer of this.#observers) observer.onOverdue(message);
    };
    machine.onSuperseded = (message) => {
      inbox.onSuperseded(message);
      for (const observer of this.#observers) observer.onSuperseded?.(message);
    };
    machine.onCancelled = (message) => {
      inbox.onCancelled(message);
      for (const observer of this.#observers) observer.onCancelled(message);
    };
    this.#watchdog = new Watchdog(host, machine, log, inbox, inspector);
    machine.onDied = (message, reason) => {
      this.#watchdog.onDied(message, reason);
      this.#timer?.onDied(message);
    };
    machine.onOverrideReturned = (queue, option) => this.#watchdog.onOverrideReturned(queue, option);
    machine.onRestored = () => {
      this.#timer?.onRestored();
      inbox.onRestored();
      watchers.holdDuringReplay(log);
      watchers.onRestored();
      for (const observer of this.#observers) observer.onRestored();
    };
    this.#downtime = new Downtime(host, machine, log);
    if (options.votes) void this.#downtime.start();
    machine.onChange = (index) => {
      this.#floor.onChange();
      this.#downtime.onChange();
      room.onChange();
      watchers.onChange(index);
      inspector.onChange(machine.state.time);
      this.#logClock.onChange();
      this.#forwarder.onChange();
      this.#events.emit("change", undefined);
    };
    this.#measured = host.measure("queue", () => this.#numbers());
  }

  observe(observer: Observer): Cancel {
    this.#observers.add(observer);
    return () => void this.#observers.delete(observer);
  }

  timeJobs(listener: JobListener): JobTiming {
    this.#timer = new JobTimer({
      machine: this.machine,
      listener,
      logTime: () => this.parts.inspector.logTime,
      hasCaughtUp: () => this.#downtime.hasStarted,
    });
    this.machine.state.observer = this.#timer;
    return this.#timer;
  }

  onChange(listener: () => void): () => void {
    return this.#events.on("change", listener);
  }

  onUnserved(listener: (ready: ReadonlyMap<string, number>) => void): () => void {
    return this.#watchdog.events.on("unserved", listener);
  }

  async setLimit(bytesMax: number, wait: Wait = {}, steadyBytes?: number): Promise<void> {
    if (!(Number.isSafeInteger(bytesMax) && bytesMax >= 1))
      throw new OptionError(`bytesMax must be a whole number of at least 1, not ${String(bytesMax)}.`);
    const command: Addition = {
      type: "limit",
      version: 5,
      bytesMax,
      ...(steadyBytes && { version: 11, steadyBytes }),
    };
    await this.log.barrier(wait);
    if (this.machine.state.quota === bytesMax && !steadyBytes) return;
    await this.parts.log.propose(command as unknown as Command, wait);
  }

  #numbers(): Record<string, number> {
    const { queues, messages, bytes, idBytes, usedBytes, bytesMax, sessions, lost } = this.machine.state;
    const sums = { put: 0, acknowledged: 0, refused: 0, expired: 0, died: 0, held: 0 };
    for (const { totals, places } of queues.values()) {
      for (const name of Object.keys(totals) as (keyof typeof totals)[]) sums[name] += totals[name];
      sums.held += places.held.size;
    }
    return {
      queues: queues.size,
      messages: messages.size,
      bytes,
      idBytes,
      usedBytes,
      bytesMax,
      historyBytes: this.machine.state.history.archive.blobs.bytes,
      fullestRatio: fullestRatio(this.machine.state),
      sessions: sessions.size,
      ...this.parts.inbox.metrics(),
      lost,
      ...sums,
    };
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.log.metrics(), ...this.#numbers() };
  }

  protected closedError(): Error {
    return new StoppedError("The queues were closed on this node.");
  }

  protected async dispose(): Promise<void> {
    const error = this.closedError;
    for (const observer of this.#observers) observer.onClosed(error());
    this.watchers.close(error);
    this.#downtime.close();
    this.#watchdog.close();
    this.#logClock.close();
    this.#forwarder.close();
    this.#clusters[Symbol.dispose]();
    this.parts.producer.close(error);
    await this.parts.inbox.close(error);
    this.parts.gets.refuseAll(error);
    this.#measured();
    await this.#followers?.drain?.();
    this.#followers?.[Symbol.dispose]();
    this.#floor.close(error);
    await this.log[Symbol.asyncDispose]();
  }
}
