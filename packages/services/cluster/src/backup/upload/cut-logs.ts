import type { CommittedLog, Entry } from "@coterie/log-engine";
import type { Deadline } from "@coterie/node-kit";
import { committedLogOf } from "@coterie/replication/internal";
import { commitIndexes } from "../cuts/consistent-cut.ts";
import { entries as entriesCall } from "../cuts/cut-server.ts";
import type { RemoteLog } from "../cuts/distributed-cut.ts";
import { objectBytes } from "../format/archive.ts";
import type { GroupEnd, SegmentHeader } from "../format/layout.ts";
import { type Segment, sizeOfEntries } from "../format/segment.ts";
import type { UploaderParts } from "./uploader-parts.ts";

type Ends = SegmentHeader["ends"];

/** The entries for one segment. */
export type Slice = Pick<Segment, "entries"> & Pick<SegmentHeader, "ends" | "bytes" | "isPoint">;

/** Entries are read in steps of this size, so that the event loop stays free. */
const readBytes = 4 * 2 ** 20;
const answerMs = 3_000;

/** The logs of all groups, up to their commit indexes of one moment. */
export class CutLogs {
  readonly #parts: UploaderParts;
  readonly #indexes: ReadonlyMap<string, number>;
  /** If the store has shards: the logs on their leaders. */
  readonly #remote: ReadonlyMap<string, RemoteLog> | undefined;

  private constructor(
    parts: UploaderParts,
    indexes: ReadonlyMap<string, number>,
    remote?: ReadonlyMap<string, RemoteLog>,
  ) {
    this.#parts = parts;
    this.#indexes = indexes;
    this.#remote = remote;
  }

  /** `ends` are those of the backup. Makes one try. */
  static async take(
    parts: UploaderParts,
    names: readonly string[],
    ends: Ends,
    deadline: Deadline,
  ): Promise<CutLogs> {
    if (!parts.knownRecord().sharding) return new CutLogs(parts, await commitIndexes(parts, names, deadline));
    const known = Object.fromEntries(Object.entries(ends).map(([name, { index }]) => [name, index]));
    const remote = await parts.distributed.logs(names, known, deadline);
    return new CutLogs(parts, new Map([...remote].map(([name, { index }]) => [name, index])), remote);
  }

  /** Waits until this node has the entries. Call this first. */
  async catchUp(deadline: Deadline): Promise<void> {
    const { groups } = this.#parts;
    for (const [name, index] of this.#indexes)
      if (!this.#remote && groups.get(name)!.status().commitIndex < index)
        await groups.get(name)!.barrier(deadline.rest());
  }

  #logOf(
    group: string,
  ): Pick<CommittedLog, "baseIndex" | "term" | "read"> & Partial<Pick<CommittedLog, "time">> {
    return this.#remote?.get(group) ?? committedLogOf(this.#parts.groups.get(group)!);
  }

  get versions(): SegmentHeader["versions"] {
    const versionOf = (name: string): number =>
      this.#remote?.get(name)?.version ?? this.#parts.groups.get(name)!.status().requiredVersion ?? 0;
    return Object.fromEntries([...this.#indexes.keys()].map((name) => [name, versionOf(name)]));
  }

  /** The cut without the entries that lead to it. */
  get empty(): Slice {
    const ends = [...this.#indexes].map(([name, index]) => [
      name,
      { index, term: this.#logOf(name).term(index)!, time: this.#logOf(name).time?.(index) },
    ]);
    return { entries: {}, ends: Object.fromEntries(ends), bytes: 0, isPoint: true };
  }

  /** Whether the backup ends with an entry that these logs have never had. */
  contradict(ends: Ends): boolean {
    return Object.entries(ends).some(([name, { index, term, time }]) => {
      if (index > (this.#indexes.get(name) ?? -1)) return true;
      const log = this.#logOf(name);
      return (
        (log.term(index) ?? term) !== term || (time !== undefined && (log.time?.(index) ?? time) !== time)
      );
    });
  }

  /** Reads the next entries. Resolves with undefined if no node that answers has them any more. */
  async read(after: Ends, deadline: Deadline): Promise<Slice | undefined> {
    const entries: Record<string, Entry[]> = {};
    const ends: Record<string, GroupEnd> = {};
    let [bytes, isPoint] = [0, true];
    for (const [name, to] of this.#indexes) {
      const [log, slices] = [this.#logOf(name), [] as (readonly Entry[])[]];
      let { index, term, time } = after[name] ?? { index: 0, term: 0, time: 0 };
      while (index < to && bytes < objectBytes) {
        const slice = await (index < log.baseIndex
          ? this.#fetch(name, index + 1, to)
          : log.read(index + 1, to, Math.min(readBytes, objectBytes - bytes)));
        if (slice === undefined) return undefined;
        if (slice.length === 0) await deadline.pause(`This node's disk is behind in the log of ${name}.`);
        else ({ index, term, time } = slice.at(-1)!);
        slices.push(slice);
        bytes += sizeOfEntries(slice);
      }
      entries[name] = slices.flat();
      ends[name] = { index, term, time };
      isPoint &&= index === to;
    }
    return { entries, ends, bytes, isPoint };
  }

  /** A node that has caught up from a snapshot lacks entries, which the other nodes keep for the backup. */
  #fetch(name: string, from: number, to: number): Promise<readonly Entry[] | undefined> {
    const { rpc, record, membership } = this.#parts;
    const nodes = new Set([...record.status().voters, ...membership.alive().map(({ id }) => id)]);
    const answers = [...nodes].map(async (node) => {
      const slice = await rpc.call(
        node,
        entriesCall,
        { name, from, to },
        { silenceMs: answerMs, retryMs: answerMs / 3 },
      );
      if (slice[0]?.index !== from) throw new Error(`${node} lacks the entry.`);
      return slice;
    });
    return Promise.any(answers).catch(() => undefined);
  }
}
