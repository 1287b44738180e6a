import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { createServer } from "../../src/http/server.ts";
import { Lab } from "../../src/lab/lab.ts";
import { createLabServer } from "../../src/lab/server/server.ts";
import { Member } from "../../src/lab/supervisor/member.ts";
import { freePorts } from "../../src/lab/supervisor/ports.ts";
import { Supervisor } from "../../src/lab/supervisor/supervisor.ts";
import { program } from "../../src/main.ts";
import { LocalStore } from "../support/local-store.ts";

/** A lab whose nodes are not started. */
async function lab(t: ExecutionContext, token?: string) {
  const directory = temporaryFolder(t);
  const supervisor = await Supervisor.create({ nodes: 3, cluster: "test", directory, port: 0 });
  const server = createLabServer(new Lab("test", supervisor, directory), token);
  const ask = async (method: "GET" | "POST", url: string, headers: Record<string, string> = {}) => {
    const answer = await server.inject({ method, url, headers: { host: "localhost:7100", ...headers } });
    const { statusCode: status } = answer;
    return { status, code: status < 400 ? undefined : answer.json().error.code, headers: answer.headers };
  };
  return { supervisor, server, ask };
}

test("links are cut and healed between two nodes, between one and all others, and all at once", async (t) => {
  const { supervisor, ask } = await lab(t);
  const cuts = () => supervisor.cuts.map((pair) => pair.join(">")).sort();
  t.is((await ask("POST", "/lab/cut/n1/n2")).status, 200);
  t.deepEqual(cuts(), ["n1>n2", "n2>n1"]);
  await ask("POST", "/lab/cut/n3");
  t.is(cuts().length, 6);
  await ask("POST", "/lab/heal/n1");
  t.deepEqual(cuts(), ["n2>n3", "n3>n2"]);
  await ask("POST", "/lab/heal");
  t.deepEqual(cuts(), []);
});

test("the command line uses the same routes, with a token if needed", async (t) => {
  const { supervisor, server } = await lab(t, "secret");
  const origin = await server.listen({ host: "127.0.0.1", port: (await freePorts(1, "127.0.0.1"))[0]! });
  t.teardown(() => server.close());
  const page = `${origin}/?token=secret`;
  await program.parseAsync(["cut", "n1", "n2", "--page", page], { from: "user" });
  t.is(supervisor.cuts.length, 2);
  await program.parseAsync(["heal", "--page", page], { from: "user" });
  t.is(supervisor.cuts.length, 0);
  const raise = (...args: string[]) => program.parseAsync(args, { from: "user" });
  await t.throwsAsync(raise("kill", "n9", "--page", page), { message: /The nodes are n1, n2, n3/ });
  await t.throwsAsync(raise("kill", "n1", "--page", origin), { message: /token/ });
});

test("unknown nodes and routes are reported, and a stopped cluster serves no keys", async (t) => {
  const { ask } = await lab(t);
  t.like(await ask("POST", "/lab/kill/n9"), { status: 404, code: "UNKNOWN_NODE" });
  t.like(await ask("POST", "/lab/raise/n1"), { status: 404, code: "ROUTE_UNKNOWN" });
  t.like(await ask("GET", "/"), { status: 200 });
  t.like(await ask("GET", "/kv/key"), { status: 503, code: "NO_NODE" });
});

test("requests from other sites' pages, or to other host names, are rejected", async (t) => {
  const { supervisor, ask } = await lab(t);
  const foreign = [
    { origin: "http://shop.example" },
    { origin: "null" },
    { origin: "http://localhost:8080" },
  ];
  for (const headers of foreign)
    t.like(await ask("POST", "/lab/cut/n1", headers), { status: 403, code: "FOREIGN_ORIGIN" });
  for (const host of ["shop.example", "localhost.shop.example:7100"])
    t.like(await ask("POST", "/lab/cut/n1", { host }), { status: 403, code: "FOREIGN_HOST" });
  t.like(await ask("POST", "/lab/cut/n1", { "x-forwarded-host": "a.example" }), { status: 403 });
  t.deepEqual(supervisor.cuts, []);
  for (const host of ["localhost:7100", "127.0.0.1:7100", "[::1]:7100"])
    t.is((await ask("POST", "/lab/cut/n1", { host, origin: `http://${host}` })).status, 200, host);
});

test("beyond loopback a token is required, which a browser gets from the address", async (t) => {
  const { ask } = await lab(t, "secret");
  const host = "10.0.0.1:7100";
  t.like(await ask("POST", "/lab/cut/n1", { host }), { status: 401, code: "TOKEN_MISSING" });
  t.is((await ask("GET", "/?token=guess", { host })).status, 401);
  const given = await ask("GET", "/?token=secret", { host });
  t.deepEqual([given.status, given.headers.location], [303, "/"]);
  const [cookie = ""] = String(given.headers["set-cookie"]).split(";");
  t.is((await ask("POST", "/lab/cut/n1", { host, cookie: `other=1; ${cookie}` })).status, 200);
  t.is((await ask("POST", "/lab/cut/n1", { host, authorization: "Bearer secret" })).status, 200);
  t.is((await ask("POST", "/lab/cut/n1", { host, cookie, origin: "http://shop.example" })).status, 403);
});

test("a node without a supervisor has no fault-injection routes", async (t) => {
  const server = createServer(new LocalStore(), { cluster: "test" });
  for (const url of ["/lab/kill/n1", "/lab/cut/n1/n2", "/lab/load/on"])
    t.is((await server.inject({ method: "POST", url })).statusCode, 404);
});

test.serial("on Windows, which cannot freeze a process, the error says what to do instead", (t) => {
  const member = new Member({ http: { host: "127.0.0.1", port: 0 }, directory: "n1" } as never);
  const { platform } = process;
  Object.defineProperty(process, "platform", { value: "win32" });
  t.throws(() => member.pause(), { code: "SETTINGS", message: /cut the node's links or kill it/ });
  Object.defineProperty(process, "platform", { value: platform });
});
