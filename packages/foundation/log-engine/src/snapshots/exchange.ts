import { BusyError, errorText } from "@coterie/node-kit";
import { emitWarning } from "@coterie/options";
import type { Cancel, Channel, NodeId } from "@coterie/ports";
import { FileNotFoundError, isDamage } from "@coterie/storage";
import { isDiskFull } from "@coterie/storage/errors";
import { compareHistories } from "../core/history.ts";
import type { AnyOrderingCore, SnapshotOrigin } from "../core/ordering-core.ts";
import { StoppedError } from "../errors.ts";
import { type MachineWord, SnapshotMessage, type SnapshotMeta } from "../gen/log.ts";
import { linksOf, urgent } from "../links.ts";
import { inTurns } from "../long-tasks.ts";
import type { OpenedLog } from "../node/open.ts";
import type { Repair } from "../node/repair/repair.ts";
import { ofMembers } from "../outsiders.ts";
import { SnapshotFailures } from "./failures.ts";
import { FileFormats } from "./file-formats.ts";
import type { GroupSnapshots } from "./group-snapshots.ts";
import { LiveCopy } from "./live-copy.ts";
import { type ReceiverParts, SnapshotReceiver } from "./receiver.ts";
import { RateLimit, type ReadableSnapshot, SnapshotSender, type TransferChannel } from "./sender.ts";
import { foreignSnapshotWarning, unfitWarning } from "./warnings.ts";
import { withoutState } from "./witness.ts";

/** The state of a state machine as of one entry. */
export interface CapturedState {
  readonly meta: SnapshotMeta;
  readonly chunks: AsyncIterable<Uint8Array> & { readonly bytes?: number };
}

export interface SnapshotsParts {
  readonly core: AnyOrderingCore;
  /** Whether this member holds no state. */
  readonly isWitness?: boolean;
  /** Called when a member has reported something about its state machine. */
  readonly reported: (from: NodeId, report: MachineWord) => void;
  /** Must be called after each direct call to the core, so that the effects of the call are carried out. */
  readonly touch: () => void;
  /** Called when all followers that needed a snapshot have received it, or one has refused it. */
  readonly served: () => void;
  /** The position up to which this member's state is durable, in a snapshot or on disk, with the members at that position. */
  readonly latest: () => SnapshotMeta | null;
  /** Captures the state for a member that no stored snapshot can serve. Resolves with null if this is not possible now. */
  readonly capture: (fileFormat: string | undefined) => Promise<CapturedState | null>;
  /** Called when the state could not be copied. */
  readonly failed: (error: Error) => void;
  /** Called when a member asks for a snapshot that includes `index`. */
  readonly requested: (from: NodeId, index: number) => void;
  readonly repair: () => Pick<Repair, "isActive" | "wants" | "received">;
  readonly noRoom?: ReceiverParts["noRoom"];
}

const windowBytes = 1_048_576;
const retryMs = 1_000;
const retriesMax = 10;
/** The pause before the next attempt if this member cannot copy its state at the moment. */
const soonMs = 100;
/** The first pause after the disk had no room for a copy. */
const fullDiskMs = 5_000;
/** After this many attempts to copy the files of a state, a member makes an ordinary snapshot. */
const fileAttemptsMax = 10;
/** Each time a follower refuses a snapshot, the pause before the next attempt doubles, up to this value. */
const pauseMsMax = 60_000;

/** Writes snapshots of this member's state, sends them to followers, and receives leaders' snapshots. */
export class Snapshots {
  readonly #opened: OpenedLog;
  readonly #host: OpenedLog["host"];
  readonly #store: GroupSnapshots;
  readonly #parts: SnapshotsParts;
  readonly #channel: Channel<SnapshotMessage>;
  readonly #receiver: SnapshotReceiver;
  readonly #senders: Map<NodeId, { readonly sender: SnapshotSender; readonly hasState: boolean }> = new Map();
  /** Followers whose transfer has not begun, and whether they need the state. */
  readonly #queue: Map<NodeId, boolean> = new Map();
  /** For each member that repairs its state: the index that its snapshot must include. */
  readonly #floors: Map<NodeId, number> = new Map();
  /** For each follower with an empty log: the same index. */
  readonly #firstFloors: Map<NodeId, number> = new Map();
  /** A stored snapshot that must not be sent, because its file is damaged. */
  #unusable: ReadableSnapshot | null = null;
  /** How many times in a row each follower has refused a snapshot. */
  readonly #refused: Map<NodeId, number> = new Map();
  /** Followers that get no snapshot for a while, because the last attempt has failed. */
  readonly #pausing: Map<NodeId, Cancel> = new Map();
  /** The members that this member has asked for a snapshot. */
  readonly #asked: Set<NodeId> = new Set();
  /** The last warning about each node whose snapshot or request was refused. */
  readonly #warned: Map<NodeId, string> = new Map();
  readonly #rateLimit: RateLimit;
  readonly #formats: FileFormats;
  readonly #failures: SnapshotFailures;
  #fileAttempts = 0;
  #copiesWithoutRoom = 0;
  #liveCopies = 0;
  /** The members whose live copy has not arrived. Their next copy is stored, so that its transfer can be continued. */
  readonly #triedLive: Set<NodeId> = new Set();
  #nextTransfer: number;
  #taking: Promise<void> = Promise.resolve();
  /** Set while a copy of a state machine on disk is made for the followers in the queue. */
  #copying: Promise<void> | null = null;
  #closed = false;
  readonly #sending: Set<Promise<void>> = new Set();

  readonly #term = (): number => this.#parts.core.inspection.term;

  /** Sends chunks and acknowledgements. Crash points: `:before-snapshot-send`, `:after-snapshot-send`. */
  readonly #transferChannel: TransferChannel = {
    drained: (to) => this.#channel.drained(to),
    send: (to, message) => {
      const { name } = this.#opened.protocol;
      this.#host.reach(`${name}:before-snapshot-send`);
      const sent = this.#channel.send(to, message, message.body?.$case === "ack" ? urgent : undefined);
      this.#host.reach(`${name}:after-snapshot-send`);
      return sent;
    },
  };

  constructor(opened: OpenedLog, parts: SnapshotsParts) {
    const { host, epoch, protocol, options, limits, durable } = opened;
    const { snapshots: store } = durable;
    const { core } = parts;
    this.#opened = opened;
    this.#host = host;
    this.#store = store;
    this.#parts = parts;
    this.#failures = new SnapshotFailures(host, options.group);
    this.#rateLimit = new RateLimit(limits.snapshotBytesPerSecond);
    this.#formats = new FileFormats(host.clock, (to) =>
      this.report(to, { version: opened.replica.version, asks: true }),
    );
    // Transfer numbers must differ from the numbers that earlier processes used.
    this.#nextTransfer = epoch * 2 ** 32 + 1;
    const name = `${protocol.name}/${options.group}/snapshots`;
    this.#channel = ofMembers(
      host.transport.open(name, SnapshotMessage, { lane: "bulk", borrow: true }),
      opened.isMember ?? options.isMember,
    );
    let hadSnapshot = false;
    this.#receiver = new SnapshotReceiver({
      channel: this.#transferChannel,
      term: this.#term,
      now: () => host.clock.now(),
      accepts: (from, origin) => this.#accepts(from, origin),
      discard: async (from) => {
        if (!hadSnapshot) return store.clear();
        throw new protocol.errors.GroupStateError(
          `This node has stored a snapshot of group ${options.group} from ${from} while it joined another history of the group. Do not start it on this folder again. Move the folder aside, remove the node from the group, and add it again with voters: [].`,
        );
      },
      isNeeded: (meta, from) =>
        parts.repair().wants(from, meta) ||
        // During a repair, several members may be sending. The leader's snapshot is the only one that the log may need.
        (meta.index > core.inspection.commitIndex &&
          (!this.#asked.has(from) || from === core.inspection.leader)),
      noRoom: parts.noRoom,
      judge: (meta) => core.judge?.(meta),
      begin: async (meta) => {
        const { leader, commitIndex } = core.inspection;
        // A leader's log must not be replaced. The sender tries again, and by then the entries are committed or the leader has changed.
        const isEarly =
          (parts.repair().isActive || protocol.trustsMembers) &&
          leader === host.id &&
          meta.index > commitIndex;
        hadSnapshot = store.latest !== null;
        return store.isWriting || isEarly ? null : store.receive(meta);
      },
      install: (from, meta, origin) => {
        const { leader, commitIndex } = core.inspection;
        const isForLog = !parts.repair().isActive || (leader !== host.id && meta.index > commitIndex);
        if (isForLog) core.install(from, meta, host.clock.now(), origin);
        parts.touch();
        if (store.latest) parts.repair().received(store.latest);
      },
    });
    this.#channel.receive((from, message) => {
      const { body, requested, fileFormat, fileChunk, groupId, firstMembers, hasState } = message;
      const origin = { groupId, firstMembers, hasState };
      const chunk = body?.$case === "chunk" ? body.value : fileChunk;
      if (body?.$case === "machine" || requested !== undefined) this.#formats.reported(from, fileFormat);
      if (body?.$case === "ack") this.#senders.get(from)?.sender.receive(body.value);
      else if (body?.$case === "machine") this.#reported(from, body.value, origin);
      else if (requested !== undefined) this.#requested(from, requested, origin);
      else if (chunk && [undefined, this.#fileFormat].includes(chunk.meta?.fileFormat))
        this.#receiver.receive(from, chunk, origin).catch((error: Error) => host.fail(error));
    });
  }

  #accepts(from: NodeId, origin: SnapshotOrigin): boolean {
    const { core, isWitness = false } = this.#parts;
    if (core.acceptsSnapshot?.(origin) !== false) return true;
    const { group } = this.#opened.options;
    const { id } = this.#host;
    const isOfOtherKind = origin.hasState === isWitness && this.#isOwnHistory(origin);
    this.#warn(
      from,
      isOfOtherKind ? unfitWarning(group, id, isWitness) : foreignSnapshotWarning(group, id, from),
    );
    return false;
  }

  #isOwnHistory(origin: SnapshotOrigin): boolean {
    return compareHistories(this.#parts.core.history, origin) === "same";
  }

  /** A digest describes the state at an index, which is another state in another history. The version holds in any history. */
  #reported(from: NodeId, report: MachineWord, origin: SnapshotOrigin): void {
    this.#parts.reported(from, this.#isOwnHistory(origin) ? report : { ...report, digest: undefined });
  }

  #requested(from: NodeId, index: number, origin: SnapshotOrigin): void {
    if (this.#isOwnHistory(origin)) this.#parts.requested(from, index);
    else this.#warn(from, foreignSnapshotWarning(this.#opened.options.group, this.#host.id, from));
  }

  #warn(of: NodeId, text: string): void {
    if (this.#warned.get(of) !== text) this.#host.warn(text);
    this.#warned.set(of, text);
  }

  /** A member that does not trust its peers needs snapshots, because only those are equal on all members. */
  get #fileFormat(): string | undefined {
    const { protocol, replica } = this.#opened;
    return protocol.trustsMembers ? replica.fileFormat : undefined;
  }

  get #ownFormat(): Pick<SnapshotMessage, "fileFormat"> {
    const fileFormat = this.#fileFormat;
    return { fileFormat };
  }

  /** Sends a report about this member's state machine. A command may be waiting for it. */
  report(to: NodeId, value: MachineWord): void {
    this.#channel.send(
      to,
      {
        term: this.#term(),
        body: { $case: "machine", value },
        ...this.#ownFormat,
        ...this.#parts.core.history,
      },
      urgent,
    );
  }

  /** Asks a member for a snapshot that includes `index`. */
  request(from: NodeId, index: number): void {
    this.#asked.add(from);
    this.#channel.send(
      from,
      {
        term: this.#term(),
        body: undefined,
        requested: index,
        ...this.#ownFormat,
        ...this.#parts.core.history,
      },
      urgent,
    );
  }

  /** Sends a snapshot that includes `index` to a member that has asked for it. */
  offer(to: NodeId, index: number): void {
    if (this.#senders.has(to) || this.#pausing.has(to)) return;
    this.#floors.set(to, index);
    this.send(to, true);
  }

  /** Called when this member's state cannot be trusted. Ends all transfers, and reports them to the core as failed. */
  withdraw(): void {
    const waiting = [...this.#queue.keys(), ...this.#pausing.keys()];
    this.#floors.clear();
    this.stopSending();
    for (const to of waiting) this.#transferred(to, null);
  }

  /** Drops an incomplete snapshot whose leader has stopped sending, so that this member can write its own. */
  abandonStale(): void {
    this.#receiver.abandonStale(retryMs * retriesMax).catch((error: Error) => this.#host.fail(error));
  }

  /** Writes a snapshot of this member's own state. Resolves once the snapshot is durable. Only one call at a time. */
  take(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.#taking = this.#store.write(meta, inTurns(this.#host.clock, chunks), () => {
      if (this.#closed) throw new StoppedError(false);
    });
    return this.#taking;
  }

  /**
   * Sends a follower the latest snapshot, unless a transfer is already in progress. `hasState` is false for a witness. If the latest
   * snapshot lacks the entry at `includes`, a new one is taken.
   */
  send(to: NodeId, hasState: boolean, includes?: number): void {
    if (includes !== undefined) this.#firstFloors.set(to, includes);
    const running = this.#senders.get(to);
    // The member has returned in another role. The core asks again once the useless transfer has ended.
    if (running && running.hasState !== hasState) running.sender.stop();
    if (running) return;
    if (hasState && (this.#parts.isWitness || this.#parts.repair().isActive)) return this.#failIn(to, soonMs);
    if (this.#senders.size >= this.#opened.limits.snapshotTransfersMax) {
      this.#queue.set(to, hasState);
      return;
    }
    if (!hasState) return this.#sendWithoutState(to);
    if (this.#latestServes(to)) return this.#begin(to, this.#store.latest!);
    this.#queue.set(to, hasState);
    this.#copying ??= this.#copy();
  }

  #latestServes(to: NodeId): boolean {
    const { latest } = this.#store;
    const { base } = this.#parts.core.inspection.log;
    const floor = Math.max(this.#floors.get(to) ?? 1, this.#firstFloors.get(to) ?? 0, base.index);
    if (latest === null || latest === this.#unusable) return false;
    return latest.meta.index >= floor && this.#formats.accepts(to, latest.meta);
  }

  /** The members in the queue that need a new copy of the state. */
  #unserved(): NodeId[] {
    return [...this.#queue].filter(([to, hasState]) => hasState && !this.#latestServes(to)).map(([to]) => to);
  }

  #sendWithoutState(to: NodeId): void {
    const meta = this.#parts.latest();
    if (meta === null) this.#transferred(to, null);
    else this.#begin(to, withoutState({ meta }), false);
  }

  /** Makes one copy of the state for all members that need one. */
  async #copy(): Promise<void> {
    let isServed = false;
    let pauseMs = soonMs;
    try {
      // A leader does not wait for a snapshot from another leader.
      const leads = this.#parts.core.inspection.leader === this.#host.id;
      await this.#receiver.abandonStale(leads ? 0 : retryMs * retriesMax);
      if (this.#fileFormat !== undefined) await this.#formats.learn(() => this.#unserved());
      isServed = this.#unserved().length === 0 || (await this.#writeCopy());
    } catch (error) {
      pauseMs = this.#notCopied(error);
    }
    this.#copying = null;
    if (this.#unusable && this.#unusable !== this.#store.latest) {
      this.#unusable = null;
      this.#host.health?.repaired(
        `This node has written a new snapshot of group ${this.#opened.options.group}.`,
      );
    }
    if (isServed) {
      this.#copiesWithoutRoom = 0;
      return this.#sendNext();
    }
    const waiting = [...this.#queue.keys()];
    this.#queue.clear();
    for (const to of waiting) this.#failIn(to, pauseMs);
  }

  /** Reports why the state could not be read or stored, and returns the pause before the next attempt. */
  #notCopied(error: unknown): number {
    if (!isDiskFull(error)) {
      if (this.#closed || error instanceof BusyError) return soonMs;
      const needsRepair = this.#opened.replica.isOnDisk && isDamage(error);
      const pauseMs = needsRepair
        ? undefined
        : this.#failures.report(error, "another member cannot catch up");
      if (pauseMs === undefined) this.#parts.failed(error as Error);
      return pauseMs ?? soonMs;
    }
    // If this error stopped the node, one follower would stop each leader in turn.
    this.#host.warn(
      `Another member needs a copy of the state of group ${this.#opened.options.group}, but this node's disk has no room for the copy. The node tries again, after pauses of up to a minute. ${errorText(error)}`,
    );
    return Math.min(fullDiskMs * 2 ** this.#copiesWithoutRoom++, pauseMsMax);
  }

  /** Copies the files if all waiting members can install them. Resolves with false if no copy is possible now. */
  async #writeCopy(): Promise<boolean> {
    const fileFormat = this.#fileFormat;
    // A live copy may prevent a second one, but to wait for its end is faster than a snapshot.
    const mayBeFiles =
      (this.#liveCopies > 0 || this.#fileAttempts++ < fileAttemptsMax) &&
      this.#unserved().every((to) => this.#formats.accepts(to, { fileFormat }));
    const format = mayBeFiles ? fileFormat : undefined;
    const state = await this.#parts.capture(format).catch((error: unknown) => {
      throw format === undefined ? this.#failures.note(error) : error;
    });
    if (state === null) return false;
    this.#fileAttempts = 0;
    const chunks = format === undefined ? this.#failures.watch(state.chunks) : state.chunks;
    if (this.#store.isWriting || this.#closed) {
      // A state machine on disk keeps its old state until a loop over the chunks has ended.
      for await (const _ of chunks) break;
      return false;
    }
    if (!this.#sendLive(state)) await this.take(state.meta, chunks);
    return true;
  }

  /** Sends files to the first waiting member without storing them. Returns false if a member needs a stored copy. */
  #sendLive({ meta, chunks }: CapturedState): boolean {
    const waiting = this.#unserved();
    const [to] = waiting;
    const takesIt = (member: NodeId): boolean =>
      this.#formats.takesLiveCopy(member) &&
      this.#formats.accepts(member, meta) &&
      !this.#triedLive.has(member);
    if (chunks.bytes === undefined || to === undefined || !waiting.every(takesIt)) return false;
    if (this.#senders.size >= this.#opened.limits.snapshotTransfersMax) return false;
    this.#queue.delete(to);
    this.#triedLive.add(to);
    this.#store.measured(chunks.bytes);
    this.#begin(to, new LiveCopy(this.#host.clock, meta, chunks, chunks.bytes, this.#nextTransfer));
    return true;
  }

  /** Deletes copies of a state machine on disk once it is durable up to `index` and no follower receives one. */
  async dropCopies(index: number): Promise<void> {
    const isWanted = this.#senders.size > 0 || this.#queue.size > 0 || this.#store.isWriting;
    const { latest } = this.#store;
    if (!isWanted && latest !== null && latest.meta.index <= index) await this.#store.clear();
  }

  #begin(to: NodeId, snapshot: ReadableSnapshot, hasState = true): void {
    const links = linksOf(this.#host.transport);
    // A member that repairs its state has the later entries in its own log.
    const isOutdated = (): boolean =>
      !this.#floors.has(to) && snapshot.meta.index < this.#parts.core.inspection.log.base.index;
    const isLive = snapshot instanceof LiveCopy;
    const isTooSlow = (bytes: number): boolean => isLive && snapshot.isTooSlow(bytes);
    let pauseMs: number | undefined;
    if (isLive) this.#liveCopies++;
    const options = {
      windowBytes,
      retryMs,
      retriesMax,
      rateLimit: this.#rateLimit,
      links,
      isOutdated,
      isTooSlow,
    };
    const channel: TransferChannel = {
      ...this.#transferChannel,
      send: (_, message) =>
        this.#transferChannel.send(to, { ...message, ...this.#parts.core.history, hasState }),
    };
    const sender = new SnapshotSender(this.#host.clock, channel, to, this.#nextTransfer++, options);
    this.#senders.set(to, { sender, hasState });
    const sending = sender
      .send(snapshot, this.#term)
      .catch((error: Error) => {
        // A snapshot that has been replaced may already be deleted, and the next attempt sends the new snapshot. Otherwise the
        // disk has failed.
        if (this.#store.latest === snapshot) this.#unreadable(snapshot, error);
        else if (isLive) pauseMs = this.#notCopied(error);
        return false;
      })
      .then((installed) => {
        const isLatest = this.#senders.get(to)?.sender === sender;
        if (isLatest) this.#senders.delete(to);
        if (isLive) this.#liveCopies--;
        if (installed) this.#triedLive.delete(to);
        this.#sendNext();
        if (isLatest && pauseMs !== undefined) return this.#failIn(to, pauseMs);
        if (isLatest && !installed && sender.refusal !== null) return this.#pause(to, sender.refusal);
        this.#refused.delete(to);
        this.#transferred(to, installed ? snapshot.meta.index : null);
        if (installed && this.#senders.size === 0 && this.#queue.size === 0) this.#parts.served();
      })
      .finally(() => this.#sending.delete(sending));
    this.#sending.add(sending);
  }

  /** The next transfer replaces a damaged snapshot with a new copy of the state. */
  #unreadable(snapshot: ReadableSnapshot, error: Error): void {
    if (!isDamage(error) && !(error instanceof FileNotFoundError)) return this.#host.fail(error);
    if (this.#unusable !== snapshot)
      this.#host.health?.damaged(
        `A snapshot cannot be sent, so this node writes a new one. ${error.message}`,
      );
    this.#unusable = snapshot;
  }

  /** Delays the next attempt, which would fail again right now. Warns once, and waits longer each time. */
  #pause(to: NodeId, refusal: string): void {
    const times = this.#refused.get(to) ?? 0;
    this.#refused.set(to, times + 1);
    if (times === 0)
      emitWarning(
        `"${to}" needs a snapshot of group ${this.#opened.options.group} but the transfer has failed: ${refusal}. It is retried after longer and longer pauses`,
        "CoterieSnapshotWarning",
      );
    // The next attempt gets a new copy, which is smaller if data has been deleted.
    this.#parts.served();
    this.#failIn(to, Math.min(retryMs * 2 ** times, pauseMsMax));
  }

  /** Reports a failed transfer later, because the core asks for the next transfer at once. */
  #failIn(to: NodeId, ms: number): void {
    if (this.#closed) return;
    const { clock } = this.#host;
    this.#pausing.get(to)?.();
    const goOn = (): void => {
      this.#pausing.delete(to);
      this.#transferred(to, null);
    };
    this.#pausing.set(to, clock.wake(clock.now() + ms, goOn));
  }

  #transferred(to: NodeId, index: number | null): void {
    this.#floors.delete(to);
    this.#firstFloors.delete(to);
    this.#formats.forget(to);
    this.#parts.core.transferred(to, index, this.#host.clock.now());
    this.#parts.touch();
  }

  #sendNext(): void {
    for (const [to, hasState] of [...this.#queue]) {
      if (this.#senders.size >= this.#opened.limits.snapshotTransfersMax) return;
      this.#queue.delete(to);
      this.send(to, hasState);
    }
  }

  /** Called when this member no longer leads. Transfers for a repair continue, because any member may send them. */
  stopSending(): void {
    this.#firstFloors.clear();
    for (const to of this.#queue.keys()) if (!this.#floors.has(to)) this.#queue.delete(to);
    for (const to of this.#pausing.keys()) this.#floors.delete(to);
    for (const cancel of this.#pausing.values()) cancel();
    this.#pausing.clear();
    for (const [to, { sender }] of this.#senders) {
      if (this.#floors.has(to)) continue;
      sender.stop();
      this.#senders.delete(to);
    }
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#floors.clear();
    this.stopSending();
    this.#channel[Symbol.dispose]();
    await Promise.all(this.#sending);
    await this.#receiver.close();
    await this.#taking.catch(() => {});
  }
}
