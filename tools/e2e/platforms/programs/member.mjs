// A member of a cluster with all services. The COTERIE_ variables configure it, and HTTP requests run its actions.
import assert from "node:assert/strict";
import { once } from "node:events";
import { stat, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { openCluster } from "@coterie/cluster";
import { createConsole } from "@coterie/console";
import { defineObject } from "@coterie/objects";

const list = defineObject({
  initial: { words: [] },
  methods: { add: (object, word) => object.state.words.push(word), all: (object) => object.state.words },
});

const folder = process.env.STORE_FOLDER;
const exclusive = process.env.EXCLUSIVE === "1";
const cluster = await openCluster({ exclusive, ...(folder && { store: { folder } }) }).catch((error) => {
  console.error(error.code);
  throw error;
});
const names = ["store", "queues", "tasks", "coordination", "documents"];
const { store, queues, tasks, coordination, documents } = await cluster.services(names);
const object = (await cluster.objects({ list })).get("list", "Words: a/b");
const queue = await queues.open("words");
await tasks.work("shout", ({ input }) => input.toUpperCase());

const leader = () => Object.values(cluster.status().groups)[0].leader;
const readDocument = () => documents.use("Notes: a/b", (text) => [...text.toString()].sort().join(""));

async function until(condition) {
  while (!(await condition())) await sleep(25);
}

const actions = {
  ready: () => cluster.ready(),
  leader,
  elected: (old) =>
    until(() => Object.values(cluster.status().groups).every((g) => g.leader && g.leader !== old)),
  document: (expected) => until(async () => (await readDocument()) === expected),
  async write(word) {
    await store.put(`words/${word}`, word);
    await queue.put(word);
    await coordination.withLock(`lock-${word}`, () => coordination.files.write(`/words/${word}`, word));
    assert.equal(await tasks.run("shout", word), word.toUpperCase());
    await object.add(word);
    await documents.use("Notes: a/b", (text) => text.insert(0, word));
    // Unlike `use`, `import` waits for the disk.
    for await (const document of documents.export()) await documents.import(document);
  },
  /** Empties the queue. */
  async read() {
    const words = ["a", "b"];
    const messages = [await queue.get(), await queue.get()];
    for (const message of messages) await message.acknowledge();
    assert.match(await (await fetch(`${url}/coterie/metrics`)).text(), /^coterie_/m);
    return {
      store: await Promise.all(words.map(async (word) => (await store.get(`words/${word}`))?.value)),
      queue: messages.map(({ body }) => body),
      coordination: await Promise.all(
        words.map(async (word) => (await coordination.files.read(`/words/${word}`))?.content),
      ),
      object: await object.all(),
      document: await readDocument(),
    };
  },
  async backup(file) {
    await writeFile(file, cluster.backup());
    assert.ok((await stat(file)).size > 0);
  },
  async close() {
    server.close();
    await cluster.close();
  },
};

const panel = createConsole(cluster, { authorize: () => "write" });
const server = createServer(async (request, response) => {
  response.setHeader("connection", "close");
  if (request.url.startsWith("/coterie")) return panel(request, response);
  try {
    response.end(JSON.stringify((await actions[request.url.slice(1)](await json(request))) ?? null));
  } catch (error) {
    response.writeHead(500).end(error.stack);
  }
});
await once(server.listen(0, "127.0.0.1"), "listening");
const url = `http://127.0.0.1:${server.address().port}`;
console.log(`ready at ${url}`);
