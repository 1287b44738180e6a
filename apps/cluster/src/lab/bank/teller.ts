import { setTimeout as sleep } from "node:timers/promises";
import type { Step } from "@coterie/commit";
import { type Random, seededRandom } from "@coterie/host";
import { StoreClient } from "@coterie/server/internal";
import { askNode } from "../../client/ask-node.ts";
import type { BankView } from "../view/view.ts";
import { drawTransfers, type Transfer } from "./transfers.ts";

/** The pause between two transfers, so that users can follow each transfer on the page. */
const pauseMs = 300;
const tellers = 2;
const auditEveryMs = 1_000;
const stepsAsked = 400;
const stepsMs = 1_000;

const post = (body: unknown): RequestInit => ({ method: "POST", body: JSON.stringify(body) });

/** Transfers money between accounts at several branches until it is switched off, and checks the sum of all balances. */
export class Teller implements AsyncDisposable {
  readonly #urls: () => readonly string[];
  #switch = new AbortController();
  #running: Promise<unknown> | undefined;
  #moved = 0;
  #sums = 0;
  #missing = 0;

  /** `urls` returns the addresses of the nodes that can respond at the moment. */
  constructor(urls: () => readonly string[]) {
    this.#urls = urls;
  }

  get view(): BankView {
    return {
      isOn: this.#running !== undefined,
      moved: this.#moved,
      sums: this.#sums,
      missingCents: this.#missing,
    };
  }

  on(): void {
    if (this.#running) return;
    [this.#moved, this.#sums, this.#missing] = [0, 0, 0];
    this.#switch = new AbortController();
    const { signal } = this.#switch;
    const random = seededRandom(Date.now());
    const all = Array.from({ length: tellers }, (_, i) => this.#move(i, random, signal));
    this.#running = Promise.all([...all, this.#audit(signal)]);
  }

  async off(): Promise<void> {
    this.#switch.abort();
    await this.#running;
    this.#running = undefined;
  }

  /** The steps of the latest transactions, from all nodes. */
  async steps(): Promise<readonly Step[]> {
    const ask = (url: string): Promise<readonly Step[] | undefined> =>
      askNode(`${url}/bank/steps?last=${stepsAsked}`, stepsMs);
    return (await Promise.all(this.#urls().map(ask))).flatMap((steps) => steps ?? []);
  }

  async #move(teller: number, random: Random, signal: AbortSignal): Promise<void> {
    const name = `${Date.now().toString(36)}-${teller}`;
    for (let number = 0; !signal.aborted; number++) {
      const transfer: Transfer = { ...drawTransfers(1, random)[0]!, id: `${name}-${number}` };
      const isDone = await this.#ask("/bank/transfer", transfer, signal);
      if (isDone !== undefined) this.#moved++;
      await sleep(pauseMs, undefined, { signal }).catch(() => {});
    }
  }

  /** Every initial balance is 0, so the sum of all balances must always be 0. */
  async #audit(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await sleep(auditEveryMs, undefined, { signal }).catch(() => {});
      if (signal.aborted) return;
      const found = await this.#ask<{ cents: number }>("/bank/sum", {}, signal);
      if (found === undefined) continue;
      this.#sums++;
      if (found.cents !== 0) this.#missing = found.cents;
    }
  }

  /** Sends a request to any node that responds. Retries are safe. Returns undefined if none succeeded in time. */
  async #ask<Answer>(path: string, body: unknown, signal: AbortSignal): Promise<Answer | undefined> {
    const urls = this.#urls();
    if (urls.length === 0) return undefined;
    const client = new StoreClient(urls, { first: this.#moved, timeoutMs: 20_000 });
    return await client.ask<Answer>(path, { ...post(body), signal }, true).catch(() => undefined);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.off();
  }
}
