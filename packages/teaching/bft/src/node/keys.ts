import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  hash,
  type KeyObject,
  sign,
  verify,
} from "node:crypto";
import type { Signatures } from "../core/signatures.ts";
import { OptionError } from "../errors.ts";

/** A member's key pair. Share the public key with all members, and keep the private key secret. */
export interface Keys {
  readonly publicKey: string;
  readonly privateKey: string;
}

/** Creates an ed25519 key pair. */
export function createKeys(): Keys {
  const { privateKey } = generateKeyPairSync("ed25519");
  const der = privateKey.export({ format: "der", type: "pkcs8" });
  return { publicKey: publicOf(privateKey), privateKey: der.toString("base64url") };
}

function publicOf(key: KeyObject): string {
  return createPublicKey(key).export({ format: "jwk" }).x!;
}

export function sha256(bytes: Uint8Array): string {
  return hash("sha256", bytes, "base64url");
}

/** Number of cached public keys. Parsing a key takes a third as long as verifying a signature. */
const cachedMax = 1_000;
const cached: Map<string, KeyObject> = new Map();

function keyOf(publicKey: string): KeyObject {
  const known = cached.get(publicKey);
  if (known) return known;
  const key = createPublicKey({ key: { kty: "OKP", crv: "Ed25519", x: publicKey }, format: "jwk" });
  if (cached.size >= cachedMax) cached.clear();
  cached.set(publicKey, key);
  return key;
}

/** Whether the signature was made with this public key's private key. */
export function isSignedBy(publicKey: string, text: string, signature: Uint8Array): boolean {
  try {
    return verify(null, Buffer.from(text), keyOf(publicKey), signature);
  } catch {
    return false;
  }
}

/** Signs with ed25519 and hashes with SHA-256, using node:crypto. */
export class Ed25519Signatures implements Signatures {
  readonly publicKey: string;
  readonly #key: KeyObject;
  readonly hash: (bytes: Uint8Array) => string = sha256;
  readonly verify: typeof isSignedBy = isSignedBy;

  /** Throws `OptionError`. */
  constructor(encoded: string) {
    try {
      this.#key = createPrivateKey({ key: Buffer.from(encoded, "base64url"), format: "der", type: "pkcs8" });
      this.publicKey = publicOf(this.#key);
    } catch (cause) {
      throw new OptionError("privateKey must be a private key from createKeys.", { cause });
    }
  }

  sign(text: string): Uint8Array {
    return sign(null, Buffer.from(text), this.#key);
  }
}
