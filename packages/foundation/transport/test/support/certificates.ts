import { execFileSync, spawnSync } from "node:child_process";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import type { CertificateOptions } from "@coterie/transport";
import type { ExecutionContext } from "ava";

export const hasOpenssl: boolean = spawnSync("openssl", ["version"]).status === 0;

/** Creates an authority in a temporary folder. The result signs a certificate with a DNS name. */
export function authority(t: ExecutionContext): (name: string, usage?: string) => CertificateOptions {
  const cwd = temporaryFolder(t);
  const create = (name: string, more = ""): CertificateOptions => {
    const args = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=${name} -keyout ${name}.key -out ${name}.pem ${more}`;
    execFileSync("openssl", args.trim().split(" "), { cwd, stdio: "pipe" });
    return { cert: join(cwd, `${name}.pem`), key: join(cwd, `${name}.key`), ca: join(cwd, "ca.pem") };
  };
  create("ca");
  return (name, usage) =>
    create(
      name,
      `-CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:${name}${usage ? ` -addext extendedKeyUsage=${usage}` : ""}`,
    );
}
