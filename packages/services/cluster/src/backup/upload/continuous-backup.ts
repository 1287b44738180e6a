import { nextInstant } from "@coterie/log-engine";
import { Deadline, endsWithin, errorText, sleep } from "@coterie/node-kit";
import type { Method } from "@coterie/node-kit/rpc";
import type { Cancel, NodeId } from "@coterie/ports";
import { committedLogOf } from "@coterie/replication/internal";
import { nodeCall } from "@coterie/service-kit/internal/node";
import type { BackupStatus } from "../../cluster.ts";
import { ClusterBackupError } from "../../errors.ts";
import { recordGroup } from "../../peers/groups.ts";
import { moveLeader } from "../../peers/move-leader.ts";
import { adopted } from "../../recovery/recovery.ts";
import { Archive, BucketError } from "../format/archive.ts";
import type { Place, SegmentHeader } from "../format/layout.ts";
import { type Age, BranchClock } from "../format/times.ts";
import { BehindError, ReplacedError } from "../ownership/ownership.ts";
import { SameBackupCheck } from "./same-backup.ts";
import { Uploader } from "./uploader.ts";
import type { UploaderParts, Writer } from "./uploader-parts.ts";

/** What the leader tells the other nodes. */
interface Progress {
  readonly ageMs: number;
  /** The age without documents. */
  readonly logAgeMs: number;
  readonly ends: SegmentHeader["ends"];
  readonly problem?: string | undefined;
  readonly hasBucketFailed: boolean;
  readonly hasClusterServed: boolean;
  /** With this, the next uploader notices that its wall clock differs. */
  readonly branchAge?: Age | undefined;
  /** The last segment. */
  readonly last?: Place | undefined;
}

const progress: Method<null, Progress> = nodeCall("backup-progress");

/** How long a start waits for the comparison with the backup, and for the decision about a new branch. */
const checkMs = 5_000;
const forkMs = 90_000;
const retryMs = 100;
/** The part of the time for closing that the node needs after its last upload, and its upper limit. */
const afterUpload = { share: 0.3, ms: 1_750 };
const askEveryMs = 5_000;
/** Longer than an election together with the pause between two questions to the leader. */
const staleMs = 15_000;
/** A slower answer says too little about the leader's clock. */
const promptMs = 500;
const takeOverEveryMs = 60_000;
const refusedMs = 10_000;
const tellEveryMs = 30_000;
/** A smaller backlog is not worth an upload before its time. */
const earlyBytesMin = 2 ** 18;
const cacheBytesMax = 32 * 2 ** 20;

/** A node's part in the continuous backup. The leader of the cluster's record uploads. The others are ready to take over. */
export class ContinuousBackup implements Disposable {
  readonly #parts: UploaderParts;
  readonly #writer: Writer;
  readonly #stop: AbortController = new AbortController();
  readonly #sameBackup: SameBackupCheck;
  #uploader: Uploader | undefined;
  /** The backup can restore all writes that were acknowledged before this time, apart from documents. */
  #safeAt: number;
  /** The same with documents. */
  #completeAt: number;
  /** Whether the last round has moved `#safeAt`. */
  #isRestorable = false;
  #ends: SegmentHeader["ends"] = {};
  /** Why this node's last upload, or its last question to the leader, has failed. */
  #error: unknown;
  #leadersProblem: string | undefined;
  #told: string | undefined;
  #toldAt = 0;
  #step: Promise<void> | undefined;
  #stepAt = 0;
  #takeOverAt = 0;
  /** Whether the cluster's data was found to match its backup. */
  #isChecked = false;
  #isAdopted = false;
  /** Set while a node that closes has not uploaded its last writes. */
  #owesUpload = false;
  #hasEndedAlone = false;
  #hasEndedAsOnlyVoter = false;
  #cancel: Cancel = () => {};

  constructor(parts: UploaderParts) {
    this.#parts = parts;
    const { id, epoch, clock, random } = parts.host;
    const draws = random.fork(`backup/${id}/${epoch}/${clock.wall()}`);
    const newId = (): string => `${draws.uint32().toString(36)}${draws.uint32().toString(36)}`;
    this.#writer = {
      id: newId(),
      newId,
      clock: new BranchClock(),
      isServing: false,
      hasClusterServed: false,
      uploadedBytes: 0,
      gaps: 0,
    };
    this.#safeAt = this.#completeAt = clock.now();
    this.#sameBackup = new SameBackupCheck(
      clock,
      () => new Archive(parts.settings, clock, this.#stop.signal),
    );
    parts.rpc.serve(progress, () => ({
      ...{
        ageMs: this.#ageMs,
        logAgeMs: clock.now() - this.#safeAt,
        ends: this.#ends,
        problem: this.#problem,
      },
      hasBucketFailed: this.#error instanceof BucketError,
      hasClusterServed: this.#writer.hasClusterServed,
      branchAge: this.#writer.clock.read(clock.now()),
      last: this.#isChecked ? this.#uploader?.lastPlace : undefined,
    }));
  }

  get #ageMs(): number {
    return this.#parts.host.clock.now() - this.#completeAt;
  }

  /** A new uploader may compare documents for a long time, which is no failure. */
  get #isStale(): boolean {
    const since = Math.min(this.#safeAt, this.#uploader?.documents.waitingSince ?? this.#safeAt);
    return this.#parts.host.clock.now() - since > staleMs + 2 * this.#parts.settings.intervalMs;
  }

  /** Errors of the cluster itself, as during an election, count only once the backup is stale. */
  get #problem(): string | undefined {
    if (this.#leadersProblem !== undefined) return this.#leadersProblem;
    const error = this.#error ?? this.#uploader?.taskError;
    if (error instanceof ClusterBackupError) return `The backup is failing. ${error.message}`;
    if (!this.#isStale)
      return this.#uploader
        ? (this.#uploader.documents.problem?.replace(/^/, "The backup is incomplete. ") ??
            this.#uploader.maintenanceProblem)
        : this.#sameBackup.problem;
    const reason = error === undefined ? "An upload has not ended yet." : errorText(error);
    return `The backup at ${this.#parts.settings.bucket.url} lacks the latest writes. ${reason}`;
  }

  status(): BackupStatus {
    const [{ url }, problem] = [this.#parts.settings.bucket, this.#problem];
    return { url, ageMs: Math.round(this.#ageMs), ...(problem !== undefined && { problem }) };
  }

  metrics(): Record<string, number> {
    return {
      backup_age_seconds: Math.round(this.#ageMs) / 1_000,
      backup_failing: Number(this.#problem !== undefined),
      backup_uploaded_bytes_total: this.#writer.uploadedBytes,
      backup_gaps_total: this.#writer.gaps,
    };
  }

  /**
   * Call this once the node has joined its cluster. Throws `ClusterBackupError` if the cluster is behind its backup. If the bucket
   * does not answer, the node starts, and checks later.
   */
  async start(signal: AbortSignal): Promise<void> {
    const { host, knownRecord, tell } = this.#parts;
    const [{ clock }, { restoredAfter, writers = [] } = {}] = [host, knownRecord().backup];
    const [began, isNew] = [clock.now(), restoredAfter && writers.length === 0];
    // The old writer may have come back during an automatic restore.
    const needsBranch = isNew && "replaces" in restoredAfter! && restoredAfter.replaces.claim !== undefined;
    const leftMs = (): number =>
      began + (isNew || this.#uploader?.isForking ? forkMs : checkMs) - clock.now();
    this.#isAdopted = await adopted.isSet(host.disk);
    this.#safeAt = this.#completeAt = began;
    this.#tick();
    const first = this.#uploader;
    while (leftMs() > 0 && !this.#isChecked && !this.#stop.signal.aborted) {
      await endsWithin(clock, this.#step ?? this.#run(), { signal, timeoutMs: leftMs() });
      signal.throwIfAborted();
      if (this.#isChecked || this.#leadersProblem || this.#isRefused) break;
      if (this.#error instanceof BucketError && !needsBranch && (!isNew || clock.now() > began + checkMs))
        break;
      await sleep(clock, retryMs, signal);
    }
    if (needsBranch && !this.#isChecked && this.#error instanceof BucketError) throw this.#error;
    if (this.#isAdopted && this.#isChecked) await adopted.clear(host.disk);
    this.#writer.isServing = true;
    if (first && first === this.#uploader) this.#writer.hasClusterServed = true;
    this.#tell();
    if (this.#uploader && !this.#isChecked && !this.#isRefused)
      tell(`${host.id} starts before it could compare its data with the backup, and will do so later.`, true);
  }

  /** Whether another try would fail in the same way. */
  get #isRefused(): boolean {
    return this.#error instanceof ClusterBackupError && !(this.#error instanceof BucketError);
  }

  #tick(): void {
    const { host, settings, record } = this.#parts;
    const now = host.clock.now();
    if (this.#stop.signal.aborted || host.failed.aborted) return;
    this.#cancel = host.clock.wake(nextInstant(now, Math.min(settings.intervalMs, 1_000)), () =>
      this.#tick(),
    );
    const leads = record.status().leader === host.id;
    if (leads !== (this.#uploader !== undefined)) {
      this.#uploader?.[Symbol.dispose]();
      this.#uploader = leads ? new Uploader(this.#parts, this.#writer) : undefined;
      [this.#error, this.#leadersProblem, this.#stepAt] = [undefined, undefined, 0];
    }
    this.#keepEntries();
    this.#tell();
    if (!this.#step && now >= this.#stepAt) void this.#run();
    // The answer to a claim cannot wait for a long interval. The next round reports a bucket that fails.
    else if (!this.#step)
      this.#uploader?.look().then(
        (isDue) => isDue && this.#hurry(),
        () => {},
      );
  }

  #keepEntries(): void {
    const { groups, settings } = this.#parts;
    const cached = this.#uploader ? Math.min(cacheBytesMax, settings.backlogBytesMax) : 0;
    const earlyBytes = Math.max(earlyBytesMin, settings.backlogBytesMax / 4);
    const onGrown = this.#uploader && ((bytes: number): void => void (bytes >= earlyBytes && this.#hurry()));
    for (const [name, group] of groups)
      if (name !== recordGroup)
        committedLogOf(group).keepAfter(
          this.#ends[name]?.index ?? 0,
          settings.backlogBytesMax,
          cached,
          onGrown,
        );
  }

  /** Begins the next round now. Otherwise the writes of one interval could outgrow the backlog, although the bucket works. */
  #hurry(): void {
    if (this.#step || this.#error || this.#stepAt === 0 || this.#stop.signal.aborted) return;
    const { clock } = this.#parts.host;
    this.#stepAt = 0;
    this.#cancel();
    this.#cancel = clock.wake(clock.now(), () => this.#tick());
  }

  #tell(): void {
    const problem = this.#leadersProblem === undefined ? this.#problem : undefined;
    const now = this.#parts.host.clock.now();
    if (problem === this.#told) return;
    // The text of one failure may change with each try.
    if (problem !== undefined && this.#told !== undefined && now < this.#toldAt + tellEveryMs) return;
    this.#toldAt = now;
    if (problem !== undefined) this.#parts.tell(problem, true);
    else if (this.#leadersProblem === undefined) this.#parts.tell("The backup works again.");
    this.#told = problem;
  }

  /** With `scheduledAt`, this is an extra round for the documents that the round of that time has left. */
  #run(scheduledAt?: number): Promise<void> {
    const uploader = this.#uploader;
    const dueAt = scheduledAt ?? this.#parts.host.clock.now();
    const step = uploader ? this.#upload(uploader, scheduledAt) : this.#follow();
    this.#step = step
      .then(
        () => undefined,
        (error: unknown) => error,
      )
      .then((error) => {
        const { host, settings } = this.#parts;
        this.#step = undefined;
        // The abort at the end must not hide why the uploads have failed.
        if (uploader !== this.#uploader || this.#stop.signal.aborted) return;
        this.#error = error;
        if (uploader && (!error || (this.#writer.isServing && error instanceof BucketError)))
          this.#writer.hasClusterServed = true;
        const mayGoOn =
          this.#isChecked || this.#isAdopted || (this.#writer.hasClusterServed && !this.#isAlone);
        // A clone of a machine that has appended a segment must not stop the running original.
        if (error instanceof ReplacedError || (error instanceof BehindError && !mayGoOn)) host.fail(error);
        else if (this.#isRefused) this.#stepAt = host.clock.now() + Math.max(refusedMs, settings.intervalMs);
        // A round that has missed its successor's turn does not wait for the turn after that.
        else if (uploader && !error && host.clock.now() >= this.#stepAt) void this.#run();
        else if (
          uploader &&
          !error &&
          (uploader.documents.areInDoubt || uploader.documents.waitingSince < dueAt)
        )
          void this.#run(dueAt);
      });
    return this.#step;
  }

  async #upload(uploader: Uploader, changedBefore: number = Number.POSITIVE_INFINITY): Promise<void> {
    const { host, settings } = this.#parts;
    const began = host.clock.now();
    this.#stepAt = nextInstant(began, settings.intervalMs);
    this.#isRestorable = false;
    this.#isRestorable = await uploader.round(changedBefore);
    this.#isChecked = true;
    this.#writer.uploadedAt = began;
    if (this.#isRestorable) this.#safeAt = began;
    if (this.#isRestorable)
      this.#completeAt = Math.max(this.#completeAt, Math.min(began, uploader.documents.missingSince));
    this.#ends = uploader.ends;
    this.#keepEntries();
  }

  /** Learns which entries this node must keep, and takes the leadership from a node that cannot upload. */
  async #follow(): Promise<void> {
    const { host, rpc, record } = this.#parts;
    const [began, { leader }] = [host.clock.now(), record.status()];
    this.#stepAt = nextInstant(began, askEveryMs);
    const wait = { signal: this.#stop.signal, timeoutMs: askEveryMs };
    const ask = async (): Promise<Progress | undefined> =>
      leader === null ? undefined : rpc.call(leader, progress, null, wait).catch(() => undefined);
    let answer = await ask();
    // This node may be the one that was cut off. It then lacks entries, and a takeover would leave a gap in the backup.
    if (!answer && leader !== null && this.#isStale) {
      this.#leadersProblem = undefined;
      await record.barrier(wait);
      if (record.status().leader !== leader) return;
      answer = await ask();
    }
    if (this.#uploader) return;
    this.#leadersProblem = answer?.problem;
    if (answer) {
      this.#writer.hasClusterServed ||= answer.hasClusterServed;
      this.#ends = answer.ends;
      this.#safeAt = Math.max(this.#safeAt, began - answer.logAgeMs);
      this.#completeAt = Math.max(this.#completeAt, began - answer.ageMs);
      if (answer.last) this.#writer.uploadedAt = this.#safeAt;
    }
    if (answer?.branchAge && host.clock.now() < began + promptMs)
      this.#writer.clock.set(answer.branchAge, host.clock.now());
    if (leader === null) throw new Error("The cluster has no leader.");
    this.#isChecked ||= answer?.last !== undefined;
    if (answer?.last) void this.#sameBackup.check(leader, answer.last);
    if (this.#isStale && (answer?.hasBucketFailed ?? true)) await this.#takeOver();
    if (!answer) throw new Error(`The leader ${leader} does not answer, or has no option backup.`);
  }

  async #takeOver(): Promise<void> {
    const { host, rpc, groups, record, settings } = this.#parts;
    const { signal } = this.#stop;
    if (host.clock.now() < this.#takeOverAt || !record.status().voters.includes(host.id)) return;
    this.#takeOverAt = host.clock.now() + takeOverEveryMs;
    await new Archive(settings, host.clock, signal).bases();
    await moveLeader(
      rpc,
      groups,
      recordGroup,
      host.id,
      new Deadline(host.clock, { signal, timeoutMs: askEveryMs }),
    );
  }

  /** Whether the other voters can elect the next uploader. */
  get #hasSuccessor(): boolean {
    const { host, record, membership } = this.#parts;
    const { voters } = record.inspect().members;
    return (
      2 * membership.alive().filter(({ id }) => id !== host.id && voters.includes(id)).length > voters.length
    );
  }

  /** Whether this node uploads, and the other voters could not continue. */
  get isOnlyUploader(): boolean {
    return this.#uploader !== undefined && !this.#hasSuccessor && !this.#stop.signal.aborted;
  }

  get #isAlone(): boolean {
    return this.#parts.record.inspect().members.voters.length === 1;
  }

  /** Uploads the changes of a node that closes. Call it before running work ends, for a first base, and again at last. */
  flush(closing: Deadline, isLast: boolean): Promise<void> | undefined {
    const uploader = this.#uploader;
    if (!uploader || !this.#writer.isServing || this.#parts.host.failed.aborted || this.#stop.signal.aborted)
      return;
    this.#owesUpload = true;
    return isLast || !uploader.hasBase ? this.#flush(uploader, closing, isLast) : undefined;
  }

  async #flush(uploader: Uploader, closing: Deadline, isLast: boolean): Promise<void> {
    const { clock } = this.#parts.host;
    const leftMs = closing.left.timeoutMs! - Math.min(afterUpload.ms, afterUpload.share * closing.timeoutMs);
    const [soon, late] = [clock.now() + Math.min(leftMs, closing.timeoutMs / 3), clock.now() + leftMs];
    const isUrgent = (): boolean => this.#owesUpload && this.#isLastUploader && (isLast || this.#isChecked);
    const ends = async (work: Promise<unknown>): Promise<boolean> =>
      (await endsWithin(clock, work, { timeoutMs: Math.max(0, soon - clock.now()) })) ||
      (isUrgent() && endsWithin(clock, work, { timeoutMs: Math.max(0, late - clock.now()) }));
    // An upload that outlasts this call says nothing about later writes.
    let isOver = false;
    const round = async (): Promise<void> => {
      await this.#step;
      const safeAt = this.#safeAt;
      if (uploader !== this.#uploader || this.#stop.signal.aborted) return;
      await (this.#step ?? this.#run());
      if (!isOver && (this.#isRestorable || this.#safeAt > safeAt))
        this.#owesUpload &&= this.#isAlone && uploader.documents.areDue;
    };
    const pause = (): Promise<unknown> =>
      this.#error
        ? sleep(clock, retryMs)
        : Promise.all([uploader.hasBase || uploader.idle(), sleep(clock, 1)]);
    const isDone = (): boolean => !this.#owesUpload && (isLast || uploader.hasBase);
    // A write that another node has forwarded may still be on its way to the disk.
    for (const group of isLast && this.#isAlone ? this.#parts.groups.values() : [])
      for (const { lastIndex } = group.status(); group.status().appliedIndex < lastIndex;)
        if (clock.now() >= late || !(await ends(sleep(clock, 1)))) return;
    if (isLast && this.#isAlone) uploader.documents.retry();
    await ends(
      uploader.hasAll().then(
        (hasAll) => {
          this.#owesUpload &&= isOver || !hasAll;
        },
        () => {},
      ),
    );
    while (!isDone() && uploader === this.#uploader && (await ends(round())) && !isDone() && !this.#isRefused)
      if (!(await ends(pause()))) break;
    isOver = !isLast;
    if (!isLast) this.#owesUpload = true;
    else if (this.#isAlone) {
      uploader.noteStop();
      if (!this.#owesUpload) await ends(round());
      if (uploader.documents.problem !== undefined) this.#owesUpload = true;
      this.#hasEndedAsOnlyVoter = true;
      this.#hasEndedAlone = this.#parts.record.inspect().members.all.length === 1;
      this[Symbol.dispose]();
    }
  }

  /** Voters that stop together lose their majority, so the upload cannot tell whether anything is missing. */
  get #isLastUploader(): boolean {
    return this.#isAlone || (!this.#hasSuccessor && this.#error instanceof BucketError);
  }

  /**
   * Call this after `flush`. Throws `ClusterBackupError` if the backup may lack writes that no other node will upload. `holders` are
   * the other nodes with shards.
   */
  demandUploaded(holders: readonly NodeId[]): void {
    const { host, settings, tell } = this.#parts;
    if (this.#hasEndedAsOnlyVoter && holders.length > 0) {
      const text = `${host.id} is the only voter, so the backup at ${settings.bucket.url} lacks what the shards on ${holders.join(", ")} commit after its last upload. Keep all folders, and start ${host.id} again. To avoid this, run three voters. With store.replicas 1, these nodes can instead leave the cluster first.`;
      tell(text, true);
      throw new ClusterBackupError(text, { cause: this.#error });
    }
    // A program that holds the content of a document can change it at any time.
    if (this.#hasEndedAlone && this.#uploader?.documents.areDue) this.#owesUpload = true;
    if (!this.#owesUpload || !this.#uploader) return;
    const cause = this.#error ?? this.#uploader.taskError;
    const text = `${host.id} stops before the backup at ${settings.bucket.url} has the latest writes. Keep the folders until a node has uploaded them. ${cause ? errorText(cause) : (this.#uploader.documents.problem ?? "The upload has not ended in time.")}`;
    tell(text, true);
    if (this.#isLastUploader) throw new ClusterBackupError(text, { cause });
  }

  [Symbol.dispose](): void {
    this.#stop.abort();
    this.#cancel();
    this.#uploader?.[Symbol.dispose]();
  }
}
