import { type TableUnderTest, textOf } from "./table.ts";

// biome-ignore lint/suspicious/noExplicitAny: peers are foreign packages, and their types are not installed here.
type Foreign = any;

/** Values are addressed by their hash, and are in memory on about 20 nodes. */
export async function startHyperdht(HyperDht: Foreign, count: number): Promise<TableUnderTest> {
  const nodes: Foreign[] = [];
  const hashes = new Map<number, Uint8Array>();
  const bootstrap: { host: string; port: number }[] = [];
  const start = async (): Promise<void> => {
    const node = new HyperDht({
      ephemeral: false,
      firewalled: false,
      host: "127.0.0.1",
      bootstrap: [...bootstrap],
    });
    await node.fullyBootstrapped();
    nodes.push(node);
    // Later nodes join through the newest one.
    bootstrap.splice(0, bootstrap.length, { host: "127.0.0.1", port: node.address().port });
  };
  for (let i = 0; i < count; i++) await start();
  let ended = 0;
  const requestsOf = (node: Foreign): number => node.stats.requests.total;
  const at = (number: number): Foreign => nodes[number % nodes.length];
  return {
    async put(number) {
      hashes.set(number, (await at(number).immutablePut(Buffer.from(textOf(number)))).hash);
    },
    async get(number) {
      if (!(await at(number * 7 + 1).immutableGet(hashes.get(number))))
        throw new Error(`${number} is not found`);
    },
    async replace() {
      await start();
      const node = nodes.shift();
      ended += requestsOf(node);
      await node.destroy({ force: true });
    },
    requests: () => nodes.reduce((sum, node) => sum + requestsOf(node), ended),
    async stop() {
      await Promise.all(nodes.map((node) => node.destroy({ force: true })));
    },
  };
}
