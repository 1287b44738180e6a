// Whole operations of a group, with a fault at each step. Each test acts on a success at once.
import { deepEqual, equal, ok } from "node:assert/strict";
import { Registers } from "@coterie/log-engine/contract";
import { faultAtEveryStep, World } from "@coterie/simulation";
import { allTrials, depth, isShort } from "@coterie/test-support";
import test from "ava";
import { RegistersOnDisk } from "../../simulation/registers-on-disk.ts";
import { createRaft, createRaftGroups, recoverGroups, recoverQuorum } from "../../src/index.ts";

const group = "registers";
const shared = {
  electionTimeoutMs: 500,
  heartbeatIntervalMs: 150,
  journalSegmentBytes: 16_384,
  commandBytesMax: 4_096,
};
const own = { snapshotEntries: 10, trailingEntries: 2 };
const wait = { timeoutMs: 4_000 };
const three = ["n1", "n2", "n3"];

/** The ways in which a member stores its data. */
const layouts = {
  "its own journal": {
    open: (host, voters) =>
      createRaft(host, { ...shared, ...own, group, voters, stateMachine: new Registers() }),
    recover: ({ id, disk }) => recoverQuorum(disk, { group, id, acceptLoss: true }),
  },
  "a shared journal": {
    async open(host, voters) {
      const groups = await createRaftGroups(host, { ...shared, journalBytesMax: 65_536 });
      return groups.open(group, { ...own, voters, stateMachine: new Registers() });
    },
    recover: ({ id, disk }) => recoverGroups(disk, { id, acceptLoss: true }),
  },
  "its state on disk": {
    open: (host, voters) =>
      createRaft(host, {
        ...shared,
        ...own,
        group,
        voters,
        stateMachine: new RegistersOnDisk(host.disk, "state"),
      }),
    recover: ({ id, disk }) => recoverQuorum(disk, { group, id, acceptLoss: true }),
  },
};

/** Machines whose processes open a member, unless they are in `closed`. A process exits if that fails. */
class Group {
  closed = new Set();
  /** The keys of the acknowledged writes. */
  keys = [];
  at = "n1";
  #count = 0;

  constructor(layout, voters, nodes = voters) {
    const start = (host) => {
      if (this.closed.has(host.id)) return { host };
      const node = { host, opening: layout.open(host, voters.includes(host.id) ? voters : []) };
      node.opening.then(
        (member) => {
          node.member = member;
          member.on("lost-disk", () => {});
        },
        (error) => host.fail(error),
      );
      return node;
    };
    this.world = new World({ seed: 1, nodes, start });
  }

  ask(id, act) {
    return this.world.call(id, async ({ opening }) => act(await opening));
  }

  /** Makes n1 the leader, and writes. */
  async begin(writes) {
    await this.ask("n1", (member) => member.campaign());
    await this.ask("n1", (member) => this.write(member, writes));
    if (this.leader !== "n1") await this.ask(this.leader, (member) => member.transferLeadership("n1"));
    await this.ask("n1", (member) => member.barrier());
    return this;
  }

  get leader() {
    return this.world.ids.find((id) => this.world.node(id)?.member?.status().role === "leader");
  }

  /** Directs the next call to the leader. */
  async findLeader() {
    ok(await this.world.until(() => this.leader, 20_000), "there is no leader");
    this.at = this.leader;
  }

  async write(member, count, padding = "") {
    for (let i = 0; i < count; i++) {
      const key = `k${this.#count++}`;
      // A command that is applied twice returns false the second time.
      ok(await member.propose({ key, value: 1, from: null, padding }, wait));
      this.keys.push(key);
    }
  }

  /** Stops these members. A planned restart does not open them. */
  close(...ids) {
    for (const id of ids) {
      this.closed.add(id);
      this.world.crash(id);
    }
  }

  reopen(id) {
    this.closed.delete(id);
    this.world.crash(id);
    this.world.start(id);
  }

  /** Throws unless each of these members has all acknowledged writes, and accepts another one. */
  async demandWrites(...ids) {
    for (const id of ids)
      await this.ask(id, async (member) => {
        await member.barrier({ timeoutMs: 20_000 });
        await this.write(member, 1);
        for (const key of this.keys)
          equal(await member.read(key, { consistency: "stale" }), 1, `${id} lacks ${key}`);
      });
  }

  /** Recovers the group from one member, whose data a member with an empty disk must then get. */
  async demandRecovery(survivor, heir) {
    this.reopen(survivor);
    await this.demandWrites(survivor);
    this.world.crash(heir);
    this.world.wipe(heir);
    this.reopen(heir);
    await this.ask(survivor, (member) => member.replace(survivor, heir));
    this.close(survivor);
    await this.demandWrites(heir);
  }
}

/** A fault while a file is filled has the effect of one at its sync, and heartbeats are repeated. */
const matters = ({ type, text }) =>
  Boolean(process.env.EVERY_PLACE) || (type !== "write" && !/^create|heartbeat/.test(text));

const cutPower = (_value, _scene, trial) => trial.cutPower();

for (const [what, layout] of Object.entries(layouts)) {
  test.serial(
    `a member with ${what} begins, takes snapshots and frees its journal, and keeps every write`,
    async (t) => {
      const counts = await faultAtEveryStep({
        trialsMax: allTrials,
        prepare: async () => new Group(layout, ["n1"]),
        call: async ({ opening }, scene) =>
          scene.write(await opening, 24 - scene.keys.length, "-".repeat(4_000)),
        atOnce: cutPower,
        check: (_, scene) => scene.demandWrites("n1"),
        faults: ["kill", "power", "error", "slow"],
        only: matters,
        repeats: 2,
        slowMs: 100,
      });
      t.true(counts.kinds.some((kind) => /remove .*journal\/#/.test(kind)));
    },
  );

  /** n3 is down, and needs a snapshot. */
  const behind = async () => {
    const scene = await new Group(layout, three, [...three, "n4"]).begin(2);
    scene.close("n3", "n4");
    // The leader keeps its log for a follower that has answered lately.
    await scene.world.runFor(shared.electionTimeoutMs);
    await scene.ask("n1", (member) => scene.write(member, 25));
    scene.close("n2");
    scene.reopen("n3");
    return Object.assign(scene, { at: "n3" });
  };

  test.serial(
    `a member with ${what} installs a snapshot, and the leader may be lost after the next write`,
    async (t) => {
      const counts = await faultAtEveryStep({
        prepare: behind,
        async call({ opening }, scene) {
          const member = await opening;
          await member.barrier(wait);
          await scene.write(member, 1);
        },
        atOnce(_, scene, trial) {
          scene.close("n1");
          trial.cutPower();
          scene.reopen("n2");
        },
        check: (_, scene) => scene.demandWrites("n3", "n2"),
        faults: ["power", "error", "slow"],
        only: (step) => matters(step) && (step.node === "n3" || /snapshot|bulk/.test(step.text)),
        repeats: 2,
        trialsMax: depth(20),
      });
      t.true(counts.kinds.some((kind) => /^caller: rename .*snapshot/.test(kind)));
    },
  );

  test.serial(
    `a member with ${what} is recovered, although the others were lost while it installed a snapshot`,
    async (t) => {
      const counts = await faultAtEveryStep({
        trialsMax: allTrials,
        prepare: behind,
        call: async ({ opening }, _, { outcomes }) => outcomes.length > 0 || (await opening).barrier(),
        meanwhile: (scene) => scene.close("n1", "n3"),
        async failed(_, scene) {
          scene.world.start("n3");
          await scene.world.call("n3", ({ host }) => layout.recover(host));
        },
        async check(_, scene, { outcomes }) {
          if (outcomes.length === 1) return;
          // The recovery may lose the latest writes, but leaves no gap.
          scene.reopen("n3");
          const values = await scene.ask("n3", (member) =>
            Promise.all(scene.keys.map((key) => member.read(key))),
          );
          scene.keys.length = values.lastIndexOf(1) + 1;
          ok(scene.keys.length > 0);
          await scene.demandRecovery("n3", "n4");
        },
        faults: [],
        only: (step) => step.node === "n3" && step.type === "sync",
      });
      t.true(isShort || counts.unknown > 3);
    },
  );

  test.serial(`the recovery of a member with ${what} is complete once it succeeds`, async (t) => {
    const counts = await faultAtEveryStep({
      trialsMax: allTrials,
      async prepare() {
        const scene = await new Group(layout, three, [...three, "n4"]).begin(15);
        scene.close(...scene.world.ids);
        scene.world.start("n1");
        return scene;
      },
      call: ({ host }) => layout.recover(host),
      atOnce: cutPower,
      check: (_, scene) => scene.demandRecovery("n1", "n4"),
      faults: ["power", "error"],
      only: matters,
    });
    t.true(counts.failed > 0 && counts.unknown > 0);
  });

  if (what === "its state on disk") continue;

  test.serial(`a member with ${what} is destroyed completely or not at all`, async (t) => {
    const counts = await faultAtEveryStep({
      trialsMax: allTrials,
      prepare: () => new Group(layout, ["n1"]).begin(25),
      call: async ({ opening }) => (await opening).destroy(),
      atOnce: cutPower,
      async failed(_, scene, trial) {
        const read = () =>
          scene.ask("n1", (member) => Promise.all(scene.keys.map((key) => member.read(key))));
        scene.world.crash("n1", "process");
        scene.world.start("n1");
        const values = await read();
        equal(new Set(values).size, 1);
        trial.cutPower();
        deepEqual(await read(), values, "deleted files have come back");
      },
      async check(_, scene) {
        for (const key of scene.keys.splice(0))
          equal(await scene.ask("n1", (member) => member.read(key)), null);
        await scene.demandWrites("n1");
        scene.reopen("n1");
        await scene.demandWrites("n1");
      },
      faults: ["kill", "power", "error"],
    });
    t.true(counts.unknown > 0);
  });
}

/** After each change, the nodes in `lost` are switched off at once. The other voters are only just a majority. */
const changes = {
  "adds a voter": {
    before: ["n1", "n2"],
    async change(member) {
      await member.addLearner("n3", undefined, wait);
      await member.promote("n3", wait);
    },
    after: three,
    lost: ["n1"],
  },
  "removes a voter": {
    before: [...three, "n4"],
    change: (member) => member.remove("n4", wait),
    after: three,
    lost: ["n4", "n1"],
  },
  "removes its leader": {
    before: ["n1", "n2"],
    change: (member) => member.remove("n1", wait),
    after: ["n2"],
    lost: ["n1"],
  },
  "replaces a voter": {
    before: three,
    change: (member) => member.replace("n3", "n4", undefined, wait),
    after: ["n1", "n2", "n4"],
    lost: ["n3", "n1"],
  },
  "replaces its leader": {
    before: three,
    change: (member) => member.replace("n1", "n4", undefined, wait),
    after: ["n2", "n3", "n4"],
    lost: ["n1", "n2"],
  },
};

for (const [what, { before, change, after, lost }] of Object.entries(changes))
  test.serial(`once a group ${what}, it needs only a majority of the new voters`, async (t) => {
    const counts = await faultAtEveryStep({
      prepare: () =>
        new Group(layouts["its own journal"], before, [...new Set([...before, ...after])]).begin(3),
      async call({ opening }) {
        const member = await opening;
        // An earlier call may have begun the change.
        const isBegun = String(member.status().voters) !== String(before);
        return isBegun ? member.changeMembers({ voters: after }, wait) : change(member);
      },
      atOnce(_, scene, trial) {
        scene.close(...lost);
        trial.cutPower();
      },
      failed: (_, scene) => scene.findLeader(),
      async check(_, scene) {
        const rest = after.filter((id) => !lost.includes(id));
        await scene.demandWrites(...rest);
        for (const id of rest)
          deepEqual(await scene.ask(id, (member) => member.status().voters.toSorted()), after);
      },
      faults: ["power", "blackout", "error", "slow", "cut", "twice"],
      only: matters,
      trialsMax: depth(16),
    });
    t.true(isShort || counts.unknown > 0);
  });
