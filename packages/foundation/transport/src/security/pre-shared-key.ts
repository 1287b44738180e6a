import { createHmac, hkdfSync, randomBytes, timingSafeEqual } from "node:crypto";

const nonceBytes = 16;

/**
 * The key of a secret for TLS. A client names its key by an identity, which travels unencrypted. The identity is a random nonce
 * and its HMAC. So no two connections show the same identity, and no table leads from an identity to its secret.
 */
export class PreSharedKey {
  readonly psk: Buffer;
  readonly #identityKey: Buffer;

  constructor(seed: Uint8Array) {
    const derive = (label: string): Buffer => Buffer.from(hkdfSync("sha256", seed, "", label, 32));
    this.psk = derive("coterie tls key");
    this.#identityKey = derive("coterie tls identity");
  }

  newIdentity(): string {
    return this.#identityOf(randomBytes(nonceBytes)).toString("base64url");
  }

  hasIdentity(identity: string): boolean {
    const given = Buffer.from(identity, "base64url");
    const wanted = this.#identityOf(given.subarray(0, nonceBytes));
    return given.length === wanted.length && timingSafeEqual(given, wanted);
  }

  #identityOf(nonce: Buffer): Buffer {
    return Buffer.concat([nonce, createHmac("sha256", this.#identityKey).update(nonce).digest()]);
  }
}
