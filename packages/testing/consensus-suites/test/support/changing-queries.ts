// Queries that change the state by mistake, on any protocol.
import { World } from "@coterie/simulation";
import { json, stateMachine } from "@coterie/state-machine";
import test from "ava";
import { smallJournal } from "./small-journal.ts";

const abc = ["a", "b", "c"];
const descending = (x, y) => y - x;

/** Players with scores. Both `top` and `best` sort in place, and `latest` depends on the order. */
const boardOf = (players, now = () => 0) => ({
  initial: { scores: [], players: new Map(), at: 0 },
  apply(state, { score, fill }) {
    if (fill) {
      for (let id = 0; id < players; id++) state.players.set(id, { scores: [] });
      state.scores = Array.from({ length: players }, (_, i) => i % 7);
      return players;
    }
    state.at = now();
    state.players.get(players - 1).scores.push(score);
    return state.scores.push(score);
  },
  query(state, ask) {
    const own = state.players.get(players - 1).scores;
    if (ask === "top") return state.scores.sort(descending)[0];
    if (ask === "best") return own.sort(descending)[0];
    return [state.scores.at(-1), own.at(-1)];
  },
});

function group(create, voters, machineOf, options = {}) {
  const start = (host) =>
    create(host, { ...smallJournal, group: "board", voters, stateMachine: machineOf(host), ...options });
  const world = new World({ seed: 1, nodes: voters, machines: { health: true }, start });
  const read = (id, ask) => world.call(id, (member) => member.read(ask));
  const propose = (id, command) => world.call(id, (member) => member.propose(command));
  const latest = async () => {
    const all = [];
    for (const id of voters) all.push(await read(id, "latest"));
    return all;
  };
  const restartAll = async () => {
    for (const id of voters) world.crash(id, "process");
    for (const id of voters) world.start(id);
    await world.runFor(4_000);
  };
  const isNamed = (text) => world.warnings.some((warning) => warning.text.includes(text));
  return { world, read, propose, latest, restartAll, isNamed };
}

/** Uses up the time that a host may spend on checking queries. */
async function keepBusy({ world }, voters) {
  const reads = (member) => Promise.all(Array.from({ length: 3_000 }, () => member.read("latest")));
  for (const id of voters) await world.call(id, reads);
}

export function testChangingQueries(name, create) {
  const slow = name === "Raft" ? "" : " [slow]";

  test(`${name}: a query that sorts a small state spoils no read, and causes no repair${slow}`, async (t) => {
    for (const voters of [["a"], abc]) {
      const board = group(create, voters, () => stateMachine(boardOf(3)));
      await board.propose("a", { fill: true });
      for (let score = 10; score < 16; score++) {
        const id = voters[score % voters.length];
        await board.propose(id, { score });
        t.deepEqual([await board.read(id, "top"), await board.read(id, "best")], [score, score]);
        t.deepEqual(await board.read(id, "latest"), [score, score]);
        await board.world.runFor(700);
      }
      t.is(board.world.node("a").metrics().restored_total, 0);
      await board.restartAll();
      t.deepEqual(await board.latest(), Array(voters.length).fill([15, 15]));
      t.true(board.isNamed("A query has changed state.scores") && board.isNamed("state.players"));
    }
  });

  for (const [voters, mistaken] of [
    [["a"], ["a"]],
    [["a", "b"], ["a"]],
    [abc, ["a", "b"]],
    [abc, abc],
  ].slice(name === "Raft" ? 0 : -1))
    for (const ask of ["top", "best"])
      test(`${name}: "${ask}" on ${mistaken} of ${voters} is undone in a large and busy state [slow]`, async (t) => {
        const board = group(create, voters, () => stateMachine(boardOf(17_000)));
        await board.propose("a", { fill: true });
        for (const score of [10, 20]) await board.propose("a", { score });
        await board.world.runFor(3_000);
        await keepBusy(board, voters);
        for (const id of mistaken) t.is(await board.read(id, ask), 20);
        await board.world.runFor(30_000);
        t.deepEqual(await board.latest(), Array(voters.length).fill([20, 20]));
        t.true(board.isNamed(`A query has changed state.${ask === "top" ? "scores" : "players"}`));
        await board.propose("a", { score: 30 });
        await board.read("a", ask);
        t.deepEqual(await board.read("a", "latest"), [30, 30]);
        await board.restartAll();
        t.deepEqual(await board.latest(), Array(voters.length).fill([30, 30]));
      });

  for (const snapshotEntries of [10_000, 8])
    test(`${name}: no write fails while all members sort deep in the state, with a snapshot every ${snapshotEntries} entries [slow]`, async (t) => {
      const board = group(create, abc, () => stateMachine(boardOf(17_000)), { snapshotEntries });
      await board.propose("a", { fill: true });
      await keepBusy(board, abc);
      for (let score = 1; score <= 30; score++) {
        await board.propose(abc[score % 3], { score });
        if (score % 2 === 0) await board.read(abc[score % 3], "best");
        await board.world.runFor(600);
      }
      await board.world.runFor(60_000);
      t.deepEqual(await board.latest(), Array(3).fill([30, 30]));
    });

  test(`${name}: members that have undone a query's change do not take a damaged member's state [slow]`, async (t) => {
    let damaged = "";
    const board = group(create, abc, ({ id }) => stateMachine(boardOf(17_000, () => Number(id === damaged))));
    await board.propose("a", { fill: true });
    for (let score = 1; score <= 40; score++) {
      await board.propose("a", { score });
      if (score === 2) for (const id of ["a", "c"]) await board.read(id, "top");
      if (score === 20) damaged = "b";
      await board.world.runFor(200);
    }
    const restores = abc.map((id) => board.world.node(id).metrics().restored_total);
    t.true(restores[0] === 1 && restores[1] > 0 && restores[2] === 1, `${restores}`);
  });

  test(`${name}: an apply that reads the clock is not blamed on queries, and no state is replaced [slow]`, async (t) => {
    const board = group(create, abc, ({ clock }) => stateMachine(boardOf(17_000, () => clock.now())));
    await board.propose("a", { fill: true });
    await keepBusy(board, abc);
    await board.world.runFor(2_000);
    await board.propose("a", { score: 1 });
    await board.world.runFor(6_000);
    for (const id of abc) {
      await t.throwsAsync(board.read(id, "latest"), { name: "DivergedError", message: /in state\.at,/ });
      t.is(board.world.node(id).metrics().restored_total, 0);
    }
    t.false(board.isNamed("A query has changed"));
  });

  test(`${name}: asynchronous queries that overlap with a changing one are refused${slow}`, async (t) => {
    const { query, ...parts } = boardOf(3);
    const machine = stateMachine({ ...parts, query: async (state, ask) => query(await state, ask) });
    const { propose, read, world } = group(create, ["a"], () => machine);
    for (const command of [{ fill: true }, { score: 9 }]) await propose("a", command);
    const both = (asks) => world.call("a", (member) => Promise.all(asks.map((ask) => member.read(ask))));
    await t.throwsAsync(both(["top", "latest"]), { message: /while several queries were running/ });
    t.is(await read("a", "top"), 9);
    t.deepEqual(await both(["latest", "latest"]), Array(2).fill([9, 9]));
  });

  test(`${name}: with divergence: warn, queries may change the state, also if they overlap${slow}`, async (t) => {
    const machine = stateMachine({
      initial: { hits: 0 },
      apply: () => 0,
      query: async (state) => ++state.hits,
    });
    const { propose, restartAll, read, world } = group(create, abc, () => machine, { divergence: "warn" });
    await propose("a", null);
    t.deepEqual(await world.call("a", (member) => Promise.all([member.read(), member.read()])), [1, 2]);
    await propose("a", null);
    await world.runFor(3_000);
    await restartAll();
    t.is(await read("a"), 1);
  });

  test(`${name}: a sole member finds a change in the item that a query names, right after a command [slow]`, async (t) => {
    const machine = stateMachine({
      initial: { lists: new Map() },
      apply(state) {
        for (let id = 0; id < 7_000; id++) state.lists.set(id, [1, 2]);
      },
      query: ({ lists }, { id, sorts }) => (sorts ? lists.get(id).sort(descending) : lists.get(id))[0],
    });
    const { propose, read } = group(create, ["a"], () => machine);
    await propose("a", null);
    t.deepEqual([await read("a", { id: 6_999, sorts: true }), await read("a", { id: 6_999 })], [2, 1]);
  });

  test(`${name}: a class whose digest shows a query's change gets its state from the log again${slow}`, async (t) => {
    class Scores {
      commands = json();
      results = json();
      #scores = [];
      apply = ({ score }) => this.#scores.push(score);
      query = (ask) => (ask === "top" ? this.#scores.sort(descending)[0] : this.#scores.at(-1));
      digest = () => this.#scores.join();
      snapshot = () => [json().encode(this.#scores)];
      async restore(chunks) {
        for await (const chunk of chunks) this.#scores = json().decode(chunk);
      }
    }
    const board = group(create, abc, () => new Scores());
    for (let score = 1; score <= 6; score++) {
      await board.propose(abc[score % 3], { score });
      t.is(await board.read(abc[score % 3], "top"), score);
      await board.world.runFor(900);
    }
    await board.restartAll();
    t.deepEqual(await board.latest(), [6, 6, 6]);
    t.true(board.isNamed("A query has changed the state in group board"));
  });
}
