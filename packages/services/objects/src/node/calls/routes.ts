import type { Host } from "@coterie/node-kit";
import type { Channel, NodeId } from "@coterie/ports";
import type { SendOptions } from "../wiring.ts";

/** A pong returns on the route of its ping. */
interface Ping {
  readonly kind: "ping" | "pong";
  readonly sentAt: number;
}

interface Forwarded<Payload> {
  readonly kind: "forwarded";
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Payload | Ping;
}

export type Routed<Payload> = Payload | Ping | Forwarded<Payload>;

interface Route {
  /** The next node on the way, which is usually the receiver itself. */
  via: NodeId;
  pingedAt: number;
  /** When the first ping after the last pong was sent. */
  silentSince: number | undefined;
  /** The longest recent round trip. A link that is only slow must not count as cut again and again. */
  slowest: { readonly ms: number; readonly until: number };
  tries: number;
}

export interface RoutesParts<Payload> {
  readonly host: Host;
  readonly channel: Channel<Routed<Payload>>;
  /** The nodes that may forward messages. */
  readonly nodes: () => readonly NodeId[];
  /** Whether a message shows that a call has waited for a while. Only then is a direct link tested. */
  readonly isProbe: (message: Payload) => boolean;
  readonly receive: (from: NodeId, message: Payload) => void;
}

const pingEveryMs = 400;
const silenceMs = 1_000;
const rememberMs = 60_000;
const routesMax = 4_096;

/**
 * Sends messages through a third node while the link to their receiver is cut. That receiver may still reach the store, and then
 * keeps its objects. Each side finds its own route.
 */
export class Routes<Payload extends { readonly kind: string }> {
  readonly #parts: RoutesParts<Payload>;
  readonly #routes: Map<NodeId, Route> = new Map();

  constructor(parts: RoutesParts<Payload>) {
    this.#parts = parts;
    parts.channel.receive((via, routed) => {
      if (routed?.kind !== "forwarded") return this.#arrive(via, via, routed as Payload | Ping);
      const { from, to, message } = routed as Forwarded<Payload>;
      if (typeof from !== "string" || typeof to !== "string") return;
      if (to === parts.host.id) this.#arrive(from, via, message);
      else if (from === via) parts.channel.send(to, routed);
    });
  }

  send(to: NodeId, message: Payload, options?: SendOptions): void {
    const via = this.#routes.get(to)?.via ?? to;
    this.#sendVia(via, to, message, options);
    if (via !== to || this.#parts.isProbe(message)) this.#test(to);
  }

  #sendVia(via: NodeId, to: NodeId, message: Payload | Ping, options?: SendOptions): void {
    const { host, channel } = this.#parts;
    channel.send(via, via === to ? message : { kind: "forwarded", from: host.id, to, message }, options);
  }

  #arrive(from: NodeId, via: NodeId, message: Payload | Ping): void {
    if (message?.kind === "ping") return this.#sendVia(via, from, { ...(message as Ping), kind: "pong" });
    if (message?.kind === "pong") return this.#onPong(from, via, message as Ping);
    if (via !== from || this.#parts.isProbe(message as Payload)) this.#test(from);
    this.#parts.receive(from, message as Payload);
  }

  /** Pings the direct link and the current route. If both are silent, also pings through one node after the other. */
  #test(to: NodeId): void {
    const { host, nodes } = this.#parts;
    const now = host.clock.now();
    let route = this.#routes.get(to);
    if (route === undefined) {
      if (this.#routes.size >= routesMax) this.#routes.clear();
      route = { via: to, pingedAt: now, silentSince: now, slowest: { ms: 0, until: now }, tries: 0 };
      this.#routes.set(to, route);
    } else if (now - route.pingedAt < pingEveryMs) return;
    route.pingedAt = now;
    route.silentSince ??= now;
    const ways = new Set([to, route.via]);
    const others = isSilent(route, now) ? nodes().filter((id) => id !== host.id && !ways.has(id)) : [];
    if (others.length > 0) ways.add(others[route.tries++ % others.length]!);
    for (const via of ways) this.#sendVia(via, to, { kind: "ping", sentAt: now });
  }

  #onPong(from: NodeId, via: NodeId, { sentAt }: Ping): void {
    const [route, now] = [this.#routes.get(from), this.#parts.host.clock.now()];
    if (route === undefined || !(sentAt <= now)) return;
    if (via === from || isSilent(route, now)) route.via = via;
    if (via === route.via) route.silentSince = undefined;
    if (now - sentAt >= slowestMs(route, now)) route.slowest = { ms: now - sentAt, until: now + rememberMs };
  }
}

const slowestMs = ({ slowest }: Route, now: number): number => (now < slowest.until ? slowest.ms : 0);

const isSilent = (route: Route, now: number): boolean =>
  now - (route.silentSince ?? now) >= silenceMs + 2 * slowestMs(route, now);
