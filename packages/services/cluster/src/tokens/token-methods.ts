import type { Deadline } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import {
  type Access,
  type Check,
  fieldsOf,
  type Method,
  type Methods,
  optional,
  text,
} from "@coterie/service-kit/internal/gateway";
import { AccessDeniedError } from "@coterie/service-kit/internal/remote";
import { tokensMax } from "../core/token-table.ts";
import { ClusterOptionError } from "../errors.ts";
import { deadlineOf } from "../handle.ts";
import { anonymous, TokenAccess, type TokenKeeper } from "./token-keeper.ts";
import { declaredPrefix, type KnownToken } from "./token-options.ts";
import { allScope, checkScopes, parseScope, shownScope, storedScope } from "./token-scopes.ts";
import type { TokenCall, TokenInfo } from "./tokens.ts";

const ttlMsMax: number = 100 * 365 * 86_400_000;
const defaultMs = 10_000;

const hashField: Check<string> = (name, value: unknown) => {
  if (typeof value === "string" && /^[0-9a-f]{64}$/.test(value)) return value;
  throw new ClusterOptionError(`${name} must be a SHA-256 hash in hexadecimal digits.`);
};

const newFields = {
  hash: hashField,
  name(_: string, name: unknown): string {
    if (typeof name !== "string" || !/^\w[\w-]{0,23}$/.test(name))
      throw new ClusterOptionError(
        "A token's name must be 1 to 24 letters, digits, underscores or inner hyphens.",
      );
    if (name === "local" || name === anonymous.name || name.startsWith(declaredPrefix))
      throw new ClusterOptionError(`The name ${name} is reserved. Choose another name for the token.`);
    return name;
  },
  scopes: (_: string, scopes: unknown): readonly string[] => checkScopes(scopes),
  ttlMs(_: string, ms: number | undefined): number | undefined {
    if (ms === undefined || (Number.isInteger(ms) && ms >= 1 && ms <= ttlMsMax)) return ms;
    throw new ClusterOptionError(`ttlMs must be a whole number of milliseconds from 1 to ${ttlMsMax}.`);
  },
};
type NewToken = Pick<KnownToken, "name" | "hash" | "scopes"> & { readonly ttlMs?: number };

const infoOf = ({ hash: _, ...info }: KnownToken): TokenInfo => ({
  ...info,
  scopes: info.scopes.map(shownScope),
});

function hasScope(access: Access, scope: string): boolean {
  const { service, right, prefix } = parseScope(scope);
  return access.allows(service, right, prefix);
}

async function add(
  keeper: TokenKeeper,
  access: Access,
  sent: unknown,
  deadline: Deadline,
): Promise<TokenInfo> {
  const { name, hash, scopes, ttlMs } = fieldsOf<NewToken>("The token", sent, newFields);
  const creator = access instanceof TokenAccess ? access.token : undefined;
  access.demand("cluster", "write", name);
  for (const scope of scopes) {
    if (!hasScope(access, scope))
      throw new AccessDeniedError(
        `A token cannot create a token with the scope ${scope}, which it lacks itself.`,
      );
  }
  if (creator?.name === anonymous.name && !scopes.includes(allScope))
    throw new ClusterOptionError(
      'After the first token, this program needs a token too, or it could not manage tokens any more. So first create one with the scope all: "npx @coterie/server tokens create admin --scope all".',
    );
  const createdAt = Math.floor(keeper.host.clock.wall());
  const latest = creator?.expiresAt ?? null;
  const expiresAt = ttlMs === undefined ? latest : createdAt + ttlMs;
  if (latest !== null && expiresAt! > latest)
    throw new AccessDeniedError(
      `A token cannot create a token that lasts longer than itself. Use a ttlMs below ${latest - createdAt}, or none.`,
    );
  const token = { name, hash, scopes: scopes.map(storedScope), createdAt, expiresAt };
  const refusal = await keeper.record.propose({ type: "addToken", token }, deadline.rest());
  if (refusal === "taken")
    throw new ClusterOptionError(`A token with the name ${name} exists. Revoke it, or choose another name.`);
  if (refusal === "full")
    throw new ClusterOptionError(
      `A cluster has at most ${tokensMax} tokens, and fewer if they have many scopes. Revoke some, or let clients share one.`,
    );
  keeper.update(await keeper.record.read(null, { consistency: "stale" }));
  // An earlier sending of this call may have set the times.
  return infoOf(keeper.valid.find((one) => one.hash === hash) ?? token);
}

async function list(
  keeper: TokenKeeper,
  access: Access,
  _: unknown,
  deadline: Deadline,
): Promise<TokenInfo[]> {
  if (access.prefixes("cluster", "read").length === 0) access.demand("cluster", "read", "");
  await keeper.catchUp(deadline.rest());
  return structuredClone(
    keeper.valid.filter(({ name }) => access.allows("cluster", "read", name)).map(infoOf),
  );
}

async function check(
  keeper: TokenKeeper,
  access: Access,
  sent: unknown,
  deadline: Deadline,
): Promise<TokenInfo> {
  const { hash } = fieldsOf<Partial<KnownToken>>("The token", sent, { hash: optional(hashField) });
  access.demand("cluster", "read", "");
  const { token } = await deadline.race(keeper.accessOf(hash), "The token could not be checked in time.");
  return structuredClone(infoOf(token));
}

async function revoke(keeper: TokenKeeper, access: Access, sent: unknown, deadline: Deadline): Promise<void> {
  const fields = { name: text(24), createdAt: (_: string, value: unknown) => value };
  const { name, createdAt } = fieldsOf<TokenInfo>("The token", sent, fields);
  access.demand("cluster", "write", name);
  await keeper.catchUp(deadline.rest());
  if (!keeper.valid.some((one) => one.name === name && one.createdAt === createdAt)) return;
  await keeper.record.propose({ type: "revokeToken", name, createdAt }, deadline.rest());
  keeper.update(await keeper.record.read(null, { consistency: "stale" }));
}

/** Manages the tokens with the rights of `access`. */
export function tokenCall(keeper: TokenKeeper, access: Access): TokenCall {
  return async (method, argument, wait: Wait) =>
    ({ add, list, check, revoke })[method](
      keeper,
      access,
      argument,
      deadlineOf(keeper.host.clock, wait, defaultMs),
    );
}

/** Each change copies the whole table on all nodes. */
const callCost = 500;

/** The methods that `remoteTokens` calls. */
export function tokenMethods(keeper: TokenKeeper): Methods {
  const method = (name: Parameters<TokenCall>[0]): Method => ({
    run(argument, { caller, timeoutMs }) {
      caller.charge(callCost);
      return tokenCall(keeper, caller.access)(name, argument as object, { timeoutMs });
    },
  });
  return { add: method("add"), list: method("list"), check: method("check"), revoke: method("revoke") };
}
