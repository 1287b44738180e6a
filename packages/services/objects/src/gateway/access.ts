import { GatewayError } from "../client/error.ts";
import type { Invocation } from "../client/wire.ts";
import { isTextList } from "../core/audience.ts";
import { demandName } from "../core/keys.ts";
import { copy, encode } from "../core/values/json.ts";
import type { BrowserMethods } from "../definition.ts";
import { demandSafeArgument, demandStorableOutput } from "./client-values.ts";
import type { GatewayCaller, Grant } from "./options.ts";

const USER_LENGTH_MAX = 256;
const TAGS_MAX = 10;
const TAG_LENGTH_MAX = 100;
const ISSUES_MAX = 5;

/** A grant that has been checked. */
export interface Access {
  readonly caller: GatewayCaller;
  /** Undefined: all methods of `browser`. */
  readonly methods: readonly string[] | undefined;
  readonly expiresInMs: number | undefined;
}

const areTags = (tags: unknown): boolean =>
  isTextList(tags) && tags.length <= TAGS_MAX && tags.every(({ length }) => length <= TAG_LENGTH_MAX);

/** Checks the result of `authorize`. Returns undefined if the client has no rights. Throws if the result is not a grant. */
export function accessOf(result: Grant["rights"] | Grant | undefined): Access | undefined {
  if (!result) return undefined;
  const grant: Grant = typeof result === "string" ? { rights: result } : result;
  const { rights, methods = rights === "write" ? undefined : [], tags, data, expiresInMs } = grant;
  if ((rights !== "write" && rights !== "read") || !(methods === undefined || Array.isArray(methods)))
    throw new TypeError('authorize must return "write", "read", { rights, user, methods } or undefined.');
  // Programs without types pass numeric ids.
  const user = String(grant.user ?? "").toWellFormed();
  // Rights that have expired, or whose time is NaN, are no rights.
  if (!((expiresInMs ?? 1) > 0)) return undefined;
  if (user.length > USER_LENGTH_MAX)
    throw new TypeError(`authorize has returned a user with more than ${USER_LENGTH_MAX} characters.`);
  if (tags !== undefined && !areTags(tags))
    throw new TypeError(
      `authorize must return at most ${TAGS_MAX} tags, each a string of at most ${TAG_LENGTH_MAX} characters.`,
    );
  const caller = copy({ user, rights, ...(tags && { tags }), data }, "The grant") as GatewayCaller;
  return { caller, methods: methods && [...methods], expiresInMs };
}

/** Throws `GatewayError`. */
export function demandValidName(name: string): void {
  try {
    demandName(name);
  } catch (error) {
    throw new GatewayError({ code: "invalid", message: (error as Error).message });
  }
}

export function isSameAccess(a: Access, b: Access): boolean {
  return encode([a.caller, a.methods], "The grant") === encode([b.caller, b.methods], "The grant");
}

/** Returns the arguments for the method. Throws `GatewayError` if the client may not call it, or if the schema rejects the argument. */
export async function checkedArguments(
  browser: BrowserMethods,
  access: Access,
  { method, argument }: Invocation,
): Promise<unknown[]> {
  const schema = Object.hasOwn(browser, method) ? browser[method] : undefined;
  if (!schema || access.methods?.includes(method) === false)
    throw new GatewayError({ code: "forbidden", message: `This page may not call ${method.slice(0, 100)}.` });
  if (schema === true) return [];
  demandSafeArgument(argument);
  const result = await schema["~standard"].validate(argument);
  if (!result.issues) {
    demandStorableOutput(result.value);
    return [result.value];
  }
  const lines = result.issues.slice(0, ISSUES_MAX).map(({ message, path = [] }) => {
    const place = Array.from(path, (part) => String(typeof part === "object" ? part.key : part)).join(".");
    return (place ? `${place}: ${message}` : message).slice(0, 300);
  });
  throw new GatewayError({ code: "invalid", message: lines.join("\n") });
}
