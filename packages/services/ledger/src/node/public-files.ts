import type { Disk } from "@coterie/ports";
import { Tile, type TilePlace, tilePath, tileWidth } from "../core/merkle/tiles.ts";

/** The public part of a ledger's folder. Any static web server can serve it (C2SP tlog-tiles). */
export const publicFolder = "public";
const checkpointPath = `${publicFolder}/checkpoint`;
export const keysPath: string = `${publicFolder}/keys`;

/** Read limit, much larger than any checkpoint with its signatures. */
const checkpointBytesMax = 2 ** 20;

/** A file to write, with its content computed on demand. */
export interface PublicFile {
  readonly path: string;
  readonly bytes: () => Uint8Array;
}

/** Number of concurrent writes. Node has four threads for file operations, and the journal needs one of them. */
const writersMax = 3;

export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf("/"));

/** Returns the content of a file, up to `bytesMax`, or `undefined` if the file does not exist. */
export async function readFile(
  disk: Disk,
  path: string,
  bytesMax: number = Number.MAX_SAFE_INTEGER,
): Promise<Uint8Array | undefined> {
  try {
    await using file = await disk.open(path);
    return await file.read(0, Math.min(await file.size(), bytesMax));
  } catch (error) {
    if ((error as { code?: unknown }).code === "FILE_NOT_FOUND") return undefined;
    throw error;
  }
}

export class PublicFiles {
  readonly #disk: Disk;
  readonly #folders: Set<string> = new Set();

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /** Writes files that are not part of a checkpoint yet. Resolves once all are durable. */
  async write(files: readonly PublicFile[]): Promise<void> {
    const folders = new Set(files.map(({ path }) => parentOf(`${publicFolder}/${path}`)));
    for (const folder of folders) await this.#makeFolder(folder);
    const rest = files[Symbol.iterator]();
    const writer = async (): Promise<void> => {
      for (const { path, bytes } of rest) await this.#writeFile(`${publicFolder}/${path}`, bytes());
    };
    await Promise.all(Array.from({ length: writersMax }, writer));
    for (const folder of folders) await this.#disk.syncFolder(folder);
  }

  async #makeFolder(folder: string): Promise<void> {
    if (this.#folders.has(folder)) return;
    await this.#disk.createFolder(folder);
    this.#folders.add(folder);
  }

  async #writeFile(path: string, bytes: Uint8Array): Promise<void> {
    await using file = await this.#disk.open(path, { create: true });
    await file.write(0, [bytes]);
    // The file may be longer if a crash interrupted an earlier write.
    if ((await file.size()) > bytes.length) await file.truncate(bytes.length);
    await file.sync();
  }

  /** Replaces the checkpoint atomically, so that readers see either the old or the new checkpoint. */
  writeCheckpoint(note: string): Promise<void> {
    return this.#replaceNote(checkpointPath, note);
  }

  writeKeys(note: string): Promise<void> {
    return this.#replaceNote(keysPath, note);
  }

  async #replaceNote(path: string, note: string): Promise<void> {
    const draft = `${path}.draft`;
    await this.#makeFolder(publicFolder);
    await this.#writeFile(draft, Buffer.from(note));
    await this.#disk.rename(draft, path);
    await this.#disk.syncFolder(publicFolder);
  }

  /** An earlier process may have crashed after it renamed a note, and before it synced the folder. */
  syncNotes(): Promise<void> {
    return this.#disk.syncFolder(publicFolder);
  }

  readCheckpoint(): Promise<string | undefined> {
    return this.#readNote(checkpointPath);
  }

  readKeys(): Promise<string | undefined> {
    return this.#readNote(keysPath);
  }

  async #readNote(path: string): Promise<string | undefined> {
    const bytes = await readFile(this.#disk, path, checkpointBytesMax);
    return bytes && Buffer.from(bytes).toString("utf8");
  }

  /** Reads a tile with `width` hashes. Returns `undefined` if the file is missing or has a different size. */
  async readTile({ level, index }: TilePlace, width: number = tileWidth): Promise<Tile | undefined> {
    const bytes = await this.read(tilePath(level, index, width));
    const tile = bytes && Tile.decode(bytes);
    return tile?.width === width ? tile : undefined;
  }

  async read(path: string): Promise<Uint8Array | undefined> {
    return readFile(this.#disk, `${publicFolder}/${path}`);
  }

  /** Removes all files in these folders. */
  async empty(folders: readonly string[]): Promise<void> {
    for (const folder of folders.map((name) => `${publicFolder}/${name}`))
      for (const name of await this.#disk.list(folder)) await this.#disk.remove(`${folder}/${name}`);
  }
}
