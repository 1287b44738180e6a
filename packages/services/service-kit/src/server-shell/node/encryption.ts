import { type HostOptions, keysFromSecretFile } from "@coterie/host";
import { generateKeys } from "@coterie/transport";

type LinkOptions = NonNullable<HostOptions["transport"]>;

/** The transport's options for a node that admits no other nodes: keys that no other process has. */
export function closedLinks(): LinkOptions {
  const keys = generateKeys();
  // Without a key for every id, connecting to a former member would throw instead of reporting a refusal.
  const security = { ...keys, peers: new Map([["*", keys.publicKey]]) };
  // Keys would otherwise load the native addon, and conflict with `COTERIE_CURVE=off`. No link ever uses them.
  return { security, sockets: "net", curve: true };
}

/** The transport's options for the links between servers. A server without a fixed port or a flag for links admits no others. */
export async function linkOptions(flags: {
  readonly listen: string;
  readonly insecure: boolean;
  readonly advertise?: string | undefined;
  readonly secretFile?: string | undefined;
}): Promise<LinkOptions> {
  const { listen, insecure, advertise, secretFile } = flags;
  const options = { insecure, ...(advertise !== undefined && { advertise }) };
  if (secretFile !== undefined) return { ...options, security: await keysFromSecretFile(secretFile) };
  return listen.endsWith(":*") && !insecure ? { ...options, ...closedLinks() } : options;
}
