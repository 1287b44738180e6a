// Reads the files that the servers' flags for encryption name.
import { readFile } from "node:fs/promises";
import { createSecureContext, type SecureContextOptions } from "node:tls";
import { errorText, type HostOptions, keysFromSecretFile, OptionError } from "@coterie/host";

/** The transport's options for the links between servers. */
export async function linkOptions(flags: {
  readonly insecure: boolean;
  readonly advertise?: string | undefined;
  readonly secretFile?: string | undefined;
}): Promise<NonNullable<HostOptions["transport"]>> {
  const { insecure, advertise, secretFile } = flags;
  const security = secretFile !== undefined && { security: await keysFromSecretFile(secretFile) };
  return { insecure, ...(advertise !== undefined && { advertise }), ...security };
}

/** Reads a certificate, its key and the clients' CA. Throws `OptionError` and the system's errors. */
export async function readTlsFiles(
  files: { readonly cert: string; readonly key: string; readonly clientCa?: string | undefined },
  flags: { readonly cert: string; readonly key: string },
): Promise<{ readonly cert: Buffer; readonly key: Buffer; readonly clientCa?: Buffer }> {
  const [cert, key] = [await readFile(files.cert), await readFile(files.key)];
  // OpenSSL's errors do not name the file, so each file is checked on its own.
  check(`${flags.cert} ${files.cert}`, { cert });
  check(`${flags.key} ${files.key}`, { key });
  check(`${flags.cert} ${files.cert} and ${flags.key} ${files.key}`, { cert, key });
  return { cert, key, ...(files.clientCa !== undefined && { clientCa: await readFile(files.clientCa) }) };
}

function check(what: string, files: SecureContextOptions): void {
  try {
    createSecureContext(files);
  } catch (error) {
    throw new OptionError(
      `${what} cannot be used: ${errorText(error)}. Use a certificate and its private key, both in PEM.`,
    );
  }
}
