import { chooseOptions, type OptionTable, warnOfSetting } from "@coterie/options";
import { defaultLimits, type GatewayLimits } from "@coterie/service-kit/internal/gateway";
import { whyGuessable } from "@coterie/transport";
import { ClusterOptionError } from "../errors.ts";
import { consistsOfWords, readsLikeName, refuseStrayWords, tokensIn, tokensSetting } from "./token-list.ts";
import { allScope, checkScopes } from "./token-scopes.ts";
import { hashOf, type TokenInfo } from "./tokens.ts";

/** A token in a node's settings. */
export interface DeclaredToken {
  /** A random text of at least 16 characters. */
  readonly token: string;
  /** Default: `["all"]`. */
  readonly scopes?: readonly string[] | undefined;
}

/** Controls how a node serves clients. Use the same values on all nodes. */
export interface GatewayOptions {
  /**
   * Tokens that this node accepts in addition to those of `cluster.tokens`. In a text, each token is followed by its scopes:
   * `TOKEN1, TOKEN2 jobs:write store:read`. A token without scopes allows everything. `COTERIE_TOKENS`. Default: none.
   */
  readonly tokens?: string | readonly (string | DeclaredToken)[] | undefined;
  /** The gateway slows down a connection that makes more calls. Default: 50,000. */
  readonly callsPerSecond?: number | undefined;
  /** The gateway slows down a connection whose calls and results have more bytes. Default: 134,217,728. */
  readonly bytesPerSecond?: number | undefined;
}

export type KnownToken = TokenInfo & { readonly hash: string };

export interface GatewaySettings {
  readonly declared: readonly KnownToken[];
  readonly limits: GatewayLimits;
}

export const declaredPrefix = "declared-";

const limitsTable: OptionTable<Partial<GatewayLimits>> = {
  callsPerSecond: { default: defaultLimits.callsPerSecond, min: 1 },
  bytesPerSecond: { default: defaultLimits.bytesPerSecond, min: 1_024 },
};

/** Throws `ClusterOptionError`, whose message never quotes a token. */
export function gatewaySettings(options: GatewayOptions = {}): GatewaySettings {
  if (typeof options !== "object" || options === null || Array.isArray(options))
    throw new ClusterOptionError("gateway must be an object with tokens, callsPerSecond or bytesPerSecond.");
  const { tokens = [], ...rates } = options;
  if (Object.entries(rates).some(([name, value]) => /^scopes?$/.test(name) && value !== undefined))
    throw new ClusterOptionError("Scopes belong to a token. Write gateway: { tokens: [{ token, scopes }] }.");
  const items = [tokens].flat();
  refuseStrayWords(items.filter((item) => typeof item === "string"));
  const declared = items.flatMap((item) => (typeof item === "string" ? tokensIn(item) : [item])).map(known);
  if (new Set(declared.map(({ name }) => name)).size < declared.length)
    throw new ClusterOptionError(`${tokensSetting} has the same token twice. Remove one.`);
  const limits = chooseOptions("gateway", rates as Partial<GatewayLimits>, limitsTable, ClusterOptionError);
  return { declared, limits };
}

/** Completes the options with `COTERIE_TOKENS`, and checks them before the node creates its folder. */
export function withTokenVariable(options: GatewayOptions | undefined): GatewayOptions {
  gatewaySettings(options);
  const completed = { ...options, tokens: options?.tokens ?? process.env.COTERIE_TOKENS };
  gatewaySettings(completed);
  return completed;
}

function known(declared: DeclaredToken, i: number): KnownToken {
  const { token, scopes = [allScope], ...others } = declared ?? {};
  const which = `token ${i + 1} in ${tokensSetting}`;
  const reason = typeof token === "string" ? whyUnfit(token) : "is missing";
  if (reason !== undefined)
    throw new ClusterOptionError(
      `The text of ${which} ${reason}. Use a random text, such as the output of "openssl rand -hex 32". Scopes such as jobs:write follow it after a space.`,
    );
  // A misspelled `scopes` must not allow everything.
  if (Object.keys(others).length > 0)
    throw new ClusterOptionError(`Give ${which} no other fields than token and scopes.`);
  // A random token may read like this by chance, so it must not stop the node.
  if (readsLikeName(token))
    warnOfSetting(
      `The text of ${which} reads like a name, so others could guess it. Replace it with the output of "openssl rand -hex 32".`,
    );
  const hash = hashOf(token);
  // The name is the same on all nodes, whatever the order of their tokens.
  const name = declaredPrefix + hashOf(hash).slice(0, 8);
  return { name, hash, scopes: checkScopes(scopes, which), createdAt: null, expiresAt: null };
}

function whyUnfit(token: string): string | undefined {
  if (token.length < 16) return "has fewer than 16 characters";
  if (consistsOfWords(token)) return "consists of words, so others could guess it";
  return (
    whyGuessable(token) ??
    (/[^!-~]|[:,;]/.test(token) ? "has a space, a separator or a character outside ASCII" : undefined)
  );
}
