// These records are stored as JSON in log entries and snapshots, so their field names are part of the stored format.

export type HashingAlgorithm = "sha256" | "sha512" | "md5";

export interface PasswordHash {
  /** In base64: four bytes of salt, and the hash of salt and password. Empty if the user has no password. */
  readonly passwordHash: string;
  readonly hashingAlgorithm: HashingAlgorithm;
}

export interface UserRecord {
  readonly name: string;
  readonly tags: readonly string[];
  /** Null: the password is the one in each node's option `users`. */
  readonly password: PasswordHash | null;
}

export interface VhostRecord {
  readonly name: string;
  readonly description: string;
  readonly tags: readonly string[];
  /** The type of queues that are declared without `x-queue-type`. */
  readonly defaultQueueType?: string | undefined;
}

export type Right = "configure" | "write" | "read";

/** Regular expressions for the names of queues and exchanges. An empty expression allows nothing. */
export interface Permission {
  readonly user: string;
  readonly vhost: string;
  readonly configure: string;
  readonly write: string;
  readonly read: string;
}

/** Regular expressions for the routing keys of a topic exchange. They may contain `{username}`, `{vhost}` and `{client_id}`. */
export interface TopicPermission {
  readonly user: string;
  readonly vhost: string;
  readonly exchange: string;
  readonly write: string;
  readonly read: string;
}

export const policyTargets = [
  "all",
  "exchanges",
  "queues",
  "classic_queues",
  "quorum_queues",
  "streams",
] as const;

/** Settings for all queues or exchanges whose names match a regular expression. */
export interface Policy {
  readonly vhost: string;
  readonly name: string;
  readonly pattern: string;
  readonly applyTo: (typeof policyTargets)[number];
  /** Of the policies that match, only the one with the highest priority applies. */
  readonly priority: number;
  /** Keys such as `message-ttl`, as in RabbitMQ. */
  readonly definition: Readonly<Record<string, unknown>>;
  /** An operator policy applies in addition to the ordinary policy, and limits it. */
  readonly isOperator: boolean;
}

/** A JSON value that the broker only stores. */
export interface Parameter {
  /** Empty for a global parameter. */
  readonly vhost: string;
  readonly component: string;
  readonly name: string;
  readonly value: unknown;
}

/** A change of users, vhosts, permissions, policies or parameters, or the closing of a connection. */
export type Change =
  | { readonly putUser: Pick<UserRecord, "name"> & Partial<UserRecord> }
  | { readonly deleteUser: string }
  | { readonly putVhost: Pick<VhostRecord, "name"> & Partial<VhostRecord> }
  | { readonly deleteVhost: string }
  | { readonly putPermission: Permission }
  | { readonly deletePermission: Pick<Permission, "user" | "vhost"> }
  | { readonly putTopicPermission: TopicPermission }
  | { readonly deleteTopicPermission: Pick<Permission, "user" | "vhost"> & { readonly exchange?: string } }
  | { readonly putPolicy: Policy }
  | { readonly deletePolicy: Pick<Policy, "vhost" | "name" | "isOperator"> }
  | { readonly putParameter: Parameter }
  | { readonly deleteParameter: Omit<Parameter, "value"> }
  | { readonly closeConnection: string; readonly reason: string };

/** The names in a node's options `users` and `vhosts`. Options may differ between nodes, so the state machine cannot read them. */
export interface Configured {
  readonly users: readonly string[];
  readonly vhosts: readonly string[];
}

export interface ChangeRequest {
  readonly change: Change;
  readonly configured: Configured;
}
