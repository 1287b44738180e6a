// The simulator delivers messages by id. This file makes a process reach only the peers whose present address it knows.
import { type Host, type NodeId, type Transport, withHost, withTransport } from "@coterie/host";

/** Like the real transport, the process keeps one configured, one announced and one suggested address of each peer, and tries all. */
export function withAddresses(
  host: Host,
  configured: Readonly<Record<NodeId, string>>,
  addressOf: (id: NodeId) => string,
): Host {
  const [announced, suggested] = [new Map<NodeId, string>(), new Map<NodeId, string>()];
  const reaches = (peer: NodeId): boolean =>
    [configured[peer], announced.get(peer), suggested.get(peer)].includes(addressOf(peer));
  const open: Transport["open"] = (name, codec, options) => {
    const channel = host.transport.open(name, codec, options);
    const [send, receive] = [channel.send.bind(channel), channel.receive.bind(channel)];
    channel.send = (to, message, how) => !reaches(to) || send(to, message, how);
    channel.receive = (receiver) =>
      receive((from, message) => {
        announced.set(from, addressOf(from));
        receiver(from, message);
      });
    return channel;
  };
  const suggest = (peer: NodeId, address: string): void => void suggested.set(peer, address);
  return withHost(host, { transport: withTransport(host.transport, { open, suggest }) });
}
