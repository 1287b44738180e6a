import {
  type Consensus,
  type ConsensusStatus,
  type LogStatus,
  presumeVersion,
  readmitVoters,
} from "@coterie/log-engine";
import { type Host, nextOpening, processIdOf } from "@coterie/node-kit";
import type { Chosen } from "@coterie/options";
import type { Cancel, Clock, NodeId } from "@coterie/ports";
import { LogClock, VoteKeeper } from "@coterie/service-kit/internal";
import { addServerMetrics, type MetricsText, whyNotReady } from "@coterie/service-kit/internal/node";
import type { ClientWrite, Command, Reply, Result } from "../core/commands.ts";
import { readEnsemble, votersOf } from "../core/ensemble.ts";
import { type Listener, versionFloor, ZooKeeperMachine } from "../core/machine.ts";
import { ensembleOf, pendingEnsemble } from "../core/reconfiguration.ts";
import type { Session } from "../core/sessions.ts";
import type { Change, Tree } from "../core/tree.ts";
import { type Imported, type ImportOptions, importTree } from "../import/import-tree.ts";
import type { ZooKeeperOptions } from "../options.ts";
import { handshakeMs, Listeners } from "./listeners.ts";
import { type Log, MemberChanges } from "./member-changes.ts";
import { Latency } from "./monitoring/latency.ts";
import { type Watcher, Watches } from "./watches.ts";
import { batchBytesMax, batchWrites } from "./write-batcher.ts";
import { WriteShares } from "./write-shares.ts";

/** A ZooKeeper server in this process. */
export interface ZooKeeper extends AsyncDisposable {
  /** The address that clients connect to, such as `127.0.0.1:2181`. Without a plain port, it is `secureAddress`. */
  readonly address: string;
  /** The address for clients with TLS, if the option `tls` is set. */
  readonly secureAddress?: string | undefined;
  /** The address of the admin server, if it is running. */
  readonly adminAddress?: string | undefined;
  /** The address that serves `/metrics`, if the option `prometheus` is set. */
  readonly prometheusAddress?: string | undefined;
  /**
   * Imports the tree of a running ZooKeeper: data, ACLs, versions and times, without ephemeral nodes. Stop writes to the source
   * during the import, and import only into new servers. Throws `ZooKeeperImportError`, and errors of the log.
   */
  importFrom(address: string, options?: ImportOptions): Promise<Imported>;
  /** Named counters and gauges. */
  metrics(): Readonly<Record<string, number>>;
}

/** A client connection of this server. */
export interface ClientConnection extends Watcher {
  readonly address: string;
  readonly port: number;
  readonly isSecure: boolean;
  readonly openedAt: number;
  readonly session: bigint;
  readonly timeoutMs: number;
  /** Whether the session is read-only, because this server is cut off from the majority. */
  readonly isReadOnly: boolean;
  /** Requests that are not processed yet. */
  readonly queued: number;
  received: number;
  sent: number;
  /** The type of the last request. */
  readonly lastOperation: number | undefined;
  close(): void;
}

/** The space that a log entry needs in addition to the largest request. */
const overheadBytes = 65_536;
/** 1 selects the smallest size. The log fills a new segment before using it, so small segments shorten the first start. */
const journalSegmentBytes = 1;
/** A follower counts as synced if it is at most this many entries behind. */
const lagMax = 1_000;
/** Timeout for one entry of an import. */
const importMs = 60_000;

export class Server implements ZooKeeper, Listener {
  readonly settings: Chosen<ZooKeeperOptions>;
  readonly watches: Watches = new Watches();
  readonly connections: Set<ClientConnection> = new Set();
  readonly counters = { sent: 0, received: 0, authFailed: 0 };
  readonly listeners: Listeners;
  readonly latency: Latency = new Latency();
  readonly #host: Host;
  readonly #machine: ZooKeeperMachine;
  readonly writeShares: WriteShares;
  /** Proposes a client's writes. */
  readonly write: (write: ClientWrite, timeoutMs: number) => Promise<Result>;
  readonly #bySession: Map<bigint, ClientConnection> = new Map();
  /** Sessions that wait for a `touch` entry, each with the time after which that would be too late. */
  #activeSessions: Map<bigint, number> = new Map();
  readonly startedAt: number;
  /** When this server last knew a leader. Read-only mode does not start during a short election. */
  #leaderSeenAt: number;
  #hasHadLeader = false;
  #sweptAt: number;
  #memberChanges: MemberChanges | undefined;
  #logClock: LogClock<Command> | undefined;
  #log: Log | undefined;
  #votes: VoteKeeper | undefined;
  #cancelTick: Cancel = () => {};
  readonly #onFailed = (): void => void this[Symbol.asyncDispose]();
  /** The start of the names of connections. */
  readonly #namePrefix: string;
  #lastName = 0;
  #lastSession = 0n;

  constructor(host: Host, settings: Chosen<ZooKeeperOptions>) {
    this.#host = host;
    this.listeners = new Listeners(host);
    this.settings = settings;
    this.#namePrefix = `${host.id}/${host.epoch}.${processIdOf(nextOpening(host, "zookeeper"))}`;
    this.startedAt = this.#leaderSeenAt = this.#sweptAt = host.clock.now();
    this.#machine = new ZooKeeperMachine(this, settings.ttls, settings.epochs);
    this.writeShares = new WriteShares(host.clock);
    this.write = batchWrites(host.clock, (command, timeoutMs) => this.propose(command, timeoutMs));
  }

  async join(): Promise<void> {
    const { log, voters, weights, requestBytesMax, tickMs } = this.settings;
    presumeVersion(this.#machine, versionFloor);
    const joined = await log(this.#host, {
      group: "zookeeper",
      voters,
      ...(weights.length > 0 ? { weights } : {}),
      stateMachine: this.#machine,
      commandBytesMax: 2 * Math.max(requestBytesMax, batchBytesMax) + overheadBytes,
      journalSegmentBytes,
    });
    const memberChanges = new MemberChanges(this.#host, joined, this.#machine, this.settings);
    // Sessions expire even if no client writes.
    const tick: Command = { type: "touch", sessions: [] };
    const logClock = new LogClock(this.#host, joined, tick, () => this.#machine.state.sessions);
    this.#machine.onChange = () => {
      memberChanges.onChange();
      logClock.onChange();
    };
    this.#log = joined;
    this.#memberChanges = memberChanges;
    this.#logClock = logClock;
    this.#scheduleTick(tickMs / 2);
    this.#host.failed.addEventListener("abort", this.#onFailed, { once: true });
  }

  /** Begins to give the servers that a recovery has dropped their votes back. Call it after `join`. */
  keepVotes(): void {
    const voters = (): readonly NodeId[] => this.#listedVoters();
    this.#votes = VoteKeeper.open(this.#host, this.#log!, { group: "zookeeper", voters });
    void readmitVoters(this.#host, this.#log!, voters);
  }

  /** The voters of the current configuration. None during a reconfiguration, which changes the members itself. */
  #listedVoters(): readonly NodeId[] {
    if (pendingEnsemble(this.tree) !== undefined) return [];
    const { servers, version } = readEnsemble(ensembleOf(this.tree, this.settings.configuration));
    const { voters } = this.settings;
    return version === 0 && voters.length > 0 ? voters : votersOf(servers);
  }

  /** Why this server must get no clients; undefined if it is ready. */
  whyNotReady(): Promise<string | undefined> {
    return whyNotReady(this.#host, this.#log!, this.#votes);
  }

  get address(): string {
    return this.listeners.addressOf("plain") ?? this.secureAddress!;
  }

  get secureAddress(): string | undefined {
    return this.listeners.addressOf("tls");
  }

  get adminAddress(): string | undefined {
    return this.listeners.addressOf("admin");
  }

  get prometheusAddress(): string | undefined {
    return this.listeners.addressOf("prometheus");
  }

  get tree(): Tree {
    return this.#machine.state.tree;
  }

  get zxid(): number {
    return this.#machine.state.zxid;
  }

  get sessions(): ReadonlyMap<bigint, Session> {
    return this.#machine.state.sessions.all;
  }

  /** Limits of the session timeout. */
  get sessionMs(): { readonly shortest: number; readonly longest: number } {
    const { tickMs, sessionMsMin, sessionMsMax } = this.settings;
    return { shortest: sessionMsMin || 2 * tickMs, longest: sessionMsMax || 20 * tickMs };
  }

  get voters(): readonly NodeId[] {
    const { voters = this.settings.voters } = this.status as Partial<ConsensusStatus>;
    return voters;
  }

  get clock(): Clock {
    return this.#host.clock;
  }

  /** Whether the server is cut off from the majority and serves read-only clients. */
  get isReadOnly(): boolean {
    const { readOnly, tickMs } = this.settings;
    return readOnly && this.#isWithoutLeader(tickMs);
  }

  /** Whether the server had a leader before, but has not had one for `patienceMs`. */
  isCutOff(patienceMs: number): boolean {
    return this.#hasHadLeader && this.#isWithoutLeader(patienceMs);
  }

  #isWithoutLeader(ms: number): boolean {
    return this.status.leader === null && this.clock.now() - this.#leaderSeenAt > ms;
  }

  /** Milliseconds since 1970. */
  get now(): number {
    return this.#host.clock.wall();
  }

  /** Metrics about followers, which only a leader has. */
  followers(): Readonly<Record<string, number>> {
    const log = this.#log as Log & Partial<Pick<Consensus<Command, Result, null, null>, "inspect">>;
    const inspection = log.inspect?.();
    if (inspection?.role !== "leader" || this.voters.length === 1) return {};
    const { id, members, commitIndex } = inspection;
    const follows = (member: NodeId): boolean =>
      member !== id &&
      inspection.isUncounted?.(member) !== true &&
      this.#votes?.isVoting(member) !== false &&
      inspection.matchIndex(member) >= commitIndex - lagMax;
    const learners = members.all.filter((member) => member !== id);
    const synced = members.voters.filter(follows).length;
    return {
      learners: learners.length,
      synced_followers: synced,
      pending_syncs: members.voters.length - 1 - synced,
      // ZooKeeper reports the number of voters, not the size of a majority.
      quorum_size: members.voters.length,
    };
  }

  /** Adds the metrics that every kind of node has. */
  addMetrics(text: MetricsText): void {
    addServerMetrics(text, this.#host, this.#log!);
  }

  get status(): LogStatus {
    return this.#log!.status();
  }

  // --- Connections -------------------------------------------------------------------------------------------------------

  /** A unique name for a connection. */
  newName(): string {
    return `${this.#namePrefix}/${++this.#lastName}`;
  }

  closed(connection: ClientConnection): void {
    this.connections.delete(connection);
    this.watches.removeAll(connection);
    if (this.#bySession.get(connection.session) === connection) this.#bySession.delete(connection.session);
  }

  /** A unique session id: server, time and counter. */
  newSession(): bigint {
    const { id } = this.#host;
    // Uses a numeric host id, from 1 to 255 as in ZooKeeper. The position in `voters` would not work for observers.
    const number = /^\d{1,3}$/.test(id) ? Number(id) % 256 : this.settings.voters.indexOf(id) + 1;
    const server = BigInt(number);
    const next = (server << 56n) | ((BigInt(this.now) & 0xff_ffff_ffffn) << 16n);
    this.#lastSession = next > this.#lastSession ? next : this.#lastSession + 1n;
    // Clients and the log read an id with a sign, so it is negative at servers from 128 on.
    return BigInt.asIntN(64, this.#lastSession);
  }

  bindSession(connection: ClientConnection, session: bigint): void {
    const earlier = this.#bySession.get(session);
    if (earlier?.session === session) earlier.close();
    this.#bySession.set(session, connection);
  }

  sessionActive(session: bigint, timeoutMs: number): void {
    this.#activeSessions.set(session, this.clock.now() + timeoutMs);
  }

  // --- The log -----------------------------------------------------------------------------------------------------------

  propose(command: Command, timeoutMs: number): Promise<Result> {
    return this.#log!.propose(command, { timeoutMs });
  }

  reconfigure(asked: ClientWrite): Promise<Reply | undefined> {
    return this.#memberChanges!.request(asked);
  }

  importFrom(address: string, options: ImportOptions = {}): Promise<Imported> {
    return importTree(address, options, (command) => this.propose(command, importMs));
  }

  catchUp(timeoutMs: number): Promise<void> {
    return this.#log!.barrier({ timeoutMs });
  }

  #scheduleTick(ms: number): void {
    const { clock } = this.#host;
    this.#cancelTick = clock.wake(clock.now() + ms, () => {
      this.#scheduleTick(ms);
      void this.#tick();
    });
  }

  /** Renews the sessions that were active. */
  async #tick(): Promise<void> {
    const { id, leader, isDiverged } = this.status;
    if (leader !== null) {
      this.#leaderSeenAt = this.clock.now();
      this.#hasHadLeader = true;
      // There is a leader again. Read-only clients must reconnect before they can write.
      for (const one of this.connections) if (one.isReadOnly) one.close();
    }
    // A diverged server would answer reads from a wrong tree, and could renew no session.
    if (isDiverged) for (const one of this.connections) if (one.timeoutMs > 0) one.close();
    // Closes connections early, so that clients can find another server before their sessions expire.
    for (const one of this.connections)
      if (one.timeoutMs > 0 && !one.isReadOnly && this.isCutOff(one.timeoutMs / 2)) one.close();
    // A connection that never requests a session must not count against its address forever.
    for (const one of this.connections)
      if (one.timeoutMs === 0 && this.now - one.openedAt > handshakeMs) one.close();
    if (leader === id) void this.#sweep();
    if (this.#activeSessions.size === 0) return;
    const active = this.#activeSessions;
    this.#activeSessions = new Map();
    try {
      await this.propose({ type: "touch", sessions: [...active.keys()] }, this.settings.tickMs);
    } catch {
      // Log time may go on at the other servers, and the clients have got their replies, so they will not ping again soon.
      for (const [session, until] of active)
        if (this.clock.now() < until && !this.#activeSessions.has(session))
          this.#activeSessions.set(session, until);
    }
  }

  async #sweep(): Promise<void> {
    const now = this.clock.now();
    if (this.tree.autoDeleted.size === 0 || now - this.#sweptAt < this.settings.sweepMs) return;
    this.#sweptAt = now;
    // If there is no majority, the next sweep deletes the nodes.
    await this.propose({ type: "sweep", now: this.now }, this.settings.tickMs).catch(() => {});
  }

  changed(changes: readonly Change[], _zxid: number): void {
    for (const change of changes) this.watches.tell(change);
  }

  /** Closes the connection of an expired session. The client learns the reason when it reconnects. */
  sessionChanged(session: bigint): void {
    if (this.sessions.has(session)) return;
    const connection = this.#bySession.get(session);
    this.#bySession.delete(session);
    if (connection?.session === session) connection.close();
  }

  /** Closes connections whose watches may have missed a change. A client that reconnects is told what it has missed. */
  stateReplaced(): void {
    const watching = new Set([...this.watches.all()].flatMap(([, watchers]) => [...watchers]));
    for (const connection of this.connections) if (watching.has(connection)) connection.close();
  }

  metrics(): Readonly<Record<string, number>> {
    const { tree } = this;
    return {
      connections: this.connections.size,
      sessions: this.sessions.size,
      znodes: tree.nodes.size,
      data_bytes: tree.bytes,
      packets_sent_total: this.counters.sent,
      packets_received_total: this.counters.received,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#host.failed.removeEventListener("abort", this.#onFailed);
    this.#cancelTick();
    this.listeners.close();
    for (const connection of this.connections) connection.close();
    this.#logClock?.close();
    this.#memberChanges?.close();
    this.#votes?.[Symbol.dispose]();
    await this.#log?.[Symbol.asyncDispose]();
  }
}
