// Decides which runs of a type get a slot. Its queues are keys in the store, and it reads only their first entries.
import { limitsPrefix, padded } from "../../core/keys.ts";
import type { RunObject } from "../state.ts";
import type { Workflow } from "../workflow.ts";
import { OuterView } from "./outer-view.ts";
import { nextStartAt, type Rate, recentOf, type Starts, withStart } from "./rate.ts";

/** A run's request for a slot. */
export interface Ticket {
  /** Never used twice. */
  readonly ticket: string;
  /** The id of the run. */
  readonly id: string;
  /** A hash of the run's key; empty if it has none. */
  readonly key: string;
  /** Within a key, the ticket with the lowest time is first. */
  readonly at: number;
}

/** What a type or a key uses. */
export interface Usage {
  held: number;
  starts: Starts;
}

/** A key is in the line while one of its runs could get a slot, or until its starts can be forgotten. */
export interface KeyUsage extends Usage {
  place?: readonly [at: number, turn: number] | undefined;
}

interface Limits {
  readonly concurrencyMax: number;
  readonly rate: Rate;
}

const unlimited: Limits = {
  concurrencyMax: Number.POSITIVE_INFINITY,
  rate: { max: Number.POSITIVE_INFINITY, windowMs: 0 },
};

export const holdersPrefix = ({ objects, type }: RunObject): string =>
  `${limitsPrefix(objects.prefix)}${type}/held/`;

/** Lives for one call of the limiter's alarm. */
export class Scheduler {
  readonly #view: OuterView;
  readonly #prefix: string;
  readonly #holders: string;
  readonly #usage: Usage & { turns: number };
  readonly #limits: Limits;
  readonly #keyLimits: Limits;
  readonly #now: number;

  constructor(object: RunObject, workflow: Workflow, usage: Usage & { turns: number }) {
    const { concurrencyMax, rateMax, rateWindowMs, keyConcurrencyMax, keyRateMax, keyRateWindowMs } =
      workflow;
    this.#view = new OuterView(object);
    this.#prefix = `${limitsPrefix(object.objects.prefix)}${object.type}/`;
    this.#holders = holdersPrefix(object);
    this.#usage = usage;
    this.#limits = { concurrencyMax, rate: { max: rateMax, windowMs: rateWindowMs } };
    this.#keyLimits = {
      concurrencyMax: keyConcurrencyMax,
      rate: { max: keyRateMax, windowMs: keyRateWindowMs },
    };
    this.#now = object.now;
  }

  /** Queues new tickets, and frees those that were given back. Both may be repeated. */
  async note(requests: readonly (Ticket & { readonly isReturned?: true })[]): Promise<void> {
    const view = this.#view;
    const keys = [...new Set(requests.map(({ key }) => key))];
    // The view keeps these values, so the loop does not wait for one read after another.
    await Promise.all([
      ...requests.map(({ ticket }) => view.get(this.#holders + ticket)),
      ...keys.flatMap((key) => [this.#read(key), view.first(this.#queue(key))]),
    ]);
    for (const { isReturned, ...request } of requests) {
      const { ticket, key, at } = request;
      if ((await view.get(this.#holders + ticket)) === null)
        view.set(`${this.#queue(key)}${padded(at)}${ticket}`, isReturned ? null : JSON.stringify(request));
      else if (isReturned) {
        const usage = await this.#read(key);
        view.set(this.#holders + ticket, null);
        this.#usage.held--;
        this.#write(key, { ...usage, held: usage.held - 1 });
      }
    }
    for (const key of keys) await this.#place(key, await this.#read(key));
  }

  /** Gives the first key of the line its turn. Returns the granted ticket, or the time at which to try again. */
  async grant(): Promise<Ticket | number> {
    const [view, now, all] = [this.#view, this.#now, this.#usage];
    if (all.held >= this.#limits.concurrencyMax) return Number.POSITIVE_INFINITY;
    const first = await view.first(`${this.#prefix}line/`);
    if (first === undefined) return Number.POSITIVE_INFINITY;
    const key = first.value;
    const usage = await this.#read(key);
    const at = Math.max(usage.place?.[0] ?? 0, nextStartAt(all.starts, this.#limits.rate));
    if (at > now) return at;
    view.set(first.key, null);
    usage.place = undefined;
    const { concurrencyMax, rate } = this.#limitsOf(key);
    const mayStart = usage.held < concurrencyMax && nextStartAt(usage.starts, rate) <= now;
    const waiter = mayStart ? await view.first(this.#queue(key)) : undefined;
    const ticket: Ticket | undefined = waiter && JSON.parse(waiter.value);
    if (waiter) {
      view.set(waiter.key, null);
      view.set(this.#holders + ticket!.ticket, waiter.value);
      Object.assign(usage, { held: usage.held + 1, starts: withStart(usage.starts, rate, now) });
      Object.assign(all, { held: all.held + 1, starts: withStart(all.starts, this.#limits.rate, now) });
    }
    await this.#place(key, usage);
    return ticket ?? now;
  }

  /** Stores the usage of a key, and its place in the line. A key that is due already keeps its place. */
  async #place(key: string, usage: KeyUsage): Promise<void> {
    const now = this.#now;
    const { concurrencyMax, rate } = this.#limitsOf(key);
    const starts = recentOf(usage.starts, rate, now);
    let at: number | undefined;
    if (usage.held < concurrencyMax && (await this.#view.first(this.#queue(key))))
      at = Math.max(now, nextStartAt(starts, rate));
    else if (usage.held === 0 && starts.length > 0) at = starts.at(-1)![0] + rate.windowMs;
    let { place } = usage;
    if (at !== (place && Math.max(now, place[0]))) {
      const keyOf = ([at, turn]: readonly [number, number]): string =>
        `${this.#prefix}line/${padded(at)}${padded(turn)}`;
      if (place) this.#view.set(keyOf(place), null);
      place = at === undefined ? undefined : [at, ++this.#usage.turns];
      if (place) this.#view.set(keyOf(place), key);
    }
    this.#write(key, { held: usage.held, starts, place });
  }

  #limitsOf(key: string): Limits {
    return key === "" ? unlimited : this.#keyLimits;
  }

  #queue(key: string): string {
    return `${this.#prefix}waiting/${key}/`;
  }

  async #read(key: string): Promise<KeyUsage> {
    const text = await this.#view.get(`${this.#prefix}keys/${key}`);
    return text === null ? { held: 0, starts: [] } : JSON.parse(text);
  }

  #write(key: string, usage: KeyUsage): void {
    const isUsed = usage.held > 0 || usage.starts.length > 0 || usage.place !== undefined;
    this.#view.set(`${this.#prefix}keys/${key}`, isUsed ? JSON.stringify(usage) : null);
  }
}
