import type { Providers } from "../src/providers.ts";

/** Providers that, like real ones, do nothing for a key that they have seen. */
export function fakeProviders() {
  const [charges, refunds] = [new Map<string, number>(), new Map<string, number>()];
  const [parcels, mails] = [new Map<string, string>(), new Map<string, string>()];
  const providers: Providers = {
    payments: {
      async charge(_, cents, key) {
        charges.set(key, cents);
        return key;
      },
      refund: async (payment, key) => void refunds.set(key, charges.get(payment)!),
    },
    warehouse: {
      async ship(product, _, key) {
        if (product !== "unicorn") parcels.set(key, product);
        return parcels.has(key);
      },
    },
    mailer: { send: async (_, text, key) => void mails.set(key, text) },
  };
  const listOf = <Value>(map: Map<string, Value>): Value[] => [...map.values()].sort();
  const effects = () => ({
    charges: listOf(charges),
    refunds: listOf(refunds),
    parcels: listOf(parcels),
    mails: listOf(mails),
  });
  return { providers, effects };
}
