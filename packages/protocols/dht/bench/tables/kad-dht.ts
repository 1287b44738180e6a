import { counted, type TableUnderTest, textOf } from "./table.ts";

// biome-ignore lint/suspicious/noExplicitAny: peers are foreign packages, and their types are not installed here.
type Foreign = any;

/** The packages that a libp2p node needs. */
export const libp2pParts: Readonly<Record<string, string>> = {
  libp2p: "3.5.2",
  "@libp2p/kad-dht": "16.4.5",
  "@libp2p/tcp": "11.0.30",
  "@libp2p/noise": "17.0.3",
  "@libp2p/yamux": "8.0.3",
  "@libp2p/identify": "4.1.19",
  "@libp2p/ping": "3.1.13",
};

const callTimeoutMs = 20_000;

/** Looks up its own id, to find its neighbours. */
async function lookAround(node: Foreign): Promise<void> {
  const self = node.peerId.toMultihash().bytes;
  for await (const _ of node.services.dht.getClosestPeers(self, { isSelfQuery: true }));
}

/** Values have names, and are in memory on about 20 nodes; connections are encrypted. `parts`: the packages above, loaded. */
export async function startKadDht(
  parts: Readonly<Record<string, Foreign>>,
  count: number,
): Promise<TableUnderTest> {
  const part = (name: string): Foreign => parts[name];
  const nodes: Foreign[] = [];
  let requests = 0;
  const start = async (): Promise<void> => {
    const node = await part("libp2p").createLibp2p({
      addresses: { listen: ["/ip4/127.0.0.1/tcp/0"] },
      transports: [part("@libp2p/tcp").tcp()],
      connectionEncrypters: [part("@libp2p/noise").noise()],
      streamMuxers: [part("@libp2p/yamux").yamux()],
      // Contacts only nodes on this machine.
      connectionGater: {
        denyDialMultiaddr: (address: Foreign) => !String(address).startsWith("/ip4/127.0.0.1/"),
      },
      connectionManager: { maxConnections: 1_000, inboundConnectionThreshold: 1_000 },
      services: {
        identify: part("@libp2p/identify").identify(),
        ping: part("@libp2p/ping").ping(),
        dht: part("@libp2p/kad-dht").kadDHT({
          protocol: "/bench/kad/1.0.0",
          clientMode: false,
          initialQuerySelfInterval: 1,
          // By default addresses of private networks are excluded.
          peerInfoMapper: part("@libp2p/kad-dht").passthroughMapper,
          validators: { bench: async () => {} },
          selectors: { bench: () => 0 },
        }),
      },
    });
    counted(node.services.dht.network, "sendRequest", () => requests++);
    // Later nodes join through the newest one.
    const youngest = nodes.at(-1);
    nodes.push(node);
    if (youngest === undefined) return;
    await node.dial(youngest.getMultiaddrs());
    while (node.services.dht.routingTable.size === 0) await new Promise((resolve) => setTimeout(resolve, 10));
    await lookAround(node);
  };
  for (let i = 0; i < count; i++) await start();
  // The first nodes do not know the last ones yet.
  for (const node of nodes) await lookAround(node);
  const at = (number: number): Foreign => nodes[number % nodes.length].services.dht;
  const keyOf = (number: number): Uint8Array => Buffer.from(`/bench/${number}`);
  const wait = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(callTimeoutMs) });
  return {
    async put(number) {
      for await (const _ of at(number).put(keyOf(number), Buffer.from(textOf(number)), wait()));
    },
    async get(number) {
      for await (const { name } of at(number * 7 + 1).get(keyOf(number), wait()))
        if (name === "VALUE") return;
      throw new Error(`${number} is not found`);
    },
    async replace() {
      await start();
      await nodes.shift().stop();
    },
    requests: () => requests,
    async stop() {
      await Promise.all(nodes.map((node) => node.stop()));
    },
  };
}
