import {
  type Closable,
  closable,
  type Driver,
  drive,
  type Host,
  LateAnswers,
  nextOpening,
  processIdOf,
  requireHost,
  TimeoutError,
  Waiting,
} from "@coterie/node-kit";
import { type Chosen, chooseOptions, OptionError } from "@coterie/options";
import type { Channel, NodeId, Wait } from "@coterie/ports";
import { ChordCore, type ChordOwn } from "../core/chord/chord-core.ts";
import { type Identifier, identifierBits, identifierOf } from "../core/identifiers.ts";
import type { Neighbours } from "../core/placement/ring-placement.ts";
import type { ChordMessage, Contact } from "../gen/dht.ts";
import { type ChordOptions, chordTable } from "../options.ts";
import { checkWait } from "./check-wait.ts";
import { chordCodec, contactsIn } from "./codecs.ts";
import type { Chord, Ring, Route } from "./dht.ts";
import { chordDescription } from "./dht-metrics.ts";

/** Throws `OptionError`, and `ChannelInUseError` if the name is in use. */
export function createChord(host: Host, options: ChordOptions): Chord & Closable {
  requireHost("createChord", host);
  return closable(new ChordNode(host, chooseOptions("createChord", options, chordTable)));
}

/** Pause before a failed lookup is repeated, while the ring repairs itself. */
const againMs = 200;

const contactOf = ([node, address]: readonly [NodeId, string]): Contact => ({
  id: identifierOf(node),
  node,
  address,
});

class ChordNode implements Ring {
  readonly departures: Ring["departures"] = new Map();
  readonly #host: Host;
  readonly #settings: Chosen<ChordOptions>;
  readonly #core: ChordCore;
  readonly #driver: Driver;
  readonly #waiting: Waiting<Route>;
  /** The caller's number and the identifier of each lookup, by the core's number. */
  readonly #lookups: Map<number, { readonly number: number; readonly id: Identifier }> = new Map();
  readonly #addresses: Map<NodeId, string> = new Map();
  #numbered = 0;

  constructor(host: Host, settings: Chosen<ChordOptions>) {
    const { name, successors, founders, seeds } = settings;
    this.#host = host;
    this.#settings = settings;
    this.#waiting = new Waiting(host.clock);
    const self = contactOf([host.id, host.transport.address]);
    const others = Object.entries({ ...founders, ...seeds }).map(contactOf);
    const known = others.filter(({ node }) => node !== host.id);
    for (const contact of known)
      this.#connect(contact, (error) =>
        host.warn(`The ring ${name} ignores the invalid address of ${contact.node}: ${String(error)}`),
      );
    this.#core = new ChordCore({
      ...settings,
      self,
      bits: identifierBits,
      after: host.epoch * 2 ** 31 + processIdOf(nextOpening(host, `chord:${name}`)),
      founders: this.#founders(self),
      seeds: known,
      hasLeft: (node) => [...this.departures.values()].some((expects) => expects(node)),
      // A ring's messages are small, so only the round trips matter.
      lateAnswers: new LateAnswers(host.transport, {}),
    });
    const channel = host.transport.open(`chord:${name}`, chordCodec(successors));
    this.#driver = drive<ChordMessage, never, ChordOwn>(host, {
      name: `chord:${name}`,
      core: this.#core,
      channel: this.#meeting(channel),
      persist: async () => {},
      perform: (effect) => this.#perform(effect),
      metrics: () => this.metrics(),
      description: { ...chordDescription, label: ["ring", name] },
      stopped: (error) => this.#waiting.refuseAll(() => error),
    });
  }

  /** The founders, if this node is one of them. */
  #founders(self: Contact): readonly Contact[] {
    const { founders, successors } = this.#settings;
    if (!(self.node in founders)) return [];
    const contacts = Object.entries({ ...founders, [self.node]: self.address }).map(contactOf);
    if (contacts.length <= successors)
      throw new OptionError(
        `founders must have more than ${successors} nodes, the number of successors, so that the ring survives failures.`,
      );
    return contacts;
  }

  /** Registers the node addresses in received messages, so that these nodes can be asked. */
  #meeting(channel: Channel<ChordMessage>): Channel<ChordMessage> {
    const receive = channel.receive.bind(channel);
    return Object.assign(channel, {
      receive: (receiver: Parameters<typeof receive>[0]) =>
        receive((from, message) => {
          for (const contact of contactsIn(message)) this.#connect(contact);
          receiver(from, message);
        }),
    });
  }

  #connect({ node, address }: Contact, failed?: (error: unknown) => void): void {
    if (node === "" || node === this.#host.id || this.#addresses.get(node) === address) return;
    this.#addresses.set(node, address);
    const { transport } = this.#host;
    try {
      if (transport.suggest) transport.suggest(node, address);
      else transport.connect(node, address);
    } catch (error) {
      // The node is unreachable, so requests to it will time out.
      failed?.(error);
    }
  }

  get isMember(): boolean {
    return this.#core.pointers !== undefined;
  }

  get successors(): number {
    return this.#settings.successors;
  }

  get neighbours(): Neighbours {
    const { pointers, predecessors } = this.#core;
    return { before: nodesOf(predecessors), after: nodesOf(pointers?.successors ?? []) };
  }

  lookup(key: string, wait?: Wait): Promise<Route> {
    return this.walk(identifierOf(key), wait);
  }

  async walk(id: Identifier, wait: Wait = {}): Promise<Route> {
    checkWait("lookup", wait);
    this.#driver.demandRunning();
    wait.signal?.throwIfAborted();
    const number = ++this.#numbered;
    this.#find(number, id);
    const forget = (): void => {
      for (const [found, lookup] of this.#lookups) if (lookup.number === number) this.#lookups.delete(found);
    };
    return this.#waiting.wait(number, wait, wait.timeoutMs ?? this.#settings.timeoutMs, {
      timedOut: (_, timeoutMs) => {
        forget();
        return new TimeoutError(`No node on the ring replied within ${timeoutMs} ms.`);
      },
      aborted: forget,
    });
  }

  #find(number: number, id: Identifier): void {
    this.#lookups.set(this.#core.find(id, this.#host.clock.now()), { number, id });
    this.#driver.touch();
  }

  #perform(effect: ChordOwn): void {
    if (effect.type === "taken")
      this.#host.warn(`${effect.by.node} has the same identifier on the ring. Give this node another id.`);
    if (effect.type !== "found") return;
    const lookup = this.#lookups.get(effect.lookup);
    if (lookup === undefined) return;
    const [owners, path] = [nodesOf(effect.owners), nodesOf(effect.path)];
    if (owners.length > 0) {
      this.#lookups.delete(effect.lookup);
      return this.#waiting.answer(lookup.number, { owners, path });
    }
    const { clock } = this.#host;
    clock.wake(clock.now() + againMs, () => {
      if (this.#lookups.delete(effect.lookup) && !this.#host.failed.aborted)
        this.#find(lookup.number, lookup.id);
    });
  }

  metrics(): Readonly<Record<string, number>> {
    return { member: this.isMember ? 1 : 0, lookups: this.#lookups.size };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#lookups.clear();
    this.#driver[Symbol.dispose]();
  }
}

/** The nodes of these contacts, without unused entries. */
function nodesOf(contacts: readonly Contact[]): readonly NodeId[] {
  return contacts.filter(({ node }) => node !== "").map(({ node }) => node);
}
