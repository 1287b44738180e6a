// Replays and divergence of a `stateMachine()`, on any protocol.
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { testChangingQueries } from "./changing-queries.ts";
import { smallJournal } from "./small-journal.ts";

const abc = ["a", "b", "c"];

/** `release` has the options that the next start uses. Its `extra` is what a node adds to each deposit. */
function banks(create, voters, first = {}) {
  const release = { extra: () => 0, ...first };
  const failures = [];
  const start = async (host) => {
    const { extra, digest, fields, query = (state) => state.balance, ...options } = release;
    const apply = (state, amount) => (state.balance += amount + extra(host.id, state, amount));
    const machine = stateMachine({ initial: { balance: 0, ...fields }, apply, query, digest });
    const member = await create(host, {
      ...smallJournal,
      group: "bank",
      voters,
      stateMachine: machine,
      ...options,
    });
    member.on("failed", ({ error }) => failures.push(error));
    return member;
  };
  const world = new World({ seed: 1, nodes: voters, machines: { health: true }, start });
  const call = (id, act) => world.call(id, act).catch(({ name }) => name);
  const restart = (id, changes = {}) => {
    Object.assign(release, changes);
    world.crash(id, "process");
    world.start(id);
    return world.runFor(4_000);
  };
  const deposit = async (id = "a", pauseMs = 3_000) => {
    const result = await call(id, (member) => member.propose(100));
    await world.runFor(pauseMs);
    return result;
  };
  const read = (id, options) => call(id, (member) => member.read(null, options));
  const balances = async () => {
    const all = [];
    for (const id of voters) all.push(await read(id));
    return all;
  };
  const replace = (id, changes) => {
    world.crash(id);
    world.wipe(id);
    return restart(id, changes);
  };
  const refusalOf = (id) => world.call(id, (member) => member.read(null)).catch(({ message }) => message);
  return { world, failures, call, restart, replace, refusalOf, deposit, read, balances };
}

const own = { a: 1, b: 2, c: 3 };
const refused = Array(3).fill("DivergedError");

export function testDigests(name, create) {
  const scene = (title, run) => test(`${name}: ${title}${name === "Raft" ? "" : " [slow]"}`, run);
  testChangingQueries(name, create);

  scene(
    "an edit of apply stops the restarted member before it serves, and its data stays right",
    async (t) => {
      for (const digest of [undefined, (state) => state.balance]) {
        const { failures, restart, deposit, read, world } = banks(create, abc, { digest });
        await deposit();
        await restart("a", { extra: () => -1, snapshotEntries: 1 });
        t.like(failures, [{ name: "ChangedReplayError" }]);
        t.regex(failures[0].message, /edited apply.*add a new command.*COTERIE_ACCEPT_REPLAY=\d{4}-/);
        t.deepEqual([await read("a", { consistency: "stale" }), await read("b")], ["StoppedError", 100]);
        await restart("a", { extra: () => 0 });
        t.deepEqual([await read("a"), failures.length, world.failures], [100, 1, []]);
      }
    },
  );

  scene("a group whose first entry is in a snapshot without commands still checks its replays", async (t) => {
    const { call, restart, deposit, read } = banks(create, ["a"]);
    await read("a");
    await call("a", (member) => member.close());
    await restart("a");
    await read("a");
    await deposit("a", 50);
    await restart("a", { extra: () => -1 });
    t.is(await read("a"), "StoppedError");
  });

  scene("a sole member that was quiet before a kill applies no command again", async (t) => {
    const { restart, deposit, read, world } = banks(create, ["a"]);
    for (const pauseMs of [0, 1_200, 1_200]) await deposit("a", pauseMs);
    const { snapshotIndex } = world.node("a").status();
    await restart("a", { extra: () => -1 });
    t.deepEqual([await read("a"), world.node("a").status().snapshotIndex], [300, snapshotIndex]);
  });

  scene(
    "a new field that an old command writes stops the first restarted member, and is named",
    async (t) => {
      const { failures, restart, deposit, balances } = banks(create, abc);
      await deposit();
      await restart("a", { fields: { deposits: 0 }, extra: (_, state) => 0 * state.deposits++ });
      t.deepEqual(await balances(), ["StoppedError", 100, 100]);
      t.regex(failures[0].message, /The difference is in state\.deposits\./);
    },
  );

  scene(
    "a rollback heals a member whose snapshot has a field that an old command has counted in",
    async (t) => {
      const { replace, restart, deposit, call, balances } = banks(create, abc);
      await deposit();
      await replace("a", { fields: { deposits: 0 }, extra: (_, state) => 0 * state.deposits++ });
      await call("a", (member) => member.takeSnapshot());
      await deposit("a");
      await restart("a", { fields: {}, extra: () => 0 });
      t.deepEqual(await balances(), [200, 200, 200]);
    },
  );

  scene("an empty member applies no old command, also if the leader has an older snapshot", async (t) => {
    const { replace, deposit, call, balances } = banks(create, abc);
    await deposit();
    for (const id of abc) await call(id, (member) => member.takeSnapshot());
    await deposit();
    for (const id of abc) {
      await replace(id, { extra: () => -1 });
      t.deepEqual(await balances(), [200, 200, 200]);
    }
  });

  scene(
    "a release that changes a command is refused with nothing to replay, until it is rolled back",
    async (t) => {
      for (const extra of [() => -1, (_, state) => 0 * state.deposits++]) {
        const { replace, restart, deposit, balances, refusalOf } = banks(create, abc);
        await deposit();
        await replace("a", { fields: { deposits: 0 }, extra });
        await deposit("b");
        t.deepEqual(await balances(), ["DivergedError", 200, 200]);
        t.regex(await refusalOf("a"), /in state\.\w+, so .* restart this member with the others' release/);
        await restart("a", { fields: {}, extra: () => 0 });
        t.deepEqual(await balances(), [200, 200, 200]);
      }
    },
  );

  scene(
    "a member keeps the effect of a command that only its release knows, until its state is chosen",
    async (t) => {
      const bonus = (_, __, amount) => (amount === 0 ? 7 : 0);
      for (const next of [{}, { fields: { note: "" } }, { digest: (state) => state.balance }]) {
        const { restart, deposit, call, balances, refusalOf, world } = banks(create, abc, {
          digest: next.digest,
        });
        await deposit();
        await restart("a", { ...next, extra: bonus });
        t.is(await call("a", (member) => member.propose(0)), 107);
        await world.runFor(5_000);
        await call("a", (member) => member.takeSnapshot());
        await restart("a");
        t.deepEqual([await deposit("b"), await balances()], [200, ["DivergedError", 200, 200]]);
        t.regex(await refusalOf("a"), /without raising version.*call chooseState\(\) on this member/);
        t.is(await call("a", (member) => member.chooseState()), undefined);
        for (const id of ["b", "c"]) await restart(id);
        t.deepEqual(await balances(), [207, 207, 207]);
      }
    },
  );

  scene(
    "an upgraded member also keeps the effect of a command that another member has acknowledged",
    async (t) => {
      const { restart, deposit, call, balances } = banks(create, abc);
      await deposit();
      await restart("a", { extra: (_, __, amount) => (amount === 0 ? 7 : 0) });
      await call("b", (member) => member.propose(0));
      await deposit("b", 5_000);
      t.deepEqual(await balances(), ["DivergedError", 200, 200]);
      await call("a", (member) => member.chooseState());
      t.deepEqual(await balances(), [207, 207, 207]);
    },
  );

  scene("an empty member gets no old command from a leader that has not applied its log yet", async (t) => {
    const { restart, deposit, read, world } = banks(create, abc);
    await deposit();
    for (const id of abc) world.crash(id, "process");
    world.wipe("c");
    await restart("c", { extra: () => -1 });
    for (const id of ["a", "b"]) world.start(id);
    await world.runFor(8_000);
    t.not(await read("c", { consistency: "stale" }), 99);
  });

  scene("a member whose state was damaged heals, although it has acknowledged commands", async (t) => {
    let damage = 1;
    const { deposit, balances } = banks(create, abc, { extra: (id) => (id === "a" && damage-- > 0 ? 5 : 0) });
    t.deepEqual([await deposit(), await balances()], [105, [100, 100, 100]]);
  });

  scene("the token accepts one changed replay, and always accepts all", async (t) => {
    const { failures, restart, deposit, read } = banks(create, ["a"]);
    // The process ends before the state is quiet.
    await deposit("a", 50);
    await restart("a", { extra: () => -1 });
    await restart("a", { acceptReplay: failures[0].token });
    t.is(await read("a"), 99);
    await deposit("a", 50);
    await restart("a", { extra: () => -2 });
    t.deepEqual([await read("a"), failures.length], ["StoppedError", 2]);
    await restart("a", { acceptReplay: "always" });
    t.is(await read("a"), 197);
  });

  scene("after close, a sole member keeps its results through an edit, and one of three stops", async (t) => {
    for (const [voters, expected] of [
      [["a"], 200],
      [abc, "StoppedError"],
    ]) {
      const { call, restart, deposit, read } = banks(create, voters);
      let count = 0;
      await deposit("a", 0);
      await deposit("a", 0);
      await call("a", (member) => member.close());
      await restart("a", { extra: () => count++ });
      t.is(await read("a"), expected);
    }
  });

  scene(
    "a query may change the state with divergence: warn, and a digest may fail on the first state",
    async (t) => {
      const query = (state) => ++state.balance;
      const digest = (state) => state.balance || state.missing.length;
      for (const options of [{ query, divergence: "warn" }, { digest }]) {
        const { deposit, read, restart, failures, world } = banks(create, ["a"], options);
        await read("a");
        await world.runFor(2_000);
        await deposit();
        await restart("a");
        t.deepEqual([failures, world.failures, typeof (await read("a"))], [[], [], "number"]);
      }
    },
  );

  scene("a member that differs from the majority takes its state", async (t) => {
    const { deposit, balances, world } = banks(create, abc, { extra: (id) => Number(id === "b") });
    await deposit();
    t.deepEqual(await balances(), [100, 100, 100]);
    t.is(world.node("b").metrics().restored_total, 1);
  });

  scene("without a majority, calls fail until one member's state is chosen", async (t) => {
    let extra = (id) => own[id];
    const { deposit, balances, call, restart, world } = banks(create, abc, { extra: (id) => extra(id) });
    await deposit();
    t.deepEqual([await balances(), await deposit("b", 0)], [refused, "DivergedError"]);
    await restart("c");
    t.deepEqual([await balances(), world.node("c").status().isDiverged], [refused, true]);
    t.true((await call("a", (member) => Array.fromAsync(member.exportSnapshot()))).length > 0);
    t.is(await call("b", (member) => member.chooseState()), undefined);
    await world.runFor(3_000);
    t.deepEqual(await balances(), [102, 102, 102]);
    extra = () => 0;
    for (const id of abc) await restart(id);
    t.deepEqual([await deposit(), await balances()], [202, [202, 202, 202]]);
  });

  test(`${name}: a difference in an object that is too large to list lasts until the leader's state is chosen [slow]`, async (t) => {
    const machineOf = ({ id }) =>
      stateMachine({
        initial: { rows: {} },
        apply(state, key) {
          if (key === "fill") for (let i = 0; i < 51_000; i++) state.rows[`k${i}`] = 0;
          else state.rows[key] = id;
        },
        query: (state) => state.rows.book,
      });
    const start = (host) => create(host, { group: "g", voters: abc, stateMachine: machineOf(host) });
    const world = new World({ seed: 1, nodes: abc, machines: { health: true }, start });
    for (const key of ["fill", "book"]) {
      await world.call("a", (member) => member.propose(key));
      await world.runFor(10_000);
    }
    await t.throwsAsync(
      world.call("a", (member) => member.read(null)),
      { name: "DivergedError" },
    );
    const { leader } = world.node("a").status();
    await world.call(leader, (member) => member.chooseState());
    await world.runFor(10_000);
    for (const id of abc) t.is(await world.call(id, (member) => member.read(null)), leader);
  });

  scene("two members that differ refuse calls until the third decides", async (t) => {
    const { deposit, balances, read, world } = banks(create, abc, { extra: (id) => Number(id === "b") });
    await world.runFor(2_000);
    world.crash("c", "process");
    await deposit("a", 5_000);
    t.deepEqual([await read("a"), await read("b")], refused.slice(1));
    world.start("c");
    await world.runFor(6_000);
    t.deepEqual(await balances(), [100, 100, 100]);
  });

  scene("members that differ find that under constant load", async (t) => {
    const { deposit } = banks(create, abc, { extra: (id) => own[id] });
    const results = [];
    for (let i = 0; i < 10; i++) results.push(await deposit("a", 300));
    t.is(results.at(-1), "DivergedError");
  });
}
