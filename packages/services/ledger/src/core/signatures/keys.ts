import { createPrivateKey, createPublicKey, type KeyObject, randomBytes, sign, verify } from "node:crypto";
import { equalBytes } from "@coterie/ports";
import { LedgerOptionError, NoteFormatError } from "../../errors.ts";
import { sha256 } from "../merkle/hashes.ts";

/** The first byte of an encoded key specifies what the key signs (C2SP signed-note). */
const kinds = { note: 1, cosignature: 4, "ml-dsa-44": 6 } as const;

/** `note` is a log's Ed25519 key. `cosignature` (Ed25519) and `ml-dsa-44` are keys of witnesses. */
export type KeyKind = keyof typeof kinds;

/** A secret key: `PRIVATE+KEY+example.com/log+...`. It is not assignable to `VerifierKey`; a plain string is assignable to both. */
export type SecretKey = string & { readonly keyRole?: "secret" };

/** A public key as an argument: `example.com/log+530d903a+AekyeRrm...`. */
export type VerifierKey = string & { readonly keyRole?: "public" };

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
// The DER prefixes of a seed and of a public key.
const ed25519 = {
  privatePrefix: Buffer.from("302e020100300506032b657004220420", "hex"),
  publicPrefix: Buffer.from("302a300506032b6570032100", "hex"),
  publicBytes: 32,
};
const mlDsa44 = {
  privatePrefix: Buffer.from("3034020100300b060960864801650304031104228020", "hex"),
  publicPrefix: Buffer.from("30820532300b06096086480165030403110382052100", "hex"),
  publicBytes: 1_312,
};
const algorithmOf = (kind: KeyKind): typeof ed25519 => (kind === "ml-dsa-44" ? mlDsa44 : ed25519);
const secretPrefix = "PRIVATE+KEY+";

/** Returns whether a value is a valid key or log name. Spaces and plus signs are separators in the text formats. */
export function isKeyName(name: unknown): name is string {
  return (
    typeof name === "string" && name.length <= 200 && /^[^\s+\p{C}]+$/u.test(name) && name.isWellFormed()
  );
}

/** Creates a key in the format of Go's `sumdb/note`. Returns the secret key as text; `verifierOf` returns the public key. */
export function createKey(name: string, kind: KeyKind = "note"): SecretKey {
  if (!Object.hasOwn(kinds, kind))
    throw new LedgerOptionError(`A key's kind must be one of ${Object.keys(kinds).join(", ")}.`);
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
export function verifierOf(secret: SecretKey): string {
  return readSigner(secret).verifier.text;
}

export function isSecretKey(text: string): boolean {
  return text.startsWith(secretPrefix);
}

/** Throws `NoteFormatError` if the text is not a secret key. */
export function readSigner(secret: string): Signer {
  const { name, id, kind, bytes } = readKey(secret, secretPrefix);
  const signer = signerOf(name, kind, bytes);
  if (!equalBytes(signer.verifier.id, id)) throw new NoteFormatError(`The secret key of ${name} is damaged.`);
  return signer;
}

/** Throws `NoteFormatError` if the text is not a verifier key. */
export function readVerifier(text: string): Verifier {
  if (typeof text === "string" && isSecretKey(text.trimStart()))
    throw new NoteFormatError(
      "Expected a verifier key, but this is a secret key. Keep it private, and pass `verifierOf(key)`.",
    );
  const { name, id, kind, bytes } = readKey(text, "");
  const verifier = verifierFrom(name, kind, bytes);
  if (!equalBytes(verifier.id, id)) throw new NoteFormatError(`The verifier key of ${name} is damaged.`);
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
  const length = kind && prefix === "" ? algorithmOf(kind).publicBytes : seedBytes;
  if (!isKeyName(name) || kind === undefined || bytes.length !== 1 + length)
    // The text may be a secret key, so the message does not include it.
    throw new NoteFormatError(
      `Invalid ${what} key: expected an Ed25519 or ML-DSA-44 key as ${prefix === "" ? "verifierOf" : "createKey"} returns it`,
    );
  return { name, id: Buffer.from(id!, "hex"), kind, bytes: bytes.subarray(1) };
}

function signerOf(name: string, kind: KeyKind, seed: Uint8Array): Signer {
  const { privatePrefix, publicPrefix } = algorithmOf(kind);
  const der = Buffer.concat([privatePrefix, seed]);
  const key = importKey(kind, () => createPrivateKey({ key: der, format: "der", type: "pkcs8" }));
  const spki = createPublicKey(key).export({ format: "der", type: "spki" });
  const verifier = verifierFrom(name, kind, spki.subarray(publicPrefix.length));
  return { verifier, sign: (message) => sign(null, message, key) };
}

function verifierFrom(name: string, kind: KeyKind, bytes: Uint8Array): Verifier {
  const der = Buffer.concat([algorithmOf(kind).publicPrefix, bytes]);
  const key = importKey(kind, () => createPublicKey({ key: der, format: "der", type: "spki" }));
  const id = sha256(Buffer.concat([Buffer.from(`${name}\n`), Buffer.of(kinds[kind]), bytes])).slice(0, 4);
  const text = `${name}+${hex(id)}+${base64([kinds[kind]], bytes)}`;
  return { name, kind, id, text, verify: (message, signature) => verify(null, message, key, signature) };
}

function importKey(kind: KeyKind, create: () => KeyObject): KeyObject {
  try {
    return create();
  } catch (cause) {
    if (kind !== "ml-dsa-44") throw cause;
    throw new LedgerOptionError("This runtime has no ML-DSA-44. Use an official build of Node.js.", {
      cause,
    });
  }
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
