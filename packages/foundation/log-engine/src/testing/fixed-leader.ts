import type { NodeId } from "@coterie/ports";
import type { Log, Position } from "../core/log.ts";
import { LogReader } from "../core/log-reader.ts";
import type {
  FetchEffect,
  LogCoreEffect,
  LogInspection,
  OrderingCore,
  StoredEffect,
} from "../core/ordering-core.ts";
import { Persistence } from "../core/persistence.ts";
import { majority } from "../core/quorum.ts";
import type { RecoveredLog } from "../core/recovery.ts";
import { type Configuration, Entry, EntryKind, type SnapshotMeta } from "../gen/log.ts";

/** Entries are sent as JSON, because this core is an example and should be easy to read. */
export type FixedMessage =
  /** The leader's durable entries after `prev`, and its commit index. `life`: the leader's epoch. */
  | { type: "append"; life: number; prev: number; entries: string[]; commit: number }
  | { type: "stored"; life: number; index: number }
  | { type: "propose"; life: number; id: number; data: string }
  | { type: "ask"; ticket: number }
  | { type: "answer"; ticket: number; index: number };

const tickMs = 50;
const messageBytes = 16_384;

/**
 * The smallest core that orders commands. The first member always leads, and nothing is decided while it is down. The leader
 * only sends durable entries, so logs never differ and entries are never undone. This core shows what a core must do and what
 * the log does for it.
 */
export class FixedLeaderCore implements OrderingCore<FixedMessage> {
  readonly #id: NodeId;
  readonly #members: readonly NodeId[];
  readonly #configuration: Configuration;
  readonly #epoch: number;
  readonly #log: Log;
  readonly #reader: LogReader;
  readonly #persistence: Persistence<FixedMessage, never>;
  readonly #outbox: LogCoreEffect<FixedMessage, never>[] = [];
  #commit: number;
  /** The last entry passed to the state machine, and whether it is still being applied. */
  #handed: Position;
  #isApplying = false;
  #now: number;
  #tickAt: number;
  #nextId: number;
  /** The last entry of an earlier process. Until it is committed again, the leader does not know what was acknowledged. */
  readonly #inherited: number;
  /** On a follower: the leader's latest known epoch. Only that process accepts the proposals, so none is accepted twice. */
  #life = 0;
  readonly #unsent: { readonly id: number; readonly data: string }[] = [];
  readonly #asked: Set<number> = new Set();
  /** On the leader: each member's progress, the members that are receiving a snapshot, and each member's last proposal. */
  readonly #stored: Map<NodeId, number> = new Map();
  readonly #readers: Map<NodeId, LogReader> = new Map();
  readonly #restoring: Set<NodeId> = new Set();
  readonly #taken: Map<NodeId, number> = new Map();

  constructor(id: NodeId, epoch: number, recovered: RecoveredLog, now: number) {
    this.#id = id;
    this.#epoch = epoch;
    this.#configuration = recovered.configuration;
    this.#members = recovered.configuration.voters.map((member) => member.id);
    this.#log = recovered.log;
    this.#reader = new LogReader(id);
    this.#persistence = new Persistence(recovered.log.lastIndex);
    if (recovered.replaced) this.#persistence.reset(recovered.snapshot);
    this.#commit = Math.max(recovered.snapshot.index, recovered.applied.index);
    this.#handed = recovered.applied;
    this.#inherited = recovered.log.lastIndex;
    this.#nextId = epoch * 2 ** 32 + 1;
    this.#now = now;
    this.#tickAt = now;
    this.#advanceCommit();
  }

  get #leader(): NodeId {
    return this.#members[0]!;
  }

  get #leads(): boolean {
    return this.#id === this.#leader;
  }

  get inspection(): LogInspection {
    return { term: 1, leader: this.#leader, commitIndex: this.#commit, log: this.#log };
  }

  get deadline(): number {
    return this.#members.length > 1 ? this.#tickAt : Number.POSITIVE_INFINITY;
  }

  advance(now: number): void {
    this.#now = now;
    if (now < this.#tickAt) return;
    this.#tickAt = now + tickMs;
    if (this.#leads) for (const peer of this.#members.slice(1)) this.#sendTo(peer);
    else for (const ticket of this.#asked) this.#send(this.#leader, { type: "ask", ticket });
  }

  propose(data: Uint8Array, now: number): number {
    this.#now = now;
    const id = this.#nextId++;
    if (this.#leads) this.#append(this.#id, id, data);
    else {
      this.#unsent.push({ id, data: Buffer.from(data).toString("base64") });
      this.#forward();
    }
    return id;
  }

  /** Proposals wait for the leader's first message, because the leader drops proposals without its epoch. */
  #forward(): void {
    if (this.#life === 0) return;
    for (const proposal of this.#unsent.splice(0))
      this.#send(this.#leader, { type: "propose", life: this.#life, ...proposal });
  }

  /** Whether the entry was already sent. */
  forgetProposal(): boolean {
    return true;
  }

  #append(origin: NodeId, id: number, data: Uint8Array): void {
    const { index, time } = this.#log.last;
    const at = Math.max(time, Math.floor(this.#now));
    this.#log.append({ index: index + 1, term: 1, kind: EntryKind.COMMAND, time: at, origin, id, data });
  }

  read(now: number): number {
    this.#now = now;
    const ticket = this.#nextId++;
    this.#asked.add(ticket);
    if (!this.#leads) this.#send(this.#leader, { type: "ask", ticket });
    return ticket;
  }

  forgetRead(ticket: number): void {
    this.#asked.delete(ticket);
  }

  receive(from: NodeId, message: FixedMessage, now: number): void {
    this.#now = now;
    if (message.type === "append") this.#follow(message);
    else if (message.type === "stored" && message.life === this.#epoch) {
      this.#stored.set(from, Math.max(message.index, this.#stored.get(from) ?? 0));
      this.#advanceCommit();
    } else if (message.type === "propose" && message.life === this.#epoch) {
      if (message.id <= (this.#taken.get(from) ?? 0)) return;
      this.#taken.set(from, message.id);
      this.#append(from, message.id, Buffer.from(message.data, "base64"));
    } else if (message.type === "ask" && this.#commit >= this.#inherited)
      this.#send(from, { type: "answer", ticket: message.ticket, index: this.#commit });
    else if (message.type === "answer" && this.#asked.delete(message.ticket))
      this.#outbox.push({ type: "read-ready", ticket: message.ticket, index: message.index });
  }

  #follow({ life, prev, entries, commit }: Extract<FixedMessage, { type: "append" }>): void {
    if (life < this.#life) return;
    this.#life = life;
    this.#forward();
    for (const [i, text] of entries.entries())
      if (prev + i === this.#log.lastIndex) this.#log.append(Entry.decode(Buffer.from(text, "base64")));
    this.#commit = Math.max(this.#commit, Math.min(commit, this.#log.lastIndex));
    const message: FixedMessage = { type: "stored", life, index: this.#log.lastIndex };
    this.#persistence.whenDurable.push({ type: "send", to: this.#leader, message });
  }

  #send(to: NodeId, message: FixedMessage): void {
    this.#outbox.push({ type: "send", to, message });
  }

  /** Sends a member its missing durable entries, or a snapshot if the log no longer has these entries. */
  #sendTo(peer: NodeId): void {
    const prev = this.#stored.get(peer) ?? 0;
    const life = this.#epoch;
    const commit = this.#commit;
    // A member that has not responded to this process yet first gets an empty message.
    if (!this.#stored.has(peer) || prev >= this.#persistence.stable)
      return this.#send(peer, { type: "append", life, prev, entries: [], commit });
    if (prev < this.#log.base.index) {
      if (!this.#restoring.has(peer)) this.#outbox.push({ type: "transfer", to: peer });
      this.#restoring.add(peer);
      return;
    }
    const reader = this.#readers.get(peer) ?? new LogReader(peer);
    this.#readers.set(peer, reader);
    const found = reader.read(this.#readable, prev + 1, this.#persistence.stable, messageBytes);
    if (found === undefined) return;
    const entries = found.map((entry) => Buffer.from(Entry.encode(entry).finish()).toString("base64"));
    this.#send(peer, { type: "append", life, prev, entries, commit });
  }

  get #readable(): { readonly log: Log; ask(effect: FetchEffect): void } {
    return { log: this.#log, ask: (effect) => void this.#outbox.push(effect) };
  }

  #advanceCommit(): void {
    if (!this.#leads) return;
    const stored = this.#members.map((id) =>
      id === this.#id ? this.#persistence.stable : (this.#stored.get(id) ?? 0),
    );
    const index = stored.sort((a, b) => b - a)[majority(stored.length) - 1]!;
    this.#commit = Math.max(this.#commit, index);
  }

  stored({ ticket, last }: StoredEffect, now: number): void {
    this.#now = now;
    this.#persistence.completed(ticket, last, this.#log);
    this.#advanceCommit();
    if (this.#leads) for (const peer of this.#stored.keys()) this.#sendTo(peer);
  }

  applied(index: number): void {
    if (index >= this.#handed.index) this.#isApplying = false;
  }

  fetched(effect: FetchEffect, entries: Entry[]): void {
    const reader = effect.reader === this.#id ? this.#reader : this.#readers.get(effect.reader);
    reader?.take(this.#readable, effect, entries);
  }

  compact(index: number): void {
    const to = Math.min(index, this.#handed.index, this.#persistence.stable);
    if (to <= this.#log.base.index) return;
    this.#log.compact(to);
    this.#persistence.compacted = this.#log.base;
  }

  install(_from: NodeId, meta: SnapshotMeta): void {
    // The leader counts on the entries that this member has acknowledged, so a snapshot must not replace those after it.
    if (meta.index <= this.#log.lastIndex) {
      this.#commit = Math.max(this.#commit, meta.index);
      return;
    }
    this.#log.reset(meta);
    this.#persistence.reset(meta);
    this.#commit = meta.index;
    this.#handed = meta;
    this.#isApplying = true;
    this.#outbox.push({ type: "restore", meta });
  }

  transferred(to: NodeId, index: number | null): void {
    this.#restoring.delete(to);
    if (index !== null) this.#stored.set(to, Math.max(index, this.#stored.get(to) ?? 0));
  }

  membersAt(): { readonly configuration: Configuration; readonly index: number } {
    return { configuration: this.#configuration, index: 0 };
  }

  drain(): readonly LogCoreEffect<FixedMessage, never>[] {
    if (this.#leads && this.#commit >= this.#inherited) {
      for (const ticket of this.#asked)
        this.#outbox.push({ type: "read-ready", ticket, index: this.#commit });
      this.#asked.clear();
    }
    const persist = this.#persistence.take(this.#log, () => new Uint8Array());
    if (persist) this.#outbox.push(persist);
    this.#handOver();
    this.#log.evict(this.#persistence.stable, messageBytes);
    return this.#outbox.splice(0);
  }

  /** Applies committed and durable entries, one slice at a time. */
  #handOver(): void {
    const to = Math.min(this.#commit, this.#persistence.stable);
    if (this.#isApplying || to <= this.#handed.index) return;
    const entries = this.#reader.read(this.#readable, this.#handed.index + 1, to, messageBytes);
    if (entries === undefined) return;
    this.#isApplying = true;
    this.#handed = entries.at(-1)!;
    this.#outbox.push({ type: "apply", entries });
  }
}
