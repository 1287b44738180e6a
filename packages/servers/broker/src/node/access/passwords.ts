import { createHash, timingSafeEqual } from "node:crypto";
import type { HashingAlgorithm, PasswordHash } from "../../core/access/records.ts";

export const saltBytes = 4;

/** The length of each algorithm's hash. */
export const hashBytes: Readonly<Record<HashingAlgorithm, number>> = { sha256: 32, sha512: 64, md5: 16 };

/** Hashes a password as RabbitMQ does, so that both accept each other's definitions. */
export function hashPassword(
  password: string,
  salt: Uint8Array,
  hashingAlgorithm: HashingAlgorithm,
): PasswordHash {
  const hash = createHash(hashingAlgorithm).update(salt).update(password).digest();
  return { passwordHash: Buffer.concat([salt, hash]).toString("base64"), hashingAlgorithm };
}

export function isPassword(password: string, { passwordHash, hashingAlgorithm }: PasswordHash): boolean {
  const known = Buffer.from(passwordHash, "base64");
  const salt = known.subarray(0, saltBytes);
  const given = Buffer.from(hashPassword(password, salt, hashingAlgorithm).passwordHash, "base64");
  return password !== "" && given.length === known.length && timingSafeEqual(given, known);
}
