// The operator's operations, with a fault at each step. Each test acts on a success at once, and then reads all services.
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { buffer } from "node:stream/consumers";
import { createMembership } from "@coterie/gossip";
import { claim } from "@coterie/host/internal";
import { faultAtEveryStep, World } from "@coterie/simulation";
import { allTrials, depth, isShort } from "@coterie/test-support";
import test from "ava";
import { startCluster } from "../../../src/node/start-cluster.ts";
import { recoverOn } from "../../../src/recovery/recovery.ts";
import { addressOf, founders, together } from "../../support/nodes.ts";

const joining = { founders: [], seeds: founders.map(addressOf) };
const wait = { timeoutMs: 60_000 };

/** A world whose processes open the cluster if `settings` has their id. A process exits if that fails. */
function machines(ids, settings) {
  const start = (host) => {
    const own = settings[host.id];
    if (!own) return { host };
    const membership = createMembership(host, { seeds: own.seeds ?? [] });
    const opening = startCluster(host, membership, { steadyMs: 0, log() {}, ...own });
    const node = { host, opening, isOpen: false };
    opening.then(
      () => (node.isOpen = true),
      (error) => host.fail(error),
    );
    return node;
  };
  const world = new World({ seed: 1, nodes: ids, start });
  const ask = (id, act) => world.call(id, async ({ opening }) => act(await opening), 120_000);
  /** Ends a node for good, even if a restart is planned. */
  const lose = (...lost) => {
    for (const id of lost) {
      settings[id] = undefined;
      world.crash(id);
      world.wipe(id);
    }
  };
  const restart = (id, own = settings[id]) => {
    settings[id] = own;
    world.crash(id);
    world.start(id);
  };
  return { world, settings, ask, lose, restart };
}

/** Another world with only this node, and a copy of its disk. */
function copyOf(world, id, own) {
  const copy = machines([id], { [id]: own });
  copy.world.crash(id);
  copy.world.platter(id).restore(world.platter(id).copy());
  // The node goes on counting its starts.
  while (copy.world.incarnationOf(id) <= world.incarnationOf(id)) copy.restart(id);
  return copy;
}

/** What `createHost` does to a node's folder. `born` differs in each copy of the folder. */
const claimOn = ({ id, disk }, born = "1") =>
  claim(disk, "folder", { cluster: "c", id, birthOf: async () => born, drawn: "mark" });

/** Three founders and these spares. All services have the item `old`. */
async function running(...spares) {
  const scene = machines(
    [...founders, ...spares],
    Object.fromEntries([...founders.map((id) => [id, together]), ...spares.map((id) => [id, joining])]),
  );
  await scene.ask("a", (cluster) => add(cluster, "old"));
  for (const id of scene.world.ids) await scene.ask(id, (cluster) => cluster.ready(wait));
  return scene;
}

/** Adds an item to each service. Returns the numbers that the services have given out. */
async function add(cluster, item) {
  const all = await cluster.services(["store", "queues", "coordination", "documents"], wait);
  const [revision, message, token] = await Promise.all([
    all.store.put(item, item, wait),
    all.queues.open("items").then((queue) => queue.put(item, wait)),
    all.coordination.withLock(
      item,
      async ({ token }) => {
        await all.coordination.files.write(`/${item}`, item, wait);
        return token;
      },
      wait,
    ),
    all.documents.use(item, (text) => text.insert(0, item)),
  ]);
  return { revision, message, token };
}

/** The items of each service. */
async function itemsOf(cluster) {
  const all = await cluster.services(["store", "queues", "coordination", "documents"], wait);
  const documents = await Array.fromAsync(all.documents.export(), ({ name }) =>
    all.documents.use(name, String),
  );
  return [
    (await all.store.range({ prefix: "" }, wait)).entries.map(({ value }) => value),
    (await (await all.queues.open("items")).peek(wait)).map(({ body }) => body),
    [...(await all.coordination.files.list("/", wait)).names],
    documents,
  ].map((items) => items.sort());
}

/** Throws unless all services have exactly these items, accept another one, and give out no number again. */
async function demandItems({ ask }, id, items, earlier = {}) {
  deepEqual(await ask(id, itemsOf), Array(4).fill(items.toSorted()));
  const later = await ask(id, (cluster) => add(cluster, "later"));
  for (const name in earlier)
    ok(later[name] > earlier[name], `${name} ${later[name]} follows ${earlier[name]}`);
}

const restoring = (bytes) => ({
  founders: ["a"],
  async *restore() {
    yield bytes;
  },
});

/**
 * A trial with a whole cluster takes half a second, so a usual run tries only these faults at the steps that match. The tests of
 * Raft try the other steps of a group. `EVERY_PLACE=1` tries all faults at all steps.
 */
const sampled = (pattern, faults, trialsMax = 100) =>
  process.env.EVERY_PLACE
    ? { faults: ["kill", "power", "blackout", "error", "slow", "twice"] }
    : { faults, trialsMax, only: ({ text }) => pattern.test(text) };

test.serial("a backup has everything that was acknowledged before it [slow]", async (t) => {
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    async prepare() {
      const scene = await running();
      await scene.ask("a", (cluster) => cluster.transferLeadership({ to: "a" }));
      await scene.ask("a", (cluster) => cluster.transferLeadership({ group: "queues", to: "b" }));
      // The node that takes the backup has missed the last writes.
      const mend = scene.world.partition(["c"], ["a", "b"]);
      const numbers = await scene.ask("b", (cluster) => add(cluster, "new"));
      await scene.world.runFor(300);
      mend();
      return { ...scene, at: "c", secondAt: "a", numbers };
    },
    call: async ({ opening }) => buffer((await opening).backup()),
    async check(_, { numbers }, { outcomes }) {
      for (const { value } of outcomes.filter(({ is }) => is === "value"))
        await demandItems(machines(["a"], { a: restoring(value) }), "a", ["old", "new"], numbers);
    },
    ...sampled(/^send .*calls/, ["slow", "twice"], 4),
  });
  t.true(counts.faults.twice > 1);
});

test.serial(
  "a restore serves all of the backup or nothing, and is not needed again once it has succeeded [slow]",
  async (t) => {
    const old = machines(["a"], { a: { founders: ["a"] } });
    const numbers = await old.ask("a", (cluster) => add(cluster, "old"));
    const bytes = await old.ask("a", (cluster) => buffer(cluster.backup()));
    let refused = 0;
    const counts = await faultAtEveryStep({
      trialsMax: allTrials,
      prepare: async () => ({ ...machines(["a"], { a: restoring(bytes) }), at: "a" }),
      call: ({ opening }) => opening,
      atOnce(_, { settings }, trial) {
        settings.a = { founders: ["a"] };
        trial.cutPower();
      },
      async failed(_, { world }) {
        // An operator starts a copy of the folder without the backup.
        const copy = copyOf(world, "a", { founders: ["a"] });
        await copy.world.runFor(200);
        if (copy.world.isUp("a"))
          match(JSON.stringify(await copy.ask("a", itemsOf)), /^\[(\[\],?){4}\]$|^\[(\["old"\],?){4}\]$/);
        else match(copy.world.failures[0].error.message, /restore .* was interrupted/, String(++refused));
      },
      async check(_, scene) {
        // Before any call could begin a service again.
        await scene.ask("a", (cluster) => cluster.ready(wait));
        equal(await scene.ask("a", (cluster) => cluster.status().services.length), 4);
        await demandItems(scene, "a", ["old"], numbers);
      },
      ...sampled(/^sync .*(origin~.draft|snapshot.draft|\.journal)/, ["power"]),
    });
    t.true(refused > 0 && refused < counts.trials);
  },
);

test.serial("founders begin one cluster, whose first write survives the loss of a node [slow]", async (t) => {
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    prepare: async () => ({
      ...machines(founders, { a: together, b: together, c: together }),
      at: "a",
      secondAt: "b",
    }),
    call: async ({ opening }) => (await (await opening).store()).put("first", "kept"),
    atOnce: (_value, _scene, trial) => trial.cutPower(),
    async check(_, { ask, lose }) {
      for (const id of founders) await ask(id, (cluster) => cluster.ready(wait));
      lose("a");
      for (const id of ["b", "c"])
        deepEqual(
          await ask(id, async (cluster) => [
            (await (await cluster.store()).get("first", wait))?.value,
            cluster.status().groups.store.voters,
          ]),
          ["kept", founders],
        );
    },
    ...sampled(/^sync .*(origin~.draft|voters~.draft|\.journal)/, ["power", "blackout"], 6),
  });
  t.true(counts.unknown > 0);
});

for (const [at, how] of [
  ["a", "leaves"],
  ["d", "is removed"],
])
  test.serial(`once a node ${how}, it can be switched off, and one more may fail [slow]`, async (t) => {
    const counts = await faultAtEveryStep({
      trialsMax: allTrials,
      async prepare() {
        const scene = await running("d");
        await scene.ask("a", (cluster) => cluster.transferLeadership({ to: "a" }));
        await scene.ask("a", (cluster) => cluster.transferLeadership({ group: "queues", to: "b" }));
        // Only the node that leaves has the last document.
        const mend = scene.world.partition(["a"], ["b", "c", "d"]);
        await scene.ask("a", async (cluster) =>
          (await cluster.documents()).use("last", (text) => text.insert(0, "last")),
        );
        await scene.world.runFor(300);
        mend();
        return { ...scene, at, secondAt: "c" };
      },
      call: async ({ opening }) => (await opening).remove("a"),
      atOnce(_, { lose }, trial) {
        lose("a", "b");
        trial.cutPower();
      },
      async check(_, { ask }) {
        deepEqual(await ask("d", itemsOf), [["old"], ["old"], ["old"], ["last", "old"]]);
      },
      ...sampled(/^sync .*\.journal/, ["slow"], 2),
    });
    t.true(counts.faults.slow > 1);
  });

const mishaps = {
  "an empty disk": (world) => world.wipe("a"),
  "an older copy of its folder": (world, copy) => world.restore("a", copy),
  "no journal"(world) {
    const platter = world.platter("a");
    for (const name of platter.list("raft-groups/journal")) platter.remove(`raft-groups/journal/${name}`);
    platter.syncFolder("raft-groups/journal");
  },
};

for (const [what, happen] of Object.entries(mishaps))
  test.serial(`once a node with ${what} is ready, the next node may be lost [slow]`, async (t) => {
    const counts = await faultAtEveryStep({
      trialsMax: allTrials,
      async prepare() {
        const scene = await running();
        const { world } = scene;
        await scene.ask("a", (cluster) => cluster.transferLeadership({ to: "b" }));
        const copy = world.backUp("a");
        // c stays behind, so that only b has the new item.
        const mend = world.partition(["c"], ["a", "b"]);
        const numbers = await scene.ask("b", (cluster) => add(cluster, "new"));
        await world.runFor(300);
        world.crash("a");
        happen(world, copy);
        mend();
        // Two leaders give the votes back at different times.
        if (what === "an empty disk")
          await scene.ask("b", (cluster) => cluster.transferLeadership({ group: "queues", to: "c" }));
        world.start("a");
        return { ...scene, at: "a", numbers };
      },
      call: async ({ opening }) => (await opening).ready(wait),
      atOnce(_, { lose }, trial) {
        lose("b");
        trial.cutPower();
      },
      check: (_, scene) => demandItems(scene, "a", ["old", "new"], scene.numbers),
      ...(what === "no journal"
        ? sampled(/^sync .*origin~.draft/, ["power"])
        : sampled(/^sync raft.*\.journal/, ["blackout"], 1)),
    });
    t.true(counts.unknown > 0);
  });

test.serial(
  "a recovery makes the survivor the only voter of all services, or keeps it from starting [slow]",
  async (t) => {
    const old = await running();
    const numbers = await old.ask("c", (cluster) => add(cluster, "new"));
    await old.world.runFor(300);
    await old.world.call("c", ({ host }) => claimOn(host));
    const demandRecovered = async (scene) => {
      await demandItems(scene, "c", ["old", "new"], numbers);
      const { lineage } = await scene.world.call("c", ({ host }) => claimOn(host));
      equal(lineage.recoveries, 1, "the survivor refuses the lost nodes");
    };
    let refused = 0;
    const counts = await faultAtEveryStep({
      trialsMax: allTrials,
      prepare: async () => ({ ...copyOf(old.world, "c", undefined), at: "c" }),
      call: ({ host }) => recoverOn(host.disk, "c", true),
      atOnce(_, { settings }, trial) {
        settings.c = together;
        trial.cutPower();
      },
      async failed(_, { world }) {
        const copy = copyOf(world, "c", together);
        const isLed = await copy.world.until(() => copy.world.node("c")?.isOpen, 5_000);
        if (isLed) await demandRecovered(copy);
        else if (!copy.world.isUp("c"))
          match(copy.world.failures[0].error.message, /recovery .* was interrupted/, String(++refused));
      },
      check: (_, scene) => demandRecovered(scene),
      ...sampled(/^sync|^fsync cluster/, ["kill"]),
      repeats: 8,
    });
    t.true(refused > 0 && refused < counts.trials);
  },
);

test.serial(
  "a spare is recovered, although all others were lost while it took the vote of one",
  async (t) => {
    const at = "d";
    const counts = await faultAtEveryStep({
      prepare: async () => ({ ...(await running("d")), at }),
      call: async ({ opening }, _, { outcomes }) => outcomes.length === 0 && (await opening).remove("a"),
      meanwhile({ world, lose }) {
        lose(...world.ids.filter((id) => id !== at));
        world.crash(at);
      },
      async failed(_, { world, settings, restart }) {
        settings[at] = undefined;
        world.start(at);
        await world.call(at, ({ host }) => recoverOn(host.disk, at, true));
        restart(at, joining);
      },
      async check(_, scene, { fault }) {
        if (!fault) return;
        // A node with an empty folder takes over from the survivor.
        scene.restart("c", { founders: [], seeds: [addressOf(at)] });
        await scene.ask("c", (cluster) => cluster.ready(wait));
        await scene.ask(at, (cluster) => cluster.leave());
        scene.lose(at);
        await demandItems(scene, "c", ["old"]);
      },
      faults: [],
      only: ({ node, type }) => node === at && type === "sync",
      trialsMax: depth(2),
    });
    t.true(isShort || counts.unknown > 1);
  },
);

for (const damaged of ["host/identity", "host/identity.mirror"])
  test.serial(
    `a copied folder stays known as one, and repeats no epoch, even without ${damaged}`,
    async (t) => {
      const counts = await faultAtEveryStep({
        trialsMax: allTrials,
        async prepare() {
          const { world } = machines(["a"], {});
          await world.call("a", ({ host }) => claimOn(host));
          return { world, at: "a" };
        },
        call: ({ host }) => claimOn(host, "2"),
        atOnce(_, { world }, trial) {
          trial.cutPower();
          world.platter("a").remove(damaged);
        },
        async check(first, { world }) {
          const next = await world.call("a", ({ host }) => claimOn(host, "2"));
          ok(first.restoredAt > 1_000 && first.lineage.copied);
          deepEqual(
            [next.epoch, next.restoredAt, next.lineage],
            [first.epoch + 1, first.restoredAt, first.lineage],
          );
        },
      });
      t.true(counts.failed > 0 && counts.unknown > 0);
    },
  );
