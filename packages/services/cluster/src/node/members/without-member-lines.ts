import { type Host, withHost } from "@coterie/node-kit";

/** The host for a cluster's own groups and gossip. The cluster logs the changes of members itself, with their reasons. */
export function withoutMemberLines(host: Host): Host {
  if (host.info === undefined) return host;
  return withHost(host, {
    info(text, fields) {
      if (!/^(voters$|member-)/.test(String(fields?.event))) host.info!(text, fields);
    },
  });
}
