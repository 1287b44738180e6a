import { plainValue } from "@coterie/options";
import type { CertificateOptions } from "@coterie/transport";
import { ClusterOptionError } from "../errors.ts";

type Variable = "PEER_CERT" | "PEER_KEY" | "PEER_CA" | "PEER_NAME";

/** The option `certificates` from its variables; undefined if none is set. Throws `ClusterOptionError` if a file is not named. */
export function certificatesIn(read: (name: Variable) => string | undefined): CertificateOptions | undefined {
  const plain = (name: Variable): string => plainValue(read(name) ?? "");
  const files = ["PEER_CERT", "PEER_KEY", "PEER_CA"] as const;
  const missing = files.filter((one) => plain(one) === "");
  const name = plain("PEER_NAME");
  if (missing.length === files.length && name === "") return undefined;
  if (missing.length > 0)
    throw new ClusterOptionError(
      `Certificates for the links between nodes need three files. Also set ${missing.map((one) => `COTERIE_${one}`).join(" and ")}.`,
    );
  return { cert: plain("PEER_CERT"), key: plain("PEER_KEY"), ca: plain("PEER_CA"), ...(name && { name }) };
}
