// Whole operations, repeated with a fault at each of their steps.
import { deepEqual, equal, ok } from "node:assert/strict";
import { OutsideLog } from "@coterie/log-engine/test/outside-log";
import { createRaft } from "@coterie/raft";
import { faultAtEveryStep, World } from "@coterie/simulation";
import { settles, sleep, started } from "@coterie/simulation/test/waiting";
import { allTrials, depth, isShort } from "@coterie/test-support";
import test from "ava";
import { createGuard } from "../../src/guard.ts";
import { createCoordination } from "../../src/index.ts";

async function open({ nodes = 3, isRaft = false, program = () => {} } = {}) {
  const outside = new OutsideLog();
  const world = new World({
    seed: "operations",
    nodes,
    async start(host, voters) {
      const raft = (on, options) =>
        createRaft(on, {
          ...options,
          electionTimeoutMs: 300,
          journalSegmentBytes: 65_536,
          commandBytesMax: 8_192,
        });
      const log = isRaft ? raft : outside.on(host);
      const coordination = await createCoordination(host, { log, voters, leaseMs: 1_500, timeoutMs: 1_000 });
      const node = { host, coordination };
      program(node);
      return node;
    },
  });
  outside.world = world;
  await started(world);
  await settles(world, "n1", async ({ coordination }) =>
    equal((await coordination.sessions()).sessions.length, nodes),
  );
  return world;
}

const usual = {
  faults: ["kill", "error", "slow", "twice"],
  only: ({ text }) => !text.endsWith("tick"),
  slowMs: 2_500,
};

// --- Locks -----------------------------------------------------------------------------------------------------------------

/** A semaphore's holders cannot pass `holding`, so they compare tokens themselves. */
async function writeUnlessStale(files, token) {
  for (;;) {
    const { content = 0, revision = 0 } = (await files.read("/stock")) ?? {};
    createGuard(Number(content)).admit(token);
    try {
      return await files.write("/stock", String(token), { ifRevision: revision });
    } catch (error) {
      if (error.name !== "ConflictError") throw error;
    }
  }
}

/** Records the holders of a lock that has room for `holders`. */
class Resource {
  grants = [];
  writes = [];
  violations = [];
  #active = new Set();

  constructor(world, holders) {
    this.world = world;
    this.holders = holders;
  }

  async use({ host, coordination }, holding, ms) {
    const { token, signal } = holding;
    const others = [...this.#active].filter(
      (one) => !one.signal.aborted && this.world.host(one.host.id) === one.host,
    );
    if (others.length >= this.holders)
      this.violations.push(`${host.id} holds the lock with ${others.map(({ host }) => host.id)}`);
    if (signal.aborted) this.violations.push(`${host.id} has begun without the lock`);
    const own = { host, signal };
    this.#active.add(own);
    this.grants.push(token);
    try {
      await sleep(host, ms);
      // This holder ignores its signal, so only the token protects the file.
      const { revision } = await (this.holders === 1
        ? coordination.files.write("/stock", String(token), { holding })
        : writeUnlessStale(coordination.files, token));
      this.writes.push({ token, revision });
    } finally {
      this.#active.delete(own);
    }
  }

  check() {
    deepEqual(this.violations, []);
    // The holders of a semaphore share a token while they overlap.
    if (this.holders === 1)
      equal(new Set(this.grants).size, this.grants.length, "two holders have the same token");
    const written = this.writes.toSorted((a, b) => a.revision - b.revision).map(({ token }) => token);
    for (const tokens of [this.grants, written])
      deepEqual(
        tokens,
        tokens.toSorted((a, b) => a - b),
      );
  }
}

const ways = {
  "a lock": { holders: 1, take: (coordination, work) => coordination.withLock("stock", work) },
  "a semaphore": {
    holders: 2,
    take: (coordination, work) => coordination.withLock("stock", work, { holders: 2 }),
  },
  "an election": { holders: 1, take: (coordination, work) => coordination.lead("stock", work) },
};

function contest({ holders, take }, isRaft) {
  return {
    ...usual,
    async prepare() {
      const world = await open({ isRaft });
      return { world, at: "n1", resource: new Resource(world, holders), rivals: new Map() };
    },
    async call(node, { world, resource, rivals }) {
      // The first holder works for longer than a renewal takes.
      const enter = (one, ms) => take(one.coordination, (holding) => resource.use(one, holding, ms));
      if (rivals.size === 0)
        for (const [id, ms] of Object.entries({ n2: 700, n3: 10 })) {
          rivals.set(id, "waits");
          world.on(id, (rival) =>
            enter(rival, ms).then(
              () => rivals.set(id, "done"),
              ({ name }) => rivals.set(id, name),
            ),
          );
        }
      await sleep(node.host, 3);
      await enter(node, 10);
    },
    async check(_, { world, resource, rivals }) {
      await settles(world, "n1", async ({ coordination }) => {
        for (const [id, state] of rivals)
          ok(
            world.incarnationOf(id) > 1 || /done|Timeout|LockLost|OutcomeUnknown/.test(state),
            `${id}: ${state}`,
          );
        deepEqual((await coordination.locks()).locks, []);
        const { sessions } = await coordination.sessions();
        deepEqual(
          sessions.map(({ node, locks, waitsFor }) => [node, locks, waitsFor]).sort(),
          world.ids.map((id) => [id, [], []]),
        );
      });
      resource.check();
    },
  };
}

for (const [name, way] of Object.entries(ways))
  test.serial(
    `${name} has no more holders than places, fences earlier holders, and becomes free`,
    async (t) => {
      const counts = await faultAtEveryStep({ ...contest(way, false), repeats: 2, trialsMax: depth(60) });
      t.true(isShort || counts.unknown > 0);
    },
  );

test.serial("a lock and its tokens hold when the log's leader fails at any step", async (t) => {
  const counts = await faultAtEveryStep({
    ...contest(ways["a lock"], true),
    faults: [],
    meanwhile: ({ world }, trial) => trial.cutPower([world.node("n1").coordination.log.status().leader]),
    only: ({ type }) => type === "sync",
    trialsMax: depth(5),
  });
  t.true(isShort || counts.trials > 4);
});

// --- Files -----------------------------------------------------------------------------------------------------------------

test.serial("once a write resolves, the caches and watches of other nodes have it", async (t) => {
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    ...usual,
    async prepare() {
      const program = (node) => {
        if (node.host.id !== "n1") node.cache = node.coordination.files.cache("/config");
      };
      const world = await open({ program });
      const watched = [];
      await world.call("n1", ({ coordination }) => coordination.files.write("/config/web", "0"));
      for (const id of ["n2", "n3"])
        await settles(world, id, async ({ cache }) =>
          ok((await cache.read("/config/web")) && cache.isCurrent),
        );
      world.on("n3", async ({ coordination }) => {
        for await (const { revision } of coordination.files.watch("/config/web")) watched.push(revision);
      });
      await world.runFor(5);
      return { world, at: "n1", watched, reads: [] };
    },
    call: ({ coordination }) => coordination.files.write("/config/web", "new"),
    atOnce({ revision }, { world, reads }) {
      for (const id of ["n2", "n3"])
        world.on(id, ({ cache }) =>
          cache.read("/config/web").then(
            (file) => reads.push(file.revision >= revision),
            () => {},
          ),
        );
    },
    async check({ revision }, { world, reads, watched }) {
      await settles(world, "n1", () =>
        ok(reads.length > 0 && (world.incarnationOf("n3") > 1 || watched.includes(revision))),
      );
      await world.runFor(usual.slowMs);
      ok(!reads.includes(false), "a cache has returned the earlier content");
      deepEqual(
        watched,
        [...new Set(watched)].sort((a, b) => a - b),
      );
    },
    repeats: 2,
  });
  t.true(isShort || (counts.failed > 0 && counts.unknown > 0));
});

test.serial("a service is found as long as it is registered, and no longer", async (t) => {
  const find = async ({ coordination }) => Object.fromEntries(await coordination.names.find("web"));
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    ...usual,
    prepare: async () => ({ world: await open({ nodes: 2 }), at: "n1" }),
    async call(node) {
      node.entry ??= await node.coordination.names.register("web", "here");
      // The node must register again in its next session.
      node.ending ??= node.coordination.endSession(node.coordination.session).catch(() => {});
      await sleep(node.host, 700);
    },
    async check(_, { world }, { outcomes }) {
      for (const { error } of outcomes) ok(error === undefined || error.mayCommit, error);
      await settles(world, "n2", async (node) => deepEqual(await find(node), { n1: "here" }), {
        idleMs: 100,
      });
      await world.runFor(usual.slowMs);
      deepEqual(await world.call("n2", find), { n1: "here" });
    },
    only: (step) => step.node === "n1" && usual.only(step),
  });
  t.true(isShort || (counts.failed > 0 && counts.unknown > 0));
});

test.serial("a registration that was disposed of, or has failed, leaves nothing behind", async (t) => {
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    ...usual,
    prepare: async () => ({ world: await open({ nodes: 2 }), at: "n1" }),
    async call({ coordination }) {
      const entry = await coordination.names.register("web", "here").catch(() => undefined);
      await entry?.[Symbol.asyncDispose]().catch(() => {});
    },
    check: (_, { world }) =>
      settles(
        world,
        "n2",
        async ({ coordination }) => equal((await coordination.names.find("web")).size, 0),
        { idleMs: 3_000 },
      ),
  });
  t.true(isShort || counts.unknown > 0);
});
