import { spawn } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { get } from "node:https";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { Rates, sampleMs } from "../../src/management/rates.ts";
import { Client } from "../support/brokers.ts";
import { Api, startApi, startHeldApi } from "../support/management-api.ts";

const exportFile = join(import.meta.dirname, "../stored/rabbitmq-4.2.5-definitions.json");
const message = { properties: {}, routing_key: "q", payload: "hi", payload_encoding: "string" };
const publish = "POST exchanges/%2F/amq.default/publish";

test.serial("an export of RabbitMQ is imported, and what is not supported is named [slow]", async (t) => {
  const { api, brokers, warnings } = await startApi(t);
  const { status, json } = await api.call("POST definitions", `\ufeff${await readFile(exportFile, "utf8")}`);
  t.is(status, 200, JSON.stringify(json));
  t.deepEqual(json.warnings, warnings);
  const named = [
    /limits of user 'app'/,
    /vhost-limits/,
    /'move'.*shovel/,
    /x-local-random/,
    /binding from 'nearby'/,
  ];
  t.is(warnings.length, named.length);
  for (const [i, pattern] of named.entries()) t.regex(warnings[i]!, pattern);

  await using client = await Client.connect(`${brokers.nodes[0]!.address}/shop`, "app:secret@");
  // The application declares its queue without the type that the export has added.
  await client.channel.assertQueue("plain", { messageTtl: 60_000 });
  for (const text of ["1", "2"])
    client.channel.publish("amq.headers", "", Buffer.from(text), { headers: { size: 3 } });
  await client.channel.waitForConfirms();
  t.like(await api.get("queues/shop/plain"), {
    messages: 1,
    policy: "short",
    effective_policy_definition: { "max-length": 1, "message-ttl": 86_400_000 },
  });
  t.like(await api.get("queues/shop/jobs"), { type: "quorum", delivery_limit: 5, operator_policy: "cap" });

  await client.channel.assertQueue("mine", { exclusive: true });
  await client.channel.bindQueue("mine", "orders", "#");
  const exported = await api.get("definitions");
  t.deepEqual([exported.queues.length, exported.bindings.length], [3, 2]);
  const { api: other } = await startHeldApi(t);
  await other.expect(t, [204, "POST definitions", exported], [204, "POST definitions", exported]);
  t.deepEqual(await other.get("definitions"), exported);
  await other.expect(t, [204, "POST definitions/%2F", await api.get("definitions/shop")]);
  t.like(await other.get("queues/%2F/plain"), { policy: "short", operator_policy: "cap" });
});

test.serial("an import names its invalid items, and takes the others", async (t) => {
  const { api } = await startHeldApi(t);
  const queues = [
    { name: "lost", vhost: "none" },
    { name: "q", vhost: "/" },
  ];
  const { status, json } = await api.call("POST definitions", { queues });
  t.is(status, 400);
  t.regex(json.reason, /queues \["none","lost"\]: There is no vhost/);
  await api.expect(t, [200, "GET queues/%2F/q"], [400, "PUT parameters/shovel/%2F/s", { value: {} }]);
});

test.serial("other web sites cannot use the API, and bad input is refused", async (t) => {
  const { api } = await startHeldApi(t, { messageBytesMax: 1_024 });
  const statusWith = async (headers: object) => (await api.call("PUT queues/%2F/q", {}, headers)).status;
  t.is(await statusWith({ origin: "http://elsewhere.example" }), 403);
  t.is(await statusWith({ "sec-fetch-site": "same-site" }), 403);
  t.is(await statusWith({ host: "rebound.example" }), 401, "guest needs a loopback address");
  t.is(await statusWith({ "x-forwarded-proto": "https" }), 401, "guest cannot use a proxy");
  t.is(await statusWith({ origin: "null" }), 403);
  t.is(await statusWith({ origin: new URL(api.url).origin }), 201);
  await api.as("guest:wrong").expect(t, [401, "GET overview"]);
  t.is((await fetch(`${api.url}overview`)).status, 401);
  const nested = JSON.parse(`${"[".repeat(70)}${"]".repeat(70)}`);
  await api.expect(
    t,
    [413, "PUT queues/%2F/big", `{${" ".repeat(131_071)}}`],
    [201, "PUT queues/%2F/big", `{${" ".repeat(131_070)}}`],
    [400, "GET queues/%ff"],
    [404, "GET nothing"],
    [400, "PUT queues/%2F/list", [1]],
    [400, "PUT queues/%2F//", {}],
    [400, "PUT queues/%2F/long", { arguments: { a: "x".repeat(32_768) } }],
    [400, "PUT users/ada", { tags: [1] }],
    [400, "PUT vhost-limits/%2F/max-queues", { value: 1 }],
    [400, "POST queues/%2F/q/get", { count: 1, ackmode: "ack", encoding: "auto" }],
    [400, `PUT queues/%2F/${"q".repeat(256)}`, {}],
    [400, "PUT queues/%2F/deep", { arguments: { nested } }],
    [400, "PUT queues/%2F/wide", { arguments: { ["k".repeat(256)]: 1 } }],
    [400, "GET queues?page=1&use_regex=true&name=("],
    [400, publish, { ...message, payload: "x".repeat(1_025) }],
    [400, publish, { ...message, payload: "?", payload_encoding: "base64" }],
    [201, "PUT queues/%2F/..", {}],
  );
  t.like(await api.get("queues"), [{ name: ".." }, { name: "big" }, { name: "q", messages: 0 }]);
});

test.serial(
  "each node shows and closes the clients of all nodes, and is ready only with a majority [slow]",
  async (t) => {
    const { api, apis, brokers } = await startApi(t, 3);
    await api.expect(
      t,
      [201, "PUT queues/%2F/q", {}],
      [201, "PUT users/ada", { password: "x", tags: "management" }],
    );
    await using client = await Client.connect(brokers.nodes[1]!.address);
    await client.put("q", "1");
    await client.channel.prefetch(7);
    await client.channel.consume("q", () => {}, { consumerTag: "worker" });
    t.like(await apis[2]!.get("consumers"), [
      { consumer_tag: "worker", prefetch_count: 7, queue: { name: "q" } },
    ]);
    t.like(await api.get("channels"), [{ confirm: true, messages_unacknowledged: 1, node: "rabbit@b" }]);
    t.like(await api.get("overview"), {
      object_totals: { connections: 1, channels: 1, consumers: 1, queues: 1 },
      queue_totals: { messages: 1, messages_ready: 0 },
    });
    const [{ name, client_properties: properties }] = await api.get("connections");
    t.is(properties.product, "amqplib");
    const path = `connections/${encodeURIComponent(name)}`;
    const ada = apis[2]!.as("ada:x");
    t.deepEqual(
      [await ada.get("connections"), await ada.get("channels"), await ada.get("consumers")],
      [[], [], []],
    );
    await ada.expect(
      t,
      [401, `GET ${path}`],
      [401, `DELETE ${path}`],
      [401, "DELETE connections/username/guest"],
    );
    const closed = new Promise<Error>((resolve) => client.connection.on("close", resolve));
    await api.call(`DELETE ${path}`, undefined, { "x-reason": "maintenance" });
    t.regex((await closed).message, /maintenance/);

    const probe = async (name: string) => (await fetch(new URL(name, api.url))).status;
    t.is(await probe("/readyz"), 200);
    t.is(await probe("/metrics"), 401);
    const scrape = async (login: string) =>
      (await fetch(new URL("/metrics", api.url), { headers: { authorization: `Basic ${btoa(login)}` } }))
        .status;
    t.deepEqual([await scrape("ada:x"), await scrape("guest:guest")], [401, 200]);
    for (const index of [1, 2]) await brokers.stop(index);
    t.deepEqual([await probe("/readyz"), await probe("/livez")], [503, 200]);
  },
);

test.serial("a rate is the change per second in the last interval", async (t) => {
  const { api, node } = await startHeldApi(t);
  await api.expect(t, [201, "PUT queues/%2F/q", {}], [200, publish, message]);
  const { machine } = node.server;
  let now = 0;
  let wake = () => {};
  const clock = {
    now: () => now,
    wall: () => now,
    wake(_: number, callback: () => void) {
      wake = callback;
      return () => {};
    },
  };
  using rates = new Rates(clock, machine);
  const sample = (query = "") => {
    now += sampleMs;
    wake();
    return rates.of([...machine.state.vhosts.get("/")!.queues.values()], new URLSearchParams(query))
      .message_stats;
  };
  await api.expect(t, [200, publish, message], [200, publish, message]);
  t.like(sample(), { publish: 3, publish_details: { rate: 0.4 }, ack_details: { rate: 0 } });
  const samples = [3, 3, 1].map((sample, back) => ({ sample, timestamp: (2 - back) * sampleMs }));
  t.like(sample("msg_rates_age=60"), { publish_details: { rate: 0, avg_rate: 0.2, samples } });
  for (let i = 0; i < 10; i++) sample();
  t.like(
    sample("msg_rates_age=600"),
    { publish_details: { avg_rate: 0, avg: 3 } },
    "the history is one minute long",
  );
  await api.expect(t, [201, "PUT queues/%2F/new", {}], [200, publish, { ...message, routing_key: "new" }]);
  t.like(sample(), { publish: 4, publish_details: { rate: 0 } }, "a queue's first sample is no change");
});

test.serial(
  "the command line imports definitions at the start, and reads users from a file [slow]",
  async (t) => {
    const directory = temporaryFolder(t);
    await writeFile(join(directory, "users"), "root:s3cret\n");
    const child = spawn(process.execPath, [
      ...["--conditions=@coterie/source", join(import.meta.dirname, "../../src/run/main.ts")],
      ...["--data", join(directory, "data"), "--port", "0", "--management", "0", "--mqtt", "0"],
      ...["--definitions", exportFile, "--user-file", join(directory, "users")],
    ]);
    t.teardown(() => void child.kill("SIGKILL"));
    const errors = child.stderr.toArray();
    let url = "";
    for await (const line of createInterface(child.stdout)) {
      url = /HTTP API is at (\S+)/.exec(line)?.[1] ?? "";
      if (url !== "") break;
    }
    t.like(await new Api(url, "root:s3cret").get("queues/shop"), [{ name: "jobs" }, { name: "log" }]);
    await new Api(url, "root:s3cret").expect(t, [200, "GET health/checks/protocol-listener/mqtt"]);
    child.kill();
    t.deepEqual(await once(child, "exit"), [0, null]);
    t.regex((await errors).join(""), /parameter 'move' in vhost 'shop' was skipped/);
  },
);

test.serial(
  "with tls, the API needs HTTPS and the client's certificate, and tells when its own expires",
  async (t) => {
    const pem = (name: string) => readFile(new URL(`../certificates/${name}.pem`, import.meta.url));
    const [ca, cert, key, ada, adaKey] = await Promise.all(
      ["ca", "localhost", "localhost-key", "ada", "ada-key"].map(pem),
    );
    const { api, node } = await startHeldApi(t, { tls: { cert, key, clientCa: ca } });
    const statusOf = (path: string, own: object) =>
      new Promise((resolve) =>
        get(
          `${api.url}health/checks/${path}`,
          { ca, auth: "guest:guest", agent: false, ...own },
          (response) => resolve(response.resume().statusCode),
        ).on("error", () => resolve("refused")),
      );
    node.now = Date.parse(new X509Certificate(cert).validTo) - 10 * 86_400_000;
    const own = { cert: ada, key: adaKey };
    t.is(await statusOf("alarms", {}), "refused");
    t.is(await statusOf("certificate-expiration/1/weeks", own), 200);
    t.is(await statusOf("certificate-expiration/2/weeks", own), 503);
  },
);
