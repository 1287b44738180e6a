/** The systems outside the shop. Any call may be repeated after a crash, so each has an idempotency key. */
export interface Providers {
  readonly payments: {
    /** Resolves with the payment's id, or with null if the card was declined. */
    charge(customer: string, cents: number, key: string): Promise<string | null>;
    refund(payment: string, key: string): Promise<void>;
  };
  readonly warehouse: {
    /** Resolves with false if the product is sold out. */
    ship(product: string, customer: string, key: string): Promise<boolean>;
  };
  readonly mailer: {
    send(to: string, text: string, key: string): Promise<void>;
  };
}

/** Prints what real providers would do. The product `unicorn` is sold out. */
export const printingProviders: Providers = {
  payments: {
    async charge(customer, cents, key) {
      console.log(`Charging ${customer} ${cents} cents`);
      return `payment-${key.slice(0, 8)}`;
    },
    refund: async (payment) => console.log(`Refunding ${payment}`),
  },
  warehouse: { ship: async (product) => product !== "unicorn" },
  mailer: { send: async (to, text) => console.log(`Mail to ${to}: ${text}`) },
};
