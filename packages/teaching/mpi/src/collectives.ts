import { isBytes } from "@coterie/node-kit";
import type { Combine } from "./communicator.ts";
import { isNumbers, type Members, recvList, sendList } from "./lists.ts";
import type { Numbers } from "./operators.ts";

/** A position in a binomial tree with root 0. A child's position has one more bit set, below its parent's lowest set bit. */
interface Place {
  readonly parent: number | undefined;
  /** The largest subtree comes first. Each subtree covers the positions from `at` up to, but not including, `until`. */
  readonly children: readonly { readonly at: number; readonly until: number }[];
}

/** Returns the parent and children of a position in a binomial tree with `size` positions. */
function placeOf(place: number, size: number): Place {
  let bit = 1;
  while (bit < size && (place & bit) === 0) bit *= 2;
  const children: { at: number; until: number }[] = [];
  for (let below = bit / 2; below >= 1; below /= 2)
    if (place + below < size) children.push({ at: place + below, until: Math.min(place + 2 * below, size) });
  return { parent: place === 0 ? undefined : place - bit, children };
}

/** Converts between ranks and positions in a tree with any root. */
function turned(root: number, size: number) {
  return {
    place: (rank: number): number => (rank - root + size) % size,
    rank: (place: number): number => (place + root) % size,
  };
}

const nothing: Uint8Array = new Uint8Array(0);

/** Dissemination: in round k, each process sends to rank + 2^k. After the last round, each knows that all have arrived. */
export async function barrier({ rank, size, send, recv }: Members): Promise<void> {
  for (let distance = 1; distance < size; distance *= 2) {
    const told = recv((rank - distance + size) % size);
    await Promise.all([send(nothing, (rank + distance) % size), told]);
  }
}

/** Byte arrays of at least this length are split, so that the root sends them once instead of once per child. */
const longBytes = 1 << 19;

/** The message that is sent down the tree: a typed array, other data, or the length of a long byte array that is sent in parts. */
type Announced<T> = Numbers | { readonly data: T } | { readonly length: number; readonly isBuffer: boolean };

/** Broadcasts along a binomial tree. Long byte arrays are split into parts, which are passed round a ring. */
export async function broadcast<T>(members: Members, data: T | undefined, root: number): Promise<T> {
  const { rank, size, send, recv } = members;
  const { place, rank: rankAt } = turned(root, size);
  const { parent, children } = placeOf(place(rank), size);
  const isLong = isBytes(data) && data.length >= longBytes && size > 2;
  const own: Announced<T> = isLong
    ? { length: data.length, isBuffer: Buffer.isBuffer(data) }
    : isNumbers(data)
      ? data
      : { data: data as T };
  const announced = parent === undefined ? own : await recv<Announced<T>>(rankAt(parent));
  await Promise.all(children.map(({ at }) => send(announced, rankAt(at))));
  if (isNumbers(announced)) return announced as T;
  if ("data" in announced) return announced.data;
  const whole = await aroundTheRing(members, data as Uint8Array | undefined, announced.length, root);
  return (announced.isBuffer && rank !== root ? Buffer.from(whole.buffer) : whole) as T;
}

/** The root sends one part to each process, and each process passes on the parts that it receives. */
async function aroundTheRing(
  { rank, size, send, recv }: Members,
  data: Uint8Array | undefined,
  length: number,
  root: number,
): Promise<Uint8Array> {
  const { place, rank: rankAt } = turned(root, size);
  const partLength = Math.ceil(length / size);
  const part = (bytes: Uint8Array, at: number): Uint8Array =>
    bytes.subarray(at * partLength, Math.min((at + 1) * partLength, length));
  const whole = rank === root ? data! : new Uint8Array(length);
  const mine = place(rank);
  if (rank === root)
    await Promise.all(Array.from({ length: size - 1 }, (_, i) => send(part(data!, i + 1), rankAt(i + 1))));
  else part(whole, mine).set(await recv<Uint8Array>(root));
  for (let step = 0; step < size - 1; step++) {
    const going = (mine - step + size) % size;
    const coming = (mine - step - 1 + size) % size;
    const received = recv<Uint8Array>(rankAt((mine - 1 + size) % size));
    const [bytes] = await Promise.all([received, send(part(whole, going), rankAt((mine + 1) % size))]);
    if (rank !== root) part(whole, coming).set(bytes);
  }
  return whole;
}

/** Distributes the parts along a binomial tree: each child receives the parts of its subtree. */
export async function scatter<T>(
  members: Members,
  parts: readonly T[] | undefined,
  root: number,
): Promise<T> {
  const { rank, size } = members;
  const { place, rank: rankAt } = turned(root, size);
  const mine = place(rank);
  const { parent, children } = placeOf(mine, size);
  const below =
    parent === undefined
      ? Array.from({ length: size }, (_, at) => parts![rankAt(at)]!)
      : await recvList<T>(members, rankAt(parent));
  await Promise.all(
    children.map(({ at, until }) => sendList(members, below.slice(at - mine, until - mine), rankAt(at))),
  );
  return below[0]!;
}

/** Collects the parts along a binomial tree: each process adds the parts of its subtree to its own part. */
export async function gather<T>(members: Members, part: T, root: number): Promise<readonly T[] | undefined> {
  const { rank, size } = members;
  const { place, rank: rankAt } = turned(root, size);
  const { parent, children } = placeOf(place(rank), size);
  const below = await Promise.all(children.map(({ at }) => recvList<T>(members, rankAt(at))));
  // Reversed, because the smallest subtree has the positions after this process's position.
  const parts = [part, ...below.reverse().flat()];
  if (parent !== undefined) return void (await sendList(members, parts, rankAt(parent)));
  return Array.from({ length: size }, (_, other) => parts[place(other)]!);
}

/** Gathers the parts at rank 0, and sends them back down the same tree. */
export async function allgather<T>(members: Members, part: T): Promise<readonly T[]> {
  const { parent, children } = placeOf(members.rank, members.size);
  const parts = (await gather(members, part, 0)) ?? (await recvList<T>(members, parent!));
  await Promise.all(children.map(({ at }) => sendList(members, parts, at)));
  return parts;
}

/** Combines values along a binomial tree with root 0, to keep the order of ranks. The requested root then gets the result. */
export async function reduce<T>(
  { rank, size, send, recv }: Members,
  value: T,
  combine: Combine<T>,
  root: number,
): Promise<T | undefined> {
  const { parent, children } = placeOf(rank, size);
  let result = value;
  for (const { at } of [...children].reverse()) result = combine(result, await recv<T>(at));
  if (parent !== undefined) await send(result, parent);
  else if (root !== 0) await send(result, root);
  if (rank !== root) return undefined;
  return root === 0 ? result : recv<T>(0);
}

/**
 * Recursive doubling: in round k, two neighbouring groups of 2^k processes exchange their results and combine them in the same
 * order, so that all processes get exactly the same result. If the size is not a power of two, some pairs act as one process.
 */
export async function allreduce<T>(members: Members, value: T, combine: Combine<T>): Promise<T> {
  const { rank, size, send, recv } = members;
  const groups = 2 ** Math.floor(Math.log2(size));
  const paired = 2 * (size - groups);
  if (rank < paired && rank % 2 === 1) {
    await send(value, rank - 1);
    return recv<T>(rank - 1);
  }
  let result = rank < paired ? combine(value, await recv<T>(rank + 1)) : value;
  const group = rank < paired ? rank / 2 : rank - paired / 2;
  const rankOf = (other: number): number => (2 * other < paired ? 2 * other : other + paired / 2);
  for (let distance = 1; distance < groups; distance *= 2) {
    const other = group ^ distance;
    const received = recv<T>(rankOf(other));
    const [theirs] = await Promise.all([received, send(result, rankOf(other))]);
    result = other < group ? combine(theirs, result) : combine(result, theirs);
  }
  if (rank < paired) await send(result, rank + 1);
  return result;
}

/** In round k, each process receives the values that rank - 2^k has combined so far. */
export async function scan<T>(
  { rank, size, send, recv }: Members,
  value: T,
  combine: Combine<T>,
): Promise<T> {
  let result = value;
  for (let distance = 1; distance < size; distance *= 2) {
    const sent = rank + distance < size ? send(result, rank + distance) : undefined;
    const [, theirs] = await Promise.all([sent, rank >= distance ? recv<T>(rank - distance) : undefined]);
    if (rank >= distance) result = combine(theirs as T, result);
  }
  return result;
}
