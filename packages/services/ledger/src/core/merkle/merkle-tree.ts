import { emptyRoot, type Hash, leafHash } from "./hashes.ts";
import type { ConsistencyProof, InclusionProof } from "./proofs.ts";
import { consistencyPath, hashOf, inclusionPath, type Range, type Subtree } from "./subtrees.ts";
import { hashesAt, placeOf, Tile, type TilePlace, tileWidth } from "./tiles.ts";

/** A tile that has all its hashes. */
export interface FullTile extends TilePlace {
  readonly tile: Tile;
}

/** The right edge of a tree: the partial tile of each level. Adding entries needs no other tiles. */
export class TreeEdge {
  readonly #growing: { index: number; tile: Tile }[] = [];
  size = 0;

  /** Returns the partial tile of a level, or `undefined` if the tree has no such level yet. */
  growing(level: number): { readonly index: number; readonly tile: Tile } | undefined {
    return this.#growing[level];
  }

  /** Adds a leaf. Returns the tiles that became full, which are no longer part of the edge. */
  add(leaf: Hash): FullTile[] {
    const full: FullTile[] = [];
    this.size++;
    for (let level = 0, hash: Hash | undefined = leaf; hash !== undefined; level++) {
      this.#growing[level] ??= { index: 0, tile: new Tile() };
      const { index, tile } = this.#growing[level]!;
      tile.add(hash);
      hash = tile.root;
      if (hash === undefined) break;
      full.push({ level, index, tile });
      this.#growing[level] = { index: index + 1, tile: new Tile() };
    }
    return full;
  }

  /** Restores an edge. `tiles` are the partial tiles from level 0 up. */
  static from(size: number, tiles: readonly Tile[]): TreeEdge {
    const edge = new TreeEdge();
    edge.size = size;
    for (const [level, tile] of tiles.entries())
      edge.#growing.push({ index: Math.floor(hashesAt(level, size) / tileWidth), tile });
    return edge;
  }
}

/** The Merkle tree of RFC 6962 in memory, for up to a few million entries. */
export class MerkleTree {
  readonly #edge: TreeEdge = new TreeEdge();
  readonly #full: Tile[][] = [];

  get size(): number {
    return this.#edge.size;
  }

  /** Adds an entry and returns its index. */
  append(entry: Uint8Array): number {
    return this.appendHash(leafHash(entry));
  }

  appendHash(leaf: Hash): number {
    for (const { level, tile } of this.#edge.add(leaf)) {
      if (this.#full.length === level) this.#full.push([]);
      this.#full[level]!.push(tile);
    }
    return this.size - 1;
  }

  /** Returns the root of the tree over the first `size` entries. */
  root(size: number = this.size): Hash {
    this.#check(size, this.size);
    return size === 0 ? emptyRoot : this.#hashOf({ start: 0, end: size });
  }

  inclusion(index: number, size: number = this.size): InclusionProof {
    this.#check(size, this.size);
    this.#check(index, size - 1);
    return { index, size, hashes: inclusionPath(index, size).map((range) => this.#hashOf(range)) };
  }

  consistency(from: number, to: number = this.size): ConsistencyProof {
    this.#check(to, this.size);
    this.#check(from, to);
    const path = from === 0 ? [] : consistencyPath(from, to);
    return { from, to, hashes: path.map((range) => this.#hashOf(range)) };
  }

  #hashOf(range: Range): Hash {
    return hashOf(range, (subtree) => this.#at(subtree));
  }

  #at(subtree: Subtree): Hash {
    const { level, index, height, position } = placeOf(subtree);
    const tile = this.#full[level]?.[index] ?? this.#edge.growing(level)!.tile;
    return tile.at(height, position);
  }

  #check(value: number, max: number): void {
    if (!Number.isSafeInteger(value) || value < 0 || value > max)
      throw new RangeError(`${value} is outside of this tree, which has ${this.size} entries`);
  }
}
