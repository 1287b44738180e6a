// Emptied folders and old copies harm no group, although each start passes the same voters.
import { World } from "@coterie/simulation";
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
    for (const id of ids) this.world.adopt(id);
    await this.start(ids);
    await this.write(ids[0], 0);
  }

  /** Expects that a call waits, and returns what its error says. */
  async refusal(t, id) {
    return (await t.throwsAsync(this.read(id), { name: "TimeoutError" })).message;
  }

  get leader() {
    return this.world.ids.find((id) => this.world.node(id)?.status().role === "leader");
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
  async function restored({ ids = "abc", founders = "a", learners = "" } = {}) {
    const scene = sceneOf(ids, founders);
    const later = ids.slice(founders.length);
    await scene.add("addLearner", learners);
    const restore = await scene.backUp(founders);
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
    "two voters of five": { ids: "abcde", founders: "ab", learners: "cd" },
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

    test(`${name}: the old copy of ${what} waits while the later voters are down${mark}`, async (t) => {
      const { scene, later } = await restored(copy);
      scene.stop(later);
      await scene.start(founders);
      t.regex(await scene.refusal(t, "a"), /is (new or )?a copy.*adoptFolder/);
      await scene.start(later);
      t.is(await scene.write("a"), 6);
    });
  }

  test(`${name}: an old copy that is adopted by mistake stops, and changes nothing on the later voters`, async (t) => {
    const { scene } = await restored({ learners: "bc" });
    scene.stop("bc");
    await scene.move("a");
    t.is(await scene.write("a", 100), 100);
    await scene.start("bc", 6_000);
    t.deepEqual([await scene.read("b"), scene.stopped], [5, ["a: FirstMembersError"]]);
  });

  test(`${name}: going back on purpose needs the copy adopted, and the later voters emptied`, async (t) => {
    const { scene } = await restored({ learners: "bc" });
    scene.stop("bc");
    for (const id of "bc") scene.world.wipe(id);
    await scene.move("a");
    await scene.start("bc");
    await scene.add("addVoter", "bc");
    scene.stop("a");
    t.deepEqual([await scene.write("c", 100), scene.stopped], [100, []]);
  });

  test(`${name}: a copy of a sole voter goes on once its peers have answered, and warns`, async (t) => {
    const scene = sceneOf("ab");
    await scene.write("a", 7);
    (await scene.backUp("a"))();
    scene.stop("b");
    await scene.start("a");
    t.regex(await scene.refusal(t, "a"), /no answer from b.*adoptFolder/);
    await scene.start("b");
    t.is(await scene.read("a"), 7);
    t.regex(scene.world.warnings.at(-1).text, /is a copy.*goes on/);
  });

  test(`${name}: two emptied voters begin no second group, and adoption keeps what the third has`, async (t) => {
    const scene = sceneOf("abc", "abc");
    await scene.write("a", 20);
    scene.stop("abc");
    for (const id of "bc") scene.world.wipe(id);
    await scene.start("bc", 20_000);
    t.regex(await scene.refusal(t, "b"), /no answer from a/);
    await scene.start("a");
    t.regex(await scene.refusal(t, "b"), /folder of b, c is new or a copy.*adoptFolder/);
    await scene.move("abc");
    t.is(await scene.read("c"), 20);
  });

  test(`${name}: an emptied founder waits for the nodes that it has added, and then gets its vote back`, async (t) => {
    const scene = sceneOf("abc");
    await scene.add("addVoter", "bc");
    await scene.write("b", 20);
    scene.stop("abc");
    scene.world.wipe("a");
    await scene.start("a");
    t.regex(await scene.refusal(t, "a"), /no answer from b, c/);
    await scene.start("b");
    t.regex(await scene.refusal(t, "a"), /b has this group|is new or a copy/);
    await scene.start("c", 5_000);
    scene.stop("b");
    t.is(await scene.write("a"), 21);
  });

  test(`${name}: folders that are replaced one at a time, each as soon as it is ready, lose nothing`, async (t) => {
    const scene = sceneOf("abc", "abc");
    for (const [round, id] of [..."abcabc"].entries()) {
      t.is(await scene.write(id), round + 1);
      scene.stop(id);
      scene.world.wipe(id);
      await scene.start(id);
      await scene.read(id);
      t.true(await scene.world.until(() => !scene.world.node(id).status().lostDiskSeenBy, 5_000));
    }
  });

  test(`${name}: a founder that is killed before its first entry may start again without voters`, async (t) => {
    const scene = sceneOf("abc", "abc");
    await scene.world.runFor(Number(name === "Zab" ? 5 : 500));
    scene.stop("c");
    scene.founders = "";
    await scene.start("c");
    t.deepEqual([await scene.write("c"), scene.stopped], [1, []]);
  });

  test(`${name}: a stray node cannot add the members of a group, and stops none of them`, async (t) => {
    const scene = new Scene("abcd", "abc", (host, voters) =>
      create(host, {
        ...smallJournal,
        group: "sum",
        stateMachine: sum(),
        voters: host.id === "d" ? ["d"] : voters,
      }),
    );
    await scene.write("a");
    for (const [on, id] of ["da", "db", "ad"]) {
      const call = scene.world.call(on, (member) => member.addVoter(id));
      t.like(await t.throwsAsync(call, { message: /another group/ }), { detail: "other-group" });
    }
    t.deepEqual([await scene.write("a"), scene.stopped], [2, []]);
  });

  test(`${name}: a host with many groups founds later ones with a host down, but not a name that is used again`, async (t) => {
    const scene = new Scene("abc", "", (host) => createGroups(host, smallJournal));
    const { world } = scene;
    const write = async (ids, group) => {
      const members = [];
      for (const id of ids)
        members.push(
          await world.call(id, (all) => all.open(group, { voters: [..."abc"], stateMachine: sum() })),
        );
      return () => world.call(ids[0], () => members[0].propose(1));
    };
    t.is(await (await write("abc", "first"))(), 1);
    for (const id of "abc") await world.call(id, (all) => all.destroy("first"));
    scene.stop("c");
    t.is(await (await write("ab", "second"))(), 1);
    const again = await write("ab", "first");
    await t.throwsAsync(again, { message: /no answer from c/ });
    t.regex(world.warnings.map(({ text }) => text).join(), /Group "first" has no leader.*no answer from c/);
    await scene.start("c");
    await write("c", "first");
    t.is(await again(), 1);
  });
}
