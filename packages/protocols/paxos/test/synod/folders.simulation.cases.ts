// Agreements whose folders are new, emptied, copied or adopted.
import { withHost } from "@coterie/host";
import { calmNetwork, faultAtEveryStep, World } from "@coterie/simulation";
import { openAtomicFile } from "@coterie/storage";
import { depth } from "@coterie/test-support";
import test from "ava";
import { SynodRecord } from "../../src/gen/synod.ts";
import { createSynod } from "../../src/index.ts";

const all = ["a", "b", "c"];

/** Each node opens the agreements in `names` when it starts. */
async function scene({ nodes = all, acceptors = all, names = ["color"], down = "" } = {}) {
  const self = { acceptors, names, hostOf: (host) => host };
  const start = async (host) => {
    const open = (name) => createSynod(self.hostOf(host), { name, acceptors: self.acceptors });
    const synods = await Promise.all(self.names.map(open));
    return { host, open, last: synods.at(-1) };
  };
  const world = new World({ seed: 1, nodes, start });
  const stop = (ids) => {
    for (const id of ids) world.crash(id);
  };
  /** Starts these nodes again, after a change of each one's folder. */
  const restart = async (ids, change = (_) => {}) => {
    stop(ids);
    for (const id of ids) change(id);
    for (const id of ids) world.start(id);
    await world.runFor(5_000);
  };
  stop(down);
  await world.runFor(1_000);
  return Object.assign(self, {
    world,
    stop,
    restart,
    propose: (id, value) => world.call(id, ({ last }) => last.propose(value)),
    wipe: (ids) => restart(ids, (id) => world.wipe(id)),
    adopt: (ids) => restart(ids, (id) => world.adopt(id)),
    move: (ids) => restart(ids, (id) => world.restore(id, world.backUp(id))),
  });
}

const waits = (t, call, message) => t.throwsAsync(call, { name: "TimeoutError", message });

/** a and b accept blue while c is down, and stop before they know that it is chosen. */
async function acceptedByTwo() {
  const s = await scene();
  s.stop("c");
  s.world.onStep(({ text }) => (text.endsWith(" accepted") ? "fails" : 0));
  await s.propose("a", "blue").catch(() => {});
  s.stop("ab");
  s.world.onStep(undefined);
  return s;
}

test("the first agreement of a list waits for all acceptors, and then needs a majority, as do later ones", async (t) => {
  const s = await scene({ down: "c" });
  await waits(t, s.propose("a", "blue"), /waits for c:/);
  await s.restart("c");
  t.is(await s.propose("b", "red"), "blue");
  s.names.push("size");
  s.stop("c");
  await s.restart("ab");
  t.is(await s.propose("a", "large"), "large");
  await s.restart("c");
  t.is(await s.propose("c", "small"), "large");
});

test("an agreement that all acceptors have opened needs only a majority for its first proposal", async (t) => {
  const s = await scene();
  s.stop("a");
  await s.restart("bc");
  t.is(await s.propose("c", "blue"), "blue");
});

test("an agreement that is closed as soon as it has chosen still lets a majority begin the next one", async (t) => {
  // A host that starts late misses the first questions for the founders' record.
  for (const lateMs of [10, 30, 50, 120, 320])
    for (const down of all) {
      let name = "color";
      const chosen = [];
      const choose = async (host) => {
        await using synod = await createSynod(host, { name, acceptors: all });
        chosen.push(await synod.propose(name));
      };
      const world = new World({ seed: 1, nodes: all, start: (host) => void choose(host).catch(() => {}) });
      world.crash("c");
      await world.runFor(lateMs);
      world.start("c");
      await world.runFor(5_000);
      t.deepEqual(chosen.splice(0), ["color", "color", "color"]);
      name = "size";
      for (const id of all) world.crash(id);
      for (const id of all) if (id !== down) world.start(id);
      await world.runFor(5_000);
      t.deepEqual(chosen, ["size", "size"], `c was ${lateMs} ms late, and ${down} is down`);
    }
});

test("a new agreement tolerates a failure again once a replaced folder has met the others", async (t) => {
  const s = await scene();
  await s.wipe("b");
  await s.wipe("c");
  s.names.push("size");
  s.stop("a");
  await s.restart("bc");
  t.is(await s.propose("b", "large"), "large");
});

for (const change of ["wipe", "move", "adopt"])
  test(`after a ${change}, an acceptor does not count, but proposes and learns`, async (t) => {
    const s = await acceptedByTwo();
    await s.restart("c");
    await s[change]("b");
    for (const id of "bc")
      await waits(t, s.propose(id, "red"), /waits for a:.*folders of b are new or copied/);
    await s.restart("a");
    t.deepEqual([await s.propose("b", "red"), await s.propose("c", "red")], ["blue", "blue"]);
  });

test("a folder that was replaced while no agreement was open votes in the next one", async (t) => {
  const s = await scene();
  s.names = [];
  await s.restart(all);
  await s.wipe("c");
  s.names = ["next"];
  await s.restart(all);
  s.stop("a");
  t.is(await s.propose("b", "red"), "red");
});

test("four acceptors in two sites do not split between a record and a new charter", async (t) => {
  const ids = [..."abcd"];
  for (const afterMs of [20, 60, 100]) {
    const s = await scene({ nodes: ids, acceptors: ids });
    for (const pair of ["ac", "ad", "bc", "bd"])
      s.world.network.remodel([...pair], { ...calmNetwork, delay: { minMs: 40, meanMs: 0.2 } });
    s.stop(ids);
    s.world.wipe("d");
    s.names = ["next"];
    for (const id of ids) s.world.start(id);
    await s.world.until(() => s.world.node("a"), 1_000);
    await s.world.runFor(afterMs);
    t.is(await s.propose("a", "red"), "red");
  }
});

test("with too few of its folders, an agreement waits until all are adopted, and keeps a value that one has", async (t) => {
  const s = await acceptedByTwo();
  await s.move("a");
  await s.wipe("b");
  await s.restart("c");
  await waits(t, s.propose("c", "red"), /folders of a, b are new or copied.*adoptFolder/);
  await s.adopt("ab");
  await waits(t, s.propose("c", "red"), /adoptFolder/);
  await s.adopt("abc");
  s.stop("a");
  await waits(t, s.propose("c", "red"), /waits for a:/);
  await s.restart("a");
  t.is(await s.propose("c", "red"), "blue");
});

test("an acceptor that has missed the value keeps two emptied ones from choosing again", async (t) => {
  const s = await acceptedByTwo();
  await s.wipe("ab");
  await s.restart("c");
  await waits(t, s.propose("a", "red"), /folders of a, b are new or copied/);
});

test("copies of all folders answer with a value that they know", async (t) => {
  const s = await scene();
  await s.propose("a", "blue");
  await s.move("abc");
  t.is(await s.propose("c", "red"), "blue");
});

test("a copy of the only acceptor goes on and warns, unless a peer knows the value", async (t) => {
  const s = await scene({ nodes: ["a", "b"], acceptors: ["a"] });
  await s.move("a");
  const copy = s.world.backUp("a");
  t.is(await s.propose("b", "blue"), "blue");
  t.regex(s.world.warnings[0].text, /continues from a copied folder/);
  s.stop("b");
  await s.restart("a", (id) => s.world.restore(id, copy));
  await waits(t, s.propose("a", "red"), /once the peers b have answered/);
  await s.restart("b");
  await waits(t, s.propose("a", "red"), /peers b know an earlier agreement/);
  await s.adopt("a");
  t.is(await s.propose("a", "red"), "red");
});

test("a peer that has only waited for a value holds up no founding after it has closed", async (t) => {
  const s = await scene({ nodes: ["a", "b"], acceptors: ["a"], down: "a" });
  s.names.length = 0;
  await s.restart("b");
  s.names.push("color");
  await s.restart("a");
  t.is(await s.propose("a", "blue"), "blue");
});

test("changed acceptors or quorums throw once the agreement has begun, but not before", async (t) => {
  const s = await scene({ acceptors: ["a", "b", "typo"] });
  s.acceptors = all;
  await s.restart("abc");
  s.names.length = 0;
  await s.restart("a");
  const open = (more) =>
    s.world.call("a", ({ host }) => createSynod(host, { name: "color", acceptors: all, ...more }));
  for (const more of [{ acceptors: ["a"] }, { acceptQuorum: 3 }])
    await t.throwsAsync(open(more), {
      name: "OptionError",
      message: /has begun with .* a,b,c\/2\/2.*Restore/,
    });
  const synod = await open({ acceptors: ["c", "b", "a"] });
  t.is(await s.world.call("a", () => synod.propose("blue")), "blue");
});

test("an emptied acceptor under another id proposes and learns", async (t) => {
  const s = await scene();
  s.hostOf = (host) => withHost(host, { id: `${host.id}.learner` });
  await s.wipe("a");
  t.is(await s.propose("a", "blue"), "blue");
});

/** The folders of 1.x, in which a and b have accepted blue. */
async function upgraded() {
  const s = await scene({ names: [] });
  const ballot = { number: 1, priority: 0, node: "a", life: 1 };
  const accepted = { ballot, value: new TextEncoder().encode('"blue"') };
  for (const id of all) {
    const record = { lives: 1, quorums: "a,b,c/2/2", ...(id !== "c" && { promised: ballot, accepted }) };
    await s.world.call(id, async ({ host }) =>
      (await openAtomicFile(host.disk, "synod/color")).replace(SynodRecord.encode(record).finish()),
    );
  }
  s.stop("abc");
  s.names.push("color");
  return s;
}

test("an agreement of 1.x goes on with an acceptor down, and counts no emptied or copied folder", async (t) => {
  for (const change of ["restart", "wipe", "move"]) {
    const s = await upgraded();
    await s.restart("c");
    await s[change]("b");
    if (change !== "restart") {
      await waits(t, s.propose("c", "red"), /waits for a:/);
      await s.restart("a");
    }
    t.is(await s.propose("c", "red"), "blue");
  }
});

for (const [which, names] of [
  ["first", []],
  ["later", ["size"]],
])
  test(`a fault at any step of a ${which} agreement costs no acceptor its vote`, async (t) => {
    const { trials } = await faultAtEveryStep({
      async prepare() {
        const s = await scene({ names: [...names] });
        s.names.push("color");
        return { s, world: s.world, at: "a" };
      },
      async call({ host }, { s, world }) {
        if (s.hasOpened) return;
        s.hasOpened = true;
        for (const id of all)
          world.on(id, ({ open }) => open("color").catch((error) => world.host(id)?.fail(error)));
        await new Promise((resolve) => host.clock.wake(host.clock.now() + 100, resolve));
      },
      async check(_, { s, world }) {
        await s.restart("abc");
        const seats = all.map((id) => world.node(id).last.inspect().seat);
        for (const { charter } of seats) t.is(charter, seats.map(({ mark }) => mark).join());
        s.stop("a");
        t.is(await s.propose("b", "blue"), "blue");
      },
      faults: ["kill", "blackout", "error"],
      trialsMax: depth(60),
    });
    t.true(trials > 0);
  });
