import {
  createPrivateKey,
  createPublicKey,
  hash,
  type KeyObject,
  randomBytes,
  sign,
  verify,
} from "node:crypto";
import { OptionError } from "@coterie/options";
import { isHash } from "../core/headers/hash.ts";
import type { Owner } from "../core/ledger/transaction.ts";

/** The secret of a key. It is not assignable to `PublicOwner`; a plain string is assignable to both. */
export type Secret = string & { readonly keyRole?: "secret" };

/** An `Owner` as an argument, where a `Secret` is a type error. */
export type PublicOwner = Owner & { readonly keyRole?: "public" };

/** A key that can spend the coins of `owner`. */
export interface Key {
  readonly owner: Owner;
  /** Gives access to the coins, so keep it secret. A new one starts with `secret-`. `createKey(secret)` restores the key. */
  readonly secret: Secret;
  sign(bytes: Uint8Array): Uint8Array;
}

// The fixed prefixes of the standard formats for Ed25519 keys (RFC 8410). The 32 bytes of the key follow the prefix.
const secretPrefix = Buffer.from("302e020100300506032b657004220420", "hex");
const ownerPrefix = Buffer.from("302a300506032b6570032100", "hex");

const secretMark = "secret-";
/** Hashes of the latest secrets without the mark that this process has restored. Such a secret looks like an owner. */
const unmarked: Set<string> = new Set();
const unmarkedMax = 1_000;

/** Throws `OptionError` if the value is a secret. Coins that are paid to a secret are lost, and the chain publishes it. */
export function refuseSecret(owner: unknown): void {
  if (typeof owner === "string" && (owner.startsWith(secretMark) || unmarked.has(hash("sha256", owner))))
    throw new OptionError(
      "Expected the `owner` of a key, but this is its `secret`. Keep the secret private.",
    );
}

/** Creates a random key, or restores a key from its secret. Throws `OptionError`. */
export function createKey(secret: Secret = secretMark + randomBytes(32).toString("hex")): Key {
  const digits =
    typeof secret === "string" && secret.startsWith(secretMark) ? secret.slice(secretMark.length) : secret;
  if (!isHash(digits))
    throw new OptionError(
      "A secret must have 64 lower-case hexadecimal digits, with or without `secret-` before them.",
    );
  if (digits === secret) unmarked.add(hash("sha256", secret));
  if (unmarked.size > unmarkedMax) unmarked.delete(unmarked.values().next().value!);
  const der = Buffer.concat([secretPrefix, Buffer.from(digits, "hex")]);
  const key = createPrivateKey({ key: der, format: "der", type: "pkcs8" });
  const owner = createPublicKey(key).export({ format: "der", type: "spki" }).subarray(ownerPrefix.length);
  return { owner: owner.toString("hex"), secret, sign: (bytes) => sign(null, bytes, key) };
}

/** Cached public keys. Parsing a key takes a third as long as verifying a signature. */
const cached: Map<Owner, KeyObject> = new Map();
const cachedMax = 1_000;

function keyOf(owner: Owner): KeyObject {
  const key =
    cached.get(owner) ??
    createPublicKey({
      key: Buffer.concat([ownerPrefix, Buffer.from(owner, "hex")]),
      format: "der",
      type: "spki",
    });
  if (cached.size >= cachedMax) cached.clear();
  cached.set(owner, key);
  return key;
}

export function isSignedBy(owner: Owner, bytes: Uint8Array, signature: Uint8Array): boolean {
  return verify(null, bytes, keyOf(owner), signature);
}
