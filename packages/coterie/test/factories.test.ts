// All factories that take a host close alike, and name the same first mistakes.
import { DatabaseSync } from "node:sqlite";
import { pathToFileURL } from "node:url";
import { createKeys } from "@coterie/bft";
import { createText, sequenceSource } from "@coterie/crdt";
import { type Host, jsonCodec, seededRandom } from "@coterie/host";
import { createKey } from "@coterie/ledger";
import { divertWarnings } from "@coterie/options";
import { openSqliteOutbox } from "@coterie/outbox";
import { stateMachine } from "@coterie/state-machine";
import { memoryDisk } from "@coterie/storage";
import { createRpc, memoryNetwork, systemClock } from "@coterie/transport";
import test, { type ExecutionContext } from "ava";
import { isPlumbing } from "../../../apps/docs/src/plumbing.ts";
import { entrySources } from "../../../tools/ci/exported-names.ts";
import { publishedPackages, workspace } from "../../../tools/release/packages.ts";
import * as exported from "./factories.ts";

interface Row {
  /** Valid options, which are the last argument. */
  readonly options?: object;
  /** Creates further options that need the host. */
  readonly optionsFor?: (host: Host, opened: AsyncDisposableStack) => object;
  /** Creates the arguments between the host and the options. */
  readonly parts?: (host: Host, opened: AsyncDisposableStack) => unknown[] | Promise<unknown[]>;
  /** For each callback whose result is needed at once, options in which it is async. */
  readonly callbacks?: Readonly<Record<string, object>>;
  /** Makes the handle call those callbacks, if the factory does not. */
  readonly use?: (handle) => unknown;
  readonly isSlow?: boolean;
}

const voters = ["a"];
const codec = jsonCodec();
const asyncList = async (): Promise<string[]> => voters;
const asyncCodec = { "codec.encode": { codec: { ...codec, encode: async (value) => codec.encode(value) } } };
const channel = { send: () => true, receive() {} };
const { publicKey, privateKey } = createKeys();
const source = sequenceSource(createText({ replica: "a" }));

/** Small segments and an early election keep the tests quick. */
const quick = { journalSegmentBytes: 1, heartbeatIntervalMs: 5, electionTimeoutMs: 20 };
const log = (host: Host, options) => exported.createRaft(host, { ...options, ...quick });
const service = { log, voters };
const member: Row = {
  get options() {
    const machine = stateMachine({ initial: {}, apply: () => null });
    return { group: "log", voters, stateMachine: machine, journalSegmentBytes: 1 };
  },
  callbacks: { isMember: { isMember: async () => true } },
};
const gossiping = (name: string): Row => ({
  options: { [name]: [], codec },
  callbacks: { [name]: { [name]: asyncList }, ...asyncCodec },
});
const withStore = async (host: Host, opened: AsyncDisposableStack): Promise<unknown[]> => [
  opened.use(await exported.createStore(host, service)),
];
const withQueues = async (host: Host, opened: AsyncDisposableStack): Promise<unknown[]> => [
  opened.use(await exported.createQueues(host, service)),
];

const rows: Record<keyof typeof factories, Row> = {
  createAntiEntropy: {
    options: { channel, source, peers: [] },
    callbacks: { "source.take": { source: { ...source, take: async () => undefined } } },
  },
  createBalancer: {
    callbacks: { choose: { policy: { choose: async ([first]) => first } } },
    use(balancer) {
      balancer.join("worker");
      return balancer.run(() => {});
    },
  },
  createBft: {
    get options() {
      const { group, stateMachine } = member.options;
      return { group, stateMachine, validators: [{ id: "a", publicKey }], privateKey };
    },
    isSlow: true,
  },
  createBlockchain: { options: { peers: [] }, callbacks: { peers: { peers: asyncList } }, isSlow: true },
  createBroadcast: gossiping("neighbours"),
  createBroker: { options: { ...service, port: 0 }, isSlow: true },
  createChord: {
    options: { founders: Object.fromEntries([..."abcde"].map((id) => [id, `memory://${id}`])) },
  },
  createCommunicator: { options: { nodes: voters } },
  createCoordination: { options: service },
  createCoordinator: {},
  createDht: {
    options: { members: voters },
    callbacks: {
      members: { members: asyncList },
      merge: { merge: async (one) => one },
      zoneOf: { zoneOf: async () => "east" },
      ...asyncCodec,
    },
  },
  createElection: { options: { nodes: voters }, callbacks: { nodes: { nodes: asyncList } } },
  createFixedLeaderLog: member,
  createFlooding: gossiping("neighbours"),
  createKademlia: { options: { seeds: [] }, callbacks: asyncCodec },
  createLongMessages: { parts: () => [channel], callbacks: { accept: { accept: async () => true } } },
  createMembership: {},
  createMulticast: {
    options: { members: voters },
    callbacks: { members: { members: asyncList }, ...asyncCodec },
  },
  createMutex: { options: { nodes: voters } },
  createObjects: { parts: async (host, opened) => [...(await withStore(host, opened)), {}] },
  createPaxos: member,
  createPaxosGroups: {},
  createQueues: { options: service },
  createRaft: member,
  createRaftGroups: {},
  createReplicatedMap: gossiping("peers"),
  createRumors: gossiping("peers"),
  createSharedLedger: { options: { ...service, key: createKey("example.com/audit") } },
  createStack: {
    options: { name: "shop", addresses: { a: "memory://a" }, founds: true, parts: {} },
    optionsFor: (host, opened) => ({ rpc: opened.use(createRpc(host)) }),
  },
  createStore: { options: service, callbacks: { members: { members: async () => [] } } },
  createSynod: {
    options: { name: "value", acceptors: voters },
    callbacks: { "values.encode": { values: { encode: async () => new Uint8Array(), decode: () => null } } },
  },
  createTasks: {
    parts: withQueues,
    callbacks: { assign: { assign: async () => ({ choose: ([first]) => first }) } },
    use: (tasks) => tasks.work("greet", () => {}),
  },
  createZab: member,
  createZabGroups: {},
  createZooKeeper: { options: { ...service, port: 0 } },
  followLog: {
    get options() {
      return { group: "log", members: ["b"], stateMachine: member.options.stateMachine };
    },
  },
  openKeyValues: { options: { name: "accounts" } },
  openReplicatedKeyValues: { options: { ...service, name: "accounts" } },
  relay: { parts: async (host, opened) => [{ queues: (await withQueues(host, opened))[0] }] },
  serveDocuments: {
    callbacks: {
      content: { content: async () => "text" },
      peers: { peers: asyncList },
      hasRoom: { hasRoom: async () => false },
    },
    use: (documents) => documents.attachments.put("notes", Uint8Array.of(1)),
  },
  serveEtcd: { parts: withStore, options: { voters, port: 0 } },
  startCluster: {
    parts: (host, opened) => [opened.use(exported.createMembership(host))],
    options: { founders: voters },
  },
};

/** Public functions and classes that take a host, but have no row. */
const others: readonly string[] = [
  // These return no handle of their own.
  ...[
    "beginFrom",
    "journalExtent",
    "nextOpening",
    "outsideStep",
    "outsideSteps",
    "processIdOf",
    "prometheusMetrics",
  ],
  ...["openFollowed", "readmitVoters", "requireHost", "withHost", "withSeedLookup"],
  // These are parts for the authors of protocols and services, whose own factories check the host.
  ...["beginGroup", "drawGroupId", "drive", "openFollowChannels", "openGroups", "openLog", "openRoads"],
  ...["HoldingChannel", "LogClient", "SharedJournal"],
];

/** The outbox's factory is a method. */
const { relay } = await openSqliteOutbox(new DatabaseSync(":memory:"));
const factories = { ...exported, relay };

/** A host in memory, with the warnings that it and the process get. `open` calls a row's factory. */
async function prepare(t: ExecutionContext, name: string) {
  const failure = new AbortController();
  const warnings: string[] = [];
  const host: Host = {
    id: "a",
    epoch: 1,
    clock: systemClock(),
    random: seededRandom(name),
    transport: memoryNetwork().transport("a"),
    disk: memoryDisk(),
    failed: failure.signal,
    fail: (error) => failure.abort(error),
    warn: (text) => void warnings.push(text),
    reach() {},
    async [Symbol.asyncDispose]() {},
  };
  const opened = new AsyncDisposableStack();
  opened.defer(divertWarnings((text) => warnings.push(text)));
  opened.use(host.transport);
  t.teardown(() => opened.disposeAsync());
  const row: Row = rows[name];
  const parts = (await row.parts?.(host, opened)) ?? [];
  const own = row.optionsFor?.(host, opened);
  const open = async (changes: object = {}, first: unknown = host) =>
    opened.use(await factories[name](first, ...parts, { ...row.options, ...own, ...changes }));
  return { host, warnings, open };
}

test.serial("every public factory that takes a host has a row [slow]", async (t) => {
  const known = new Set<unknown>(Object.values(factories));
  const found = new Set<string>();
  for (const [entry, file] of entrySources(await publishedPackages(workspace))) {
    if (isPlumbing(entry)) continue;
    for (const [name, value] of Object.entries(await import(pathToFileURL(file).href))) {
      const takesHost = /^(class\b.*?\bconstructor|(?!class\b)[^(]*)\([^)]*\bhost\b/s;
      if (typeof value === "function" && takesHost.test(String(value)) && !known.has(value)) found.add(name);
    }
  }
  t.deepEqual([...found].sort(), others.toSorted(), "add the factory to factories.ts, and give it a row");
});

for (const name of Object.keys(factories)) {
  const { callbacks = {}, use, isSlow }: Row = rows[name];
  const mark = isSlow ? " [slow]" : "";

  test.serial(`${name} names a host that was not awaited`, async (t) => {
    const { host, open } = await prepare(t, name);
    await t.throwsAsync(open({}, Promise.resolve(host)), { message: /\bawait\b/ });
  });

  test.serial(`the handle of ${name} closes${mark}`, async (t) => {
    const { host, open } = await prepare(t, name);
    const handle = await open();
    await handle.close();
    await handle.close();
    // The first handle must have released its channels.
    await (await open()).close();
    t.is(host.failed.reason, undefined);
  });

  test.serial(`the handle of ${name} has no events, or warns of an unknown one${mark}`, async (t) => {
    const { warnings, open } = await prepare(t, name);
    const handle = await open();
    // A process gets each text only once.
    handle.on?.(`${name}Typo`, () => {});
    t.is(warnings.join("\n").includes(`no event "${name}Typo"`), handle.on !== undefined);
  });

  for (const [callback, changes] of Object.entries(callbacks))
    test.serial(`${name} names an async ${callback}`, async (t) => {
      const { host, warnings, open } = await prepare(t, name);
      await open(changes)
        .then(use)
        .catch((error: Error) => warnings.push(error.message));
      t.regex(warnings.join("\n"), new RegExp(`\\b${callback}\\b.*Remove async`));
      t.is(host.failed.reason, undefined);
    });
}
