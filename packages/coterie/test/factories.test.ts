// All factories that take a host close alike, and name the same first mistakes.
import { randomBytes } from "node:crypto";
import { getEventListeners, once } from "node:events";
import { readdirSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { pathToFileURL } from "node:url";
import { createKeys } from "@coterie/bft";
import { openCluster } from "@coterie/cluster";
import { createText, sequenceSource } from "@coterie/crdt";
import { createHost, type Host, jsonCodec, seededRandom } from "@coterie/host";
import { createKey } from "@coterie/ledger";
import { divertWarnings } from "@coterie/options";
import { openSqliteOutbox } from "@coterie/outbox";
import { stateMachine } from "@coterie/state-machine";
import { memoryDisk } from "@coterie/storage";
import { idle, ManualClock } from "@coterie/test-support/manual-clock";
import {
  createPusher,
  createRpc,
  createStreams,
  createTopics,
  createWorker,
  createZmqTransport,
  memoryNetwork,
  systemClock,
} from "@coterie/transport";
import test, { type ExecutionContext } from "ava";
import { isPlumbing } from "../../../apps/docs/src/plumbing.ts";
import { entrySources } from "../../../tools/ci/exported-names.ts";
import { publishedPackages, workspace } from "../../../tools/release/packages.ts";
import { room, uses } from "./calls.ts";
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
const anything = { "~standard": { version: 1, vendor: "test", validate: (value) => ({ value }) } };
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
  connectGroup: {
    get options() {
      return { group: "log", members: ["b"], stateMachine: member.options.stateMachine };
    },
  },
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
  createObjects: { parts: async (host, opened) => [...(await withStore(host, opened)), { room }] },
  createPaxos: member,
  createPaxosGroups: {},
  createPusher: { parts: () => [codec] },
  createQueues: { options: service },
  createRaft: member,
  createRaftGroups: {},
  createReplicatedMap: gossiping("peers"),
  createRpc: {},
  createRumors: gossiping("peers"),
  createSharedLedger: { options: { ...service, key: createKey("example.com/audit") } },
  createStack: {
    options: { name: "shop", addresses: { a: "memory://a" }, founds: true, parts: {} },
    optionsFor: (host, opened) => ({ rpc: opened.use(createRpc(host)) }),
  },
  createStore: { options: service, callbacks: { members: { members: async () => [] } } },
  createStreams: {},
  createSynod: {
    options: { name: "value", acceptors: voters },
    callbacks: { "values.encode": { values: { encode: async () => new Uint8Array(), decode: () => null } } },
  },
  createTasks: {
    parts: withQueues,
    callbacks: { assign: { assign: async () => ({ choose: ([first]) => first }) } },
    use: (tasks) => tasks.work("greet", () => {}),
  },
  createTopics: { parts: () => [codec] },
  createWorker: { parts: () => [codec, ["b"], () => {}] },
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
  serveClients: {
    options: {
      listen: 0,
      tokens: [{ name: "web", secret: randomBytes(32).toString("hex"), scopes: ["greet"] }],
      methods: { greet: { input: anything, run: () => "Hello" } },
    },
  },
  serveDocuments: {
    callbacks: {
      content: { content: async () => "text" },
      peers: { peers: asyncList },
      hasRoom: { hasRoom: async () => false },
    },
    use: (documents) => documents.attachments.put("notes", Uint8Array.of(1)),
  },
  serveEtcd: { parts: withStore, options: { voters, port: 0 } },
  serveGroup: {
    get options() {
      return { ...service, group: "log", stateMachine: member.options.stateMachine };
    },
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
  ...["drive", "openFollowChannels", "openLog"],
  ...["HoldingChannel", "LogClient"],
  // This one needs a simulated world.
  "connectSimulated",
];

/** The outbox's factory is a method. */
const { relay } = await openSqliteOutbox(new DatabaseSync(":memory:"));
/** These need only a host's transport and clock. */
const messaging = { createPusher, createRpc, createStreams, createTopics, createWorker };
const factories = { ...exported, ...messaging, relay };

/** Makes each operation of a disk and of its files take a millisecond. */
function slow<Part extends object>(part: Part, clock: ManualClock): Part {
  const delay = (call: Promise<unknown>): Promise<unknown> => call.finally(() => clock.sleep(1));
  return new Proxy(part, {
    get(_, key) {
      if (typeof part[key] !== "function") return part[key];
      return (...args: unknown[]) => {
        const result = part[key](...args);
        if (!(result instanceof Promise)) return result;
        return delay(key === "open" ? result.then((file) => slow(file, clock)) : result);
      };
    },
  });
}

/** Starts the calls. The result lists those that have not ended yet. */
function start(calls: Readonly<Record<string, () => unknown>>): Set<string> {
  const waiting = new Set(Object.keys(calls));
  for (const [name, call] of Object.entries(calls))
    void Promise.try(call)
      .catch(() => {})
      .then(() => waiting.delete(name));
  return waiting;
}

/** Closes in both ways, at once and a little later. Returns the calls that resolved before the first one. */
async function closeRepeatedly(handle, pause: () => Promise<unknown>): Promise<string[]> {
  const close = (): Promise<void> => (handle.close ?? handle[Symbol.asyncDispose]).call(handle);
  const early: string[] = [];
  let isClosed = false;
  const first = close().then(() => (isClosed = true));
  const again = async (name: string, act: () => unknown): Promise<void> => {
    await act();
    // Promises that resolve together may do so in any order.
    for (let turn = 0; turn < 10; turn++) await undefined;
    if (!isClosed) early.push(name);
  };
  await Promise.all([
    first,
    again("close", close),
    Symbol.asyncDispose in handle && again("asyncDispose", () => handle[Symbol.asyncDispose]()),
    pause().then(() => again("a later close", close)),
  ]);
  return early;
}

/** A host in memory, with the warnings that it and the process get. `open` calls a row's factory. */
async function prepare(t: ExecutionContext, name: string, manual?: ManualClock) {
  const failure = new AbortController();
  const warnings: string[] = [];
  const host: Host = {
    id: "a",
    epoch: 1,
    clock: manual ?? systemClock(),
    random: seededRandom(name),
    transport: memoryNetwork().transport("a"),
    disk: manual ? slow(memoryDisk(), manual) : memoryDisk(),
    failed: failure.signal,
    fail: (error) => failure.abort(error),
    warn: (text) => void warnings.push(text),
    metrics: () => ({}),
    measure: () => () => {},
    measured: () => [],
    reach() {},
    async [Symbol.asyncDispose]() {},
  };
  const opened = new AsyncDisposableStack();
  opened.defer(divertWarnings((text) => warnings.push(text)));
  opened.use(host.transport);
  const end = <Value>(call: Promise<Value>): Promise<Value> => manual?.until(call) ?? call;
  const closeAll = (): Promise<void> => end(opened.disposeAsync());
  t.teardown(closeAll);
  const row: Row = rows[name];
  const parts = await end(Promise.resolve(row.parts?.(host, opened) ?? []));
  const own = row.optionsFor?.(host, opened);
  const open = async (changes: object = {}, first: unknown = host) =>
    opened.use(
      await end(Promise.resolve(factories[name](first, ...parts, { ...row.options, ...own, ...changes }))),
    );
  return { host, warnings, open, closeAll };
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

  const { calls = () => ({}), cutOff, part, limit, handler } = uses[name] ?? {};

  for (const changes of cutOff ? [{}, cutOff] : [{}])
    test.serial(
      `the handle of ${name} closes${changes === cutOff ? " without its peers" : ""}${mark}`,
      async (t) => {
        const clock = new ManualClock(1e12);
        const { host, open, closeAll } = await prepare(t, name, clock);
        // Each handle must release its channels for the next. The first has no time to start.
        for (const ms of [0, 300]) {
          const handle = await open(changes);
          await clock.pass(ms);
          const waiting = start(calls(handle));
          await clock.pass(ms && 1);
          t.deepEqual(await clock.until(closeRepeatedly(handle, () => clock.sleep(1))), [], "resolved early");
          t.deepEqual([...waiting], [], "these calls outlast close");
          const late = start(calls(handle));
          await clock.pass(50);
          t.deepEqual([...late], [], "these calls wait after close");
        }
        await closeAll();
        t.is(host.failed.reason, undefined);
        t.deepEqual(
          [...clock.alarms].map(({ act }) => String(act)),
          [],
          "timers remain",
        );
        t.deepEqual(getEventListeners(host.failed, "abort").map(String), [], "listeners remain");
      },
    );

  if (part)
    test.serial(`a part of the handle of ${name} closes`, async (t) => {
      const clock = new ManualClock(1e12);
      const { open } = await prepare(t, name, clock);
      const opened = await clock.until(part(await open()));
      t.deepEqual(await clock.until(closeRepeatedly(opened, () => clock.sleep(1))), [], "resolved early");
    });

  if (handler)
    test.serial(`the handle of ${name} closes while a handler runs, and from a handler`, async (t) => {
      const clock = new ManualClock(1e12);
      const { open } = await prepare(t, name, clock);
      for (const closers of [["program"], ["handler"], ["program", "handler"]]) {
        const handle = await open();
        const [started, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
        handler(handle, async () => {
          started.resolve();
          await clock.sleep(100);
          if (closers.includes("handler")) await handle.close(limit);
          ended.resolve();
        }).catch(() => {});
        await clock.until(started.promise);
        const closed = closers.includes("program") ? closeRepeatedly(handle, () => clock.sleep(1)) : [];
        const [early] = await clock.until(Promise.all([closed, ended.promise]));
        t.deepEqual(early, [], `resolved early, with ${closers.join(" and ")}`);
      }
    });

  test.serial(`the handle of ${name} has no events, or refuses an unknown one${mark}`, async (t) => {
    const { open } = await prepare(t, name);
    const handle = await open();
    if (handle.on === undefined) t.false("on" in handle);
    else t.throws(() => handle.on("typo", () => {}), { message: /no event "typo"/ });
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

const listen = "tcp://127.0.0.1:*";

/** Opens a transport, alone or in a host. */
const withSockets = {
  createZmqTransport: (id: string, sockets) => createZmqTransport({ id, listen, sockets }),
  createHost: (id: string, sockets, folder: string) =>
    createHost({ id, listen, directory: join(folder, id), transport: { sockets } }),
};

/** Counts the timers and descriptors of this process. */
const resources = (): { timers: number; descriptors: number } => ({
  timers: process.getActiveResourcesInfo().filter((kind) => kind === "Timeout").length,
  descriptors: readdirSync("/dev/fd").length,
});

/** Runs `cycle` several times with one folder, and checks that no timers or descriptors pile up. */
async function repeat(t: ExecutionContext, cycle: (folder: string) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), "coterie-factories-"));
  t.teardown(() => rm(folder, { recursive: true }));
  const counts = [resources()];
  // The process keeps a few things that it opens on demand, such as the disk's threads. A leak grows in every round.
  for (let round = 0; round < 5; round++) {
    for (let times = 0; times < 3; times++) await cycle(folder);
    const [before, now] = [counts.at(-1)!, resources()];
    if (now.timers <= before.timers && now.descriptors <= before.descriptors) return t.pass();
    counts.push(now);
  }
  t.fail(`Timers or descriptors pile up: ${JSON.stringify(counts)}`);
}

for (const [name, open] of Object.entries(withSockets))
  for (const sockets of ["net", "libzmq"])
    test.serial(`the handle of ${name} closes, and leaves nothing behind, with ${sockets}`, async (t) => {
      await repeat(t, async (folder) => {
        await using one = await open("a", sockets, folder);
        await using other = await open("b", sockets, folder);
        const [a, b] = [one, other].map((handle) => ("transport" in handle ? handle.transport : handle));
        const [sending, receiving] = [a, b].map((transport) => transport.open("news", codec));
        a.connect("b", b.address);
        sending.send("b", "first");
        // A listener closes first and second.
        await new Promise((resolve) =>
          receiving.receive(() => resolve(Promise.all([other.close(), other.close()]))),
        );
        const calls = {
          drained: () => sending.drained("b"),
          discover: () => a.discover(b.address, { timeoutMs: 60_000 }),
        };
        const waiting = start(calls);
        t.deepEqual(await closeRepeatedly(one, idle), [], "resolved early");
        await idle();
        t.deepEqual([...waiting], [], "these calls outlast close");
        await Promise.allSettled(Object.values(calls).map((call) => Promise.try(call)));
        // A loop that waits for room must let the event loop turn.
        let turns = 0;
        setImmediate(() => turns++);
        for (let round = 0; round < 100 && turns === 0 && !sending.send("b", "late"); round++)
          await sending.drained("b").catch(() => turns++);
        t.not(turns, 0, "a loop of send and drained spins");
      });
    });

test.serial("a node of a cluster and its client close, and leave nothing behind [slow]", (t) =>
  repeat(t, async (directory) => {
    await using node = await openCluster({ directory, listen });
    await using server = createServer().on("upgrade", node.upgrade);
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { token } = await node.tokens.create({ scopes: ["all"] });
    await using client = await openCluster({ url: `http://127.0.0.1:${server.address().port}`, token });
    for (const handle of [client, node]) {
      const [tasks, store, queues] = [await handle.tasks(), await handle.store(), await handle.queues()];
      const calls = {
        run: () => tasks.run("greet", 1),
        watch: () => store.watch("key")[Symbol.asyncIterator]().next(),
        get: async () => (await queues.open("jobs")).get(),
        barrier: async () => (await handle.coordination()).barrier("start", 9),
      };
      const waiting = start(calls);
      await store.put("other", "value");
      t.deepEqual(await closeRepeatedly(handle, idle), [], "resolved early");
      const late = start(calls);
      await idle();
      t.deepEqual([...waiting], [], "these calls outlast close");
      t.deepEqual([...late], [], "these calls wait after close");
    }
  }),
);
