// The node that runs an agreement: what it keeps on its disk, and how it ends.
import { sleep, withHost } from "@coterie/host";
import { World } from "@coterie/simulation";
import { bytes, values } from "@coterie/state-machine";
import { outcomeOf } from "@coterie/test-support";
import test from "ava";
import { createSynod } from "../../src/index.ts";

const acceptors = ["n1", "n2", "n3"];

/** Three nodes. `loses` selects the kinds of messages that are lost, and `sent` has all messages. */
function agreement(options = {}) {
  const scene = { loses: () => false, sent: [] };
  const start = async (host) => {
    const open = host.transport.open.bind(host.transport);
    host.transport.open = (...parts) => {
      const channel = open(...parts);
      const send = channel.send.bind(channel);
      channel.send = (to, message) => {
        scene.sent.push(message.body);
        return scene.loses(message.body.$case) || send(to, message);
      };
      return channel;
    };
    const begin = (name = "color") => createSynod(host, { name, acceptors, ...options });
    return { host, begin, synod: await begin() };
  };
  const world = new World({ seed: 1, nodes: 3, start });
  const ask = (id, act) => world.call(id, (node) => act(node.synod, node));
  const restart = async (...ids) => {
    for (const id of ids) world.crash(id);
    for (const id of ids) world.start(id);
    for (const id of ids) await ask(id, () => {});
  };
  return Object.assign(scene, { world, ask, restart });
}

test("a promise, an accepted value and the chosen value each survive several starts without messages", async (t) => {
  const scene = agreement();
  const { world, ask, restart } = scene;
  const stateOf = () => ask("n2", (synod) => [synod.inspect().acceptor, synod.chosen]);
  const plain = (state) =>
    JSON.stringify(state, (_, one) => (ArrayBuffer.isView(one) ? [...one] : (one?.data ?? one)));
  const states = new Set([plain(await stateOf())]);
  for (const [lost, value] of [
    ["promise", "red"],
    ["accepted", "blue"],
    ["nothing", "green"],
  ]) {
    scene.loses = (kind) => kind === lost;
    await ask("n1", (synod) => outcomeOf(synod.propose(value)));
    await world.runFor(lost === "nothing" ? 3_000 : 1_000);
    world.crash("n1");
    await world.runFor(100);
    const before = plain(await stateOf());
    states.add(before);
    for (let i = 0; i < 2; i++) await restart(...acceptors);
    t.is(plain(await stateOf()), before);
  }
  world.partition(["n2"], ["n1", "n3"]);
  t.deepEqual(
    [states.size, await ask("n2", (synod) => Promise.all([synod.learn(), synod.propose("late")]))],
    [4, ["blue", "blue"]],
  );
});

test("no two processes of a node use the same ballot, not even after its disk was wiped", async (t) => {
  const scene = agreement();
  scene.loses = (kind) => kind === "prepare";
  await scene.world.runFor(100);
  for (const wipes of [false, false, true, true]) {
    await scene.ask("n1", (synod) => outcomeOf(synod.propose("blue")));
    await scene.world.runFor(10);
    scene.world.crash("n1");
    if (wipes) scene.world.wipe("n1");
    await scene.restart("n1");
  }
  const ballots = scene.sent.filter(({ $case }) => $case === "prepare").map(({ value }) => value);
  t.true(ballots.every(({ life }) => Number.isSafeInteger(life)));
  t.is(new Set(ballots.map(({ number, life }) => `${number} ${life}`)).size, 4);
});

test("all waiting calls get the value, also if an earlier one has given up", async (t) => {
  const scene = agreement({ timeoutMs: 300 });
  scene.loses = () => true;
  const long = { timeoutMs: 60_000 };
  const calls = await scene.ask("n1", (synod) =>
    [synod.learn(), synod.learn(long), synod.propose("blue", long), synod.propose("red", long)].map(
      outcomeOf,
    ),
  );
  await scene.world.runFor(301);
  t.like(calls[0], { error: { code: "PAXOS_TIMEOUT", mayCommit: false } });
  scene.loses = () => false;
  await scene.world.runFor(5_000);
  t.deepEqual(
    calls.slice(1).map(({ value }) => value),
    ["blue", "blue", "blue"],
  );
});

test("the largest value can be chosen and stored, and an aborted call proposes nothing", async (t) => {
  const { ask, restart } = agreement();
  await t.throwsAsync(
    ask("n1", (synod) => synod.propose("red", { signal: AbortSignal.abort() })),
    { any: true },
  );
  const headBytes = values().encode("x".repeat(523_000)).length - 523_000;
  const largest = "x".repeat(524_000 - headBytes);
  await t.throwsAsync(
    ask("n1", (synod) => synod.propose(`${largest}x`)),
    { name: "ValueTooLargeError" },
  );
  t.true((await ask("n1", (synod) => synod.propose(largest))) === largest);
  await restart("n1");
  t.true(await ask("n1", (synod) => synod.chosen === largest));
});

test("a node that is closed or fails rejects waiting and later calls, and sends nothing more", async (t) => {
  for (const end of [
    (synod) => synod[Symbol.asyncDispose](),
    (_, { host }) => host.fail(new Error("Broken.")),
  ]) {
    const scene = agreement();
    await scene.world.runFor(100);
    scene.loses = () => true;
    const [waiting, later] = await scene
      .ask("n1", async (synod, node) => {
        const first = outcomeOf(synod.propose("blue"));
        const ending = end(synod, node);
        const second = outcomeOf(synod.propose("red"));
        scene.calls = [first, second];
        await ending;
        return scene.calls;
      })
      .catch(() => scene.calls);
    scene.sent.length = 0;
    await scene.world.runFor(2_000);
    t.like(
      [waiting, later],
      [true, false].map((mayCommit) => ({ is: "StoppedError", error: { mayCommit } })),
    );
    t.deepEqual(scene.sent, []);
  }
});

test("closing waits for the write in progress, so that the node can be opened again at once", async (t) => {
  const { world, ask } = agreement();
  await ask("n1", () => {});
  await ask("n2", (synod) => outcomeOf(synod.propose("blue")));
  const closed = world.node("n1").synod;
  t.true(await world.until(() => closed.inspect().acceptor.promised.number > 0, 1_000));
  const { promised } = await ask("n1", async (synod, { begin }) => {
    await synod[Symbol.asyncDispose]();
    return (await begin()).inspect().acceptor;
  });
  t.deepEqual([promised, world.failures], [closed.inspect().acceptor.promised, []]);
});

test("a start that the disk refuses can be repeated, and agreements with other names keep their own values", async (t) => {
  const { ask, restart } = agreement({ acceptors: ["n1"] });
  await ask("n1", async (synod, { host: { disk }, begin }) => {
    const { open } = disk;
    disk.open = () => Promise.reject(new Error("The disk is busy."));
    await t.throwsAsync(begin("size"), { message: /busy/ });
    disk.open = open;
    await Promise.all([synod.propose("blue"), (await begin("size")).propose("large")]);
  });
  await restart("n1");
  const chosen = await ask("n1", async (synod, { begin }) => [synod.chosen, (await begin("size")).chosen]);
  t.deepEqual(chosen, ["blue", "large"]);
});

test("many agreements at once end although they queue for the disk [slow]", async (t) => {
  const { world, ask } = agreement({ timeoutMs: 30_000 });
  const calls = [];
  for (const id of acceptors)
    await ask(id, (_, { host: { disk, clock }, begin }) => {
      const rename = disk.rename.bind(disk);
      let last = Promise.resolve();
      disk.rename = (...paths) => (last = last.then(() => sleep(clock, 100)).then(() => rename(...paths)));
      for (let i = 0; i < 20; i++) calls.push(outcomeOf(begin(`order-${i}`).then((one) => one.propose(id))));
    });
  await world.runFor(25_000);
  const values = calls.map(({ value }) => value);
  t.is(values.filter((value, i) => value !== undefined && value === values[i % 20]).length, 60);
});

test("a node warns once of a peer with other acceptors", async (t) => {
  const { world, ask } = agreement();
  const warnings = [];
  const open = (host, acceptors) =>
    createSynod(withHost(host, { warn: (text) => warnings.push(text) }), { name: "size", acceptors });
  await ask("n1", (_, { host }) => open(host, ["n1"]));
  await ask("n2", async (_, { host }) => outcomeOf((await open(host, acceptors)).propose("small")));
  await world.runFor(3_000);
  t.deepEqual(
    warnings.map((text) => /ignores n2/.test(text)),
    [true],
  );
});

test("overwriting the bytes of a proposal does not change the value", async (t) => {
  const { ask } = agreement({ values: bytes });
  const chosen = await ask("n1", (synod) => {
    const key = Buffer.of(1, 2);
    const proposal = synod.propose(key);
    key.fill(0);
    return proposal;
  });
  t.deepEqual([...chosen], [1, 2]);
});

test("overwriting a decoded view of the chosen bytes does not change the value", async (t) => {
  const { ask } = agreement({ values: { encode: (key) => key, decode: (key) => key } });
  const chosen = await ask("n1", async (synod) => {
    for (const key of [await synod.propose(Buffer.of(1, 2)), await synod.learn(), synod.chosen]) key.fill(0);
    return synod.chosen;
  });
  t.deepEqual([...chosen], [1, 2]);
});
