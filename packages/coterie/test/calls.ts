// How factories.test.ts keeps each handle busy while it closes.

import { jsonCodec } from "@coterie/host";
import { defineObject } from "@coterie/objects";

interface Use {
  /** Calls that may wait. */
  readonly calls?: (handle) => Readonly<Record<string, () => unknown>>;
  /** Options with peers that never answer. */
  readonly cutOff?: object;
  /** Opens a part of the handle that has a disposal of its own. */
  readonly part?: (handle) => Promise<unknown>;
  /** What a handler must pass to `close`, if that would wait for the handler without a limit. */
  readonly limit?: object;
  /** Makes the handle call `act` as a handler whose result it awaits. */
  readonly handler?: (handle, act: () => Promise<void>) => Promise<unknown>;
}

const three = ["a", "b", "c"];
const greet = { name: "greet", request: jsonCodec(), response: jsonCodec() };
let whileVisiting = async (): Promise<void> => {};
export const room = defineObject({ initial: {}, methods: { look: () => 1, visit: () => whileVisiting() } });
const bytes = Uint8Array.of(1);

/** Calls each method with its arguments, and reads the first item if it returns an iterable. */
const methods =
  (table: Readonly<Record<string, readonly unknown[]>>): Use["calls"] =>
  (handle) =>
    Object.fromEntries(
      Object.entries(table).map(([name, args]) => [
        name,
        async () => (await handle[name](...args))?.[Symbol.asyncIterator]?.().next(),
      ]),
    );

const logCalls = { propose: [1], read: [1], barrier: [] };
const cutOff = { voters: three };
const member: Use = {
  calls: methods({
    ...logCalls,
    takeSnapshot: [],
    exportSnapshot: [],
    verifyLeader: [],
    addVoter: ["d", "memory://d"],
    transferLeadership: ["b"],
  }),
  cutOff,
};
const table = methods({ put: ["key", 1], get: ["key"], delete: ["key"], lookup: ["key"], leave: [] });

export const uses: Readonly<Record<string, Use>> = {
  connectGroup: { calls: methods({ propose: [1], read: [1] }) },
  serveGroup: { calls: methods({ propose: [1], read: [1] }), cutOff },
  createBalancer: {
    calls: methods({ run: [() => {}] }),
    handler(balancer, act) {
      balancer.join("worker");
      return balancer.run(act);
    },
  },
  createBft: { calls: methods(logCalls) },
  createBlockchain: { calls: methods({ reached: [9], confirmed: ["0".repeat(64)] }) },
  createBroker: { calls: methods({ catchUp: [], started: [], purge: ["jobs"] }) },
  createChord: { calls: methods({ lookup: ["key"] }) },
  createCommunicator: {
    calls: methods({
      recv: [{ tag: 1 }],
      probe: [{ tag: 2 }],
      ssend: [1, 0, 7],
      barrier: [],
      scan: [1, Math.max],
    }),
    cutOff: { nodes: ["b", "a", "c"] },
  },
  createCoordination: {
    calls: methods({ withLock: ["lock", () => {}], barrier: ["start", 2], locks: [], sessions: [] }),
    cutOff,
    part: (coordination) => coordination.names.register("api", "here"),
    handler: (coordination, act) => coordination.withLock("lock", act),
  },
  createCoordinator: {
    calls: methods({ transaction: [() => {}] }),
    handler: (coordinator, act) => coordinator.transaction(act),
  },
  createDht: { calls: table, cutOff: { members: three } },
  createElection: { calls: methods({ elected: [] }), cutOff: { nodes: three } },
  createFixedLeaderLog: { calls: methods(logCalls), cutOff },
  createKademlia: { calls: table, cutOff: { seeds: ["memory://b"] } },
  createMembership: {
    calls: methods({ ready: [], query: ["load"], leave: [] }),
    cutOff: { seeds: ["memory://b"] },
  },
  createMutex: {
    calls: methods({ acquire: [] }),
    cutOff: { nodes: three },
  },
  createObjects: {
    calls: (objects) => ({
      ...methods({ list: ["room"], subscribe: ["room", "hall"] })(objects),
      look: () => objects.get("room", "hall").look(),
    }),
    handler(objects, act) {
      whileVisiting = act;
      return objects.get("room", "hall").visit();
    },
  },
  createPaxos: member,
  createPusher: { calls: methods({ push: [1] }) },
  createQueues: {
    calls: (queues) => ({
      ...methods({ names: [], list: [], publish: ["news", bytes] })(queues),
      get: async () => (await queues.open("jobs")).get(),
    }),
    cutOff,
    part: async (queues) => (await queues.open("jobs")).notify(() => {}),
    async handler(queues, act) {
      const queue = await queues.open("jobs");
      await queue.put(bytes);
      return queue.notify(act);
    },
  },
  createRaft: member,
  createReplicatedMap: { calls: methods({ set: ["key", 1], delete: ["key"] }), cutOff: { peers: three } },
  createRpc: {
    calls: methods({ call: ["b", greet, 1] }),
    handler(rpc, act) {
      rpc.serve(greet, act);
      return rpc.call("a", greet, 1);
    },
  },
  createSharedLedger: { calls: methods({ append: [bytes], follow: [9], publish: [] }), cutOff },
  createStack: { calls: methods({ join: [], checkReady: [{}], remove: ["b"] }) },
  createStore: {
    calls: (store) => ({
      ...methods({ put: ["key", "value"], get: ["key"], watch: ["other"] })(store),
      // A lease that is still held keeps one timer after the store's close, to abort `lost` at its deadline.
      lease: async () => (await store.lease({ ttlMs: 5_000 }))[Symbol.asyncDispose](),
    }),
    part: (store) => store.lease({ ttlMs: 5_000 }),
    cutOff,
  },
  createStreams: { calls: methods({ fetch: ["b", "report"] }) },
  createSynod: { calls: methods({ propose: [1], learn: [] }), cutOff: { acceptors: three } },
  createTasks: {
    calls: methods({ add: ["greet", 1], run: ["greet", 1], counts: ["greet"], work: ["other", () => {}] }),
    part: (tasks) => tasks.work("greet", () => {}),
    limit: { timeoutMs: 100 },
    async handler(tasks, act) {
      await tasks.add("greet", 1);
      return tasks.work("greet", act);
    },
  },
  createWorker: { calls: methods({ drain: [] }) },
  createZab: member,
  followLog: { calls: methods(logCalls) },
  openReplicatedKeyValues: { calls: methods({ get: ["key"] }), cutOff },
  serveDocuments: {
    calls: methods({ open: ["notes"], delete: ["old"], copy: ["notes", "copy"], synchronize: [], list: [] }),
    cutOff: { peers: ["b"] },
    handler: (documents, act) => documents.use("notes", act),
  },
};
