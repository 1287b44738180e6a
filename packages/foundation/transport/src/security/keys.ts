import { createPrivateKey, createPublicKey, generateKeyPairSync, scryptSync } from "node:crypto";
import { warnOfSetting } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import { InvalidOptionError, UnknownKeyError } from "../errors.ts";
import { strayPartOf, whyGuessable } from "./secret-flaws.ts";

/** A CURVE key pair, each key as 40 characters of Z85. */
export interface KeyPair {
  readonly publicKey: string;
  /** Keep this key secret and on the node. Any process that has the key can use the node's id. */
  readonly secretKey: string;
}

export interface SecurityOptions extends KeyPair {
  /**
   * The public key of every node that may connect. The map is read whenever a link is made: an added node can connect within
   * seconds, and a deleted node cannot make new links. The key under `*` is the key of all nodes that the map does not name.
   */
  readonly peers: ReadonlyMap<NodeId, string>;
  /** Set by `keysFromSecret` and `keysFromSecrets`: the keys of each secret. With them, the links use TLS. */
  readonly shared?: readonly SharedKeys[];
}

/** The keys that are derived from one secret. */
export interface SharedKeys extends KeyPair {
  /** Keep this key secret. It is independent of the keys for CURVE. */
  readonly tlsKey: string;
  /** @internal Set if others can guess the secret. The node then listens only on loopback. */
  readonly whyGuessable?: string;
}

/** Generates the key pair of one node. */
export function generateKeys(): KeyPair {
  // CURVE uses Curve25519 keys, which Node can generate without ZeroMQ.
  const { x, d } = generateKeyPairSync("x25519").privateKey.export({ format: "jwk" });
  return { publicKey: toZ85(Buffer.from(x!, "base64url")), secretKey: toZ85(Buffer.from(d!, "base64url")) };
}

/** The start of an X25519 private key in the format PKCS #8. The 32 bytes of the key follow. */
const privateKeyHeader = Buffer.from("302e020100300506032b656e04220420", "hex");

/**
 * Derives the keys of nodes that share a secret. Every process that knows the secret may connect, under any id. Use a long
 * random secret, because an attacker who records traffic can try out short ones. Throws `InvalidOptionError` if it has less
 * than 16 characters. Every character counts, so it warns about quotes and line breaks. With a placeholder, a node refuses to
 * listen for other machines. Takes about 0.1 s.
 */
export function keysFromSecret(secret: string): SecurityOptions {
  return keysFromSecrets([secret]);
}

/** Each secret costs a connection one more attempt. */
const secretsMax = 4;

/**
 * Like `keysFromSecret`, for a node that also connects with nodes that have other secrets, as during a rotation. The node tries
 * the secrets in their order, so put the newest first. Throws `InvalidOptionError` unless there are one to four.
 */
export function keysFromSecrets(secrets: readonly string[]): SecurityOptions {
  if (!Array.isArray(secrets) || secrets.length === 0 || secrets.length > secretsMax)
    throw new InvalidOptionError(`the secrets must be an array of 1 to ${secretsMax} texts`);
  if (secrets.some((secret) => typeof secret !== "string" || secret.length < 16))
    throw new InvalidOptionError("the secret must have at least 16 characters: use a random text");
  warnOfFlaws(secrets[0]);
  const shared = [...new Set<string>(secrets)].map(derive);
  const { publicKey, secretKey } = shared[0]!;
  return { publicKey, secretKey, peers: new Map([[anyNode, publicKey]]), shared };
}

function derive(secret: string): SharedKeys {
  // The first half does not depend on the length, and neither half reveals the other.
  const bytes = scryptSync(secret, "coterie transport", 64, { N: 2 ** 15, maxmem: 2 ** 26 });
  const seed = bytes.subarray(0, 32);
  const privateKey = createPrivateKey({
    key: Buffer.concat([privateKeyHeader, seed]),
    format: "der",
    type: "pkcs8",
  });
  const { x } = createPublicKey(privateKey).export({ format: "jwk" });
  const publicKey = toZ85(Buffer.from(x!, "base64url"));
  const keys = { publicKey, secretKey: toZ85(seed), tlsKey: toZ85(bytes.subarray(32)) };
  const reason = whyGuessable(secret);
  return reason === undefined ? keys : { ...keys, whyGuessable: reason };
}

/** The keys of the node's secrets. A program may have replaced the key pair or the peers, and then they do not count. */
export function sharedKeysOf(security: SecurityOptions | undefined): readonly SharedKeys[] {
  if (security?.shared === undefined || security.shared[0]?.secretKey !== security.secretKey) return [];
  return [...security.peers.values()].includes(security.publicKey) ? security.shared : [];
}

/** Only warns, because such a secret does no harm on loopback, and a corrected text would give other keys. */
function warnOfFlaws(secret: string): void {
  const [guessable, stray] = [whyGuessable(secret), strayPartOf(secret)];
  if (guessable !== undefined)
    warnOfSetting(
      `The secret ${guessable}, so others can guess it and read all data. Give all nodes a random secret, such as the output of "openssl rand -hex 32".`,
    );
  else if (stray !== undefined)
    warnOfSetting(`The secret ${stray}. Nodes connect only if they use exactly the same text.`);
}

const alphabet = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#";
const keyPattern = /^[0-9a-zA-Z.\-:+=^!/*?&<>()[\]{}@%$#]{40}$/;

/** Z85 (ZeroMQ RFC 32): four bytes become five characters. */
export function toZ85(bytes: Uint8Array): string {
  let text = "";
  for (let i = 0; i + 4 <= bytes.length; i += 4) {
    let value = ((bytes[i]! << 24) | (bytes[i + 1]! << 16) | (bytes[i + 2]! << 8) | bytes[i + 3]!) >>> 0;
    let group = "";
    for (let j = 0; j < 5; j++) {
      group = alphabet[value % 85]! + group;
      value = Math.floor(value / 85);
    }
    text += group;
  }
  return text;
}

/** The reverse of `toZ85`. */
export function fromZ85(text: string): Buffer {
  const bytes = Buffer.alloc((text.length / 5) * 4);
  for (let i = 0; i < text.length; i += 5) {
    let value = 0;
    for (const letter of text.slice(i, i + 5)) value = value * 85 + alphabet.indexOf(letter);
    bytes.writeUInt32BE(value, (i / 5) * 4);
  }
  return bytes;
}

function checkKey(name: string, key: string): void {
  if (!keyPattern.test(key))
    throw new InvalidOptionError(
      `${name} is not a CURVE key: use the 40 characters that generateKeys returns`,
    );
}

/** Throws `InvalidOptionError` for an invalid key. */
export function checkSecurity(security: SecurityOptions): void {
  checkKey("publicKey", security.publicKey);
  checkKey("secretKey", security.secretKey);
  for (const keys of sharedKeysOf(security))
    for (const name of ["publicKey", "secretKey", "tlsKey"] as const) checkKey(`shared.${name}`, keys[name]);
  for (const [id, key] of security.peers) checkKey(`the key of "${id}"`, key);
  if ([security.publicKey, ...security.peers.values()].includes(security.secretKey))
    throw new InvalidOptionError("this node's secretKey is given as a public key: use its publicKey there");
}

/** In `SecurityOptions.peers`: all nodes that the map does not name. It is not a valid node id. */
export const anyNode = "*";

/** The public key of a peer; undefined if it is not known. */
export function knownKey({ peers }: SecurityOptions, peer: NodeId): string | undefined {
  return peers.get(peer) ?? peers.get(anyNode);
}

/** The public key of a peer. Throws `UnknownKeyError` if it is not known. */
export function keyOf(security: SecurityOptions, peer: NodeId): string {
  const key = knownKey(security, peer);
  if (key === undefined) throw new UnknownKeyError(peer);
  return key;
}
