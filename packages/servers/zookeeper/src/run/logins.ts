import { Perms } from "../core/acl.ts";
import type { Server } from "../node/server.ts";
import type { ZooKeeperOptions } from "../options.ts";

/** Whether the settings name users, or ask clients who they are. */
export function hasLogins(options: Omit<ZooKeeperOptions, "log">): boolean {
  const { users = {}, superDigest, superUsers = [], requiredSchemes = [], tls } = options;
  const named = [...Object.keys(users), ...superUsers, ...requiredSchemes];
  return named.length > 0 || Boolean(superDigest || tls?.clientCa);
}

/** Whether an ACL names an identity, or hides its node. Clients can set such ACLs without any setting of the server. */
export function hasAcls({ tree }: Server): boolean {
  for (const { acl } of tree.nodes.values())
    if (acl.some(({ scheme }) => scheme !== "world") || !acl.some(({ perms }) => perms & Perms.read))
      return true;
  return false;
}
