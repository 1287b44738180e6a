import type { GroupClient } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import { chooseOptions, OptionError, type OptionTable } from "@coterie/options";
import { shardsKey } from "@coterie/state-machine/internal";
import { isStandardSchema, type StandardSchema } from "../../blocks/jobs/input-schema.ts";
import type { Access } from "../../client-protocol/gateway/access.ts";
import type { Gateway } from "../../client-protocol/gateway/gateway.ts";
import { isSecret } from "../protocol.ts";

export interface ClientToken {
  /** 1 to 24 characters of `[A-Za-z0-9_-]`. Tokens with one name share their idempotency keys, so keep it in a rotation. */
  readonly name: string;
  /** 16 to 1,024 visible ASCII characters. Choose them at random. */
  readonly secret: string;
  /** Each is `GROUP:read`, `GROUP:write`, which includes reading, or the name of a method. */
  readonly scopes: readonly string[];
}

export interface OfferedGroup<Command = unknown, Query = unknown> {
  /** The name for clients and scopes. With several groups, set it, so that `connect` can tell their types apart. Default: the group's name. */
  readonly name?: string;
  /** A result of `part.shards`, `serveGroup` or `connectGroup`. */
  readonly group: GroupClient<Command, unknown, Query, unknown, unknown>;
  /** Its output is proposed. It must refuse whatever would make `apply` throw, and give equal outputs for equal inputs. */
  readonly command: StandardSchema<unknown, Command>;
  readonly query: StandardSchema<unknown, Query>;
}

/** One call of a method. */
export interface MethodCall {
  /** The name of the client's token. */
  readonly token: string;
  /** Pass it to the calls that the method makes. It has the client's signal and its time limit, which is at most a minute. */
  readonly wait: { readonly signal: AbortSignal; readonly timeoutMs: number };
  /** Prefixes a client's idempotency key with the token's name, as for its commands. Throws `InvalidInputError`. */
  readonly keyOf: (key: string) => string;
}

export interface MethodFlags {
  /** Whether a call continues on another node after a lost connection. It may then run twice, also at once. Default: false. */
  readonly isRepeatable?: boolean;
  /** Whether `run` makes at most one change, in its last step. Only then can its errors have `mayCommit: false`. Default: false. */
  readonly isAtomic?: boolean;
}

export interface OfferedMethod<Input = unknown, Result = unknown> extends MethodFlags {
  readonly input: StandardSchema<unknown, Input>;
  /** Gets the schema's output. The result must be plain data. */
  readonly run: (input: Input, call: MethodCall) => Result;
}

/** Accepts connections for a gateway. */
export type Listener = (
  gateway: Gateway,
  accessOf: (secret: string | undefined) => Access,
) => Promise<AsyncDisposable & { readonly url: string }>;

export const listenerKey: unique symbol = Symbol.for("coterie.clients.listener");

/** The type of `simulatedListener`. */
export interface SimulatedListener {
  readonly isSimulated: true;
}

export interface ServeClientsOptions<
  Groups = readonly OfferedGroup[],
  Methods = Readonly<Record<string, OfferedMethod>>,
> {
  /** A port on loopback, `HOST:PORT`, or `simulatedListener`. Port 0 is any free port. */
  readonly listen: number | string | SimulatedListener;
  readonly tokens: readonly ClientToken[];
  /** Default: none. */
  readonly groups?: Groups;
  /** Names are 1 to 64 characters of `[A-Za-z0-9._-]`. Default: none. */
  readonly methods?: Methods;
}

export interface Declaration {
  readonly host: Host;
  readonly tokens: readonly ClientToken[];
  readonly groups: ReadonlyMap<string, OfferedGroup>;
  readonly methods: ReadonlyMap<string, OfferedMethod>;
}

const isName = (name: unknown): boolean => typeof name === "string" && /^[\w.-]{1,64}$/.test(name);
const isObject = (value: unknown): boolean => typeof value === "object" && value !== null;
const areObjects = (list: unknown): boolean => Array.isArray(list) && list.every(isObject);
const schema = { is: [isStandardSchema, "be a Standard Schema, such as one of Zod"] } as const;
const flag = { default: false, oneOf: [true, false] } as const;

const table: OptionTable<ServeClientsOptions> = {
  listen: {},
  tokens: {},
  groups: { default: [], is: [areObjects, "be a list of objects"] },
  methods: {
    default: {},
    is: [
      (all) => isObject(all) && areObjects(Object.values(all!)) && Object.keys(all!).every(isName),
      "map names of 1 to 64 characters of [A-Za-z0-9._-] to objects",
    ],
  },
};
const groupTable: OptionTable<OfferedGroup> = {
  name: {
    default: null as never,
    is: [(name) => name === null || isName(name), "be 1 to 64 characters of [A-Za-z0-9._-]"],
  },
  group: {
    is: [
      (group) => shardsKey in Object(group),
      "be the awaited result of part.shards, serveGroup or connectGroup",
    ],
  },
  command: schema,
  query: schema,
};
const methodTable: OptionTable<OfferedMethod> = {
  input: schema,
  run: { is: [(run) => typeof run === "function", "be a function"] },
  isRepeatable: flag,
  isAtomic: flag,
};
// A table's messages show the value, so secrets are checked separately.
const tokenTable: OptionTable<ClientToken> = {
  name: {
    is: [
      (name) => typeof name === "string" && /^[\w-]{1,24}$/.test(name),
      "be 1 to 24 characters of [A-Za-z0-9_-]",
    ],
  },
  secret: {},
  scopes: { is: [Array.isArray, "be a list"] },
};

/** Throws `OptionError`. */
export function declarationOf(host: Host, options: ServeClientsOptions): Declaration {
  const chosen = chooseOptions("serveClients", options, table);
  const groups = new Map<string, OfferedGroup>();
  for (const one of chosen.groups) {
    const offered = chooseOptions("a group of serveClients", one, groupTable);
    const name = offered.name ?? offered.group.name;
    if (groups.has(name)) throw new OptionError(`Two groups have the name ${name}.`);
    groups.set(name, offered);
  }
  const methods = new Map<string, OfferedMethod>();
  for (const [name, one] of Object.entries(chosen.methods))
    methods.set(name, chooseOptions(`the method ${name}`, one, methodTable));
  const scopes = [
    ...[...groups.keys()].flatMap((name) => [`${name}:read`, `${name}:write`]),
    ...methods.keys(),
  ];
  return { host, tokens: checkedTokens(chosen.tokens, scopes), groups, methods };
}

function checkedTokens(tokens: readonly ClientToken[], known: readonly string[]): readonly ClientToken[] {
  if (!areObjects(tokens) || tokens.length === 0)
    throw new OptionError("tokens must list at least one token, with name, secret and scopes.");
  const secrets = new Set<string>();
  for (const token of tokens) {
    const { name, secret, scopes } = chooseOptions("a token of serveClients", token, tokenTable);
    if (!isSecret(secret) || secret.length < 16)
      throw new OptionError(`The secret of the token ${name} must be 16 to 1,024 visible ASCII characters.`);
    if (secrets.has(secret)) throw new OptionError(`The token ${name} has the secret of another token.`);
    secrets.add(secret);
    for (const scope of scopes)
      if (!known.includes(scope))
        throw new OptionError(
          `The token ${name} has the unknown scope ${String(scope)}. Choose from: ${known.join(", ")}.`,
        );
  }
  return tokens;
}
