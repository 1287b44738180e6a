// Writes files in the format of bbolt, etcd's database: a B+ tree of pages, as defined in bbolt's `page.go` and `db.go`.

const pageBytes = 4_096;
export const headBytes = 16;
export const elementBytes = 16;
export const magic = 0xed0cdaed;
export const kinds = { branch: 0x01, leaf: 0x02, meta: 0x04, freelist: 0x10 } as const;
/** The first page with data. Pages 0 to 2 are two meta pages and the freelist. */
const firstPage = 3;
const isBucket = 1;

export type Item = readonly [key: Uint8Array, value: Uint8Array];

/** A bucket and its sorted items. `items` is called twice, first for the sizes, so that the items need not be in memory. */
export interface Bucket {
  readonly name: string;
  readonly items: () => Iterable<Item>;
}

/** A leaf: several items on one page, or one item on several pages. */
interface Leaf {
  readonly count: number;
  readonly pages: number;
  readonly first: Uint8Array;
}

interface BucketLayout {
  readonly bucket: Bucket;
  readonly leaves: readonly Leaf[];
  readonly at: number;
  readonly branches: readonly Buffer[];
  readonly root: number;
}

/** Called during long work, to let other tasks run. */
export type Pause = () => Promise<void>;
const itemsAtOnce = 2_000;
const bytesAtOnce = 1 << 20;

function pagesOf(bytes: number): number {
  return Math.ceil(bytes / pageBytes);
}

async function leavesOf(bucket: Bucket, pause: Pause): Promise<Leaf[]> {
  const leaves: Leaf[] = [];
  let [bytes, count, seen, read] = [headBytes, 0, 0, 0];
  let first: Uint8Array | undefined;
  for (const [key, value] of bucket.items()) {
    const size = elementBytes + key.length + value.length;
    if (first !== undefined && bytes + size > pageBytes) {
      leaves.push({ count, pages: pagesOf(bytes), first });
      [bytes, count, first] = [headBytes, 0, undefined];
    }
    first ??= key;
    bytes += size;
    count++;
    read += size;
    if (++seen < itemsAtOnce && read < bytesAtOnce) continue;
    [seen, read] = [0, 0];
    await pause();
  }
  if (first !== undefined) leaves.push({ count, pages: pagesOf(bytes), first });
  return leaves;
}

function head(page: Buffer, id: number, kind: number, count: number): void {
  page.writeBigUInt64LE(BigInt(id), 0);
  page.writeUInt16LE(kind, 8);
  page.writeUInt16LE(count, 10);
  page.writeUInt32LE(page.length / pageBytes - 1, 12);
}

function leafPage(id: number, pages: number, items: readonly Item[], flag: number = 0): Buffer {
  const page = Buffer.alloc(pages * pageBytes);
  head(page, id, kinds.leaf, items.length);
  let data = headBytes + elementBytes * items.length;
  for (const [i, [key, value]] of items.entries()) {
    const element = headBytes + elementBytes * i;
    page.writeUInt32LE(flag, element);
    page.writeUInt32LE(data - element, element + 4);
    page.writeUInt32LE(key.length, element + 8);
    page.writeUInt32LE(value.length, element + 12);
    page.set(key, data);
    page.set(value, data + key.length);
    data += key.length + value.length;
  }
  return page;
}

interface Child {
  readonly first: Uint8Array;
  readonly id: number;
}

function branchPage(id: number, children: readonly Child[]): Buffer {
  const bytes = children.reduce((sum, { first }) => sum + elementBytes + first.length, headBytes);
  const page = Buffer.alloc(pagesOf(bytes) * pageBytes);
  head(page, id, kinds.branch, children.length);
  let data = headBytes + elementBytes * children.length;
  for (const [i, { first, id: child }] of children.entries()) {
    const element = headBytes + elementBytes * i;
    page.writeUInt32LE(data - element, element);
    page.writeUInt32LE(first.length, element + 4);
    page.writeBigUInt64LE(BigInt(child), element + 8);
    page.set(first, data);
    data += first.length;
  }
  return page;
}

const childrenMax = 64;

/** Computes the positions of a bucket's pages. The leaves start at page `at`, and the branches follow. */
async function layoutOf(bucket: Bucket, at: number, pause: Pause): Promise<BucketLayout> {
  const leaves = await leavesOf(bucket, pause);
  let next = at;
  let level = leaves.map(({ first, pages }): Child => {
    const id = next;
    next += pages;
    return { first, id };
  });
  const branches: Buffer[] = [];
  while (level.length > 1) {
    const above: Child[] = [];
    // The children are spread evenly, because bbolt panics when it rebalances below a branch with only one child.
    const count = Math.ceil(level.length / childrenMax);
    for (let i = 0; i < count; i++) {
      const children = level.slice(
        Math.floor((i * level.length) / count),
        Math.floor(((i + 1) * level.length) / count),
      );
      const page = branchPage(next, children);
      above.push({ first: children[0]!.first, id: next });
      branches.push(page);
      next += page.length / pageBytes;
    }
    level = above;
  }
  return { bucket, leaves, at, branches, root: level[0]?.id ?? 0 };
}

function endOf({ leaves, at, branches }: BucketLayout): number {
  const pages = leaves.reduce((sum, one) => sum + one.pages, 0);
  return at + pages + branches.reduce((sum, page) => sum + page.length / pageBytes, 0);
}

export function checksum(bytes: Uint8Array): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}

function metaPage(id: number, root: number, end: number): Buffer {
  const page = Buffer.alloc(pageBytes);
  head(page, id, kinds.meta, 0);
  const meta = page.subarray(headBytes);
  meta.writeUInt32LE(magic, 0);
  meta.writeUInt32LE(2, 4);
  meta.writeUInt32LE(pageBytes, 8);
  for (const [offset, value] of [
    [16, root],
    [32, 2],
    [40, end],
    [48, id],
  ] as const)
    meta.writeBigUInt64LE(BigInt(value), offset);
  meta.writeBigUInt64LE(checksum(meta.subarray(0, 56)), 56);
  return page;
}

/** A bucket's value in the root tree: the bucket's root page, or an inline page if the bucket is empty. */
function bucketValue({ root }: BucketLayout): Buffer {
  const value = Buffer.alloc(root === 0 ? 2 * headBytes : headBytes);
  value.writeBigUInt64LE(BigInt(root), 0);
  if (root === 0) value.writeUInt16LE(kinds.leaf, headBytes + 8);
  return value;
}

/** Builds a file page by page. The buckets must be sorted by name. `bytes` is the size of the file. */
export async function boltFile(
  buckets: readonly Bucket[],
  pause: Pause,
): Promise<{ readonly bytes: number; readonly pages: Iterable<Buffer> }> {
  const layouts: BucketLayout[] = [];
  let next = firstPage;
  for (const bucket of buckets) {
    const one = await layoutOf(bucket, next, pause);
    layouts.push(one);
    next = endOf(one);
  }
  const end = next + 1;
  const pages = function* (): Iterable<Buffer> {
    for (const id of [0, 1]) yield metaPage(id, next, end);
    const free = Buffer.alloc(pageBytes);
    head(free, 2, kinds.freelist, 0);
    yield free;
    for (const one of layouts) {
      const items = one.bucket.items()[Symbol.iterator]();
      let id = one.at;
      for (const { count, pages: size } of one.leaves) {
        yield leafPage(
          id,
          size,
          Array.from({ length: count }, () => items.next().value as Item),
        );
        id += size;
      }
      yield* one.branches;
    }
    const values = layouts.map((one): Item => [Buffer.from(one.bucket.name), bucketValue(one)]);
    yield leafPage(next, 1, values, isBucket);
  };
  return { bytes: end * pageBytes, pages: pages() };
}
