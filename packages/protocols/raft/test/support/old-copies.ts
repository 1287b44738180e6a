// A folder from before the group grew harms no healthy majority.
import { simulatedAddress, World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { smallJournal } from "./small-journal.ts";

const sum = () =>
  stateMachine({
    initial: { total: 0 },
    apply: (state, add) => (state.total += add),
    query: (state) => state.total,
  });

/** Each letter is a node, and all nodes are peers. */
class Scene {
  failures = [];

  constructor(ids, founders, start) {
    this.founders = founders;
    this.world = new World({
      seed: 1,
      nodes: [...ids],
      start: async (host) => {
        for (const id of ids) if (id !== host.id) host.transport.connect(id, simulatedAddress(id));
        const node = await start(host, this.founders.includes(host.id) ? [...founders] : []);
        node.on?.("failed", ({ error }) => this.failures.push({ node: host.id, error }));
        node.on?.("lost-disk", () => {});
        return node;
      },
    });
  }

  write(id, add = 1) {
    return this.world.call(id, (member) => member.propose(add, { timeoutMs: 10_000 }));
  }

  read(id) {
    return this.world.call(id, (member) => member.read(null, { timeoutMs: 10_000 }));
  }

  async add(call, ids) {
    await this.write("a", 0);
    const { leader } = this;
    for (const id of ids) await this.world.call(leader, (member) => member[call](id));
    await this.world.runFor(500);
  }

  stop(ids) {
    for (const id of ids) this.world.crash(id, "process");
  }

  async start(ids, forMs = 0) {
    for (const id of ids) this.world.start(id);
    await this.world.runFor(forMs);
  }

  async backUp(ids) {
    await this.world.runFor(500);
    this.stop(ids);
    const copies = [...ids].map((id) => [id, this.world.backUp(id)]);
    await this.start(ids);
    return () => {
      this.stop(ids);
      for (const [id, copy] of copies) this.world.restore(id, copy);
    };
  }

  async move(ids) {
    this.stop(ids);
    for (const id of ids) this.world.restore(id, this.world.backUp(id));
    await this.start(ids);
    await this.write(ids[0], 0);
  }

  get leader() {
    return this.world.ids.find((id) => this.world.node(id)?.status().role === "leader");
  }

  termOf(id) {
    return this.world.node(id).status().term;
  }

  get stopped() {
    return [
      ...new Set(
        [...this.failures, ...this.world.failures].map(({ node, error }) => `${node}: ${error.name}`),
      ),
    ].sort();
  }
}

export function testOldCopies(name, create, createGroups) {
  const sceneOf = (ids, founders = "a") =>
    new Scene(ids, founders, (host, voters) => {
      const snapshots = { snapshotEntries: 4, trailingEntries: 0 };
      return create(host, {
        ...smallJournal,
        ...snapshots,
        group: "sum",
        stateMachine: sum(),
        voters,
      });
    });

  /** Backs up the founders, lets the group grow, and restores them. The group's total is then 5. */
  async function restored({ ids = "abc", founders = "a", learners = "", moves = 0 } = {}) {
    const scene = sceneOf(ids, founders);
    const later = ids.slice(founders.length);
    await scene.add("addLearner", learners);
    const restore = await scene.backUp(founders);
    for (let i = 0; i < moves; i++) await scene.move(founders);
    await scene.add("addVoter", later);
    scene.stop(founders);
    await scene.world.runFor(3_000);
    for (let i = 0; i < 5; i++) await scene.write(later[0]);
    restore();
    return { scene, later };
  }

  const copies = {
    "a sole voter": {},
    "a sole voter with learners": { learners: "bc" },
    "a sole voter that was later moved": { learners: "bc", moves: 3 },
    "two voters of five": { ids: "abcde", founders: "ab", learners: "cd" },
    "two voters of five that were later moved": { ids: "abcde", founders: "ab", moves: 3 },
  };
  for (const [what, copy] of Object.entries(copies)) {
    const { founders = "a" } = copy;
    const mark = what === "a sole voter with learners" ? "" : " [slow]";

    test(`${name}: the old copy of ${what} catches up with a group that it reaches${mark}`, async (t) => {
      for (const restarts of [false, true]) {
        const { scene, later } = await restored(copy);
        if (restarts) scene.stop(later);
        await scene.start(founders + later);
        t.is(await scene.read("a"), 5);
        t.is(await scene.write("a"), 6);
        t.deepEqual(scene.stopped, []);
      }
    });

    test(`${name}: later voters ignore the old copy of ${what} that has gone on alone, and it stops${mark}`, async (t) => {
      const { scene, later } = await restored(copy);
      const term = scene.termOf(later[0]);
      scene.stop(later);
      await scene.start(founders);
      t.is(await scene.write("a", 100), 100);
      const skippedTo = scene.termOf("a");
      t.is(skippedTo < term, copy.moves > 0, "only earlier moves make the others' term higher");
      for (let starts = 0; starts < 2; starts++) {
        scene.stop(founders + later);
        await scene.start(founders, 3_000);
        await scene.start(later, 6_000);
        t.is(await scene.read(later[0]), 5);
        t.true(scene.termOf(later[0]) - term < Math.abs(skippedTo - term) / 2, "they take no term from it");
      }
      t.deepEqual(
        scene.stopped,
        [...founders].map((id) => `${id}: DivergedError`),
      );
      t.regex(scene.failures[0].error.message, /later voters must be emptied/);
      scene.stop(founders);
      const repair = scene.world.partition([...founders], [...later]);
      await scene.start(founders);
      await scene.world.call("a", (member) => member.campaign());
      scene.world.at(scene.world.now + 2_500, repair);
      await t.throwsAsync(scene.write("a"), { name: "StoppedError" }, "a restart acknowledges nothing");
      scene.stop(founders + later);
      await scene.start(founders);
      t.is(await scene.read("a"), 100, "it has kept its folder");
    });
  }

  test(`${name}: a learner that follows an old copy passes its term to no voter`, async (t) => {
    const scene = sceneOf("abcd");
    await scene.add("addLearner", "d");
    const restore = await scene.backUp("a");
    scene.stop("d");
    await scene.add("addVoter", "bc");
    await scene.write("b");
    scene.stop("bc");
    restore();
    await scene.start("ad");
    t.is(await scene.write("d", 100), 100);
    const skippedTo = scene.termOf("d");
    scene.stop("a");
    await scene.start("bc", 5_000);
    t.is(await scene.read("b"), 1);
    t.true(scene.termOf("b") < skippedTo);
    t.deepEqual(scene.stopped, ["d: DivergedError"]);
  });

  test(`${name}: an old copy and a voter that has missed the growth overwrite no later voter`, async (t) => {
    const scene = sceneOf("abcde", "ab");
    await scene.write("a", 0);
    // Both already have a continuation, which the later voters share.
    await scene.move("ab");
    await scene.add("addLearner", "cde");
    const restore = await scene.backUp("a");
    await scene.write("a", 0);
    await scene.world.call(
      "b",
      (member) => member.status().role === "leader" && member.transferLeadership("a"),
    );
    await scene.write("a", 0);
    scene.stop("b");
    for (const voters of ["abc", "abcd", "abcde"])
      await scene.world.call("a", (member) =>
        member.changeMembers({ voters: [...voters], learners: [..."abcde".slice(voters.length)] }),
      );
    await scene.write("c");
    scene.stop("cde");
    restore();
    await scene.start("ab");
    t.is(await scene.write("a", 100), 100);
    await scene.start("cde", 6_000);
    t.is(await scene.read("c"), 1);
    t.deepEqual(scene.stopped, ["a: DivergedError", "b: DivergedError"]);
  });

  test(`${name}: an old copy that starts first overwrites no later copies, which go on once it is emptied`, async (t) => {
    const { scene } = await restored({ learners: "bc" });
    (await scene.backUp("bc"))();
    await scene.start("a", 10_000);
    await scene.start("bc", 10_000);
    t.regex(scene.world.warnings.map(({ text }) => text).join(), /b ignores a in group "sum"/);
    scene.stop("a");
    scene.world.wipe("a");
    scene.founders = "";
    await scene.start("a");
    t.is(await scene.read("b"), 5);
  });

  test(`${name}: going back on purpose needs only the later voters emptied`, async (t) => {
    const { scene } = await restored({ learners: "bc" });
    scene.stop("bc");
    scene.world.wipe("b");
    await scene.start("ab");
    await scene.add("addVoter", "b");
    await scene.start("c", 5_000);
    t.regex(scene.world.warnings.map(({ text }) => text).join(), /c ignores [ab] in group "sum"/);
    scene.stop("c");
    scene.world.wipe("c");
    await scene.start("c");
    await scene.add("addVoter", "c");
    scene.stop("a");
    await scene.world.runFor(3_000);
    t.is(await scene.write("c", 100), 100);
    t.deepEqual(scene.stopped, []);
  });

  test(`${name}: an old copy waits for the later voters that a learner reports, until they are emptied`, async (t) => {
    const scene = sceneOf("abcd");
    await scene.add("addLearner", "d");
    const restore = await scene.backUp("a");
    await scene.add("addVoter", "bc");
    scene.stop("bc");
    restore();
    await scene.start("a", 10_000);
    t.true(scene.world.node("a").status().isRestoring);
    t.regex(scene.world.warnings.map(({ text }) => text).join(), /Start b, c: .* as reported by d/);
    for (const id of "bc") scene.world.wipe(id);
    await scene.start("bc");
    t.is(await scene.write("a"), 1);
  });

  test(`${name}: all restored voters go on although a learner knows a later voter that is lost`, async (t) => {
    const scene = sceneOf("abcde", "abc");
    await scene.add("addLearner", "d");
    const restore = await scene.backUp("abc");
    await scene.add("addVoter", "e");
    scene.stop("e");
    restore();
    await scene.start("abc");
    t.is(await scene.write("a"), 1);
  });

  test(`${name}: an old copy waits for the later voters if one of them refuses its folder`, async (t) => {
    const scene = sceneOf("abc");
    await scene.add("addLearner", "bc");
    const restore = await scene.backUp("a");
    await scene.add("addVoter", "bc");
    await scene.add("removeVoter", "a");
    await scene.world.call("a", (member) => member.destroy());
    scene.founders = "";
    scene.stop("a");
    await scene.start("a", 3_000);
    await scene.world.call("b", (member) => member.addVoter("a"));
    await scene.world.runFor(1_000);
    scene.stop("c");
    restore();
    await scene.start("a", 10_000);
    t.like(scene.world.node("a").status(), { isRestoring: true, lostDiskSeenBy: ["b"] });
  });

  test(`${name}: an intact voter that has reported for a move, and then missed a growth, follows the new leader`, async (t) => {
    const scene = sceneOf("abcdef", "abc");
    await scene.write("a", 0);
    await scene.move("abc");
    await scene.add("addVoter", "d");
    (await scene.backUp("ab"))();
    // a and b wait for the silent peers after c has reported.
    await scene.start("ab", 2_500);
    const isRestoring = () => [..."ab"].some((id) => scene.world.node(id).status().isRestoring);
    // Otherwise, the first to go on would tell the other that the rest can elect a leader.
    const repair = scene.world.partition(["a"], ["b"], ["c"]);
    scene.stop("c");
    await scene.world.runFor(1_500);
    repair();
    t.true(await scene.world.until(() => !isRestoring(), 10_000));
    await scene.add("addVoter", "e");
    await scene.world.call(scene.leader, (member) => member.transferLeadership("e"));
    await scene.start("c", 3_000);
    t.is(await scene.write("c"), 1);
  });

  test(`${name}: a moved sole voter goes on, and takes back voters that it had removed before or after`, async (t) => {
    const scene = sceneOf("abc");
    await scene.add("addVoter", "b");
    await scene.add("removeVoter", "b");
    await scene.move("a");
    await scene.add("addVoter", "c");
    await scene.add("removeVoter", "c");
    await scene.add("addVoter", "bc");
    scene.stop("a");
    await scene.world.runFor(3_000);
    t.is(await scene.write("b"), 1);
    t.deepEqual(scene.stopped, []);
  });

  test(`${name}: a voter that gets past a replacement through a snapshot confirms a copy of the new folder`, async (t) => {
    const scene = sceneOf("abcde", "abcde");
    const { world } = scene;
    await scene.write("a");
    await world.runFor(1_000);
    scene.stop("bc");
    world.wipe("b");
    await scene.start("b", 3_000);
    await world.call("a", (member) => member.addVoter("b", undefined, { timeoutMs: 20_000 }));
    for (let i = 0; i < 20; i++) await scene.write("a");
    const before = world.node("a").status().snapshotIndex;
    await scene.start("c", 3_000);
    t.true(world.node("c").status().snapshotIndex >= before);
    scene.stop("b");
    await world.runFor(3_000);
    await world.call(scene.leader, (member) => member.transferLeadership("c"));
    await scene.move("b");
    await world.runFor(2_000);
    t.like(world.node("b").status(), { leader: "c", isRestoring: undefined });
  });

  test(`${name}: a moved sole voter does not wait once all its peers have answered`, async (t) => {
    const scene = sceneOf("ab");
    await scene.add("addLearner", "b");
    const began = scene.world.now;
    await scene.move("a");
    t.true(scene.world.now - began < 2_000);
  });

  test(`${name}: restored groups listen once for all, and one that opens late still finds its later voters`, async (t) => {
    const scene = new Scene("abc", "", (host) => createGroups(host, smallJournal));
    const { world } = scene;
    const open = (id, group, voters = []) =>
      world.call(id, (groups) => groups.open(group, { voters, stateMachine: sum() }));
    const alone = ["one", "two", "three"];
    for (const group of [...alone, "grown"]) {
      const member = await open("a", group, ["a"]);
      await world.call("a", () => member.propose(1));
    }
    const restore = await scene.backUp("a");
    const founder = await open("a", "grown");
    for (const id of "bc") {
      await open(id, "grown");
      await world.call("a", () => founder.addVoter(id));
    }
    await world.call("a", () => founder.propose(1));
    restore();
    await scene.start("a");
    const began = world.now;
    const read = async (group) => {
      const member = await open("a", group);
      return world.call("a", () => member.read(null));
    };
    for (const group of alone) t.is(await read(group), 1);
    t.true(world.now - began < 5_000);
    await world.runFor(20_000);
    t.is(await read("grown"), 2);
    t.deepEqual(scene.stopped, []);
  });
}
