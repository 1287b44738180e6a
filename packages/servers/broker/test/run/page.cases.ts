import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, request } from "node:http";
import { join } from "node:path";
import { promisify } from "node:util";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { queuePages } from "../../src/run/page.ts";
import { Brokers, Client } from "../support/brokers.ts";

const post = (url: string, body: object, headers = {}) =>
  fetch(url, {
    method: "POST",
    body: JSON.stringify(body),
    headers: { "content-type": "application/json", ...headers },
  });

async function showQueues(t, broker) {
  const server = createServer(await queuePages(broker)).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.teardown(() => server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${(server.address() as { port: number }).port}/` };
}

test.serial(
  "the page, the JSON and the metrics show the queues, and messages can be moved and purged [slow]",
  async (t) => {
    await using brokers = await Brokers.start(1);
    const [broker] = brokers.nodes;
    const page = await showQueues(t, broker!);
    await using client = await Client.connect(broker!.address);
    const name = "<b>jobs</b>";
    await client.channel.assertQueue(name);
    for (const text of ["1", "22"]) await client.put(name, text, { headers: { n: 1.5 } });
    await client.channel.get(name);
    const queues = await (await fetch(`${page.url}queues`)).json();
    const totals = { published: 2, delivered: 1, acknowledged: 0 };
    t.deepEqual(queues, [{ vhost: "/", name, messages: 1, held: 1, consumers: 0, bytes: 2, ...totals }]);
    t.regex(await (await fetch(`${page.url}metrics`)).text(), /^coterie_broker_held 1$/m);
    t.regex(await (await fetch(page.url)).text(), /within=%3Cb%3Ejobs/);
    t.is((await fetch(`${page.url}toString`)).status, 404);

    const messages = `${page.url}messages?queue=${encodeURIComponent(name)}`;
    const properties = { headers: { n: 1.5 }, deliveryMode: 2 };
    const waiting = { position: 2, exchange: "", key: name, properties, returns: 0, bytes: 2, text: "22" };
    t.deepEqual(await (await fetch(messages)).json(), [waiting]);

    await client.channel.assertQueue("other", {
      maxLength: 1,
      arguments: { "x-overflow": "reject-publish" },
    });
    await client.put(name, "333");
    const move = await post(`${page.url}move`, { queue: name, target: "other" });
    t.deepEqual(await move.json(), { messages: 1 }, "the target has room for one message");
    t.is(await client.take("other"), "22");
    t.deepEqual(await (await post(`${page.url}purge`, { queue: name })).json(), { messages: 1 });
    t.is(broker!.queues()[0]!.messages, 0);
    t.regex(
      await (await post(`${page.url}purge`, { queue: "none" })).text(),
      /no queue 'none' in vhost '\/'/,
    );
  },
);

test.serial("other web sites can neither read messages nor delete them", async (t) => {
  await using brokers = await Brokers.start(1);
  const page = await showQueues(t, brokers.nodes[0]!);
  const purge = { queue: "q" };
  t.is((await post(`${page.url}purge`, purge, { origin: "http://elsewhere.example" })).status, 403);
  t.is((await post(`${page.url}purge`, purge, { "content-type": "text/plain" })).status, 415);
  t.is((await post(`${page.url}purge`, { queue: "q".repeat(10_000) })).status, 413);
  const statusOf = (path: string, more = {}) =>
    new Promise((resolve) =>
      request(page.url + path, { headers: { host: "rebound.example", ...more } }, (response) =>
        resolve(response.resume().statusCode),
      ).end(),
    );
  t.is(await statusOf("messages?queue=q"), 403);
  t.is(await statusOf("?panel=Broker+messages&within=q"), 403);
  t.is(await statusOf("queues", { "user-agent": "Mozilla/5.0" }), 403);
  t.is(await statusOf("metrics", { "user-agent": "Prometheus/3.0" }), 200);
});

test.serial("the command line names the invalid option [slow]", async (t) => {
  await using brokers = await Brokers.start(1);
  const taken = brokers.nodes[0]!.address.split(":")[1]!;
  const directory = temporaryFolder(t);
  const run = (...args: readonly string[]) => {
    const program = join(import.meta.dirname, "../../src/run/main.ts");
    const all = ["--conditions=@coterie/source", program, "--data", directory, "--port", "0", ...args];
    return promisify(execFile)(process.execPath, all, { timeout: 60_000 });
  };
  const pem = (name: string): string => join(import.meta.dirname, "../certificates", name);
  await t.throwsAsync(run("--cert", pem("ada-key.pem"), "--key", pem("ada-key.pem")), {
    message: /--cert \S+ada-key\.pem cannot be used/,
  });
  const error = await t.throwsAsync<Error & { stdout: string }>(run("--http", taken), {
    message: new RegExp(`in use .*:${taken}\\nStop the program .*--http`),
  });
  t.is(error?.stdout, "");
});

test.serial(
  "a broker with logins has --console and --http only with --insecure-console [slow]",
  async (t) => {
    /** Resolves with the output of a broker, once it has started or ended. */
    const start = async (...flags: string[]): Promise<string> => {
      const program = join(import.meta.dirname, "../../src/run/main.ts");
      const usual = ["--data", temporaryFolder(t), "--port", "0", "--management", "0"];
      const child = spawn(process.execPath, ["--conditions=@coterie/source", program, ...usual, ...flags]);
      const closed = once(child, "close");
      t.teardown(() => child.kill("SIGKILL") && closed);
      let output = "";
      for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
      await until(() => /The data is in|--insecure-console/.test(output));
      return output;
    };
    const urlsIn = (output: string): string[] => output.match(/http:\S+/g)!;
    const statuses = (output: string): Promise<number[]> => {
      const [routes, pages] = urlsIn(output);
      return Promise.all([`${routes}queues`, routes!, pages!].map(async (url) => (await fetch(url)).status));
    };
    const [user, both] = [
      ["--user", "ada:6f1c9d2b7e4a"],
      ["--http", "0", "--console", "0"],
    ];
    for (const flag of ["--console", "--http"])
      t.regex(await start(...user, flag, "0"), new RegExp(`Remove ${flag}, or accept that`));
    t.deepEqual(await statuses(await start(...user, ...both, "--insecure-console")), [200, 200, 200]);

    const output = await start(...both);
    t.deepEqual(await statuses(output), [200, 200, 200]);
    await fetch(new URL("/api/users/ada", urlsIn(output)[2]), {
      method: "PUT",
      headers: { authorization: `Basic ${btoa("guest:guest")}` },
      body: JSON.stringify({ password: "6f1c9d2b7e4a", tags: "" }),
    });
    t.deepEqual(await statuses(output), [403, 403, 403]);
  },
);
