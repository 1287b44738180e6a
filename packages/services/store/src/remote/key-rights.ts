import { type Caller, denied, type Right } from "@coterie/service-kit/internal/gateway";
import { bytesOf, textOf } from "../bytes.ts";
import type { Operation, Transaction } from "../core/commands.ts";
import { type KeyRange, keysWithPrefix, oneKey } from "../core/key-range.ts";

/** Returns key prefixes for which a client has a right, in addition to those of its `store` scopes. */
export type PrefixRule = (caller: Caller, right: Right) => readonly string[];

/** The keys that one client may read and write. The `demand` methods throw `AccessDeniedError`. */
export class KeyRights {
  readonly #ranges: Readonly<Record<Right, readonly KeyRange[]>>;

  constructor(caller: Caller, further: PrefixRule | undefined) {
    const rangesFor = (right: Right): KeyRange[] =>
      [...caller.access.prefixes("store", right), ...(further?.(caller, right) ?? [])].map((prefix) =>
        keysWithPrefix(bytesOf(prefix, "prefix")),
      );
    const write = rangesFor("write");
    this.#ranges = { write, read: [...rangesFor("read"), ...write] };
  }

  /** The client must have the right for some keys. */
  demandAny(right: Right): void {
    if (this.#ranges[right].length === 0) throw denied("store", right, "");
  }

  /** The range must lie within one prefix. An empty range lies within all. */
  allows(right: Right, { from, to }: KeyRange): boolean {
    for (const allowed of this.#ranges[right])
      if (from === to || (from >= allowed.from && (allowed.to === null || (to !== null && to <= allowed.to))))
        return true;
    return false;
  }

  demand(right: Right, keys: KeyRange): void {
    if (!this.allows(right, keys))
      throw denied("store", right, keys.to === null ? "" : textOf(keys.from.slice(0, 200)));
  }

  /** Checks both branches, so that the answer does not depend on the state. A condition reads its keys. */
  demandFor(transaction: Transaction): void {
    this.demandAny("read");
    for (const { keys } of transaction.if) this.demand("read", keys);
    for (const steps of [transaction.do, transaction.else])
      for (const step of steps as readonly Operation[])
        this.demand(
          step.type === "get" ? "read" : "write",
          step.type === "put" ? oneKey(step.key) : step.keys,
        );
  }
}
