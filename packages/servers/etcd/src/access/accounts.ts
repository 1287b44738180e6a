import * as errors from "../etcd-errors.ts";

// Users and roles as immutable values. Each change returns the new state, or throws an error with etcd's text.

/** Numbered as in etcd's API. */
type PermissionType = 0 | 1 | 2;
export const permissions = { read: 0, write: 1, readWrite: 2 } as const;

/** As in the store, keys are strings with one character per byte. `end` has the same meaning as `range_end` in etcd's API. */
export interface Permission {
  readonly type: PermissionType;
  readonly key: string;
  readonly end: string;
}

export interface User {
  /** Salted hash; null: the user can log in only with a certificate. */
  readonly password: string | null;
  /** Sorted. */
  readonly roles: readonly string[];
  /** The version of the shared state in which the password was last set. Earlier tokens are invalid. */
  readonly since: number;
}

export interface Accounts {
  readonly isEnabled: boolean;
  readonly users: ReadonlyMap<string, User>;
  readonly roles: ReadonlyMap<string, readonly Permission[]>;
}

export const noAccounts: Accounts = { isEnabled: false, users: new Map(), roles: new Map() };

/** The name of the user and of the role that have all permissions. */
export const root = "root";

/** How etcd shows the permissions of the role `root`. */
export const rootPermission: Permission = { type: permissions.readWrite, key: "", end: "\0" };

export function userOf({ users }: Accounts, name: string): User {
  const user = users.get(name);
  if (user === undefined) throw errors.userNotFound();
  return user;
}

export function roleOf({ roles }: Accounts, name: string): readonly Permission[] {
  const role = roles.get(name);
  if (role === undefined) throw errors.roleNotFound();
  return role;
}

function withUser(accounts: Accounts, name: string, user: User): Accounts {
  return { ...accounts, users: new Map(accounts.users).set(name, user) };
}

function withRole(accounts: Accounts, name: string, role: readonly Permission[]): Accounts {
  return { ...accounts, roles: new Map(accounts.roles).set(name, role) };
}

function without<Value>(map: ReadonlyMap<string, Value>, name: string): ReadonlyMap<string, Value> {
  const rest = new Map(map);
  rest.delete(name);
  return rest;
}

export function enable(accounts: Accounts): Accounts {
  const user = accounts.users.get(root);
  if (user === undefined) throw errors.noRootUser();
  if (!user.roles.includes(root)) throw errors.noRootRole();
  return { ...accounts, isEnabled: true };
}

export function disable(accounts: Accounts): Accounts {
  return { ...accounts, isEnabled: false };
}

export function addUser(accounts: Accounts, name: string, password: string | null, now: number): Accounts {
  if (name === "") throw errors.userEmpty();
  if (accounts.users.has(name)) throw errors.userExists();
  return withUser(accounts, name, { password, roles: [], since: now });
}

export function deleteUser(accounts: Accounts, name: string): Accounts {
  if (accounts.isEnabled && name === root) throw errors.rootNeeded();
  userOf(accounts, name);
  return { ...accounts, users: without(accounts.users, name) };
}

export function changePassword(accounts: Accounts, name: string, password: string, now: number): Accounts {
  return withUser(accounts, name, { ...userOf(accounts, name), password, since: now });
}

export function grantRole(accounts: Accounts, name: string, role: string): Accounts {
  const user = userOf(accounts, name);
  if (role !== root) roleOf(accounts, role);
  return withUser(accounts, name, { ...user, roles: [...new Set([...user.roles, role])].sort() });
}

export function revokeRole(accounts: Accounts, name: string, role: string): Accounts {
  if (accounts.isEnabled && name === root && role === root) throw errors.rootNeeded();
  const user = userOf(accounts, name);
  if (!user.roles.includes(role)) throw errors.roleNotGranted();
  return withUser(accounts, name, { ...user, roles: user.roles.filter((one) => one !== role) });
}

export function addRole(accounts: Accounts, name: string): Accounts {
  if (name === "") throw errors.roleEmpty();
  if (accounts.roles.has(name)) throw errors.roleExists();
  return withRole(accounts, name, []);
}

export function deleteRole(accounts: Accounts, name: string): Accounts {
  if (accounts.isEnabled && name === root) throw errors.rootNeeded();
  roleOf(accounts, name);
  const users = [...accounts.users].map(
    ([other, user]) => [other, { ...user, roles: user.roles.filter((role) => role !== name) }] as const,
  );
  return { ...accounts, users: new Map(users), roles: without(accounts.roles, name) };
}

const isSame = (a: Permission, b: Omit<Permission, "type">): boolean => a.key === b.key && a.end === b.end;

export function grantPermission(accounts: Accounts, name: string, permission: Permission): Accounts {
  const others = roleOf(accounts, name).filter((one) => !isSame(one, permission));
  const role = [...others, permission].sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0));
  return withRole(accounts, name, role);
}

export function revokePermission(accounts: Accounts, name: string, keys: Omit<Permission, "type">): Accounts {
  const role = roleOf(accounts, name);
  const rest = role.filter((one) => !isSame(one, keys));
  if (rest.length === role.length) throw errors.permissionNotGranted();
  return withRole(accounts, name, rest);
}
