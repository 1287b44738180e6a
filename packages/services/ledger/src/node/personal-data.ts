import { randomBytes } from "node:crypto";
import type { Disk } from "@coterie/ports";
import { type Entry, entryBytes } from "../core/entries/entry.ts";
import { isSaltedHash, saltBytes, saltedHash, withDigits } from "../core/entries/salted-hash.ts";
import { LedgerDamagedError, LedgerOptionError, PersonalDataNotHereError } from "../errors.ts";
import { readFile } from "./public-files.ts";

/** Personal data is stored next to the log, never in it. */
export const personalFolder = "personal";

/**
 * Personal data that must be erasable, stored outside of the append-only log. Entries contain only a salted hash, which
 * reveals nothing once the data and the salt are erased. In a shared ledger, only the member that added the data has it.
 * On the others, `read`, `disclose` and `erase` reject with `PersonalDataNotHereError`.
 */
export interface PersonalData {
  /** Stores data and returns its salted hash for use in an entry. Resolves once the data is durable. */
  add(data: Entry): Promise<string>;
  /** Returns the data that belongs to a salted hash, or `undefined` if it was erased. */
  read(hash: string): Promise<Uint8Array | undefined>;
  /** Returns a text with the data and salt. Others can pass it to `verifyDisclosed` to check the data against the log. */
  disclose(hash: string): Promise<string | undefined>;
  /** Erases the data and its salt, but not copies such as backups. Resolves with false if there was no data. */
  erase(hash: string): Promise<boolean>;
}

/** Stores each item in a separate file, so that erasing an item does not affect other items. */
export class PersonalFiles implements PersonalData {
  readonly #disk: Disk;
  readonly #folders: Set<string> = new Set();
  readonly #hasPeers: (() => boolean) | undefined;

  /** Only a shared ledger has `hasPeers`. There, erased data leaves an empty file, which tells it from the data of other members. */
  constructor(disk: Disk, hasPeers?: () => boolean) {
    this.#disk = disk;
    this.#hasPeers = hasPeers;
  }

  #refuseIfShared(hash: string): void {
    if (this.#hasPeers?.())
      throw new PersonalDataNotHereError(
        `This member of the shared ledger has no record of the personal data ${hash}, which another member may have. Call the member that added it. If that member throws this error too, the data was erased before release 2.0.`,
      );
  }

  async add(data: Entry): Promise<string> {
    const salted = Buffer.concat([randomBytes(saltBytes), entryBytes(data)]);
    const hash = saltedHash(salted);
    const { folder, path } = placeOf(hash);
    if (!this.#folders.has(folder)) await this.#disk.createFolder(folder);
    this.#folders.add(folder);
    {
      await using file = await this.#disk.open(path, { create: true });
      await file.write(0, [salted]);
      await file.sync();
    }
    await this.#disk.syncFolder(folder);
    return hash;
  }

  async read(hash: string): Promise<Uint8Array | undefined> {
    return (await this.#salted(hash))?.subarray(saltBytes);
  }

  async disclose(hash: string): Promise<string | undefined> {
    const salted = await this.#salted(hash);
    return salted && Buffer.from(salted).toString("base64");
  }

  async #salted(hash: string): Promise<Uint8Array | undefined> {
    const { path } = placeOf(hash);
    const salted = await readFile(this.#disk, path);
    if (salted === undefined) this.#refuseIfShared(hash);
    // If the file has zeros, a crash interrupted `erase` after it had overwritten the file.
    if (salted === undefined || salted.every((byte) => byte === 0)) return undefined;
    if (saltedHash(salted) !== hash)
      throw new LedgerDamagedError(`The personal data in ${path} was changed.`);
    return salted;
  }

  /** Returns whether a file matches the hash in its name, or was erased. */
  async isWhole(folder: string, name: string): Promise<boolean> {
    const hash = withDigits(folder + name);
    if (!isSaltedHash(hash)) return false;
    return this.#salted(hash).then(
      () => true,
      (error) => {
        if (error instanceof LedgerDamagedError) return false;
        throw error;
      },
    );
  }

  async erase(hash: string): Promise<boolean> {
    const { folder, path } = placeOf(hash);
    try {
      await using file = await this.#disk.open(path);
      const size = await file.size();
      // Removing or truncating the file alone would leave its bytes on the disk.
      await file.write(0, [new Uint8Array(size)]);
      await file.sync();
      if (this.#hasPeers) {
        await file.truncate(0);
        await file.sync();
        return size > 0;
      }
    } catch (error) {
      if ((error as { code?: unknown }).code !== "FILE_NOT_FOUND") throw error;
      this.#refuseIfShared(hash);
      return false;
    }
    await this.#disk.remove(path);
    await this.#disk.syncFolder(folder);
    return true;
  }
}

/** The files are spread over 256 folders. */
function placeOf(hash: string): { folder: string; path: string } {
  if (!isSaltedHash(hash))
    throw new LedgerOptionError(`Expected a salted hash from \`personal.add\`, not ${JSON.stringify(hash)}.`);
  const digits = hash.slice(hash.indexOf(":") + 1);
  const folder = `${personalFolder}/${digits.slice(0, 2)}`;
  return { folder, path: `${folder}/${digits.slice(2)}` };
}
