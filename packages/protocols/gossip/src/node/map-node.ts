import { hybridStamp } from "@coterie/clocks";
import {
  type Closable,
  closable,
  type Driver,
  drive,
  Events,
  type Host,
  nextOpening,
  type Opening,
  requireHost,
  type WaitFailures,
  Waiting,
} from "@coterie/node-kit";
import { type AllowUndefined, emitWarning, refuseUnknown } from "@coterie/options";
import type { Channel, Wait } from "@coterie/ports";
import type { CompactingJournal } from "@coterie/storage";
import { linksOf } from "../core/links.ts";
import { type Doubts, MapCore, type MapMessage, type MapOwn, type Mismatch } from "../core/map/map-core.ts";
import { latestOf, type Replica } from "../core/map/replica.ts";
import {
  AwayTooLongError,
  MapFullError,
  MessageTooLargeError,
  OptionError,
  StoppedError,
  TimeoutError,
  UndecodableValueError,
} from "../errors.ts";
import type { Entry, ReplicaRecord } from "../gen/replica.ts";
import { type MapSettings, mapSettings, type ReplicatedMapOptions } from "../options.ts";
import { checkedCodec, checkedPeers } from "./callbacks.ts";
import { mapCodec } from "./codecs.ts";
import { mapDescription } from "./gossip-metrics.ts";
import { sendLastMessages } from "./last-messages.ts";
import { openJournal, replayOf } from "./map-journal.ts";
import { neighborsAmong } from "./neighbor-offers.ts";

/** A change to one key, as seen at this node. */
export interface MapChange<Value> {
  readonly key: string;
  /** `undefined` if the key was deleted. */
  readonly value: Value | undefined;
}

/** Identifies the latest write of a key. Two nodes have the same entry if and only if their versions are equal. */
export interface MapVersion {
  readonly wallMs: number;
  readonly logical: number;
  /** The id and epoch of the node that wrote it. A count follows if that node had opened the map again. */
  readonly writer: string;
  /** Whether the entry is a tombstone. */
  readonly deleted: boolean;
}

/**
 * A map that is copied to every node. Reads are local and may be stale; of two writes the later one wins. Each call throws
 * `OptionError` for a key with a lone surrogate. Reads and writes throw `AwayTooLongError` while that stops the map.
 */
export interface ReplicatedMap<Value> extends AsyncDisposable {
  /** Number of keys with a value at this node. */
  readonly size: number;
  /** Throws `UndecodableValueError` if the codec cannot decode the value. */
  get(key: string): Value | undefined;
  has(key: string): boolean;
  /** Keys and values. Values that cannot be decoded are skipped and counted as `undecodable`. */
  entries(): IterableIterator<[string, Value]>;
  /**
   * Sets a key. The change is visible here at once, and the call resolves once it is on this node's disk; other nodes receive
   * it in the background. Throws `OptionError` if the key is empty or too long, `MessageTooLargeError`, `MapFullError`,
   * `StoppedError`, `TimeoutError` (the write may still become durable), the signal's reason, or a codec error.
   */
  set(key: string, value: Value, wait?: Wait): Promise<void>;
  /** Deletes a key, even if only other nodes have it. Resolves and throws like `set`. */
  delete(key: string, wait?: Wait): Promise<void>;
  /**
   * Calls `listener` with every change seen at this node. Returns a function that removes the listener. Values that cannot be
   * decoded are skipped and counted as `undecodable`. Errors thrown by a listener become process warnings.
   */
  watch(listener: (change: MapChange<Value>) => void): () => void;
  /** The latest write of a key known here; `undefined` if there is none, or only a dormant tombstone. */
  version(key: string): MapVersion | undefined;
  /** Counters and gauges by name. */
  metrics(): Readonly<Record<string, number>>;
}

/** What `createReplicatedMap` resolves with. */
export type ReplicatedMapHandle<Value> = ReplicatedMap<Value> & Closable;

/**
 * Opens this node's copy of a map. Throws `OptionError`, `ChannelInUseError` if the name is in use, and disk errors. A damaged
 * copy is fetched again from the peers. If `peers` is a list without other nodes, throws `JournalCorruptError` instead.
 */
export async function createReplicatedMap<Value>(
  host: Host,
  options: AllowUndefined<ReplicatedMapOptions<Value>, "rumors">,
): Promise<ReplicatedMapHandle<Value>> {
  requireHost("createReplicatedMap", host);
  const chosen = mapSettings(options as ReplicatedMapOptions<Value>);
  const settings = {
    ...chosen,
    peers: checkedPeers("peers", chosen.peers),
    codec: checkedCodec(chosen.codec),
  };
  // Open the channel first: it rejects a second map with this name, which would take over the journal of the first.
  const channel = host.transport.open(`gossip:${settings.name}`, mapCodec, { droppable: true, lane: "bulk" });
  let journal: CompactingJournal<ReplicaRecord> | undefined;
  try {
    const opened = settings.durable ? await openJournal(host, settings) : undefined;
    journal = opened?.journal;
    return closable(new MapNode(host, settings, channel, journal, opened?.found ?? []));
  } catch (error) {
    channel[Symbol.dispose]();
    await journal?.[Symbol.asyncDispose]();
    throw error;
  }
}

/** The write is in memory and may still reach the disk. */
const failures: WaitFailures = {
  timedOut: (_, timeoutMs) => new TimeoutError("The write was not on disk", timeoutMs, { mayCommit: true }),
};

class MapNode<Value> implements ReplicatedMap<Value> {
  readonly #host: Host;
  readonly #settings: MapSettings<Value>;
  readonly #journal: CompactingJournal<ReplicaRecord> | undefined;
  readonly #core: MapCore;
  readonly #channel: Channel<MapMessage>;
  readonly #driver: Driver;
  readonly #events: Events<{ change: MapChange<Value> }> = new Events();
  readonly #writes: Waiting<void>;
  /** How often a value was skipped because it could not be decoded. */
  #undecodable = 0;
  #hasWarnedOfDormant = false;
  #endProblem: (() => void) | undefined;
  #closed = false;

  constructor(
    host: Host,
    settings: MapSettings<Value>,
    channel: Channel<MapMessage>,
    journal: CompactingJournal<ReplicaRecord> | undefined,
    found: readonly ReplicaRecord[],
  ) {
    this.#host = host;
    this.#settings = settings;
    this.#journal = journal;
    this.#channel = channel;
    this.#writes = new Waiting(host.clock);
    const opening = nextOpening(host, `gossip/map/${settings.name}`);
    const { records, missing } = replayOf(host, settings, found);
    this.#core = openCore(host, opening, settings, records);
    this.#persist(missing).catch((error: Error) => this.#closed || host.fail(error));
    // These lists would keep replaced entries in memory. Since the append above, the journal no longer repairs itself from `found`.
    records.length = 0;
    (found as ReplicaRecord[]).length = 0;
    this.#driver = drive<MapMessage, ReplicaRecord, MapOwn>(host, {
      name: `gossip:${settings.name}`,
      core: this.#core,
      channel: markingUpkeep(channel, this.#core),
      persist: (records) => this.#persist(records),
      perform: (effect) => this.#perform(effect),
      metrics: () => this.metrics(),
      description: { ...mapDescription, label: ["map", settings.name] },
      stopped: () => {
        this.#closed = true;
        this.#writes.refuseAll(() => new StoppedError({ cause: host.failed.reason, mayCommit: true }));
      },
    });
  }

  /** Throws while the map is stopped, because it may hold deleted values. */
  get #replica(): Replica {
    const doubts = this.#core.stoppedBy;
    if (doubts) throw new AwayTooLongError(this.#settings.name, doubts);
    return this.#core.replica;
  }

  get size(): number {
    return this.#replica.live;
  }

  get(key: string): Value | undefined {
    checkUnicode(key);
    const entry = this.#replica.get(key);
    return entry === undefined || entry.deleted ? undefined : this.#decode(entry);
  }

  has(key: string): boolean {
    checkUnicode(key);
    return this.#replica.get(key)?.deleted === false;
  }

  *entries(): IterableIterator<[string, Value]> {
    for (const entry of this.#replica.values()) {
      const read = this.#read(entry);
      if (read !== undefined) yield [entry.key, read.value];
    }
  }

  async set(key: string, value: Value, wait: Wait = {}): Promise<void> {
    const bytes = this.#settings.codec.encode(value).finish();
    const { valueBytesMax } = this.#settings;
    if (bytes.length > valueBytesMax) throw new MessageTooLargeError(bytes.length, valueBytesMax);
    await this.#write(key, bytes, wait);
  }

  async delete(key: string, wait: Wait = {}): Promise<void> {
    await this.#write(key, null, wait);
  }

  watch(listener: (change: MapChange<Value>) => void): () => void {
    return this.#events.on("change", listener);
  }

  version(key: string): MapVersion | undefined {
    checkUnicode(key);
    const entry = this.#replica.get(key);
    if (entry === undefined) return undefined;
    const { wallMs, logical, writer, deleted } = entry;
    return { wallMs, logical, writer, deleted };
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.#core.metrics(), waiting: this.#writes.size, undecodable: this.#undecodable };
  }

  async #write(key: string, value: Uint8Array | null, wait: Wait): Promise<void> {
    const { keyLengthMax } = this.#settings;
    if (typeof key !== "string" || key === "" || key.length > keyLengthMax)
      throw new OptionError(`A key must be a string of 1 to ${keyLengthMax} characters.`);
    checkUnicode(key);
    refuseUnknown(value === null ? "delete" : "set", wait, ["timeoutMs", "signal"], OptionError);
    wait.signal?.throwIfAborted();
    const replica = this.#replica;
    if (this.#closed) throw new StoppedError({ cause: this.#host.failed.reason });
    if (replica.full && replica.get(key) === undefined) throw new MapFullError(this.#settings.entriesMax);
    const ticket = this.#core.write(key, value, this.#host.clock.now());
    this.#driver.touch();
    await this.#writes.wait(ticket, wait, wait.timeoutMs ?? 10_000, failures);
  }

  async #persist(records: readonly ReplicaRecord[]): Promise<void> {
    const { replica } = this.#core;
    this.#watchStored();
    // The state is written in one part. A later part could contain changes whose records have not been appended yet.
    const parts = (): ReplicaRecord[][] => [[...replica.records(this.#host.clock.now())]];
    await this.#journal?.append(records, { size: replica.recordCount, parts });
  }

  /** Warns once, because `entriesMax` does not count dormant tombstones. */
  #watchStored(): void {
    const { stored, tombstones } = this.#core.replica;
    const { name, entriesMax } = this.#settings;
    if (this.#hasWarnedOfDormant || stored <= entriesMax || tombstones.dormant.size === 0) return;
    this.#hasWarnedOfDormant = true;
    this.#host.warn(
      `Map "${name}" holds ${stored} entries, more than its entriesMax of ${entriesMax}. That limit does not count its ${tombstones.dormant.size} dormant tombstones, which also take memory and disk space. Lower dormantMs or dormantCopies, or raise entriesMax if the node has room.`,
    );
  }

  #perform(effect: MapOwn): void {
    switch (effect.type) {
      case "changed":
        return this.#tell(effect.entry);
      case "durable":
        return this.#writes.answerUpTo(effect.ticket);
      case "slow":
        return this.#host.warn(
          `Map "${this.#settings.name}": answers keep coming too late, last from ${effect.peer}. Syncs now wait longer. Check the network and that node's load.`,
        );
      case "stopped":
        return this.#reportStop(new AwayTooLongError(this.#settings.name, effect.doubts));
      case "resumed":
        this.#endProblem?.();
        return this.#host.warn(`Map "${this.#settings.name}" has resumed. No value is in doubt any longer.`);
      case "settled":
        return this.#warnOfSettled(effect.doubts);
      case "mismatch":
        return this.#warnOfMismatch(effect);
      case "clocks":
        return this.#warn(
          `The clocks of ${this.#host.id} and ${effect.peer} differ by ${spanOf(effect.aheadMs)}: ${effect.aheadMs > 0 ? this.#host.id : effect.peer} is ahead. Correct the clocks. Until then, the other node does not accept writes of the node that is ahead.`,
        );
      case "ahead":
        return this.#warn(
          `The map holds writes dated ${spanOf(effect.aheadMs)} ahead of this machine's clock, because a node's clock was wrong. New writes get later timestamps than those. A new node must wait for its first sync before it writes.`,
        );
    }
  }

  #warnOfSettled({ key, peer, count }: Doubts): void {
    const { name, whenAwayTooLong } = this.#settings;
    this.#host.warn(
      `Map "${name}" has ${whenAwayTooLong === "keep" ? "kept" : "discarded"} ${count} ${count === 1 ? "value" : "values"} for all nodes, because whenAwayTooLong is "${whenAwayTooLong}". The first was ${JSON.stringify(key)}, which ${peer} may have deleted under 1.x.`,
    );
  }

  #reportStop({ message }: Error): void {
    const { health } = this.#host;
    this.#endProblem?.();
    if (health) this.#endProblem = health.impair(message);
    else this.#host.warn(message);
  }

  #warnOfMismatch({ peer, option, found }: Mismatch): void {
    const { id } = this.#host;
    const own = `Map "${this.#settings.name}" on ${id} has a ${option} of ${this.#settings[option]}`;
    this.#host.warn(
      option === "treeDepth"
        ? `${own}, but ${peer} has ${found}. They refuse to sync, so they can miss each other's writes. Restart one of them with the other's treeDepth.`
        : `${own}, and refuses an entry of ${peer} that needs ${found}. It lacks such writes until you restart it with the same ${option} as ${peer}.`,
    );
  }

  #warn(text: string): void {
    const host = this.#host;
    const warning = `Map "${this.#settings.name}" on ${host.id}: ${text}`;
    // The simulator makes clocks jump on purpose, so there the warning goes to the report.
    if ("simulated" in host.warn) host.warn(warning);
    else emitWarning(warning, "CoterieClockWarning");
  }

  #tell(entry: Entry): void {
    if (this.#events.count("change") === 0) return;
    const read = entry.deleted ? { value: undefined } : this.#read(entry);
    if (read === undefined) return;
    this.#events.emit("change", { key: entry.key, value: read.value });
  }

  /** Decodes a value written by another node. Failures are counted and do not affect this node. */
  #read(entry: Entry): { readonly value: Value } | undefined {
    try {
      return { value: this.#decode(entry) };
    } catch {
      this.#undecodable++;
      return undefined;
    }
  }

  #decode({ key, value, writer }: Entry): Value {
    try {
      // Copied, because decoded bytes can be views, which the application may change.
      return this.#settings.codec.decode(Uint8Array.prototype.slice.call(value));
    } catch (cause) {
      throw new UndecodableValueError(key, writer, { cause });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#closed) sendLastMessages(this.#core, this.#channel, this.#host.clock.now());
    this.#endProblem?.();
    this.#driver[Symbol.dispose]();
    this.#channel[Symbol.dispose]();
    await this.#journal?.[Symbol.asyncDispose]();
  }
}

const upkeep = { upkeep: true } as const;

function markingUpkeep(channel: Channel<MapMessage>, core: MapCore): Channel<MapMessage> {
  return {
    name: channel.name,
    send: (to, message) =>
      core.isUpkeep(message) ? channel.send(to, message, upkeep) : channel.send(to, message),
    receive: (receiver) => channel.receive(receiver),
    drained: (to) => channel.drained(to),
    // The map keeps its name until it is closed, because its journal is still open.
    [Symbol.dispose]() {},
  };
}

/** Formats a duration, for example as `365 days` or `3 minutes`. */
function spanOf(ms: number): string {
  const seconds = Math.round(Math.abs(ms) / 1_000);
  if (seconds < 7_200) return `${Math.round(seconds / 60)} minutes`;
  return seconds < 172_800 ? `${Math.round(seconds / 3_600)} hours` : `${Math.round(seconds / 86_400)} days`;
}

function openCore<Value>(
  host: Host,
  opening: Opening,
  settings: MapSettings<Value>,
  found: readonly ReplicaRecord[],
): MapCore {
  const random = opening.random.fork(`gossip/${settings.name}`);
  const now = host.clock.now();
  const { wallMs, logical } = latestOf(found);
  // A wrapper of the host can repeat a random stream. The clocks still tell its openings apart.
  const ids = random.fork(`opening ${host.clock.wall()} ${now}`);
  const core = new MapCore(
    {
      ...settings,
      rumors: { ...settings.rumors, rumorsMax: settings.rumorsMax, rememberMax: 65_536 },
      id: host.id,
      links: linksOf(host),
      neighbors: (peers) => neighborsAmong(host, peers),
      writer: `${host.id}#${host.epoch}${opening.number > 0 ? `.${opening.number}` : ""}`,
      opening: ids.between(1, 2 ** 21 - 1) * 2 ** 32 + ids.uint32(),
    },
    { machine: host.clock, last: hybridStamp(wallMs, logical), random, now },
  );
  for (const record of found) core.replica.restore(record, now, host.clock.wall());
  return core;
}

/** Messages and files hold keys as UTF-8, where all lone surrogates become the same character. */
function checkUnicode(key: string): void {
  if (typeof key === "string" && !key.isWellFormed())
    throw new OptionError(
      `A key must be well-formed Unicode, but ${JSON.stringify(key)} has half of a surrogate pair. Cut strings between characters, or call toWellFormed().`,
    );
}
