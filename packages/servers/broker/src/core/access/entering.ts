import { AmqpError } from "../../amqp/codes.ts";
import type { Access } from "./access.ts";

/** A user that a node has authenticated, and the vhost that the client asks for. */
export interface Claim {
  /** Empty for requests from the broker's own process. */
  readonly user: string;
  /** See `proofOf`. */
  readonly proof: string;
  readonly vhost: string;
  /** Whether the vhost is in the node's options. */
  readonly isConfiguredVhost: boolean;
}

/** The proof of a login with a password from the option `users`. */
export const configuredProof = "";

/**
 * Identifies the password that a node has checked. The node's copy of the state may be old, so the state machine compares the
 * proof with the current one. Undefined if the user was deleted.
 */
export function proofOf(access: Access, user: string): string | undefined {
  const record = access.users.get(user)?.record;
  if (record === undefined) return access.deletedUsers.has(user) ? undefined : configuredProof;
  if (record.password === null) return configuredProof;
  return `${record.password.hashingAlgorithm}:${record.password.passwordHash}`;
}

/** Why the client may not open its connection, or undefined if it may. */
export function refusalOf(access: Access, claim: Claim): AmqpError | undefined {
  const { user, proof, vhost, isConfiguredVhost } = claim;
  if (proofOf(access, user) !== proof)
    return new AmqpError(403, `user '${user}' was deleted or has a new password`);
  if (!access.hasVhost(vhost, isConfiguredVhost)) return new AmqpError(530, `vhost ${vhost} not found`);
  if (!access.mayEnter(user, vhost))
    return new AmqpError(530, `access to vhost '${vhost}' refused for user '${user}'`);
  return undefined;
}
