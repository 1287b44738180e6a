import type { Random } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { configuredTags, everything } from "../../core/access/access.ts";
import { connectionId } from "../../core/access/details.ts";
import type { Change, Parameter, Permission, Policy, TopicPermission } from "../../core/access/records.ts";
import type { State } from "../../core/state.ts";
import type { InternalClient } from "../internal-client.ts";
import {
  checkedChoice,
  checkedName,
  checkedPassword,
  checkedPattern,
  checkedPolicy,
  checkedTags,
  checkedText,
  refuse,
} from "./admin-input.ts";
import type {
  BrokerAdmin,
  ConnectionReport,
  PolicyChange,
  UserChange,
  UserReport,
  VhostChange,
  VhostReport,
} from "./admin-types.ts";
import type { Logins } from "./logins.ts";
import { saltBytes } from "./passwords.ts";

const changeLengthMax = 32_768;
const depthMax = 32;
const queueTypes = ["classic", "quorum", "stream"];

/** The part of the node that `Admin` uses. */
interface AdminNode {
  readonly machine: { readonly state: State };
  readonly logins: Logins;
  catchUp(wait?: Wait): Promise<void>;
}

type Place = Pick<Permission, "user" | "vhost">;

function checkedPlace({ user, vhost }: Place): Place {
  return { user: checkedName("user", user), vhost: checkedName("vhost", vhost) };
}

function checkedParameter({ vhost, component, name }: Omit<Parameter, "value">): Omit<Parameter, "value"> {
  return {
    vhost: checkedName("vhost", vhost, 0),
    component: checkedName("component", component, 0),
    name: checkedName("name", name),
  };
}

function isDeeper(value: unknown, depth: number): boolean {
  if (typeof value !== "object" || value === null) return false;
  return depth === 0 || Object.values(value).some((item) => isDeeper(item, depth - 1));
}

/** Copies a value. A stored value may have any depth, so parts that are too deep become null. */
function copyOf<Value>(value: Value, depth: number = 4 * depthMax): Value {
  if (typeof value !== "object" || value === null) return value;
  if (depth === 0) return null as Value;
  const copy = (item: unknown): unknown => copyOf(item, depth - 1);
  if (Array.isArray(value)) return value.map(copy) as Value;
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, copy(item)])) as Value;
}

/** Lists return copies, because a caller that changed the replicated records would make this node diverge. */
export class Admin implements BrokerAdmin {
  readonly #node: AdminNode;
  readonly #client: InternalClient;
  readonly #random: Random;

  constructor(node: AdminNode, client: InternalClient, random: Random) {
    this.#node = node;
    this.#client = client;
    this.#random = random;
  }

  get #access(): State["access"] {
    return this.#node.machine.state.access;
  }

  #change(change: Change, wait: Wait | undefined): Promise<void> {
    if (isDeeper(change, depthMax)) refuse(`The change is nested more than ${depthMax} deep.`);
    let text = "";
    try {
      text = JSON.stringify(change);
    } catch {
      refuse("The change must consist of JSON values.");
    }
    if (text.length > changeLengthMax) refuse(`The change is longer than ${changeLengthMax} characters.`);
    return this.#client.change(JSON.parse(text), wait ?? {});
  }

  /** The users in the options that have no record. */
  #unchangedUsers(): string[] {
    const { users, deletedUsers } = this.#access;
    return this.#node.logins.configured.users.filter((name) => !users.has(name) && !deletedUsers.has(name));
  }

  users(): readonly UserReport[] {
    return [...this.#unchangedUsers(), ...this.#access.users.keys()].map((name) => {
      const { tags = configuredTags, password = null } = this.#access.users.get(name)?.record ?? {};
      const hash = this.#node.logins.passwordOf(name) ?? { passwordHash: "", hashingAlgorithm: "sha256" };
      return { name, tags: [...tags], ...hash, isConfigured: password === null };
    });
  }

  async putUser(user: UserChange, wait?: Wait): Promise<void> {
    const salt = Buffer.alloc(saltBytes);
    salt.writeUInt32BE(this.#random.uint32());
    const password = checkedPassword(user, salt);
    const putUser = {
      name: checkedName("name", user.name),
      ...(user.tags !== undefined && { tags: checkedTags(user.tags) }),
      ...(password !== undefined && { password }),
    };
    await this.#change({ putUser }, wait);
  }

  async deleteUser(name: string, wait?: Wait): Promise<void> {
    await this.#change({ deleteUser: checkedName("name", name) }, wait);
  }

  vhosts(): readonly VhostReport[] {
    return this.#access
      .vhostNames(this.#node.logins.configured)
      .map((name) => structuredClone(this.#access.vhosts.get(name)) ?? { name, description: "", tags: [] });
  }

  async putVhost(
    { name, description, tags, defaultQueueType: type }: VhostChange,
    wait?: Wait,
  ): Promise<void> {
    const putVhost = {
      name: checkedName("name", name),
      ...(description !== undefined && { description: checkedText("description", description) }),
      ...(tags !== undefined && { tags: checkedTags(tags) }),
      ...(type !== undefined && { defaultQueueType: checkedChoice("defaultQueueType", type, queueTypes) }),
    };
    await this.#change({ putVhost }, wait);
  }

  async deleteVhost(name: string, wait?: Wait): Promise<void> {
    await this.#change({ deleteVhost: checkedName("name", name) }, wait);
  }

  permissions(): readonly Permission[] {
    const vhosts = this.#access.vhostNames(this.#node.logins.configured);
    const implied = this.#unchangedUsers().flatMap((user) =>
      vhosts.map((vhost) => ({ user, vhost, ...everything })),
    );
    return [...implied, ...structuredClone(this.#access.permissions())];
  }

  async putPermission(permission: Permission, wait?: Wait): Promise<void> {
    const putPermission = {
      ...checkedPlace(permission),
      configure: checkedPattern("configure", permission.configure),
      write: checkedPattern("write", permission.write),
      read: checkedPattern("read", permission.read),
    };
    await this.#change({ putPermission }, wait);
  }

  async deletePermission(permission: Place, wait?: Wait): Promise<void> {
    await this.#change({ deletePermission: checkedPlace(permission) }, wait);
  }

  topicPermissions(): readonly TopicPermission[] {
    return structuredClone(this.#access.topicPermissions());
  }

  async putTopicPermission(permission: TopicPermission, wait?: Wait): Promise<void> {
    const putTopicPermission = {
      ...checkedPlace(permission),
      exchange: checkedName("exchange", permission.exchange, 0),
      write: checkedPattern("write", permission.write),
      read: checkedPattern("read", permission.read),
    };
    await this.#change({ putTopicPermission }, wait);
  }

  async deleteTopicPermission(
    permission: Place & { readonly exchange?: string | undefined },
    wait?: Wait,
  ): Promise<void> {
    const { exchange } = permission;
    const only = exchange === undefined ? {} : { exchange: checkedName("exchange", exchange, 0) };
    await this.#change({ deleteTopicPermission: { ...checkedPlace(permission), ...only } }, wait);
  }

  policies(): readonly Policy[] {
    return copyOf(this.#access.policies.all());
  }

  async putPolicy(policy: PolicyChange, wait?: Wait): Promise<void> {
    await this.#change({ putPolicy: checkedPolicy(policy) }, wait);
  }

  async deletePolicy(
    policy: Pick<PolicyChange, "vhost" | "name" | "isOperator">,
    wait?: Wait,
  ): Promise<void> {
    const deletePolicy = {
      vhost: checkedName("vhost", policy.vhost),
      name: checkedName("name", policy.name),
      isOperator: policy.isOperator === true,
    };
    await this.#change({ deletePolicy }, wait);
  }

  parameters(): readonly Parameter[] {
    return copyOf([...this.#access.parameters.values()]);
  }

  async putParameter(parameter: Parameter, wait?: Wait): Promise<void> {
    await this.#change(
      { putParameter: { ...checkedParameter(parameter), value: parameter.value ?? null } },
      wait,
    );
  }

  async deleteParameter(parameter: Omit<Parameter, "value">, wait?: Wait): Promise<void> {
    await this.#change({ deleteParameter: checkedParameter(parameter) }, wait);
  }

  connections(): readonly ConnectionReport[] {
    return [...this.#node.machine.state.nodes.values()].flatMap(({ id: node, connections }) =>
      [...connections.values()].map((connection) => {
        const { name, vhost, user, channels, about } = connection;
        const { protocol = "AMQP", connectedAt = 0, properties = {} } = copyOf(about) ?? {};
        const id = connectionId(connection);
        return {
          id,
          name,
          node,
          vhost: vhost.name,
          user,
          protocol,
          connectedAt,
          properties,
          channels: channels.size,
        };
      }),
    );
  }

  async closeConnection(
    id: string,
    options: Wait & { readonly reason?: string | undefined } = {},
  ): Promise<void> {
    const { reason = "closed by an administrator", ...wait } = options;
    await this.#change(
      { closeConnection: checkedText("id", id), reason: checkedText("reason", reason) },
      wait,
    );
  }

  catchUp(wait?: Wait): Promise<void> {
    return this.#node.catchUp(wait);
  }
}
