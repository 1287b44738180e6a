import { type Host, journalExtent } from "@coterie/node-kit";
import { diskRoomOf, type Journal, openJournal, recordLength } from "@coterie/storage";
import { firstMembersOf } from "../core/bootstrap.ts";
import { logStart, type Position, sizeOf } from "../core/log.ts";
import type { Written } from "../core/ordering-core.ts";
import { Recovery } from "../core/recovery.ts";
import {
  type Bootstrap,
  type Configuration,
  type DigestRecord,
  type Entry,
  JournalRecord,
  type SnapshotMeta,
} from "../gen/log.ts";
import { groupsFolder, type LogErrors, type Protocol } from "../protocol.ts";
import { EntryPlaces, type Place } from "./entry-places.ts";
import { type Abandon, JournalRepair, type RepairLink } from "./journal-repair.ts";
import { writeRecord } from "./record-formats.ts";
import { RecordReader } from "./record-reader.ts";
import { RecordWriter } from "./record-writer.ts";
import type { JournalShare } from "./shared/journal-share.ts";

/** Shared by all groups, because a host may have thousands of groups. */
const writer: RecordWriter<JournalRecord | Entry> = new RecordWriter(writeRecord);

/** The records that must outlive old segments. They are written again before disk space is freed. */
interface Lasting {
  readonly bootstrap: JournalRecord;
  state: JournalRecord | null;
  mark: JournalRecord | null;
  digests: JournalRecord | null;
  /** The start of the log, once the log was compacted. */
  base: Position | null;
}

/**
 * A group's journal. It contains the entries, the core's own state, the start of the log, and the position up to which a state
 * machine on disk is durable. Disk space is freed once a compaction is durable.
 */
export class GroupJournal {
  /** Counts how often this node has opened the log. */
  readonly epoch: number;
  readonly #host: Pick<Host, "fail">;
  readonly #journal: Journal;
  readonly #lasting: Lasting;
  readonly #places: EntryPlaces;
  readonly #reader: RecordReader = new RecordReader();
  /** The position where the last read stopped, and the next entry at this position. */
  #cursor: Place | null = null;
  #trimming: Promise<void> = Promise.resolve();
  /** The number of unfinished trims. */
  #trims = 0;
  #isClosing = false;
  #repair: JournalRepair | undefined;
  #baseIndex: number;

  private constructor(
    host: Pick<Host, "fail">,
    epoch: number,
    journal: Journal,
    lasting: Lasting,
    places: EntryPlaces,
  ) {
    this.epoch = epoch;
    this.#host = host;
    this.#journal = journal;
    this.#lasting = lasting;
    this.#baseIndex = lasting.base?.index ?? 0;
    this.#places = places;
  }

  /**
   * Opens the journal. Throws `GroupStateError` if the folder belongs to another group, and the disk's errors. The owner of a
   * shared journal counts in `host.epoch` how often the log was opened. A separate journal has its own count.
   */
  static async open(
    host: Host,
    { name, errors, trustsMembers }: Protocol,
    bootstrap: Bootstrap,
    sizes: {
      readonly segmentBytes: number;
      readonly commandBytesMax: number;
      readonly writesMax?: number;
      /** How often the log was opened before it was destroyed. */
      readonly destroyedEpoch?: number;
      /** Thrown, before anything is written, if the log was never opened. */
      readonly refusalIfNew?: Error | undefined;
    },
    open?: typeof openJournal,
  ): Promise<{
    readonly journal: GroupJournal;
    readonly recovery: Recovery;
    /** The group's initial members. */
    readonly configuration: Configuration;
  }> {
    const recovery = new Recovery(
      errors,
      `${open ? `${groupsFolder({ name })}/` : ""}${name}/${bootstrap.group}/snapshots`,
    );
    const places = new EntryPlaces();
    const reader = new RecordReader();
    const found: {
      bootstrap?: Bootstrap;
      state?: JournalRecord;
      mark?: JournalRecord;
      digests?: JournalRecord;
    } = {};
    const journal = await (open ?? openJournal)(host.disk, {
      folder: `${name}/${bootstrap.group}/journal`,
      identity: `${name}/${bootstrap.group}`,
      // The core limits uncommitted entries and messages, so the journal needs no limit.
      pendingBytesMax: 2 ** 31 - 1,
      segmentBytes: segmentBytesFor(sizes),
      recordBytesMax: sizes.commandBytesMax + recordOverheadBytes,
      replayReuses: true,
      writesMax: sizes.writesMax,
      clock: host.clock,
      extent: open ? undefined : journalExtent(host),
      room: diskRoomOf(host),
      replay: (bytes, position) => {
        const header = reader.header(bytes);
        if (header !== undefined) {
          places.note(header.index, header.index, position, bytes.length);
          return recovery.command(header, header.bytes);
        }
        const record = JournalRecord.decode(new Uint8Array(bytes));
        if (record.record?.$case === "bootstrap") found.bootstrap = record.record.value;
        else if (record.record?.$case === "state") found.state = record;
        else if (record.record?.$case === "mark") found.mark = record;
        else if (record.record?.$case === "digests") found.digests = record;
        else if (record.record?.$case === "entry") {
          const { index } = record.record.value;
          places.note(index, index, position, bytes.length);
        }
        recovery.add(record);
      },
    });
    // A process may close a log and open it again, while its host's epoch stays the same.
    const epoch = open
      ? undefined
      : Math.max(host.epoch, (found.bootstrap?.life ?? sizes.destroyedEpoch ?? 0) + 1);
    // The caller's voters and quorums only count until the log has entries. After that, the log contains the members.
    const keepsStored = recovery.lastIndex > 0 || bootstrap.configuration!.voters.length === 0;
    const configuration = ((keepsStored && found.bootstrap) || bootstrap).configuration!;
    // Old entries name no session limits, and must be replayed with those that they were applied with.
    const sessionLimits = found.bootstrap?.sessionLimits ?? bootstrap.sessionLimits;
    const value = { ...bootstrap, configuration, life: epoch, sessionLimits };
    const record: JournalRecord = { record: { $case: "bootstrap", value } };
    try {
      const hasNewVoters = found.bootstrap !== undefined && votersIn(found.bootstrap) !== votersIn(value);
      // The founders of Raft, Paxos and Zab compare their lists themselves, so a mistaken one can be corrected.
      if (hasNewVoters && !trustsMembers) throw otherVoters(found.bootstrap!, value, errors);
      if (found.bootstrap) checkKind(found.bootstrap, value, errors);
      else if (sizes.refusalIfNew) throw sizes.refusalIfNew;
      const hasNewLimits = sessionLimits !== found.bootstrap?.sessionLimits;
      // This must be durable before the log sends anything, so that the count is never reused.
      if (epoch !== undefined || found.bootstrap === undefined || hasNewLimits || hasNewVoters)
        await journal.append([JournalRecord.encode(record).finish()]);
    } catch (error) {
      await journal[Symbol.asyncDispose]();
      throw error;
    }
    const { state = null, mark = null, digests = null } = found;
    const lasting = { bootstrap: record, state, mark, digests, base: recovery.base };
    const opened = new GroupJournal(host, epoch ?? host.epoch, journal, lasting, places);
    return { journal: opened, recovery, configuration };
  }

  /** Resolves once the records are durable, in the order of the calls. */
  async persist(written: readonly Written[]): Promise<void> {
    let firstEntry: number | null = null;
    let lastEntry = 0;
    let compactedTo: number | null = null;
    let installed = false;
    const records: (JournalRecord | Entry)[] = [];
    for (const one of written) {
      if ("entries" in one) {
        firstEntry ??= one.entries[0]!.index;
        lastEntry = one.entries.at(-1)!.index;
      } else if (one.record?.$case === "state") this.#lasting.state = one;
      else if (one.record?.$case === "compacted") compactedTo = one.record.value.index;
      else if (one.record?.$case === "installed") installed = true;
      if ("record" in one && (one.record?.$case === "compacted" || one.record?.$case === "installed"))
        this.#lasting.base = one.record.value;
    }
    if (compactedTo !== null || installed) {
      const { bootstrap, state, mark, digests } = this.#lasting;
      for (const record of [bootstrap, state, mark, digests]) if (record) records.push(record);
    }
    for (const one of written)
      if ("entries" in one) for (const entry of one.entries) records.push(entry);
      else records.push(one);
    const bytes = writer.encode(records);
    const { base } = this.#lasting;
    const length = bytes.reduce((sum, record) => sum + recordLength(record), 0);
    const position = await this.#journal.append(bytes);
    this.#baseIndex = base?.index ?? 0;
    if (installed) this.#places.clear();
    if (installed || (firstEntry !== null && firstEntry < (this.#cursor?.index ?? 0))) this.#cursor = null;
    if (firstEntry !== null) this.#places.note(firstEntry, lastEntry, position, length);
    if (compactedTo !== null)
      this.#trim(Math.min(this.#places.forgetBefore(compactedTo + 1) ?? position, position));
    else if (installed) this.#trim(position);
  }

  /** The session limits that apply until an entry sets them. They never change. */
  get oldSessionLimits(): Bootstrap["sessionLimits"] {
    const { record } = this.#lasting.bootstrap;
    return record?.$case === "bootstrap" ? record.value.sessionLimits : undefined;
  }

  /** The index after which the log begins, as far as that is durable. */
  get baseIndex(): number {
    return this.#baseIndex;
  }

  /** Lets a member take part in the repairs of its journal, which may be shared. Undefined on a host without `health`. */
  repairWith(host: Pick<Host, "id" | "fail" | "health">, abandon: Abandon): RepairLink | undefined {
    const [journal, health] = [this.#journal, host.health];
    if (isShare(journal)) return journal.repairWith(abandon);
    if (health === undefined || journal.verify === undefined) return undefined;
    const repair = new JournalRepair({ host, health, journal, abandon: (_, damage) => abandon(damage) });
    this.#repair = repair;
    return { repair: (damage) => repair.repair(damage), end: () => repair.stop() };
  }

  /** Prepares `release`: entries that are written from now on can be read without any earlier record. */
  async split(): Promise<void> {
    this.#places.split(await this.#journal.append(writer.encode([this.#lasting.bootstrap])));
  }

  /** Writes the lasting records again, and frees all records that the log does not need. */
  async release(): Promise<void> {
    await this.persist([{ record: { $case: "compacted", value: this.#lasting.base ?? logStart } }]);
    await this.#trimming;
  }

  /** The position up to which the state machine is known to be durable. */
  get marked(): SnapshotMeta | null {
    const { mark } = this.#lasting;
    return mark?.record?.$case === "mark" ? mark.record.value : null;
  }

  /** Records that the state machine has made everything up to `meta` durable. Resolves once the record is durable. */
  async mark(meta: SnapshotMeta): Promise<void> {
    const mark: JournalRecord = { record: { $case: "mark", value: meta } };
    this.#lasting.mark = mark;
    await this.#journal.append(writer.encode([mark]));
  }

  get digests(): DigestRecord | undefined {
    const { digests } = this.#lasting;
    return digests?.record?.$case === "digests" ? digests.record.value : undefined;
  }

  /** Replaces `digests`. No one waits for the write, because the next entry reports a journal that has failed. */
  noteDigests(value: DigestRecord): void {
    this.#lasting.digests = { record: { $case: "digests", value } };
    this.#journal.append(writer.encode([this.#lasting.digests])).catch(() => {});
  }

  /**
   * Reads durable entries from `from` to `to`, up to `bytesMax`. Returns none if they were deleted in the meantime. Rejects
   * with the journal's errors.
   */
  async read(from: number, to: number, bytesMax: number): Promise<Entry[]> {
    const entries: Entry[] = [];
    for (let room = bytesMax; room > 0 && from + entries.length <= to;) {
      const place = this.#placeOf(from + entries.length);
      if (place === undefined) break;
      // Each group reads its first entry alone at each start. A full read would get a short log twice.
      const excerpt = await this.#journal.read(
        place.position,
        to === 1 ? Math.min(room, firstReadBytes) : room,
      );
      if (excerpt === undefined || excerpt.records.length === 0) break;
      const last = Math.min(to, place.last);
      for (const record of excerpt.records) {
        const wanted = from + entries.length;
        const entry = wanted <= last ? this.#entryIn(record, wanted) : undefined;
        if (entry === undefined) continue;
        entries.push(entry);
        room -= sizeOf(entry);
      }
      // After the last requested entry, the excerpt may have entries that were skipped, so do not continue at its end.
      const next = from + entries.length;
      this.#cursor = next <= last ? { index: next, position: excerpt.next } : null;
    }
    return entries;
  }

  /** The position from which to read an entry. Most reads continue where the last read stopped. */
  #placeOf(index: number): { readonly position: number; readonly last: number } | undefined {
    const place = this.#places.locate(index);
    if (place === undefined || this.#cursor?.index !== index) return place;
    return { position: Math.max(place.position, this.#cursor.position), last: place.last };
  }

  /** The entry in a record if it has that index. */
  #entryIn(bytes: Uint8Array, index: number): Entry | undefined {
    const found = this.#reader.index(bytes);
    if (found !== undefined) return found === index ? this.#reader.command(bytes) : undefined;
    const { record } = JournalRecord.decode(bytes);
    return record?.$case === "entry" && record.value.index === index ? record.value : undefined;
  }

  /** Runs in parallel with the writes, so that no caller waits until disk space is freed. */
  #trim(position: number): void {
    // A write may end while the journal is being closed. The next compaction frees this space.
    if (this.#isClosing) return;
    this.#trims++;
    this.#trimming = this.#trimming
      .then(() => this.#journal.trim(position))
      .then(() => void this.#trims--)
      .catch((error: Error) => this.#host.fail(error));
  }

  /** Whether writes are faster than disk space is freed. */
  get isCrowded(): boolean {
    return isShare(this.#journal) ? this.#journal.isCrowded : this.#trims > 2;
  }

  /** The duration of the current write so far or of the last write, whichever is longer, in milliseconds. */
  get syncMs(): number {
    const { syncMsLast = 0, syncMsNow = 0 } = this.#journal.metrics();
    return Math.max(syncMsLast, syncMsNow);
  }

  metrics(): Readonly<Record<string, number>> {
    return this.#journal.metrics();
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    await this.#repair?.close();
    await this.#trimming;
    await this.#journal[Symbol.asyncDispose]();
  }
}

/** A generous limit for the overhead of an entry's record, in addition to the command. Configurations are also records. */
const recordOverheadBytes = 8_192;
const pageBytes = 4096;
const firstReadBytes = 1_024;

/** A segment must have room for two of the largest records. */
export function segmentBytesFor({
  segmentBytes,
  commandBytesMax,
}: {
  segmentBytes: number;
  commandBytesMax: number;
}): number {
  const least = 2 * (commandBytesMax + recordOverheadBytes) + 2 * pageBytes;
  return Math.ceil(Math.max(segmentBytes, least) / pageBytes) * pageBytes;
}

const votersIn = ({ configuration }: Bootstrap): string =>
  (configuration && firstMembersOf(configuration)) || "none (added later)";

function otherVoters(found: Bootstrap, wanted: Bootstrap, { GroupStateError }: LogErrors): Error {
  return new GroupStateError(
    `This folder belongs to group ${found.group} that began with voters ${votersIn(found)}, not ${votersIn(wanted)}. This node has no entry of the group yet, so pass the options of its first start.`,
  );
}

function checkKind(found: Bootstrap, wanted: Bootstrap, { GroupStateError }: LogErrors): void {
  if (Boolean(found.witness) !== Boolean(wanted.witness))
    throw new GroupStateError(
      found.witness
        ? `This folder belongs to a witness of group ${found.group}: it has no commands. Pass its id as witness, or use an empty folder and a new id.`
        : `This folder belongs to a full member of group ${found.group}, which cannot become a witness. Remove the option witness, or keep this folder and start the witness with another folder and a new id.`,
    );
}

/** With `instanceof`, the bundle of a single group would contain that class. */
const isShare = (journal: Journal): journal is JournalShare => "isCrowded" in journal;
