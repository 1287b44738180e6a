import { createPrivateKey, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { type CertificateNames, type Pems, unusable } from "./source.ts";

/** Certificates that are complete, and that fit their key. */
export interface Certificates {
  readonly pems: Pems;
  readonly names: CertificateNames;
  /** Begins with the certificate of the key. */
  readonly chain: readonly X509Certificate[];
  readonly authorities: readonly X509Certificate[];
}

/** Throws `OptionError`. OpenSSL's own errors name no file, and it ignores an invalid authority and a key of another type. */
export function checkCertificates(pems: Pems, names: CertificateNames): Certificates {
  const { cert, key, ca } = pems;
  const chain = naming(names.cert, () => parse(cert));
  const authorities = ca === undefined ? [] : naming(names.ca!, () => parse(ca));
  // Without a passphrase, OpenSSL may ask the terminal for one.
  const privateKey = naming(names.key, () => createPrivateKey({ key, passphrase: "" }));
  naming(`${names.cert} and ${names.key}`, () => {
    if (!chain[0]!.checkPrivateKey(privateKey)) throw new Error("the key does not match the certificate");
    createSecureContext({ cert, key, ca });
  });
  return { pems, names, chain, authorities };
}

function naming<Result>(name: string, work: () => Result): Result {
  try {
    return work();
  } catch (cause) {
    throw unusable(name, cause);
  }
}

/** Also matches a certificate that is cut off, so that it causes an error. */
const block = /(?<=^\uFEFF?)-----BEGIN [A-Z\d ]*CERTIFICATE-----[^-]*(-----END [A-Z\d ]+-----)?/gm;

function parse(pem: string | Buffer): X509Certificate[] {
  const blocks = [...Buffer.from(pem).toString().matchAll(block)];
  if (blocks.length === 0) throw new Error("it contains no certificate");
  if (blocks.some(([, end]) => end === undefined)) throw new Error("a certificate in it is cut off");
  return blocks.map(([text]) => new X509Certificate(text));
}

/** The authorities that have signed the chain, directly or through one another. */
export function issuersOf({ chain, authorities }: Certificates): X509Certificate[] {
  const path = new Set(chain);
  for (const signed of path)
    for (const one of authorities)
      if (signed.raw.equals(one.raw) || (signed.checkIssued(one) && signed.verify(one.publicKey)))
        path.add(one);
  return authorities.filter((one) => path.has(one));
}

/** The extended key usages that a node needs, because it both accepts and opens connections (RFC 5280, 4.2.1.12). */
const usages = { serverAuth: "1.3.6.1.5.5.7.3.1", clientAuth: "1.3.6.1.5.5.7.3.2" } as const;

/** Why a node that trusts the same authorities would refuse the certificate. */
export function whyPeersRefuse(certificates: Certificates): string | undefined {
  const { chain, names } = certificates;
  // A certificate without the extension may be used for everything.
  const missing = Object.entries(usages).filter(([, id]) => chain[0]!.keyUsage?.includes(id) === false);
  if (missing.length > 0)
    return `${names.cert} lacks the usage ${missing.map(([name]) => name).join(" and ")}, so other nodes will refuse it. Issue it with extendedKeyUsage=serverAuth,clientAuth.`;
  if (issuersOf(certificates).length === 0)
    return `No authority in ${names.ca} has signed ${names.cert}, so nodes with these authorities will refuse it. Add its authority to the first file, or its chain to the second.`;
  return undefined;
}
