import { randomBytes, scrypt, timingSafeEqual } from "node:crypto";
import { promisify } from "node:util";

const derive = promisify<string, Buffer, number, Buffer>(scrypt);
const saltBytes = 16;
const hashBytes = 32;

/** Returns the salted hash to store for a password. */
export async function hashPassword(password: string): Promise<string> {
  const salt = randomBytes(saltBytes);
  const hash = await derive(password, salt, hashBytes);
  return `scrypt:${salt.toString("base64url")}:${hash.toString("base64url")}`;
}

export async function isPassword(password: string, kept: string): Promise<boolean> {
  // Users from a snapshot of etcd keep their bcrypt hashes until their passwords change.
  if (kept.startsWith("$2")) return (await import("bcryptjs")).compare(password, kept);
  const [, salt = "", hash = ""] = kept.split(":");
  const wanted = Buffer.from(hash, "base64url");
  const given = await derive(password, Buffer.from(salt, "base64url"), hashBytes);
  return wanted.length === given.length && timingSafeEqual(wanted, given);
}
