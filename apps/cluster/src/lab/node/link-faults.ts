import { type Codec, type Host, type NodeId, type Transport, withHost, withTransport } from "@coterie/host";

/** The current faults of the links from this node. */
export interface LinkFaults {
  isCut(to: NodeId): boolean;
  delayMs(to: NodeId): number;
}

/** A delayed message. It is encoded at once, because the sender may reuse the message's objects. */
class Encoded {
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }
}

function orEncoded<Message>(codec: Codec<Message>): Codec<Message | Encoded> {
  return {
    encode: (message, writer) =>
      message instanceof Encoded ? writer.raw(message.bytes) : codec.encode(message, writer),
    decode: (input, length) => codec.decode(input, length),
  };
}

/** Returns the host with links that can be cut and slowed. Messages on a cut link are lost without an error. */
export function withLinkFaults(host: Host, faults: LinkFaults): Host {
  const { transport, clock } = host;
  const open: Transport["open"] = (name, codec, options) => {
    const channel = transport.open(name, orEncoded(codec), options);
    let isClosed = false;
    return {
      name: channel.name,
      send(to, message, how) {
        if (faults.isCut(to)) return true;
        const ms = faults.delayMs(to);
        if (ms === 0) return channel.send(to, message, how);
        const encoded = new Encoded(codec.encode(message).finish());
        clock.wake(clock.now() + ms, () => isClosed || channel.send(to, encoded, how));
        return true;
      },
      receive: (receiver) => channel.receive(receiver as Parameters<typeof channel.receive>[0]),
      drained: (to) => channel.drained(to),
      [Symbol.dispose]() {
        isClosed = true;
        channel[Symbol.dispose]();
      },
    };
  };
  return withHost(host, { transport: withTransport(transport, { open }) });
}
