import type { NodeId, Wait } from "@coterie/host";
import type { MapVersion, ReplicatedMap } from "../src/index.ts";

/** The design's one limit. */
export const exceptions = {
  "unseen-write": "A write that a deletion's node had never shown has outlasted the tombstone.",
} as const;

interface Write extends MapVersion {
  readonly key: string;
}

/** What a node's disk must know. */
export interface Knowledge {
  /** Acknowledged writes. */
  readonly writes: Set<Write>;
  /** Values that were replaced or deleted. */
  readonly overruled: Set<Write>;
  /** The latest deletion of each key that the node itself has acknowledged. */
  readonly deletions: Map<string, Write>;
}

interface Process {
  readonly shown: Map<string, Write | undefined>;
  /** The values that this process has shown and lost. They are on disk once a later write is. */
  readonly overruled: Set<Write>;
  hasChanged: boolean;
}

/** Judges the maps of one world by what their users see. Each value is the index of its write. */
export class MapJudge {
  readonly #keys: readonly string[];
  /** Whether tombstones outlast the run. */
  readonly #keepsTombstones: boolean;
  readonly #writes: Write[] = [];
  readonly #disks: Map<NodeId, Knowledge> = new Map();
  readonly #processes: WeakMap<object, Process> = new WeakMap();
  #fault: string | undefined;
  #excused = 0;

  constructor(keys: readonly string[], keepsTombstones: boolean) {
    this.#keys = keys;
    this.#keepsTombstones = keepsTombstones;
  }

  async write(
    id: NodeId,
    map: ReplicatedMap<number>,
    key: string,
    deletes: boolean,
    wait?: Wait,
  ): Promise<void> {
    const process = this.#look(id, map);
    const disk = this.#diskOf(id);
    const before = map.version(key);
    const written = deletes ? map.delete(key, wait) : map.set(key, this.#writes.length, wait);
    const version = map.version(key);
    // The map has refused the write.
    if (version === undefined || (before && compare(version, before) === 0)) return written;
    const write = { ...version, key };
    this.#writes.push(write);
    for (const old of process.overruled)
      if (compare(write, old) <= 0)
        this.#fault ??= `${id} wrote ${print(write)} after it had shown ${print(old)}`;
    if (before && compare(write, before) < 0)
      this.#fault ??= `${id} wrote ${print(write)} over a later entry`;
    const overruled = [...this.#look(id, map).overruled];
    await written;
    disk.writes.add(write);
    for (const old of overruled) disk.overruled.add(old);
    if (deletes) disk.deletions.set(key, write);
  }

  /** Call after each event of a node. Returns what is wrong. */
  check(id: NodeId, map: ReplicatedMap<number>, except?: (name: string) => void): string | undefined {
    if (this.#processOf(map).hasChanged) this.#look(id, map);
    for (; this.#excused > 0; this.#excused--) except?.("unseen-write");
    return this.#fault;
  }

  agree(maps: readonly (ReplicatedMap<number> | undefined)[]): boolean {
    return maps.every((map) => map && this.#keys.every((key) => map.get(key) === maps[0]!.get(key)));
  }

  /** Call once all nodes agree. Returns an acknowledged write that has vanished. */
  findLoss(map: ReplicatedMap<number>): string | undefined {
    for (const { writes } of this.#disks.values())
      for (const write of writes)
        if (!write.deleted && this.#isLost(write, this.#shownBy(map, write.key)))
          return `${print(write)} was acknowledged, and has vanished`;
    return undefined;
  }

  /** Call when these nodes have had the time to sync completely. Each must then know what the others knew. */
  share(ids: readonly NodeId[]): void {
    for (const from of ids)
      for (const to of ids)
        for (const part of ["writes", "overruled"] as const)
          for (const write of this.#diskOf(from)[part]) this.#diskOf(to)[part].add(write);
  }

  backUp(id: NodeId): Knowledge {
    return copyOf(this.#diskOf(id));
  }

  /** Without `backup`, the disk is empty. */
  restore(id: NodeId, backup?: Knowledge): void {
    this.#disks.set(id, copyOf(backup));
  }

  #processOf(map: ReplicatedMap<number>): Process {
    const known = this.#processes.get(map);
    if (known) return known;
    const process: Process = { shown: new Map(), overruled: new Set(), hasChanged: true };
    this.#processes.set(map, process);
    map.watch(() => {
      process.hasChanged = true;
    });
    return process;
  }

  #look(id: NodeId, map: ReplicatedMap<number>): Process {
    const process = this.#processOf(map);
    process.hasChanged = false;
    const disk = this.#diskOf(id);
    for (const key of this.#keys) {
      const [before, shown] = [process.shown.get(key), this.#shownBy(map, key)];
      if (shown === before) continue;
      process.shown.set(key, shown);
      if (before) process.overruled.add(before);
      if (before && this.#isLost(before, shown))
        this.#fault ??= `${id} has dropped ${print(before)}, which was never deleted`;
      if (shown === undefined) continue;
      if (process.overruled.has(shown) || disk.overruled.has(shown))
        this.#fault ??= `${print(shown)} has returned to ${id}`;
      const deletion = disk.deletions.get(key);
      if (deletion === undefined || compare(deletion, shown) < 0) continue;
      // A later write takes the tombstone's place.
      if (!this.#keepsTombstones || this.#later(deletion).length > 0) this.#excused++;
      else this.#fault ??= `${id} shows ${print(shown)} while it must have the tombstone ${print(deletion)}`;
    }
    return process;
  }

  #isLost(write: Write, shown: Write | undefined): boolean {
    return (!shown || compare(shown, write) < 0) && !this.#later(write).some(({ deleted }) => deleted);
  }

  #later(write: Write): Write[] {
    return this.#writes.filter((other) => other.key === write.key && compare(other, write) > 0);
  }

  #shownBy(map: ReplicatedMap<number>, key: string): Write | undefined {
    return this.#writes[map.get(key) ?? -1];
  }

  #diskOf(id: NodeId): Knowledge {
    if (!this.#disks.has(id)) this.restore(id);
    return this.#disks.get(id)!;
  }
}

function copyOf(disk: Knowledge | undefined): Knowledge {
  return {
    writes: new Set(disk?.writes),
    overruled: new Set(disk?.overruled),
    deletions: new Map(disk?.deletions),
  };
}

/** Below 0 if `a` is the earlier write. */
function compare(a: MapVersion, b: MapVersion): number {
  return (
    a.wallMs - b.wallMs || a.logical - b.logical || (a.writer < b.writer ? -1 : a.writer > b.writer ? 1 : 0)
  );
}

function print({ key, wallMs, logical, writer }: Write): string {
  return `${key} at ${wallMs}.${logical} by ${writer}`;
}
