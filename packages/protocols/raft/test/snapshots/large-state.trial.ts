// A large state in memory on real processes. `STATE_MB` sets the size of its snapshot.
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { freePorts, temporaryFolder } from "@coterie/test-support";
import test from "ava";

const stateMb = Number(process.env.STATE_MB ?? 100);
const [notes, batch] = [2_000 * stateMb, 2_000];
const wait = { timeoutMs: 400_000 };

async function start(t, options) {
  const child = fork(
    new URL("../support/large-state-member.ts", import.meta.url),
    [JSON.stringify(options)],
    {
      execArgv: ["--conditions=@coterie/source"],
    },
  );
  const ended = once(child, "exit");
  const kill = async () => {
    child.kill("SIGKILL");
    await ended;
  };
  t.teardown(kill);
  const waiting = [];
  const answer = () =>
    Promise.race([
      new Promise((resolve, reject) => waiting.push({ resolve, reject })),
      ended.then(() => Promise.reject(new Error(`${options.id} has ended`))),
    ]);
  child.on("message", ({ id, value, error }) =>
    error ? waiting[id].reject(new Error(error)) : waiting[id].resolve(value),
  );
  await answer();
  function call(name, ...args) {
    child.send({ id: waiting.length, name, args });
    return answer();
  }
  return { kill, call };
}

test(`a state of ${stateMb} MB survives a snapshot, a restart and a new member without an election`, async (t) => {
  t.timeout(1_800_000);
  const folder = temporaryFolder(t);
  const ports = await freePorts(4);
  const addressOf = (id) => `tcp://127.0.0.1:${ports["abcd".indexOf(id)]}`;
  const founders = ["a", "b", "c"];
  const members = new Map();
  async function open(id, voters) {
    const peers = Object.fromEntries(
      founders.filter((one) => one !== id).map((one) => [one, addressOf(one)]),
    );
    members.set(
      id,
      await start(t, { id, voters, peers, listen: addressOf(id), directory: join(folder, id) }),
    );
  }
  const call = (id, ...rest) => members.get(id).call(...rest);
  await Promise.all(founders.map((id) => open(id, founders)));
  await call("a", "read", 0, wait);
  const { leader, term } = await call("a", "report");
  let count = 0;
  function add(more) {
    count += more;
    return call(leader, "propose", { from: count - more, to: count }, wait);
  }
  /** Does the work while commands arrive, and returns each member's peak memory. */
  async function phase(name, work) {
    const began = performance.now();
    let [isOver, slowestMs] = [false, 0];
    const done = work().finally(() => (isOver = true));
    while (!isOver && name !== "fill") {
      const sent = performance.now();
      await add(1);
      slowestMs = Math.max(slowestMs, performance.now() - sent);
      await Promise.race([done, new Promise((resolve) => setTimeout(resolve, 50))]);
    }
    await done;
    t.log(
      `${name}: ${Math.round(performance.now() - began)} ms, slowest command ${Math.round(slowestMs)} ms`,
    );
    const peaks = {};
    for (const id of members.keys()) {
      t.deepEqual(await call(id, "read", notes - 1, wait), [count, notes - 1]);
      const report = await call(id, "report");
      t.log(`  ${id}: peak memory ${report.peakMb} MB, longest stall ${report.stallMs} ms`);
      t.like(report, { leader, term }, name);
      peaks[id] = report.peakMb;
    }
    return peaks;
  }

  await phase("fill", async () => {
    while (count < notes) await add(batch);
  });
  const running = await phase("snapshot", async () => {
    // More entries than a log keeps behind its snapshot, so that the new member needs the snapshot.
    for (let round = 0; round < 12; round++)
      await Promise.all(Array.from({ length: 1_000 }, () => call(leader, "propose", {}, wait)));
    await Promise.all(founders.map((id) => call(id, "takeSnapshot", wait)));
  });
  const follower = founders.find((id) => id !== leader);
  await phase("restart", async () => {
    await members.get(follower).kill();
    await open(follower, founders);
  });
  const restored = await phase("new member", async () => {
    await open("d", []);
    await call(leader, "addVoter", "d", addressOf("d"), wait);
    await call("d", "read", 0, wait);
  });
  t.true((await call("d", "status")).snapshotIndex > 0, "the new member has got a snapshot");
  for (const id of [follower, "d"]) t.true(restored[id] < 1.1 * running[follower], `the memory of ${id}`);
});
