import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createSecureContext, type TLSSocket } from "node:tls";
import { emitWarning, errorText } from "@coterie/node-kit";
import type { Cancel, Clock } from "@coterie/ports";
import { InvalidOptionError } from "../errors.ts";
import type { CertificateOptions } from "../zmq/options.ts";

/** The contents of the files, in PEM. */
export type Pems = Readonly<Record<"cert" | "key" | "ca", string>>;

const rereadMs = 5_000;
/** The extended key usages that a node needs, because it both accepts and opens connections (RFC 5280, 4.2.1.12). */
const usages = { serverAuth: "1.3.6.1.5.5.7.3.1", clientAuth: "1.3.6.1.5.5.7.3.2" } as const;

/** Throws `InvalidOptionError`. */
export async function readCertificates(files: CertificateOptions): Promise<Pems> {
  const read = (path: string): Promise<string> => using(path, () => readFile(path, "utf8"));
  return { cert: await read(files.cert), key: await read(files.key), ca: await read(files.ca) };
}

/** Throws `InvalidOptionError`. OpenSSL's errors name no file, and it ignores an invalid authority. */
export async function checkCertificates(files: CertificateOptions, { cert, key, ca }: Pems): Promise<void> {
  await using(files.ca, () => new X509Certificate(ca));
  const { keyUsage } = await using(files.cert, () => new X509Certificate(cert));
  // A certificate without the extension may be used for everything.
  const missing = Object.entries(usages).filter(([, id]) => keyUsage?.includes(id) === false);
  if (missing.length > 0)
    emitWarning(
      `${files.cert} lacks the usage ${missing.map(([name]) => name).join(" and ")}, so other nodes will refuse it. Issue it with extendedKeyUsage=serverAuth,clientAuth.`,
      "CoterieLinkWarning",
    );
  // An empty text would count as no key.
  await using(files.key, () => createSecureContext({ cert, key: key || "none", ca }));
}

async function using<Result>(path: string, work: () => Result): Promise<Awaited<Result>> {
  try {
    return await work();
  } catch (cause) {
    throw new InvalidOptionError(
      `${path} cannot be used for the links between nodes: ${errorText(cause)}. Use a certificate, its private key without a passphrase, and the authority's certificate, all in PEM.`,
      { cause },
    );
  }
}

/** Calls `renewed` when the files have new, valid contents. A file watcher would miss a mounted volume's change of links. */
export function watchCertificates(
  files: CertificateOptions,
  first: Pems,
  clock: Clock,
  renewed: (pems: Pems) => void,
): Cancel {
  let current = JSON.stringify(first);
  let problem = "";
  let isCancelled = false;
  const later = (): Cancel => clock.wake(clock.now() + rereadMs, () => void reread());
  let cancel = later();
  async function reread(): Promise<void> {
    try {
      const pems = await readCertificates(files);
      if (JSON.stringify(pems) !== current) {
        await checkCertificates(files, pems);
        renewed(pems);
        current = JSON.stringify(pems);
      }
      problem = "";
    } catch (error) {
      if (errorText(error) !== problem && !isCancelled)
        emitWarning(`${errorText(error)} This node keeps its earlier certificates.`, "CoterieLinkWarning");
      problem = errorText(error);
    }
    if (!isCancelled) cancel = later();
  }
  return () => {
    isCancelled = true;
    cancel();
  };
}

/** Why the peer's certificate is not accepted; undefined if it is. */
export function certificateProblem(socket: TLSSocket, name: string | undefined): string | undefined {
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return "it has no certificate";
  if (!socket.authorized) return `its certificate is not valid here (${socket.authorizationError})`;
  if (name !== undefined && certificate.checkHost(name, { wildcards: false }) === undefined)
    return `its certificate does not have the name ${name}`;
  return undefined;
}
