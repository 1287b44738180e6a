import { bytesOf, textOf } from "./bytes.ts";
import type { Transaction } from "./core/commands.ts";
import { contains, type KeyRange, keysWithPrefix, overlaps } from "./core/key-range.ts";
import { StoreOptionError } from "./errors.ts";
import type { Base } from "./node/base.ts";
import type { Store } from "./store.ts";

/** Durable objects and workflows keep their data here by default. Every process knows that, even one without objects. */
const defaults: readonly KeyRange[] = [keysWithPrefix("$objects/")];

const byBase: WeakMap<Base, readonly KeyRange[]> = new WeakMap();

const reservedIn = (base: Base): readonly KeyRange[] => byBase.get(base) ?? defaults;

function isWithin({ from, to }: KeyRange, outer: KeyRange): boolean {
  return contains(outer, from) && (outer.to === null || (to !== null && to <= outer.to));
}

/** Tells this process's store that the keys with these prefixes belong to a service. */
export function reserveKeys(store: Store, prefixes: readonly string[]): void {
  const { base } = store as { readonly base?: Base };
  if (!base) return;
  const added = prefixes.map((prefix) => keysWithPrefix(bytesOf(prefix, "prefix")));
  byBase.set(base, [...reservedIn(base), ...added.filter((keys) => !isReserved(base, keys))]);
}

/** Whether all these keys belong to a service. */
export function isReserved(base: Base, keys: KeyRange): boolean {
  return reservedIn(base).some((reserved) => isWithin(keys, reserved));
}

/** Throws `StoreOptionError` if a deletion reaches both the keys of a service and other keys. */
export function refuseMixedDeletions(base: Base, transaction: Transaction): void {
  for (const steps of [transaction.do, transaction.else])
    for (const step of steps) {
      if (step.type !== "delete" || step.keys.from === step.keys.to) continue;
      const reached = reservedIn(base).find((reserved) => overlaps(reserved, step.keys));
      if (reached && !isReserved(base, step.keys))
        throw new StoreOptionError(
          `Nothing was deleted, because the range includes the keys under "${textOf(reached.from)}", which hold durable objects and workflows. Name a prefix of your own keys, as in { prefix: "cache/" }.`,
        );
    }
}
