// The log says where it began: a group's identity, its first state and its version.
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { smallJournal } from "./small-journal.ts";

export const list = (items = [], more = {}) =>
  stateMachine({
    initial: { items },
    apply: (state, item) => state.items.push(item),
    query: (state) => state.items.join(),
    ...more,
  });

/** `program` has what each start uses, and a test may change it. By default, n1 founds the group alone. */
export function scene(create, given = {}) {
  const program = {
    voters: (id) => (id === "n1" ? ["n1"] : []),
    machine: () => list(),
    before: () => {},
    ...given,
  };
  const [warnings, stops] = [[], {}];
  const world = new World({
    seed: 1,
    nodes: 3,
    machines: program.machines,
    async start(host) {
      host.warn = (text) => warnings.push(text);
      await program.before(host);
      const options = { group: "g", voters: program.voters(host.id), stateMachine: program.machine(host) };
      const member = await create(host, { ...smallJournal, ...options, ...program.options });
      member.on("lost-disk", () => {});
      member.on("failed", ({ error }) => (stops[host.id] = error));
      return member;
    },
  });
  const read = (id) => world.call(id, (member) => member.read(null));
  return {
    ...{ program, world, warnings, stops, read },
    write: (id, item) => world.call(id, (member) => member.propose(item)),
    grow: (on = "n1") => world.call(on, (member) => Promise.all(world.ids.map((id) => member.addVoter(id)))),
    readAll: async () => [await read("n1"), await read("n2"), await read("n3")],
    async restart(ids, change = () => {}) {
      for (const id of ids) world.crash(id);
      for (const id of ids) change(id);
      for (const id of ids) world.start(id);
      await world.until(() => ids.every((id) => world.node(id)), 1_000);
    },
    wipe(...ids) {
      return this.restart(ids, (id) => world.wipe(id));
    },
  };
}

export const all = ["n1", "n2", "n3"];
const withoutPeers = { machines: { peers: () => [] } };
export const thrice = (value) => [value, value, value];

/** The tests that every protocol must pass. */
export function testBeginning(name, create, beginFrom) {
  async function grown(given) {
    const g = scene(create, given);
    await g.write("n1", "one");
    await g.grow();
    await g.write("n2", "two");
    return g;
  }

  /** n3 stands for a refused node with the group's data. */
  for (const [founders, voters] of [
    ["two founders", () => all],
    ["a single founder", (id) => (id === "n1" ? ["n1"] : [])],
  ])
    test(`${name}: ${founders} cannot begin a group while the host names an obstacle`, async (t) => {
      let obstacle = "n3 is refused.";
      const g = scene(create, {
        voters,
        options: { needsAllFounders: false },
        before: (host) => Object.assign(host, { foundingObstacle: () => obstacle }),
      });
      g.world.crash("n3");
      await t.throwsAsync(
        g.world.call("n1", (member) => member.barrier({ timeoutMs: 11_000 })),
        { name: "TimeoutError", message: /n3 is refused/ },
      );
      t.regex(g.warnings.join(), /n3 is refused/);
      obstacle = undefined;
      t.is(await g.write("n1", "one"), 1);
    });

  test(`${name}: an obstacle keeps no empty node from joining, but refuses beginFrom`, async (t) => {
    const hosts = {};
    const before = (host) => {
      hosts[host.id] = host;
      if (host.id !== "n1") host.foundingObstacle = () => "A peer is refused.";
    };
    const g = await grown({ before });
    t.deepEqual(await g.readAll(), thrice("one,two"));
    const copy = await g.world.call("n1", (member) => Array.fromAsync(member.exportSnapshot()));
    await t.throwsAsync(
      g.world.call("n2", () => beginFrom(hosts.n2, "other", copy)),
      { name: "GroupStateError", message: "A peer is refused." },
    );
    async function* meetsPeer() {
      yield* copy.slice(0, -2);
      hosts.n1.foundingObstacle = () => "A peer was refused during the copy.";
      yield* copy.slice(-2);
    }
    await t.throwsAsync(
      g.world.call("n1", () => beginFrom(hosts.n1, "other", meetsPeer())),
      { name: "GroupStateError", message: /during the copy/ },
    );
  });

  test(`${name}: a founder without peers that begins again stops, and does not harm its former group`, async (t) => {
    const g = await grown(withoutPeers);
    const heal = g.world.partition(["n1"], ["n2", "n3"]);
    await g.wipe("n1");
    for (const item of "abcdefghijkl") await g.write("n1", item);
    await g.world.call("n1", (member) => member.addLearner("n2"));
    heal();
    await g.world.runFor(5_000);
    t.deepEqual(Object.keys(g.stops), ["n1"]);
    t.like(g.stops.n1, { name: "FirstMembersError", here: "n1", there: "n1" });
    t.regex(g.warnings.join(), /n2 and n1 have different histories/);
    g.program.voters = () => [];
    await g.wipe("n1");
    await g.grow("n2");
    t.deepEqual(await g.readAll(), thrice("one,two"));
  });

  test(`${name}: a member with a new disk may name today's voters`, async (t) => {
    const g = await grown();
    g.program.voters = () => all;
    await g.wipe("n3");
    await g.grow();
    t.deepEqual(await g.readAll(), thrice("one,two"));
    t.deepEqual(g.stops, {});
  });

  test(`${name}: without peers, a founder's folder from before the growth does not merge with the group`, async (t) => {
    const g = scene(create, withoutPeers);
    await g.write("n1", "one");
    const copy = g.world.backUp("n1");
    await g.write("n1", "two");
    await g.grow();
    const heal = g.world.partition(["n1"], ["n2", "n3"]);
    await g.restart(["n1"], (id) => g.world.restore(id, copy));
    await g.write("n1", "other");
    heal();
    await g.world.runFor(10_000);
    t.deepEqual(Object.keys(g.stops), ["n1"]);
    t.is(await g.read("n2"), "one,two");
  });

  test(`${name}: the survivor of three founders with needsAllFounders: false does not merge with their second history`, async (t) => {
    const g = scene(create, { voters: () => all, options: { snapshotEntries: 2, needsAllFounders: false } });
    for (const item of "abc") await g.write("n3", item);
    await g.world.runFor(500);
    g.world.crash("n3");
    await g.wipe("n1", "n2");
    for (const item of "vwxyz") await g.write("n1", item);
    g.world.start("n3");
    await g.world.runFor(5_000);
    t.deepEqual(Object.keys(g.stops), ["n3"]);
    t.regex(g.stops.n3.message, /different histories/);
    t.is(await g.read("n2"), "v,w,x,y,z");
  });

  test(`${name}: founders take the first state from their first leader`, async (t) => {
    const g = scene(create, { voters: () => all, machine: ({ id }) => list([id]) });
    await g.write("n1", "one");
    t.deepEqual(await g.readAll(), thrice(`${g.world.node("n1").status().leader},one`));
  });

  for (const [size, first] of Object.entries({ small: "first", large: "x".repeat(300_000) }))
    test(`${name}: a ${size} first state outlasts a release with another one`, async (t) => {
      const g = scene(create, { machine: () => list([first]), options: { commandBytesMax: 2 ** 19 } });
      await g.write("n1", "one");
      g.program.machine = () => list(["second"]);
      await g.restart(all);
      await g.grow();
      t.true((await g.readAll()).every((items) => items === `${first},one`));
    });

  test(`${name}: a member stops before a command of a later version, and goes on after its upgrade`, async (t) => {
    const next = () => list([], { version: 1, versionOf: (item) => Number(item === "new") });
    const g = await grown({ machine: next });
    g.world.crash("n3");
    await g.write("n2", "new");
    const applied = [];
    g.program.machine = () =>
      list([], { apply: (state, item) => applied.push(item) && state.items.push(item) });
    g.world.start("n3");
    await g.world.runFor(5_000);
    t.deepEqual(applied, ["two"], "its first snapshot has the first command");
    t.like(g.world.failures, [{ error: { name: "NewerDataError" } }]);
    g.program.machine = next;
    await g.restart(["n3"]);
    t.is(await g.read("n3"), "one,two,new");
  });

  test(`${name}: a third release renames the field that the second has added`, async (t) => {
    const release = (version, initial) => () =>
      stateMachine({
        initial,
        version,
        versionOf: (command) => ["nothing", "fee", "rename"].indexOf(command),
        apply(state, command) {
          if (command === "fee") state.fees++;
          if (command !== "rename") return;
          state.charges = state.fees;
          delete state.fees;
        },
        query: (state) => state,
      });
    const g = scene(create, { machine: release(0, { total: 0 }) });
    await g.write("n1", "nothing");
    g.program.machine = release(1, { total: 0, fees: 10 });
    await g.restart(all);
    await g.write("n1", "fee");
    await g.world.runFor(500);
    const index = g.world.node("n1").status().snapshotIndex;
    await g.write("n1", "fee");
    await g.world.runFor(500);
    t.is(g.world.node("n1").status().snapshotIndex, index);
    g.program.machine = release(2, { total: 0, charges: 0 });
    await g.restart(all);
    await g.grow();
    await g.write("n1", "rename");
    t.deepEqual(await g.readAll(), thrice({ total: 0, charges: 12 }));
  });

  test(`${name}: a follower takes and exports a snapshot, from which another group begins`, async (t) => {
    const g = await grown();
    const { index } = await g.world.call("n3", (member) => member.takeSnapshot());
    t.like(g.world.node("n3").status(), { snapshotIndex: index, commitIndex: index });
    await g.write("n1", "three");
    const chunks = await g.world.call("n3", (member) => Array.fromAsync(member.exportSnapshot()));
    const next = scene(create, { before: (host) => host.id === "n1" && beginFrom(host, "g", chunks) });
    await next.write("n1", "four");
    await next.grow();
    t.deepEqual(await next.readAll(), thrice("one,two,three,four"));
    await next.restart(["n1"]);
    t.like(next.world.failures, [{ error: { name: "GroupStateError" } }]);
  });
}
