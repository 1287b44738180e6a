import type { DocumentServer } from "@coterie/crdt-sync";
import { allowingForLinks, Deadline, type Host, type Wait } from "@coterie/host";
import type { CommittedLog, Entry } from "@coterie/log-engine";
import { committedLogOf } from "@coterie/raft/leader";
import { publicMarkOf } from "@coterie/service-kit/remote";
import type { ClusterRecord, RecordLog } from "../core/record.ts";
import { countsOf, groupsOf } from "../core/shard-nodes.ts";
import { ClusterBackupError } from "../errors.ts";
import { Archive, BucketError, objectBytes } from "./archive.ts";
import { BaseUpload } from "./base-upload.ts";
import { ChangedDocuments } from "./changed-documents.ts";
import { type CutParts, commitIndexes } from "./consistent-cut.ts";
import type { DistributedCut, RemoteLog } from "./distributed-cut.ts";
import { type Base, baseName, type GroupEnd, type Run, type SegmentHeader, segmentName } from "./layout.ts";
import { News } from "./news.ts";
import { roleIn } from "./policy.ts";
import { type Segment, sizeOfEntries } from "./segment.ts";
import type { BackupSettings } from "./settings.ts";
import { Upkeep } from "./upkeep.ts";

export interface UploaderParts extends Pick<CutParts, "rpc" | "groups"> {
  readonly host: Host;
  readonly distributed: DistributedCut;
  readonly cluster: string;
  readonly settings: BackupSettings;
  readonly record: RecordLog;
  /** The record as this node has last read it. */
  readonly knownRecord: () => ClusterRecord;
  /** Undefined unless the service is open. */
  readonly documents: () => DocumentServer | undefined;
  readonly takeBase: (wait: Wait) => AsyncIterable<Uint8Array>;
  readonly tell: (text: string, isProblem?: boolean) => void;
}

/** What outlives the leadership of this process. */
export interface Writer {
  readonly id: string;
  readonly newId: () => string;
  uploadedBytes: number;
  gaps: number;
}

interface Moment {
  readonly now: number;
  readonly wall: number;
}

type Link = Pick<Segment, "number" | "header">;

const stepMs = 10_000;
/** After a longer pause, the next name may be free only because another writer has pruned it. */
const trustMs = 30_000;
/** Entries are read in steps of this size, so that the event loop stays free. */
const readBytes = 4 * 2 ** 20;

/** Appends the cluster's changes to its backup, uploads bases, and prunes. Only the leader of the cluster's record has one. */
export class Uploader implements Disposable {
  readonly #parts: UploaderParts;
  readonly #writer: Writer;
  readonly #stop: AbortController = new AbortController();
  readonly #archive: Archive;
  readonly #documents: ChangedDocuments;
  readonly #news: News;
  readonly #upkeep: Upkeep;
  #last: Link | undefined;
  /** Set if the next segment begins a run. */
  #beginning: Omit<Run, "id"> | undefined;
  #base: Base | undefined;
  /** When the bucket last confirmed `#last`, by both clocks, because either may stand still. Undefined: it must be read again. */
  #confirmed: Moment | undefined;
  #hasProbed = false;
  /** If the store has shards: the logs of all groups on their leaders, as of the last cut. */
  #remote: ReadonlyMap<string, RemoteLog> | undefined;
  #tokens: string | undefined;
  /** Uploads a base. */
  #task: { readonly done: Promise<void>; readonly stop: AbortController } | undefined;
  #uploaded: Omit<Base, "point" | "time"> | undefined;
  #abandoned: BaseUpload | undefined;
  #taskFailures = 0;
  #taskAt = 0;
  /** Why the last upload of a base has failed. */
  taskError: unknown;

  constructor(parts: UploaderParts, writer: Writer) {
    this.#parts = parts;
    this.#writer = writer;
    this.#archive = new Archive(parts.settings, parts.host.clock, this.#stop.signal);
    this.#documents = new ChangedDocuments(parts.host.clock, parts.documents);
    this.#news = new News(parts);
    this.#upkeep = new Upkeep(parts, this.#stop.signal);
  }

  /** The last entry of each group that the backup has. */
  get ends(): SegmentHeader["ends"] {
    return this.#last?.header.ends ?? {};
  }

  get hasBase(): boolean {
    return this.#base !== undefined;
  }

  /** A whole message. It does not mean that uploads fail. */
  get upkeepProblem(): string | undefined {
    return this.#upkeep.problem;
  }

  get documentProblem(): string | undefined {
    return this.#documents.problem;
  }

  /** Resolves once the running upload of a base has ended. */
  async idle(): Promise<void> {
    await this.#task?.done;
  }

  /**
   * Uploads what was committed before the call. Resolves with whether the backup can restore it, which also needs a base. Calls
   * must not overlap.
   */
  async round(): Promise<boolean> {
    const isUpkeepDue = this.#upkeep.isDue;
    try {
      if (!this.#confirmed || isUpkeepDue) await this.#open();
      if (await this.#hasNews()) {
        await this.#confirm();
        await this.#appendPoint();
      }
    } catch (error) {
      this.#confirmed = undefined;
      throw error;
    }
    if (isUpkeepDue) this.#upkeep.start(this.#archive, this.#last!, this.#base);
    this.#startTask();
    return this.hasBase;
  }

  get #isFree(): boolean {
    return !this.#task && !this.#uploaded && this.#parts.host.clock.now() >= this.#taskAt;
  }

  get #marks(): readonly string[] {
    return (this.#parts.host.founderMarks?.() ?? []).map(publicMarkOf);
  }

  #deadline(): Deadline {
    const { host, record } = this.#parts;
    const timeoutMs = allowingForLinks(host.transport, record.status().voters, stepMs, 10);
    return new Deadline(host.clock, { signal: this.#stop.signal, timeoutMs });
  }

  #refusal(): Error {
    return new ClusterBackupError(
      `${this.#archive.url} has the backup of another cluster, or of a copy of this one. Restore that backup, or give this cluster another URL.`,
    );
  }

  #note(): Moment {
    const { clock } = this.#parts.host;
    return { now: clock.now(), wall: clock.wall() };
  }

  /** Finds the end of the chain, and makes sure that this cluster may continue it. */
  async #open(): Promise<void> {
    const { record } = this.#parts;
    const [archive, known, began] = [this.#archive, this.#last, this.#note()];
    const newest = (await archive.bases()).at(-1);
    const number = await archive.lastNumber(known?.number ?? newest?.first);
    if (number === undefined && newest) throw archive.missing(segmentName(newest.first));
    const last =
      number === undefined ? undefined : number === known?.number ? known : await archive.segment(number);
    const { backup: rights = {} } = await record.read(null, this.#deadline().rest());
    const role = last ? roleIn(last, rights, this.#marks) : "first";
    if (role === "stranger") throw this.#refusal();
    if (!this.#hasProbed) await archive.demandConditionalWrites();
    this.#hasProbed = true;
    const writers = role === "owner" ? [last!.header.writer, this.#writer.id] : [this.#writer.id];
    if (!rights.writers?.includes(this.#writer.id))
      await record.propose({ type: "backup", writers }, this.#deadline().rest());
    const base = await (newest && archive.base(newest))?.catch((error: unknown) => {
      // A new base replaces a damaged one.
      if (error instanceof BucketError || !(error instanceof ClusterBackupError)) throw error;
    });
    const generation = (last?.header.run.generation ?? 0) + Number(role !== "owner");
    const next = Math.max(number ?? 0, known?.number ?? 0, base?.point ?? 0) + 1;
    const hasLostSegments = next > (number ?? 0) + 1;
    const isRunOpen = role === "owner" && !hasLostSegments;
    this.#beginning = isRunOpen ? undefined : { first: next, generation, followsGap: hasLostSegments };
    this.#base = isRunOpen && base && base.run.id === last!.header.run.id ? base : undefined;
    this.#last = last && { number: last.number, header: last.header };
    if (last !== known) this.#tokens = undefined;
    this.#confirmed = began;
  }

  async #confirm(): Promise<void> {
    const [then, { now, wall }] = [this.#confirmed!, this.#note()];
    if (Math.max(now - then.now, wall - then.wall) < trustMs) return;
    const known = this.#last?.number;
    if ((await this.#archive.lastNumber(known)) !== known) await this.#open();
  }

  #logOf(
    group: string,
  ): Pick<CommittedLog, "baseIndex" | "term" | "read"> & Partial<Pick<CommittedLog, "time">> {
    return this.#remote?.get(group) ?? committedLogOf(this.#parts.groups.get(group)!);
  }

  /** The groups of all services. Throws if this node needs one of them, and it is not open yet. */
  #groupsOf({ services, sharding }: ClusterRecord): string[] {
    const names = groupsOf(Object.keys(services), sharding);
    if (sharding) return names;
    const closed = names.find((name) => !this.#parts.groups.get(name)?.status().leader);
    if (closed !== undefined) throw new Error(`The service ${closed} is not open, or has no leader.`);
    return names;
  }

  async #hasNews(): Promise<boolean> {
    const record = this.#parts.knownRecord();
    const names = this.#groupsOf(record);
    if (this.#beginning || this.#uploaded || this.#documents.areDue || this.#upkeep.isPointDue(this.#last!))
      return true;
    const { isPoint, services, ends } = this.#last!.header;
    if (!isPoint || services.length !== Object.keys(record.services).length) return true;
    if (this.#tokens !== JSON.stringify(record.tokens ?? null)) return true;
    return this.#news.hasAny(names, ends, this.#deadline());
  }

  /** The record and the commit indexes of one moment. */
  async #cut(): Promise<{ record: ClusterRecord; indexes: Map<string, number>; time: number }> {
    const deadline = this.#deadline();
    for (let names = this.#groupsOf(this.#parts.knownRecord()); ; ) {
      const indexes = await this.#indexesOf(names, deadline);
      const time = Math.ceil(this.#parts.host.clock.wall());
      const record = structuredClone(await this.#parts.record.read(null, deadline.rest()));
      // A service that began in the meantime may have writes from before the cut.
      names = this.#groupsOf(record);
      if (names.length === indexes.size) return { record, indexes, time };
    }
  }

  async #indexesOf(names: readonly string[], deadline: Deadline): Promise<Map<string, number>> {
    if (!this.#parts.knownRecord().sharding) return commitIndexes(this.#parts, names, deadline);
    const known = Object.fromEntries(Object.entries(this.ends).map(([name, { index }]) => [name, index]));
    this.#remote = await this.#parts.distributed.logs(names, known, deadline);
    return new Map([...this.#remote].map(([name, { index }]) => [name, index]));
  }

  /** Whether this node's logs continue the backup. Throws if the backup has entries that this cluster has never had. */
  #continues(indexes: ReadonlyMap<string, number>): boolean {
    const { ends } = this;
    for (const [name, { index, term, time }] of Object.entries(ends)) {
      if (index > (indexes.get(name) ?? -1)) throw this.#refusal();
      const log = this.#logOf(name);
      const isOtherTime = time !== undefined && (log.time?.(index) ?? time) !== time;
      if ((log.term(index) ?? term) !== term || isOtherTime) throw this.#refusal();
    }
    return [...indexes.keys()].every((name) => (ends[name]?.index ?? 0) >= this.#logOf(name).baseIndex);
  }

  /** Appends the entries up to a new restore point, in as many segments as they need. */
  async #appendPoint(): Promise<void> {
    const { groups, cluster, tell } = this.#parts;
    // Only a cut that begins after the upload is sure to come after the base.
    const uploaded = this.#uploaded;
    const { record, indexes, time } = await this.#cut();
    for (const [name, index] of indexes)
      if (!this.#remote && groups.get(name)!.status().commitIndex < index)
        await groups.get(name)!.barrier(this.#deadline().rest());
    if (!this.#beginning && !this.#continues(indexes))
      this.#beginning = { ...this.#last!.header.run, first: this.#last!.number + 1, followsGap: true };
    const beginning = this.#beginning;
    const run = beginning ? { ...beginning, id: this.#writer.newId() } : this.#last!.header.run;
    const completed = uploaded?.run.id === run.id ? uploaded : undefined;
    const tokens = JSON.stringify(record.tokens ?? null);
    const common = {
      ...{ run, cluster, marks: this.#marks, writer: this.#writer.id, time },
      services: Object.keys(record.services),
      counts: countsOf(record.sharding),
      versions: Object.fromEntries(
        [...indexes.keys()].map((name) => [
          name,
          this.#remote?.get(name)?.version ?? groups.get(name)!.status().requiredVersion ?? 0,
        ]),
      ),
      base: beginning || !this.#base ? undefined : baseName(this.#base),
      tokens: completed || tokens !== this.#tokens ? record.tokens : undefined,
    };
    if (beginning) {
      this.#task?.stop.abort();
      this.#documents.skip();
      const ends = [...indexes].map(([name, index]) => [
        name,
        { index, term: this.#logOf(name).term(index)!, time: this.#logOf(name).time?.(index) },
      ]);
      const header = { ...common, isPoint: true, ends: Object.fromEntries(ends), bytes: 0 };
      await this.#append({ number: run.first, header, entries: {}, documents: [] });
      [this.#beginning, this.#base, this.#taskAt] = [undefined, undefined, 0];
      if (run.followsGap) {
        this.#writer.gaps++;
        tell(
          `The backup at ${this.#archive.url} has a gap before ${new Date(time).toISOString()}, because it had fallen too far behind or has lost objects. A new base is being uploaded.`,
          true,
        );
      }
    } else
      for (let isPoint = false; !isPoint; ) {
        const { entries, ends, bytes } = await this.#read(indexes);
        isPoint = [...indexes].every(([name, index]) => ends[name]!.index === index);
        const documents = isPoint ? await this.#documents.take(this.#stop.signal) : [];
        const added = documents.reduce((sum, document) => sum + document.bytes.length, bytes);
        const header = { ...common, isPoint, ends, bytes: completed ? 0 : this.#last!.header.bytes + added };
        await this.#append({ number: this.#last!.number + 1, header, entries, documents }).catch(
          (error: unknown) => {
            this.#documents.putBack(documents);
            throw error;
          },
        );
        this.#writer.uploadedBytes += added;
      }
    this.#tokens = tokens;
    if (completed) {
      const base = { ...completed, point: this.#last!.number, time };
      await this.#archive.addBase(base);
      if (!this.#base)
        tell(
          `The backup at ${this.#archive.url} can restore every point from ${new Date(time).toISOString()} on.`,
        );
      this.#writer.uploadedBytes += base.bytes;
      this.#base = base;
      this.#upkeep.noteBase();
    }
    if (uploaded) this.#uploaded = undefined;
  }

  /** Reads the entries for one segment. */
  async #read(
    indexes: ReadonlyMap<string, number>,
  ): Promise<Pick<Segment, "entries"> & Pick<SegmentHeader, "ends" | "bytes">> {
    const deadline = this.#deadline();
    const entries: Record<string, Entry[]> = {};
    const ends: Record<string, GroupEnd> = {};
    let bytes = 0;
    for (const [name, to] of indexes) {
      const [log, slices] = [this.#logOf(name), [] as (readonly Entry[])[]];
      let { index, term, time } = this.ends[name] ?? { index: 0, term: 0, time: 0 };
      while (index < to && bytes < objectBytes) {
        const slice = await log.read(index + 1, to, Math.min(readBytes, objectBytes - bytes));
        if (index < log.baseIndex && slice.length === 0) throw new Error(`The log of ${name} has moved on.`);
        if (slice.length === 0) await deadline.pause(`This node's disk is behind in the log of ${name}.`);
        else ({ index, term, time } = slice.at(-1)!);
        slices.push(slice);
        bytes += sizeOfEntries(slice);
      }
      entries[name] = slices.flat();
      ends[name] = { index, term, time };
    }
    return { entries, ends, bytes };
  }

  async #append(segment: Segment): Promise<void> {
    const began = this.#note();
    if (!(await this.#archive.append(segment)))
      throw new Error("Another process has appended to the backup.");
    this.#last = { number: segment.number, header: segment.header };
    this.#confirmed = began;
    this.#news.noteSegment();
  }

  /** A base is uploaded next to the segments, so that it does not delay those. */
  #startTask(): void {
    const { clock } = this.#parts.host;
    if (!this.#isFree) return;
    const [last, stop] = [this.#last!, new AbortController()];
    if (!this.#upkeep.isBaseDue(this.#base, last)) return;
    const run = async (): Promise<void> => {
      // Pruning deletes the parts later if this fails.
      await this.#abandoned?.discard().catch(() => {});
      await this.#uploadBase(last, stop.signal);
    };
    const done = run().then(
      () => {
        [this.#task, this.taskError, this.#taskFailures] = [undefined, undefined, 0];
      },
      (error: unknown) => {
        this.#task = undefined;
        if (stop.signal.aborted) return;
        this.taskError = error;
        this.#taskAt = clock.now() + Math.min(60_000, 1_000 * 2 ** this.#taskFailures++);
      },
    );
    this.#task = { done, stop };
  }

  async #uploadBase({ number, header }: Link, stopped: AbortSignal): Promise<void> {
    const upload = new BaseUpload(this.#archive, {
      run: header.run,
      first: number + 1,
      id: this.#writer.newId(),
    });
    this.#abandoned = upload;
    const signal = AbortSignal.any([this.#stop.signal, stopped]);
    this.#uploaded = await upload.upload(this.#parts.takeBase({ signal }));
    this.#abandoned = undefined;
  }

  [Symbol.dispose](): void {
    this.#stop.abort();
  }
}
