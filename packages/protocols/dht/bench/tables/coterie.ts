import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHost, type Host } from "@coterie/host";
import { createDht, type Dht } from "../../src/index.ts";
import { type TableUnderTest, textOf } from "./table.ts";

export async function startCoterie(count: number): Promise<TableUnderTest> {
  const folder = await mkdtemp(join(tmpdir(), "coterie-dht-"));
  const nodes: { readonly host: Host; readonly dht: Dht<string> }[] = [];
  const hosts: Host[] = [];
  let started = 0;
  const requestsOf = ({ dht }: { readonly dht: Dht<string> }): number => dht.metrics().requests!;
  let ended = 0;
  const members = (): readonly string[] => hosts.map(({ id }) => id);
  const open = async (): Promise<Host> => {
    const id = `n${started++}`;
    const host = await createHost({ id, listen: "tcp://127.0.0.1:*", directory: join(folder, id) });
    for (const other of hosts) {
      host.transport.connect(other.id, other.transport.address);
      other.transport.connect(id, host.transport.address);
    }
    hosts.push(host);
    return host;
  };
  const start = async (host: Host): Promise<void> => {
    nodes.push({ host, dht: await createDht<string>(host, { members, requestTimeoutMs: 1_000 }) });
  };
  const complete = async (): Promise<void> => {
    while (!nodes.every(({ dht }) => dht.metrics().complete === 1))
      await new Promise((r) => setTimeout(r, 50));
  };
  for (let i = 0; i < count; i++) await open();
  await Promise.all(hosts.map(start));
  await complete();
  const at = (number: number): Dht<string> => nodes[number % nodes.length]!.dht;
  return {
    put: (number) => at(number).put(`key ${number}`, textOf(number), { timeoutMs: 60_000 }),
    async get(number) {
      const { value } = await at(number * 7 + 1).get(`key ${number}`, { timeoutMs: 60_000 });
      if (value !== textOf(number)) throw new Error(`key ${number} is ${value}`);
    },
    async replace() {
      await start(await open());
      const { host, dht } = nodes.shift()!;
      ended += requestsOf({ dht });
      hosts.splice(hosts.indexOf(host), 1);
      // As a membership does for failed members: otherwise the transport would retry for ever.
      for (const { transport } of hosts) transport.disconnect(host.id);
      await dht[Symbol.asyncDispose]();
      await host[Symbol.asyncDispose]();
      await complete();
    },
    requests: () => nodes.reduce((sum, node) => sum + requestsOf(node), ended),
    async stop() {
      await Promise.all(nodes.map(({ dht }) => dht[Symbol.asyncDispose]()));
      await Promise.all(hosts.map((host) => host[Symbol.asyncDispose]()));
      await rm(folder, { recursive: true, force: true });
    },
  };
}
