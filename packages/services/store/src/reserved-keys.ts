import { bytesOf, textOf } from "./bytes.ts";
import type { Transaction } from "./core/commands.ts";
import { common, contains, type KeyRange, keysWithPrefix, oneKey, overlaps } from "./core/key-range.ts";
import { mixedDeletion } from "./errors.ts";
import type { Base } from "./node/base.ts";
import type { Store } from "./store.ts";

/** Durable objects and workflows keep their data here by default. Every process knows that, even one without objects. */
const objectKeys: KeyRange = keysWithPrefix("$objects/");
const defaults: readonly KeyRange[] = [objectKeys];

const byBase: WeakMap<Base, readonly KeyRange[]> = new WeakMap();

const reservedIn = (base: Base): readonly KeyRange[] => byBase.get(base) ?? defaults;

function isWithin({ from, to }: KeyRange, outer: KeyRange): boolean {
  return contains(outer, from) && (outer.to === null || (to !== null && to <= outer.to));
}

/** Tells this process's store that these keys belong to a service. A name that ends with a slash is a prefix. */
export function reserveKeys(store: Store, names: readonly string[]): void {
  const { base } = store as { readonly base?: Base };
  if (!base) return;
  const added = names.map((name) => (name.endsWith("/") ? keysWithPrefix : oneKey)(bytesOf(name, "prefix")));
  byBase.set(base, [...reservedIn(base), ...added.filter((keys) => !isReserved(base, keys))]);
}

/** Whether all these keys belong to a service. */
export function isReserved(base: Base, keys: KeyRange): boolean {
  return reservedIn(base).some((reserved) => isWithin(keys, reserved));
}

/** The keys under `$objects/` that a deletion reaches along with other keys. The deletion is refused if any of them exists. */
export function sparedBy(keys: KeyRange): KeyRange | undefined {
  return overlaps(objectKeys, keys) && !isWithin(keys, objectKeys) ? common(objectKeys, keys) : undefined;
}

/**
 * The keys that a transaction's deletions must spare. Throws `StoreOptionError` if a deletion reaches both other keys and those that
 * a running service has reserved.
 */
export function sparedIn(base: Base, transaction: Transaction): readonly KeyRange[] | undefined {
  let spares: KeyRange[] | undefined;
  for (const steps of [transaction.do, transaction.else])
    for (const step of steps) {
      if (step.type !== "delete" || step.keys.from === step.keys.to) continue;
      const reached = reservedIn(base).find((keys) => keys !== objectKeys && overlaps(keys, step.keys));
      if (reached && !isReserved(base, step.keys)) throw mixedDeletion(textOf(reached.from));
      const spared = sparedBy(step.keys);
      if (spared) spares = [...(spares ?? []), spared];
    }
  return spares;
}
