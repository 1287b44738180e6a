// Clients and gateways on simulated hosts. A connection consists of numbered messages on a channel, so it suffers the world's
// crashes, pauses and partitions. A lost message cuts it.
import { bytesCodec, type Host, processIdOf } from "@coterie/node-kit";
import type { Cancel, Channel, NodeId } from "@coterie/ports";
import type { Carrier, CarrierListener } from "./carrier.ts";
import { Link } from "./client/link.ts";
import { decode, encode } from "./frames.ts";
import { Access } from "./gateway/access.ts";
import type { Gateway } from "./gateway/gateway.ts";

/** Without bytes, it ends the connection. */
type Segment = readonly [connection: string, sequence: number, bytes?: Uint8Array, isPartial?: boolean];

/** A larger frame arrives bit by bit, as on a socket. */
const segmentBytes = 32 * 1024;
/** How long a segment may be overtaken before it counts as lost. */
const gapMs = 100;

class SimulatedCarrier implements Carrier {
  readonly bufferedBytes = 0;
  readonly #ends: Ends;
  readonly #peer: NodeId;
  readonly #name: string;
  readonly #arrived: Map<number, Segment> = new Map();
  readonly #parts: Uint8Array[] = [];
  #listener: CarrierListener | undefined;
  #sent = 0;
  #next = 0;
  #isPaused = false;

  constructor(ends: Ends, peer: NodeId, name: string) {
    this.#ends = ends;
    this.#peer = peer;
    this.#name = name;
    ends.open.set(name, this);
  }

  get #isOpen(): boolean {
    return this.#ends.open.has(this.#name);
  }

  listen(listener: CarrierListener): void {
    this.#listener = listener;
  }

  send(frame: Uint8Array): void {
    for (let at = 0, isPartial = true; isPartial && this.#isOpen; at += segmentBytes) {
      isPartial = at + segmentBytes < frame.length;
      this.#ends.send(this.#peer, [
        this.#name,
        this.#sent++,
        frame.subarray(at, at + segmentBytes),
        isPartial,
      ]);
    }
  }

  pause(isPaused: boolean): void {
    this.#isPaused = isPaused;
    this.#deliver();
  }

  close(): void {
    if (this.#ends.open.delete(this.#name)) this.#ends.send(this.#peer, [this.#name, this.#sent]);
  }

  cut(): void {
    if (!this.#isOpen) return;
    this.close();
    this.#listener?.closed("the connection was cut");
  }

  receive(segment: Segment): void {
    const [, sequence] = segment;
    if (sequence < 0) return this.cut();
    if (sequence >= this.#next) this.#arrived.set(sequence, segment);
    this.#deliver();
    const { clock } = this.#ends.host;
    if (this.#arrived.has(sequence))
      clock.wake(clock.now() + gapMs, () => !this.#isPaused && this.#arrived.has(sequence) && this.cut());
  }

  #deliver(): void {
    while (!this.#isPaused && this.#isOpen && this.#arrived.has(this.#next)) {
      const [, , bytes, isPartial] = this.#arrived.get(this.#next)!;
      this.#arrived.delete(this.#next++);
      if (bytes === undefined) return this.cut();
      this.#parts.push(bytes);
      if (isPartial) this.#listener?.bytes?.();
      else this.#listener?.frame(Buffer.concat(this.#parts.splice(0)));
    }
  }
}

/** The connections of one host. */
class Ends {
  readonly host: Host;
  readonly open: Map<string, SimulatedCarrier> = new Map();
  readonly channel: Channel<Uint8Array>;
  readonly #accepted: Set<string> = new Set();

  constructor(host: Host, accept?: (carrier: Carrier, from: NodeId) => void) {
    this.host = host;
    this.channel = host.transport.open("simulated-clients", bytesCodec);
    this.channel.receive((from, bytes) => {
      const segment = decode(bytes.slice()) as Segment;
      const [name, sequence, frame] = segment;
      if (accept && sequence === 0 && !this.#accepted.has(name)) {
        this.#accepted.add(name);
        accept(new SimulatedCarrier(this, from, name), from);
      }
      const carrier = this.open.get(name);
      if (carrier) carrier.receive(segment);
      else if (frame) this.send(from, [name, -1]);
    });
  }

  send(to: NodeId, segment: Segment): void {
    this.channel.send(to, encode(segment));
  }
}

/** Lets the clients of `simulatedLink` reach a gateway. By default they may do everything. Returns a function that stops this. */
export function serveSimulated(
  gateway: Gateway,
  accessOf: (client: NodeId) => Access = (client) => new Access(client, "all"),
): Cancel {
  return acceptSimulated(gateway.host, (carrier, from) => gateway.accept(carrier, accessOf(from)));
}

/** Calls `accept` with each connection to this host. Returns a function that stops this. */
export function acceptSimulated(host: Host, accept: (carrier: Carrier, from: NodeId) => void): Cancel {
  const { channel } = new Ends(host, accept);
  return () => channel[Symbol.dispose]();
}

/** Opens connections from a simulated host. */
export interface SimulatedDialer extends Disposable {
  connect(node: NodeId): Carrier;
  /** Ends all connections. */
  cut(): void;
}

/** A host can have one dialer at a time. */
export function simulatedDialer(host: Host): SimulatedDialer {
  const ends = new Ends(host);
  const process = processIdOf(host);
  let count = 0;
  return {
    connect: (node) => new SimulatedCarrier(ends, node, `${host.id}/${process}/${count++}`),
    cut() {
      for (const carrier of [...ends.open.values()]) carrier.cut();
    },
    [Symbol.dispose]: () => ends.channel[Symbol.dispose](),
  };
}

/** A link that connects to a random one of these nodes each time, as through a load balancer. `cut` ends its connection. */
export function simulatedLink(host: Host, nodes: readonly NodeId[]): { link: Link; cut(): void } {
  const dialer = simulatedDialer(host);
  const random = host.random.fork(`client/${processIdOf(host)}`);
  const dial = async (): Promise<Carrier> => dialer.connect(nodes[random.between(0, nodes.length - 1)]!);
  const link = new Link({ clock: host.clock, random, dial, warn: (text) => host.warn(text) });
  link.stopped.addEventListener("abort", () => queueMicrotask(() => dialer[Symbol.dispose]()));
  return { link, cut: dialer.cut };
}
