import { createHash } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { encodeCommand } from "@coterie/state-machine";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import fastify from "fastify";
import { Command } from "../../src/gen/store.ts";
import { createBareServer } from "../../src/http/bare.ts";
import { createServer } from "../../src/http/server.ts";
import { describe } from "../../src/lab/node/reports.ts";
import { CloneSite } from "../../src/lab/page-server/clone-site.ts";
import { docsRoute } from "../../src/lab/page-server/docs.ts";
import { withLocalLinks } from "../../src/lab/page-server/installed-docs.ts";
import { introduction } from "../../src/lab/page-server/introduction.ts";
import { nodePage } from "../../src/lab/page-server/node-page.ts";
import { LocalStore } from "../support/local-store.ts";

const serve = () => createServer(new LocalStore(), { cluster: "test", extension: { addPage: nodePage() } });

test("browsers get the page, and programs a 404", async (t) => {
  const server = serve();
  const accept = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";
  const page = await server.inject({ url: "/", headers: { accept } });
  t.is(page.statusCode, 200);
  t.regex(String(page.headers["content-type"]), /^text\/html/);
  const [, map = ""] = /<script type="importmap">(.*?)<\/script>/s.exec(page.body)!;
  const hash = createHash("sha256").update(map).digest("base64");
  t.true(String(page.headers["content-security-policy"]).includes(`script-src 'self' 'sha256-${hash}';`));
  const linked = [...page.body.matchAll(/<(?:link|script|img) [^>]*(?:src|href)="([^"]+)"/g)].map(
    ([, url]) => `/${url}`,
  );
  for (const url of [...linked, ...Object.values<string>(JSON.parse(map).imports)]) {
    const file = await server.inject({ url });
    t.deepEqual([file.statusCode, file.headers["x-content-type-options"]], [200, "nosniff"], url);
  }
  t.is((await server.inject({ url: "/page/..%2fmain.ts" })).statusCode, 404);
  for (const other of ["*/*", "application/json", undefined]) {
    const answer = await server.inject({ url: "/", headers: other === undefined ? {} : { accept: other } });
    t.deepEqual([answer.statusCode, answer.json().error.code], [404, "ROUTE_UNKNOWN"]);
  }
});

test("curl gets a list of commands to try", async (t) => {
  const server = serve();
  const headers = { "user-agent": "curl/8.14.1", accept: "*/*", host: "127.0.0.1:7101" };
  const answer = await server.inject({ url: "/", headers });
  t.is(answer.statusCode, 200);
  t.regex(String(answer.headers["content-type"]), /^text\/plain/);
  const [, line = ""] = /^ +curl (\S+\/keys)/m.exec(answer.body) ?? [];
  t.is(line, "http://127.0.0.1:7101/keys");
  t.is((await server.inject({ url: new URL(line).pathname })).statusCode, 200);
});

test("/overview lists the latest keys, the newest first, and shows values that are text", async (t) => {
  const server = serve();
  const put = (key: string, body: string | Buffer) =>
    server.inject({ method: "PUT", url: `/kv/${key}`, body });
  for (let i = 0; i < 60; i++) await put(`k${i}`, "x");
  await put("k20", "<b>é</b>");
  await put("raw", Buffer.from([0, 255]));
  await put("long", "é".repeat(150));
  await server.inject({ method: "DELETE", url: "/kv/k59" });
  const { latest, keys, cluster } = (await server.inject({ url: "/overview" })).json();
  t.deepEqual([cluster, keys, latest.length], ["test", 61, 47]);
  t.like(latest[0], { key: "long", text: `${"é".repeat(100)} ...` });
  t.deepEqual(latest[1], { key: "raw", revision: 62, group: "kv", bytes: 2 });
  t.like(latest[2], { key: "k20", text: "<b>é</b>" });
});

test("the page lists a written key, however many keys the load writes after it [slow]", async (t) => {
  const reports = { own: () => ({}), all: async () => new Map() } as never;
  const extension = { addPage: nodePage({ reports }) };
  const server = createServer(new LocalStore(), { cluster: "test", extension });
  const put = (key: string) => server.inject({ method: "PUT", url: `/kv/${key}`, body: "x" });
  const load = (count: number) => Promise.all(Array.from({ length: count }, (_, i) => put(`load/${i % 5}`)));
  const listed = async () =>
    (await server.inject({ url: "/report" })).json().keys.latest.map(({ key }: { key: string }) => key);
  await put("mine");
  await load(300);
  t.deepEqual(await listed(), ["mine"]);
  for (let i = 0; i < 10; i++) await load(500);
  await put("newer");
  t.deepEqual(await listed(), ["newer", "mine"]);
  await server.inject({ method: "DELETE", url: "/kv/mine" });
  t.deepEqual(await listed(), ["newer"]);
});

test("a report names small commands, and does not decode large ones", (t) => {
  const command = (bytes: number) => {
    const value = { key: "k", value: new Uint8Array(bytes), contentType: "", condition: undefined };
    return encodeCommand({
      kind: "plain",
      command: Command.encode({ kind: { $case: "put", value } }).finish(),
    });
  };
  const entry = (data: Uint8Array) => ({ kind: 0, data }) as Parameters<typeof describe>[0];
  t.is(describe(entry(command(100))), "put k");
  t.regex(describe(entry(command(50_000))), /^a command of 50,0\d\d bytes$/);
});

test("the packages' documentation is served, but no other files", async (t) => {
  const server = createBareServer();
  docsRoute(server, undefined);
  const page = await server.inject({ url: "/docs/raft/INTERNALS.md" });
  t.regex(page.body, /<h1 id="[a-z-]+">.*@coterie\/raft.*<\/h1>/);
  t.regex(String(page.headers["content-security-policy"]), /^default-src 'none';/);
  for (const path of [
    "raft/package.json",
    "raft/..%2f..%2fREADME.md",
    "none/README.md",
    "raft/node_modules/a.md",
  ])
    t.is((await server.inject({ url: `/docs/${path}` })).statusCode, 404, path);
});

test("an installation links only to its manuals, and says where the playground is", async (t) => {
  const server = createBareServer();
  docsRoute(server, undefined);
  const links = new Set(introduction(false).match(/(?<=href=")[^"]+/g));
  t.true(links.size > 8);
  for (const link of links) t.is((await server.inject({ url: `/${link}` })).statusCode, 200, link);
  t.regex((await server.inject({ url: "/playground" })).json().error.message, /npm start in a clone/);
});

test("a request learns why the site's thread has failed, and the next one starts it again", async (t) => {
  const program = join(temporaryFolder(t), "worker.cjs");
  await using site = new CloneSite(program);
  await writeFile(program, 'throw new Error("no bundler")');
  await t.throwsAsync(site.read("a"), { message: /no bundler/ });
  await writeFile(
    program,
    'const port = require("node:worker_threads").parentPort; port.on("message", (path) => port.postMessage({ path, body: path }))',
  );
  t.deepEqual(await Promise.all(["a", "b", "a"].map((path) => site.read(path))), ["a", "b", "a"]);
});

test("links between packages work across groups, and packages that the demo does not import are listed", async (t) => {
  t.is(
    withLocalLinks(
      "store/docs/a.md",
      "[a](../../../protocols/zab/README.md#b) [b](../../queue) [c](../../../../docs/formats.md)",
    ),
    "[a](../../zab/README.md#b) [b](../../queue) [c](../../../../docs/formats.md)",
  );
  const server = fastify();
  docsRoute(server, undefined);
  t.regex(
    (await server.inject({ url: "/docs/" })).body,
    /href="bft\/README.md".*href="zookeeper\/README.md"/s,
  );
});

test("a published README shows the installed files instead of the repository's", (t) => {
  const base = `https://example.invalid/o/r/blob/${"a".repeat(40)}`;
  const kept = `[b](${base}/docs/formats.md) [c](${base}/packages/protocols/raft/none.md)`;
  t.is(
    withLocalLinks("raft/README.md", `[a](${base}/packages/services/store/README.md#leases) ${kept}`),
    `[a](../store/README.md#leases) ${kept}`,
  );
});
