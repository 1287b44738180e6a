import { defineWorkflow, StepFailedError, type StoreView } from "@coterie/cluster";
import { z } from "zod";
import { sendMail } from "./jobs.ts";
import type { Providers } from "./providers.ts";

export const prices = { tea: 450, teapot: 2_900, unicorn: 99_900 };

export const order = z.object({ customer: z.email(), product: z.enum(["tea", "teapot", "unicorn"]) });

/** Stored under the key `DAY/ORDER`. */
export interface Sale {
  readonly order: string;
  readonly customer: string;
  readonly cents: number;
}

export const dayOf = (time: number): string => new Date(time).toISOString().slice(0, 10);

/** Takes the money and ships the product. If the product cannot be shipped, the customer gets the money back. */
export function defineCheckout({ payments, warehouse }: Providers, sales: StoreView<Sale>) {
  return defineWorkflow({
    input: order,
    async run(run, { customer, product }): Promise<"declined" | "refunded" | "shipped"> {
      const cents = prices[product];
      const tell = (text: string) => run.task(sendMail, { to: customer, text });

      // The idempotency key is the same in every attempt of a step.
      const payment = await run.step("charge", ({ idempotencyKey }) =>
        payments.charge(customer, cents, idempotencyKey),
      );
      if (payment === null) return "declined";

      const isShipped = await run
        .step("ship", ({ idempotencyKey }) => warehouse.ship(product, customer, idempotencyKey))
        .catch((error: unknown) => {
          if (error instanceof StepFailedError) return false;
          throw error;
        });
      if (!isShipped) {
        await run.step("refund", ({ idempotencyKey }) => payments.refund(payment, idempotencyKey), {
          attemptsMax: 30,
        });
        await tell(`We cannot deliver order ${run.id}, and have refunded it.`);
        return "refunded";
      }

      const day = dayOf(run.now);
      await run.step("record", () => sales.put(`${day}/${run.id}`, { order: run.id, customer, cents }));
      await tell(`Order ${run.id} is on its way.`);
      return "shipped";
    },
    // `retry` continues such a run once the cause is removed.
    onFailure: ({ id, error }) => console.error(`Order ${id} needs attention: ${error.message}`),
  });
}
