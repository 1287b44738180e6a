import { hash, timingSafeEqual } from "node:crypto";
import { InvalidInputError } from "../../blocks/jobs/input-schema.ts";
import { AccessDeniedError } from "../../client-protocol/errors.ts";
import { Access, type Scope } from "../../client-protocol/gateway/access.ts";
import type { ClientToken } from "./options.ts";

const keyLengthMax = 512;

const hashOf = (secret: string): Buffer => hash("sha256", secret, "buffer");

/** `Access` lets a service's right to write include the right to read. A method gets a service that no group can be. */
function parseScope(scope: string): Scope {
  const [name, right] = scope.split(":");
  if (right === "read" || right === "write") return { service: name!, prefix: "", right };
  return { service: `method ${name}`, prefix: "", right: "write" };
}

/** Returns a function that finds a token, in a time that says nothing about the secrets. It throws `AccessDeniedError`. */
export function tokenFinder(tokens: readonly ClientToken[]): (secret: string | undefined) => Access {
  const known = tokens.map(({ name, secret, scopes }) => ({
    hash: hashOf(secret),
    access: new Access(name, scopes.map(parseScope)),
  }));
  return (secret = "") => {
    const given = hashOf(secret);
    const [found] = known.filter((one) => timingSafeEqual(one.hash, given));
    if (found === undefined) throw new AccessDeniedError("The node does not know the client's token.");
    return found.access;
  };
}

/** Throws `AccessDeniedError`. */
export function demandScope(access: Access, scope: string): void {
  const { service, right } = parseScope(scope);
  if (!access.allows(service, right, ""))
    throw new AccessDeniedError(`This call needs the scope ${scope}, which the token ${access.name} lacks.`);
}

/** A token's name has no slash, so two names never share a key. The format is stored. Throws `InvalidInputError`. */
export function keyOf({ name }: Access, key: unknown): string {
  if (typeof key === "string" && key !== "" && key.length <= keyLengthMax) return `client/${name}/${key}`;
  throw new InvalidInputError("The key", [
    { path: [], message: `It must have 1 to ${keyLengthMax} characters.` },
  ]);
}
