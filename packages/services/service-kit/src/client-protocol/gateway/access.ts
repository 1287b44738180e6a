import { setMaxListeners } from "node:events";
import { AccessDeniedError } from "../errors.ts";

/** `write` includes `read`. */
export type Right = "read" | "write";

/** Allows calls of one service for the names that begin with a prefix: keys, queues and jobs, locks and files, or types of objects. */
export interface Scope {
  readonly service: string;
  /** The empty prefix allows all names. */
  readonly prefix: string;
  readonly right: Right;
}

/** The token behind an access. Times are milliseconds since 1970. */
export interface TokenTerms {
  readonly scopes: readonly string[];
  readonly createdAt: number | null;
  readonly expiresAt: number | null;
}

/** What the clients with one token may do. */
export class Access {
  /** Part of the clients' ids, so that no client can use the sessions of a client with another token. At most 24 characters. */
  readonly name: string;
  /** Aborted when the token expires or is revoked. Its reason is an `AccessDeniedError`. */
  readonly ended: AbortSignal | undefined;
  readonly terms: TokenTerms | undefined;
  readonly #scopes: readonly Scope[] | "all";

  constructor(name: string, scopes: readonly Scope[] | "all", ended?: AbortSignal, terms?: TokenTerms) {
    this.name = name;
    this.ended = ended;
    // Each connection listens, and Bun would warn of a leak.
    if (ended) setMaxListeners(0, ended);
    this.#scopes = scopes;
    this.terms = terms;
  }

  /** The prefixes of the names for which the token has this right. */
  prefixes(service: string, right: Right): readonly string[] {
    if (this.#scopes === "all") return [""];
    const fits = (scope: Scope): boolean =>
      scope.service === service && (right === "read" || scope.right === right);
    return this.#scopes.filter(fits).map(({ prefix }) => prefix);
  }

  allows(service: string, right: Right, name: string): boolean {
    return this.#scopes === "all" || this.prefixes(service, right).some((prefix) => name.startsWith(prefix));
  }

  /** Throws `AccessDeniedError`. With the empty name, the token must allow all names. */
  demand(service: string, right: Right, name: string): void {
    if (!this.allows(service, right, name)) throw denied(service, right, name);
  }
}

/** The error for a call that needs the scope `service:right:name`. */
export function denied(service: string, right: Right, name: string): AccessDeniedError {
  const rest = name === "" ? right : `${right}:${name.slice(0, 200)}`;
  const scope = service === "queues" ? `jobs:${rest} or queues:${rest}` : `${service}:${rest}`;
  const adding = service === "queues" ? ", the right add to add jobs" : "";
  return new AccessDeniedError(
    `The client's token does not allow this call. It needs a scope such as ${scope}${right === "read" ? `${adding}, or the right write to make changes` : ""}.`,
  );
}
