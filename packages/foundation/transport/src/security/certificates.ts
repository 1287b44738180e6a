import type { TLSSocket } from "node:tls";
import { errorText } from "@coterie/node-kit";
import { CertificateWatch, type Pems, pemFiles } from "@coterie/node-kit/certificates";
import { emitWarning } from "@coterie/options";
import type { Clock } from "@coterie/ports";
import { InvalidOptionError } from "../errors.ts";
import type { CertificateOptions } from "../options.ts";

/** Throws `InvalidOptionError`. */
export async function watchCertificates(
  files: CertificateOptions,
  clock: Clock,
  renew: (pems: Pems) => void,
): Promise<CertificateWatch> {
  const source = pemFiles(files);
  const warn = (text: string): void => emitWarning(text, "CoterieLinkWarning");
  try {
    return new CertificateWatch(await source.read(), { source, clock, isForPeers: true, warn, renew });
  } catch (error) {
    throw new InvalidOptionError(errorText(error), { cause: (error as Error).cause });
  }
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
