import { createVectorClock, type VectorClock, type VersionVector, versionVector } from "@coterie/clocks";
import { type Channel, type Codec, type Host, withHost, withTransport } from "@coterie/host";
import type { ChannelOptions } from "@coterie/ports";
import type { MessageKind, TraceEvent } from "./event.ts";
import { type Stamped, stamped } from "./stamped-codec.ts";
import { describe } from "./words.ts";

/** The channels that the page shows: the log of the first group, and rumors. Their messages are protobuf. */
const channels = /^(raft|paxos)\/kv$|^gossip:rumors$/;
/** How many events to keep of each kind. Each kind has its own limit, so that frequent messages do not displace elections. */
const eventsMax = 2_000;
/** After a restart, a node's clock continues at a value that no earlier process can have reached. */
const eventsPerStart = 2 ** 31;

/** A recorded event. Its clock is converted to an object when the event is requested. */
type RecordedEvent = Omit<TraceEvent, "clock"> & { readonly clock: VersionVector };

/**
 * Records the messages that a node sends and receives. Each message carries a vector clock. It shows which messages may have
 * caused a message, independently of the machines' clocks.
 */
export class Trace {
  readonly #host: Host;
  readonly #isOn: () => boolean;
  readonly #clock: VectorClock;
  /** Added to the monotonic clock to get a wall time that never jumps. */
  readonly #origin: number;
  readonly #events = new Map<MessageKind, RecordedEvent[]>();

  /** While `isOn` returns false, nothing is recorded and messages carry no clock. */
  constructor(host: Host, isOn: () => boolean) {
    this.#host = host;
    this.#isOn = isOn;
    this.#clock = createVectorClock(host.id, versionVector({ [host.id]: host.epoch * eventsPerStart }));
    this.#origin = host.clock.wall() - host.clock.now();
  }

  /** The host on which messages are recorded. */
  get host(): Host {
    const { transport } = this.#host;
    const open = <Message>(
      name: string,
      codec: Codec<Message>,
      options?: ChannelOptions,
    ): Channel<Message> =>
      channels.test(name)
        ? this.#traced(transport.open(name, stamped(codec), options))
        : transport.open(name, codec, options);
    return withHost(this.#host, { transport: withTransport(transport, { open }) });
  }

  /** Returns the latest events of a kind, the newest last. */
  events(kind: MessageKind, count: number = eventsMax): readonly TraceEvent[] {
    const latest = (this.#events.get(kind) ?? []).slice(-Math.min(count, eventsMax));
    return latest.map((event) => ({ ...event, clock: event.clock.toJSON() }));
  }

  #traced<Message>(channel: Channel<Stamped<Message>>): Channel<Message> {
    const { id } = this.#host;
    return {
      name: channel.name,
      send: (to, message, how) => {
        if (!this.#isOn()) return channel.send(to, { stamp: undefined, message }, how);
        const stamp = this.#clock.send();
        this.#record(message, `${id} ${stamp.get(id)}`, id, to);
        return channel.send(to, { stamp, message }, how);
      },
      receive: (receiver) =>
        channel.receive((from, { stamp, message }) => {
          if (stamp !== undefined) {
            this.#clock.receive(stamp);
            this.#record(message, `${from} ${stamp.get(from)}`, from, id);
          }
          receiver(from, message);
        }),
      drained: (to) => channel.drained(to),
      [Symbol.dispose]: () => channel[Symbol.dispose](),
    };
  }

  #record(message: unknown, name: string, from: string, to: string): void {
    const { kind, what } = describe(message);
    const at = this.#origin + this.#host.clock.now();
    const clock = this.#clock.stamp();
    const events = this.#events.get(kind) ?? [];
    events.push({ id: name, from, to, isArrival: to === this.#host.id, at, kind, what, clock });
    // Removing half at once is cheaper than removing one event each time.
    if (events.length > 2 * eventsMax) events.splice(0, eventsMax);
    this.#events.set(kind, events);
  }
}
