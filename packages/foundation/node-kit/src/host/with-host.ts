import type { Transport } from "@coterie/ports";
import type { Closable } from "../closable.ts";
import type { Host } from "./host.ts";

/**
 * Returns a host with some members replaced. All other members, including optional ones, come from the original host, so a
 * wrapper cannot omit any by mistake. `changes` may have getters and may be an instance of a class. The result has `close` only
 * if the original does.
 */
export function withHost(host: Host, changes: Partial<Host>): Host & Closable {
  return withMembers(host, changes);
}

/** Returns a transport with some members replaced. */
export function withTransport(transport: Transport, changes: Partial<Transport>): Transport & Closable {
  return withMembers(transport, changes);
}

function withMembers<Base extends object>(base: Base, changes: Partial<Base>): Base {
  const ownerOf = (name: PropertyKey): object => (name in changes ? changes : base);
  // The target is an empty object, because a proxy cannot replace members of a frozen object.
  return new Proxy({} as Base, {
    has: (_, name) => name in changes || name in base,
    set: (_, name, value) => Reflect.set(ownerOf(name), name, value),
    get(_, name, wrapper: AsyncDisposable) {
      // The original's `close` would skip the wrapper's disposal.
      if (name === "close" && name in base && !(name in changes) && Symbol.asyncDispose in changes)
        return async () => wrapper[Symbol.asyncDispose]();
      const owner = ownerOf(name);
      const value: unknown = Reflect.get(owner, name, owner);
      // Methods are bound to the object that they come from, because they may use its private fields.
      return typeof value === "function" ? value.bind(owner) : value;
    },
  });
}
