// Node's own option `pfx` cannot read a store without a key, and it trusts every CA that a key store contains.
import { createDecipheriv, createPrivateKey, type KeyObject, pbkdf2Sync, X509Certificate } from "node:crypto";
import { type Der, oidOf, partsOf, readDer } from "./der.ts";

/** The contents of a key store or a trust store. */
export interface Store {
  readonly keys: readonly KeyObject[];
  readonly certificates: readonly X509Certificate[];
}

const encryptedData = "1.2.840.113549.1.7.6";
const pbes2 = "1.2.840.113549.1.5.13";
const keyBags = ["1.2.840.113549.1.12.10.1.1", "1.2.840.113549.1.12.10.1.2"];
const certificateBag = "1.2.840.113549.1.12.10.1.3";
const sequenceTag = 0x30;

const aesBits: Readonly<Record<string, number>> = {
  "2.16.840.1.101.3.4.1.2": 128,
  "2.16.840.1.101.3.4.1.22": 192,
  "2.16.840.1.101.3.4.1.42": 256,
};

const digests: Readonly<Record<string, string>> = {
  "1.2.840.113549.2.7": "sha1",
  "1.2.840.113549.2.9": "sha256",
  "1.2.840.113549.2.10": "sha384",
  "1.2.840.113549.2.11": "sha512",
};

/** The store is encrypted with a cipher other than AES, as stores of old versions of Java and OpenSSL are. */
export class OldCipherError extends Error {}

/** Reads a store in the format PKCS #12. Throws `OldCipherError`, and other errors for a wrong password or a damaged file. */
export function readPkcs12(file: Buffer, password: string): Store {
  const keys: KeyObject[] = [];
  const certificates: X509Certificate[] = [];
  const sections = partsOf(readDer(contentOf(partsOf(readDer(file))[1], password)));
  for (const bag of sections.flatMap((section) => partsOf(readDer(contentOf(section, password))))) {
    const [type, wrapped] = partsOf(bag);
    const [value] = partsOf(wrapped);
    if (keyBags.includes(oidOf(type)))
      keys.push(
        createPrivateKey({ key: value!.encoded, format: "der", type: "pkcs8", passphrase: password }),
      );
    else if (oidOf(type) === certificateBag)
      certificates.push(new X509Certificate(partsOf(partsOf(value)[1])[0]!.content));
  }
  return { keys, certificates };
}

function contentOf(section: Der | undefined, password: string): Buffer {
  const [type, wrapped] = partsOf(section);
  const [value] = partsOf(wrapped);
  if (oidOf(type) !== encryptedData) return value!.content;
  const [, algorithm, encrypted] = partsOf(partsOf(value)[1]);
  const [scheme, parameters] = partsOf(algorithm);
  if (oidOf(scheme) !== pbes2) throw new OldCipherError();
  const [derivation, encryption] = partsOf(parameters);
  const [salt, rounds, ...optional] = partsOf(partsOf(derivation)[1]);
  const [cipher, iv] = partsOf(encryption);
  const hash = optional.find(({ tag }) => tag === sequenceTag);
  const digest = hash === undefined ? "sha1" : digests[oidOf(partsOf(hash)[0])];
  const bits = aesBits[oidOf(cipher)];
  if (digest === undefined || bits === undefined) throw new OldCipherError();
  const count = rounds!.content.readUIntBE(0, rounds!.content.length);
  const key = pbkdf2Sync(password, salt!.content, count, bits / 8, digest);
  const decipher = createDecipheriv(`aes-${bits}-cbc`, key, iv!.content);
  return Buffer.concat([decipher.update(encrypted!.content), decipher.final()]);
}
