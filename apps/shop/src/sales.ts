import type { Store } from "@coterie/cluster";

export interface Sale {
  readonly order: string;
  readonly customer: string;
  readonly cents: number;
}

export const dayOf = (time: number): string => new Date(time).toISOString().slice(0, 10);

/** The sales in the store, by day and order. */
export class Sales {
  readonly #store: Store;

  constructor(store: Store) {
    this.#store = store;
  }

  /** Recording a sale twice does no harm. */
  async record(day: string, sale: Sale): Promise<void> {
    await this.#store.put(`sales/${day}/${sale.order}`, JSON.stringify(sale));
  }

  async *of(day = ""): AsyncIterable<Sale> {
    for await (const { value } of this.#store.entries({ prefix: `sales/${day}` })) yield JSON.parse(value);
  }
}
