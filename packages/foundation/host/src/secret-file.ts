import { readFile } from "node:fs/promises";
import { decodeTextFile, warnOfSetting } from "@coterie/options";
import { keysFromSecrets, type SecurityOptions } from "@coterie/transport";
import { HostOptionError } from "./errors.ts";

/**
 * Returns the option `transport.security` for nodes that share the secret in a file. White space around the secret is ignored.
 * To rotate the secret, put the old one into a file with the same name and the suffix `.previous`. Throws `HostOptionError`.
 */
export async function keysFromSecretFile(file: string): Promise<SecurityOptions> {
  let files = file;
  try {
    const secret = await readSecret(file);
    const previous = await readPrevious(`${file}.previous`);
    if (previous === "") return keysFromSecrets([secret]);
    files = `${file} or ${file}.previous`;
    const keys = keysFromSecrets([secret, previous]);
    warnOfSetting(
      `This node also accepts the secret in ${file}.previous. Delete that file once all nodes have the new secret.`,
    );
    return keys;
  } catch (cause) {
    throw new HostOptionError(`The secret file ${files} cannot be used: ${(cause as Error).message}.`, {
      cause,
    });
  }
}

/** Refuses bytes that are not text, because different ones would give the same keys. */
async function readSecret(file: string): Promise<string> {
  const bytes = await readFile(file);
  let cause: unknown;
  try {
    const text = decodeTextFile(bytes, { fatal: true });
    if (!text.includes("\0")) return text.trim();
  } catch (error) {
    cause = error;
  }
  throw new HostOptionError(
    `${file} is not text in UTF-8 or UTF-16. Give all nodes the same output of "openssl rand -hex 32"`,
    { cause },
  );
}

async function readPrevious(file: string): Promise<string> {
  try {
    return await readSecret(file);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // Node's permission model may allow only the secret's own file.
    if (code === "ENOENT" || code === "ERR_ACCESS_DENIED") return "";
    throw error;
  }
}
