// Groups that are destroyed, that stay closed while their machines are replaced, or that begin without a peer.
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";

const counting = stateMachine({
  initial: { total: 0 },
  apply: (state, add) => (state.total += add),
  query: (state) => state.total,
});
const abc = ["a", "b", "c"];

/** Hosts that open, close and destroy their groups on request, with or without a shared journal. */
class Site {
  readonly world: World;

  constructor({ create, createGroups }, isShared: boolean, nodes = abc, more = {}) {
    async function start(host) {
      const groups = isShared ? await createGroups(host) : undefined;
      const members = new Map();
      async function open(group, voters) {
        const options = { voters, stateMachine: counting };
        members.set(group, await (groups?.open(group, options) ?? create(host, { ...options, group })));
        members.get(group).on("lost-disk", () => {});
      }
      const destroy = (group, options) =>
        groups?.destroy(group, options) ?? members.get(group).destroy(options);
      return { groups, members, open, destroy };
    }
    this.world = new World({ seed: 1, nodes, start, ...more });
  }

  async on(ids, act): Promise<unknown[]> {
    const results = [];
    for (const id of ids) {
      await this.world.until(() => this.world.node(id) !== undefined, 5_000);
      results.push(await this.world.call(id, async (node) => act(node)));
    }
    return results;
  }

  async open(group, ids = abc, voters = ids): Promise<void> {
    await this.on(ids, (node) => node.open(group, voters));
  }

  async call(id, group, act): Promise<unknown> {
    return (await this.on([id], ({ members }) => act(members.get(group))))[0];
  }

  async begin(group, ids = abc): Promise<void> {
    await this.open(group, ids);
    await this.call(ids[0], group, (member) => member.propose(100));
    await this.world.runFor(500);
  }

  read(id, group): Promise<unknown> {
    return this.call(id, group, (member) => member.read());
  }

  async close(group, ids = abc): Promise<void> {
    await this.on(ids, ({ members }) => members.get(group).close());
  }

  /** Restarts a node, on an empty folder or a copy if `how` says so. */
  restart(id, how?: "emptied" | "moved"): void {
    const { world } = this;
    world.crash(id, "process");
    if (how === "emptied") world.wipe(id);
    if (how === "moved") world.restore(id, world.backUp(id));
    world.start(id);
  }

  /** Replaces the folders one at a time, and waits for the group `main`. */
  async replaceAll(how: "emptied" | "moved"): Promise<void> {
    for (const id of abc) {
      this.restart(id, how);
      await this.open("main", [id], abc);
      await this.read(id, "main");
    }
  }
}

export function testClosedGroups(name: string, create, createGroups): void {
  const protocol = { create, createGroups };
  for (const isShared of [true, false]) {
    const title = `${name}, ${isShared ? "shared" : "own"} journal`;
    testDestroying(title, (...more) => new Site(protocol, isShared, ...more));
    testReplacing(title, (...more) => new Site(protocol, isShared, ...more));
  }
  testShared(name, (...more) => new Site(protocol, true, ...more));
}

function testDestroying(title: string, siteOf: (...more) => Site): void {
  test(`${title}: a group that its hosts reset one after the other is empty each time`, async (t) => {
    const site = siteOf();
    await site.begin("room");
    for (const gapMs of [0, 5, 100, 3_000]) {
      for (const id of abc) {
        await site.on([id], (node) => node.destroy("room"));
        if (gapMs === 3_000) site.restart(id);
        await site.open("room", [id], abc);
        await site.world.runFor(gapMs);
      }
      for (const id of abc) t.is(await site.read(id, "room"), 0, `${gapMs} ms`);
      await site.call("a", "room", (room) => room.propose(100));
    }
  });

  test(`${title}: a destroyed voter names the hosts that have the group, and returns once it is added again`, async (t) => {
    const site = siteOf();
    await site.begin("room");
    await site.on(["c"], (node) => node.destroy("room"));
    await site.open("room", ["c"], abc);
    await t.throwsAsync(site.read("c", "room"), { message: /c has destroyed this group, but a, b still/ });
    await site.call("a", "room", (room) => room.removeVoter("c").then(() => room.addVoter("c")));
    t.is(await site.read("c", "room"), 100);
    await site.on(["c"], (node) => node.destroy("room"));
    await site.open("room", ["c"], abc);
    await site.on(["c"], (node) => node.destroy("room", { rejoins: true }));
    await site.open("room", ["c"], abc);
    t.is(await site.read("c", "room"), 100);
  });

  test(`${title}: a destroyed voter that knows no voters says how to fetch its data again`, async (t) => {
    const site = siteOf();
    await site.begin("room");
    await site.world.runFor(5_000);
    await site.on(["c"], (node) => node.destroy("room"));
    await site.open("room", ["c"], []);
    await t.throwsAsync(site.read("c", "room"), { message: /rejoins: true/ });
    await site.world.runFor(10_000);
    t.is(site.world.warnings.filter(({ text }) => /stays empty.*rejoins: true/.test(text)).length, 1);
    await site.on(["c"], (node) => node.destroy("room", { rejoins: true }));
    await site.open("room", ["c"], []);
    await site.call("a", "room", (room) => room.propose(1));
    t.is(await site.read("c", "room"), 101);
  });
}

function testReplacing(title: string, siteOf: (...more) => Site): void {
  test(`${title}: a closed group whose machines were all replaced begins again only once it is destroyed`, async (t) => {
    const site = siteOf();
    for (const group of ["main", "tenant"]) await site.begin(group);
    await site.close("tenant");
    await site.replaceAll("emptied");
    await site.replaceAll("emptied");
    await site.world.runFor(11_000);
    t.true(site.world.warnings.some(({ text }) => /closed groups .*tenant/.test(text)));
    await site.open("tenant");
    await t.throwsAsync(site.read("a", "tenant"), { message: /has run before, with a, b, c/ });
    for (const id of abc) {
      await site.on([id], (node) => node.destroy("tenant"));
      await site.open("tenant", [id], abc);
      await site.world.runFor(2_000);
    }
    t.is(await site.read("a", "tenant"), 0);
  });

  test(`${title}: a closed group is also inherited from adopted folders`, async (t) => {
    const site = siteOf();
    const { world } = site;
    for (const group of ["main", "tenant"]) await site.begin(group);
    for (const id of abc) world.crash(id, "process");
    for (const id of abc) {
      world.restore(id, world.backUp(id));
      world.adopt(id);
      world.start(id);
    }
    await site.open("main");
    t.is(await site.read("a", "main"), 100);
    await site.replaceAll("emptied");
    await site.open("tenant");
    await t.throwsAsync(site.read("a", "tenant"), { message: /has run before/ });
  });

  test(`${title}: an inherited name is free once the members that had the group have destroyed it`, async (t) => {
    const site = siteOf();
    for (const group of ["main", "tenant"]) await site.begin(group);
    await site.close("tenant");
    site.restart("a", "emptied");
    await site.open("main", ["a"], abc);
    await site.read("a", "main");
    await site.on(["b", "c"], (node) => node.destroy("tenant"));
    await site.open("tenant");
    t.is(await site.read("a", "tenant"), 0);
  });

  test(`${title}: a group of two goes on with one moved folder, but not with two, or an empty one`, async (t) => {
    const pair = ["a", "b"];
    const site = siteOf(pair);
    await site.begin("sum", pair);
    const restart = async (id, how) => {
      site.restart(id, how);
      await site.open("sum", [id], pair);
    };
    for (const [id, total] of [
      ["a", 101],
      ["b", 102],
      ["b", 103],
      ["a", 104],
    ]) {
      await restart(id, "moved");
      t.is(await site.call(id, "sum", (sum) => sum.propose(1)), total);
      t.is(await site.call(id, "sum", (sum) => sum.status().lostDiskSeenBy), undefined);
      await site.world.runFor(500);
    }
    await restart("a", "emptied");
    await t.throwsAsync(site.read("b", "sum"), { name: "TimeoutError" });
    await restart("b", "moved");
    await t.throwsAsync(site.read("b", "sum"), { name: "TimeoutError" });
  });
}

function testShared(name: string, siteOf: (...more) => Site): void {
  for (const how of ["emptied", "moved"])
    test(`${name}: a folder that is ${how} lists its closed groups until they have caught up`, async (t) => {
      const site = siteOf();
      await site.begin("tenant");
      await site.close("tenant");
      const lists = async (id) => (await site.on([id], ({ groups }) => [groups.stored, groups.missing]))[0];
      for (const id of abc) {
        site.restart(id, how);
        await site.world.runFor(1_000);
        t.deepEqual(await lists(id), [["tenant"], ["tenant"]]);
        await site.open("tenant");
        t.is(await site.read(id, "tenant"), 100);
        await site.world.runFor(500);
        await site.close("tenant");
        t.deepEqual(await lists(id), [["tenant"], []]);
      }
    });

  test(`${name}: a former member does not hand on a group that its members have destroyed`, async (t) => {
    const site = siteOf();
    const pair = ["a", "b"];
    await site.begin("tenant");
    await site.call("a", "tenant", (tenant) => tenant.removeVoter("c"));
    await site.world.runFor(1_000);
    const replace = async (id) => {
      site.restart(id, "emptied");
      await site.world.runFor(1_000);
    };
    await replace("c");
    await site.on(pair, (node) => node.destroy("tenant"));
    for (const id of pair) await replace(id);
    t.deepEqual(await site.on(abc, ({ groups }) => groups.stored), [[], [], []]);
    await site.open("tenant", pair);
    t.is(await site.read("a", "tenant"), 0);
  });

  test(`${name}: a reset empties a learner too, and may change the voters`, async (t) => {
    const site = siteOf();
    await site.begin("room", ["a", "b"]);
    await site.open("room", ["c"], []);
    const leader = await site.call("a", "room", (room) => room.status().leader);
    await site.call(leader, "room", (room) => room.addLearner("c"));
    t.is(await site.read("c", "room"), 100);
    for (const id of ["c", "a", "b"]) {
      await site.on([id], (node) => node.destroy("room"));
      await site.open("room", [id], abc);
      await site.world.runFor(2_000);
    }
    for (const id of abc) t.is(await site.read(id, "room"), 0);
  });

  test(`${name}: new groups begin without a peer that was removed and does not answer`, async (t) => {
    const site = siteOf([...abc, "d"]);
    await site.begin("main");
    site.world.crash("c");
    site.restart("d", "emptied");
    await site.open("main", ["d"], []);
    await site.call("a", "main", (main) => main.removeVoter("c").then(() => main.addVoter("d")));
    await site.begin("tenant", ["a", "b", "d"]);
    await site.on(["a", "b", "d"], (node) => node.destroy("tenant"));
    await site.begin("tenant", ["a", "b", "d"]);
    t.is(await site.read("d", "tenant"), 100);
  });

  test(`${name}: new groups also begin without a peer that was removed after all folders were replaced`, async (t) => {
    const site = siteOf();
    await site.begin("main");
    for (const id of abc) {
      site.restart(id, "emptied");
      await site.open("main", [id], abc);
      await site.world.runFor(3_000);
    }
    site.world.crash("c");
    await site.call("a", "main", (main) => main.removeVoter("c"));
    await site.begin("tenant", ["a", "b"]);
    t.is(await site.read("b", "tenant"), 100);
  });

  test(`${name}: a new host begins a group of its own without a removed peer that it has never met`, async (t) => {
    const peers = (id, all) => (id === "d" ? all : abc);
    const site = siteOf([...abc, "d"], { machines: { peers } });
    site.world.crash("d");
    await site.begin("main");
    site.world.crash("c");
    site.world.start("d");
    await site.open("main", ["d"], []);
    await site.call("a", "main", (main) => main.addVoter("d").then(() => main.removeVoter("c")));
    await site.begin("own", ["d"]);
    t.is(await site.read("d", "own"), 100);
  });

  test(`${name}: an emptied founder waits for a removed peer that may have its group`, async (t) => {
    const site = siteOf();
    await site.begin("main");
    await site.begin("grown", ["a"]);
    await site.open("grown", ["c"], []);
    await site.call("a", "grown", (grown) => grown.addVoter("c"));
    await site.call("a", "main", (main) => main.removeVoter("c").then(() => main.removeVoter("a")));
    site.world.crash("c");
    site.restart("a", "emptied");
    await site.open("main", ["a"], []);
    await site.call("b", "main", (main) => main.addVoter("a"));
    await site.open("grown", ["a"]);
    await t.throwsAsync(site.read("a", "grown"), { message: /no answer from c/ });
  });

  test(`${name}: an old copy in a group of two waits while a third voter may know better`, async (t) => {
    const site = siteOf();
    const { world } = site;
    await site.begin("sum", ["a", "b"]);
    await site.open("sum", ["c"], []);
    await site.call("b", "sum", (sum) => sum.transferLeadership("b").then(() => sum.addLearner("c")));
    await world.runFor(500);
    const copy = world.backUp("b");
    world.crash("a", "process");
    await site.call("b", "sum", (sum) => sum.promote("c").then(() => sum.propose(1)));
    for (const id of ["b", "c"]) world.crash(id, "process");
    world.restore("b", copy);
    for (const id of ["a", "b"]) world.start(id);
    await site.open("sum", ["a", "b"]);
    await t.throwsAsync(site.read("b", "sum"), { message: /third voter.*no answer from c/ });
  });
}
