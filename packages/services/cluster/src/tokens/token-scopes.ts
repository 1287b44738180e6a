import { reportQueueOf } from "@coterie/objects/internal";
import type { Right, Scope } from "@coterie/service-kit/internal/gateway";
import { ClusterOptionError } from "../errors.ts";

/** The scope that allows everything, also in services that are added later. */
export const allScope = "all";

/** Stored tokens have the right `add` as the right to write to this service. */
export const addingService = "queuesadd";

export const storedScope = (scope: string): string => scope.replace(/^queues:add/, `${addingService}:write`);
export const shownScope = (scope: string): string => scope.replace(/^queuesadd:write/, "queues:add");

/** The services by the names that a scope may use. */
const services: ReadonlyMap<string, string> = new Map([
  ["store", "store"],
  ["queues", "queues"],
  ["tasks", "queues"],
  ["jobs", "queues"],
  ["coordination", "coordination"],
  ["locks", "coordination"],
  ["objects", "objects"],
  ["workflows", "objects"],
  ["cluster", "cluster"],
]);
const scopesMax = 64;
const form = /^([a-z]+):(read|add|write)(?::(.{1,256}))?$/s;

/** Returns the scopes with the services' own names. The errors do not quote a scope, which may contain a token by mistake. */
export function checkScopes(scopes: unknown, owner = "the token"): readonly string[] {
  if (!Array.isArray(scopes) || scopes.length === 0 || scopes.length > scopesMax)
    throw new ClusterOptionError(
      `Give ${owner} a list of 1 to ${scopesMax} scopes, such as ["jobs:write", "store:read:config/"] or ["all"].`,
    );
  return Array.from(scopes, (scope: unknown, i) => {
    if (scope === allScope) return scope;
    const [, name = "", right, prefix] = (typeof scope === "string" && form.exec(scope)) || [];
    const which = `Scope ${i + 1} of ${owner}`;
    if (!services.has(name))
      throw new ClusterOptionError(
        `${which} is invalid. Write all, SERVICE:RIGHT or SERVICE:RIGHT:PREFIX, such as jobs:write:mail. The services are ${[...services.keys()].join(", ")}. The rights are read and write, and add for jobs. A prefix has 1 to 256 characters.`,
      );
    if (right === "add" && services.get(name) !== "queues")
      throw new ClusterOptionError(
        `${which} has the right add, which only jobs and queues have. Use read or write.`,
      );
    if (prefix?.endsWith("*"))
      throw new ClusterOptionError(
        `${which} ends with *. Remove it: a prefix allows all names that begin with it.`,
      );
    return [services.get(name), right, ...(prefix === undefined ? [] : [prefix])].join(":");
  });
}

/** Takes a scope that `checkScopes` has returned. `all` becomes a service that only a token with `all` may use. */
export function parseScope(scope: string): Scope {
  const [, service = allScope, right = "write", prefix = ""] = form.exec(scope) ?? [];
  return right === "add"
    ? { service: addingService, right: "write", prefix }
    : { service, right: right as Right, prefix };
}

/** The scope, and those that it includes. */
export function grantsOf(text: string): readonly Scope[] {
  const scope = parseScope(text);
  const { service, right, prefix } = scope;
  if (right === "read") return [scope];
  if (service === addingService) return [scope, { service: "queues", right: "read", prefix }];
  // `add` also covers subjects, through which it reaches queues with any name.
  if (service === "queues" && prefix === "") return [scope, { service: addingService, right, prefix }];
  if (service === "objects") return [scope, { service: "queues", right, prefix: reportQueueOf(prefix) }];
  return [scope];
}
