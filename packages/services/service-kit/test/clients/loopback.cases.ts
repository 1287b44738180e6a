import { once } from "node:events";
import { createHost } from "@coterie/host";
import { OptionError } from "@coterie/options";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { WebSocket } from "ws";
import { z } from "zod";
import { systemLink, webSocketDialer } from "../../src/client-protocol/sockets/index.ts";
import { AccessDeniedError, connect } from "../../src/clients/client/index.ts";
import { serveClients } from "../../src/clients/server/index.ts";
import { openBank, secretOf, take } from "../support/bank.ts";

async function openNode(t) {
  const host = await createHost({ id: "n1", listen: "tcp://127.0.0.1:*", directory: temporaryFolder(t) });
  const options = await openBank(host, ["n1"]);
  t.teardown(async () => {
    await options.groups[0].group.close();
    await host.close();
  });
  return { host, options: { ...options, listen: 0 } };
}

test("a client calls over loopback, and continues at another address", async (t) => {
  const { host, options } = await openNode(t);
  await using first = await serveClients(host, options);
  t.regex(first.url, /^http:\/\/127\.0\.0\.1:\d+$/);
  await using stranger = connect({ urls: [first.url], token: "wrong" });
  await t.throwsAsync(stranger.group("bank").read(""), { instanceOf: AccessDeniedError });
  await using client = connect({ urls: [first.url], token: secretOf("a") });
  const bank = client.group("bank");
  const feed = take(bank.changes(), 2);
  t.is(await bank.propose({ amount: 1 }), 1);
  await first.close();
  await using _second = await serveClients(host, { ...options, listen: new URL(first.url).host });
  t.is(await bank.propose({ amount: 2 }, { key: "k" }), 3);
  t.deepEqual(
    (await feed).map(({ event }) => event.amount),
    [1, 2],
  );
});

test("malformed requests change nothing, and the node continues", async (t) => {
  const { host, options } = await openNode(t);
  await using server = await serveClients(host, options);
  const dial = webSocketDialer([new URL(server.url)]);
  using link = systemLink((signal) => dial(signal, secretOf("a")));
  const valid = { group: "bank", command: { amount: 1 } };
  const extras = [
    { shard: 0 },
    { op: "prepare" },
    { limits: [0, 0, 0] },
    { group: "__proto__" },
    { key: ["k", 1] },
  ];
  for (const request of extras.map((extra) => ({ ...valid, ...extra })))
    await t.throwsAsync(link.call("app.propose", request), { instanceOf: OptionError });
  for (const kind of ["propose", "read", "changes", "shards", "call", "constructor"])
    for (const request of [null, 5, [], {}, new Uint8Array(3)])
      await t.throwsAsync(link.call(`app.${kind}`, request), { instanceOf: OptionError });
  const headers = { authorization: `Bearer ${secretOf("a")}` };
  const socket = new WebSocket(`${server.url}/coterie/v1/connect`, "coterie.v1", { headers });
  await once(socket, "open");
  socket.send("no frame of the protocol");
  await once(socket, "close");
  t.is((await fetch(server.url)).status, 404);
  await using client = connect({ urls: [server.url], token: secretOf("a") });
  t.is(await client.group("bank").read(""), 0);
});

test("mistakes in the options throw, and show no secret", async (t) => {
  const { host, options } = await openNode(t);
  const [[token], [group]] = [options.tokens, options.groups];
  const mistakes = [
    { listen: undefined },
    { listen: 70_000 },
    { tokens: [] },
    { tokens: token },
    { tokens: [{ ...token, secret: "the-secret" }] },
    { tokens: [{ ...token, name: "a/b" }] },
    { tokens: [{ ...token, scopes: ["banks:read"] }] },
    { tokens: [token, { ...token, name: "b" }] },
    { groups: [{ ...group, command: undefined }] },
    { groups: [{ ...group, group: {} }] },
    { groups: [group, group] },
    { methods: { m: { run() {} } } },
    { methods: { "bank:read": { input: z.null(), run() {} } } },
  ];
  for (const mistake of mistakes) {
    const error = await t.throwsAsync(serveClients(host, { ...options, ...mistake }), {
      instanceOf: OptionError,
    });
    t.notRegex(error.message, /the-secret/);
  }
  for (const mistake of [{ urls: [] }, { urls: ["tcp://127.0.0.1:1"] }, { token: undefined }, { url: "" }])
    t.throws(() => connect({ urls: ["http://127.0.0.1:1"], token: "t", ...mistake }), {
      instanceOf: OptionError,
    });
});
