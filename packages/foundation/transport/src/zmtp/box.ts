import {
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  type KeyObject,
} from "node:crypto";
import { hsalsa, xsalsa20poly1305 } from "@noble/ciphers/salsa.js";
import { fromZ85, type KeyPair } from "../security/keys.ts";
import { ProtocolError } from "./frames.ts";

/** An X25519 key pair. */
export interface BoxKeys {
  readonly publicKey: Buffer;
  readonly privateKey: KeyObject;
}

export function permanentKeys({ publicKey, secretKey }: KeyPair): BoxKeys {
  const bytes = fromZ85(publicKey);
  const key = { ...jwkOf(bytes), d: fromZ85(secretKey).toString("base64url") };
  return { publicKey: bytes, privateKey: createPrivateKey({ key, format: "jwk" }) };
}

/** Keys for one connection. */
export function transientKeys(): BoxKeys {
  const { publicKey, privateKey } = generateKeyPairSync("x25519");
  return { publicKey: publicKey.export({ format: "der", type: "spki" }).subarray(-32), privateKey };
}

function jwkOf(publicKey: Buffer): { kty: string; crv: string; x: string } {
  return { kty: "OKP", crv: "X25519", x: publicKey.toString("base64url") };
}

const sigma = words(Buffer.from("expand 32-byte k"));

function words(bytes: Uint8Array): Uint32Array {
  return new Uint32Array(Uint8Array.from(bytes).buffer);
}

/** NaCl's `crypto_box` between two key pairs. A nonce is given as a text and the bytes that complete it to 24 bytes. */
export class Box {
  readonly #key: Uint8Array;
  readonly #nonce = Buffer.alloc(24);

  /** Throws `ProtocolError` for a public key of low order, whose shared secret would be known to all. */
  constructor({ privateKey }: BoxKeys, theirs: Buffer) {
    let secret: Buffer;
    try {
      secret = diffieHellman({
        privateKey,
        publicKey: createPublicKey({ key: jwkOf(theirs), format: "jwk" }),
      });
    } catch {
      throw new ProtocolError("a public key is invalid");
    }
    const key = new Uint32Array(8);
    hsalsa(sigma, words(secret), new Uint32Array(4), key);
    this.#key = new Uint8Array(key.buffer);
  }

  seal(prefix: string, nonce: Uint8Array, plain: Uint8Array): Uint8Array {
    return this.#cipher(prefix, nonce).encrypt(plain);
  }

  /** Throws `ProtocolError` if the box was not sealed with this key and nonce. */
  open(prefix: string, nonce: Uint8Array, sealed: Uint8Array): Buffer {
    try {
      const plain = this.#cipher(prefix, nonce).decrypt(sealed);
      return Buffer.from(plain.buffer, plain.byteOffset, plain.length);
    } catch {
      throw new ProtocolError("a box cannot be opened");
    }
  }

  #cipher(prefix: string, nonce: Uint8Array): ReturnType<typeof xsalsa20poly1305> {
    this.#nonce.set(nonce, this.#nonce.write(prefix, "latin1"));
    return xsalsa20poly1305(this.#key, this.#nonce);
  }
}
