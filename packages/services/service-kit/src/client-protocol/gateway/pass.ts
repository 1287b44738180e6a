import type { Host } from "@coterie/node-kit";
import type { Hello, Welcome } from "../frames.ts";
import type { Access } from "./access.ts";

export interface PassSigner {
  readonly host: Host;
  sign(text: string): readonly string[];
}

/**
 * Chooses a client's id, and describes its token. A pass holds only for equal scopes, because a session keeps its consumers and
 * locks: otherwise, a client could keep the rights of a revoked token by going back to a narrower one.
 */
export function identify(
  gateway: PassSigner,
  access: Access,
  { name, pass }: Pick<Hello, "name"> & { readonly pass: Hello["pass"] },
): Pick<Welcome, "id" | "pass" | "token"> {
  const ownId = `${access.name}.${name}`;
  const terms = access.terms;
  if (terms === undefined) return { id: ownId };
  const { scopes, createdAt, expiresAt } = terms;
  const sign = (id: string): readonly string[] =>
    gateway.sign(JSON.stringify(["pass", id, [...new Set(scopes)].sort()]));
  const isValid =
    typeof pass?.id === "string" &&
    Array.isArray(pass.signatures) &&
    sign(pass.id).some((one) => pass.signatures.includes(one));
  const id = isValid ? pass.id : ownId;
  return {
    id,
    ...(pass !== undefined && { pass: { id, signatures: sign(id) } }),
    ...(expiresAt !== null && {
      token: {
        name: access.name,
        ttlMs: expiresAt - createdAt!,
        leftMs: expiresAt - gateway.host.clock.wall(),
      },
    }),
  };
}
