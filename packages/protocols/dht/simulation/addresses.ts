import { type Host, type NodeId, withHost, withTransport } from "@coterie/host";

/** What one process knows of a peer's address. */
interface Location {
  announced?: string | undefined;
  suggested?: string;
}

/**
 * Lets simulated nodes change their addresses, which the simulated network ignores. As on sockets, a message arrives only if
 * the peer has announced its current address on a link to the sender, or if that address was the last one suggested.
 */
export class Addresses {
  readonly #current: Map<NodeId, string> = new Map();
  #moves = 0;
  /** What the latest process of each node knows. */
  readonly #locations: Map<NodeId, Map<NodeId, Location>> = new Map();

  /** The peers for which a node's protocols have last suggested an old address. */
  suggestedOutdated(id: NodeId): NodeId[] {
    return [...this.#locations.get(id)!].flatMap(([peer, { suggested }]) =>
      suggested === undefined || suggested === this.#current.get(peer) ? [] : peer,
    );
  }

  /** The host of a process that starts now. If its node `moves` and has run before, it has an address that no process had before. */
  hostOf(host: Host, moves: boolean): Host {
    const { transport } = host;
    const address =
      moves && this.#current.has(host.id)
        ? `${transport.address}:${++this.#moves}`
        : (this.#current.get(host.id) ?? transport.address);
    this.#current.set(host.id, address);
    const locations = new Map<NodeId, Location>();
    this.#locations.set(host.id, locations);
    const note = (peer: NodeId, news: Location): void =>
      void locations.set(peer, { ...locations.get(peer), ...news });
    const suggest = (peer: NodeId, suggested: string): void => {
      transport.connect(peer, suggested);
      note(peer, { suggested });
    };
    const open: Host["transport"]["open"] = (name, codec, options) => {
      const channel = transport.open(name, codec, options);
      const [send, receive] = [channel.send.bind(channel), channel.receive.bind(channel)];
      channel.send = (to, message, how) => {
        const isKnown =
          to === host.id || Object.values(locations.get(to) ?? {}).includes(this.#current.get(to));
        return !isKnown || send(to, message, how);
      };
      channel.receive = (receiver) =>
        receive((from, message) => {
          note(from, { announced: this.#current.get(from) });
          receiver(from, message);
        });
      return channel;
    };
    return withHost(host, { transport: withTransport(transport, { address, suggest, open }) });
  }
}
