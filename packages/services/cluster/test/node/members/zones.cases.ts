import { seededRandom } from "@coterie/host";
import { calmNetwork } from "@coterie/simulation";
import test from "ava";
import { nextChange } from "../../../src/core/next-change.ts";
import { settingsOf } from "../../../src/settings/settings.ts";
import { addressOf, founders, greeting, Nodes, together } from "../../support/nodes.ts";

const settings = { votersMax: 3, steadyMs: 10_000, replaceAfterMs: 60_000, forgetAfterMs: 600_000 };

/** A node is its id, its zone as a digit, and its traits: down `-`, for long `_`, new `*`, leaving `>`, back `^`, leader `!`. */
const nodeOf = (text) => ({
  id: text[0],
  zone: text.match(/\d/)?.[0],
  isAlive: !/[-_]/.test(text),
  forMs: text.includes("_") ? 60_000 : text.includes("*") ? 9_999 : 59_999,
  isLeaving: text.includes(">"),
  wasAway: text.includes("^"),
  isLeader: text.includes("!"),
  hasCaughtUp: true,
});

function votersAfter(nodes, voters, votersMax, preferred) {
  const learners = nodes.map(({ id }) => id).filter((id) => !voters.includes(id));
  const change = nextChange({ voters, learners }, nodes, { ...settings, votersMax }, preferred);
  return change && (change.voters ?? voters.map((id) => (id === change.leaving ? change.joining : id)));
}

test("zones: a vote goes to the zone with the fewest voters, and moves only if that helps", (t) => {
  for (const [group, wanted, preferred, votersMax = 3] of [
    ["a1 | b1 c2 d2 e3", "ace"],
    ["a1 b2 c3 | d1 e1 f2", "abcdf", undefined, 5],
    ["a1 b2 c3_ | d1 e f3", "abf"],
    ["a1 b2 c3_ | d1 e", "abe"],
    ["a1 b2 c3_ | d1", "abd"],
    ["a1 b2 c3> | d1 e3", "abe"],
    ["a1 b2 c3> | d1* e3*", "abe"],
    ["a1 b1 c2 | d3", "acd"],
    ["a1 b1! c2 | d3", "bcd"],
    ["a1 b1 c1 | d2", "abd"],
    ["a1 b1 c2 | d2", undefined],
    ["a1 b1 c2 | d3*", undefined],
    ["a1 b1 c2 | d3^", undefined],
    ["a1 b1 c2- | d3", undefined],
    ["a1 b1 c2* | d3", undefined],
    ["a1 b1 c1 | d", undefined],
    ["a b c | d1 e2", undefined],
    ["a1 b1 c2 | d3", undefined, "abc"],
    ["a1 b2 c3 | d1", "abd", "abd"],
    ["a1 b2 c3 | d2 e1", "bce", "cde"],
  ]) {
    const [voting, spare] = group.split("|").map((part) => part.match(/\S+/g).map(nodeOf));
    const voters = voting.map(({ id }) => id);
    const next = votersAfter([...voting, ...spare], voters, votersMax, preferred && [...preferred]);
    t.is(next?.toSorted().join(""), wanted, group);
  }
});

test("zones: the moves end, and then no zone has a majority if there are enough nodes elsewhere", (t) => {
  const random = seededRandom(1);
  let moves = 0;
  for (let i = 0; i < 500; i++) {
    const count = [3, 5, 7][random.between(0, 2)];
    const nodes = [..."abcdefghi"].map((id) => nodeOf(`${id}${random.between(1, 4)}`));
    let voters = nodes.slice(0, count).map(({ id }) => id);
    for (let step = 0; step < count; step++) {
      const next = votersAfter(nodes, voters, count);
      moves += Number(next !== undefined);
      voters = next ?? voters;
    }
    t.is(votersAfter(nodes, voters, count), undefined);
    const zones = Object.values(Object.groupBy(nodes, ({ zone }) => zone));
    const minority = (count - 1) / 2;
    const isPossible = zones.reduce((sum, { length }) => sum + Math.min(length, minority), 0) >= count;
    const most = Math.max(...zones.map((zone) => zone.filter(({ id }) => voters.includes(id)).length));
    t.is(most <= minority, isPossible, JSON.stringify({ nodes, voters }));
  }
  t.true(moves > 100);
});

test("zones: the option wins over the variable, an empty name is no zone, and a wrong name is refused", (t) => {
  t.is(settingsOf({}, { COTERIE_ZONE: '"eu-west-1a"' }).zone, "eu-west-1a");
  t.is(settingsOf({ zone: "rack/7" }, { COTERIE_ZONE: "b" }).zone, "rack/7");
  t.is(settingsOf({ zone: "" }, { COTERIE_ZONE: "" }).zone, undefined);
  for (const zone of ["$(ZONE)", "x".repeat(65), 1])
    t.throws(() => settingsOf({ zone }, {}), { code: "CLUSTER_OPTION", message: /COTERIE_ZONE/ });
});

test("zones: the preferred zone comes from the option or the variable, and a wrong name is refused", (t) => {
  t.is(settingsOf({}, { COTERIE_PREFERRED_ZONE: "west" }).preferredZone, "west");
  t.is(settingsOf({ preferredZone: "east" }, { COTERIE_PREFERRED_ZONE: "west" }).preferredZone, "east");
  const refusal = { code: "CLUSTER_OPTION", message: /COTERIE_PREFERRED_ZONE/ };
  t.throws(() => settingsOf({ preferredZone: "a b" }, {}), refusal);
});

test("zones: the preferred zone gets a vote and all leaders, except while its links are very slow [slow]", async (t) => {
  const nodes = new Nodes("preferred", [..."abcd"]);
  const { world } = nodes;
  for (const id of "abcd")
    await nodes.start(id, {
      ...(id === "d" ? { founders: [], seeds: [addressOf("a")] } : together),
      ...{ steadyMs: 2_000, zone: `zone-${id}`, preferredZone: "zone-d" },
    });
  t.true(await nodes.up(..."abcd"));
  await nodes.ask("b", async (cluster) => (await cluster.store()).put("greeting", "hello"));
  const groups = () => Object.values(world.node("a").status().groups);
  const ledByD = () => groups().map(({ leader }) => leader === "d");
  const decisions = () =>
    world
      .node("a")
      .status()
      .decisions.map(({ text }) => text)
      .join("\n");
  await world.runFor(30_000);
  t.deepEqual(ledByD(), [true, true], decisions());
  t.regex(decisions(), /zone-d had no voter.*because d is in the preferred zone/s);

  const setLinks = (minMs) => {
    for (const id of founders)
      world.network.remodel([id, "d"], { ...calmNetwork, delay: { minMs, meanMs: 1 } });
  };
  setLinks(400);
  await world.runFor(30_000);
  t.deepEqual(ledByD(), [false, false]);
  t.regex(decisions(), /Node d has handed .* because its links are slow/);
  t.regex(world.node("a").prometheus(), /^coterie_peer_round_trip_seconds{peer="d"} 0\.80/m);
  const terms = groups().map(({ term }) => term);
  await world.runFor(70_000);
  t.deepEqual(
    groups().map(({ term }) => term),
    terms,
  );

  setLinks(40);
  await world.runFor(20_000);
  t.deepEqual(ledByD(), [true, true]);
});

test("zones: a preferred zone without nodes is reported once", async (t) => {
  const nodes = new Nodes("misspelled", ["a"]);
  await nodes.start("a", { founders: ["a"], zone: "west", preferredZone: "wset", replaceAfterMs: 5_000 });
  await nodes.world.runFor(15_000);
  const { decisions } = nodes.world.node("a").status();
  t.is(decisions.filter(({ text }) => text.includes("No node is in the preferred zone wset")).length, 1);
});

test("zones: a cluster that began in one zone spreads, survives the loss of that zone, and spreads again [slow]", async (t) => {
  const zones = { a: "north", b: "north", c: "north", d: "south", e: "south", f: "west" };
  const nodes = new Nodes("zones", Object.keys(zones));
  const { world } = nodes;
  const timing = { steadyMs: 2_000, replaceAfterMs: 20_000 };
  const start = (id) =>
    nodes.start(id, {
      ...(founders.includes(id) ? together : { founders: [], seeds: ["a", "d"].map(addressOf) }),
      ...{ ...timing, zone: zones[id] },
    });
  const spreadOf = (group) => nodes.votersOf("d", group).map((id) => zones[id]);
  const spreads = async (wanted) => {
    const isSpread = () => ["cluster", "store"].every((group) => spreadOf(group).join(" ") === wanted);
    t.true(await world.until(isSpread, 90_000), `${nodes.decisions}`);
    await world.runFor(2_000);
  };
  const critical = () =>
    world
      .node("d")
      .status()
      .zones.flatMap(({ name, isCritical }) => (isCritical ? [name] : []));

  for (const id of "abcde") await start(id);
  t.true(await nodes.up(..."abcde"));
  await nodes.ask("d", async (cluster) => (await cluster.store()).put("greeting", "hello"));
  await spreads("north north south");
  t.deepEqual(critical(), ["north"]);
  t.like(world.node("d").metrics(), { cluster_zones: 2, cluster_zones_critical: 1 });

  await start("f");
  await spreads("north south west");
  t.deepEqual(critical(), []);
  t.deepEqual(world.node("f").status().zones[1], { name: "south", nodes: ["d", "e"], isCritical: false });

  for (const id of founders) world.crash(id);
  await nodes.ask("f", async (cluster) => (await cluster.store()).put("greeting", "still here"));
  await spreads("south south west");
  t.deepEqual(critical(), ["south"]);

  await start("a");
  t.true(await nodes.up("a"));
  await world.runFor(10_000);
  t.deepEqual(spreadOf("cluster"), ["south", "south", "west"], "a zone that was down must prove itself");
  await spreads("north south west");
  const decided = nodes.decisions.length;
  await world.runFor(30_000);
  t.deepEqual(nodes.decisions.slice(decided), []);
  t.is(await nodes.ask("a", greeting), "still here");
});
