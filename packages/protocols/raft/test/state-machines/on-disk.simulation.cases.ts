import { type RegistersMember as Member, small } from "@coterie/consensus-suites";
import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { type Host, type NodeId, seededRandom } from "@coterie/host";
import { type Command, Registers } from "@coterie/log-engine/contract";
import { World } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { RegistersOnDisk } from "../../simulation/registers-on-disk.ts";
import { createRaft, recoverQuorum } from "../../src/index.ts";

/** Counts the work that a member repeats after a start. */
class Counted extends RegistersOnDisk {
  /** The index of the state when it was opened. */
  openedAt = -1;
  firstApplied = 0;
  override async open(): ReturnType<RegistersOnDisk["open"]> {
    const records = await super.open();
    this.openedAt = this.history.index;
    return records;
  }
  override apply(...[command, at]: Parameters<RegistersOnDisk["apply"]>): boolean {
    this.firstApplied ||= at.index;
    return super.apply(command, at);
  }
}

/** Three members, each of which may restart with another state machine. */
class Scene {
  readonly world: World<Member>;
  readonly machines: Map<NodeId, Registers> = new Map();
  machineOf: (host: Host) => Registers = (host) => new Counted(host.disk, "registers");
  group = "registers";
  /** Called with a node's folder before the node starts. */
  before: (host: Host) => Promise<void> = async () => {};
  #next = 1;

  constructor(seed: number) {
    this.world = new World<Member>({
      seed,
      nodes: 3,
      start: async (host, voters) => {
        await this.before(host);
        const stateMachine = this.machineOf(host);
        this.machines.set(host.id, stateMachine);
        const options = { ...smallJournal, group: this.group, voters, stateMachine, ...small };
        return createRaft<Command, boolean, string, number | null>(host, options);
      },
    });
  }

  counted(id: NodeId): Counted {
    return this.machines.get(id) as Counted;
  }

  status(id: NodeId): ReturnType<Member["status"]> {
    return this.world.node(id)!.status();
  }

  get leader(): NodeId | undefined {
    return this.world.ids.find((id) => this.world.node(id)?.status().role === "leader");
  }

  /** Writes `count` numbers, one after the other, on the current leader. */
  async write(t: ExecutionContext, count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      t.true(await this.world.until(() => this.leader !== undefined, 20_000), "there is a leader");
      const number = this.#next++;
      let answered = false;
      this.world.on(this.leader!, (member) => {
        member.propose({ key: `k${number % 7}`, value: number }, { timeoutMs: 3_000 }).then(
          () => {
            answered = true;
          },
          () => {},
        );
      });
      await this.world.until(() => answered, 3_000);
    }
  }

  /** Runs until all running members have applied the same commands. */
  async agree(t: ExecutionContext): Promise<void> {
    const up = (): NodeId[] => this.world.ids.filter((id) => this.world.node(id) !== undefined);
    const applied = (): Set<number> => new Set(up().map((id) => this.status(id).appliedIndex));
    await this.world.runFor(1_000);
    t.true(await this.world.until(() => applied().size === 1, 30_000), `applied up to ${[...applied()]}`);
    t.is(new Set(up().map((id) => JSON.stringify(this.machines.get(id)!.history))).size, 1);
  }

  /** Starts a node that must fail, and returns its error. */
  async refusal(t: ExecutionContext, id: NodeId): Promise<string> {
    const before = this.world.failures.length;
    this.world.start(id);
    await this.world.runFor(200);
    const failure = this.world.failures[before];
    t.is(failure?.how, "did not start");
    const error = failure!.error as Error & { code?: string };
    t.is(error.code, "RAFT_GROUP_STATE");
    return error.message;
  }

  copies(id: NodeId): readonly string[] {
    return this.world.platter(id).list("raft/registers/snapshots");
  }
}

test("a member continues after the last durably applied entry, without restoring or applying anything twice", async (t) => {
  const scene = new Scene(1);
  const { world } = scene;
  await scene.write(t, 150);
  await scene.agree(t);
  for (const id of world.ids) {
    const { appliedIndex, snapshotIndex } = scene.status(id);
    t.true(snapshotIndex > 80, `marked at ${snapshotIndex}`);
    t.deepEqual(scene.copies(id), [], "no copy was made");
    world.crash(id, "power");
    world.start(id);
    await world.until(() => world.node(id) !== undefined, 1_000);
    const { openedAt } = scene.counted(id);
    t.true(openedAt >= snapshotIndex, `opened at ${openedAt}`);
    t.true(openedAt <= appliedIndex);
    await scene.write(t, 3);
    await scene.agree(t);
    t.true(scene.counted(id).firstApplied > openedAt, "goes on behind it");
    t.is(world.node(id)!.metrics().restored_total, 0);
  }
});

test("a member that was down for a long time receives a copy, which is then deleted", async (t) => {
  const scene = new Scene(2);
  const { world } = scene;
  await scene.write(t, 10);
  const away = world.ids.find((id) => id !== scene.leader)!;
  world.crash(away);
  await scene.write(t, 150);
  world.start(away);
  await scene.agree(t);
  t.is(world.node(away)!.metrics().restored_total, 1);
  t.true(world.points.counts.has("raft:after-snapshot-commit"), "a copy was made");
  const copies = (): number[] => world.ids.map((id) => scene.copies(id).length);
  t.true(await world.until(() => copies().every((count) => count === 0), 1_000), `copies: ${copies()}`);
  // Everything up to the index that it reported as durable is there.
  world.crash(away);
  world.start(away);
  await scene.agree(t);
  t.is(world.node(away)!.metrics().restored_total, 0);
});

test("a member that is interrupted while it installs a copy, and has lost its old state, installs it at the next start", async (t) => {
  const scene = new Scene(3);
  const { world } = scene;
  await scene.write(t, 10);
  const away = world.ids.find((id) => id !== scene.leader)!;
  world.crash(away);
  await scene.write(t, 150);
  // A state machine whose restore is not atomic: it deletes the old state first.
  let interrupted = 0;
  const started = scene.machineOf;
  scene.machineOf = (host) => {
    if (host.id !== away) return started(host);
    const machine = new Counted(host.disk, "registers");
    machine.restore = async () => {
      interrupted++;
      world.crash(away, "process");
      for (const name of world.platter(away).list("registers"))
        world.platter(away).remove(`registers/${name}`);
      await new Promise(() => {});
    };
    return machine;
  };
  world.start(away);
  t.true(await world.until(() => interrupted === 1, 20_000));
  scene.machineOf = started;
  world.start(away);
  await scene.agree(t);
  await scene.write(t, 5);
  await scene.agree(t);
});

test("a refused state stays refused after a restart, although the new log has its index and term", async (t) => {
  let history = "old";
  let restores = true;
  const world = new World<Member>({
    seed: 1,
    nodes: ["a", "b"],
    start: (host) => {
      const stateMachine = new RegistersOnDisk(host.disk, host.id === "a" ? history : "old");
      if (host.id === "b" && !restores) stateMachine.restore = () => new Promise(() => {});
      const options = { ...smallJournal, group: history, voters: host.id === "a" ? ["a"] : [], stateMachine };
      const snapshotEntries = history === "old" ? 5 : 1_000;
      return createRaft<Command, boolean, string, number | null>(host, { ...options, snapshotEntries });
    },
  });
  const write = async (key: string, count: number): Promise<void> => {
    for (let value = 1; value <= count; value++) await world.call("a", (log) => log.propose({ key, value }));
  };
  const restart = (id: NodeId): void => {
    world.crash(id, "process");
    world.start(id);
  };
  const markers = (): string[] =>
    world
      .platter("b")
      .list("raft/new")
      .filter((name) => name.startsWith("refused-state"));
  await write("old", 1);
  await world.call("a", (log) => log.addLearner("b"));
  await write("old", 30);
  await world.runFor(1_000);
  [history, restores] = ["new", false];
  for (const id of world.ids) restart(id);
  // Before the first command, an empty log gets entries instead of a snapshot.
  await world.call("a", (log) => log.barrier());
  world.on("a", (log) => void log.addLearner("b").catch(() => {}));
  await world.runFor(200);
  await write("new", 40);
  await world.runFor(2_000);
  t.true(world.node("b")!.status().isRepairing);
  restores = true;
  world.crash("b", "process");
  // As if the copy had not arrived yet.
  for (const name of world.platter("b").list("raft/new/snapshots"))
    world.platter("b").remove(`raft/new/snapshots/${name}`);
  t.is(markers().length, 1);
  world.start("b");
  await world.runFor(10_000);
  t.is(await world.call("b", (log) => log.read("old")), null);
  t.is(await world.call("b", (log) => log.read("new")), 40);
  t.deepEqual(markers(), []);
});

test("a state machine on disk whose files are lost is replayed from the log, or fetched if the log was compacted", async (t) => {
  const scene = new Scene(4);
  const { world } = scene;
  await scene.write(t, 10);
  const [first, second] = world.ids as [NodeId, NodeId, NodeId];
  scene.machineOf = (host) => new Counted(host.disk, host.id === first ? "elsewhere" : "registers");
  world.crash(first);
  world.start(first);
  await scene.agree(t);
  t.is(scene.counted(first).openedAt, 0);
  await scene.write(t, 100);
  scene.machineOf = (host) => new Counted(host.disk, "nowhere");
  world.crash(second);
  world.start(second);
  await scene.write(t, 5);
  await scene.agree(t);
  t.is(scene.counted(second).openedAt, 0);
  t.is(world.node(second)!.metrics().restored_total, 1);
  t.deepEqual(world.failures, []);
});

test("a state machine on disk that is ahead of the log is not served, and is kept until another member sends its state", async (t) => {
  const scene = new Scene(5);
  const { world } = scene;
  await scene.write(t, 60);
  const [first] = world.ids as [NodeId, NodeId, NodeId];
  world.crash(first, "process");
  scene.group = "another";
  world.start(first);
  await world.runFor(1_000);
  let refusal = "";
  world.on(first, (member) =>
    member.read("k1", { consistency: "stale", timeoutMs: 100 }).catch((error: Error) => {
      refusal = error.message;
    }),
  );
  await world.runFor(200);
  t.regex(refusal, /still repairing its state.*is at entry \d+, but the log ends at 0/);
  t.true(scene.counted(first).history.index > 20);
  scene.machineOf = (host) => new Counted(host.disk, host.id === first ? "registers" : "new");
  for (const id of world.ids.slice(1)) {
    world.crash(id);
    world.start(id);
  }
  await scene.write(t, 5);
  await world.runFor(5_000);
  await scene.agree(t);
  t.true(scene.counted(first).history.index < 20);
});

test("a state machine on disk cannot be replaced by an empty one in memory", async (t) => {
  const scene = new Scene(6);
  const { world } = scene;
  await scene.write(t, 100);
  const [first] = world.ids as [NodeId, NodeId, NodeId];
  scene.machineOf = () => new Registers();
  world.crash(first);
  t.regex(await scene.refusal(t, first), /is in a state machine on disk/);
});

test("a state machine in memory can be replaced by one on disk, through its latest snapshot", async (t) => {
  const scene = new Scene(7);
  const { world } = scene;
  scene.machineOf = () => new Registers();
  await scene.write(t, 100);
  scene.machineOf = (host) => new Counted(host.disk, "registers");
  for (const id of world.ids) {
    world.crash(id);
    world.start(id);
    await scene.agree(t);
    t.true(scene.machines.get(id) instanceof Counted);
  }
  await scene.write(t, 60);
  await scene.agree(t);
});

test("the last of three members continues alone after the last entry that its state machine has on disk", async (t) => {
  const scene = new Scene(9);
  const { world } = scene;
  await scene.write(t, 100);
  await scene.agree(t);
  const [survivor] = world.ids as [NodeId, NodeId, NodeId];
  const { appliedIndex, snapshotIndex } = scene.status(survivor);
  for (const id of world.ids) world.crash(id);
  let committed = 0;
  scene.before = async (host) => {
    const report = await recoverQuorum(host.disk, { group: "registers", id: host.id, acceptLoss: true });
    committed = report.committed;
  };
  world.start(survivor);
  await scene.write(t, 5);
  t.is(committed, snapshotIndex, "the mark says what is committed");
  t.true(scene.status(survivor).appliedIndex > appliedIndex);
  t.true(scene.counted(survivor).firstApplied > scene.counted(survivor).openedAt);
});

test("a member that is closed while it makes a copy stops making it", async (t) => {
  const scene = new Scene(10);
  const { world } = scene;
  const chunks = new Map<string, number>();
  scene.machineOf = (host) => {
    const machine = new Counted(host.disk, "registers");
    machine.snapshot = function* () {
      if (machine.firstApplied === 0) return;
      try {
        for (let made = 1; ; made++) {
          chunks.set(host.id, made);
          yield new Uint8Array(100_000);
        }
      } finally {
        chunks.delete(host.id);
      }
    };
    return machine;
  };
  await scene.write(t, 10);
  const away = world.ids.find((id) => id !== scene.leader)!;
  world.crash(away);
  await scene.write(t, 100);
  world.start(away);
  const leader = scene.leader!;
  t.true(await world.until(() => (chunks.get(leader) ?? 0) > 5, 20_000));
  let closed = false;
  world.on(leader, async (member) => {
    await member[Symbol.asyncDispose]();
    closed = true;
  });
  t.true(await world.until(() => closed, 1_000));
  t.false(chunks.has(leader));
  t.deepEqual(world.failures, []);
});

test("a state machine that throws stops the member, which continues after a restart", async (t) => {
  const scene = new Scene(8);
  const { world } = scene;
  const started = scene.machineOf;
  scene.machineOf = (host) => {
    const machine = new Counted(host.disk, "registers");
    if (host.id === "n1") machine.sync = () => Promise.reject(new Error("the disk of the state is broken"));
    return machine;
  };
  world.crash("n1");
  world.start("n1");
  await scene.write(t, 60);
  t.true(await world.until(() => world.failures.length > 0, 5_000));
  t.regex(String(world.failures[0]!.error), /the disk of the state is broken/);
  scene.machineOf = started;
  world.start("n1");
  await scene.write(t, 60);
  await scene.agree(t);
});

/** A state machine whose next use finds damage, once `isDamaged` is set. */
class Damageable extends Counted {
  isDamaged = false;
  #demandIntact(): void {
    if (this.isDamaged) throw Object.assign(new Error("registers is damaged"), { code: "TEST_CORRUPT" });
  }
  override apply(...[command, at]: Parameters<Counted["apply"]>): boolean {
    this.#demandIntact();
    return super.apply(command, at);
  }
  override query(key: string): number | null {
    this.#demandIntact();
    return super.query(key);
  }
  override snapshot(): ReturnType<Counted["snapshot"]> {
    this.#demandIntact();
    return super.snapshot();
  }
  override async restore(...[chunks, records]: Parameters<Counted["restore"]>): Promise<void> {
    await super.restore(chunks, records);
    this.isDamaged = false;
  }
  clear(): Promise<void> {
    const empty = async function* (): AsyncIterable<Uint8Array> {
      yield* new Registers().snapshot();
    };
    return this.restore(empty(), new Map());
  }
}

function damageable(seed: number): { readonly scene: Scene; readonly damage: (id: NodeId) => void } {
  const scene = new Scene(seed);
  scene.machineOf = (host) => new Damageable(host.disk, "registers");
  return { scene, damage: (id) => Object.assign(scene.machines.get(id)!, { isDamaged: true }) };
}

test("a member that finds damage while it copies its state for a damaged member does not block that member", async (t) => {
  const { scene, damage } = damageable(11);
  const { world } = scene;
  await scene.write(t, 100);
  await scene.agree(t);
  // n3 asks n1 first.
  damage("n1");
  damage("n3");
  let found: number | null | undefined;
  world.on("n3", async (member) => {
    found = await member.read("k2");
  });
  t.true(await world.until(() => found !== undefined, 10_000));
  t.is(found, 100);
  await scene.agree(t);
  t.deepEqual(
    world.ids.map((id) => world.node(id)!.metrics().restored_total),
    [1, 0, 1],
  );
});

test("members whose states are damaged during writes and crashes end with the same state", async (t) => {
  for (let seed = 1; seed <= Number(process.env.REPAIR_SEEDS ?? depth(2)); seed++) {
    const { scene, damage } = damageable(seed);
    const { world } = scene;
    const random = seededRandom(seed);
    let repairs = 0;
    for (let round = 0; round < 8; round++) {
      await scene.write(t, random.between(1, 10));
      const [id, other] = [`n${random.between(1, 3)}`, `n${random.between(1, 3)}`];
      const member = world.node(id)!;
      damage(id);
      for (const writer of world.ids)
        world.on(writer, async (node) => {
          for (let i = 0; i < 6; i++) await node.propose({ key: writer, value: i }).catch(() => {});
        });
      t.true(await world.until(() => member.status().isRepairing === true, 20_000));
      await world.runFor(random.between(0, 40));
      if (random.float() < 0.5) {
        world.crash(other);
        await world.runFor(random.between(0, 1_000));
        world.start(other);
      }
      t.true(
        await world.until(
          () => world.ids.every((one) => world.node(one) && !scene.status(one).isRepairing),
          60_000,
        ),
        `seed ${seed}`,
      );
      repairs += member.metrics().restored_total!;
    }
    await world.runFor(12_000);
    await scene.agree(t);
    t.true(repairs > 0);
    t.deepEqual(world.failures, []);
  }
});

test("a leader that finds damage while it copies its state hands over, and the next leader sends the copy", async (t) => {
  const { scene, damage } = damageable(12);
  const { world } = scene;
  await scene.write(t, 10);
  const away = world.ids.find((id) => id !== scene.leader)!;
  world.crash(away);
  await scene.write(t, 100);
  const leader = scene.leader!;
  damage(leader);
  world.start(away);
  await scene.agree(t);
  t.not(scene.leader, leader);
  for (const id of [leader, away]) t.is(world.node(id)!.metrics().restored_total, 1);
});
