import { crc32 } from "node:zlib";
import { RowCache } from "./row-cache.ts";
import { type Bytes, bufferOf, type SqliteFile } from "./sqlite-file.ts";

export const keyIndexSchema: string = "CREATE TABLE nodes (id INTEGER PRIMARY KEY, record BLOB);";

/** What the index needs to continue after a restart. */
export interface KeyIndexRoot {
  readonly id: number;
  readonly checksum: number;
  readonly nextId: number;
}

/** A leaf has a number and a tag for each key. A branch has a child's id and checksum for each lower bound. */
interface Node {
  readonly id: number;
  readonly isLeaf: boolean;
  readonly keys: Bytes[];
  readonly numbers: number[];
  readonly tags: number[];
}

/** Consecutive entries of the index. They are valid until the next change. */
export interface IndexPage {
  readonly keys: readonly Bytes[];
  readonly numbers: readonly number[];
  readonly tags: readonly number[];
  /** The key at which the next page begins; null after the last page. */
  readonly next: Bytes | null;
}

/** The nodes from the root to a leaf, each with the position of a key in the node. */
type Path = { readonly node: Node; readonly at: number }[];

const headerBytes = 4;
const entryBytes = 20;
/** A node is split beyond this size, so that several nodes fit into one of SQLite's pages. */
const nodeBytesMax = 1_300;
const entriesMin = 8;
const cachedBytesMax = 4 * 2 ** 20;
const dirtyMax = 512;

/**
 * An ordered map from keys to a number and a tag (both f64), as a B+ tree whose nodes are rows in SQLite. Each branch contains the checksums of its children,
 * and the root's checksum is in memory. So a lookup notices any node that is changed, lost or outdated, and a key cannot go missing
 * unnoticed. SQLite's own indexes cannot offer this. Empty nodes are removed, but small nodes are not merged.
 */
export class KeyIndex {
  readonly #file: SqliteFile;
  #rootId: number;
  #rootChecksum: number;
  #nextId: number;
  /** Nodes that have changed since the last `flush`. The parent of such a node is here too. */
  readonly #dirty: Map<number, Node> = new Map();
  /** Verified nodes. */
  readonly #cache: RowCache<Node>;
  /** The highest `-tag` below each node that has only negative tags, as far as known. Undefined until `pageIn` is used. */
  #ceilings: Map<number, number> | undefined;
  /** The path that `get` has found, until any other node is read or changed. A change of the same key often follows. */
  #found: { readonly key: Bytes; readonly path: Path } | undefined;

  /** `cacheBytes` counts the stored size of the cached nodes. They take two to three times as much of the heap. */
  constructor(file: SqliteFile, root: KeyIndexRoot | undefined, cacheBytes: number = cachedBytesMax) {
    this.#cache = new RowCache(cacheBytes, sizeOf);
    this.#file = file;
    this.#rootChecksum = root?.checksum ?? 0;
    this.#nextId = root?.nextId ?? 1;
    this.#rootId = root?.id ?? this.#create(true, [], [], []).id;
  }

  #create(isLeaf: boolean, keys: Bytes[], numbers: number[], tags: number[]): Node {
    const node = { id: this.#nextId++, isLeaf, keys, numbers, tags };
    this.#dirty.set(node.id, node);
    return node;
  }

  #node(id: number, checksum: number, fromDisk: boolean): Node {
    this.#found = undefined;
    const dirty = this.#dirty.get(id);
    if (dirty || fromDisk) return dirty ?? this.#read(id, checksum);
    const node = this.#cache.peek(id) ?? this.#read(id, checksum);
    this.#cache.use(id, node);
    return node;
  }

  #read(id: number, checksum: number): Node {
    const record = bufferOf(this.#file.get("SELECT record FROM nodes WHERE id = ?", id)?.record);
    if (!record || record.length < headerBytes || crc32(record) !== checksum)
      throw this.#file.damaged(`node ${id} of the index is missing or has changed`);
    return decode(id, record);
  }

  #pathTo(key: Bytes, fromDisk: boolean = false): Path {
    const path: Path = [];
    for (let node = this.#node(this.#rootId, this.#rootChecksum, fromDisk); ;) {
      const at = positionIn(node, key);
      path.push({ node, at });
      if (node.isLeaf) return path;
      node = this.#node(node.numbers[at]!, node.tags[at]!, fromDisk);
    }
  }

  /** The number of a key. */
  get(key: Bytes): number | undefined {
    if (this.#found?.key !== key) this.#found = { key, path: this.#pathTo(key) };
    const { node, at } = this.#found.path.at(-1)!;
    return node.keys[at] === key ? node.numbers[at] : undefined;
  }

  /** The entries from `key` to the end of its leaf. With `fromDisk`, stored nodes are read even if they are cached. */
  page(key: Bytes, fromDisk: boolean = false): IndexPage {
    const path = this.#pathTo(key, fromDisk);
    const { node, at } = path.pop()!;
    const fork = path.findLast((step) => step.at + 1 < step.node.keys.length);
    const next = fork ? fork.node.keys[fork.at + 1]! : null;
    return { keys: node.keys.slice(at), numbers: node.numbers.slice(at), tags: node.tags.slice(at), next };
  }

  /**
   * Like `page`, but begins after the entries with a tag from `-floor` to 0, which stand for deleted keys. Nodes with only such
   * entries are read at most once. The page may go beyond `to`.
   */
  pageIn(from: Bytes, to: Bytes | null, floor: number): IndexPage {
    this.#ceilings ??= new Map();
    const first = this.#seek(this.#node(this.#rootId, this.#rootChecksum, false), from, to, floor);
    return first === undefined ? { keys: [], numbers: [], tags: [], next: null } : this.page(first);
  }

  #seek(node: Node, from: Bytes, to: Bytes | null, floor: number): Bytes | undefined {
    const { isLeaf, keys, numbers, tags } = node;
    for (let at = positionIn(node, from); at < keys.length && (to === null || keys[at]! < to); at++) {
      const ceiling = this.#ceilingAt(node, at);
      if (ceiling !== undefined && ceiling <= floor) continue;
      const found = isLeaf
        ? keys[at]
        : this.#seek(this.#node(numbers[at]!, tags[at]!, false), from, to, floor);
      if (found !== undefined) return found;
    }
    this.#noteCeiling(node);
    return undefined;
  }

  #ceilingAt({ isLeaf, numbers, tags }: Node, at: number): number | undefined {
    if (!isLeaf) return this.#ceilings!.get(numbers[at]!);
    return tags[at]! > 0 ? undefined : -tags[at]!;
  }

  #noteCeiling(node: Node): void {
    let highest = 0;
    for (let at = 0; at < node.keys.length; at++) {
      const ceiling = this.#ceilingAt(node, at);
      if (ceiling === undefined) return;
      highest = Math.max(highest, ceiling);
    }
    this.#ceilings!.set(node.id, highest);
  }

  set(key: Bytes, number: number, tag: number): void {
    const path = this.#changePathTo(key);
    const { node, at } = path.at(-1)!;
    if (node.keys[at] === key) {
      node.numbers[at] = number;
      node.tags[at] = tag;
      return;
    }
    insert(node, at, key, number, tag);
    this.#split(path);
  }

  #changePathTo(key: Bytes): Path {
    if (this.#dirty.size > dirtyMax) this.flush();
    const path = this.#found?.key === key ? this.#found.path : this.#pathTo(key);
    this.#found = undefined;
    // The ancestors of a changed leaf are marked already, and a branch has a ceiling only if all its children have one.
    const leaf = path.at(-1)!.node.id;
    if (this.#dirty.has(leaf) && !this.#ceilings?.has(leaf)) return path;
    for (const { node } of path) {
      this.#dirty.set(node.id, node);
      this.#ceilings?.delete(node.id);
    }
    return path;
  }

  #split(path: Path): void {
    for (let step = path.pop(); step; step = path.pop()) {
      const { node } = step;
      const { isLeaf, keys, numbers, tags } = node;
      if (keys.length < entriesMin || sizeOf(node) <= nodeBytesMax) return;
      const half = keys.length >> 1;
      const right = this.#create(isLeaf, keys.splice(half), numbers.splice(half), tags.splice(half));
      const bound = right.keys[0]!;
      if (!isLeaf) right.keys[0] = "";
      const parent = path.at(-1);
      if (parent) insert(parent.node, parent.at + 1, bound, right.id, 0);
      else this.#rootId = this.#create(false, ["", bound], [node.id, right.id], [0, 0]).id;
    }
  }

  /** The key must exist. */
  delete(key: Bytes): void {
    for (const { node, at } of this.#changePathTo(key).reverse()) {
      for (const column of [node.keys, node.numbers, node.tags]) column.splice(at, 1);
      if (node.keys.length > 0) {
        if (!node.isLeaf) node.keys[0] = "";
        return;
      }
      this.#dirty.delete(node.id);
      this.#cache.delete(node.id);
      this.#file.run("DELETE FROM nodes WHERE id = ?", node.id);
    }
    this.#rootId = this.#create(true, [], [], []).id;
  }

  /** Writes the changed nodes. */
  flush(): KeyIndexRoot {
    const root = this.#dirty.get(this.#rootId);
    if (root) this.#rootChecksum = this.#write(root);
    return { id: this.#rootId, checksum: this.#rootChecksum, nextId: this.#nextId };
  }

  /** Returns the node's checksum. */
  #write(node: Node): number {
    this.#dirty.delete(node.id);
    for (let i = 0; !node.isLeaf && i < node.numbers.length && this.#dirty.size > 0; i++) {
      const child = this.#dirty.get(node.numbers[i]!);
      if (child) node.tags[i] = this.#write(child);
    }
    if (this.#ceilings) this.#noteCeiling(node);
    this.#cache.use(node.id, node);
    const record = encode(node);
    this.#file.run(
      "INSERT INTO nodes VALUES (?, ?) ON CONFLICT DO UPDATE SET record = excluded.record",
      node.id,
      record,
    );
    return crc32(record);
  }
}

function insert({ keys, numbers, tags }: Node, at: number, key: Bytes, number: number, tag: number): void {
  keys.splice(at, 0, key);
  numbers.splice(at, 0, number);
  tags.splice(at, 0, tag);
}

/** The position of a key in a leaf, or of the child that may contain it. The first child of a branch has no lower bound. */
function positionIn({ isLeaf, keys }: Node, key: Bytes): number {
  const found = lowerBound(keys, key);
  return isLeaf || keys[found] === key ? found : Math.max(0, found - 1);
}

/** The position of the first key that is not less than `key`. */
function lowerBound(keys: readonly Bytes[], key: Bytes): number {
  let [low, high] = [0, keys.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keys[middle]! < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

function sizeOf({ keys }: Node): number {
  let bytes = headerBytes + keys.length * entryBytes;
  for (const key of keys) bytes += key.length;
  return bytes;
}

/** Whether the node is a leaf (u16), the number of entries (u16), each entry's number (f64), tag (f64) and key length (u32), the keys. */
function encode(node: Node): Buffer {
  const { isLeaf, keys, numbers, tags } = node;
  const record = Buffer.allocUnsafe(sizeOf(node));
  const view = new DataView(record.buffer, record.byteOffset, record.length);
  view.setUint16(0, isLeaf ? 1 : 0, true);
  view.setUint16(2, keys.length, true);
  let at = headerBytes;
  for (let i = 0; i < keys.length; i++, at += entryBytes) {
    view.setFloat64(at, numbers[i]!, true);
    view.setFloat64(at + 8, tags[i]!, true);
    view.setUint32(at + 16, keys[i]!.length, true);
  }
  record.write(keys.join(""), at, "latin1");
  return record;
}

function decode(id: number, record: Buffer): Node {
  const view = new DataView(record.buffer, record.byteOffset, record.length);
  const count = view.getUint16(2, true);
  // Arrays that grow by `push` would take up to twice the memory.
  const [keys, numbers, tags] = [new Array<Bytes>(count), new Array<number>(count), new Array<number>(count)];
  const end = headerBytes + count * entryBytes;
  const text = record.toString("latin1", end);
  for (let i = 0, at = headerBytes, from = 0; i < count; i++, at += entryBytes) {
    const to = from + view.getUint32(at + 16, true);
    numbers[i] = view.getFloat64(at, true);
    tags[i] = view.getFloat64(at + 8, true);
    keys[i] = text.slice(from, to);
    from = to;
  }
  return { id, isLeaf: view.getUint16(0, true) === 1, keys, numbers, tags };
}
