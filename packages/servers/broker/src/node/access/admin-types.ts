import type { Wait } from "@coterie/ports";
import type {
  HashingAlgorithm,
  Parameter,
  PasswordHash,
  Permission,
  Policy,
  TopicPermission,
  VhostRecord,
} from "../../core/access/records.ts";

export interface UserReport extends PasswordHash {
  readonly name: string;
  readonly tags: readonly string[];
  /** Whether the password comes from the option `users`. */
  readonly isConfigured: boolean;
}

/** What is omitted stays as it is. A new user has no tags and no password. */
export interface UserChange {
  readonly name: string;
  readonly tags?: readonly string[] | undefined;
  readonly password?: string | undefined;
  /** A hash from RabbitMQ or from `users()`, instead of the password. Empty: the user cannot log in with a password. */
  readonly passwordHash?: string | undefined;
  /** Default: `sha256`. */
  readonly hashingAlgorithm?: HashingAlgorithm | undefined;
}

export type VhostReport = VhostRecord;

/** What is omitted stays as it is. */
export interface VhostChange {
  readonly name: string;
  readonly description?: string | undefined;
  readonly tags?: readonly string[] | undefined;
  readonly defaultQueueType?: string | undefined;
}

export interface PolicyChange extends Pick<Policy, "vhost" | "name" | "pattern" | "definition"> {
  /** Default: `all`. */
  readonly applyTo?: Policy["applyTo"] | undefined;
  /** Default: 0. */
  readonly priority?: number | undefined;
  /** Default: false. */
  readonly isOperator?: boolean | undefined;
}

export interface ConnectionReport {
  readonly id: string;
  /** The client's address and port. */
  readonly name: string;
  readonly node: string;
  readonly vhost: string;
  readonly user: string;
  readonly protocol: string;
  /** In milliseconds since 1970; 0 if unknown. */
  readonly connectedAt: number;
  /** What the client has said about itself, such as `connection_name`. */
  readonly properties: Readonly<Record<string, unknown>>;
  readonly channels: number;
}

/**
 * Manages users, vhosts, permissions and policies for all nodes. Lists come from this node's copy of the state, and contain a
 * change once its call has resolved. Changes throw `BrokerRefusedError`, `TimeoutError` and `StoppedError`.
 */
export interface BrokerAdmin {
  users(): readonly UserReport[];
  putUser(user: UserChange, wait?: Wait): Promise<void>;
  /** Also deletes the user's permissions and closes its connections. */
  deleteUser(name: string, wait?: Wait): Promise<void>;
  vhosts(): readonly VhostReport[];
  putVhost(vhost: VhostChange, wait?: Wait): Promise<void>;
  /** Also deletes everything in the vhost, including messages, and closes its connections. */
  deleteVhost(name: string, wait?: Wait): Promise<void>;
  permissions(): readonly Permission[];
  /** Applies to the next request of open connections. Existing consumers keep receiving messages. */
  putPermission(permission: Permission, wait?: Wait): Promise<void>;
  deletePermission(permission: Pick<Permission, "user" | "vhost">, wait?: Wait): Promise<void>;
  topicPermissions(): readonly TopicPermission[];
  putTopicPermission(permission: TopicPermission, wait?: Wait): Promise<void>;
  /** Without `exchange`, deletes all topic permissions of the user in the vhost. */
  deleteTopicPermission(
    permission: Pick<Permission, "user" | "vhost"> & { readonly exchange?: string | undefined },
    wait?: Wait,
  ): Promise<void>;
  policies(): readonly Policy[];
  /** Applies to existing and to new queues and exchanges. */
  putPolicy(policy: PolicyChange, wait?: Wait): Promise<void>;
  deletePolicy(policy: Pick<PolicyChange, "vhost" | "name" | "isOperator">, wait?: Wait): Promise<void>;
  parameters(): readonly Parameter[];
  putParameter(parameter: Parameter, wait?: Wait): Promise<void>;
  deleteParameter(parameter: Omit<Parameter, "value">, wait?: Wait): Promise<void>;
  /** The connections of all nodes. */
  connections(): readonly ConnectionReport[];
  /** Closes a connection on any node. The client is told the reason. */
  closeConnection(id: string, options?: Wait & { readonly reason?: string | undefined }): Promise<void>;
  /** Resolves once this node's lists contain all changes that were made on any node before the call. */
  catchUp(wait?: Wait): Promise<void>;
}
