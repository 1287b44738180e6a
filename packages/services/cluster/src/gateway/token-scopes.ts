import type { Right, Scope } from "@coterie/client-protocol/internal/gateway";
import { ClusterOptionError } from "../errors.ts";

/** The scope that allows everything, also in the services of later releases. */
export const allScope = "all";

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
const form = /^([a-z]+):(read|write)(?::(.{1,256}))?$/s;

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
        `${which} is invalid. Write all, SERVICE:RIGHT or SERVICE:RIGHT:PREFIX, such as jobs:write:mail. The services are ${[...services.keys()].join(", ")}. The rights are read and write. A prefix has 1 to 256 characters.`,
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
  return { service, right: right as Right, prefix };
}
