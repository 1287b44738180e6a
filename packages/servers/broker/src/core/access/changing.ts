import { AmqpError } from "../../amqp/codes.ts";
import type { Connection } from "../model.ts";
import { applyPolicies } from "../queues/queue-policies.ts";
import { closeConnection, deleteQueue } from "../removing.ts";
import type { State } from "../state.ts";
import { type Access, configuredTags, everything, keyOf, type User } from "./access.ts";
import { connectionId } from "./details.ts";
import { patternOf } from "./pattern.ts";
import type { Change, ChangeRequest, Configured, Permission, Policy } from "./records.ts";

/** These limits are not options, because all members must have the same. */
export const limits = {
  users: 10_000,
  vhosts: 10_000,
  parameters: 1_000,
  topicPermissionsOfUser: 1_000,
  policiesOfVhost: 1_000,
  /** Each new queue is matched against all policies of its vhost. */
  policyStatesOfVhost: 32_768,
} as const;

type Of<Name extends string> = Extract<Change, Record<Name, unknown>>[Name];

/** Applies a change. Throws `AmqpError`, and then nothing is changed. */
export function applyChange(state: State, { change, configured }: ChangeRequest): void {
  const { access } = state;
  if ("putUser" in change) putUser(access, configured, change.putUser);
  else if ("deleteUser" in change) deleteUser(state, configured, change.deleteUser);
  else if ("putVhost" in change) putVhost(access, change.putVhost);
  else if ("deleteVhost" in change) deleteVhost(state, configured, change.deleteVhost);
  else if ("putPermission" in change) putPermission(access, configured, change.putPermission);
  else if ("deletePermission" in change) deletePermission(access, configured, change.deletePermission);
  else if ("putTopicPermission" in change) putTopicPermission(access, configured, change.putTopicPermission);
  else if ("deleteTopicPermission" in change) deleteTopicPermission(access, change.deleteTopicPermission);
  else if ("putPolicy" in change) putPolicy(state, configured, change.putPolicy);
  else if ("deletePolicy" in change) deletePolicy(state, change.deletePolicy);
  else if ("putParameter" in change) putParameter(access, configured, change.putParameter);
  else if ("deleteParameter" in change) {
    const { vhost, component, name } = change.deleteParameter;
    if (!access.parameters.delete(keyOf(vhost, component, name))) missing(`parameter '${name}'`);
  } else if (disconnect(state, (one) => connectionId(one) === change.closeConnection, change.reason) === 0)
    missing(`connection '${change.closeConnection}'`);
}

function missing(what: string): never {
  throw new AmqpError(404, `no ${what}`);
}

function checkRoom(known: ReadonlyMap<string, unknown>, key: string, most: number, what: string): void {
  if (!known.has(key) && known.size >= most) throw new AmqpError(406, `there are ${most} ${what} already`);
}

function checkVhost(access: Access, configured: Configured, name: string): void {
  if (!access.hasVhost(name, configured.vhosts.includes(name))) missing(`vhost '${name}'`);
}

function checkUserAndVhost(
  access: Access,
  configured: Configured,
  { user, vhost }: Of<"deletePermission">,
): void {
  checkVhost(access, configured, vhost);
  if (!access.hasUser(user, configured)) missing(`user '${user}'`);
}

/** Closes the chosen connections of all nodes, and returns their number. */
function disconnect(state: State, isChosen: (connection: Connection) => boolean, reason: string): number {
  const chosen = [...state.nodes.values()].flatMap(({ connections }) =>
    [...connections.values()].filter(isChosen),
  );
  const { code, message: text } = new AmqpError(320, reason);
  for (const connection of chosen) {
    closeConnection(state, connection);
    state.output.send(connection, 0, "connection.close", { code, text, classId: 0, methodId: 0 });
  }
  return chosen.length;
}

// --- Users and permissions -----------------------------------------------------------------------------------------------

/** The record of an existing user. A user from the options gets a record with the rights that it has had so far. */
function recorded(access: Access, configured: Configured, name: string): User {
  const known = access.users.get(name);
  if (known !== undefined) return known;
  const user = access.addUser({ name, tags: configuredTags, password: null });
  for (const vhost of access.vhostNames(configured))
    user.permissions.set(vhost, { user: name, vhost, ...everything });
  return user;
}

function putUser(access: Access, configured: Configured, given: Of<"putUser">): void {
  const { name } = given;
  checkRoom(access.users, name, limits.users, "users");
  const user = access.hasUser(name, configured)
    ? recorded(access, configured, name)
    : access.addUser({ name, tags: [], password: { passwordHash: "", hashingAlgorithm: "sha256" } });
  user.record = { ...user.record, ...given };
}

function deleteUser(state: State, configured: Configured, name: string): void {
  const { access } = state;
  if (!access.hasUser(name, configured)) missing(`user '${name}'`);
  if (configured.users.includes(name) || access.users.get(name)?.record.password === null)
    access.deletedUsers.add(name);
  disconnect(state, ({ user }) => user === name, `user '${name}' is deleted`);
  access.users.delete(name);
}

function putPermission(access: Access, configured: Configured, permission: Permission): void {
  const { user, vhost, configure, write, read } = permission;
  checkUserAndVhost(access, configured, permission);
  // A user from the options has these rights already, and keeps getting them for new vhosts.
  if (!access.users.has(user) && [configure, write, read].every((pattern) => pattern === ".*")) return;
  recorded(access, configured, user).permissions.set(vhost, permission);
}

function deletePermission(access: Access, configured: Configured, place: Of<"deletePermission">): void {
  const { user, vhost } = place;
  checkUserAndVhost(access, configured, place);
  if (!recorded(access, configured, user).permissions.delete(vhost))
    missing(`permission of user '${user}' in vhost '${vhost}'`);
}

function putTopicPermission(
  access: Access,
  configured: Configured,
  permission: Of<"putTopicPermission">,
): void {
  checkUserAndVhost(access, configured, permission);
  const { topicPermissions } = recorded(access, configured, permission.user);
  const key = keyOf(permission.vhost, permission.exchange);
  checkRoom(topicPermissions, key, limits.topicPermissionsOfUser, "topic permissions of this user");
  topicPermissions.set(key, permission);
}

function deleteTopicPermission(access: Access, { user, vhost, exchange }: Of<"deleteTopicPermission">): void {
  const known = access.users.get(user)?.topicPermissions;
  const chosen = [...(known ?? [])].filter(
    ([, one]) => one.vhost === vhost && (exchange === undefined || one.exchange === exchange),
  );
  if (chosen.length === 0) missing(`topic permission of user '${user}' in vhost '${vhost}'`);
  for (const [key] of chosen) known!.delete(key);
}

// --- Vhosts, policies and parameters -------------------------------------------------------------------------------------

function putVhost({ vhosts }: Access, given: Of<"putVhost">): void {
  checkRoom(vhosts, given.name, limits.vhosts, "vhosts");
  vhosts.set(given.name, { description: "", tags: [], ...vhosts.get(given.name), ...given });
}

function deleteVhost(state: State, configured: Configured, name: string): void {
  const { access } = state;
  checkVhost(access, configured, name);
  disconnect(state, ({ vhost }) => vhost.name === name, `vhost '${name}' is down`);
  for (const queue of [...(state.vhosts.get(name)?.queues.values() ?? [])]) deleteQueue(state, queue);
  for (const message of state.delayed.toArray()) if (message.place[0] === name) state.delayed.remove(message);
  state.mqtt.forget(state.vhost(name));
  state.vhosts.delete(name);
  access.vhosts.delete(name);
  if (configured.vhosts.includes(name)) access.deletedVhosts.add(name);
  access.policies.deleteVhost(name);
  for (const { permissions, topicPermissions } of access.users.values())
    for (const records of [permissions, topicPermissions]) forget(records, name);
  forget(access.parameters, name);
}

function forget(records: Map<string, { readonly vhost: string }>, vhost: string): void {
  for (const [key, record] of records) if (record.vhost === vhost) records.delete(key);
}

function putPolicy(state: State, configured: Configured, policy: Policy): void {
  const { policies } = state.access;
  checkVhost(state.access, configured, policy.vhost);
  const all = [...policies.besides(policy), policy];
  const states = all.reduce((sum, { pattern }) => sum + (patternOf(pattern)?.states ?? 0), 0);
  if (all.length > limits.policiesOfVhost || states > limits.policyStatesOfVhost)
    throw new AmqpError(406, `vhost '${policy.vhost}' has too many policies, or their patterns are too long`);
  policies.put(policy);
  onPoliciesChanged(state, policy.vhost);
}

function deletePolicy(state: State, policy: Of<"deletePolicy">): void {
  if (!state.access.policies.delete(policy)) missing(`policy '${policy.name}' in vhost '${policy.vhost}'`);
  onPoliciesChanged(state, policy.vhost);
}

function onPoliciesChanged(state: State, name: string): void {
  const vhost = state.vhosts.get(name);
  if (vhost !== undefined) applyPolicies(state, vhost);
}

function putParameter(access: Access, configured: Configured, parameter: Of<"putParameter">): void {
  const { vhost, component, name } = parameter;
  if (vhost !== "") checkVhost(access, configured, vhost);
  const key = keyOf(vhost, component, name);
  checkRoom(access.parameters, key, limits.parameters, "parameters");
  access.parameters.set(key, parameter);
}
