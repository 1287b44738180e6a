import type { Random } from "@coterie/node-kit";
import type { Globals } from "./ambient.ts";

/**
 * @coterie/crdt has no host, and prefers this global to `crypto` when it draws an id. `crypto` itself keeps throwing, because
 * other libraries keep pools of random bytes, which would pass from one run to the next.
 */
const key = Symbol.for("coterie.simulatedCrypto");

/** Adds a seeded source of ids to the globals of a world. */
export function withSeededIds(globals: Globals, random: Random): Globals {
  const source = {
    getRandomValues(bytes: Uint8Array): Uint8Array {
      for (let i = 0; i < bytes.length; i++) bytes[i] = random.between(0, 255);
      return bytes;
    },
  };
  return {
    replace(): void {
      globals.replace();
      Reflect.set(globalThis, key, source);
    },
    restore(): void {
      Reflect.set(globalThis, key, undefined);
      globals.restore();
    },
  };
}
