import test from "ava";
import { Network, validators } from "../support/network.ts";

/** The last command determines the validators and their powers: `a1 b1 e5`. */
function electing(powers: Readonly<Record<string, number>>, all: readonly string[]): Network {
  const network: Network = new Network(powers, {}, (id) => {
    const last = network.texts(id).at(-1);
    const chosen = last?.split(" ").map((text) => [text[0]!, Number(text.slice(1))] as const) ?? [];
    return validators(Object.fromEntries(chosen));
  });
  for (const id of all) if (!network.members.has(id)) network.join(id);
  return network;
}

const of = (network: Network, id: string): string =>
  network
    .core(id)
    .inspection.validators.map((one) => `${one.id}${one.power}`)
    .join(" ");

test("21: new validators take effect two blocks later, on all members at once", (t) => {
  const network = electing({ a: 1, b: 1, c: 1, d: 1 }, ["e"]);
  network.run(10);
  const { height } = network.core("a").inspection;
  const seen = new Map<number, Set<string>>();
  network.propose("a", "a1 b1 c1 d1 e4");
  network.run(50, () => {
    for (const id of ["a", "b", "c", "d"]) {
      const at = network.core(id).inspection.height;
      seen.set(at, (seen.get(at) ?? new Set()).add(of(network, id)));
    }
    return true;
  });
  // The block in between is created only for this change.
  t.deepEqual(
    [...seen],
    [
      [height, new Set(["a1 b1 c1 d1"])],
      [height + 1, new Set(["a1 b1 c1 d1"])],
      [height + 2, new Set(["a1 b1 c1 d1 e4"])],
    ],
  );
  // e now has half of the power, so nothing is decided without it. It has followed the chain from the beginning.
  network.propose("b", "a1");
  network.run(5_000, ({ from, to }) => from !== "e" && to !== "e");
  t.is(network.core("a").inspection.height, height + 2);
  network.run(5_000);
  t.is(network.texts("e").at(-1), "a1");
  t.is(of(network, "d"), "a1", "all validators but one leave at once");
});

test("21: a restarted member knows the current validators", (t) => {
  const network = electing({ a: 1, b: 1, c: 1, d: 1 }, []);
  for (let i = 0; i < 3; i++) {
    network.propose("a", "a1 b2 c3 d1");
    network.run(100);
  }
  for (const id of ["a", "b", "c", "d"]) network.restart(id);
  network.run(100);
  for (const id of ["a", "b", "c", "d"]) t.is(of(network, id), "a1 b2 c3 d1");
  network.propose("d", "a1 b2 c3 d1");
  network.run(2_000);
  t.is(network.texts("a").length, 4);
});

test("a member without a vote signs nothing, and its command waits until it is elected", (t) => {
  const network = electing({ a: 1, b: 1, c: 1, d: 1 }, ["e"]);
  const kinds = new Set<unknown>();
  network.propose("e", "a1 b1 c1 e2");
  network.propose("a", "a1 b1 c1 d2");
  network.run(2_000, ({ from, message }) => from !== "e" || kinds.add(message.body?.$case).size > 0);
  t.deepEqual([[...kinds], of(network, "e")], [["status"], "a1 b1 c1 d2"]);
  network.propose("a", "a1 b1 c1 d1 e1");
  network.run(5_000);
  t.is(of(network, "a"), "a1 b1 c1 e2");
});

test("the waiting batch of a member that is voted out is dropped, and the group becomes idle", (t) => {
  const network = electing({ a: 1, b: 1, c: 1, d: 1 }, []);
  network.run(10);
  network.propose("d", "a9");
  const batches = network.messages.splice(0);
  network.propose("a", "a1 b1 c1");
  let isSent = false;
  network.run(5_000, ({ from, message }) => {
    // The batch reaches c after the last block that could contain it was proposed.
    if (!isSent && network.core("c").inspection.height === 2 && message.body?.$case === "proposal") {
      network.deliver(batches.find(({ to }) => to === "c")!);
      isSent = true;
    }
    return from !== "d" || message.body?.$case !== "batch";
  });
  t.deepEqual([isSent, of(network, "c")], [true, "a1 b1 c1"]);
  t.like(network.core("c").inspection, { height: 3, round: 0 });
});
