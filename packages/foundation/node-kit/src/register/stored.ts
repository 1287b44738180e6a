import type { NodeId } from "@coterie/ports";
import { hash as hash32 } from "../random.ts";
import { deleteOldest } from "../values/oldest.ts";
import { type HistoryChange, StoredHistories } from "./stored-histories.ts";
import { type HostChange, StoredHosts } from "./stored-hosts.ts";

/** The marks of some hosts, at a time when none of them knew a name other than the excluded ones. */
export interface FoundersRecord {
  /** Later records of this folder have higher numbers. */
  readonly number: number;
  readonly marks: readonly (readonly [NodeId, number])[];
  /** The shared journals whose names a host could not give. The record excludes all names in them. */
  readonly unlisted: readonly string[];
  /** What the record was written for, and is renewed for. */
  readonly voters: readonly NodeId[];
  readonly asksPeers: boolean;
}

/** A record of the register's journal. A compaction repeats changes, so applying one twice must be harmless. */
export type Change =
  | HistoryChange
  | HostChange
  | { readonly type: "mark"; readonly mark: number; readonly restoredAt: number }
  /** Without `ids`, the members are unknown. */
  | { readonly type: "group"; readonly name: string; readonly ids?: readonly NodeId[] | undefined }
  | { readonly type: "released"; readonly name: string }
  | { readonly type: "destroyed" | "excluded"; readonly hashes: readonly number[] }
  | { readonly type: "unlisted" | "listed"; readonly folder: string }
  | { readonly type: "record"; readonly record: FoundersRecord }
  /** A record lists this mark, or is about to. It replaces the host's former one. */
  | { readonly type: "recorded"; readonly host: NodeId; readonly mark: number }
  | { readonly type: "replaced"; readonly mark: number }
  /** Drops all records, and the names that they exclude. */
  | { readonly type: "unrecorded" }
  /** Drops the destroyed names. It must follow a new mark. */
  | { readonly type: "forget" };

const recordsMax = 256;
const marksMax = 4_096;
const hashesPerChange = 4_096;
const changesPerPart = 256;

/** What the register keeps on the disk. */
export class Stored {
  /** 0 in an empty register. */
  mark = 0;
  restoredAt = 0;
  readonly groups: Map<string, readonly NodeId[] | undefined> = new Map();
  readonly unlisted: Set<string> = new Set();
  /** The hashes of names that other hosts knew. All records share them. */
  readonly excluded: Set<number> = new Set();
  /** The latest mark of each host in the records of any host, and the marks before those. */
  readonly recorded: Map<NodeId, number> = new Map();
  readonly replaced: Set<number> = new Set();
  readonly histories: StoredHistories = new StoredHistories();
  readonly hosts: StoredHosts = new StoredHosts();
  /** The hashes of all names that this folder knows or has inherited. While the mark stays, the list only grows, so peers can read it in pages. */
  names: number[] = [];
  /** The items of `names`, each with its name while the group is here or inherited. */
  #listed: Map<number, string | undefined> = new Map();
  #known: Set<number> = new Set();
  readonly #destroyed: Set<number> = new Set();
  /** The latest first. */
  #records: { readonly record: FoundersRecord; readonly marks: ReadonlyMap<NodeId, number> }[] = [];

  get destroyedCount(): number {
    return this.#destroyed.size;
  }

  get records(): readonly FoundersRecord[] {
    return this.#records.map(({ record }) => record);
  }

  knows(hash: number): boolean {
    return this.#known.has(hash);
  }

  nameOf(hash: number): string | undefined {
    return this.#listed.get(hash);
  }

  hasDestroyed(hash: number): boolean {
    return this.#destroyed.has(hash);
  }

  /** A group that has only waited lists no ids. */
  hasData(name: string): boolean {
    return this.groups.has(name) && this.groups.get(name)?.length !== 0;
  }

  /** All marks of the latest record that lists these voters. With `name`, the record must also lack that name. */
  marksOf(voters: readonly NodeId[], name?: string): ReadonlyMap<NodeId, number> | undefined {
    const found = this.#records.find(({ marks }) => voters.every((id) => marks.has(id)));
    if (found === undefined || name === undefined) return found?.marks;
    const isExcluded = this.excluded.has(hashOf(name)) || found.record.unlisted.includes(folderOf(name));
    return isExcluded ? undefined : found.marks;
  }

  /** The changes that note the marks of a record. */
  *changesFor(marks: Iterable<readonly [NodeId, number]>): Iterable<Change> {
    for (const [host, mark] of marks) {
      const former = this.recorded.get(host);
      if (former === mark || this.replaced.has(mark)) continue;
      if (former !== undefined) yield { type: "replaced", mark: former };
      yield { type: "recorded", host, mark };
    }
  }

  apply(change: Change): void {
    switch (change.type) {
      case "mark":
        if (change.mark !== this.mark) {
          this.#dropRecords();
          this.#shortenList();
        }
        this.mark = change.mark;
        this.restoredAt = change.restoredAt;
        return;
      case "group":
        this.groups.set(change.name, change.ids);
        this.#known.add(hashOf(change.name));
        this.#list(hashOf(change.name), change.name);
        return;
      case "released":
        this.groups.delete(change.name);
        this.histories.own.delete(change.name);
        this.histories.inherited.delete(change.name);
        this.#list(hashOf(change.name), undefined);
        this.apply({ type: "destroyed", hashes: [hashOf(change.name)] });
        return;
      case "destroyed":
        for (const hash of change.hashes) {
          this.#destroyed.add(hash);
          this.#known.add(hash);
          this.#list(hash, this.nameOf(hash));
        }
        return;
      case "excluded":
        for (const hash of change.hashes) this.excluded.add(hash);
        return;
      case "unlisted":
        this.unlisted.add(change.folder);
        return;
      case "listed":
        this.unlisted.delete(change.folder);
        return;
      case "record":
        this.#add(change.record);
        return;
      case "recorded":
        this.hosts.apply({ ...change, type: "folder" });
        if (this.recorded.set(change.host, change.mark).size > marksMax) deleteOldest(this.recorded);
        return;
      case "replaced":
        if (this.replaced.add(change.mark).size > marksMax) deleteOldest(this.replaced);
        return;
      case "unrecorded":
        this.#dropRecords();
        this.excluded.clear();
        return;
      case "forget":
        this.#destroyed.clear();
        this.#known = new Set([...this.groups.keys()].map(hashOf));
        this.#shortenList();
        return;
      case "history":
      case "ended":
      case "inherited":
        this.histories.apply(change);
        if (change.type === "inherited" && change.bequest) this.#list(hashOf(change.name), change.name);
        return;
      case "removed":
      case "surveyed":
      case "folder":
        this.hosts.apply(change);
    }
  }

  #list(hash: number, name: string | undefined): void {
    if (!this.#listed.has(hash)) this.names.push(hash);
    this.#listed.set(hash, name);
  }

  #shortenList(): void {
    const isNeeded = (hash: number, name = ""): boolean =>
      this.knows(hash) || this.histories.inherited.has(name);
    this.#listed = new Map([...this.#listed].filter(([hash, name]) => isNeeded(hash, name)));
    this.names = [...this.#listed.keys()];
  }

  #dropRecords(): void {
    this.#records = [];
    this.hosts.surveyed.clear();
  }

  #add(record: FoundersRecord): void {
    const marks = new Map(record.marks);
    if (record.unlisted.length === 0)
      for (const host of marks.keys()) this.hosts.apply({ type: "surveyed", host });
    const others = this.#records.filter(
      (old) => old.record.number > record.number || !old.record.marks.every(([id]) => marks.has(id)),
    );
    this.#records = [{ record, marks }, ...others]
      .sort((one, other) => other.record.number - one.record.number)
      .slice(0, recordsMax);
  }

  /** The approximate number of changes in `parts`. */
  get size(): number {
    const marks = this.recorded.size + this.replaced.size + this.hosts.size + this.histories.size;
    return this.groups.size + this.#records.length + marks + (this.#destroyed.size + this.excluded.size) / 64;
  }

  /** The whole state. Each part is read when it is requested. */
  *parts(): Iterable<readonly Change[]> {
    yield [
      { type: "mark", mark: this.mark, restoredAt: this.restoredAt },
      ...[...this.unlisted].map((folder): Change => ({ type: "unlisted", folder })),
      ...hashChanges("destroyed", this.#destroyed),
      ...hashChanges("excluded", this.excluded),
      ...[...this.replaced].map((mark): Change => ({ type: "replaced", mark })),
      ...[...this.recorded].map(([host, mark]): Change => ({ type: "recorded", host, mark })),
      ...this.hosts.changes(),
      ...this.records.map((record): Change => ({ type: "record", record })),
    ];
    const part: Change[] = [];
    for (const [name, ids] of this.groups)
      if (part.push({ type: "group", name, ids }) === changesPerPart) yield part.splice(0);
    for (const change of this.histories.changes())
      if (part.push(change) === changesPerPart) yield part.splice(0);
    if (part.length > 0) yield part;
  }
}

export function* hashChanges(type: "destroyed" | "excluded", given: Iterable<number>): Iterable<Change> {
  const hashes = [...given];
  for (let at = 0; at < hashes.length; at += hashesPerChange)
    yield { type, hashes: hashes.slice(at, at + hashesPerChange) };
}

export function folderOf(name: string): string {
  return name.slice(0, Math.max(0, name.indexOf("/")));
}

/** 53 bits. Hashes are stored, so they must never change. A collision only makes a group need all its voters. */
export function hashOf(name: string): number {
  return 2 ** 32 * (hash32(name, 1) >>> 11) + hash32(name, 2);
}
