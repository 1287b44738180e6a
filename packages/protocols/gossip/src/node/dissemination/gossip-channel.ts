import {
  type Closable,
  closable,
  type Driver,
  drive,
  guarded,
  HoldingChannel,
  type Host,
  nextOpening,
  processIdOf,
  requireHost,
} from "@coterie/node-kit";
import { type AllowUndefined, chooseOptions } from "@coterie/options";
import type { ChannelOptions, Codec, NodeId } from "@coterie/ports";
import type { DisseminationCore, Heard, Item, Lost } from "../../core/dissemination/dissemination-core.ts";
import { FloodingCore } from "../../core/dissemination/flooding-core.ts";
import { PlumtreeCore } from "../../core/dissemination/plumtree-core.ts";
import { RumorCore } from "../../core/dissemination/rumor-core.ts";
import { linksOf } from "../../core/links.ts";
import { BusyError, MessageTooLargeError, OptionError, StoppedError } from "../../errors.ts";
import {
  type BroadcastOptions,
  broadcastTable,
  type ChannelSettings,
  checkLoss,
  type FloodingOptions,
  floodingTable,
  type RumorsOptions,
  rumorsTable,
} from "../../options.ts";
import { checkedCodec, checkedPeers } from "../callbacks.ts";
import { floodCodec, idBytesMax, rumorsCodec, treeCodec } from "../codecs.ts";
import { channelDescription } from "../gossip-metrics.ts";
import { sendLastMessages } from "../last-messages.ts";

/** Where a received message comes from. */
export interface MessageOrigin {
  /** Globally unique id of the message. */
  readonly id: string;
  /** The node that sent or forwarded the message to this node. It is not necessarily the author. */
  readonly from: NodeId;
}

/** Sends messages to every node. Returned by `createRumors`, `createFlooding` and `createBroadcast`. */
export interface GossipChannel<Message> extends AsyncDisposable {
  /**
   * Sends a message to all other nodes, within the guarantees of the protocol, and returns its id. This node's own receiver is
   * not called. Throws `BusyError` while too many messages wait, `MessageTooLargeError` and `StoppedError`.
   */
  tell(message: Message): string;
  /** Sets the receiver. It gets each message once, as long as the message's id is remembered. */
  receive(receiver: (message: Message, origin: MessageOrigin) => void): void;
  /** Counters and gauges by name. */
  metrics(): Readonly<Record<string, number>>;
}

/** `tell` refuses messages while this much waits in front of a full outbox. */
const backlogBytesMax = 16 * 2 ** 20;

const warningIntervalMs = 60_000;
const lossReasons: Readonly<Record<Lost["metric"], string>> = {
  given_up_total:
    "The neighbours that announced them have failed, no longer have them, or are behind a very slow link. If no node has failed, send more slowly, or raise keepBytesMax on all nodes.",
  refused_total: "It cannot decode them. Use the same codec and payloadBytesMax on all nodes.",
  crowded_out_total: "Its queue of rumors is full, so some nodes may miss them. Send more slowly.",
  too_late_total:
    "This node or a peer is too slow to catch up, and may miss them. Send more slowly, or give that node a faster link or receiver.",
};

const senderOf = (id: string): NodeId => id.slice(0, id.indexOf("#"));
const idOf = ({ id }: Item<unknown>): string => id;
const bytesOf = ({ payload }: Item<unknown>): number => payload.length + idBytesMax;

/** What `createRumors`, `createFlooding` and `createBroadcast` return. */
export type GossipChannelHandle<Message> = GossipChannel<Message> & Closable;

/**
 * Spreads small messages by rumor mongering (Demers et al., "Epidemic algorithms for replicated database maintenance", 1987,
 * section 1.4). Reaches nearly all nodes, in a time that grows with the logarithm of their number. With `feedback` and `coin`,
 * a share s = e^-((k+1)(1-s)) of the nodes is missed. Throws `OptionError`, and `ChannelInUseError` if the name is in use.
 */
export function createRumors<Message>(
  host: Host,
  options: AllowUndefined<RumorsOptions<Message>>,
): GossipChannelHandle<Message> {
  requireHost("createRumors", host);
  const settings = chooseOptions("createRumors", options, rumorsTable, OptionError);
  checkLoss(settings);
  const random = host.random.fork(`gossip/rumors/${settings.name}`);
  const contactsMax = Math.ceil(64 * settings.k);
  const core = new RumorCore<Item<Message>>({
    ...settings,
    peers: checkedPeers("peers", settings.peers),
    id: host.id,
    random,
    idOf,
    bytesOf,
    contactsMax,
    queues: true,
    startedAt: host.clock.now(),
    links: linksOf(host),
  });
  return closable(new GossipChannelNode(host, settings, core, rumorsCodec));
}

/**
 * Forwards each message over every link of an overlay, or over a random part of them. This is the fastest protocol and sends the
 * most messages. Lost messages are not sent again. Throws `OptionError`, and `ChannelInUseError` if the name is in use.
 */
export function createFlooding<Message>(
  host: Host,
  options: AllowUndefined<FloodingOptions<Message>>,
): GossipChannelHandle<Message> {
  requireHost("createFlooding", host);
  const settings = chooseOptions("createFlooding", options, floodingTable, OptionError);
  const random = host.random.fork(`gossip/flooding/${settings.name}`);
  const neighbours = checkedPeers("neighbours", settings.neighbours);
  const core = new FloodingCore<Item<Message>>({ ...settings, neighbours, id: host.id, random, idOf });
  return closable(new GossipChannelNode(host, settings, core, floodCodec));
}

/**
 * Broadcasts messages along a self-repairing tree (Plumtree). Each node receives a message once, which suits large messages.
 * Throws `OptionError`, and `ChannelInUseError` if the name is in use.
 */
export function createBroadcast<Message>(
  host: Host,
  options: AllowUndefined<BroadcastOptions<Message>>,
): GossipChannelHandle<Message> {
  requireHost("createBroadcast", host);
  const settings = chooseOptions("createBroadcast", options, broadcastTable, OptionError);
  const core = new PlumtreeCore<Item<Message>>({
    ...settings,
    neighbours: checkedPeers("neighbours", settings.neighbours, { acceptsSets: true }),
    id: host.id,
    idOf,
    senderOf,
    bytesOf,
    // As many as a neighbour can keep, or tell at once.
    waitingMax: Math.max(settings.keepBytesMax, backlogBytesMax) / idBytesMax,
    links: linksOf(host),
  });
  return closable(new GossipChannelNode(host, settings, core, treeCodec, { lane: "bulk" }));
}

/** Runs the core of a dissemination protocol on a host. */
class GossipChannelNode<Message, Wire> implements GossipChannel<Message> {
  readonly #host: Host;
  readonly #settings: ChannelSettings<Message>;
  readonly #core: DisseminationCore<Item<Message>, Wire>;
  readonly #driver: Driver;
  readonly #channel: HoldingChannel<Wire>;
  /** The size of the messages of this turn, which the channel has not seen yet. */
  #turnBytes = 0;
  #receiver: (message: Message, origin: MessageOrigin) => void = () => {};
  readonly #process: string;
  #told = 0;
  #warnedAt = Number.NEGATIVE_INFINITY;
  #closed = false;

  constructor(
    host: Host,
    settings: ChannelSettings<Message>,
    core: DisseminationCore<Item<Message>, Wire>,
    wireCodec: (codec: Codec<Message>, payloadBytesMax: number) => Codec<Wire>,
    options?: ChannelOptions,
  ) {
    this.#host = host;
    const opening = nextOpening(host, `gossip/channel/${settings.name}`);
    this.#process = `${host.id}#${host.epoch}.${(processIdOf(opening) + Math.floor(host.clock.now())).toString(36)}`;
    this.#settings = { ...settings, codec: checkedCodec(settings.codec) };
    this.#core = core;
    const name = `gossip:${settings.name}`;
    const wire = wireCodec(this.#settings.codec, settings.payloadBytesMax);
    const channel = host.transport.open(name, wire, { droppable: true, ...options });
    const wireBytesOf = (message: Wire): number => wire.encode(message).finish().length;
    this.#channel = new HoldingChannel(host, channel, wireBytesOf, { expectsAbsentPeers: true });
    this.#driver = drive<Wire, never, Heard<Item<Message>> | Lost>(host, {
      name,
      core,
      channel: this.#channel,
      persist: async () => {},
      perform: (effect) => {
        if (effect.type === "lost") return this.#warnOfLoss(effect);
        const { item, from } = effect;
        guarded(`The receiver of "${name}"`, () => this.#receiver(item.message, { id: item.id, from }));
      },
      metrics: () => this.metrics(),
      description: { ...channelDescription, label: ["topic", settings.name] },
    });
  }

  #warnOfLoss({ metric }: Lost): void {
    const { id, clock } = this.#host;
    if (clock.now() < this.#warnedAt + warningIntervalMs) return;
    this.#warnedAt = clock.now();
    this.#host.warn(
      `${id} has given up messages of "${this.#settings.name}", which the metric ${metric} counts. ${lossReasons[metric]}`,
    );
  }

  tell(message: Message): string {
    const host = this.#host;
    const { codec, payloadBytesMax } = this.#settings;
    if (this.#closed || host.failed.aborted) throw new StoppedError({ cause: host.failed.reason });
    const payload = codec.encode(message).finish();
    if (payload.length > payloadBytesMax) throw new MessageTooLargeError(payload.length, payloadBytesMax);
    if (this.#core.isBusy ?? this.#turnBytes + this.#channel.heldBytes >= backlogBytesMax)
      throw new BusyError();
    if (this.#turnBytes === 0)
      queueMicrotask(() => {
        this.#turnBytes = 0;
      });
    this.#turnBytes += payload.length + idBytesMax;
    const id = `${this.#process}/${++this.#told}`;
    this.#core.tell({ id, payload, message }, host.clock.now());
    this.#driver.touch();
    return id;
  }

  receive(receiver: (message: Message, origin: MessageOrigin) => void): void {
    this.#receiver = receiver;
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.#core.metrics(), dropped_total: this.#channel.dropped };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#closed && !this.#host.failed.aborted) {
      const lostBefore = this.#core.metrics().too_late_total;
      sendLastMessages(this.#core, this.#channel, this.#host.clock.now());
      // A closing core's effects are not performed.
      if (this.#core.metrics().too_late_total !== lostBefore)
        this.#warnOfLoss({ type: "lost", metric: "too_late_total" });
    }
    this.#closed = true;
    this.#driver[Symbol.dispose]();
  }
}
