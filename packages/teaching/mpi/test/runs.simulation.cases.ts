import { sleep } from "@coterie/host";
import { World } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test from "ava";
import { createCommunicator } from "../src/index.ts";

test("successive runs with one name get only their own messages, also if a process is late or left out", async (t) => {
  const runs = [0, 1, 2, 3, 4];
  for (let seed = 1; seed <= depth(12); seed++) {
    const ends = [];
    const program = async (host, nodes): Promise<void> => {
      const pause = () => sleep(host.clock, host.random.between(0, 1) * host.random.between(0, 700));
      for (const run of runs) {
        await pause();
        await using comm = createCommunicator(host, { nodes });
        const from = (run + seed) % 3;
        const to = (from + 1) % 3;
        if (comm.rank === from) for (const i of [1, 2, 3]) await comm.send(`${run}.${i}`, to);
        if (comm.rank === to) for (const i of [1, 2, 3]) t.is((await comm.recv()).data, `${run}.${i}`);
        await pause();
        t.is(comm.iprobe(), undefined, `seed ${seed}`);
      }
    };
    const world = new World({
      seed,
      nodes: 3,
      network: { loss: (seed % 2) * 0.1, duplicate: 0.3, reorder: 0.3 },
      start: (host, nodes) => {
        program(host, nodes).then(
          () => ends.push("returned"),
          (error) => ends.push(error),
        );
        return {};
      },
    });
    await world.until(() => ends.length === 3, 120_000);
    t.deepEqual(ends, Array(3).fill("returned"), `seed ${seed}`);
  }
});

test("a restarted process does not continue the run of its predecessor", async (t) => {
  const world = new World({ seed: 1, nodes: 2, start: (host, nodes) => createCommunicator(host, { nodes }) });
  await world.runFor(100);
  await world.call("n2", (comm) => comm.send("first", 0));
  t.like(await world.call("n1", (comm) => comm.recv()), { data: "first" });
  world.crash("n2");
  world.wipe("n2");
  world.start("n2");
  await world.runFor(100);
  for (const data of [1, 2]) await world.call("n2", (comm) => comm.send(data, 0));
  await t.throwsAsync(
    world.call("n1", (comm) => comm.recv()),
    { code: "MPI_DEADLOCK", message: /has ended/ },
  );
});

test("processes with different lists refuse their operations, until they create communicators with one list", async (t) => {
  const world = new World({ seed: 1, nodes: 2, start: (host) => ({ host }) });
  await world.runFor(100);
  const gather = async (listOf) => {
    const ends = [];
    for (const id of world.ids)
      world.on(id, async ({ host }) => {
        const comm = createCommunicator(host, { nodes: listOf(id) });
        const end = await comm.allgather(id).catch((error) => `${error.name}: ${error.message}`);
        await comm.close();
        ends.push(String(end));
      });
    await world.until(() => ends.length === 2, 5_000);
    return ends.toSorted().join(" ");
  };
  t.regex(
    await gather((id) => (id === "n1" ? ["n1", "n2"] : ["n2", "n1"])),
    /^OptionError: n1 has another list.* OptionError: n2 has another list/,
  );
  t.is(await gather(() => ["n1", "n2"]), "n1,n2 n1,n2");
});

test("closing fails if a receiver has not started in time, and the repeated run reaches it", async (t) => {
  const world = new World({
    seed: 1,
    nodes: 2,
    start: (host, nodes) => () => createCommunicator(host, { nodes }),
  });
  await world.runFor(100);
  const send = (data: string) => async (create) => {
    await using comm = create();
    await comm.send(data, 1);
  };
  await t.throwsAsync(world.call("n1", send("first")), {
    code: "MPI_DEADLOCK",
    message: /for 1 are lost.*silenceMs/,
  });
  world.on("n1", send("again"));
  t.like(await world.call("n2", (create) => create().recv()), { data: "again" });
});

test("after a timeout, closing ends without the other process, and fails only if a completed send is lost", async (t) => {
  const wait = { timeoutMs: 300 };
  for (const [silenceMs, call, name] of [
    [Number.POSITIVE_INFINITY, (comm) => comm.recv({}, wait), "TimeoutError"],
    [1_000, (comm) => comm.ssend("x", 1, 0, wait), "TimeoutError"],
    [1_000, (comm) => comm.send("x", 1).then(() => comm.recv({}, wait)), "SuppressedError"],
  ]) {
    const world = new World({ seed: 1, nodes: 2, start: (host, nodes) => ({ host, nodes }) });
    await world.runFor(100);
    let end = "still closing";
    const program = async ({ host, nodes }) => {
      await using comm = createCommunicator(host, { nodes, silenceMs });
      await call(comm);
    };
    world.on("n1", (node) => program(node).catch((error) => (end = error.name)));
    await world.runFor(11_000);
    t.is(end, name, String(call));
  }
});
