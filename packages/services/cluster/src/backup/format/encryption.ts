import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from "node:crypto";
import { plainValue, unquote } from "@coterie/options";
import { ClusterBackupError } from "../../errors.ts";
import { newerBackup } from "./backup-file.ts";

/*
 * An object has a byte with the format's version, 8 bytes that identify the key, a random salt, the data encrypted with
 * AES-256-GCM, and the tag. Each object has its own key, derived from the salt, so the nonce is constant. The tag also covers the
 * object's name. In version 2, the data is compressed, and the tag covers the version too.
 */
const [plainFormat, compressedFormat] = [1, 2];
const [saltAt, dataAt, tagBytes] = [9, 41, 16];
const nonce = Buffer.alloc(12);

export class WrongKeyError extends ClusterBackupError {}

const derive = (key: string, salt: Uint8Array, use: string, bytes: number): Buffer =>
  Buffer.from(hkdfSync("sha256", key, salt, `coterie backup ${use}`, bytes));

const idOf = (key: string): Buffer => derive(key, Buffer.alloc(0), "key id", saltAt - 1);

export const isCompressed = (object: Uint8Array): boolean => object[0] === compressedFormat;

const coveredBy = (object: Uint8Array, name: string): Buffer =>
  Buffer.from(isCompressed(object) ? `${compressedFormat} ${name}` : name);

/** The texts that a program may get when it reads this key from a file or a variable. */
function* formsOf(key: string): Iterable<string> {
  const ends = ["", "\n", "\r\n", "\r", " ", "\t"];
  for (const plain of new Set([unquote(key), plainValue(key)]))
    for (const start of ["", "\uFEFF", " ", "\n"])
      for (const quote of ["", '"', "'"])
        for (const end of ends) for (const last of ends) yield start + quote + plain + quote + end + last;
}

/**
 * Encrypts and authenticates the objects of a backup. It reads objects whose key differs only in white space or quotes around it.
 * It writes with exactly the given key.
 */
export class Encryption {
  readonly #key: string;
  readonly #id: Buffer;
  /** The forms of the key, by their ids. */
  #forms: ReadonlyMap<string, string> | undefined;

  constructor(key: string) {
    this.#key = key;
    this.#id = idOf(key);
  }

  #keyOf(id: Uint8Array): string | undefined {
    if (this.#id.equals(id)) return this.#key;
    this.#forms ??= new Map(Array.from(formsOf(this.#key), (form) => [idOf(form).join(), form]));
    return this.#forms.get(id.join());
  }

  /** `chunks` must be compressed. */
  seal(name: string, chunks: readonly Uint8Array[]): Buffer {
    const format = Buffer.of(compressedFormat);
    const salt = randomBytes(dataAt - saltAt);
    const cipher = createCipheriv("aes-256-gcm", derive(this.#key, salt, "object", 32), nonce);
    cipher.setAAD(coveredBy(format, name));
    const data = chunks.map((chunk) => cipher.update(chunk));
    return Buffer.concat([format, this.#id, salt, ...data, cipher.final(), cipher.getAuthTag()]);
  }

  /** Throws `ClusterBackupError`. `place` names the object in errors. */
  open(name: string, bytes: Uint8Array, place: string): Buffer {
    const isComplete = bytes.length >= dataAt + tagBytes;
    const isKnown = bytes[0] === plainFormat || isCompressed(bytes);
    const key = isKnown ? this.#keyOf(bytes.subarray(1, saltAt)) : undefined;
    const data = isComplete ? this.#decrypt(key ?? this.#key, name, bytes) : undefined;
    const isOwn = key !== undefined;
    if (data && isOwn) return data;
    if (data || isOwn || !isComplete || bytes[0] === 0)
      throw new ClusterBackupError(`${place} is damaged, or was written under another name.`);
    if (!isKnown) throw newerBackup(undefined, `${place} is damaged or has a newer format`);
    throw new WrongKeyError(
      `${place} was encrypted with another key. Set backup.key (COTERIE_BACKUP_KEY) to the key of that backup, or restore.key (COTERIE_RESTORE_KEY) for a restore alone.`,
    );
  }

  #decrypt(backupKey: string, name: string, bytes: Uint8Array): Buffer | undefined {
    const key = derive(backupKey, bytes.subarray(saltAt, dataAt), "object", 32);
    const decipher = createDecipheriv("aes-256-gcm", key, nonce);
    decipher.setAAD(coveredBy(bytes, name)).setAuthTag(bytes.subarray(-tagBytes));
    const data = decipher.update(bytes.subarray(dataAt, -tagBytes));
    try {
      decipher.final();
      return data;
    } catch {
      return undefined;
    }
  }
}
