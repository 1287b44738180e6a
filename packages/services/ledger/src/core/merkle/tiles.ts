import { type Hash, hashBytes, nodeHash } from "./hashes.ts";
import type { Subtree } from "./subtrees.ts";

/** A tile covers eight levels of the tree. Only the 256 hashes of the lowest level are stored. */
const tileHeight = 8;
export const tileWidth = 256;

/** Identifies a tile. `level` counts levels of tiles, not levels of the tree. */
export interface TilePlace {
  readonly level: number;
  readonly index: number;
}

/** A part of the tree with eight levels, which grows to the right until it is full. */
export class Tile {
  /** Row 0 has the stored hashes, and row 8 the root of a full tile. */
  readonly #rows: Hash[][] = Array.from({ length: tileHeight + 1 }, () => []);

  get width(): number {
    return this.#rows[0]!.length;
  }

  get hashes(): readonly Hash[] {
    return this.#rows[0]!;
  }

  /** The root; `undefined` until the tile is full. */
  get root(): Hash | undefined {
    return this.#rows[tileHeight]![0];
  }

  /** Adds a hash, and the hashes of full subtrees that it completes. */
  add(hash: Hash): void {
    let added = hash;
    for (const row of this.#rows) {
      row.push(added);
      if (row.length % 2 === 1) return;
      added = nodeHash(row.at(-2)!, added);
    }
  }

  /** Returns the hash of a full subtree in this tile. */
  at(height: number, index: number): Hash {
    return this.#rows[height]![index]!;
  }

  /** Returns the content of the tile's file with the first `width` hashes. */
  encode(width: number = this.width): Uint8Array {
    const bytes = new Uint8Array(width * hashBytes);
    for (let i = 0; i < width; i++) bytes.set(this.hashes[i]!, i * hashBytes);
    return bytes;
  }

  /** Parses a tile's file. Returns `undefined` if it is invalid. */
  static decode(bytes: Uint8Array): Tile | undefined {
    if (bytes.length % hashBytes !== 0 || bytes.length > tileWidth * hashBytes) return undefined;
    const tile = new Tile();
    for (let at = 0; at < bytes.length; at += hashBytes) tile.add(bytes.subarray(at, at + hashBytes));
    return tile;
  }
}

/** Returns the tile that contains a subtree's hash, and the position of the hash in the tile. */
export function placeOf({ level, index }: Subtree): TilePlace & { height: number; position: number } {
  const height = level % tileHeight;
  const across = 2 ** (tileHeight - height);
  return {
    level: Math.floor(level / tileHeight),
    index: Math.floor(index / across),
    height,
    position: index % across,
  };
}

/** Returns the total number of hashes in the tiles of a level, for a tree with `size` entries. */
export function hashesAt(level: number, size: number): number {
  return Math.floor(size / tileWidth ** level);
}

/**
 * Returns the path of a tile's file in the public folder: `tile/0/x001/234`, or `tile/0/x001/235.p/17` for a partial tile
 * with 17 hashes. The level `entries` has the entries themselves.
 */
export function tilePath(level: number | "entries", index: number, width: number = tileWidth): string {
  const groups = [String(index % 1_000).padStart(3, "0")];
  for (let rest = Math.floor(index / 1_000); rest > 0; rest = Math.floor(rest / 1_000))
    groups.unshift(`x${String(rest % 1_000).padStart(3, "0")}`);
  return `tile/${level}/${groups.join("/")}${width < tileWidth ? `.p/${width}` : ""}`;
}

/** Returns the paths of the partial tiles of a checkpoint with this size. */
export function partialPaths(size: number): string[] {
  const paths =
    size % tileWidth > 0 ? [tilePath("entries", Math.floor(size / tileWidth), size % tileWidth)] : [];
  for (let level = 0; hashesAt(level, size) > 0; level++) {
    const hashes = hashesAt(level, size);
    if (hashes % tileWidth > 0)
      paths.push(tilePath(level, Math.floor(hashes / tileWidth), hashes % tileWidth));
  }
  return paths;
}

/** Returns the folders with the partial versions of the last full tile of each level. */
export function completedFolders(size: number): string[] {
  const folders: string[] = [];
  for (let level = 0; hashesAt(level + 1, size) > 0; level++) {
    const index = hashesAt(level + 1, size) - 1;
    folders.push(`${tilePath(level, index)}.p`);
    if (level === 0) folders.push(`${tilePath("entries", index)}.p`);
  }
  return folders;
}
