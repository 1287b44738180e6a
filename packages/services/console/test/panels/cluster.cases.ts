import { once } from "node:events";
import { type ClusterHandle, openCluster } from "@coterie/cluster";
import { until } from "@coterie/test-support";
import test from "ava";
import { createConsole } from "../../src/index.ts";
import { clusterSubject } from "../../src/panels/cluster.ts";
import { visited } from "../support/clusters.ts";
import { Visitor } from "../support/visitor.ts";

test("looking opens no service, and creates no queue", async (t) => {
  const { cluster, user } = await visited(t);
  const lookEverywhere = async (): Promise<void> => {
    for (const { title } of [{ title: "" }, ...clusterSubject(cluster).panels])
      t.is((await user.open(title, { within: "ghost" })).status, 200, title);
  };
  await lookEverywhere();
  t.regex((await user.open()).text, /All is well/);
  t.deepEqual(cluster.status().services, []);
  const queues = await cluster.queues();
  await lookEverywhere();
  t.deepEqual([await queues.names(), cluster.status().services], [[], ["queues"]]);
});

test("the overview lists each node's problems with advice, and then the repair", async (t) => {
  const { cluster, user } = await visited(t);
  const cure = cluster.host.health!.impair("A sync hangs.");
  t.regex(
    (await user.open()).text,
    /needs attention.*The node a is not ready\. A sync hangs\. If this lasts/,
  );
  t.regex((await user.open("Members")).rows[0]!, /not ready/);
  t.true(user.rows[0]!.includes(cluster.status().members[0]!.release!));
  t.regex(user.text, /The cluster version is \d+\. You cannot roll back/);
  cure();
  t.notRegex((await user.open()).text, /not ready/);

  const status = cluster.status();
  const other = (id: string, state: string) => ({
    ...status.members[0]!,
    id,
    state,
    problems: [`${id} is stuck.`],
  });
  const repair = { leader: "b", text: "b has repaired a file.", isProblem: false };
  const now = cluster.host.clock.wall();
  const reported = {
    ...status,
    members: [...status.members, other("b", "alive"), other("c", "failed")],
    decisions: [
      { ...repair, at: now - 3_700_000, text: "Long ago." },
      { ...repair, at: now },
    ],
  };
  const panel = createConsole({ host: cluster.host, status: () => reported } as unknown as ClusterHandle, {
    authorize: () => "read",
  });
  const { text } = await new Visitor(panel).open();
  t.regex(text, /1 node is not ready.*The node b is not ready\. b is stuck\..*b has repaired a file/);
  t.notRegex(text, /All is well|c is stuck|Long ago/);
});

test("the overview shows a failing backup, and the node stays ready", async (t) => {
  const { cluster } = await visited(t);
  const status = {
    ...cluster.status(),
    backup: { url: "s3://b", ageMs: 1, problem: "The backup is failing." },
  };
  const panel = createConsole({ host: cluster.host, status: () => status } as unknown as ClusterHandle, {
    authorize: () => "read",
  });
  const { text } = await new Visitor(panel).open();
  t.regex(text, /needs attention.*The backup is failing/);
  t.notRegex(text, /not ready/);
});

test("the overview says when the loss of a zone would stop the cluster, and the members show their zones", async (t) => {
  await using cluster = await openCluster({ id: "a", zone: "north", inMemory: true });
  const visitor = (subject) => new Visitor(createConsole(subject, { authorize: () => "read" }));
  t.regex((await visitor(cluster).open("Members")).rows[0]!, /north/);
  t.regex((await visitor(cluster).open()).text, /loss of zone north would stop the cluster\. Run nodes in/);

  const status = cluster.status();
  const overview = async (last) => {
    const others = [{ id: "b", zone: "south" }, last].map((more) => ({ ...status.members[0], ...more }));
    const zones = [{ name: "north", nodes: ["a"], isCritical: false }];
    const reported = { ...status, members: [...status.members, ...others], zones };
    return (await visitor({ host: cluster.host, status: () => reported, metrics: () => ({}) }).open()).text;
  };
  t.notRegex(await overview({ id: "c", zone: "west" }), /zone/);
  t.regex(await overview({ id: "c", zone: undefined }), /The zone of c is unknown/);
});

test("the overview warns before the store is full", async (t) => {
  await using cluster = await openCluster({ id: "a", inMemory: true, quotaBytes: 100 * 1_024 });
  const store = await cluster.store();
  const overview = async () =>
    (await new Visitor(createConsole(cluster, { authorize: () => "read" })).open()).text;
  await store.put("first", "x".repeat(75 * 1_024));
  t.notRegex(await overview(), /full/);
  await store.put("second", "x".repeat(10 * 1_024));
  t.regex(await overview(), /The store is almost full: 85 KiB of 100 KiB .* raise quotaBytes/);
});

test("keys are listed in pages, also if they are not text", async (t) => {
  const { cluster, user } = await visited(t);
  const store = await cluster.store();
  const keys = Array.from({ length: 150 }, (_, i) => Uint8Array.of(0xff, i));
  await store.txn({ do: [...keys, "users/ann"].map((put) => ({ put, value: "x" })) });
  t.is((await user.open("Keys", { search: "users/" })).rows.length, 1);
  await (await user.open("Keys")).follow("Next page");
  t.deepEqual([user.rows.length, user.rows[0]!.slice(0, 6)], [51, "0xff63"]);
  await (await user.press("Delete 0xff63")).press("Delete");
  t.is(await store.get(keys[0x63]!), null);
});

test("a key is changed or deleted only at the revision that the user saw", async (t) => {
  const { cluster, user } = await visited(t);
  const store = await cluster.store();
  await using lease = await store.lease({ ttlMs: 60_000 });
  await store.put("k", "1", { lease });
  await (await (await user.open("Keys")).press("Change k")).press("Change", { value: "a\r\nb" });
  t.like(await store.get("k"), { value: "a\nb", lease: lease.id });
  await user.press("Change k");
  await store.put("k", "theirs");
  t.regex((await user.press("Change", { value: "mine" })).text, /mine.*has changed/);
  await (await user.open("Keys")).press("Delete k");
  await store.put("k", "newer");
  t.regex((await user.press("Delete")).text, /Nothing was deleted/);
  t.is((await store.get("k"))?.value, "newer");
  await (await user.press("Delete k")).press("Delete");
  t.is(await store.get("k"), null);
});

test("ending the holder's session frees its lock", async (t) => {
  const { cluster, user } = await visited(t);
  const coordination = await cluster.coordination();
  const held = Promise.withResolvers<void>();
  const work = coordination.withLock("import", ({ signal }) => {
    held.resolve();
    return once(signal, "abort");
  });
  const lost = t.throwsAsync(work, { name: "LockLostError" });
  await held.promise;
  t.regex((await user.open("Sessions")).text, /holds import/);
  t.deepEqual((await user.open("Locks", { search: "j" })).rows, []);
  await (await (await user.open("Locks", { search: "imp" })).press("End session import")).press(
    "End session",
  );
  await lost;
});

test("a leadership is handed over, a node is taken out, and silence is not shown as zero [slow]", async (t) => {
  const common = { inMemory: true, listen: "tcp://127.0.0.1:*", steadyMs: 0 };
  const a = await openCluster({ ...common, id: "a" });
  const join = (id: string) => openCluster({ ...common, id, seeds: [a.host.transport.address] });
  const [b, c] = await Promise.all([join("b"), join("c")]);
  t.teardown(() => Promise.all([a, b, c].map((node) => node.close({ timeoutMs: 500 }))) as never);
  const main = () => a.status().groups.cluster!;
  await until(() => main().voters.length >= 3);
  const d = await join("d");
  t.teardown(() => d[Symbol.asyncDispose]());
  const user = new Visitor(createConsole(a, { authorize: () => "write" }));
  await (await user.open("Members")).press("Make leader b");
  t.is(b.status().groups.cluster!.leader, "b");
  await until(() => main().leader === "b");
  await (await (await user.open("Groups")).press("Hand over cluster")).press("Hand over", { value: "a" });
  t.is(main().leader, "a");
  await (await (await user.open("Members")).press("Take out d")).press("Take out");
  await until(() => !main().learners.includes("d"));
  t.regex((await user.open("Done here")).text, /the cluster \(a\)/);
  await c[Symbol.asyncDispose]();
  t.regex((await user.open("Members")).rows[2]!, /^c voter .*no answer/);
});
