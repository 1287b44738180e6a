// Which scopes a request needs. A scope's prefix applies to the names of locks and to paths.
import { type Access, denied, type Right } from "@coterie/service-kit/internal/gateway";
import type { Order, Question } from "../core/machine.ts";
import type { OverviewQuery } from "../core/overview.ts";

const service = "coordination";

/** Whether the token has this right for all locks and files. */
export function allowsAll(access: Access, right: Right): boolean {
  return access.allows(service, right, "");
}

export function demandAny(access: Access, right: Right = "read"): void {
  if (access.prefixes(service, right).length === 0) throw denied(service, right, "");
}

/** The prefix `/config/` covers the folder `/config`. */
function demandFolder(access: Access, folder: string, right: Right = "read"): void {
  access.demand(service, right, folder === "/" ? folder : `${folder}/`);
}

/** Throws `AccessDeniedError`. */
export function demandForCommand(access: Access, command: Order): void {
  if ("holding" in command && command.holding) access.demand(service, "read", command.holding.name);
  switch (command.type) {
    case "acquire":
      return access.demand(service, "write", command.name);
    case "write":
    case "remove":
      return access.demand(service, "write", command.path);
    case "together":
      for (const { type, path } of command.changes)
        access.demand(service, type === "check" ? "read" : "write", path);
      return demandAny(access);
    case "cache":
      // Writers wait for a cache. A refused cache reads from the group.
      return demandFolder(access, command.folder, "write");
    case "open":
      // A reader needs no session, and must not use up those of the others.
      return demandAny(access, "write");
    case "acl":
      // An ACL gives rights to others.
      return access.demand(service, "write", "");
    default:
      return demandAny(access);
  }
}

/** Returns the query, limited to what the client may see. Throws `AccessDeniedError`. */
export function withinScopes(
  access: Access,
  client: string,
  query: Question | OverviewQuery,
): (Question | OverviewQuery) & { readonly as?: string | undefined } {
  if (query.type === "read" || query.type === "acl") access.demand(service, "read", query.path);
  else if (query.type === "list" || query.type === "changes") demandFolder(access, query.path);
  else if (query.type === "settled") for (const path of query.paths) access.demand(service, "read", path);
  else demandAny(access);
  if (query.type === "locks") return { ...query, prefixes: access.prefixes(service, "read") };
  // With `as`, the answer describes only the client's own sessions.
  const isOwn = query.type === "news" || (query.type === "sessions" && !allowsAll(access, "read"));
  return isOwn ? { ...query, as: client } : query;
}
