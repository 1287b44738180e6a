import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, statSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { openCluster } from "@coterie/cluster";
import { freePort, temporaryFolder, until } from "@coterie/test-support";
import test from "ava";

const main = fileURLToPath(new URL("../src/main.ts", import.meta.url));
const server = `"${process.execPath}" --conditions=@coterie/source "${main}"`;
const onUnix = test.runIf(process.platform !== "win32");

function shell(t, line, cwd, variables) {
  const child = spawn("sh", ["-c", line], { cwd, env: { ...process.env, ...variables } });
  const run = { child, output: "", code: once(child, "close").then(([code]) => code) };
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (text) => {
      run.output += text;
    });
  t.teardown(() => child.kill("SIGKILL") && run.code);
  return run;
}

async function listen(t, listener) {
  const http = createServer(listener).listen(0, "127.0.0.1");
  t.teardown(() => http.close().closeAllConnections());
  await once(http, "listening");
  return { COTERIE_URL: `http://127.0.0.1:${http.address().port}` };
}

onUnix("a backup streams into pipes, and fails if their reader ends [slow]", async (t) => {
  await using cluster = await openCluster({ inMemory: true });
  const { token } = await cluster.tokens.create({ scopes: ["all"] });
  const [folder, variables] = [
    temporaryFolder(t),
    { ...(await listen(t, cluster.handle)), COTERIE_TOKEN: token },
  ];
  for (const [line, expected] of [
    [`${server} backup - | ${server} verify-backup -`, /^- has a backup/m],
    [
      `mkfifo pipe; ${server} backup pipe & ${server} verify-backup pipe; wait`,
      /^(pipe has a backup.*\n){2}/m,
    ],
    [`${server} backup /dev/fd/1 > file && ${server} verify-backup file`, /^file has a backup/m],
    [`(${server} backup -; echo code $? >&2) | true`, /ended early.*\ncode 1/],
  ]) {
    const run = shell(t, line, folder, variables);
    await run.code;
    t.regex(run.output, expected);
  }
  t.true(statSync(join(folder, "pipe")).isFIFO());
  t.is(statSync(join(folder, "file")).mode & 0o777, 0o600);
});

onUnix("an interrupted backup leaves no file [slow]", async (t) => {
  const folder = temporaryFolder(t);
  const run = shell(t, `exec ${server} backup file`, folder, await listen(t, () => run.child.kill("SIGINT")));
  t.deepEqual([await run.code, readdirSync(folder)], [130, []]);
});

onUnix(
  "a survivor that has restarted shows only its own state, and only to valid tokens [slow]",
  async (t) => {
    const [folder, founders] = [temporaryFolder(t), ["a", "b", "c"]];
    const seeds = await Promise.all(founders.map(async () => `tcp://127.0.0.1:${await freePort()}`));
    const nodes = await Promise.all(
      founders.map((id, i) =>
        openCluster({ id, founders, seeds, listen: seeds[i], directory: join(folder, id), log() {} }),
      ),
    );
    const [{ tokens }] = nodes;
    const [valid, revoked] = await Promise.all([1, 2].map(() => tokens.create({ scopes: ["all"] })));
    await tokens.revoke(revoked.name);
    await nodes[0].services(["store", "queues"]);
    await Promise.all(nodes.map((node) => node.close()));

    const http = `127.0.0.1:${await freePort()}`;
    shell(t, `exec ${server} serve --http ${http}`, folder, {
      COTERIE_ID: "a",
      COTERIE_DATA: "a",
      COTERIE_LISTEN: seeds[0],
    });
    const get = (path, { token } = valid) =>
      fetch(`http://${http}${path}`, { headers: token ? { authorization: `Bearer ${token}` } : {} });
    await until(() =>
      get("/metrics").then(
        ({ ok }) => ok,
        () => false,
      ),
    );
    t.regex(await (await get("/metrics")).text(), /coterie_cluster_ready 0.*kind="voter-down",name="b"/s);
    t.regex(await (await get("/console")).text(), /no answer from b, c/);
    for (const name of ["status", "members", "problems"]) {
      const run = shell(t, `${server} ${name} --url ${http}`, folder, { COTERIE_TOKEN: valid.token });
      t.is(await run.code, 1);
      t.regex(run.output, /reaches no majority/);
    }
    t.is((await get("/metrics", {})).status, 401);
    t.is((await get("/console", {})).status, 401, "a browser asks for a token");
    const refused = await Promise.all([
      ...["/coterie/v1/status", "/console"].map((path) => get(path, revoked)),
      ...["/readyz", "/coterie/v1/tokens", "/console?panel=Keys", "/console?api=/keys"].map((path) =>
        get(path),
      ),
    ]);
    for (const { status, url } of refused) t.is(status, 503, url);
  },
);

onUnix(
  "serve goes without a token only on loopback, and only until the cluster has one [slow]",
  async (t) => {
    const paths = ["/metrics", "/console", "/console/kv/a", "/coterie/v1/kv/a"];
    const start = async (host, variables) => {
      const port = await freePort();
      const url = `http://127.0.0.1:${port}`;
      shell(t, `exec ${server} serve --http ${host}:${port}`, temporaryFolder(t), variables);
      await until(() =>
        fetch(`${url}/readyz`).then(
          ({ ok }) => ok,
          () => false,
        ),
      );
      const statuses = (headers) =>
        Promise.all(paths.map(async (path) => (await fetch(url + path, { headers })).status));
      return { url, statuses };
    };
    const [local, open] = await Promise.all([start("127.0.0.1"), start("0.0.0.0")]);
    const refused = [401, 401, 401, 401];
    t.deepEqual(await open.statuses(), refused);
    await t.throwsAsync(openCluster({ url: open.url }), { code: "COTERIE_ACCESS_DENIED" });
    t.true((await fetch(`${open.url}/livez`)).ok);

    t.deepEqual(await local.statuses(), [200, 200, 404, 404]);
    t.deepEqual(await local.statuses({ "x-forwarded-for": "192.0.2.1" }), refused);
    await using first = await openCluster({ url: local.url });
    await using admin = await openCluster({
      url: local.url,
      token: (await first.tokens.create({ scopes: ["all"] })).token,
    });
    const bearer = async (scope) => ({
      authorization: `Bearer ${(await admin.tokens.create({ scopes: [scope] })).token}`,
    });
    t.deepEqual(await local.statuses(), refused);
    t.deepEqual(await local.statuses(await bearer("cluster:read")), [200, 401, 401, 403]);
    t.deepEqual(await local.statuses(await bearer("store:read")), [401, 401, 401, 404]);
  },
);
