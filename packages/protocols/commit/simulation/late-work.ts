import type { Host, NodeId } from "@coterie/host";

/** The latest messages that a node has received on the channel of operations. */
export type Copies = { readonly from: NodeId; readonly bytes: Uint8Array }[];

const copiesMax = 16;

/**
 * Delivers the last operations of the node's earlier processes again, soon after this start. The simulator's own duplicates are
 * too quick to outlast a restart. Call it before the coordinator opens its channels.
 */
export function repeatEarlierWork({ transport, clock, random }: Host, copies: Copies): void {
  const open = transport.open.bind(transport);
  const delays = random.fork("late work");
  transport.open = (name, codec, options) => {
    if (name !== "commit:work") return open(name, codec, options);
    let latest: Uint8Array;
    const decode = (bytes: Uint8Array) => {
      latest = Uint8Array.from(bytes);
      return codec.decode(bytes);
    };
    const channel = open(name, { encode: codec.encode.bind(codec), decode }, options);
    const receive = channel.receive.bind(channel);
    channel.receive = (receiver) => {
      for (const { from, bytes } of copies)
        clock.wake(clock.now() + delays.between(1, 200), () => receiver(from, codec.decode(bytes)));
      receive((from, message) => {
        if (copies.push({ from, bytes: latest }) > copiesMax) copies.shift();
        receiver(from, message);
      });
    };
    return channel;
  };
}
