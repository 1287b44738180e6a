import { isBytes } from "../bytes/is-bytes.ts";
import { Reader } from "../bytes/reader.ts";
import { Writer } from "../bytes/writer.ts";
import { InvalidArgumentError, LimitExceededError, ReplicaReusedError } from "../errors.ts";
import { noBytes } from "./columns.ts";
import type { Content } from "./content.ts";
import { Pending } from "./exchange/pending.ts";
import { type PartOperations, Stage } from "./exchange/stage.ts";
import { bodyOf, type Compression, type EncodeOptions, sealBody } from "./formats/body.ts";
import { COMPRESSED, DOCUMENT, DOCUMENT_FORMAT, DocumentWriter, WITH_HISTORY } from "./formats/document.ts";
import { DocumentReader } from "./formats/document-reader.ts";
import { UpdateWriter } from "./formats/update.ts";
import { ROOT, SEQ_MAX } from "./log.ts";
import type { SequenceLimits } from "./options.ts";
import { AMBIGUOUS, findReplica, type MissingCause, Replicas } from "./replicas.ts";
import { Sequence } from "./sequence.ts";
import type { Tally, Version } from "./version.ts";

/** The result of `apply`. */
export interface ApplyReport {
  /** The number of new operations. */
  readonly applied: number;
  /** How many updates of this call are buffered because operations that they depend on are missing. */
  readonly held: number;
  /** The operations that pending updates wait for, including updates from earlier calls, as one range for each replica. */
  readonly missing: readonly MissingCause[];
}

/** Shared by all sequences, so that none of them keeps its last update in memory. */
const reader = new Reader(noBytes);

const none: readonly Uint8Array[] = [];
const ONE_APPLIED: ApplyReport = Object.freeze({ applied: 1, held: 0, missing: Object.freeze([]) });

/** The options of a text or list that its engine needs. */
export interface EngineOptions extends SequenceLimits {
  readonly replica: string;
  readonly compression?: Compression;
}

/** Replication of one sequence with any content: updates, versions, whole documents, pending updates. */
export class Engine {
  readonly sequence: Sequence;
  readonly content: Content;
  readonly self: number;
  readonly #elementsMax: number;
  #stage: Stage | undefined;
  #applies = 0;
  readonly #pending: Pending;
  readonly #updates: UpdateWriter;
  #taken: number;
  /** The number of local operations when the first remote update arrived while `takeUpdate` still had to return local ones. */
  #ownBeforeRemote = 0;

  private constructor(sequence: Sequence, content: Content, options: EngineOptions) {
    this.sequence = sequence;
    this.content = content;
    this.self = sequence.replicas.intern(options.replica);
    this.#elementsMax = options.elementsMax;
    this.#pending = new Pending(options.pendingBytesMax);
    this.#updates = new UpdateWriter(sequence, content);
    this.#taken = sequence.log.next(this.self);
  }

  static create(content: Content, options: EngineOptions): Engine {
    return new Engine(new Sequence(new Replicas(options.replicasMax)), content, options);
  }

  static decode(bytes: Uint8Array, content: Content, options: EngineOptions): Engine {
    const { body, history } = bodyOf(bytes, content.tag, options.compression);
    const sequence = new Sequence(new Replicas(options.replicasMax));
    new DocumentReader(body, sequence, content, options.elementsMax, history).read();
    return new Engine(sequence, content, options);
  }

  /** Validates updates. Created for the first update, because many texts in a document never receive an update. */
  get staging(): Stage {
    this.#stage ??= new Stage(this.sequence, this.content, this.#elementsMax);
    return this.#stage;
  }

  encode({ history = false, compression }: EncodeOptions): Uint8Array {
    const flags = (history ? WITH_HISTORY : 0) | (compression ? COMPRESSED : 0);
    const body = new Writer(1024);
    new DocumentWriter(this.sequence, this.content).write(body, history);
    return sealBody([DOCUMENT, DOCUMENT_FORMAT, this.content.tag, flags], body.bytes(), compression);
  }

  /** The same within a document's file, which has the checksum and numbers the ids. */
  write(writer: Writer, history: boolean): void {
    writer.byte(this.content.tag);
    writer.byte(history ? WITH_HISTORY : 0);
    new DocumentWriter(this.sequence, this.content).write(writer, history);
  }

  version(): Version {
    const { replicas, log } = this.sequence;
    const version = new Map<string, number>();
    for (const replica of replicas.sorted())
      if (log.next(replica) > 0) version.set(replicas.id(replica), log.next(replica));
    return version;
  }

  /**
   * The version to report to other replicas. If two writers use the same id, their operations are reported only up to the first
   * difference. Both sides then receive the other writer's operations, and can detect the problem.
   */
  reportedVersion(): Version {
    const reused = this.#stage?.reused;
    if (reused === undefined || reused.size === 0) return this.version();
    const { replicas } = this.sequence;
    const differs = new Map([...reused].map(([replica, seq]) => [replicas.id(replica), seq]));
    const reported = [...this.version()].map(([id, next]) => [id, differs.get(id) ?? next] as const);
    return new Map(reported.filter(([, next]) => next > 0));
  }

  /** The tally of `reportedVersion`; undefined if two writers have used the same id. */
  tally(): Tally | undefined {
    if (this.#stage?.reused.size) return undefined;
    const { replicas, log } = this.sequence;
    const { total, lastWriter } = log;
    return { total, writer: replicas.id(lastWriter), count: log.next(lastWriter), applies: this.#applies };
  }

  get pendingBytes(): number {
    return this.#pending.bytes;
  }

  updateSince(version: Version): Uint8Array {
    return this.#updates.since(version);
  }

  /** The operations of some replicas, each from the given number on. */
  updateFrom(firsts: Version): Uint8Array {
    return this.#updates.some(this.#numbered(firsts));
  }

  /** The same for a document's update, which has the header and numbers the ids. The result is a shared writer. */
  sectionsFrom(firsts: Version, numberOf: (id: string) => number): Writer {
    return this.#updates.sections(this.#numbered(firsts), numberOf);
  }

  /** Like `sectionsFrom`, for one replica and without the head of a section. Undefined if `from` is inside a character. */
  operationsOf(id: string, from: number, numberOf: (id: string) => number): Writer | undefined {
    return this.#updates.operations(this.sequence.replicas.find(id)!, from, numberOf);
  }

  /** The writer, if the sequence is a single insertion that is wholly visible. */
  get onlyInserter(): string | undefined {
    const { log, replicas, length } = this.sequence;
    const isOneRun = length > 0 && length === log.total && log.size(log.run(log.lastWriter, 0)) === length;
    return isOneRun ? replicas.id(log.lastWriter) : undefined;
  }

  /** The replica that has inserted the element to which an operation refers. */
  ownerOfTarget(id: string, seq: number): string | undefined {
    const { log, replicas } = this.sequence;
    const writer = replicas.find(id)!;
    const owner = log.refReplica(log.run(writer, log.placeOf(writer, seq)));
    return owner === ROOT ? undefined : replicas.id(owner);
  }

  #numbered(firsts: Version): Map<number, number> {
    const { replicas } = this.sequence;
    const from = new Map<number, number>();
    // A stored document may list a writer that its text lacks. The receiver then rejects the update.
    for (const [id, seq] of firsts) from.set(replicas.find(id) ?? replicas.size, seq);
    return from;
  }

  takeUpdate(): Uint8Array | undefined {
    const from = this.#taken;
    const next = this.sequence.log.next(this.self);
    if (from === next) return undefined;
    this.#taken = next;
    const arrived = this.#stage?.arrived;
    if (arrived === undefined) return this.ownSince(from);
    this.staging.arrived = undefined;
    // The remote operations may depend on the first of these local operations, and the last local operation may depend on the
    // remote ones. In separate updates, each side would wait for the other, so the update includes both.
    return this.#ownBeforeRemote === next
      ? this.ownSince(from)
      : this.#updates.some(arrived.set(this.self, from));
  }

  /** Throws if `size` more local removals would exceed a limit. Returns how many removals are still possible. */
  admitRemovals(size: number): number {
    const { log, replicas } = this.sequence;
    const numbers = SEQ_MAX - log.next(this.self);
    if (size <= numbers) return numbers;
    throw new LimitExceededError(`Replica ${replicas.id(this.self)} has used up its sequence numbers.`);
  }

  /** Throws if `size` more local insertions would exceed a limit. Returns how many insertions are still possible. */
  admitInsertions(size: number): number {
    const numbers = this.admitRemovals(size);
    const elements = this.#elementsMax - this.sequence.log.elements;
    if (size <= elements) return Math.min(numbers, elements);
    throw new LimitExceededError(`The sequence would have more than ${this.#elementsMax} elements.`);
  }

  /** Encodes local operations from `from` on as an update. */
  ownSince(from: number): Uint8Array {
    return this.#updates.one(this.self, from);
  }

  /**
   * Validates and stages an update. A document does this for all of its parts before it applies any of them. Returns the first
   * missing operations, if any. In that case, or if this throws, nothing remains staged.
   */
  stage(update: Uint8Array | PartOperations): MissingCause | undefined {
    try {
      const missing = isBytes(update) ? this.#add(update) : this.staging.addPart(update);
      if (missing !== undefined) this.staging.clear();
      return missing;
    } catch (error) {
      this.staging.clear();
      throw error;
    }
  }

  #add(update: Uint8Array): MissingCause | undefined {
    return this.staging.add(Reader.sealed(update));
  }

  apply(updates: Uint8Array | readonly Uint8Array[]): ApplyReport {
    this.#applies++;
    const own = this.sequence.log.next(this.self);
    if (own > this.#taken && this.staging.arrived === undefined) {
      this.staging.arrived = new Map();
      this.#ownBeforeRemote = own;
    }
    let held: readonly Uint8Array[] = none;
    let applied = -1;
    if (isBytes(updates)) {
      applied = this.#applySmall(updates);
      if (applied < 0 && !this.#stageOne(updates)) held = [updates];
    } else held = this.#stageAll(updates);
    if (applied < 0) applied = this.staging.commit();
    if (applied > 0 && this.#pending.bytes > 0) {
      applied += this.#applyReady();
      // An update that arrived too early may have been applied in the meantime, once its dependencies had arrived.
      held = held.filter((bytes) => this.#pending.holds(bytes));
    }
    // Most updates are single keystrokes. They can share one report.
    if (applied === 1 && held.length === 0 && this.#pending.bytes === 0 && this.staging.reused.size === 0)
      return ONE_APPLIED;
    return { applied, held: held.length, missing: this.#missing };
  }

  #applySmall(bytes: Uint8Array): number {
    try {
      reader.open(bytes);
      return this.staging.applySmall(reader);
    } catch (error) {
      this.staging.clear();
      throw error;
    }
  }

  /** Stages an update. If operations are missing, buffers the update and returns false. */
  #stageOne(bytes: Uint8Array): boolean {
    try {
      const missing = this.#add(bytes);
      if (missing === undefined) return true;
      if (this.#canNeverApply(missing)) return false;
      this.#pending.admit(bytes.length, 0);
      this.#pending.hold(bytes, missing);
      return false;
    } catch (error) {
      this.staging.clear();
      if (error instanceof ReplicaReusedError && this.#isKnownReuse(error)) return false;
      throw error;
    }
  }

  /**
   * Whether an update can never be applied, so that buffering it is pointless. Either it depends on operations by a second
   * writer with the same id, or it contains a digest that matches two ids. `updateSince` always writes full ids.
   */
  #canNeverApply({ replica: id }: MissingCause): boolean {
    const replica = findReplica(this.sequence.replicas, id);
    return replica !== undefined && (replica === AMBIGUOUS || this.staging.reused.has(replica));
  }

  /**
   * Records that an id has two writers. Returns true if this was already known and the update also names other replicas. The
   * other replicas are not at fault, so the update is then reported as pending and does not cause an error.
   */
  #isKnownReuse({ replica: id, sequence }: ReplicaReusedError): boolean {
    const { reused } = this.staging;
    const replica = this.sequence.replicas.find(id)!;
    const known = reused.get(replica);
    reused.set(replica, Math.min(sequence, known ?? sequence));
    return known !== undefined && this.staging.replicasNamed > 1;
  }

  /** The missing operations of all pending updates. Operations of ids with two writers come first. */
  get #missing(): readonly MissingCause[] {
    const { reused } = this.staging;
    if (reused.size === 0) return this.#pending.missing;
    const { replicas, log } = this.sequence;
    const lost = [...reused].map(([replica, from]) => ({
      replica: replicas.id(replica),
      from,
      to: log.next(replica),
    }));
    return [...lost, ...this.#pending.missing];
  }

  /** Stages all updates, in any order. If one of them is invalid, stages none. Returns the updates that lack operations. */
  #stageAll(updates: readonly Uint8Array[]): readonly Uint8Array[] {
    if (!Array.isArray(updates))
      throw new InvalidArgumentError("apply requires an update or an array of updates, as Uint8Array.");
    const held: { bytes: Uint8Array; missing: MissingCause }[] = [];
    let size = 0;
    try {
      for (const bytes of updates) {
        const missing = this.#add(bytes);
        if (missing === undefined) continue;
        this.#pending.admit(bytes.length, size);
        size += bytes.length;
        held.push({ bytes, missing });
      }
    } catch (error) {
      this.staging.clear();
      throw error;
    }
    for (const { bytes, missing } of held)
      if (!this.#canNeverApply(missing)) this.#pending.hold(bytes, missing);
    return held.length === 0 ? none : held.map(({ bytes }) => bytes);
  }

  /** Applies pending updates whose dependencies have arrived, until there are no more such updates. */
  #applyReady(): number {
    const { replicas, log } = this.sequence;
    const next = (id: string): number => {
      const replica = findReplica(replicas, id);
      return replica === undefined ? 0 : log.next(replica);
    };
    let applied = 0;
    for (;;) {
      const ready = this.#pending.takeReady(next);
      if (ready.length === 0) return applied;
      for (const bytes of ready) applied += this.#retry(bytes);
    }
  }

  /** Applies a pending update. An invalid update is dropped, because the `apply` call that received it has returned. */
  #retry(bytes: Uint8Array): number {
    try {
      this.#stageOne(bytes);
      return this.staging.commit();
    } catch {
      return 0;
    }
  }
}
