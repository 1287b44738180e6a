// A node of the calm multicast worlds, which records what it sends and what its listeners get.
import { type Host, type Random, withHost, withTransport } from "@coterie/host";
import type { Use } from "@coterie/test-support/calm/use";
import { createMulticast, type Multicast } from "../src/index.ts";

export const groupNames = ["orders", "prices", "news", "alarms"];
/** The longest time for which a node is silent. A parent waits for three seconds at most. */
const silentMsMax = 8_000;

/** A message without its padding. All times are wall times. */
export interface Sent {
  readonly id: number;
  readonly group: string;
  readonly from: string;
  readonly atMs: number;
}

export interface Receipt {
  readonly id: number;
  readonly from: string;
  readonly missed: number;
  readonly atMs: number;
}

export interface Period {
  readonly fromMs: number;
  untilMs: number;
}

/** A listener. It lasts if it leaves and joins again in one call. */
export interface Subscription extends Period {
  readonly group: string;
  readonly receipts: Receipt[];
  leave(): void;
}

/** What a world does besides its options for `createMulticast`. */
interface Ways {
  /** The factor by which a measured delay varies. Without it, there is no `delay`. */
  readonly delayVaries?: number;
  /** A node starts with each listener by a chance of one in this many. */
  readonly sparseness?: number;
  readonly hasSilences?: boolean;
  readonly shufflesMembers?: boolean;
  readonly refreshIntervalMs?: number;
}

export class GroupMember {
  readonly groups: Multicast<string>;
  readonly sent: Sent[] = [];
  readonly subscriptions: Subscription[] = [];
  readonly silences: Period[] = [];
  /** The number of messages that the transport has brought. */
  received = 0;
  readonly #host: Host;
  readonly #random: Random;
  readonly #use: Use;
  /** Each group has two places for a listener. */
  readonly #places: Map<number, Subscription> = new Map();

  constructor(host: Host, members: () => readonly string[], use: Use) {
    const { delayVaries, sparseness = 2, shufflesMembers, refreshIntervalMs }: Ways = use.options;
    const random = host.random;
    [this.#host, this.#random, this.#use] = [host, random, use];
    this.groups = createMulticast(this.#withSilences(host), {
      members: () => (shufflesMembers && random.between(0, 1) ? members().toReversed() : members()),
      ...(refreshIntervalMs && { refreshIntervalMs }),
      ...(delayVaries && { delay: () => random.between(100, 100 * delayVaries) }),
    });
    for (let place = 0; place < 2 * groupNames.length; place++)
      if (random.between(1, sparseness) === 1) this.toggle(place);
  }

  get now(): number {
    return this.#host.clock.wall();
  }

  send(group: string, id: number, bytes: number): void {
    this.sent.push({ id, group, from: this.#host.id, atMs: this.now });
    this.groups.send(group, `${id}`.padEnd(bytes));
  }

  /** Removes the listener in this place, or else adds one. */
  toggle(place: number): void {
    const former = this.#places.get(place);
    if (former) {
      former.leave();
      former.untilMs = this.now;
      this.#places.delete(place);
    } else this.#places.set(place, this.#subscribe(groupNames[place % groupNames.length]!));
  }

  /** The node neither sends nor receives for a while, although it stays in `members`. */
  fallSilent(): void {
    if (!this.#use.options.hasSilences || this.#isSilent) return;
    this.silences.push({ fromMs: this.now, untilMs: this.now + this.#random.between(500, silentMsMax) });
  }

  close(): PromiseLike<void> {
    for (const subscription of this.#places.values()) subscription.untilMs = this.now;
    return this.groups[Symbol.asyncDispose]();
  }

  get #isSilent(): boolean {
    return this.now < (this.silences.at(-1)?.untilMs ?? 0);
  }

  #subscribe(group: string): Subscription {
    const receipts: Receipt[] = [];
    const join = (): (() => void) =>
      this.groups.join(group, (text, { from, missed }) => {
        const id = Number.parseInt(text, 10);
        const isRepeated = receipts.at(-1)?.id === id;
        receipts.push({ id, from, missed, atMs: this.now });
        if (this.#use.habits !== "listeners" || isRepeated || this.#random.between(0, 3) > 0) return;
        subscription.leave();
        subscription.leave = join();
      });
    const subscription = { group, receipts, fromMs: this.now, untilMs: Infinity, leave: join() };
    this.subscriptions.push(subscription);
    return subscription;
  }

  #withSilences(host: Host): Host {
    const open: Host["transport"]["open"] = (name, codec, options) => {
      const channel = host.transport.open(name, codec, options);
      return {
        name,
        send: (to, message, how) => this.#isSilent || channel.send(to, message, how),
        receive: (receiver) =>
          channel.receive((from, message) => {
            this.received++;
            if (!this.#isSilent) receiver(from, message);
          }),
        drained: (to) => channel.drained(to),
        [Symbol.dispose]: () => channel[Symbol.dispose](),
      };
    };
    return withHost(host, { transport: withTransport(host.transport, { open }) });
  }
}
