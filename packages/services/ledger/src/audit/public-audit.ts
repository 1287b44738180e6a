import { equalBytes } from "@coterie/ports";
import { readBundle } from "../core/entries/bundle.ts";
import { compareEntries, type Difference, hashText } from "../core/entries/compare-entries.ts";
import { leafHash } from "../core/merkle/hashes.ts";
import { hashesAt, type Tile, tilePath, tileWidth } from "../core/merkle/tiles.ts";
import type { PublicFiles } from "../node/public-files.ts";
import type { RawFinding } from "./finding.ts";

/** A finding with the hash of the unexpected entry, which is used to find out whether the entry was moved. */
interface PendingFinding extends RawFinding {
  readonly found?: string | undefined;
}

/** Compares the entries in all public files with their hashes, and each tile with its hash one level above, up to the root. */
export class PublicAudit {
  readonly #files: PublicFiles;
  readonly #size: number;
  readonly #facts: PendingFinding[] = [];
  /** Hashes of entries at unexpected positions, with their original index, or -1 if the original index is unknown. */
  readonly #misplaced: Map<string, number> = new Map();

  constructor(files: PublicFiles, size: number) {
    this.#files = files;
    this.#size = size;
  }

  async run(): Promise<readonly RawFinding[]> {
    // Partial tiles are checked first, because a running ledger removes them after a while.
    for (const index of [Math.floor(this.#size / tileWidth), ...this.#full(0)])
      await this.#checkEntries(index);
    for (let level = 0; hashesAt(level + 1, this.#size) > 0; level++) await this.#checkLevel(level);
    return this.#withMoves();
  }

  *#full(level: number): Iterable<number> {
    for (let index = 0; index < hashesAt(level + 1, this.#size); index++) yield index;
  }

  #width(level: number, index: number): number {
    return Math.min(tileWidth, hashesAt(level, this.#size) - index * tileWidth);
  }

  async #tile(level: number, index: number): Promise<Tile | undefined> {
    const width = this.#width(level, index);
    const tile = await this.#files.readTile({ level, index }, width);
    // If the partial tile is missing, the full tile has the same hashes.
    return tile ?? (width < tileWidth ? await this.#files.readTile({ level, index }) : undefined);
  }

  async #checkEntries(index: number): Promise<void> {
    const width = this.#width(0, index);
    if (width === 0) return;
    const first = index * tileWidth;
    const file = tilePath("entries", index, width);
    const exact = await this.#files.read(file);
    const bytes = exact ?? (await this.#files.read(tilePath("entries", index)));
    if (bytes === undefined) {
      this.#facts.push({ what: "deleted", first, last: first + width - 1, file });
      return;
    }
    const tile = await this.#tile(0, index);
    if (tile === undefined) {
      this.#facts.push({ what: "damaged", file: tilePath(0, index, width) });
      return;
    }
    const { entries, rest } = readBundle(bytes);
    const present = (exact ? entries : entries.slice(0, width)).map((entry) => hashText(leafHash(entry)));
    const recorded = tile.hashes.slice(0, width).map(hashText);
    const differences = compareEntries(recorded, present);
    if (rest > 0 && differences.length === 0) this.#facts.push({ what: "damaged", file });
    for (const difference of differences) this.#addDifference(difference, first, file);
  }

  #addDifference({ change, at, found }: Difference, first: number, file: string): void {
    if (found !== undefined) this.#misplaced.set(found, -1);
    const index = first + at;
    this.#facts.push({ what: change, first: index, last: index, file, found });
  }

  /** Compares full tiles with their hashes in the level above. */
  async #checkLevel(level: number): Promise<void> {
    let above: Tile | undefined;
    const growing = Math.floor(hashesAt(level + 1, this.#size) / tileWidth);
    if (this.#width(level + 1, growing) > 0 && !(await this.#tile(level + 1, growing)))
      this.#facts.push({
        what: "damaged",
        file: tilePath(level + 1, growing, this.#width(level + 1, growing)),
      });
    for (const index of this.#full(level)) {
      if (index % tileWidth === 0) above = await this.#tile(level + 1, index / tileWidth);
      const tile = await this.#tile(level, index);
      const recorded = above?.hashes[index % tileWidth];
      const file = tilePath(level, index);
      if (tile === undefined && level > 0) this.#facts.push({ what: "damaged", file });
      if (tile?.root === undefined || recorded === undefined || equalBytes(tile.root, recorded)) continue;
      const entries = tileWidth ** (level + 1);
      this.#facts.push({ what: "rewritten", first: index * entries, last: (index + 1) * entries - 1, file });
    }
  }

  /** Finds out which unexpected entries were moved. The hash of a moved entry is recorded at another index. */
  async #withMoves(): Promise<readonly RawFinding[]> {
    for (let index = 0; this.#misplaced.size > 0 && index * tileWidth < this.#size; index++) {
      const hashes = (await this.#tile(0, index))?.hashes ?? [];
      for (const [i, hash] of hashes.entries())
        if (this.#misplaced.get(hashText(hash)) === -1)
          this.#misplaced.set(hashText(hash), index * tileWidth + i);
    }
    return this.#facts.map(({ found, ...fact }): RawFinding => {
      const holds = found === undefined ? -1 : this.#misplaced.get(found)!;
      return holds >= 0 && fact.what !== "inserted" ? { ...fact, what: "moved", holds } : fact;
    });
  }
}
