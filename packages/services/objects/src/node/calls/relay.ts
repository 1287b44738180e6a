import { murmur3 } from "@coterie/hashing";
import type { Host } from "@coterie/node-kit";
import { jsonCodec } from "@coterie/node-kit/wire";
import type { Cancel, Channel, NodeId } from "@coterie/ports";
import { ChannelInUseError } from "@coterie/transport";
import { clientOf, isClient } from "../../core/addresses.ts";
import { isMessage, isResponse, type Message } from "../../core/calls/messages.ts";
import type { Endpoint, Port, SendOptions } from "../wiring.ts";
import { type Routed, Routes } from "./routes.ts";

/** A message from or to a client, between two nodes. */
interface Envelope {
  readonly kind: "relayed";
  readonly from: string;
  readonly to: string;
  readonly message: Message;
}

/** The clients that are connected to this node. */
export interface Clients {
  /** Passes the message on if the client is here. Returns false if it may be on another node by now. */
  deliver(from: string, to: string, message: Message): boolean;
}

/** A client's node is trusted for this long after a message from there. Later messages go to all nodes. */
export const placeMs = 1_000;
const placesMax = 50_000;

const peersByHost: WeakMap<object, () => readonly NodeId[]> = new WeakMap();
const relaysByHost: WeakMap<object, Map<string, Relay>> = new WeakMap();

/** Lets the objects of this host reach clients, which may be connected to any of these other nodes. */
export function reachClients(host: Host, peers: () => readonly NodeId[]): void {
  peersByHost.set(host.transport, peers);
}

/** The prefixes of the objects that this node or its clients use. */
export const prefixesOn = (host: Host): string[] => [...(relaysByHost.get(host.transport)?.keys() ?? [])];

/** A node's channel for the objects with one prefix. The node's own objects and its clients share it. */
export class Relay {
  readonly #host: Host;
  readonly #channel: Channel<Routed<Message | Envelope>>;
  readonly #routes: Routes<Message | Envelope>;
  readonly #onUnused: () => void;
  /** By session. */
  readonly #endpoints: Map<string, Endpoint> = new Map();
  readonly #places: Map<string, { readonly node: NodeId; readonly at: number }> = new Map();
  #runner: Endpoint | undefined;
  #clients: Clients | undefined;

  /** Attach an endpoint or the clients at once. The relay closes when the last of them has gone. */
  static of(host: Host, prefix: string): Relay {
    const relays = relaysByHost.get(host.transport) ?? new Map<string, Relay>();
    const relay = relays.get(prefix) ?? new Relay(host, prefix, () => relays.delete(prefix));
    relaysByHost.set(host.transport, relays.set(prefix, relay));
    return relay;
  }

  private constructor(host: Host, prefix: string, onUnused: () => void) {
    this.#host = host;
    this.#onUnused = onUnused;
    this.#channel = host.transport.open(`objects.${murmur3.string!(prefix, 0).toString(36)}`, jsonCodec());
    this.#routes = new Routes<Message | Envelope>({
      host,
      channel: this.#channel,
      nodes: () => peersByHost.get(host.transport)?.() ?? this.#listedNodes(),
      isProbe: (sent) => (sent?.kind === "relayed" ? sent.message : sent)?.kind === "probe",
      receive: (node, message) => {
        if (message?.kind === "relayed") this.#onEnvelope(node, message);
        else if (isMessage(message)) this.#arrive(node, message);
      },
    });
  }

  #listedNodes(): NodeId[] {
    const listed = [...this.#endpoints.values()].flatMap((endpoint) => [...endpoint.listed()]);
    return [...new Set(listed)].filter((id) => !isClient(id));
  }

  /** Throws `ChannelInUseError` if the node runs these objects already. */
  attach(endpoint: Endpoint): Port {
    if (endpoint.runs && this.#runner) throw new ChannelInUseError(this.#channel.name, this.#channel.name);
    if (endpoint.runs) this.#runner = endpoint;
    this.#endpoints.set(endpoint.session, endpoint);
    return {
      send: (to, message, options) => this.send(this.#host.id, to, message, options),
      [Symbol.dispose]: () => {
        if (this.#runner === endpoint) this.#runner = undefined;
        this.#endpoints.delete(endpoint.session);
        this.#closeIfUnused();
      },
    };
  }

  serve(clients: Clients): Cancel {
    this.#clients = clients;
    return () => {
      this.#clients = undefined;
      this.#closeIfUnused();
    };
  }

  /** A client's call goes to a node as if this node had made it. */
  send(from: string, to: string, message: Message, options?: SendOptions): void {
    if (isClient(to)) this.#sendToClient({ kind: "relayed", from, to, message });
    else if (to === this.#host.id) this.#arrive(from, message);
    else if (isClient(from) && isResponse(message))
      this.#routes.send(to, { kind: "relayed", from, to, message });
    else this.#routes.send(to, message, options);
  }

  #sendToClient(envelope: Envelope): void {
    const { from, to, message } = envelope;
    if (this.#clients?.deliver(from, to, message)) return;
    const place = this.#places.get(to);
    const isKnown = place !== undefined && this.#host.clock.now() - place.at < placeMs;
    for (const node of isKnown ? [place.node] : (peersByHost.get(this.#host.transport)?.() ?? []))
      this.#routes.send(node, envelope);
  }

  #onEnvelope(node: NodeId, { from, to, message }: Envelope): void {
    if (typeof from !== "string" || typeof to !== "string" || !isMessage(message)) return;
    if (this.#places.size >= placesMax) this.#places.clear();
    if (isClient(from)) this.#places.set(from, { node, at: this.#host.clock.now() });
    if (isClient(to)) this.#clients?.deliver(from, to, message);
    else this.#arrive(from, message);
  }

  #arrive(from: string, message: Message): void {
    if (!isResponse(message)) return this.#runner?.receive(from, message);
    const to = clientOf(message.session);
    if (to === undefined) this.#endpoints.get(message.session)?.receive(from, message);
    // A client that responds to another client names it as the receiver.
    else if (!isClient(from)) this.#sendToClient({ kind: "relayed", from, to, message });
  }

  #closeIfUnused(): void {
    if (this.#endpoints.size > 0 || this.#clients) return;
    this.#channel[Symbol.dispose]();
    this.#onUnused();
  }
}
