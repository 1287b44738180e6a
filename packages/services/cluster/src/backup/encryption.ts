import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from "node:crypto";
import { ClusterBackupError } from "../errors.ts";
import { newerBackup } from "./backup-file.ts";

/*
 * An object has a byte with the format's version, 8 bytes that identify the key, a random salt, the data encrypted with
 * AES-256-GCM, and the tag. Each object has its own key, derived from the salt, so the nonce is constant. The tag also covers the
 * object's name.
 */
const format = 1;
const [saltAt, dataAt, tagBytes] = [9, 41, 16];
const nonce = Buffer.alloc(12);

export class WrongKeyError extends ClusterBackupError {}

/** Encrypts and authenticates the objects of a backup. */
export class Encryption {
  readonly #key: string;
  readonly #start: Buffer;

  constructor(key: string) {
    this.#key = key;
    this.#start = Buffer.concat([Buffer.of(format), this.#derive(Buffer.alloc(0), "key id", saltAt - 1)]);
  }

  #derive(salt: Uint8Array, use: string, bytes: number): Buffer {
    return Buffer.from(hkdfSync("sha256", this.#key, salt, `coterie backup ${use}`, bytes));
  }

  seal(name: string, chunks: readonly Uint8Array[]): Buffer {
    const salt = randomBytes(dataAt - saltAt);
    const cipher = createCipheriv("aes-256-gcm", this.#derive(salt, "object", 32), nonce);
    cipher.setAAD(Buffer.from(name));
    const data = chunks.map((chunk) => cipher.update(chunk));
    return Buffer.concat([this.#start, salt, ...data, cipher.final(), cipher.getAuthTag()]);
  }

  /** Throws `ClusterBackupError`. `place` names the object in errors. */
  open(name: string, bytes: Uint8Array, place: string): Buffer {
    const isComplete = bytes.length >= dataAt + tagBytes;
    const data = isComplete ? this.#decrypt(name, bytes) : undefined;
    const isOwn = this.#start.equals(bytes.subarray(0, saltAt));
    if (data && isOwn) return data;
    if (data || isOwn || !isComplete || bytes[0] === 0)
      throw new ClusterBackupError(`${place} is damaged, or was written under another name.`);
    if (bytes[0] !== format) throw newerBackup(undefined, `${place} is damaged or has a newer format`);
    throw new WrongKeyError(
      `${place} was encrypted with another key. Set backup.key (COTERIE_BACKUP_KEY) to the key of that backup.`,
    );
  }

  #decrypt(name: string, bytes: Uint8Array): Buffer | undefined {
    const key = this.#derive(bytes.subarray(saltAt, dataAt), "object", 32);
    const decipher = createDecipheriv("aes-256-gcm", key, nonce);
    decipher.setAAD(Buffer.from(name)).setAuthTag(bytes.subarray(-tagBytes));
    const data = decipher.update(bytes.subarray(dataAt, -tagBytes));
    try {
      decipher.final();
      return data;
    } catch {
      return undefined;
    }
  }
}
