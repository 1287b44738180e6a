import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { openCluster } from "@coterie/cluster";
import { createText } from "@coterie/crdt";
import test, { type ExecutionContext } from "ava";
import { type Access, type ActionRecord, createConsole, type Panel } from "../src/index.ts";
import { clusterSubject } from "../src/panels/cluster.ts";
import { fail, visited } from "./support/clusters.ts";
import { Visitor } from "./support/visitor.ts";

const own: Panel = {
  title: "Invoices",
  columns: ["number"],
  rows: async () => ({ rows: [{ id: "7", cells: ["secret"] }] }),
  actions: ["Send", "Void"].map((label) => ({ label, run: async (ids) => `${label} ${ids}.` })),
};

test("every action needs the right to act, and a form of the console itself [slow]", async (t) => {
  const { cluster } = await visited(t);
  await Promise.all([cluster.queues(), cluster.store(), cluster.coordination()]);
  let access: Access = "write";
  const done: ActionRecord[] = [];
  const user = new Visitor(
    createConsole(cluster, { authorize: () => access, onAction: (one) => done.push(one) }),
  );
  await user.open();
  const all = clusterSubject(cluster).panels.flatMap(({ title, actions = [] }) =>
    actions.map(({ label }) => ({ title, label })),
  );
  t.true(all.length > 20);
  for (const { title, label } of all) {
    const post = async (token: string): Promise<number> => {
      const id = title === "Locks" ? '["x",1]' : "1 x";
      const fields = { token, action: label, id, sure: "yes", value: "2030-01-01T00:00" };
      return (await user.go(`?${new URLSearchParams({ panel: title })}`, Object.entries(fields))).status;
    };
    for (access of [undefined, "read", { user: "bob", may: "read", actions: ["Other"] }] as const)
      t.is(await post(user.token), 403, `${label} as ${access}`);
    access = "write";
    t.is(await post("x".repeat(32)), 403, `${label} with a wrong token`);
    user.headers["sec-fetch-site"] = "same-site";
    t.is(await post(user.token), 403, `${label} from another origin`);
    t.deepEqual(done, []);
    user.headers["sec-fetch-site"] = "same-origin";
    await post(user.token);
    t.like(done.pop(), { panel: title, action: label });
  }
});

test("a reader sees only the buttons that are named, and may use them", async (t) => {
  const as = (access: Access) =>
    new Visitor(createConsole({ panels: [own], authorize: () => access })).open("Invoices");
  t.notRegex((await as("read")).html, /<button/);
  const bob = await as({ user: "bob", may: "read", actions: ["Send"] });
  t.notRegex(bob.html, /Void/);
  t.regex((await bob.press("Send secret")).text, /Send 7\./);
});

test("anything but a right denies access", async (t) => {
  for (const access of [undefined, null, false, true, "", "admin", {}, { user: "eve" }]) {
    const user = await new Visitor(createConsole({ panels: [own], authorize: () => access as Access })).open(
      "Invoices",
    );
    t.is(user.status, 403, JSON.stringify(access));
    t.notRegex(user.text, /secret|Invoices/);
  }
});

/** Serves a console. `parse` stands for a middleware. */
async function served(t: ExecutionContext, parse = async (_: object) => {}) {
  const panel = createConsole({ panels: [own], authorize: () => "write" });
  const server = createServer(async (request, response) => {
    await parse(request);
    await panel(request, response);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.teardown(() => void server.close());
  const { port } = server.address() as AddressInfo;
  return async (headers: Record<string, string>, body?: string, path = "/x?panel=Invoices") => {
    const options = {
      host: "127.0.0.1",
      port,
      path,
      headers,
      method: body ? "POST" : "GET",
      agent: false,
    };
    const [response] = await once(request(options).end(body), "response");
    return { status: response.statusCode, text: await text(response) };
  };
}

test("no console is created without `authorize`", async (t) => {
  await using cluster = await openCluster({ inMemory: true });
  for (const args of [[cluster], [cluster, {}], [cluster, { authorize: undefined }], [{ panels: [own] }]])
    t.throws(() => createConsole(...(args as [never])), {
      code: "CONSOLE_OPTION",
      message: /needs the option authorize/,
    });
  t.is((await new Visitor(createConsole(cluster, { authorize: () => "read" })).open()).status, 200);
});

test("an odd path, a long form and an error of `authorize` get an answer that reveals nothing", async (t) => {
  const send = await served(t);
  t.regex((await send({}, undefined, "//?panel=Invoices")).text, /secret/);
  const user = new Visitor(createConsole({ panels: [own], authorize: () => "write" }));
  t.is((await user.go("?panel=Invoices", [["id", "x".repeat(300_000)]])).status, 413);
  const failing = await new Visitor(
    createConsole({ authorize: () => Promise.reject(new Error("secret")) }),
  ).open();
  t.deepEqual([failing.status, failing.text.includes("secret")], [500, false]);
});

test("without Sec-Fetch-Site, a form must come from the address that the browser has connected to", async (t) => {
  const panel = createConsole({ panels: [own], authorize: () => "write" });
  const isSent = async (headers: Record<string, string>): Promise<boolean> => {
    const user = await new Visitor(panel).open("Invoices");
    Object.assign(user.headers, headers);
    return /Send 7\./.test((await user.press("Send secret")).text);
  };
  const [origin, script] = ["http://ops.example", { "x-console-script": "2" }];
  t.true(await isSent({ origin: "http://host" }));
  t.true(await isSent({ origin, "x-forwarded-host": "ops.example" }));
  t.true(await isSent({ origin, "x-real-ip": "10.0.0.1", ...script }), "the proxy hides the address");
  t.false(await isSent({ origin, "x-real-ip": "10.0.0.1" }));
  t.false(await isSent({ origin, "x-forwarded-host": "shop.example", ...script }));
  t.false(await isSent({ referer: `${origin}/` }));
  for (const other of [origin, "http://host:81", "null"])
    t.false(await isSent({ origin: other, ...script }), other);
});

test("a long form is refused before it has been read, whatever length it states", async (t) => {
  let pulled = 0;
  const body = new ReadableStream({
    pull: (stream) => (++pulled < 100 ? stream.enqueue(new Uint8Array(65_536)) : stream.close()),
  });
  const sent = { method: "POST", body, duplex: "half", headers: { "content-length": "1" } } as const;
  const panel = createConsole({ panels: [own], authorize: () => "read" });
  t.is((await panel.fetch(new Request("http://host/?panel=Invoices", sent))).status, 413);
  t.true(pulled < 10);
  t.is((await (await served(t))({}, "x".repeat(1 << 20))).status, 413);
});

test("a form arrives whether or not a middleware has parsed it", async (t) => {
  const token = "t".repeat(32);
  const middlewares = [
    async () => {},
    async (request: object) => void Object.assign(request, { body: {} }),
    async (request: object) =>
      void Object.assign(request, {
        body: Object.fromEntries(new URLSearchParams(await text(request as never))),
      }),
  ];
  for (const parse of middlewares) {
    const headers = { cookie: `coterie-console=${token}`, "x-console-script": "2" };
    t.regex((await (await served(t, parse))(headers, `token=${token}&action=Send&id=7`)).text, /Send 7\./);
  }
});

test("a page of 1.x that is still open changes nothing, and asks for a reload", async (t) => {
  const token = "t".repeat(32);
  const headers = { cookie: `coterie-console=${token}`, "x-console-script": "1" };
  const { text } = await (await served(t, async () => {}))(headers, `token=${token}&action=Send&id=7`);
  t.regex(text, /^<p class="notice failed">Nothing was changed.*Reload the page/);
});

test("a misspelled option, or options in the place of the cluster, are refused", (t) => {
  const authorize = () => undefined;
  t.throws(() => createConsole({ authorise: authorize }), {
    name: "ConsoleOptionError",
    message: /authorize/,
  });
  t.throws(() => createConsole({}, { authorize }), { name: "ConsoleOptionError" });
});

test("text of users stays text on every page, in every question and in every result [slow]", async (t) => {
  const hostile = `'"><script>evil()</script></textarea>`;
  const { cluster } = await visited(t);
  const [queues, tasks] = [await cluster.queues(), await cluster.tasks()];
  await fail(cluster, hostile, [hostile], hostile);
  for (const delayMs of [0, 0, 3_600_000])
    await tasks.add(hostile, hostile, { delayMs, ...(delayMs === 0 && { key: hostile }) });
  await queues.existing(hostile).get();
  await tasks.pause(hostile);
  tasks.every(hostile, "0 0 1 1 *", hostile);
  await (await cluster.store()).put(hostile, hostile.repeat(3));
  const text = createText({ replica: "a" });
  text.insert(0, "x");
  await (await cluster.documents()).import({ name: hostile, bytes: text.updateSince(new Map()) });
  const user = new Visitor(
    createConsole(cluster, { title: "Shop", authorize: () => ({ user: "ann", may: "write" }) }),
  );
  const check = (what: string): void => {
    t.true(user.text.includes("<script>evil()"), `${what} shows the text`);
    t.notRegex(user.html, /<script>|evil\(\)</, what);
  };
  await (await cluster.coordination()).withLock(hostile, async () => {
    const silent = ["Members", "Groups", "Internal keys", "Clients", "Tokens"];
    // runs.cases.ts has this test for these pages.
    silent.push("Runs", "Errors of runs", "Workflows", "Objects", "Objects of a type");
    for (const { title, isHidden } of [{ title: "", isHidden: false }, ...clusterSubject(cluster).panels]) {
      await user.open(title, isHidden ? { within: hostile } : {});
      if (!silent.includes(title)) check(title);
    }
  });
  const steps = {
    search: () => user.open("Keys", { search: `x${hostile}` }),
    "unknown page": () => user.open(hostile),
    field: async () => (await user.open("Keys")).press(`Change ${hostile}`),
    question: async () => (await user.open("Queues")).press(`Move ${hostile}`),
    error: () => user.press("Move", { value: `x${hostile}` }),
    result: async () => (await user.open("Queues")).press(`Resume ${hostile}`),
    history: () => user.open("Done here"),
  };
  for (const [what, step] of Object.entries(steps)) {
    await step();
    check(what);
  }
  const named = await new Visitor(
    createConsole({ title: hostile, authorize: () => ({ user: hostile, may: "read" }) }),
  ).open();
  t.notRegex(named.html, /<script>/);
});
