import type { Bench } from "@coterie/bench";

/** The ring of another package. */
export interface PeerRing {
  owner(key: string): unknown;
  owners?(key: string, count: number): unknown;
  add(id: string): void;
  remove(id: string): void;
}

export type MakeRing = (ids: readonly string[]) => PeerRing;

interface ConsistentHash {
  add(node: string): void;
  remove(node: string): void;
  get(key: string, count?: number): string | string[];
}

interface Hashring {
  add(node: string): void;
  remove(node: string): void;
  get(key: string): string;
}

interface EffectModule {
  HashRing: {
    make(): object;
    add(ring: object, node: object): void;
    remove(ring: object, node: object): void;
    get(ring: object, key: string): object;
  };
  PrimaryKey: { symbol: string };
}

/** A CommonJS package is exported as `default`. */
async function load<T>(bench: Bench, name: string): Promise<T | undefined> {
  const module = await bench.peer<{ default?: T }>(name);
  return (module?.default ?? module) as T | undefined;
}

/** Rings of other npm packages, with their default options. */
export async function peerRings(bench: Bench): Promise<Record<string, MakeRing | undefined>> {
  const consistentHash = await load<new () => ConsistentHash>(bench, "consistent-hash");
  const hashring = await load<new (ids: readonly string[]) => Hashring>(bench, "hashring");
  const effect = await bench.peer<EffectModule>("effect");
  return {
    "consistent-hash": consistentHash && ((ids) => consistentHashRing(new consistentHash(), ids)),
    hashring: hashring && ((ids) => hashringRing(new hashring(ids))),
    effect: effect && ((ids) => effectRing(effect, ids)),
  };
}

function consistentHashRing(ring: ConsistentHash, ids: readonly string[]): PeerRing {
  for (const id of ids) ring.add(id);
  return {
    owner: (key) => ring.get(key),
    owners: (key, count) => ring.get(key, count),
    // It sorts its points at the next lookup, which is therefore part of the measurement.
    add: (id) => {
      ring.add(id);
      ring.get(id);
    },
    remove: (id) => {
      ring.remove(id);
      ring.get(id);
    },
  };
}

function hashringRing(ring: Hashring): PeerRing {
  return { owner: (key) => ring.get(key), add: (id) => ring.add(id), remove: (id) => ring.remove(id) };
}

function effectRing({ HashRing, PrimaryKey }: EffectModule, ids: readonly string[]): PeerRing {
  const ring = HashRing.make();
  const nodes = new Map<string, object>();
  const add = (id: string): void => {
    nodes.set(id, { id, [PrimaryKey.symbol]: () => id });
    HashRing.add(ring, nodes.get(id)!);
  };
  for (const id of ids) add(id);
  return {
    owner: (key) => (HashRing.get(ring, key) as { id: string }).id,
    add,
    remove: (id) => HashRing.remove(ring, nodes.get(id)!),
  };
}

/** rendezvous-hash computes an MD5 for every node. Its nodes are the keys of an object. */
export async function peerRendezvous(
  bench: Bench,
  ids: readonly string[],
): Promise<((key: string) => string) | undefined> {
  const select = await load<(key: string, nodes: Record<string, string>) => string>(bench, "rendezvous-hash");
  const nodes = Object.fromEntries(ids.map((id) => [id, id]));
  return select && ((key) => select(key, nodes));
}

/** skeleton-rendezvous arranges the nodes in a tree, so a lookup hashes only some of them. */
export async function peerSkeleton(
  bench: Bench,
  ids: readonly string[],
): Promise<((key: string) => string) | undefined> {
  const Skeleton = await load<new (options: { sites: string[] }) => { findSite(key: string): string }>(
    bench,
    "skeleton-rendezvous",
  );
  const skeleton = Skeleton && new Skeleton({ sites: [...ids] });
  return skeleton && ((key) => skeleton.findSite(key));
}

/** jumphash hashes strings with SHA-1 and computes with big-number objects. */
export async function peerJump(
  bench: Bench,
  ids: readonly string[],
): Promise<((key: string) => string) | undefined> {
  const jump = await load<(key: string, buckets: number) => number>(bench, "jumphash");
  return jump && ((key) => ids[jump(key, ids.length)]!);
}
