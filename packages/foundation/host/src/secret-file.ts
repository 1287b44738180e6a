import { readFile } from "node:fs/promises";
import { keysFromSecret, type SecurityOptions } from "@coterie/transport";
import { HostOptionError } from "./errors.ts";

/**
 * Returns the option `transport.security` for nodes that share the secret in a file. White space around the secret is ignored.
 * Throws `HostOptionError`.
 */
export async function keysFromSecretFile(file: string): Promise<SecurityOptions> {
  try {
    return keysFromSecret((await readFile(file, "utf8")).trim());
  } catch (cause) {
    throw new HostOptionError(`The secret file ${file} cannot be used: ${(cause as Error).message}.`, {
      cause,
    });
  }
}
