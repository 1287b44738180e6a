import type { Host } from "@coterie/node-kit";
import type { Header } from "../core/headers/header.ts";
import { workOf } from "../core/headers/target.ts";
import type { Owner } from "../core/ledger/transaction.ts";
import { NonceSearch } from "../core/nonce-search.ts";
import { type PublicOwner, refuseSecret } from "./keys.ts";

export interface Mining extends AsyncDisposable {
  /** Starts to search for this header's nonce, and stops the previous search. */
  search(header: Header, found: (header: Header) => void): void;
}

export interface Miner {
  readonly owner: Owner;
  open(host: Host): Mining;
}

/**
 * A miner for simulations with virtual time. It finds blocks as often as a real miner with this hash rate, but needs little
 * computing power. Suitable for difficulties of up to a few thousand hashes, because it still searches for each block's nonce.
 */
export function simulatedMiner(
  owner: PublicOwner,
  { triesPerSecond }: { readonly triesPerSecond: number },
): Miner {
  refuseSecret(owner);
  return {
    owner,
    open({ clock, random }) {
      const chance = random.fork("blockchain/miner");
      let cancel = (): void => {};
      return {
        search(header, found) {
          cancel();
          const seconds = (-Math.log(1 - chance.float()) * Number(workOf(header.bits))) / triesPerSecond;
          cancel = clock.wake(clock.now() + 1_000 * seconds, () => {
            const nonce = new NonceSearch(header, chance.uint32()).try(2 ** 32);
            if (nonce !== undefined) found({ ...header, nonce });
          });
        },
        async [Symbol.asyncDispose]() {
          cancel();
        },
      };
    },
  };
}
