// Transports with a secret. For a number, opens so many peers that answer every message. For addresses, talks to each once.
import { bytesCodec, createZmqTransport, keysFromSecret } from "@coterie/transport";

const security = await keysFromSecret(process.env.COTERIE_SECRET!);

let peers = 0;
let hub: ReturnType<typeof open> | undefined;

async function open(id: string) {
  const transport = await createZmqTransport({ id, listen: "tcp://127.0.0.1:*", security });
  return { transport, channel: transport.open("echo", bytesCodec) };
}

async function openPeers(count: number): Promise<string[]> {
  const addresses: string[] = [];
  for (let i = 0; i < count; i++) {
    const { transport, channel } = await open(`p${peers++}`);
    channel.receive((from, message) => channel.send(from, message));
    addresses.push(transport.address);
  }
  return addresses;
}

async function talkTo(addresses: readonly string[]): Promise<null> {
  hub ??= open("hub");
  const { transport, channel } = await hub;
  for (const address of addresses)
    await new Promise((resolve) => {
      const peer = `p${peers++}`;
      channel.receive(resolve);
      transport.connect(peer, address);
      channel.send(peer, new Uint8Array(100));
    });
  return null;
}

process.on("disconnect", () => process.exit());
process.on("message", async (order: number | string[]) =>
  process.send!(await (typeof order === "number" ? openPeers(order) : talkTo(order))),
);
