import { seededRandom } from "@coterie/host";
import test from "ava";
import { Network, validators } from "./support/network.ts";

const ids = ["a", "b", "c", "d"];

/** Decides blocks one after the other. Each must be decided without a timeout, so all members agree on each proposer. */
function decideCalmly(t, network, count, message) {
  for (let i = 0; i < count; i++) {
    const before = network.texts("a").length;
    network.propose(ids[i % 4], "calm");
    network.run(20);
    t.is(network.texts("a").length, before + 1, `${message}: block ${i}`);
  }
}

test("restarted members have the same state as those that stayed", (t) => {
  for (let seed = 1; seed <= 2; seed++) {
    const random = seededRandom(seed);
    const network = new Network();
    network.run(10);
    let number = 0;
    for (let step = 0; step < 25; step++) {
      const id = ids[random.between(0, 3)];
      const kind = random.float();
      if (kind < 0.6) network.propose(id, `${number++}`);
      else if (kind < 0.8) network.restart(id);
      network.run(random.between(0, 300), () => random.float() > 0.2);
    }
    network.run(5_000);
    const states = ids.map((id) => {
      const { height, previous, commitIndex, isDurable, validators } = network.core(id).inspection;
      return { height, previous, commitIndex, isDurable, validators };
    });
    for (const state of states) t.deepEqual(state, states[0], `seed ${seed}`);
    t.true(states[0].isDurable);
    decideCalmly(t, network, 5, `seed ${seed}`);
    t.deepEqual(network.evidence, []);
    // Commands are applied in the same order, and each of them once.
    const textsIn = (id) =>
      [...network.members.get(id).journal].flatMap(({ record }) =>
        record?.$case === "entry" && record.value.kind === 0
          ? [`${record.value.origin}/${record.value.id}`]
          : [],
      );
    for (const id of ids) t.deepEqual(textsIn(id), textsIn("a"));
    t.is(new Set(textsIn("a")).size, textsIn("a").length);
  }
});

test("the order of proposers continues after a restart at any height, also with different powers", (t) => {
  for (let blocks = 1; blocks <= 5; blocks++) {
    const network = new Network({ a: 1, b: 2, c: 3, d: 3 });
    network.run(10);
    decideCalmly(t, network, blocks, "before");
    for (const id of ids.slice(0, 1 + (blocks % 4))) network.restart(id);
    network.run(10);
    decideCalmly(t, network, 9, `restarted after ${blocks} blocks`);
  }
});

test("a member that lacks more blocks than a message can have receives all of them [slow]", (t) => {
  const network = new Network();
  const sizes = [];
  const among = ({ from, to }) => from !== "d" && to !== "d";
  const text = "x".repeat(900);
  network.run(10);
  for (let i = 0; i < 50; i++) {
    for (let at = 0; at < 8; at++) network.propose(ids[at % 3], text);
    network.run(20, among);
  }
  network.run(500, among);
  t.is(network.texts("a").length, 400);
  network.run(3_000, ({ to, message: { body } }) => {
    if (to === "d" && body?.$case === "decisions") sizes.push(body.value.decisions.length);
    return true;
  });
  t.is(network.texts("d").length, 400);
  const { height } = network.core("a").inspection;
  t.true(sizes.length >= 2 && sizes.every((size) => size < height - 1), sizes.join());
  t.true(sizes.reduce((sum, size) => sum + size, 0) < 3 * height, "not all members send everything again");
});

test("with more members than are asked at a time, each still gets what it lacks", (t) => {
  const powers = Object.fromEntries([..."abcdefg"].map((id) => [id, 1]));
  const network = new Network(powers, { validators: validators(powers) });
  network.run(10);
  network.propose("a", "x");
  network.run(200, ({ to }) => to !== "g" && to !== "f");
  t.is(network.texts("g").length, 0);
  // Only one member can reach the two that lack the block.
  network.run(
    6_000,
    ({ from, to }) => !"fg".includes(from) === !"fg".includes(to) || [from, to].includes("e"),
  );
  t.deepEqual([network.texts("f"), network.texts("g")], [["x"], ["x"]]);
});
