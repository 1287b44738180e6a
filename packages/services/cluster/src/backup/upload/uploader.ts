import { allowingForLinks, Deadline } from "@coterie/node-kit";
import { publicMarkOf } from "@coterie/service-kit/internal/remote";
import type { ClusterRecord } from "../../core/record.ts";
import { countsOf, groupsOf } from "../../core/shard-nodes.ts";
import { isOf1x } from "../../legacy/backup-fence.ts";
import type { Taken } from "../cuts/take-backup.ts";
import { Archive, BucketError } from "../format/archive.ts";
import {
  type Author,
  type Base,
  type BranchStart,
  baseName,
  type Link,
  type Place,
  type Run,
  type SegmentHeader,
} from "../format/layout.ts";
import { isDamage } from "../format/objects.ts";
import type { Segment } from "../format/segment.ts";
import { type Moment, momentOf, timeText } from "../format/times.ts";
import { hasWrites } from "../ownership/own-writes.ts";
import { type Fork, Ownership } from "../ownership/ownership.ts";
import { placeOf } from "../ownership/policy.ts";
import { progressTo } from "../progress.ts";
import { digestOfTokens } from "../restore/restored-tokens.ts";
import { Maintenance } from "../retention/maintenance.ts";
import { BaseUpload } from "./base-upload.ts";
import { ChangedDocuments } from "./changed-documents.ts";
import { CutLogs, type Slice } from "./cut-logs.ts";
import { PendingEntries } from "./pending-entries.ts";
import type { UploaderParts, Writer } from "./uploader-parts.ts";

/** What all segments of a point have in common. */
type PointHeader = Omit<SegmentHeader, "run" | "base" | keyof Slice>;

const stepMs = 10_000;
/** After a longer pause, the next name may be free only because another writer has merged or pruned it. */
const trustMs = 30_000;
/** A point is late if it follows the last round by this much more than the interval. */
const lateMs = 5_000;

/** Appends the cluster's changes to its backup, uploads bases, and prunes. Only the leader of the cluster's record has one. */
export class Uploader implements Disposable {
  readonly #parts: UploaderParts;
  readonly #writer: Writer;
  readonly #stop: AbortController = new AbortController();
  readonly #root: Archive;
  readonly #ownership: Ownership;
  readonly #documents: ChangedDocuments;
  readonly #pending: PendingEntries;
  readonly #maintenance: Maintenance;
  #branch = 1;
  #start: BranchStart | undefined;
  /** Set if the next segment begins a branch. */
  #fork: Fork | undefined;
  /** Whether the run can be restored through its parent. */
  #isCovered = false;
  #last: Link | undefined;
  /** Set if the next segment begins a run. */
  #beginning: Omit<Run, "id"> | undefined;
  #base: Base | undefined;
  /** When the bucket last confirmed `#last`, by both clocks, because either may stand still. Undefined: it must be read again. */
  #confirmed: Moment | undefined;
  #hasProbed = false;
  #isClosed: true | undefined;
  #tokens: string | undefined;
  /** The last change of the documents with which this uploader has begun a branch, before the node served. */
  #inheritedChange = 0;
  /** Uploads a base. */
  #task: { readonly done: Promise<void>; readonly stop: AbortController } | undefined;
  #uploaded: Omit<Base, "point" | "time"> | undefined;
  #abandoned: BaseUpload | undefined;
  /** The lowest `first` of the bases that this uploader has begun. */
  #ownFrom = Number.POSITIVE_INFINITY;
  #taskFailures = 0;
  #taskAt = 0;
  /** Why the last upload of a base has failed. */
  taskError: unknown;

  constructor(parts: UploaderParts, writer: Writer) {
    this.#parts = parts;
    this.#writer = writer;
    this.#root = new Archive(parts.settings, parts.host.clock, this.#stop.signal, {
      tell: (text) => parts.tell(text, true),
    });
    this.#ownership = new Ownership(parts, writer, this.#root, this.#stop.signal);
    this.#documents = new ChangedDocuments(parts.host.clock, parts.documents);
    this.#pending = new PendingEntries(parts);
    this.#maintenance = new Maintenance(parts, this.#stop.signal);
  }

  /** The last entry of each group that the backup has. */
  get ends(): SegmentHeader["ends"] {
    return (this.#last ?? this.#fork?.link)?.header.ends ?? {};
  }

  /** The last segment, if the bucket has confirmed it. */
  get lastPlace(): Place | undefined {
    return this.#confirmed && this.#last && !this.#beginning ? placeOf(this.#branch, this.#last) : undefined;
  }

  get #archive(): Archive {
    return this.#root.branch(this.#branch);
  }

  get hasBase(): boolean {
    return this.#base !== undefined;
  }

  /** A whole message. It does not mean that uploads fail. */
  get maintenanceProblem(): string | undefined {
    return this.#maintenance.problem ?? this.#ownership.problem;
  }

  get documents(): Pick<
    ChangedDocuments,
    "problem" | "areDue" | "areInDoubt" | "waitingSince" | "missingSince" | "retry"
  > {
    return this.#documents;
  }

  get isForking(): boolean {
    return this.#fork !== undefined;
  }

  /** Whether another cluster waits for an answer, or has replaced this one. */
  look(): Promise<boolean> {
    return this.#ownership.look(this.#branch);
  }

  /** Makes the next round say that the cluster has stopped, so that its successor need not wait. */
  noteStop(): void {
    [this.#isClosed, this.#ownership.owesAnswer] = [true, true];
  }

  /** Whether the backup can restore all writes. Needs no answer from the bucket. */
  async hasAll(): Promise<boolean> {
    return (this.hasBase || this.#isCovered) && !(await this.#hasPending());
  }

  /** Resolves once the running upload of a base has ended. */
  async idle(): Promise<void> {
    await this.#task?.done;
  }

  /**
   * Uploads what was committed before the call. Resolves with whether the backup can restore it, which also needs a base.
   * Takes documents that have changed before `changedBefore`, and may leave some for the next round. Calls must not overlap.
   */
  async round(changedBefore: number): Promise<boolean> {
    const isMaintenanceDue = this.#maintenance.isDue;
    // Unlike the next segment, the one that is found still names a base that has been lost.
    let found: Link | undefined;
    try {
      if (!this.#confirmed || isMaintenanceDue || (await this.look())) await this.#open();
      found = this.#last;
      if (!this.#hasProbed) await this.#root.demandSupport();
      this.#hasProbed = true;
      await this.#documents.inherit(() => this.#readDigests());
      const owesList = this.hasBase && this.#documents.isListDue(found?.header.digestsIn !== undefined);
      if ((await this.#hasPending()) || this.#ownership.owesAnswer || owesList) {
        await this.#confirm();
        const forks = this.isForking;
        await this.#appendPoint(changedBefore);
        if (forks) await this.#open();
      }
    } catch (error) {
      this.#confirmed = undefined;
      // A bucket that is full takes uploads again only once old objects are deleted.
      if (isMaintenanceDue && found && error instanceof BucketError) this.#startMaintenance(found, false);
      throw error;
    }
    if (isMaintenanceDue) this.#startMaintenance(found ?? this.#last!, true);
    this.#startTask();
    return this.hasBase || this.#isCovered;
  }

  async #readDigests(): Promise<string | undefined> {
    const number = this.#beginning ? undefined : this.#last?.header.digestsIn;
    try {
      return number === undefined ? undefined : (await this.#archive.segment(number)).digests;
    } catch (error) {
      // Without the list, all documents are uploaded.
      if (isDamage(error)) return undefined;
      throw error;
    }
  }

  #startMaintenance(last: Link, merges: boolean): void {
    // A former leader would take the parts that its successor is uploading for leftovers.
    if (this.#parts.record.status().leader !== this.#parts.host.id) return;
    const needed = this.#ownership.neededIn(this.#branch);
    const appended = this.#last?.header.writer === this.#writer.id ? this.#last : undefined;
    const work = { merges, ownFrom: this.#ownFrom, appended, ownership: this.#ownership };
    void this.#maintenance.start(this.#archive, last, this.#base, needed, work);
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

  #note(): Moment {
    return momentOf(this.#parts.host.clock);
  }

  /** Finds the end of this cluster's branch, or where that will begin. Throws if the backup belongs to another cluster. */
  async #open(): Promise<void> {
    const { record } = this.#parts;
    const began = this.#note();
    await this.#ownership.survey(this.#branch, this.#last);
    const state = structuredClone(await record.read(null, this.#deadline().rest()));
    const { own, fork, isCovered } = await this.#ownership.standing(state, this.#marks);
    const known = fork || (own && own.id !== this.#branch) ? undefined : this.#last;
    const last = own?.head;
    // The record forgets old writers, but must keep the one that proves this cluster's right.
    const proof = last ?? (fork?.cause === "restored" ? undefined : fork?.link);
    const writers = [...(proof ? [proof.header.writer] : []), this.#writer.id];
    const marks = fork ? (proof?.header.marks ?? state.backup?.marks ?? []) : this.#marks;
    if (!state.backup?.writers?.includes(this.#writer.id) || String(marks) !== String(state.backup.marks))
      await record.propose({ type: "backup", writers, marks, url: this.#root.url }, this.#deadline().rest());
    // A new base replaces a damaged one.
    const base = own?.bases[0] && (await own.base(own.bases.at(-1)!));
    const end = Math.max(own?.last ?? 0, known?.number ?? 0, base?.point ?? 0);
    const generation = (fork ?? (last ?? known)?.header.run ?? base?.run)?.generation ?? 1;
    const isRunOpen = last?.number === end;
    const first = (fork?.parent.number ?? end) + 1;
    this.#beginning = isRunOpen ? undefined : { first, generation, followsGap: end > 0 };
    this.#base = isRunOpen && base?.run.id === last.header.run.id ? base : undefined;
    this.#start = ((last ?? known)?.header ?? base?.author)?.branch;
    [this.#branch, this.#fork, this.#isCovered] = [own?.id ?? this.#branch, fork, isCovered];
    this.#last = isRunOpen ? last : (known ?? last);
    if (last !== known) this.#tokens = undefined;
    // Another uploader has appended, so it may have deleted the parts of a base that is under way.
    if (last && last.header.writer !== this.#writer.id) {
      this.#task?.stop.abort();
      this.#uploaded = undefined;
    }
    this.#confirmed = began;
  }

  async #confirm(): Promise<void> {
    const [then, { now, wall }] = [this.#confirmed!, this.#note()];
    if (Math.max(now - then.now, wall - then.wall) < trustMs) return;
    const known = this.#last?.number;
    if ((await this.#archive.lastNumber(known)) !== known) await this.#open();
  }

  /** The groups of all services. Throws if this node needs one of them, and it is not open yet. */
  #groupsOf({ services, sharding }: ClusterRecord): string[] {
    const names = groupsOf(Object.keys(services), sharding);
    if (sharding) return names;
    const closed = names.find((name) => !this.#parts.groups.get(name)?.status().leader);
    if (closed !== undefined) throw new Error(`The service ${closed} is not open, or has no leader.`);
    return names;
  }

  async #hasPending(): Promise<boolean> {
    const record = this.#parts.knownRecord();
    const names = this.#groupsOf(record);
    if (this.#beginning || this.#uploaded || this.#documents.areDue) return true;
    if (this.#maintenance.isPointDue(this.#last!)) return true;
    const { isPoint, services, ends, clusterVersion = 0 } = this.#last!.header;
    if (clusterVersion < this.#parts.versions.current) return true;
    if (!isPoint || services.length !== Object.keys(record.services).length) return true;
    if (this.#tokens !== JSON.stringify(record.tokens ?? null)) return true;
    return this.#pending.hasAny(names, ends, this.#deadline());
  }

  /** The record and the logs of one moment. */
  async #cut(): Promise<{ record: ClusterRecord; logs: CutLogs; moment: Moment }> {
    const deadline = this.#deadline();
    for (let names = this.#groupsOf(this.#parts.knownRecord()); ;) {
      const logs = await CutLogs.take(this.#parts, names, this.ends, deadline);
      const [moment, count] = [this.#note(), names.length];
      const record = structuredClone(await this.#parts.record.read(null, deadline.rest()));
      // A service that began in the meantime may have writes from before the cut.
      names = this.#groupsOf(record);
      if (names.length !== count) continue;
      await logs.catchUp(this.#deadline());
      return { record, logs, moment };
    }
  }

  /** Whether the next segment may continue `ends`. Throws if this cluster is an outdated copy. */
  async #continues(logs: CutLogs): Promise<boolean> {
    const [fork, { record, knownRecord, tell }] = [this.#fork, this.#parts];
    if (fork ? !fork.link : this.#beginning) return false;
    // Shards are compared only by their terms, and a recovered cluster may use a lost term again.
    if (!logs.contradict(this.ends)) return !(fork?.cause === "recovered" && knownRecord().sharding);
    const { time } = (fork?.link ?? this.#last!).header;
    if (fork?.cause === "recovered")
      tell(
        `The backup is ahead of the recovered node. To get its writes until ${timeText(time)}, restore branch ${fork.parent.branch} of ${this.#root.url}.`,
        true,
      );
    if (fork && fork.cause !== "moved" && fork.cause !== "returned") return false;
    // Once the logs have moved on, they no longer show the difference.
    if (fork)
      await record.propose(
        { type: "backup", writers: [], behind: fork.link!.header.writer },
        this.#deadline().rest(),
      );
    throw this.#ownership.behind(time);
  }

  /** Appends the entries up to a new restore point, in as many segments as they need. */
  async #appendPoint(changedBefore: number): Promise<void> {
    const [fork, writer] = [this.#fork, this.#writer];
    // Only a cut that begins after the upload is sure to come after the base.
    const uploaded = this.#uploaded;
    const { record, logs, moment } = await this.#cut();
    const continues = await this.#continues(logs);
    const first = this.#beginning?.first ?? this.#last!.number + 1;
    const previous = fork?.time === undefined ? this.#last?.header : { time: fork.time };
    const stamp = writer.clock.stamp(writer.id, first, moment, previous);
    const steadyTime = this.#maintenance.steadyTime(this.#last);
    if (fork) {
      const { id, isCopy } = await this.#ownership.begin(fork, record, this.#marks);
      const { parent, replaces } = fork;
      this.#branch = id;
      const hasReturned = fork.cause === "returned" || undefined;
      this.#start = { parent, replaces, first, time: stamp.time, isCopy, isSettled: !isCopy, hasReturned };
      if (!writer.isServing) this.#inheritedChange = this.#documents.lastChange;
    } else if (this.#start && this.#ownership.written) this.#start = { ...this.#start, isSettled: true };
    if (!fork && this.#last && isOf1x(this.#last.header) && !this.#start?.isCopy)
      await this.#ownership.fence();
    const tokens = JSON.stringify(record.tokens ?? null);
    const author = {
      marks: this.#marks,
      writer: writer.id,
      idsFrom: record.jump?.to ?? 0,
      branch: this.#start,
    };
    const rival = fork ? undefined : this.#last?.header.rival;
    const before = this.#last?.header;
    let isUnchanged =
      (fork
        ? fork.cause !== "returned" && !(writer.isServing && record.tokens)
        : before?.isUnchanged && tokens === JSON.stringify(before.tokens ?? null)) &&
      this.#documents.lastChange === this.#inheritedChange;
    const common = {
      ...{ ...author, ...stamp, steadyTime, cluster: this.#parts.cluster, versions: logs.versions },
      clusterVersion: this.#parts.versions.current,
      rival: rival && (stamp.ageMs ?? 0) < rival.untilAgeMs ? rival : undefined,
      isClosed: this.#isClosed,
      copyFrom: uploaded?.first ?? (fork ? undefined : before?.copyFrom),
      services: Object.keys(record.services),
      counts: countsOf(record.sharding),
      tokens: uploaded || isUnchanged || tokens !== this.#tokens ? record.tokens : undefined,
      tokensDigest: digestOfTokens(record.tokens),
    };
    const waitedMs = moment.now - (writer.uploadedAt ?? Number.NEGATIVE_INFINITY);
    const isLate = waitedMs > this.#parts.settings.intervalMs + lateMs;
    const lateSince = isLate ? Math.max(0, Math.floor(stamp.time - waitedMs)) : undefined;
    do {
      const slice = continues ? await logs.read(this.ends, this.#deadline()) : undefined;
      isUnchanged &&= slice && !hasWrites(this.#parts.groups, slice.entries, fork?.cause === "restored");
      if (slice)
        await this.#appendSlice(
          { ...common, isUnchanged: isUnchanged || undefined, lateSince },
          slice,
          uploaded?.run,
          changedBefore,
        );
      else if (continues && !this.#base && this.#last?.header.run.followsGap)
        return this.#beginRunWithBase(common, author);
      else await this.#beginRun(common, logs.empty);
    } while (!this.#last!.header.isPoint);
    this.#tokens = tokens;
    if (fork?.cause === "returned")
      this.#parts.tell(
        `Another instance has closed without a write, so this cluster continues the backup at ${this.#root.url} as branch ${this.#branch}.`,
      );
    else if (fork)
      this.#parts.tell(
        this.#start?.isCopy
          ? `This cluster was ${fork.cause} as a copy. It writes to branch ${this.#branch} of ${this.#root.url}, and does not replace that backup's writer.`
          : `This cluster was ${fork.cause}, so it continues the backup at ${this.#root.url} as branch ${this.#branch}.`,
      );
    if (uploaded?.run.id === this.#last!.header.run.id)
      await this.#addBase({ ...uploaded, author, point: this.#last!.number, time: stamp.time, steadyTime });
    if (uploaded) this.#uploaded = undefined;
  }

  /** `copied` is the run of a base that this point completes. */
  async #appendSlice(
    common: PointHeader,
    { entries, bytes, ...end }: Slice,
    copied: Run | undefined,
    changedBefore: number,
  ): Promise<void> {
    const [last, parent] = [this.#last, this.#fork?.parent];
    const run = last?.header.run ?? { ...this.#beginning!, parent, id: this.#writer.newId() };
    const documents = end.isPoint ? await this.#documents.take(changedBefore, this.#stop.signal) : [];
    const added = documents.reduce((sum, document) => sum + document.bytes.length, bytes);
    const [number, endsBase] = [last ? last.number + 1 : run.first, copied?.id === run.id];
    // The new base may lack a document of the last list, and a restore reads nothing before its base.
    const listedIn = endsBase ? undefined : last?.header.digestsIn;
    const lists = this.#documents.isListDue(listedIn !== undefined, documents);
    const digests = lists && !endsBase ? this.#documents.list(documents) : undefined;
    const isLate =
      common.lateSince !== undefined &&
      (documents.length > 0 || !end.isPoint || hasWrites(this.#parts.groups, entries, false));
    const header = {
      ...{ ...common, ...end, run, base: this.#base && baseName(this.#base) },
      bytes: endsBase ? 0 : (last?.header.bytes ?? 0) + added,
      digestsIn: digests ? number : listedIn,
      lateSince: isLate ? common.lateSince : undefined,
    };
    try {
      await this.#append({ number, header, entries, documents, digests });
      this.#documents.settle(documents, digests ? "listed" : "stored");
    } catch (error) {
      this.#documents.settle(documents, "failed");
      throw error;
    }
    this.#writer.uploadedBytes += added;
  }

  /** Appends a point that continues no other, and therefore needs a new base. */
  async #beginRun(common: PointHeader, { entries, ...end }: Slice): Promise<void> {
    const last = this.#last!;
    const beginning = this.#beginning ?? {
      generation: last.header.run.generation,
      first: last.number + 1,
      followsGap: true,
    };
    const run = { ...beginning, id: this.#writer.newId() };
    this.#task?.stop.abort();
    await this.#append({ number: run.first, header: { ...common, ...end, run }, entries, documents: [] });
    this.#documents.skip();
    [this.#base, this.#isCovered, this.#taskAt] = [undefined, false, 0];
    if (!run.followsGap) return;
    this.#writer.gaps++;
    this.#parts.tell(
      `The backup at ${this.#root.url} has a gap before ${timeText(common.time)}, because it had fallen too far behind or has lost objects. A new base is being uploaded.`,
      true,
    );
  }

  /**
   * Writes that outrun the bucket end each run before its base is complete. So this uploads a base without segments, and makes the
   * base's own moment the first point of a run.
   */
  async #beginRunWithBase(common: PointHeader, author: Author): Promise<void> {
    const [last, writer] = [this.#last!, this.#writer];
    const run = {
      generation: last.header.run.generation,
      first: last.number + 1,
      followsGap: true,
      id: writer.newId(),
    };
    this.#task?.stop.abort();
    await this.idle();
    this.#documents.skip();
    let taken!: Taken;
    const uploaded = await this.#uploadBase(run, run.first, this.#stop.signal, (one) => {
      taken = one;
    });
    await this.#confirm();
    if (this.#beginning || this.#last?.number !== last.number)
      throw new Error("Another process has appended to the backup.");
    const { moment, ...state } = taken;
    const stamp = writer.clock.stamp(writer.id, run.first, moment, last.header);
    const header = { ...common, ...stamp, ...state, run, copyFrom: run.first, bytes: 0, isPoint: true };
    await this.#append({ number: run.first, header, entries: {}, documents: [] });
    [this.#tokens, this.#uploaded, this.taskError] = [undefined, undefined, undefined];
    writer.gaps++;
    await this.#addBase({
      ...uploaded,
      author,
      point: run.first,
      time: stamp.time,
      steadyTime: common.steadyTime,
    });
  }

  async #addBase(base: Base): Promise<void> {
    await this.#archive.addBase(base);
    if (!this.#base)
      this.#parts.tell(
        `The backup at ${this.#root.url} can restore every point from ${timeText(base.time)} on.`,
      );
    this.#writer.uploadedBytes += base.bytes;
    this.#base = base;
    this.#documents.endBase();
    this.#maintenance.noteBase();
  }

  async #append(segment: Segment): Promise<void> {
    const began = this.#note();
    if (!(await this.#archive.append(segment)))
      throw new Error("Another process has appended to the backup.");
    this.#last = { number: segment.number, header: segment.header };
    this.#confirmed = began;
    [this.#beginning, this.#fork] = [undefined, undefined];
    this.#pending.noteSegment();
    this.#ownership.owesAnswer = false;
  }

  /** A base is uploaded next to the segments, so that it does not delay those. */
  #startTask(): void {
    const { clock } = this.#parts.host;
    if (!this.#isFree) return;
    const [last, stop] = [this.#last!, new AbortController()];
    if (!this.#maintenance.isBaseDue(this.#base, last)) return;
    const done = this.#uploadBase(last.header.run, last.number + 1, stop.signal).then(
      (uploaded) => {
        if (!stop.signal.aborted) this.#uploaded = uploaded;
        [this.#task, this.taskError, this.#taskFailures] = [undefined, undefined, 0];
      },
      (error: unknown) => {
        this.#task = undefined;
        if (stop.signal.aborted || this.#stop.signal.aborted) return;
        this.taskError = error;
        this.#taskAt = clock.now() + Math.min(60_000, 1_000 * 2 ** this.#taskFailures++);
      },
    );
    this.#task = { done, stop };
  }

  async #uploadBase(
    run: Run,
    first: number,
    stopped: AbortSignal,
    onTaken?: (taken: Taken) => void,
  ): Promise<Omit<Base, "point" | "time">> {
    this.#ownFrom = Math.min(this.#ownFrom, first);
    await this.#abandoned?.discard();
    const upload = new BaseUpload(this.#archive, { run, first, id: this.#writer.newId() });
    this.#abandoned = upload;
    const signal = AbortSignal.any([this.#stop.signal, stopped]);
    const { host, tell, takeBase } = this.#parts;
    const chunks = takeBase({ signal }, onTaken, this.#documents.beginBase());
    const uploaded = await upload.upload(chunks, progressTo(host.clock, tell));
    this.#abandoned = undefined;
    return uploaded;
  }

  [Symbol.dispose](): void {
    this.#stop.abort();
  }
}
