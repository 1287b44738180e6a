// A gateway and a worker as real clients, with a token for one type. The gateway's process is killed.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { createInterface } from "node:readline";
import { until } from "@coterie/test-support";
import test from "ava";
import { openCluster } from "../../../cluster/src/index.ts";
import { client } from "../support/gateway.ts";

const source = (path) => JSON.stringify(new URL(path, import.meta.url).href);
const opening = `
  import { openCluster } from ${source("../../../cluster/src/index.ts")};
  const room = {
    initial: {},
    methods: {},
    browser: {},
    onConnect: ({ broadcastTo }, { user }) => broadcastTo({ exceptUsers: [user] }, "in " + user),
    onDisconnect: ({ broadcast }, { user }) => broadcast("out " + user),
  };
  const cluster = await openCluster();
`;
const worker = `await cluster.objects({ room }); console.log("ready");`;
const gateway = `
  import { createServer } from "node:http";
  import { serveObjects } from ${source("../../src/gateway/index.ts")};
  const { upgrade } = serveObjects(await cluster.objects({ room }, { runs: false }), {
    authorize: ({ token }) => ({ rights: "read", user: token }),
  });
  const server = createServer().on("upgrade", upgrade).listen(0, "127.0.0.1", () => console.log(server.address().port));
`;

test("onDisconnect runs once after the process of a gateway was killed", async (t) => {
  t.timeout(120_000);
  const cluster = await openCluster({ inMemory: true });
  t.teardown(() => cluster.close());
  const { token } = await cluster.tokens.create({ scopes: ["objects:write:room"] });
  const server = createServer().on("upgrade", (...args) => cluster.upgrade(...args));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => server.close());
  const env = {
    ...process.env,
    FORCE_COLOR: "0",
    COTERIE_URL: `http://127.0.0.1:${server.address().port}`,
    COTERIE_TOKEN: token,
  };
  const start = async (code) => {
    const args = ["--conditions=@coterie/source", "--input-type=module", "-e", opening + code];
    const child = spawn(process.execPath, args, { env, stdio: ["ignore", "pipe", "inherit"] });
    t.teardown(() => child.kill("SIGKILL"));
    const [port] = await once(createInterface(child.stdout), "line");
    return { child, url: `ws://127.0.0.1:${port}` };
  };
  const [, staying, dying] = await Promise.all([worker, gateway, gateway].map(start));

  const heard = [];
  const ada = client(t, staying.url, { token: "ada" }).open("room", "a", {
    onMessage: (text) => heard.push(text),
  });
  await until(() => ada.status === "online");
  client(t, dying.url, { token: "bob" }).open("room", "a");
  await until(() => heard.length > 0);
  dying.child.kill("SIGKILL");
  const store = await cluster.store();
  const keys = async () => (await store.range({ prefix: '$objects/presence/["room"]/' })).entries.length;
  // The keys of Ada's connection and gateway stay.
  await until(async () => heard.length > 1 && (await keys()) === 3);
  t.deepEqual(heard, ["in bob", "out bob"]);
});
