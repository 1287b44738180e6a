import { defineObject, defineWorkflow, runsOf } from "@coterie/cluster";
import { testCluster } from "@coterie/cluster/testing";
import { until } from "@coterie/test-support";
import test from "ava";
import { reached, served, shop, userOf } from "../support/workflows.ts";

const runPage = (id: string, more = {}) => ["Runs", { item: id, ...more }] as const;
const idsOf = (rows: readonly string[]): string[] => rows.map((row) => row.split(" ")[0]!);
const filter = (values: Record<string, string>) =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [`filter.${name}`, value]));

for (const side of ["node", "client"] as const)
  test.serial(
    `a console on a ${side} shows the failed step of a client's run, and retries it once a worker runs [slow]`,
    async (t) => {
      const { node, connect } = await served(t);
      const user = userOf(side === "node" ? node : await connect());
      const { order, bank, done } = shop();
      const worker = await connect();
      await (await worker.objects({ order })).get("order", "o1").start({ customer: "<b>Ann</b>" });
      await reached(node, "o1", "failed");
      await worker.close();

      const store = await node.store();
      await until(async () => (await node.inspector.types())[0]!.workers === 0);
      const record = async () => (await store.get("$objects/data/order/o1\0"))!.revision;
      const before = await record();
      const entry = /1 run of order has failed with “Step "charge" has failed: .*?retry\./.exec(
        (await user.open()).text,
      );
      await user.follow(entry![0]);
      t.regex(user.text, /No running process defines order.*The step “charge” has failed/);
      t.regex(
        user.text,
        /completed reserve.*"shelf": 7.*failed charge 2 attempts.*at .*chargeCard.*Input.*<b>Ann/,
      );
      t.notRegex(user.html, /<b>/);
      t.regex((await user.press("Retry")).text, /Nothing was changed.*Start a worker/);
      t.is(await record(), before);

      bank.isDown = false;
      const objects = await (await connect()).objects({ order });
      t.regex((await user.press("Retry")).text, /1 run was retried/);
      t.is(await runsOf(objects).result("order", "o1"), "shipped");
      t.deepEqual(done, ["reserve o1", "charge o1"]);
      t.regex(
        (await user.open(...runPage("order/o1"))).text,
        /Retries 1.*completed charge.*Output "shipped"/,
      );
      t.notRegex((await user.open()).text, /has failed/);
    },
  );

test("a retry from an earlier step repeats that step, and looking wakes no run", async (t) => {
  // In real time, a busy process may lose its lease, and register again while the test counts writes.
  await using node = await testCluster({ onWarning() {} });
  const user = userOf(node);
  const { order, bank, done } = shop();
  const objects = await node.objects({ order }, { idleMs: 1 });
  await objects.get("order", "o1").start({ customer: "Ann" });
  // The run fails and falls asleep, and the new store is swept and indexed.
  await node.advance(60_000);
  const { revision } = objects.store;
  const calls = objects.metrics().objects_calls;
  for (const panel of ["", "Runs", "Errors of runs", "Workflows"]) await user.open(panel);
  await user.open(...runPage("order/o1"));
  t.like(objects.metrics(), { objects_awake: 0, objects_calls: calls });
  t.is(objects.store.revision, revision);

  bank.isDown = false;
  await (await user.press("Retry from this step")).press("Retry from this step");
  await runsOf(objects).result("order", "o1");
  t.deepEqual(done, ["reserve o1", "reserve o1", "charge o1"]);
  t.is((await user.open(...runPage("order/o1"))).text.match(/completed reserve/g)?.length, 1);
});

test("a retry from a step means that step, also if a later one has its name", async (t) => {
  await using node = await testCluster({ onWarning() {} });
  const user = userOf(node);
  const paid: number[] = [];
  const order = defineWorkflow({
    async run(run) {
      for (const to of [0, 1]) await run.step("pay", () => paid.push(to));
      if (paid.length === 2) throw new Error("No");
    },
  });
  const objects = await node.objects({ order });
  await objects.get("order", "o1").start();
  await reached(node, "o1", "failed");
  await user.open(...runPage("order/o1"));
  await (await user.press("Retry from this step")).press("Retry from this step");
  await runsOf(objects).result("order", "o1");
  t.deepEqual(paid, [0, 1, 0, 1]);
});

test("a waiting run takes an event or a cancellation, also while no worker runs [slow]", async (t) => {
  await using node = await testCluster({ onWarning() {} });
  const user = userOf(node);
  const { order } = shop();
  const first = await node.objects({ order });
  for (const id of ["a", "b", "c"]) await first.get("order", id).start({ customer: "Ann", waits: true });
  await node.advance(1_000);
  t.is((await user.open("Runs")).text.match(/event "approved"/g)?.length, 3);
  t.regex(
    (await user.open(...runPage("order/a"))).text,
    /waits for the event “approved”, which times out in [12] h/,
  );
  await user.press("Send “approved”");
  t.regex((await user.press("Send the event", { value: "{oops" })).text, /\{oops.*must be JSON/);
  await user.press("Send the event", { value: '{"by":"Bo"}' });
  t.deepEqual(await runsOf(first).result("order", "a"), { by: "Bo" });

  await Promise.all([first[Symbol.asyncDispose](), node.advance(1_000)]);
  await (await user.open(...runPage("order/b"))).press("Send an event");
  t.regex(
    (await user.press("Send an event", { value: "approved\r\n5" })).text,
    /takes effect when one starts/,
  );
  await (await (await user.open("Runs")).press("Cancel run order c")).press("Cancel run");
  const second = await node.objects({ order });
  t.is(await runsOf(second).result("order", "b"), 5);
  await t.throwsAsync(runsOf(second).result("order", "c"), { message: /cancelled in the console/ });
});

test("runs are listed newest first, filtered, searched, and grouped by their errors [slow]", async (t) => {
  await using node = await testCluster({ onWarning() {} });
  const user = userOf(node);
  const { order, bank } = shop();
  const other = defineWorkflow({
    async run() {
      throw new Error("The disk is full");
    },
  });
  const objects = await node.objects({ order, other });
  const times: number[] = [];
  for (const [id, customer] of [
    ["o1", "Ann"],
    ["o2", "Ann"],
    ["o3", "Bo"],
  ] as const) {
    times.push(node.now);
    await objects.get("order", id).start({ customer, waits: id === "o3" }, { tags: [customer] });
    await reached(node, id, id === "o3" ? "running" : "failed");
  }
  await objects.get("other", "x").start();
  const found = async (more: Record<string, string>) => idsOf((await user.open("Runs", more)).rows).join(" ");
  t.is(await found({}), "x o3 o2 o1");
  t.is(await found(filter({ workflow: "order", status: "failed" })), "o2 o1");
  t.is(await found(filter({ tag: "Bo" })), "o3");
  const [since, before] = [times[1]! - 1, times[2]! - 1].map((at) => new Date(at).toISOString());
  t.is(await found(filter({ since: since!, until: before! })), "o2");
  t.is(await found({ search: "o2" }), "o2");
  t.is(await found({ search: "DISK is" }), "x");
  t.is(await found({ search: '"waits":true' }), "o3");
  t.is(await found(filter({ workflow: "<no>" })), "");
  t.regex((await user.open("Runs", { after: "junk" })).text, /This page does not exist/);

  await user.open("Errors of runs");
  t.regex(user.rows.join("\n"), /^Step "charge".* order 2 o2.*\nThe disk is full other 1 x[^\n]*$/);
  t.deepEqual(idsOf((await user.follow("2")).rows), ["o2", "o1"]);
  bank.isDown = false;
  const button = /aria-label="(Retry all runs of order[^"]*)"/.exec(
    (await user.open("Errors of runs")).html,
  )![1]!;
  t.regex((await (await user.press(button)).press("Retry all")).text, /2 runs were retried/);
  await reached(node, "o1", "completed");
  await reached(node, "o2", "completed");
});

test("among many runs, a search says that it has not seen all, and paging finds each run once [slow]", async (t) => {
  const { node, user } = await served(t);
  const { order } = shop();
  const objects = await node.objects({ order });
  await objects.get("order", "oldest").start({ customer: "Zoe" });
  await reached(node, "oldest", "failed");
  await objects.get("order", "model").start({ customer: "Ann" });
  await reached(node, "model", "failed");
  await objects[Symbol.asyncDispose]();
  const { store } = objects;
  const record = (await store.get("$objects/data/order/model\0"))!.value;
  const { key } = (await store.range({ prefix: "$objects/runs/order/failed/" })).entries[0]!;
  for (let from = 0; from < 5_200; from += 200) {
    const ids = Array.from({ length: 200 }, (_, i) => `copy-${from + i}`);
    const puts = ids.flatMap((id) => [
      { put: `$objects/data/order/${id}\0`, value: record },
      { put: key.replace("model", id), value: "" },
    ]);
    await store.txn({ do: puts });
  }
  t.regex((await user.open()).text, /At least 1,000 runs of order have failed/);
  t.regex((await user.open("Runs", { search: "zoe" })).text, /has looked through.*search is not finished/);
  while (user.rows.length === 0) await user.follow("Continue the search");
  t.deepEqual(idsOf(user.rows), ["oldest"]);
  t.notRegex(user.text, /not finished/);
  t.deepEqual(idsOf((await user.open("Runs", { search: "oldest" })).rows), ["oldest"]);

  const seen: string[] = [];
  for (let after: string | undefined = ""; after !== undefined;) {
    const page = await node.inspector.runs({ after, limit: 999 });
    seen.push(...page.runs.map(({ name }) => name));
    after = page.next;
  }
  t.deepEqual([seen.length, new Set(seen).size, seen.at(-1)], [5_202, 5_202, "oldest"]);
});

test("a parent and its child link to each other, and a long history has pages", async (t) => {
  const { node, user } = await served(t);
  const part = defineWorkflow({ run: async () => new Map([[1n, new Date(0)]]) });
  const whole = defineWorkflow({
    async run(run) {
      await run.step("doomed", () => Promise.reject(new Error("caught")), { attemptsMax: 1 }).catch(() => {});
      await Promise.all(Array.from({ length: 120 }, (_, i) => run.step(`s${i}`, () => i)));
      await run.child("last", "part");
    },
  });
  const objects = await node.objects({ whole, part });
  await objects.get("whole", "w").start();
  await runsOf(objects).result("whole", "w");
  t.regex((await user.open(...runPage("whole/w"))).text, /101 of 122 steps.*failed doomed.*completed s21 /);
  t.notRegex(user.text, /completed s20 /);
  t.regex((await user.follow("Earlier steps")).text, /completed s0 .*completed s20 /);
  await (await user.follow("Latest steps")).follow("child part");
  t.regex(user.text, /Map\(1\) \{ 1n => 1970-01-01/);
  t.regex((await user.follow("whole w")).text, /122 steps/);
  t.is((await user.open(...runPage("whole/ghost"))).status, 404);
});

test("a very large history shows its beginning and its end [slow]", async (t) => {
  const { node, user } = await served(t);
  const large = defineWorkflow({
    async run(run) {
      for (let i = 0; i < 220; i++) await run.step(`s${i}`, () => "x".repeat(60_000));
      await run.step("last", () => Promise.reject(new Error("too much")), { attemptsMax: 1 });
    },
  });
  await (await node.objects({ large })).get("large", "l").start();
  await until(async () => (await node.inspector.health())[0]!.failed === 1);
  t.regex(
    (await user.open(...runPage("large/l"))).text,
    /too large to be read in full.*completed s150 .*failed last/,
  );
});

test("objects are listed by type with their state, alarm and items, also with another prefix on another node [slow]", async (t) => {
  const { node } = await served(t);
  const { node: b } = await served(t, { id: "b", seeds: [node.host.transport.address] });
  const room = defineObject({
    initial: { topic: "" },
    methods: {
      say(object, text: string) {
        object.state.topic = text;
        object.items.add({ text });
        object.setAlarm({ afterMs: 7_500_000 });
      },
    },
    onAlarm() {},
  });
  const objects = await b.objects({ room }, { prefix: "app/" });
  for (let i = 1; i <= 30; i++) await objects.get("room", "lobby/1").say(`<i>line ${i}`);
  await objects.get("room", "zoo").say("hello");
  const store = await node.store();
  await store.put("app/mine", "1");
  const user = userOf(node);
  // A page does not wait long for another node.
  await until(async () => (await user.open("Objects")).text.includes("room (app/)"));
  await user.follow("room (app/)");
  t.regex(user.rows.join("\n"), /^lobby\/1 b in 2 h 30 .*line 30.*\nzoo b [^\n]*$/);
  await user.follow("lobby/1");
  t.regex(user.text, /Runs on b Alarm in 2 h.*"topic": "<i>line 30".*30 items.*#30 .*#6 /);
  t.notRegex(user.html, /<i>|#5 /);
  t.regex((await user.follow("Earlier items")).text, /#5 .*#1 /);
  t.deepEqual(idsOf((await user.open("Keys")).rows), ["app/mine"]);
});

test("internal keys are hidden, and cannot be changed or deleted", async (t) => {
  const { node, user } = await served(t);
  const { order } = shop();
  await (await node.objects({ order })).get("order", "o1").start({ customer: "Ann" });
  await reached(node, "o1", "failed");
  const store = await node.store();
  const own = [...Array.from({ length: 100 }, (_, i) => `#${100 + i}`), "$objects", "$objects0", "z"];
  await store.txn({ do: own.map((put) => ({ put, value: "1" })) });
  const first = idsOf((await user.open("Keys")).rows);
  t.deepEqual([...first, ...idsOf((await user.follow("Next page")).rows)], own);
  t.deepEqual((await user.open("Keys", { search: "$objects/" })).rows, []);
  t.regex((await user.follow("Internal")).text, /read-only.*\$objects\/data\/order\/o1␀/);
  t.notRegex(user.html, /Delete|Change/);

  const key = "$objects/data/order/o1\0";
  const { revision } = (await store.get(key))!;
  for (const action of ["Change", "Delete"]) {
    const fields = {
      token: user.token,
      action,
      row: JSON.stringify([key, revision]),
      sure: "yes",
      value: "x",
    };
    t.regex(
      (await user.go("?panel=Keys", Object.entries(fields))).text,
      /internal key belongs to the cluster/,
    );
  }
  t.like(await store.get(key), { revision });
});

test("the clients of all nodes are listed, and a token is revoked without being shown [slow]", async (t) => {
  const a = await served(t);
  const b = await served(t, { id: "b", seeds: [a.node.host.transport.address] });
  const { token: admin } = await a.node.tokens.create({ name: "admin", scopes: ["all"] });
  const { token } = await a.node.tokens.create({ name: "mailer", scopes: ["jobs:write:mail"] });
  const [user, mailer] = [userOf(await a.connect(admin)), await b.connect(token)];
  await user.open("Clients");
  t.regex(user.rows.join("\n"), /^admin\.\w+ admin a 127\.0\.0\.1 .*\nmailer\.\w+ mailer b [^\n]*$/);
  t.deepEqual(idsOf((await user.open("Clients", { search: "mailer." })).rows), [mailer.host.id]);
  t.regex((await user.open("Tokens")).rows[1]!, /^mailer queues:write:mail 1 /);
  t.false([token, admin].some((secret) => user.html.includes(secret.slice(8))));
  await (await user.press("Revoke mailer")).press("Revoke");
  t.deepEqual(idsOf(user.rows), ["admin"]);
  await until(async () => (await user.open("Clients")).rows.length === 1);
});

test("the gateway checks a client's scopes and fields", async (t) => {
  const { node, connect } = await served(t);
  const { order } = shop();
  await (await node.objects({ order })).get("order", "o1").start({ customer: "Ann" });
  await reached(node, "o1", "failed");
  const inspectorWith = async (...scopes: string[]) =>
    (await connect((await node.tokens.create({ scopes })).token)).inspector;
  const [reader, writer] = [await inspectorWith("store:read"), await inspectorWith("objects:write:order")];
  const run = { prefix: "$objects/", type: "order", name: "o1" };
  const retry = { ...run, action: "retry", id: "once" } as const;
  const denied = { name: "AccessDeniedError" };
  t.is((await reader.run(run))?.status, "failed");
  await t.throwsAsync(reader.act(retry), denied);
  await t.throwsAsync(reader.clients({ search: "", after: "", limit: 1 }), denied);
  await t.throwsAsync(reader.run({ ...run, type: "../x" }), { name: "OptionError" });
  await t.throwsAsync(reader.runs({ limit: 1_001 }), { name: "OptionError" });
  const { token } = await node.tokens.create({ scopes: ["cluster:read", "store:read:users/"] });
  await (await node.store()).put("users/ann", "1");
  t.is((await userOf(await connect(token)).open("Keys", { search: "users/" })).rows.length, 1);
  await t.throwsAsync(writer.runs({ limit: 1 }), denied);
  await t.throwsAsync(writer.act({ ...retry, prefix: "other/" }), denied);
  await t.throwsAsync(writer.act({ ...retry, startedAt: 5 }), { message: /newer run/ });
  for (const _ of [1, 2]) {
    t.true((await writer.act(retry)).isDone);
    await reached(node, "o1", "failed");
  }
  t.is((await reader.run(run))?.retries, 1);
});

test("text of users stays text on the pages of runs and objects", async (t) => {
  const hostile = `'"><script>evil()</script></textarea>`;
  const { node, user } = await served(t);
  const flow = defineWorkflow({
    async run(run, { fails }: { fails: boolean; text: string }) {
      await run.step(hostile, () => hostile);
      if (!fails) await run.waitForEvent(hostile);
      await run.step(`${hostile}2`, () => Promise.reject(new Error(hostile)), { attemptsMax: 1 });
    },
  });
  const box = defineObject({
    initial: { hostile },
    methods: { fill: (object) => void object.items.add(hostile) },
  });
  const objects = await node.objects({ flow, box }, { prefix: hostile });
  await objects.get("box", hostile).fill();
  await objects.get("flow", `${hostile}w`).start({ fails: false, text: hostile });
  await objects.get("flow", hostile).start({ fails: true, text: hostile }, { tags: [hostile], key: hostile });
  await reached(node, hostile, "failed", "flow", hostile);
  const steps = [
    ...["", "Errors of runs", "Workflows", "Internal keys", "Objects"].map((panel) => () => user.open(panel)),
    () => user.follow(`box (${hostile})`),
    () => user.follow(hostile),
    () => user.open("Runs"),
    () => user.follow(hostile),
    () => user.press("Retry from this step"),
    async () => (await user.open("Runs")).follow(`${hostile}w`),
    () => user.press(`Send “${hostile.slice(0, 30)}…”`),
  ];
  for (const step of steps) {
    await step();
    t.true(user.status === 200 && user.text.includes("<script>evil()"), String(step));
    t.notRegex(user.html, /<script>|evil\(\)</, String(step));
  }
});

test("an action ends with advice if the listed worker does not answer, and a bad record hides no other run", async (t) => {
  await using cluster = await testCluster({ onWarning() {} });
  const objects = await cluster.objects({ order: shop().order });
  for (const id of ["o1", "o2"]) await objects.get("order", id).start({ customer: "Ann" });
  await cluster.advance(1_000);
  const { store } = objects;
  const { value } = (await store.range({ prefix: "$objects/nodes/" })).entries[0]!;
  const closing = objects[Symbol.asyncDispose]();
  await cluster.advance(1_000);
  await closing;
  await store.put("$objects/nodes/killed", value);
  await store.put("$objects/data/order/o2\0", "a later format");
  const user = await userOf(cluster).open("Runs");
  t.regex(user.text, /1 run is left out.* o1 /);
  let hasEnded = false;
  const pressing = user.press("Retry order o1").finally(() => {
    hasEnded = true;
  });
  while (!hasEnded) await cluster.advance(500);
  t.regex((await pressing).text, /No worker of order has answered in time/);
});

test("runs are found in a store with several shards [slow]", async (t) => {
  const { node, user } = await served(t, { store: { shards: 2 } });
  await (await node.objects({ order: shop().order })).get("order", "o1").start({ customer: "Ann" });
  await reached(node, "o1", "failed");
  t.true(Object.keys(node.status().groups).length > 2);
  t.regex((await user.open()).text, /1 run of order has failed/);
  t.deepEqual(idsOf((await user.open("Runs", { search: "ann" })).rows), ["o1"]);
});
