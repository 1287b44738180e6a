// The register of node-kit needs a network and a faulty disk, so its tests are here.
import { jsonCodec } from "@coterie/host";
import { HostRegister } from "@coterie/node-kit/internal";
import { diskRoomOf, openAtomicFile, openCompactingJournal } from "@coterie/storage";
import test from "ava";
import { faultAtEveryStep, World } from "../../src/index.ts";

const voters = ["n1", "n2", "n3"];
const worldOf = (nodes = 3, options = {}) => new World({ seed: 1, nodes, start: (host) => host, ...options });

const entering = (more = {}) => ({ ids: voters, voters, hasHistory: () => false, ...more });
const enter = (world, id, name, more?) => world.call(id, (host) => host.register.enter(name, entering(more)));
const on = (world, id, act) => world.call(id, act);

/** Enters a group, and asks the peers. */
async function found(world, id, name, more: { voters?: string[] } = {}) {
  const founding = { entry: await enter(world, id, name, more), isDone: false };
  await on(world, id, () => founding.entry.askPeers(more.voters ?? voters, () => (founding.isDone = true)));
  await world.until(() => founding.isDone, 5_000);
  return founding;
}

async function withRecords(nodes = 3, options = {}) {
  const world = worldOf(nodes, options);
  for (const id of voters) await found(world, id, "raft/first");
  return world;
}

function restart(world, id, whileDown = () => {}) {
  world.crash(id);
  whileDown();
  world.start(id);
}

async function markOf(world, id) {
  return (await enter(world, id, `raft/probe-${world.events}`)).mark;
}

test("register: a host without groups neither writes nor sends", async (t) => {
  const world = worldOf();
  await world.runFor(60_000);
  t.is(world.events, 3);
  t.deepEqual(world.platter("n1").list(""), []);
});

test("register: a name gets the host's mark only once, also after a release and a restart", async (t) => {
  const world = worldOf();
  const { mark } = await enter(world, "n1", "raft/a");
  t.true(mark > 0);
  await on(world, "n1", (host) => host.register.release("raft/a"));
  await enter(world, "n1", "raft/b");
  restart(world, "n1");
  t.is((await enter(world, "n1", "raft/a")).mark, undefined);
  t.is((await enter(world, "n1", "raft/b")).mark, undefined);
  t.is(await markOf(world, "n1"), mark);
});

test("register: an offer is what the entry would give, and enters nothing", async (t) => {
  const world = await withRecords();
  const offer = () => on(world, "n1", ({ register }) => register.offer("synod/a", voters));
  const offered = await offer();
  const { mark, recorded } = await enter(world, "n1", "synod/a");
  t.deepEqual([offered, recorded.size], [{ mark, recorded }, 3]);
  t.deepEqual(await offer(), { mark: undefined, recorded: undefined });
});

test("register: an emptied, restored or adopted folder has a new mark and no record, and a copy keeps its names", async (t) => {
  const world = await withRecords();
  const marks = new Set([await markOf(world, "n1")]);
  const copy = world.backUp("n1");
  for (const change of [() => world.restore("n1", copy), () => world.adopt("n1"), () => world.wipe("n1")]) {
    t.is((await enter(world, "n1", "raft/first")).mark, undefined);
    restart(world, "n1", change);
    const { mark, recorded } = await enter(world, "n1", `raft/later-${marks.size}`);
    marks.add(mark);
    t.is(recorded, undefined);
  }
  t.is(marks.size, 4);
});

test("register: a record serves later groups while hosts are down, also groups of some of its hosts", async (t) => {
  const world = await withRecords(4);
  const marks = new Map();
  for (const id of world.ids) marks.set(id, await markOf(world, id));
  world.crash("n3");
  restart(world, "n1");
  const some = ["n1", "n4"];
  t.deepEqual(
    (await enter(world, "n1", "raft/b", { voters: some })).recorded,
    new Map(some.map((id) => [id, marks.get(id)])),
  );
  marks.delete("n4");
  for (const id of ["n1", "n2"]) t.deepEqual((await enter(world, id, "raft/c")).recorded, marks);
  t.is((await enter(world, "n1", "raft/d", { voters: ["n1", "n9"] })).recorded, undefined);
});

test("register: a record excludes the names of all its hosts, also once their folders are lost", async (t) => {
  const world = worldOf();
  await on(world, "n2", (host) =>
    host.register.list(
      "raft-groups",
      Array.from({ length: 9_000 }, (_, i) => `g${i}`),
    ),
  );
  await on(world, "n2", (host) => host.register.release("raft/gone"));
  await found(world, "n1", "raft/first");
  restart(world, "n2", () => world.wipe("n2"));
  await found(world, "n2", "raft/first");
  await world.runFor(1_000);
  restart(world, "n1");
  for (const name of ["raft/gone", "raft-groups/g0", "raft-groups/g8999"])
    t.is((await enter(world, "n1", name)).recorded, undefined);
  t.is((await enter(world, "n1", "raft/new")).recorded.get("n2"), await markOf(world, "n2"));
});

test("register: names are collected after all marks", async (t) => {
  const world = worldOf();
  await world.runFor(1);
  world.crash("n3");
  const founding = await found(world, "n1", "raft/first");
  t.deepEqual(founding.entry.awaited, { silent: ["n3"], objecting: [] });
  // n2 has answered by now. It may have begun this group with the folder that n3 has lost.
  await enter(world, "n2", "raft/meanwhile");
  world.start("n3");
  t.true(await world.until(() => founding.isDone, 2_000));
  t.is((await enter(world, "n1", "raft/meanwhile")).recorded, undefined);
});

/** Crashes a host instead of its `nth` message. */
function crashAtMessage(world, id, nth) {
  let count = 0;
  world.onStep(({ node, type }) => {
    if (node === id && type === "message" && ++count === nth) world.crash(id);
    return 0;
  });
}

test("register: a folder that is lost between the rounds makes all hosts give their names again", async (t) => {
  const world = worldOf();
  await enter(world, "n2", "raft/passed-on");
  crashAtMessage(world, "n2", 2);
  const founding = await found(world, "n1", "raft/first");
  t.deepEqual(founding.entry.awaited.silent, ["n2"]);
  await enter(world, "n3", "raft/passed-on");
  restart(world, "n2", () => world.wipe("n2"));
  await on(world, "n1", () => founding.entry.askPeers(voters, () => founding.entry[Symbol.dispose]()));
  await world.runFor(2_000);
  t.is((await enter(world, "n1", "raft/passed-on")).recorded, undefined);
  t.is((await enter(world, "n1", "raft/new")).recorded.get("n2"), await markOf(world, "n2"));
});

test("register: a host that restarts between two pages gives its names again", async (t) => {
  const world = worldOf();
  const names = Array.from({ length: 9_000 }, (_, i) => `raft/g${i}`);
  await enter(world, "n2", "raft/kept");
  // A compaction moves the destroyed names before the others, and an unread one onto the first page.
  await on(world, "n2", ({ register }) => Promise.all(names.map((name) => register.release(name))));
  await world.runFor(1_000);
  crashAtMessage(world, "n2", 3);
  const founding = await found(world, "n1", "raft/first");
  world.start("n2");
  t.true(await world.until(() => founding.isDone, 2_000));
  const offers = await on(world, "n1", ({ register }) =>
    Promise.all(names.map((name) => register.offer(name, voters))),
  );
  t.false(offers.some(({ recorded }) => recorded));
});

test("register: a host renews its record when another folder asks, also without an open group", async (t) => {
  const world = await withRecords();
  restart(world, "n1");
  restart(world, "n3", () => world.wipe("n3"));
  await found(world, "n3", "raft/first");
  await world.runFor(1_000);
  t.is((await enter(world, "n1", "raft/b")).recorded.get("n3"), await markOf(world, "n3"));
});

test("register: a host that was down while a folder was replaced renews its record", async (t) => {
  const world = await withRecords();
  world.crash("n1");
  restart(world, "n3", () => world.wipe("n3"));
  const mark = await markOf(world, "n3");
  world.start("n1");
  const entry = await enter(world, "n1", "raft/first");
  await on(world, "n1", () => entry.keepRecord(voters, { asksPeers: true }));
  await world.runFor(1_000);
  t.is((await enter(world, "n1", "raft/b")).recorded.get("n3"), mark);
});

test("register: a peer objects while it may have the asker's group", async (t) => {
  const world = worldOf(4);
  let hasHistory = true;
  const held = await enter(world, "n4", "raft/a", { ids: ["n4"], hasHistory: () => hasHistory });
  t.true((await found(world, "n1", "raft/a")).isDone, "a group of other members");
  await on(world, "n4", () => held.noteMembers(["n1"]));
  let founding = await found(world, "n1", "raft/a");
  t.deepEqual(founding.entry.awaited, { silent: [], objecting: ["n4"] });
  hasHistory = false;
  t.true(await world.until(() => founding.isDone, 1_000), "an open group without a history");
  restart(world, "n4");
  founding = await found(world, "n1", "raft/a");
  t.false(founding.isDone, "a closed group");
  await on(world, "n4", (host) => host.register.release("raft/a"));
  t.true(await world.until(() => founding.isDone, 1_000), "a destroyed group");
});

test("register: after an objection, the peers that had consented are asked again", async (t) => {
  const world = worldOf(5);
  const held = { hasHistory: () => true };
  await world.runFor(100);
  const entry = await enter(world, "n4", "raft/a", held);
  const founding = await found(world, "n1", "raft/a");
  await enter(world, "n5", "raft/a", held);
  await on(world, "n4", () => entry[Symbol.dispose]());
  await on(world, "n4", (host) => host.register.release("raft/a"));
  await world.runFor(5_000);
  t.deepEqual([founding.isDone, founding.entry.awaited.objecting], [false, ["n5"]]);
});

test("register: groups that are older than the register object, and are known names", async (t) => {
  const world = worldOf(4);
  await on(world, "n4", async ({ disk }) => {
    for (const path of ["raft/a/journal/1", "zab/gone/destroyed", "synod/s", "raft-groups/journal/1"])
      await (await openAtomicFile(disk, path)).replace(Uint8Array.of(1));
  });
  t.true((await found(world, "n1", "zab/gone")).isDone);
  t.is((await enter(world, "n4", "zab/gone")).mark, undefined);
  const waiting = [];
  for (const name of ["raft/a", "synod/s", "raft-groups/old", "raft-groups/new"])
    waiting.push(await found(world, "n1", name));
  for (const { entry } of waiting)
    t.deepEqual([entry.awaited.objecting, entry.recorded], [["n4"], undefined]);
  await on(world, "n4", (host) => host.register.list("raft-groups", ["old"]));
  await world.runFor(2_000);
  t.deepEqual(
    waiting.map(({ isDone }) => isDone),
    [false, false, false, true],
  );
  t.not((await enter(world, "n1", "raft-groups/later")).recorded, undefined);
});

test("register: a damaged register gets a new mark, and still objects", async (t) => {
  const world = worldOf(4);
  const { mark } = await enter(world, "n4", "raft/a");
  await on(world, "n4", ({ disk }) => disk.createFolder("raft/a/journal"));
  await enter(world, "n4", "raft/b");
  restart(world, "n4", () => {
    const platter = world.platter("n4");
    platter.find(`register/${platter.list("register")[0]}`).live.flip(10, 1);
  });
  t.deepEqual((await found(world, "n1", "raft/a")).entry.awaited.objecting, ["n4"]);
  t.not(await markOf(world, "n4"), mark);
});

test("register: a founding waits for a peer that is down, until it is back or disconnected", async (t) => {
  for (const wayOut of [
    (world) => world.start("n4"),
    (world) => world.host("n1").transport.disconnect("n4"),
  ]) {
    const world = worldOf(4);
    await world.runFor(1);
    world.crash("n4");
    const founding = await found(world, "n1", "raft/a");
    await world.runFor(600_000);
    t.deepEqual(founding.entry.awaited, { silent: ["n4"], objecting: [] });
    wayOut(world);
    t.true(await world.until(() => founding.isDone, 1_500));
  }
});

test("register: nodes that never ran are no peers, and a world can name the peers", async (t) => {
  const later = worldOf(4);
  later.crash("n4");
  t.true((await found(later, "n1", "raft/a")).isDone);
  const alone = worldOf(4, { machines: { peers: () => [] } });
  await alone.runFor(1);
  alone.crash("n4");
  t.true((await found(alone, "n1", "raft/a")).isDone);
});

test("register: a peer answers while its program is still starting", async (t) => {
  const world = worldOf(4, { start: (host) => (host.id === "n4" ? new Promise(() => {}) : host) });
  t.true((await found(world, "n1", "raft/a")).isDone);
});

test("register: a dead host costs two messages a minute, and none after the group has closed", async (t) => {
  const world = worldOf();
  world.crash("n3");
  const entry = await enter(world, "n1", "raft/a");
  await on(world, "n1", () => entry.keepRecord(voters, { asksPeers: false }));
  await world.runFor(3_600_000);
  const { sent } = world.network.counts;
  t.true(sent < 160, `${sent} messages`);
  await on(world, "n1", () => entry[Symbol.dispose]());
  await world.runFor(3_600_000);
  t.is(world.network.counts.sent, sent);
});

test("register: a host that asks is asked again at once", async (t) => {
  const world = worldOf();
  world.crash("n3");
  const entry = await enter(world, "n1", "raft/a");
  await on(world, "n1", () => entry.keepRecord(voters, { asksPeers: false }));
  await world.runFor(200_000);
  world.start("n3");
  await found(world, "n3", "raft/a");
  await world.runFor(200);
  t.not((await enter(world, "n1", "raft/b")).recorded, undefined);
});

test("register: a further call and disposal end askPeers", async (t) => {
  const world = worldOf(4);
  const [one, other] = [await enter(world, "n1", "raft/a"), await enter(world, "n1", "raft/b")];
  const calls = [];
  await on(world, "n1", () => {
    one.askPeers(voters, () => calls.push("replaced"));
    one.askPeers(voters, () => calls.push("last"));
    other.askPeers(voters, () => calls.push("disposed"));
    other[Symbol.dispose]();
  });
  await world.runFor(5_000);
  t.deepEqual(calls, ["last"]);
});

test("register: 10,000 groups share their writes and messages", async (t) => {
  const world = worldOf(4);
  let [steps, done] = [0, 0];
  world.onStep(() => {
    steps++;
    return 0;
  });
  await on(world, "n1", (host) =>
    Promise.all(
      Array.from({ length: 10_000 }, async (_, i) =>
        (await host.register.enter(`raft-groups/g${i}`, entering())).askPeers(voters, () => done++),
      ),
    ),
  );
  t.true(await world.until(() => done === 10_000, 5_000));
  t.true(steps < 250, `${steps} steps`);
});

test("register: beyond its bound, it forgets destroyed names only together with its mark", async (t) => {
  const start = async (host) => {
    await host.register[Symbol.asyncDispose]();
    const parts = {
      peers: () => [],
      openJournal: openCompactingJournal,
      roomOf: diskRoomOf,
      destroyedMax: 3_000,
    };
    return { register: new HostRegister(host, parts) };
  };
  const world = worldOf(1, { start });
  const { mark } = await enter(world, "n1", "raft/kept");
  const destroy = (from, count) =>
    on(world, "n1", ({ register }) =>
      Promise.all(Array.from({ length: count }, (_, i) => register.release(`raft/g${from + i}`))),
    );
  await destroy(0, 3_000);
  await world.runFor(1_000);
  restart(world, "n1");
  t.is((await enter(world, "n1", "raft/g0")).mark, undefined);
  t.is(await markOf(world, "n1"), mark);
  await destroy(3_000, 1);
  restart(world, "n1");
  t.false([undefined, mark].includes((await enter(world, "n1", "raft/g1")).mark));
  t.is((await enter(world, "n1", "raft/kept")).mark, undefined);
});

test("register: a program's describe need not know its messages", async (t) => {
  const world = await withRecords(3, { trace: true, describe: (_, { body }) => body.$case });
  t.deepEqual(world.failures, []);
});

test("register: messages of another shape are dropped", async (t) => {
  const world = worldOf(2);
  await enter(world, "n1", "raft/a");
  await on(world, "n2", async (host) => {
    await host.register[Symbol.asyncDispose]();
    const channel = host.transport.open("host/register", jsonCodec());
    const sender = { id: 1, mark: 1, epoch: 1 };
    for (const message of [null, 7, {}, { ...sender, type: "question", groups: [1] }])
      channel.send("n1", message);
  });
  await world.runFor(100);
  t.deepEqual([world.failures, world.network.counts.sent], [[], 6]);
});

test("register: a fault at any step loses no name, and leaves no record that lacks one", async (t) => {
  const counts = await faultAtEveryStep({
    async prepare() {
      const world = worldOf(4);
      await on(world, "n2", ({ disk }) => disk.createFolder("raft/old/journal"));
      await enter(world, "n3", "raft/known");
      return { world, at: "n1" };
    },
    async call(host) {
      const entry = await host.register.enter("raft/a", entering());
      await new Promise((resolve) => entry.askPeers(voters, resolve));
    },
    async check(_, { world }) {
      for (const id of world.ids) restart(world, id);
      t.is((await enter(world, "n1", "raft/a")).mark, undefined);
      for (const name of ["raft/old", "raft/known"])
        t.is((await enter(world, "n1", name)).recorded, undefined);
      const { recorded } = await enter(world, "n1", "raft/new");
      for (const id of voters) t.is(recorded.get(id), await markOf(world, id));
    },
    trialsMax: process.env.TEST_DEPTH === "short" ? 60 : 1_000,
  });
  t.true(counts.trials >= 60);
});

test("adopt: the host is an adopted copy until its disk is restored or wiped, and a backup does not carry that", async (t) => {
  const world = worldOf(1);
  const state = () => [world.host("n1").restoredAt, world.host("n1").isAdopted];
  t.throws(() => world.adopt("n1"), { message: /crash it before/ });
  t.deepEqual(state(), [0, false]);
  restart(world, "n1", () => world.adopt("n1"));
  restart(world, "n1");
  t.deepEqual(state(), [2, true]);
  const copy = world.backUp("n1");
  restart(world, "n1", () => {
    world.adopt("n1");
    world.restore("n1", copy);
  });
  t.deepEqual(state(), [4, false]);
  restart(world, "n1", () => {
    world.adopt("n1");
    world.wipe("n1");
  });
  t.deepEqual(state(), [0, false]);
  restart(world, "n1", () => world.restore("n1", copy));
  t.deepEqual(state(), [6, false]);
});

const missingOn = (world, id) => on(world, id, ({ register }) => register.missing("raft-groups"));

/** Opens an empty shared journal, and lets the others answer. */
async function inherit(world, id) {
  await on(world, id, ({ register }) => register.list("raft-groups", []));
  await world.runFor(1_000);
  return missingOn(world, id);
}

test("register: an inherited history without an id gives way to one that knows the members", async (t) => {
  const world = worldOf();
  const entry = await enter(world, "n1", "raft-groups/old");
  t.deepEqual(await inherit(world, "n3"), ["old"]);
  const history = { id: 7, members: ["n1", "n2"], membersIndex: 5, recoveredIn: 0, hasBegun: true };
  await on(world, "n1", () => entry.noteHistory(history, "current"));
  restart(world, "n3");
  t.deepEqual(await inherit(world, "n3"), []);
});

test("register: the list of missing groups is empty only once all peers have answered", async (t) => {
  const world = worldOf();
  await world.runFor(100);
  world.crash("n2");
  t.is(await inherit(world, "n3"), undefined);
  world.start("n2");
  await world.runFor(2_000);
  t.deepEqual(await missingOn(world, "n3"), []);
});

test("register: a peer of 2.0 has not answered until its upgrade, and a new folder warns of its names", async (t) => {
  for (const names of [[], [7]]) {
    const world = worldOf(2);
    await enter(world, "n1", "raft-groups/old", { ids: ["n1", "n2"], voters: ["n1", "n2"] });
    await on(world, "n1", async ({ register, transport, epoch }) => {
      await register[Symbol.asyncDispose]();
      const channel = transport.open("host/register", jsonCodec());
      channel.receive((from, { id, namesFrom }) =>
        channel.send(from, { type: "answer", id, mark: 1, epoch, ...(namesFrom === 0 && { names }) }),
      );
    });
    t.is(await inherit(world, "n2"), undefined);
    await world.runFor(10_000);
    t.is(world.warnings.filter(({ text }) => /may lack closed groups of n1/.test(text)).length, names.length);
    restart(world, "n1");
    await inherit(world, "n1");
    t.deepEqual(await missingOn(world, "n2"), ["old"]);
  }
});
