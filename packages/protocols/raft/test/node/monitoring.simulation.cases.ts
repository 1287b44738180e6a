import { all, list, scene } from "@coterie/consensus-suites/test/beginning";
import { prometheusMetrics } from "@coterie/host";
import test from "ava";
import { createRaft, createRaftGroups } from "../../src/index.ts";

function watched(given) {
  const lines = [];
  const before = (host) => (host.info = (_, fields) => lines.push({ node: host.id, ...fields }));
  const g = scene(createRaft, { before, ...given });
  const linesOf = (id) =>
    lines.filter(({ node }) => node === id).map(({ event, peer }) => `${event} ${peer}`);
  const scraped = (id, series) =>
    prometheusMetrics(g.world.host(id)).split(`\ncoterie_${series} `)[1]?.split("\n")[0];
  return { ...g, lines, linesOf, scraped };
}

test("a follower logs its lost leader and the new one, once each", async (t) => {
  const g = watched({ voters: () => all });
  await g.write("n1", "x");
  await g.world.runFor(500);
  const { leader } = g.world.node("n1").status();
  const follower = all.find((id) => id !== leader);
  t.deepEqual(g.linesOf(follower), [`leader ${leader}`]);
  g.world.crash(leader);
  await g.world.runFor(10_000);
  const next = g.world.node(follower).status().leader;
  t.deepEqual(g.linesOf(follower).slice(1), [
    `leader-lost ${leader}`,
    `leader ${next}`,
    ...(next === follower ? [`member-silent ${leader}`] : []),
  ]);
  t.true(g.lines.every(({ group }) => group === "g"));
});

test("a change of voters and an installed snapshot are logged, and a restart repeats neither", async (t) => {
  const g = watched({ options: { snapshotEntries: 2, trailingEntries: 0 } });
  for (const item of "abcdefghijklmnop") await g.write("n1", item);
  await g.world.runFor(500);
  await g.world.call("n1", (member) => member.addVoter("n2"));
  await g.world.runFor(500);
  t.deepEqual(g.linesOf("n1"), ["leader n1", "voters n2"]);
  t.true(g.linesOf("n2").includes("snapshot n1"));
  await g.world.call("n1", (member) => member.addVoter("n3").then(() => member.remove("n3")));
  await g.world.runFor(500);
  g.lines.length = 0;
  await g.restart(["n1", "n2"]);
  await g.write("n1", "q");
  t.true(g.lines.length > 0 && g.lines.every(({ event }) => event.startsWith("leader")));
});

test("a change of voters that has not committed is not logged", async (t) => {
  const g = watched({ voters: () => all });
  await g.write("n1", "x");
  await g.world.runFor(500);
  const { leader } = g.world.node("n1").status();
  for (const id of all) if (id !== leader) g.world.crash(id);
  await t.throwsAsync(g.world.call(leader, (member) => member.remove(leader)));
  t.false(g.world.node(leader).status().voters.includes(leader));
  t.false(g.lines.some(({ event }) => event === "voters"));
});

test("the metrics show a follower's lag, the writes' durations and a lost majority", async (t) => {
  const g = watched({ voters: () => all });
  await g.write("n1", "x");
  await g.world.runFor(500);
  const { leader } = g.world.node("n1").status();
  const [slow, other] = all.filter((id) => id !== leader);
  const lagOf = (peer) => g.scraped(leader, `group_follower_lag_entries{group="g",peer="${peer}"}`);
  g.world.crash(slow);
  for (const item of "abc") await g.write(other, item);
  await g.world.runFor(500);
  t.deepEqual([lagOf(slow), lagOf(other)], ["3", "0"]);
  t.is(g.scraped(other, 'write_duration_seconds_count{group="g"}'), other === "n1" ? "4" : "3");
  t.is(g.scraped(leader, 'group_has_leader{group="g"}'), "1");
  g.world.crash(other);
  await g.world.runFor(10_000);
  t.is(g.scraped(leader, 'group_has_leader{group="g"}'), "0");
  t.is(lagOf(slow), undefined);
});

test("groups that share a journal have series until they close, and no keys in host.metrics()", async (t) => {
  const g = watched();
  await g.write("n1", "x");
  await g.world.call("n1", async (single) => {
    const host = g.world.host("n1");
    const leaders = () => prometheusMetrics(host).match(/(?<=^coterie_group_has_leader{group=")\w+/gm);
    const groups = await createRaftGroups(host);
    const keys = Object.keys(host.metrics());
    for (const name of "ab") await groups.open(name, { voters: ["n1"], stateMachine: list() });
    t.deepEqual(Object.keys(host.metrics()), keys);
    t.deepEqual(leaders(), ["g", "a", "b"]);
    t.regex(prometheusMetrics(host), /^coterie_raft_last_index{group="a"}/m);
    await groups.close("a");
    await single.close();
    t.deepEqual(leaders(), ["b"]);
    await groups.close();
    t.notRegex(prometheusMetrics(host), /group/);
  });
});
