import { type HostOptions, keysFromSecretFile } from "@coterie/host";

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
