// A node that finds its peers by gossip, and shares a DHT, a replicated map and a document with them.
import type { Text } from "@coterie/crdt";
import { serveDocuments } from "@coterie/crdt-sync";
import { createDht } from "@coterie/dht";
import { createMembership, createReplicatedMap } from "@coterie/gossip";
import { createHost } from "@coterie/host";
import { jsonCodec } from "@coterie/transport";
import { exitOnFailure, type HealthReport, healthOf, logger } from "../health.ts";
import type { Place } from "../nodes.ts";

export type Table = "dht" | "map";

const opened = new AsyncDisposableStack();
let node: Awaited<ReturnType<typeof openNode>>;

async function openNode({ id, directory, addresses }: Place) {
  const { [id]: listen, ...others } = addresses;
  const host = opened.use(await createHost({ id, listen: listen!, directory, logger }));
  exitOnFailure(host);
  const membership = opened.use(createMembership(host, { seeds: Object.values(others) }));
  await membership.ready();
  const alive = (): string[] => membership.alive().map(({ id }) => id);
  const dht = opened.use(await createDht<string>(host, { members: alive }));
  const map = opened.use(await createReplicatedMap(host, { peers: alive, codec: jsonCodec<string>() }));
  const documents = opened.use(await serveDocuments(host, { peers: alive }));
  const document = opened.use(await documents.open<Text>("lines"));
  opened.defer(() => membership.leave());
  return { host, alive, dht, map, documents, document };
}

export async function open(place: Place): Promise<void> {
  node = await openNode(place);
}

export const state = (): { alive: string[]; isComplete: boolean } => ({
  alive: node.alive().sort(),
  isComplete: node.dht.metrics().complete === 1,
});

/** Without a value, deletes the key. */
export async function write(table: Table, key: string, value: string | undefined): Promise<void> {
  if (value === undefined) await node[table].delete(key);
  else if (table === "dht") await node.dht.put(key, value);
  else await node.map.set(key, value);
}

export const read = (table: Table, keys: readonly string[]): Promise<(string | undefined)[]> =>
  Promise.all(
    keys.map(async (key) => (table === "dht" ? (await node.dht.get(key)).value : node.map.get(key))),
  );

export const addLine = (line: string): Promise<unknown> =>
  node.document.change((text) => void text.insert(0, `${line}\n`));

export const lines = (): string[] => node.document.read((text) => text.toString().split("\n").slice(0, -1));
export const synchronize = (): Promise<void> => node.documents.synchronize();
export const health = (): HealthReport => healthOf(node.host);
export const close = (): Promise<void> => opened.disposeAsync();
