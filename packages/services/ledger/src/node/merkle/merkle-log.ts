import { equalBytes } from "@coterie/ports";
import { type Hash, leafHash } from "../../core/merkle/hashes.ts";
import { tilePath, tileWidth } from "../../core/merkle/tiles.ts";
import { LedgerDamagedError } from "../../errors.ts";
import type { PublicFiles } from "../public-files.ts";
import { EntryStore } from "./entry-store.ts";
import { TiledTree } from "./tiled-tree.ts";

/** The entries of a ledger and their Merkle tree. The newest entries are in memory, and all others are in public files. */
export class MerkleLog {
  readonly files: PublicFiles;
  readonly tree: TiledTree;
  readonly entries: EntryStore;

  private constructor(files: PublicFiles, tree: TiledTree, entries: EntryStore) {
    this.files = files;
    this.tree = tree;
    this.entries = entries;
  }

  /** Opens the published state with `size` entries. Rejects with `LedgerDamagedError` if its files do not match the root. */
  static async open(files: PublicFiles, size: number, root: Hash): Promise<MerkleLog> {
    const tree = await TiledTree.open(files, size);
    if (!equalBytes(tree.root(), root))
      throw new LedgerDamagedError(
        "The hashes in the public files do not match the signed root. Run `auditLedger` to find the changes.",
      );
    const merkleLog = new MerkleLog(files, tree, await EntryStore.open(files, size));
    // The entries of the last bundle are written again with each new entry, which would spread their damage.
    for (let index = size - (size % tileWidth); index < size; index++) await merkleLog.read(index);
    return merkleLog;
  }

  get size(): number {
    return this.tree.size;
  }

  add(entry: Uint8Array, leaf: Hash): void {
    this.entries.add(entry);
    this.tree.add(leaf);
  }

  async read(index: number): Promise<Uint8Array> {
    const entry = await this.entries.get(index);
    if (equalBytes(leafHash(entry), await this.tree.leaf(index))) return entry;
    const bundle = Math.floor(index / tileWidth);
    const path = tilePath("entries", bundle, Math.min(tileWidth, this.size - bundle * tileWidth));
    throw new LedgerDamagedError(
      `Entry ${index} was changed in the file ${path}. Run \`auditLedger\` to find all changes.`,
    );
  }
}
