import { World } from "@coterie/simulation";
import test from "ava";
import { all, list, scene } from "./beginning.ts";
import { smallJournal } from "./small-journal.ts";

const aborted = (signal) => new Promise((resolve) => signal.addEventListener("abort", resolve));

/** Calls `whileLeader` on some nodes, and lists the runs. By default, a run lasts until its signal aborts. */
async function watch(world, ids, work = ({ signal }) => aborted(signal)) {
  const [runs, handles] = [[], {}];
  for (const id of ids)
    await world.call(id, async (member) => {
      handles[id] = member.whileLeader((leadership) => {
        const run = { id, ...leadership, status: member.status(), at: world.host(id).clock.now() };
        runs.push(run);
        return work(run);
      });
    });
  await world.runFor(500);
  return { runs, handles, live: () => runs.filter(({ signal }) => !signal.aborted).map(({ id }) => id) };
}

/** The tests of `whileLeader`, which every protocol must pass. */
export function testWhileLeader(name, create, createGroups, beginFrom) {
  async function grown() {
    const g = scene(create);
    await g.grow();
    const transfer = async (from, to) => {
      await g.world.call(from, (member) => member.transferLeadership(to));
      await g.world.runFor(500);
    };
    return { ...g, transfer };
  }

  test(`${name}: whileLeader follows the leadership, with rising tokens and an applied log`, async (t) => {
    const { world, transfer, write, warnings } = await grown();
    const { runs, live } = await watch(world, all);
    t.deepEqual(live(), ["n1"]);
    await write("n1", "one");
    await transfer("n1", "n2");
    t.deepEqual(live(), ["n2"]);
    world.partition(["n2"], ["n1", "n3"]);
    await world.runFor(6_000);
    t.deepEqual([runs.length, live()], [3, [runs[2].id]]);
    t.not(runs[2].id, "n2");
    t.true(runs[0].token < runs[1].token && runs[1].token < runs[2].token);
    for (const { token, status } of runs)
      t.like(status, { role: "leader", term: token, appliedIndex: status.lastIndex });
    t.deepEqual(warnings, []);
  });

  test(`${name}: whileLeader starts no work on a leader that is cut off`, async (t) => {
    const { world } = await grown();
    world.partition(["n1"], ["n2", "n3"]);
    const { runs } = await watch(world, ["n1"]);
    t.is(world.node("n1").status().role, "leader");
    await world.runFor(10_000);
    t.deepEqual(runs, []);
  });

  test(`${name}: whileLeader repeats failed work after growing pauses, and finished work in the next term`, async (t) => {
    const { world, warnings, transfer } = await grown();
    let failures = 3;
    const { runs } = await watch(world, ["n1"], () => {
      if (failures-- > 0) throw new Error("no printer");
    });
    await world.runFor(60_000);
    const pauses = runs.slice(1).map(({ at }, i) => Math.round((at - runs[i].at) / 1_000));
    t.deepEqual(pauses, [1, 2, 4]);
    t.deepEqual(
      runs.map(({ signal }) => signal.aborted),
      [true, true, true, false],
    );
    t.is(warnings.filter((text) => /group "g" has failed.*no printer/.test(text)).length, 3);
    await transfer("n1", "n2");
    t.true(runs[3].signal.aborted);
    await transfer("n2", "n1");
    t.is(runs.length, 5);
  });

  test(`${name}: whileLeader waits for the run of an earlier term, and warns if that takes long`, async (t) => {
    const { world, warnings, transfer } = await grown();
    const slow = Promise.withResolvers();
    const { term } = world.node("n1").status();
    const { runs } = await watch(world, ["n1"], ({ token }) => token === term && slow.promise);
    for (let round = 0; round < 2; round++) {
      await transfer("n1", "n2");
      await transfer("n2", "n1");
    }
    await world.runFor(11_000);
    t.is(runs.length, 1);
    await world.call("n1", async () => slow.reject(new Error("aborted")));
    await world.runFor(500);
    t.deepEqual(
      runs.slice(1).map(({ token }) => token),
      [world.node("n1").status().term],
    );
    const own = warnings.filter((text) => text.includes("whileLeader"));
    t.is(own.length, 1);
    t.regex(own[0], /earlier term has not ended/);
  });

  test(`${name}: whileLeader ends when it is disposed of, or its member closes or fails`, async (t) => {
    const { world, transfer } = await grown();
    const steps = [];
    const { runs, handles } = await watch(world, ["n1"], async ({ signal }) => {
      await aborted(signal);
      await world.node("n1").barrier();
      steps.push("ended");
    });
    await world.call("n1", () => handles.n1[Symbol.asyncDispose]().then(() => steps.push("disposed")));
    t.deepEqual(steps, ["ended", "disposed"]);
    await transfer("n1", "n2");
    await transfer("n2", "n1");
    t.is(runs.length, 1);

    const { live } = await watch(world, all);
    await world.call("n1", async (member) => {
      t.throws(() => member.whileLeader(), { name: "OptionError" });
      const closing = member.close();
      t.deepEqual(live(), [], "the work stops before the leadership is transferred");
      await closing;
      t.throws(() => member.whileLeader(() => {}), { name: "StoppedError" });
    });
    await world.runFor(500);
    const [next] = live();
    world.on(next, () => world.host(next).fail(new Error("disk I/O error")));
    await world.runFor(100);
    t.deepEqual(live(), []);
  });

  test(`${name}: whileLeader keeps a quiet group awake until it is disposed of`, async (t) => {
    const start = async (host) =>
      (await createGroups(host, smallJournal)).open("g", { voters: all, stateMachine: list() });
    const world = new World({ seed: 1, nodes: 3, start });
    await world.runFor(5_000);
    const quiet = () => all.filter((id) => world.node(id).inspect().isQuiet);
    const { leader } = world.node("n1").status();
    const followers = all.filter((id) => id !== leader);
    for (const id of [leader, followers[0]]) {
      t.deepEqual(quiet(), all);
      const { handles } = await watch(world, [id]);
      await world.runFor(2_000);
      t.false(quiet().includes(id) || quiet().includes(leader));
      await world.call(id, () => handles[id].close());
      await world.runFor(2_000);
    }
  });

  test(`${name}: the tokens of whileLeader rise beyond lost ones after beginFrom and an adoption`, async (t) => {
    const { world, transfer, restart } = await grown();
    const chunks = await world.call("n1", (member) => Array.fromAsync(member.exportSnapshot()));
    const copies = {};
    await restart(all, (id) => (copies[id] = world.backUp(id)));
    const { runs } = await watch(world, all);
    await world.runFor(5_000);
    for (let count = 0; count < 4; count++) {
      const { id } = runs.at(-1);
      await transfer(id, id === "n1" ? "n2" : "n1");
    }
    const lost = runs.at(-1).token;

    const next = scene(create, { before: (host) => host.id === "n1" && beginFrom(host, "g", chunks) });
    await next.write("n1", "one");
    t.true((await watch(next.world, ["n1"])).runs[0].token > lost);

    await restart(all, (id) => {
      world.restore(id, copies[id]);
      world.adopt(id);
    });
    const adopted = await watch(world, all);
    await world.runFor(10_000);
    t.true(adopted.runs[0].token > lost);
  });
}
