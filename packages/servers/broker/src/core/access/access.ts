import { patternOf } from "./pattern.ts";
import { Policies } from "./policies.ts";
import type {
  Configured,
  Parameter,
  Permission,
  Policy,
  Right,
  TopicPermission,
  UserRecord,
  VhostRecord,
} from "./records.ts";

/** `Contents` as JSON. */
export type StoredAccess = string;

interface Contents {
  readonly users: readonly UserRecord[];
  readonly vhosts: readonly VhostRecord[];
  readonly permissions: readonly Permission[];
  readonly topicPermissions: readonly TopicPermission[];
  readonly policies: readonly Policy[];
  readonly parameters: readonly Parameter[];
  readonly deletedUsers: readonly string[];
  readonly deletedVhosts: readonly string[];
}

export interface User {
  record: UserRecord;
  /** By vhost. */
  readonly permissions: Map<string, Permission>;
  /** By `keyOf(vhost, exchange)`. */
  readonly topicPermissions: Map<string, TopicPermission>;
}

export function keyOf(...names: readonly string[]): string {
  return JSON.stringify(names);
}

/** The tags of a user in the option `users`. */
export const configuredTags: readonly string[] = ["administrator"];

export const everything: Readonly<Record<Right, string>> = { configure: ".*", write: ".*", read: ".*" };

/** Whether a permission's regular expression allows a name. */
export function allows(pattern: string, name: string): boolean {
  return pattern === ".*" || patternOf(pattern === "" ? "^$" : pattern)?.test(name) === true;
}

/**
 * The replicated users, vhosts, permissions, policies and parameters. The users and vhosts in a node's options are not stored
 * here until they are changed. So a connection whose user has no record has all rights.
 */
export class Access {
  readonly users: Map<string, User> = new Map();
  readonly vhosts: Map<string, VhostRecord> = new Map();
  readonly policies: Policies = new Policies();
  /** By `keyOf(vhost, component, name)`. */
  readonly parameters: Map<string, Parameter> = new Map();
  /** Names in the options that were deleted. The options no longer apply to them. */
  readonly deletedUsers: Set<string> = new Set();
  readonly deletedVhosts: Set<string> = new Set();

  hasUser(name: string, configured: Configured): boolean {
    return this.users.has(name) || (configured.users.includes(name) && !this.deletedUsers.has(name));
  }

  hasVhost(name: string, isConfigured: boolean): boolean {
    return this.vhosts.has(name) || (isConfigured && !this.deletedVhosts.has(name));
  }

  vhostNames(configured: Configured): string[] {
    const kept = configured.vhosts.filter((name) => !this.deletedVhosts.has(name));
    return [...new Set([...kept, ...this.vhosts.keys()])];
  }

  mayEnter(user: string, vhost: string): boolean {
    return this.users.get(user)?.permissions.has(vhost) ?? true;
  }

  may(user: string, vhost: string, right: Right, name: string): boolean {
    const known = this.users.get(user);
    if (known === undefined) return true;
    const permission = known.permissions.get(vhost);
    return permission !== undefined && allows(permission[right], name === "" ? "amq.default" : name);
  }

  /** Whether the user may publish messages with another user's name as `user_id`. */
  mayImpersonate(user: string): boolean {
    return this.users.get(user)?.record.tags.includes("impersonator") === true;
  }

  addUser(record: UserRecord): User {
    const user = { record, permissions: new Map(), topicPermissions: new Map() };
    this.users.set(record.name, user);
    return user;
  }

  permissions(): Permission[] {
    return [...this.users.values()].flatMap(({ permissions }) => [...permissions.values()]);
  }

  topicPermissions(): TopicPermission[] {
    return [...this.users.values()].flatMap(({ topicPermissions }) => [...topicPermissions.values()]);
  }

  stored(): StoredAccess {
    const contents: Contents = {
      users: [...this.users.values()].map(({ record }) => record),
      vhosts: [...this.vhosts.values()],
      permissions: this.permissions(),
      topicPermissions: this.topicPermissions(),
      policies: this.policies.all(),
      parameters: [...this.parameters.values()],
      deletedUsers: [...this.deletedUsers],
      deletedVhosts: [...this.deletedVhosts],
    };
    return JSON.stringify(contents);
  }

  /** Fills an empty `Access` from a snapshot. */
  restore(stored: StoredAccess): void {
    const contents: Contents = JSON.parse(stored);
    for (const record of contents.users) this.addUser(record);
    for (const vhost of contents.vhosts) this.vhosts.set(vhost.name, vhost);
    for (const one of contents.permissions) this.users.get(one.user)!.permissions.set(one.vhost, one);
    for (const one of contents.topicPermissions)
      this.users.get(one.user)!.topicPermissions.set(keyOf(one.vhost, one.exchange), one);
    for (const policy of contents.policies) this.policies.put(policy);
    for (const one of contents.parameters)
      this.parameters.set(keyOf(one.vhost, one.component, one.name), one);
    for (const name of contents.deletedUsers) this.deletedUsers.add(name);
    for (const name of contents.deletedVhosts) this.deletedVhosts.add(name);
  }
}
