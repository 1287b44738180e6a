import type { Socket } from "node:net";
import { type ConsensusStatus, presumeVersion } from "@coterie/log-engine";
import type { Host, Random } from "@coterie/node-kit";
import type { Chosen } from "@coterie/options";
import type { Cancel, Clock, NodeId, Wait } from "@coterie/ports";
import { LogClock } from "@coterie/service-kit/internal";
import {
  addServerMetrics,
  ListenerCertificates,
  type MetricsText,
  whyNotReady,
} from "@coterie/service-kit/internal/node";
import { AmqpError } from "../amqp/codes.ts";
import type { Arguments, MethodName } from "../amqp/methods.ts";
import { entryBytes, type Operation, rulesEntry } from "../core/entries.ts";
import { leaseMs, MemoryMachine } from "../core/machine.ts";
import type { Channel, ClientOutput, Connection as ConnectionState, Content, Node } from "../core/model.ts";
import { rulesFloor } from "../core/rules.ts";
import { BrokerCorruptError } from "../errors.ts";
import type { BrokerLog, BrokerOptions } from "../options.ts";
import { Admin } from "./access/admin.ts";
import { Logins } from "./access/logins.ts";
import {
  type BrokerHandle,
  type Listener,
  type MessageReport,
  type QueuePlace,
  type QueueReport,
  queueReports,
  reportOf,
} from "./broker.ts";
import { Membership } from "./cluster/membership.ts";
import { entriesMax, Proposer } from "./cluster/proposer.ts";
import type { ClientConnection } from "./connections/client-connection.ts";
import { listen } from "./connections/listen.ts";
import { OpenConnections } from "./connections/open-connections.ts";
import { Converter } from "./conversion/converter.ts";
import { type Call, InternalClient, type Reply, type RequestOptions } from "./internal-client.ts";
import { DiskMachine } from "./storage/disk-machine.ts";
import { DiskOverflow } from "./storage/disk-overflow.ts";
import type { TemporaryOverflow } from "./storage/temporary-overflow.ts";

/** Space for everything in an entry except the largest message. */
const overheadBytes = 1_114_112;
const tickMs = 250;
/** How often the server retries writing to a full disk, and gives unused space back. */
const tidyDiskMs = 1_000;
/** A checkpoint is saved after this many bytes of log. A restart can replay them within a second. */
const logBytes = 33_554_432;
/** How far the clients that hold unacknowledged messages may fill the queues beyond `bytesMax`. */
const reserveBytes = 134_217_728;

export class Server implements BrokerHandle, ClientOutput {
  readonly settings: Chosen<BrokerOptions>;
  readonly clock: Clock;
  readonly certificates: ListenerCertificates;
  readonly #host: Host;
  readonly #overflow: DiskOverflow | TemporaryOverflow;
  readonly machine: MemoryMachine | DiskMachine;
  readonly logins: Logins;
  readonly admin: Admin;
  readonly #connections: OpenConnections = new OpenConnections();
  readonly #converter: Converter;
  /** Sends requests from this process. */
  readonly #internalClient: InternalClient;
  #log: BrokerLog | undefined;
  /** Undefined if the log has no elected leader. */
  membership: Membership | undefined;
  #proposer: Proposer | undefined;
  #logClock: LogClock<undefined> | undefined;
  /** By protocol. */
  readonly #listeners: Map<string, Listener> = new Map();
  #cancelTick: Cancel = () => {};
  readonly #onFailed = (): void => void this[Symbol.asyncDispose]();
  #last = 0;
  #keptAliveAt = 0;
  #removeMetrics: () => void = () => {};
  #closing: Promise<void> | undefined;
  /** The size of all queued messages at the last tick. */
  #bytes = 0;
  #tidiedAt = 0;
  #isRaising = false;

  constructor(host: Host, settings: Chosen<BrokerOptions>, overflow: DiskOverflow | TemporaryOverflow) {
    this.#host = host;
    this.clock = host.clock;
    this.certificates = new ListenerCertificates(host);
    this.settings = settings;
    this.#overflow = overflow;
    this.machine =
      overflow instanceof DiskOverflow
        ? new DiskMachine(host.disk, overflow, this, host.health)
        : new MemoryMachine(overflow, this);
    this.logins = new Logins(this);
    this.#internalClient = new InternalClient(this);
    this.admin = new Admin(this, this.#internalClient, host.random);
    this.#converter = new Converter(host.id, this.machine, settings);
  }

  /** Joins the log and listens. `admit` is called for each client. */
  async start(admit: (socket: Socket) => void): Promise<void> {
    try {
      await this.join();
      // A single node lets its lease expire, so the first entry of a new node would end its clients' connections.
      if ("changeMembers" in this.#log! && "inspect" in this.#log)
        this.membership = new Membership(this.#host, this.#log as never, this.settings, () =>
          this.#renewLease(),
        );
      // A single node replays its whole log before it accepts clients.
      if (this.#isAlone) await this.started();
      this.#listeners.set("amqp", await listen(this.settings, this.certificates, admit));
    } catch (error) {
      await this[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Joins the log. After that, the server can accept clients. */
  async join(): Promise<void> {
    const { log, voters, join, messageBytesMax } = this.settings;
    presumeVersion(this.machine, rulesFloor);
    const joined = await log(this.#host, {
      group: "broker",
      voters: join ? [] : voters,
      stateMachine: this.machine,
      commandBytesMax: messageBytesMax + overheadBytes,
      pendingBytesMax: 2 * (messageBytesMax + overheadBytes),
      snapshotBytes: logBytes,
      journalWritesMax: entriesMax,
    });
    const proposer = new Proposer(this.#host, joined, this.machine, () => this.#resumePaused());
    const clockLog = { status: () => joined.status(), propose: () => this.#renewLease() };
    this.#log = joined;
    this.#proposer = proposer;
    const logClock = new LogClock(this.#host, clockLog, undefined, () => this.machine.state);
    this.machine.onChange = () => {
      if (proposer.isSuperseded) this.#startIncarnation();
      logClock.onChange();
    };
    this.#logClock = logClock;
    proposer.keepAlive();
    this.#tick();
    this.#removeMetrics = this.#host.measure("broker", () => this.metrics());
    this.#host.failed.addEventListener("abort", this.#onFailed, { once: true });
  }

  #renewLease(): Promise<void> {
    this.#proposer!.keepAlive();
    return this.#proposer!.settled();
  }

  /** Activates rules above the floor. The log refuses them until every member knows them, so the next tick tries again. */
  async #raiseRules(): Promise<void> {
    const { state, version } = this.machine;
    if (this.#isRaising || state.rules < rulesFloor || state.rules >= version) return;
    this.#isRaising = true;
    await this.#log!.propose(rulesEntry(version)).catch(() => {});
    this.#isRaising = false;
  }

  /** Starts the server of a protocol. If that fails, the node stops. */
  async addListener(protocol: string, start: () => Promise<Listener>): Promise<void> {
    try {
      const listener = await start();
      this.#listeners.set(protocol, listener);
      if (this.#closing !== undefined) await listener[Symbol.asyncDispose]();
    } catch (error) {
      await this[Symbol.asyncDispose]();
      throw error;
    }
  }

  get id(): string {
    return this.#host.id;
  }

  get address(): string {
    return this.#listeners.get("amqp")!.address;
  }

  get mqttAddress(): string | undefined {
    return this.#listeners.get("mqtt")?.address;
  }

  newNumber(): number {
    return ++this.#last;
  }

  get random(): Random {
    return this.#host.random;
  }

  newSalt(): string {
    return [1, 2, 3].map(() => this.random.uint32().toString(36)).join("");
  }

  // --- Connections ---------------------------------------------------------------------------------------------------------

  /** Whether the server has reached its limit of client connections. */
  get isCrowded(): boolean {
    return this.#connections.size >= this.settings.connectionsMax;
  }

  /** Adds a connection, or replaces the existing connection with the same number. */
  add(connection: ClientConnection): void {
    this.#connections.add(connection);
  }

  /** Whether the queue exists in this node's copy of the state. */
  hasQueue(vhost: string, queue: string): boolean {
    return this.machine.state.vhosts.get(vhost)?.queues.has(queue) === true;
  }

  closed(connection: ClientConnection): void {
    this.#connections.delete(connection);
  }

  submit(operations: readonly Operation[]): void {
    this.#proposer!.add(this.#converted(operations));
  }

  /** Submits operations that must be in one entry. Throws `AmqpError` if the log would refuse that entry. */
  submitTransaction(operations: readonly Operation[]): void {
    const converted = this.#converted(operations);
    this.checkTransaction(entryBytes(this.#host.id, converted));
    this.#proposer!.add(converted);
  }

  /** Throws `AmqpError` if a transaction of this size does not fit into an entry. */
  checkTransaction(bytes: number): void {
    const most = this.settings.messageBytesMax + overheadBytes;
    if (bytes > most)
      throw new AmqpError(406, `the transaction is larger than ${most} bytes: commit fewer messages at once`);
  }

  #converted(operations: readonly Operation[]): readonly Operation[] {
    const isConverted = this.machine.state.queuesWithFormat.size > 0;
    return isConverted ? operations.map((operation) => this.#converter.convert(operation)) : operations;
  }

  /** Whether clients send faster than the log accepts entries. */
  get isBusy(): boolean {
    return this.#proposer!.isBusy;
  }

  pause(connection: ClientConnection): void {
    this.#connections.pause(connection);
  }

  #resumePaused(): void {
    if (!this.isBusy) this.#connections.resumePaused();
  }

  /** Stops reading from a publisher until there is room for messages. */
  block(connection: ClientConnection): void {
    if (!this.#mayPublish(connection)) this.#connections.block(connection);
  }

  /** A worker often publishes its result before it acknowledges. If it were blocked, it could never make room. */
  #mayPublish({ number }: ClientConnection): boolean {
    if (!this.isFull) return true;
    if (this.#isDiskFull || this.#bytes > this.settings.bytesMax + reserveBytes) return false;
    const channels = this.machine.state.nodes.get(this.id)?.connections.get(number)?.channels.values() ?? [];
    return [...channels].some(({ unacked }) => unacked.size > 0);
  }

  /** Whether the memory or disk limit is reached. Publishers are then blocked, but consumers are still served. */
  get isFull(): boolean {
    return this.#bytes > this.settings.bytesMax || this.#isDiskFull;
  }

  get #isDiskFull(): boolean {
    return this.#overflow instanceof DiskOverflow && this.#overflow.isFull;
  }

  #tidyDisk(): void {
    const now = this.clock.now();
    if (!(this.machine instanceof DiskMachine) || now - this.#tidiedAt < tidyDiskMs) return;
    this.#tidiedAt = now;
    this.machine.tidy().catch((error) => this.#host.fail(error));
  }

  #measure(): void {
    let { bytes } = this.machine.state.delayed;
    for (const { queues } of this.machine.state.vhosts.values())
      for (const queue of queues.values()) bytes += queue.bytes;
    this.#bytes = bytes;
    this.#tidyDisk();
    this.#connections.unblock((connection) => this.#mayPublish(connection));
  }

  /** Checks the memory and disk limits, activates new rules, and renews the node's lease. */
  #tick(): void {
    const { clock } = this;
    this.#cancelTick = clock.wake(clock.now() + tickMs, () => this.#tick());
    this.#measure();
    void this.#raiseRules();
    const { refusal } = this.membership ?? {};
    if (refusal !== undefined) return this.#connections.disconnectAll(refusal);
    // The lease of a removed node ends only with a later entry.
    const hasOthers = [...this.machine.state.nodes.values()].some(
      ({ id, isOver }) => id !== this.id && !isOver,
    );
    if ((this.#isAlone && !hasOthers) || clock.now() - this.#keptAliveAt < leaseMs / 4) return;
    this.#keptAliveAt = clock.now();
    this.#proposer!.keepAlive();
  }

  /** Null while this node knows no leader. */
  get leader(): string | null {
    return this.#log?.status().leader ?? null;
  }

  /** The nodes that vote, and the nodes that still catch up. A log without an elected leader keeps its first voters. */
  get members(): Pick<ConsensusStatus, "voters" | "learners"> {
    const { voters = this.settings.voters, learners = [] } = this.#log!.status() as Partial<ConsensusStatus>;
    return { voters, learners };
  }

  get #isAlone(): boolean {
    const { voters, learners } = this.members;
    return [...voters, ...learners].join() === this.id;
  }

  /** Undefined if a majority answers, and this node votes and has applied all that the majority has committed. */
  async whyNotReady(): Promise<string | undefined> {
    return this.membership?.refusal ?? whyNotReady(this.#host, this.#log!, this.membership?.votes);
  }

  /** Whether a node runs and its vote counts. For a node that does not report this, its lease decides. */
  isVoting(id: string): boolean {
    return this.membership?.votes.isVoting(id) ?? (id === this.id || this.hasLease(id));
  }

  hasLease(id: NodeId): boolean {
    return this.machine.state.nodes.get(id)?.isOver === false;
  }

  get isLeader(): boolean {
    return this.leader === this.#host.id;
  }

  // --- From the log --------------------------------------------------------------------------------------------------------

  #isOurs({ id, life }: Node): boolean {
    return id === this.#host.id && life === this.#proposer?.incarnation;
  }

  send<Name extends MethodName>(
    to: ConnectionState,
    channel: number,
    name: Name,
    args: Arguments<Name>,
    content?: Content,
  ): void {
    if (!this.#isOurs(to.node)) return;
    const connection = this.#connections.get(to.number);
    if (connection !== undefined) connection.send(channel, name, args, content);
    else this.#internalClient.onMethod(to.number, { name, args, content } as Reply);
  }

  confirm({ connection: to, number }: Channel, published: number, isAccepted: boolean): void {
    if (!this.#isOurs(to.node)) return;
    const connection = this.#connections.get(to.number);
    if (connection !== undefined) return connection.onConfirm(number, published, isAccepted);
    const args = { tag: published, multiple: false, requeue: false };
    this.#internalClient.onMethod(to.number, { name: isAccepted ? "basic.ack" : "basic.nack", args });
  }

  nodeEnded(node: Node): void {
    if (this.#isOurs(node)) this.#startIncarnation();
  }

  stateReplaced(): void {
    // Without a proposer, this node has no clients yet that would have to reconnect.
    if (this.#proposer !== undefined) this.#startIncarnation();
  }

  /** Starts a new incarnation and disconnects all clients, because the other nodes may have dropped the clients' state. */
  #startIncarnation(): void {
    this.#connections.disconnectAll(
      "this node has lost its connection to the others for too long: connect again",
    );
    this.#internalClient.lost();
    this.#proposer!.startIncarnation();
  }

  // --- Operating the broker ------------------------------------------------------------------------------------------------

  queues(): readonly QueueReport[] {
    return queueReports(this.machine.state);
  }

  messages(
    queue: string,
    { vhost = "/", limit = 100 }: QueuePlace & { readonly limit?: number } = {},
  ): readonly MessageReport[] {
    const found = this.machine.state.vhosts.get(vhost)?.queues.get(queue);
    try {
      return found?.peek(limit).map(reportOf) ?? [];
    } catch (error) {
      if (error instanceof BrokerCorruptError && this.machine instanceof DiskMachine)
        this.machine.onDamage(error);
      throw error;
    }
  }

  /** Sends AMQP requests from this process, on one channel. Throws `BrokerRefusedError` and `TimeoutError`. */
  request(calls: readonly Call[], options: RequestOptions = {}): Promise<readonly Reply[]> {
    return this.#internalClient.request(calls, options);
  }

  /** Resolves once this node has applied all entries that were committed before the call. */
  catchUp(wait: Wait = {}): Promise<void> {
    return this.#log!.barrier(wait);
  }

  /** Resolves once the log has ended this node's previous process, which may delete that process's transient queues. */
  started(): Promise<void> {
    return this.#proposer!.settled();
  }

  purge(queue: string, place: QueuePlace & Wait = {}): Promise<number> {
    return this.#internalClient.purge(queue, place);
  }

  move(queue: string, target: string, place: QueuePlace & Wait = {}): Promise<number> {
    return this.#internalClient.move(queue, target, place);
  }

  /** Adds the metrics that every kind of node has. */
  addMetrics(text: MetricsText): void {
    addServerMetrics(text, this.#host, this.#log!);
  }

  metrics(): Readonly<Record<string, number>> {
    const queues = this.queues();
    const sum = { messages: 0, held: 0, bytes: 0, consumers: 0, published: 0, delivered: 0, acknowledged: 0 };
    const names = Object.keys(sum) as (keyof typeof sum)[];
    for (const queue of queues) for (const name of names) sum[name] += queue[name];
    return {
      connections: this.#connections.size,
      queues: queues.length,
      delayed: this.machine.state.delayed.size,
      ...sum,
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#host.failed.removeEventListener("abort", this.#onFailed);
    this.#cancelTick();
    this.#removeMetrics();
    this.certificates[Symbol.dispose]();
    this.membership?.[Symbol.dispose]();
    const stopping = [...this.#listeners.values()].map((listener) => listener[Symbol.asyncDispose]());
    await Promise.all([this.#connections.close(this.clock), ...stopping]);
    this.#internalClient.close();
    this.#logClock?.close();
    this.#proposer?.close();
    await this.#log?.[Symbol.asyncDispose]();
    await this.#overflow[Symbol.asyncDispose]();
  }
}
