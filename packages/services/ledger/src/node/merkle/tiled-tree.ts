import { equalBytes } from "@coterie/ports";
import { emptyRoot, type Hash } from "../../core/merkle/hashes.ts";
import { type FullTile, TreeEdge } from "../../core/merkle/merkle-tree.ts";
import type { ConsistencyProof, InclusionProof } from "../../core/merkle/proofs.ts";
import type { Range } from "../../core/merkle/subtrees.ts";
import { consistencyPath, hashOf, inclusionPath, subtreesOf } from "../../core/merkle/subtrees.ts";
import { hashesAt, placeOf, Tile, type TilePlace, tilePath, tileWidth } from "../../core/merkle/tiles.ts";
import { LedgerDamagedError } from "../../errors.ts";
import type { PublicFile, PublicFiles } from "../public-files.ts";
import { LruCache } from "./lru-cache.ts";

/** Maximum number of cached tiles, of about 60 KB each. */
const tilesCached = 64;

const keyOf = ({ level, index }: TilePlace): string => `${level}/${index}`;

/** The Merkle tree of a ledger. The tree's right edge is in memory, and all other tiles are in files that never change. */
export class TiledTree {
  readonly #files: PublicFiles;
  readonly #edge: TreeEdge;
  /** Full tiles that have no file yet. */
  readonly #unpublished: Map<string, FullTile> = new Map();
  readonly #read: LruCache<Tile> = new LruCache(tilesCached);

  constructor(files: PublicFiles, edge: TreeEdge) {
    this.#files = files;
    this.#edge = edge;
  }

  /** Opens the published tree with `size` entries. */
  static async open(files: PublicFiles, size: number): Promise<TiledTree> {
    const tiles: Tile[] = [];
    for (let level = 0; hashesAt(level, size) > 0; level++) {
      const hashes = hashesAt(level, size);
      const width = hashes % tileWidth;
      const place = { level, index: Math.floor(hashes / tileWidth) };
      const tile = width === 0 ? new Tile() : await files.readTile(place, width);
      if (tile === undefined) throw damaged(tilePath(level, place.index, width));
      tiles.push(tile);
    }
    return new TiledTree(files, TreeEdge.from(size, tiles));
  }

  get size(): number {
    return this.#edge.size;
  }

  add(leaf: Hash): void {
    for (const full of this.#edge.add(leaf)) this.#unpublished.set(keyOf(full), full);
  }

  /** Returns the root over the first `size` entries. `size` must not be less than the published size. */
  root(size: number = this.size): Hash {
    if (size === 0) return emptyRoot;
    return hashOf({ start: 0, end: size }, (subtree) => {
      const place = placeOf(subtree);
      return this.#inMemory(place)!.at(place.height, place.position);
    });
  }

  /** Returns the root of an earlier state of the tree. */
  async rootOf(size: number): Promise<Hash> {
    return size === 0 ? emptyRoot : (await this.#hashesOf([{ start: 0, end: size }]))[0]!;
  }

  async inclusion(index: number, size: number): Promise<InclusionProof> {
    return { index, size, hashes: await this.#hashesOf(inclusionPath(index, size)) };
  }

  async consistency(from: number, to: number): Promise<ConsistencyProof> {
    return { from, to, hashes: from === 0 ? [] : await this.#hashesOf(consistencyPath(from, to)) };
  }

  async leaf(index: number): Promise<Hash> {
    return (await this.#hashesOf([{ start: index, end: index + 1 }]))[0]!;
  }

  async #hashesOf(ranges: readonly Range[]): Promise<Hash[]> {
    const places = new Map(
      ranges
        .flatMap(subtreesOf)
        .map(placeOf)
        .map((place) => [keyOf(place), place]),
    );
    const tiles = new Map<string, Tile>();
    for (const [key, place] of places) tiles.set(key, this.#inMemory(place) ?? (await this.#fromFile(place)));
    return ranges.map((range) =>
      hashOf(range, (subtree) => {
        const place = placeOf(subtree);
        return tiles.get(keyOf(place))!.at(place.height, place.position);
      }),
    );
  }

  #inMemory(place: TilePlace): Tile | undefined {
    const growing = this.#edge.growing(place.level);
    return growing?.index === place.index ? growing.tile : this.#unpublished.get(keyOf(place))?.tile;
  }

  #fromFile(place: TilePlace): Promise<Tile> {
    return this.#read.get(keyOf(place), async () => {
      const tile = await this.#files.readTile(place);
      if (tile === undefined || !equalBytes(tile.root!, await this.#rootAbove(place)))
        throw damaged(tilePath(place.level, place.index));
      return tile;
    });
  }

  /** The root of a full tile, as the level above stores it. That level is verified too, up to the signed root. */
  async #rootAbove({ level, index }: TilePlace): Promise<Hash> {
    const above = { level: level + 1, index: Math.floor(index / tileWidth) };
    return (this.#inMemory(above) ?? (await this.#fromFile(above))).at(0, index % tileWidth);
  }

  /** Returns the tiles that must be written to publish the first `size` entries: new full tiles, and the partial tiles. */
  unwritten(size: number): { readonly full: readonly FullTile[]; readonly partial: readonly PublicFile[] } {
    const full = [...this.#unpublished.values()].filter(
      ({ level, index }) => index < hashesAt(level + 1, size),
    );
    const partial: PublicFile[] = [];
    for (let level = 0; hashesAt(level, size) > 0; level++) {
      const hashes = hashesAt(level, size);
      const [index, width] = [Math.floor(hashes / tileWidth), hashes % tileWidth];
      if (width === 0) continue;
      const tile = this.#inMemory({ level, index })!;
      partial.push({ path: tilePath(level, index, width), bytes: () => tile.encode(width) });
    }
    return { full, partial };
  }

  /** Called when these tiles have been written to files. */
  written(tiles: readonly FullTile[]): void {
    for (const tile of tiles) this.#unpublished.delete(keyOf(tile));
  }
}

function damaged(path: string): LedgerDamagedError {
  return new LedgerDamagedError(`The file ${path} is missing or damaged. Run \`auditLedger\` for details.`);
}
