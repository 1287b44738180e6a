import { createHmac, createPrivateKey, createPublicKey, diffieHellman, type KeyObject } from "node:crypto";
import { fromZ85, type SecurityOptions, sharedKeysOf } from "./keys.ts";

const label = "coterie link 2";

/**
 * Proves which node has made a connection. ZeroMQ's CURVE proves the server's key to the client, but tells the server only that
 * some admitted key has connected. CURVE keys are X25519 keys, so two nodes can compute the same secret, each from its own
 * secret key and the other's public key. Each Hello contains an HMAC, under this secret, of its own bytes and the routing id of
 * the connection. Only the receiver sees the routing id, and it is never reused.
 */
export class Proofs {
  readonly #own: KeyObject;
  readonly #secrets = new Map<string, Buffer>();
  /** For the node's further secrets. */
  readonly #others: readonly Proofs[];
  readonly #publicKey: string;

  constructor(security: SecurityOptions) {
    const { publicKey, secretKey, peers } = security;
    this.#publicKey = publicKey;
    this.#others = sharedKeysOf(security)
      .slice(1)
      .map((keys) => new Proofs({ ...keys, peers }));
    const x = fromZ85(publicKey).toString("base64url");
    const d = fromZ85(secretKey).toString("base64url");
    this.#own = createPrivateKey({ key: { kty: "OKP", crv: "X25519", x, d }, format: "jwk" });
  }

  /** The proof for a Hello between this node and the owner of that public key, in either direction. */
  of(publicKey: string, routingId: string, hello: Uint8Array): Buffer {
    return createHmac("sha256", this.#secret(publicKey))
      .update(label)
      .update(`${routingId.length} ${routingId}`)
      .update(hello)
      .digest();
  }

  /** One proof for each secret that the peer may have. A peer with its own key has only one. */
  all(publicKey: string, routingId: string, hello: Uint8Array): Buffer[] {
    const others = publicKey === this.#publicKey ? this.#others : [];
    return [
      this.of(publicKey, routingId, hello),
      ...others.map((other) => other.of(other.#publicKey, routingId, hello)),
    ];
  }

  #secret(publicKey: string): Buffer {
    const known = this.#secrets.get(publicKey);
    if (known !== undefined) return known;
    const x = fromZ85(publicKey).toString("base64url");
    const other = createPublicKey({ key: { kty: "OKP", crv: "X25519", x }, format: "jwk" });
    const secret = diffieHellman({ privateKey: this.#own, publicKey: other });
    this.#secrets.set(publicKey, secret);
    return secret;
  }
}
