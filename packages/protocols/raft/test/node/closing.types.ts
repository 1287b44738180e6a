// Only compiled: a factory's result has `close`, and its variable still accepts a wrapper without it.
import { createHost, type Host, type HostOptions, withHost } from "@coterie/host";
import type { RaftHandle } from "@coterie/raft";
import { type MemoryNetwork, memoryNetwork, type Transport } from "@coterie/transport";

declare const options: HostOptions;
declare const wrap: (host: Host) => Host;
declare const ownTransport: Transport;
declare const raft: RaftHandle<string, string, string, string>;

interface NamedHost extends Host {
  name: string;
}

let host = await createHost(options);
await host.close();
await withHost(host, {}).close();
host = wrap(host);

export const named = host as NamedHost;
export const fakeFactory: typeof createHost = async () => wrap(host);
export const fakeNetwork: MemoryNetwork = { ...memoryNetwork(), transport: () => ownTransport };
raft satisfies { close(): Promise<void> };
