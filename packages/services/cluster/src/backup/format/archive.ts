import type { Clock } from "@coterie/ports";
import { ClusterBackupError } from "../../errors.ts";
import { isFence } from "../../legacy/backup-fence.ts";
import type { Bucket } from "../buckets/bucket.ts";
import {
  type Author,
  type Base,
  type BaseName,
  baseName,
  branchFolder,
  branchIn,
  claimName,
  folders,
  heirName,
  parseBaseName,
  partName,
  replacedIn,
  segmentName,
  survivorIn,
  survivorName,
} from "./layout.ts";
import { type ArchiveSettings, Objects, type ObjectsOptions } from "./objects.ts";
import { RecentSegments } from "./recent-segments.ts";
import { decodeSegment, encodeSegment, type Segment } from "./segment.ts";
import { findLast, listSpans, readSegments } from "./stored-segments.ts";

export { type ArchiveSettings, BucketError, objectBytes } from "./objects.ts";

/** A folder of a bucket, as a bucket. */
const within = (bucket: Bucket, path: string): Bucket => ({
  url: `${bucket.url}/${path.slice(0, -1)}`,
  create: (name, bytes, signal) => bucket.create(path + name, bytes, signal),
  read: (name, signal) => bucket.read(path + name, signal),
  remove: (name, signal) => bucket.remove(path + name, signal),
  list: async (folder, after, signal) =>
    (await bucket.list(path + folder, after && path + after, signal)).map((name) => name.slice(path.length)),
});

/**
 * The segments and bases of one branch. The archive of the first branch also leads to the others. Every method throws
 * `ClusterBackupError`, or the signal's reason.
 */
export class Archive extends Objects {
  readonly branch: (id: number) => Archive;
  readonly recent: RecentSegments = new RecentSegments();

  constructor(settings: ArchiveSettings, clock: Clock, signal: AbortSignal, options?: ObjectsOptions) {
    super(settings, clock, signal, options);
    const opened = new Map<number, Archive>([[1, this]]);
    this.branch = (id) => {
      if (!opened.has(id))
        opened.set(
          id,
          new Archive(
            { ...settings, bucket: within(settings.bucket, branchFolder(id)) },
            clock,
            signal,
            options,
          ),
        );
      return opened.get(id)!;
    };
  }

  /** Whether no cluster has stored data here. */
  async isEmpty(): Promise<boolean> {
    for await (const name of this.names(""))
      if (/^[a-z]+\/./.test(name) && !name.startsWith("tmp/")) return false;
    return true;
  }

  /** The branch `from`, and all later ones that have objects. */
  async branchIds(from = 1): Promise<number[]> {
    const after = async (id: number): Promise<number | undefined> => {
      for await (const name of this.names(folders.branches, id > 1 ? `${branchFolder(id)}~` : ""))
        if (branchIn(name) > id) return branchIn(name);
      return undefined;
    };
    const ids: number[] = [];
    for (let id: number | undefined = from; id !== undefined; id = await after(id)) ids.push(id);
    return ids;
  }

  /** The highest number that a branch has ever had. */
  async newestClaim(): Promise<number> {
    let newest = 1;
    for await (const name of this.names(folders.claims)) {
      if (replacedIn(name) > 0) break;
      newest = Math.max(newest, branchIn(name));
    }
    return newest;
  }

  /** The last branch that a cluster has set out to replace, or the first branch. */
  async lastReplaced(): Promise<number> {
    let last = 1;
    for await (const name of this.names(folders.claims, heirName(0))) last = Math.max(last, replacedIn(name));
    return last;
  }

  /** The branches whose clusters have gone on next to a successor. */
  async survivors(): Promise<number[]> {
    const ids: number[] = [];
    for await (const name of this.names(folders.claims, survivorName(0))) ids.push(survivorIn(name));
    return ids.filter((id) => id > 0);
  }

  async noteSurvivor(id: number): Promise<void> {
    if (!(await this.has(survivorName(id)))) await this.create(survivorName(id), [Buffer.from(String(id))]);
  }

  /** Resolves with false if another writer has reserved this branch. */
  claim(id: number, author: Author): Promise<boolean> {
    return this.create(claimName(id), [Buffer.from(JSON.stringify(author))]);
  }

  isClaimed(id: number): Promise<boolean> {
    return this.has(claimName(id));
  }

  async claimOf(id: number): Promise<Author | undefined> {
    const claim = await this.read(claimName(id));
    return isFence(claim) ? undefined : (JSON.parse(String(claim)) as Author);
  }

  /** Resolves with false if another writer has appended a segment with this number. */
  async append(segment: Segment): Promise<boolean> {
    const chunks = encodeSegment(segment);
    const isAppended = await this.create(segmentName(segment.number), chunks);
    if (isAppended) this.recent.add(segment.number, chunks);
    return isAppended;
  }

  async segment(number: number): Promise<Segment> {
    for await (const segment of this.segments(number, number)) return segment;
    throw this.missing(segmentName(number));
  }

  /** Reads the segments from `first` to `last`, a few at a time. */
  async *segments(first: number, last: number): AsyncIterable<Segment> {
    let number = first;
    for await (const bytes of readSegments(this, first, last)) yield decodeSegment(number++, bytes);
  }

  /** The numbers of the segments from `first` on. */
  async *numbers(first: number): AsyncIterable<number> {
    for await (const span of listSpans(this, first))
      for (let number = span.first; number <= span.last; number++) yield number;
  }

  /** The number of the last segment; undefined if there is none. The search begins at `hint`. */
  async lastNumber(hint = 0): Promise<number | undefined> {
    return (await findLast(this, hint)) ?? (hint > 0 ? this.lastNumber() : undefined);
  }

  /** The complete bases, oldest first. */
  async bases(): Promise<BaseName[]> {
    const bases: (BaseName | undefined)[] = [];
    for await (const name of this.names(folders.bases)) bases.push(parseBaseName(name));
    return bases.filter((base) => base !== undefined);
  }

  async base(name: BaseName): Promise<Base> {
    return JSON.parse(String(await this.read(baseName(name)))) as Base;
  }

  async addPart(
    base: Pick<Base, "first" | "id">,
    part: number,
    chunks: readonly Uint8Array[],
  ): Promise<void> {
    await this.create(partName(base, part), chunks, true);
  }

  /** Call this once the parts and the segment `base.point` are stored. */
  async addBase(base: Base): Promise<void> {
    await this.create(baseName(base), [Buffer.from(JSON.stringify(base))]);
  }

  /** The bytes of a base, from the part `from` on. */
  parts(base: Base, from = 0): AsyncIterable<Uint8Array> {
    return this.readAll(Array.from({ length: base.parts }, (_, part) => partName(base, part)).slice(from));
  }
}

export const foreignSegment = ({ url }: Archive, number: number): Error =>
  new ClusterBackupError(`${url}/${segmentName(number)} belongs to another backup.`);
