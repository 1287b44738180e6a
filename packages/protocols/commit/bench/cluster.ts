import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHost, type Disk, type Host, type NodeId } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import {
  type Coordinator,
  type CoordinatorOptions,
  createCoordinator,
  keyValueSession,
  openKeyValues,
  type Target,
} from "../src/index.ts";

export type Form = NonNullable<CoordinatorOptions["termination"]>;

/** Totals of all nodes. */
export interface Counts {
  /** Forced writes. */
  syncs: number;
  /** Protocol messages between nodes. */
  messages: number;
}

/** One coordinator and several participants, each on a separate node of this process, with real sockets and files. */
export interface Cluster extends AsyncDisposable {
  readonly coordinator: Coordinator;
  readonly stores: readonly Target<ReturnType<typeof keyValueSession>>[];
  readonly counts: Counts;
}

export async function openCluster(form: Form, participants: number): Promise<Cluster> {
  const stack = new AsyncDisposableStack();
  const counts: Counts = { syncs: 0, messages: 0 };
  const directory = await mkdtemp(join(tmpdir(), "commit-bench-"));
  stack.defer(() => rm(directory, { recursive: true, force: true }));
  const ids = Array.from({ length: participants + 1 }, (_, i) => `n${i}`);
  const hosts: Host[] = [];
  for (const id of ids) {
    const options = { id, listen: "tcp://127.0.0.1:*", directory: join(directory, id) };
    hosts.push(stack.use(await createHost({ ...options, disk: (files) => counted(files, counts) })));
  }
  for (const host of hosts)
    for (const peer of hosts) if (peer !== host) host.transport.connect(peer.id, peer.transport.address!);
  // The first three nodes decide where the form allows it, so one of them may fail.
  const deciders = ids.slice(0, 3);
  const choices: { readonly [Each in Form]?: Partial<CoordinatorOptions> } = {
    paxos: { acceptors: deciders },
    replicated: { voters: deciders, log: createRaft },
  };
  const coordinators = await Promise.all(
    hosts.map(async (real, i) => {
      const host = watched(real, counts);
      const store = i === 0 ? [] : [stack.use(await openKeyValues(host, { name: "store" }))];
      const options = { ...choices[form], termination: form, participants: store, resendIntervalMs: 2_000 };
      return stack.use(await createCoordinator(host, options));
    }),
  );
  return {
    coordinator: coordinators[0]!,
    stores: ids.slice(1).map((node) => ({ node, name: "store", session: keyValueSession })),
    counts,
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

function counted(files: Disk, counts: Counts): Disk {
  const open: Disk["open"] = async (path, options) => {
    const file = await files.open(path, options);
    const { sync } = file;
    file.sync = () => {
      counts.syncs++;
      return sync.call(file);
    };
    return file;
  };
  return {
    open,
    list: (folder) => files.list(folder),
    createFolder: (folder) => files.createFolder(folder),
    rename: (from, to) => files.rename(from, to),
    remove: (path) => files.remove(path),
    syncFolder: (folder) => files.syncFolder(folder),
  };
}

/** Wraps a host and counts messages of atomic commit to other nodes. */
function watched(host: Host, counts: Counts): Host {
  const transport = withMember(host.transport, "open", (name: string, codec: never) => {
    const channel = host.transport.open(name, codec);
    if (name !== "commit") return channel;
    return withMember(channel, "send", (to: NodeId, message: never) => {
      if (to !== host.id) counts.messages++;
      return channel.send(to, message);
    });
  });
  return withMember(host, "transport", transport);
}

/** Wraps an object and replaces one member. */
function withMember<Whole extends object>(whole: Whole, member: keyof Whole, other: unknown): Whole {
  return new Proxy(whole, {
    get(target, name) {
      if (name === member) return other;
      const value: unknown = Reflect.get(target, name, target);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}
