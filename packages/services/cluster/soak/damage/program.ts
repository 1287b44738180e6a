// A node that uses all services. Environment variables configure it. With the argument `memory`, the store is in memory.
import { defineObject } from "@coterie/objects";
import { openCluster } from "../../src/index.ts";
import { serveCalls } from "../serve-calls.ts";

const cluster = await openCluster({
  steadyMs: 500,
  ...(process.argv[2] === "memory" && { store: { inMemory: true } }),
});
// No supervisor restarts a node in this trial, so a node that stops ends the trial.
cluster.host.failed.addEventListener("abort", () => setImmediate(() => process.exit(1)));
const names = ["store", "queues", "tasks", "coordination", "documents"] as const;
const { store, queues, tasks, coordination, documents } = await cluster.services(names);
const list = defineObject({
  initial: { ids: [] as string[] },
  methods: { add: (object, id: string) => void object.state.ids.push(id), all: (object) => object.state.ids },
});
const objects = await cluster.objects({ list });
const queue = await queues.open("kept");
await tasks.work("note", ({ input }) => store.put(`task/${input}`, contentOf(String(input))).then(() => {}));

/** The content that belongs to an id, so that a changed value is noticed. */
function contentOf(id: string): string {
  return `<${id}>`.repeat(20);
}

/** Returns the ids of the entries. Throws if an entry has the wrong content. */
async function idsIn(prefix: string): Promise<string[]> {
  const ids: string[] = [];
  for await (const { key, value } of store.entries({ prefix }))
    ids.push(value === contentOf(key.slice(prefix.length)) ? key.slice(prefix.length) : `${key} is ${value}`);
  return ids;
}

const shards = ["0", "1", "2", "3"];
const shardOf = (id: string): string => shards[Number(id) % shards.length]!;
const wait = { timeoutMs: 5_000 };
const calls = {
  write: async (service: Service, id: string) => void (await writes[service](id)),
  read: (service: Service) => reads[service](),
  lock: (name: string) => coordination.withLock(name, ({ token }) => token, wait),
  verify: () => cluster.host.health!.verify(),
  backup: async () => {
    for await (const _ of cluster.backup());
  },
  metrics: async () => cluster.metrics(),
  status: async () => cluster.status(),
  ready: () => cluster.ready({ timeoutMs: 60_000, allVoters: true }),
};
export type Calls = typeof calls;

const writes = {
  store: (id: string) => store.put(`store/${id}`, contentOf(id), wait),
  task: (id: string) => tasks.add("note", id, wait),
  queue: (id: string) => queue.put(id, wait),
  object: (id: string) => objects.get("list", shardOf(id)).add(id),
  async document(id: string) {
    await documents.use(shardOf(id), (text) => void ("insert" in text && text.insert(0, `${id} `)));
    await documents.synchronize(wait);
  },
};
export type Service = keyof typeof writes;

/** Each returns the ids of all writes that took effect. */
const reads: Record<Service, () => Promise<readonly string[]>> = {
  store: () => idsIn("store/"),
  task: () => idsIn("task/"),
  queue: async () => {
    const ids: string[] = [];
    let after: string | undefined;
    do {
      const page = await queue.list({ limit: 1_000, ...(after && { after }) });
      ids.push(...page.messages.map(({ body }) => String(body)));
      after = page.next;
    } while (after !== undefined);
    return ids;
  },
  object: async () => (await Promise.all(shards.map((name) => objects.get("list", name).all()))).flat(),
  async document() {
    const texts = await Promise.all(shards.map((name) => documents.use(name, (text) => text.toString())));
    return texts.join("").split(" ").filter(Boolean);
  },
};

serveCalls(calls, () => cluster.close());
