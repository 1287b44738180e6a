import { compareBytes, type Disk } from "@coterie/ports";
import { crc32 } from "#node/journal/checksum";
import {
  AtomicFileCorruptError,
  AtomicFileFailedError,
  InvalidOptionError,
  isDamage,
  isFileNotFound,
} from "../errors.ts";
import { lacksBytes } from "../lacks-bytes.ts";
import { parentOf } from "../path.ts";

const valueBytesMax = 1024 * 1024;
/** The header's fields, with four bytes each: magic, version, length of the value, checksum of all these and the value. */
const headerBytes = 16;
const magic = 0x6d6f7461; // "atom"
const version = 1;

/** A small durable value, such as a node's identity. After a crash the file contains the old value or the new one. */
export interface AtomicFile {
  /** The durable value; `undefined` if no value was ever stored. */
  readonly value: Uint8Array | undefined;
  /**
   * Replaces the value, which may have up to 1 MiB, and resolves once the new value is durable. Calls take effect in order.
   * Rejects with `InvalidOptionError` if the value is too long. Rejects with `AtomicFileFailedError` if the disk has failed:
   * all later calls then reject as well, until the file is opened again.
   */
  replace(value: Uint8Array): Promise<void>;
  /**
   * Reads the file. If it is missing or no longer contains the value, writes the value again and resolves with what was wrong.
   * Rejects like `replace`. Every file from `openAtomicFile` has this method.
   */
  repair?(): Promise<Error | undefined>;
}

/** Options of `openAtomicFile`. */
export interface AtomicFileOptions {
  /** Opens a damaged file as one without a value, for data that the caller can get elsewhere. Default: false. */
  readonly discardsDamage?: boolean;
}

/**
 * Opens an atomic file, which need not exist, and creates its folder if necessary. The caller must ensure that the file is
 * open only once at a time. Rejects with `AtomicFileCorruptError` if the file is damaged.
 */
export async function openAtomicFile(
  disk: Disk,
  path: string,
  { discardsDamage = false }: AtomicFileOptions = {},
): Promise<AtomicFile> {
  const folder = parentOf(path);
  await disk.createFolder(folder);
  await disk.remove(draftOf(path));
  // The previous process may have crashed after renaming the file, but before syncing the folder.
  await disk.syncFolder(folder);
  let value = await readAtomicFile(disk, path).catch((error: unknown) => {
    if (discardsDamage && isDamage(error)) return undefined;
    throw error;
  });
  // The caller may change the bytes that it reads, and `repair` must not store that change.
  let shown: Uint8Array | undefined;
  let last: Promise<void> = Promise.resolve();
  const replaceBy = async (next: Uint8Array): Promise<void> => {
    try {
      await store(disk, path, next);
    } catch (cause) {
      const text = `${path} could not be replaced, so it is unknown which value survives a crash`;
      throw new AtomicFileFailedError(`${text}: ${(cause as Error).message}`, { cause });
    }
    value = next;
    shown = undefined;
  };
  return {
    get value() {
      shown ??= value && Uint8Array.prototype.slice.call(value);
      return shown;
    },
    replace(given) {
      // An ArrayBuffer works here.
      if (lacksBytes(given) && given.byteLength === undefined)
        return Promise.reject(new InvalidOptionError(`the value of ${path} must be a Uint8Array`));
      if (given.length > valueBytesMax) {
        const text = `the value of ${path} must have at most ${valueBytesMax} bytes, not ${given.length}`;
        return Promise.reject(new InvalidOptionError(text));
      }
      const copy = new Uint8Array(given);
      // After a failure all later calls reject with the same error.
      last = last.then(() => replaceBy(copy));
      return last;
    },
    async repair() {
      let damage: Error | undefined;
      const finding = last.then(() => value && findDamage(disk, path, value));
      // A failed read says nothing about the value, so only the caller learns of it.
      last = Promise.all([last, finding.catch(() => undefined)]).then(async ([, found]) => {
        damage = found;
        if (found) await replaceBy(value!);
      });
      await Promise.all([last, finding]);
      return damage;
    },
  };
}

async function findDamage(disk: Disk, path: string, value: Uint8Array): Promise<Error | undefined> {
  try {
    const found = await readAtomicFile(disk, path);
    if (found && compareBytes(found, value) === 0) return undefined;
    return new AtomicFileCorruptError(path, found ? "it contains another value" : "it is missing");
  } catch (error) {
    if (isDamage(error)) return error as Error;
    throw error;
  }
}

/** Users choose the names of some files, such as `plan` and `plan.draft`. These names cannot contain `~`. */
function draftOf(path: string): string {
  return `${path}~.draft`;
}

/** Writes a draft, syncs it, renames it and syncs the folder, so the path always contains a complete value. */
async function store(disk: Disk, path: string, value: Uint8Array): Promise<void> {
  {
    await using file = await disk.open(draftOf(path), { create: true });
    await file.truncate(0);
    await file.write(0, [encode(value)]);
    await file.sync();
  }
  await disk.rename(draftOf(path), path);
  await disk.syncFolder(parentOf(path));
}

/** The value of an atomic file, without changing anything. */
export async function readAtomicFile(disk: Disk, path: string): Promise<Uint8Array | undefined> {
  try {
    await using file = await disk.open(path);
    const size = await file.size();
    if (size > headerBytes + valueBytesMax)
      throw new AtomicFileCorruptError(path, `${size} bytes are more than it can have`);
    return decode(path, await file.read(0, size));
  } catch (error) {
    if (isFileNotFound(error)) return undefined;
    throw error;
  }
}

function encode(value: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(headerBytes + value.length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, magic, true);
  view.setUint32(4, version, true);
  view.setUint32(8, value.length, true);
  view.setUint32(12, crc32(value, crc32(bytes.subarray(0, 12))), true);
  bytes.set(value, headerBytes);
  return bytes;
}

function decode(path: string, bytes: Uint8Array): Uint8Array {
  if (bytes.length < headerBytes) throw new AtomicFileCorruptError(path, `it has only ${bytes.length} bytes`);
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  const value = bytes.subarray(headerBytes);
  if (view.getUint32(0, true) !== magic) throw new AtomicFileCorruptError(path, "it is not an atomic file");
  if (view.getUint32(8, true) !== value.length)
    throw new AtomicFileCorruptError(
      path,
      `it contains ${value.length} bytes instead of ${view.getUint32(8, true)}`,
    );
  if (crc32(value, crc32(bytes.subarray(0, 12))) !== view.getUint32(12, true))
    throw new AtomicFileCorruptError(path, "its checksum is wrong");
  if (view.getUint32(4, true) !== version)
    throw new AtomicFileCorruptError(
      path,
      `it has version ${view.getUint32(4, true)} of the format, and this program reads version ${version}`,
    );
  return value;
}
