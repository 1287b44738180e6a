import { createPrivateKey, createPublicKey, randomBytes, sign, verify } from "node:crypto";
import { LedgerOptionError, NoteFormatError } from "../errors.ts";
import { isSame, sha256 } from "./hashes.ts";

/** The first byte of an encoded key specifies what the key signs (C2SP signed-note). */
const kinds = { note: 1, cosignature: 4 } as const;

export type KeyKind = keyof typeof kinds;

/** Verifies signatures of one key. */
export interface Verifier {
  readonly name: string;
  readonly kind: KeyKind;
  /** Four bytes that identify the key, together with its name. */
  readonly id: Uint8Array;
  /** The public key as text: `example.com/log+530d903a+AekyeRrm...`. */
  readonly text: string;
  verify(message: Uint8Array, signature: Uint8Array): boolean;
}

export interface Signer {
  readonly verifier: Verifier;
  sign(message: Uint8Array): Uint8Array;
}

const seedBytes = 32;
// DER prefixes of ed25519 keys (RFC 8410).
const privatePrefix = Buffer.from("302e020100300506032b657004220420", "hex");
const publicPrefix = Buffer.from("302a300506032b6570032100", "hex");
const secretPrefix = "PRIVATE+KEY+";

/** Returns whether a value is a valid key or log name. Spaces and plus signs are separators in the text formats. */
export function isKeyName(name: unknown): name is string {
  return (
    typeof name === "string" && name.length <= 200 && /^[^\s+\p{C}]+$/u.test(name) && name.isWellFormed()
  );
}

/** Creates a key in the format of Go's `sumdb/note`. Returns the secret key as text; `verifierOf` returns the public key. */
export function createKey(name: string, kind: KeyKind = "note"): string {
  if (!isKeyName(name))
    throw new LedgerOptionError(
      `A key's name must be 1 to 200 characters without spaces and "+", such as "example.com/audit", not ${JSON.stringify(name)}.`,
    );
  return secretText(name, kind, randomBytes(seedBytes));
}

function secretText(name: string, kind: KeyKind, seed: Uint8Array): string {
  const { id } = signerOf(name, kind, seed).verifier;
  return `${secretPrefix}${name}+${hex(id)}+${base64([kinds[kind]], seed)}`;
}

/** Returns the public key as text, which others need to verify signatures. Send it to them through a trusted channel. */
export function verifierOf(secret: string): string {
  return readSigner(secret).verifier.text;
}

export function isSecretKey(text: string): boolean {
  return text.startsWith(secretPrefix);
}

/** Throws `NoteFormatError` if the text is not a secret key. */
export function readSigner(secret: string): Signer {
  const { name, id, kind, bytes } = readKey(secret, secretPrefix);
  const signer = signerOf(name, kind, bytes);
  if (!isSame(signer.verifier.id, id)) throw new NoteFormatError(`The secret key of ${name} is damaged.`);
  return signer;
}

/** Throws `NoteFormatError` if the text is not a verifier key. */
export function readVerifier(text: string): Verifier {
  const { name, id, kind, bytes } = readKey(text, "");
  const verifier = verifierFrom(name, kind, bytes);
  if (!isSame(verifier.id, id)) throw new NoteFormatError(`The verifier key of ${name} is damaged.`);
  return verifier;
}

function readKey(
  text: string,
  prefix: string,
): { name: string; id: Uint8Array; kind: KeyKind; bytes: Uint8Array } {
  const what = prefix === "" ? "verifier" : "secret";
  const rest = typeof text === "string" && text.startsWith(prefix) ? text.slice(prefix.length) : "";
  const [, name, id, data] = /^([^\s+]+)\+([0-9a-f]{8})\+([A-Za-z0-9+/]+=*)$/.exec(rest) ?? [];
  const bytes = fromBase64(data ?? "") ?? new Uint8Array();
  const kind = (Object.keys(kinds) as KeyKind[]).find((kind) => kinds[kind] === bytes[0]);
  if (!isKeyName(name) || kind === undefined || bytes.length !== 1 + seedBytes)
    // The text may be a secret key, so the message does not include it.
    throw new NoteFormatError(
      `Invalid ${what} key: expected an ed25519 key such as ${prefix}example.com/audit+530d903a+Ae...`,
    );
  return { name, id: Buffer.from(id!, "hex"), kind, bytes: bytes.subarray(1) };
}

function signerOf(name: string, kind: KeyKind, seed: Uint8Array): Signer {
  const key = createPrivateKey({ key: Buffer.concat([privatePrefix, seed]), format: "der", type: "pkcs8" });
  const spki = createPublicKey(key).export({ format: "der", type: "spki" });
  const verifier = verifierFrom(name, kind, spki.subarray(publicPrefix.length));
  return { verifier, sign: (message) => sign(null, message, key) };
}

function verifierFrom(name: string, kind: KeyKind, bytes: Uint8Array): Verifier {
  const key = createPublicKey({ key: Buffer.concat([publicPrefix, bytes]), format: "der", type: "spki" });
  const id = sha256(Buffer.concat([Buffer.from(`${name}\n`), Buffer.of(kinds[kind]), bytes])).slice(0, 4);
  const text = `${name}+${hex(id)}+${base64([kinds[kind]], bytes)}`;
  return { name, kind, id, text, verify: (message, signature) => verify(null, message, key, signature) };
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

export function base64(...parts: readonly (Uint8Array | readonly number[])[]): string {
  return Buffer.concat(parts.map((part) => Uint8Array.from(part))).toString("base64");
}

/** Decodes base64 and accepts only the canonical encoding. */
export function fromBase64(text: string): Uint8Array | undefined {
  const bytes = Buffer.from(text, "base64");
  return bytes.toString("base64") === text ? bytes : undefined;
}
