import { createHash, randomBytes } from "node:crypto";
import type { Wait } from "@coterie/ports";
import { AccessDeniedError, type Link } from "@coterie/service-kit/internal/remote";
import { ClusterOptionError } from "../errors.ts";

/** Options of `tokens.create`. */
export interface TokenOptions extends Wait {
  /** 1 to 24 letters, digits, hyphens or underscores. The ids of the token's clients begin with it. Default: a random name. */
  readonly name?: string | undefined;
  /** Each is `SERVICE:RIGHT` or `SERVICE:RIGHT:PREFIX`, such as `jobs:add:mail` or `store:read`. `all` allows everything. */
  readonly scopes: readonly string[];
  /** How long the token is valid. Default: until it is revoked, or until the token that creates it expires. */
  readonly ttlMs?: number | undefined;
}

/** A token without its text. Times are milliseconds since 1970. */
export interface TokenInfo {
  readonly name: string;
  readonly scopes: readonly string[];
  /** Null for a token that the node's settings declare. */
  readonly createdAt: number | null;
  readonly expiresAt: number | null;
}

export interface CreatedToken extends TokenInfo {
  /** The text for `COTERIE_TOKEN`. The cluster stores only its hash, and cannot show it again. */
  readonly token: string;
}

/**
 * The tokens with which clients prove their rights. A client needs the scope `cluster:read` to list them, and `cluster:write` to
 * change them. All methods throw `ClusterOptionError`, `AccessDeniedError`, `TimeoutError` and `StoppedError`.
 */
export interface Tokens {
  /**
   * Once a cluster has had a token, programs on a node's own machine need one too. A client cannot create a token that has more
   * rights than its own, or that lasts longer.
   */
  create(options: TokenOptions): Promise<CreatedToken>;
  /** The tokens that are valid. */
  list(wait?: Wait): Promise<readonly TokenInfo[]>;
  /** Describes a valid token, for a login of your own. Throws `AccessDeniedError` for any other, and for a missing one. */
  check(token: string | undefined, wait?: Wait): Promise<TokenInfo>;
  /** Ends a token, and its connections on all nodes. The tokens that it has created stay valid. */
  revoke(name: string, wait?: Wait): Promise<void>;
}

/** Calls a method of `TokenKeeper`, on this node or through a link. */
export type TokenCall = (
  method: "add" | "list" | "check" | "revoke",
  argument: object | null,
  wait: Wait,
) => Promise<unknown>;

/** A token has too many possible values to be found from its hash, so a fast hash without a salt suffices. */
export const hashOf = (token: string): string => createHash("sha256").update(token).digest("hex");

/** The caller chooses the text and sends only its hash, so a call that is sent twice creates one token. */
export function tokensThrough(call: TokenCall): Tokens {
  const list = (wait: Wait = {}): Promise<readonly TokenInfo[]> =>
    call("list", null, wait) as Promise<readonly TokenInfo[]>;
  return {
    list,
    async check(token, wait = {}) {
      if (token === undefined) throw new AccessDeniedError("The token is missing. Create one, and send it.");
      return (await call("check", { hash: hashOf(String(token)) }, wait)) as TokenInfo;
    },
    async create(options) {
      const { name, scopes, ttlMs, signal, timeoutMs, ...others } = options ?? {};
      // A misspelled `ttlMs` must not create a token that lasts forever.
      const [unknown] = Object.keys(others);
      if (unknown !== undefined)
        throw new ClusterOptionError(`A token has a name, scopes and ttlMs, but no ${unknown.slice(0, 20)}.`);
      const token = `coterie_${randomBytes(32).toString("base64url")}`;
      const request = { name: name ?? randomBytes(6).toString("hex"), scopes, ttlMs, hash: hashOf(token) };
      return { ...((await call("add", request, { signal, timeoutMs })) as TokenInfo), token };
    },
    async revoke(name, wait = {}) {
      const found = (await list(wait)).find((one) => one.name === name);
      // The message leaves out the name, which may be a token's text by mistake.
      if (!found)
        throw new ClusterOptionError("No valid token has this name. List the tokens to see their names.");
      await call("revoke", { name, createdAt: found.createdAt }, wait);
    },
  };
}

export const remoteTokens = (link: Link): Tokens =>
  tokensThrough(async (method, argument, wait) =>
    link.call(`tokens.${method}`, argument, {
      ...wait,
      isChange: method === "add" || method === "revoke",
      errors: { ClusterOptionError },
    }),
  );
