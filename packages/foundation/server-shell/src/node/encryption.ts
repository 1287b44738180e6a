import { type HostOptions, keysFromSecretFile } from "@coterie/host";
import { generateKeys, type SecurityOptions } from "@coterie/transport";

/** Keys that no other process has, for a node that admits no other nodes. */
export function closedKeys(): SecurityOptions {
  const keys = generateKeys();
  // Without a key for every id, connecting to a former member would throw instead of reporting a refusal.
  return { ...keys, peers: new Map([["*", keys.publicKey]]) };
}

/** The transport's options for the links between servers. A server without a fixed port or a flag for links admits no others. */
export async function linkOptions(flags: {
  readonly listen: string;
  readonly insecure: boolean;
  readonly advertise?: string | undefined;
  readonly secretFile?: string | undefined;
}): Promise<NonNullable<HostOptions["transport"]>> {
  const { listen, insecure, advertise, secretFile } = flags;
  const options = { insecure, ...(advertise !== undefined && { advertise }) };
  if (secretFile !== undefined) return { ...options, security: await keysFromSecretFile(secretFile) };
  return listen.endsWith(":*") && !insecure ? { ...options, security: closedKeys() } : options;
}
