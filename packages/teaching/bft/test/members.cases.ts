import test from "ava";
import { AdaptiveTimeouts } from "../src/core/rounds/adaptive-timeouts.ts";
import { VoteKind } from "../src/gen/bft.ts";
import { ByzantineMember } from "./support/byzantine-member.ts";
import { type Envelope, Network } from "./support/network.ts";

const ids = ["a", "b", "c", "d"];
const among =
  (...some: string[]) =>
  ({ from, to }: Envelope): boolean =>
    some.includes(from) && some.includes(to);

test("commands of all members are applied by all in the same order", (t) => {
  const network = new Network();
  for (const id of ids) for (let i = 0; i < 5; i++) network.propose(id, `${id}${i}`);
  network.run(1_000);
  t.is(network.texts("a").length, 20);
  for (const id of ids) t.deepEqual(network.texts(id), network.texts("a"));
});

test("a read sees everything that was decided before", (t) => {
  const network = new Network();
  network.propose("a", "x");
  network.run(100);
  const index = network.core("b").inspection.commitIndex;
  network.core("b").read(network.now);
  network.drain("b");
  network.run(100);
  t.true(network.members.get("b")!.reads[0]! > index);
});

test("24: nothing is decided while more than a third is disconnected, and deciding resumes afterwards", (t) => {
  const network = new Network();
  network.propose("a", "x");
  network.run(20_000, among("a", "b"));
  t.deepEqual(network.texts("a"), []);
  network.run(3_000);
  for (const id of ids) t.deepEqual(network.texts(id), ["x"]);
});

test("24: the proposal of a disconnected member is waited for only briefly", (t) => {
  const network = new Network();
  const withoutD = among("a", "b", "c");
  network.run(10);
  for (let i = 0; i < 3; i++) {
    network.propose("a", `${i}`);
    network.run(1_000, withoutD);
  }
  const began = network.now;
  for (let i = 0; i < 8; i++) {
    const before = network.texts("a").length;
    network.propose("a", "more");
    while (network.texts("a").length === before) network.run(1, withoutD);
  }
  // It would have proposed twice, with timeouts of 300 ms for the proposal and 100 ms for the votes.
  t.true(network.now - began < 200, `${network.now - began} ms`);
});

test("20: exactly two thirds of the power are not a quorum", (t) => {
  const network = new Network({ a: 1, b: 1, c: 1 });
  network.propose("a", "x");
  network.run(5_000, among("a", "b"));
  t.deepEqual(network.texts("a"), []);
  network.run(3_000);
  t.deepEqual(network.texts("a"), ["x"]);
});

test("a member that has missed blocks receives them from the others, also from their disks", (t) => {
  const network = new Network();
  for (let i = 0; i < 30; i++) {
    network.propose("a", `${i}`.padStart(900, "0"));
    network.run(50, among("a", "b", "c"));
  }
  network.run(2_000, among("a", "b", "c"));
  t.deepEqual(network.texts("d"), []);
  network.restart("a");
  network.restart("b");
  network.run(5_000, among("a", "b", "d"));
  t.is(network.texts("d").length, 30);
});

test("blocks that all members have are discarded, and requests for them are ignored", (t) => {
  const network = new Network(undefined, { history: "needed" });
  for (let i = 0; i < 5; i++) {
    network.propose("a", `${i}`);
    network.run(2_000);
  }
  const { commitIndex, log } = network.core("a").inspection;
  network.core("a").compact(commitIndex - 1);
  network.drain("a");
  const { base } = log;
  t.true(base.index > 0 && base.index < commitIndex);
  // The journal begins with the remaining entries.
  const member = network.members.get("a")!;
  const isLeft = ({ record }: (typeof member.journal)[number]): boolean =>
    record?.$case !== "entry" || record.value.index > base.index;
  const { index, term, time } = member.applied.at(-1)!;
  network.snapshot = { index, term, time };
  network.restart("a", member.journal.filter(isLeft));
  const status = { height: 1, round: 0, previous: "network", seen: [], requestId: 0, replyTo: 0 };
  t.notThrows(() =>
    network.deliver({ from: "z", to: "a", message: { body: { $case: "status", value: status } } }),
  );
  network.propose("a", "more");
  network.run(3_000);
  t.is(network.texts("b").at(-1), "more");
});

test("18, 28: after a crash at any point around its writes, a member never contradicts its votes", (t) => {
  // Each run crashes the member after a different number of completed writes.
  for (let writes = 0; writes < 12; writes++) {
    const network = new Network();
    network.instantDisk = false;
    const said = new Map<string, string>();
    const note = ({ from, message }: Envelope): boolean => {
      const { body } = message;
      const votes =
        body?.$case === "votes" ? body.value.votes : body?.$case === "proposal" ? [body.value.vote!] : [];
      for (const vote of votes.filter(({ validator }) => validator === "b" && from === "b")) {
        const place = `${vote.height}/${vote.round}/${vote.kind}`;
        const { block } = vote;
        t.is(said.get(place) ?? block, block, `after ${writes} writes, b has voted twice at ${place}`);
        said.set(place, block);
      }
      return true;
    };
    const work = (count: number): void => {
      for (let i = 0, left = count; i < 400 && left > 0; i++) {
        network.deliverAll(note);
        for (const id of ids)
          if (network.members.get(id)!.writing.length > 0 && (id !== "b" || left-- > 0)) network.write(id);
        network.run(5, note);
      }
    };
    network.propose("b", "x");
    work(writes);
    network.restart("b");
    network.propose("b", "y");
    work(40);
    t.true(network.texts("a").includes("y"), `the group continues after ${writes} writes`);
  }
});

test("18: votes are sent only once they are on disk", (t) => {
  const network = new Network();
  network.run(10);
  network.instantDisk = false;
  const isSigned = ({ from, message: { body } }: Envelope): boolean =>
    from === "a" && (body?.$case === "proposal" || body?.$case === "votes");
  network.propose("a", "x");
  t.false(network.messages.some(isSigned));
  network.write("a");
  t.true(network.messages.some(isSigned));
});

test("18: a lock survives a crash", (t) => {
  const network = new Network();
  const [a, b, d] = ["a", "b", "d"].map((id) => new ByzantineMember(network, id)) as [
    ByzantineMember,
    ByzantineMember,
    ByzantineMember,
  ];
  for (const member of [a, b, d]) member.answerStatus("c");
  const locked = a.propose("c", 0, 1);
  for (const member of [a, b, d]) member.vote("c", VoteKind.PREVOTE, 0, locked);
  network.restart("c");
  for (const member of [a, b, d]) member.answerStatus("c", 2);
  for (const member of [a, b]) member.vote("c", VoteKind.PRECOMMIT, 3, "");
  d.propose("c", 3, 2);
  const said = network.core("c").votes.filter(({ validator, round }) => validator === "c" && round === 3);
  t.deepEqual(
    said.map(({ kind, block }) => [kind, block]),
    [[VoteKind.PREVOTE, ""]],
  );
});

test("18: a member can start after a write that was interrupted between any two records", (t) => {
  const network = new Network();
  for (let i = 0; i < 3; i++) {
    network.propose("a", `${i}`);
    network.run(100);
  }
  const { journal } = network.members.get("a")!;
  t.true(journal.length > 12);
  for (let length = 0; length <= journal.length; length++) {
    // A group of one: no other member knows votes that this one has lost.
    const alone = new Network({ a: 1 });
    t.notThrows(() => alone.restart("a", journal.slice(0, length)), `after ${length} records`);
  }
});

test("18: a member that starts from an older copy of its folder detects that before it contradicts itself", (t) => {
  const network = new Network();
  network.run(10);
  network.propose("a", "x");
  // It has proposed a block that is not decided.
  network.deliverAll(({ message: { body } }) => body?.$case !== "votes");
  network.restart("a", []);
  network.propose("a", "y");
  t.throws(() => network.run(1_000), { code: "BFT_OLDER_FOLDER" });
  t.deepEqual(network.evidence, []);
});

test("19: votes with a wrong chain, height, key, kind or validator are ignored", (t) => {
  const network = new Network();
  network.run(10);
  network.propose("a", "x");
  const proposal = network.messages.find(
    ({ to, message }) => to === "b" && message.body?.$case === "proposal",
  )!;
  const body = proposal.message.body!;
  if (body.$case !== "proposal") return t.fail();
  const vote = body.value.vote!;
  const bad = [
    { ...vote, signature: new Uint8Array(16) },
    { ...vote, signature: new Uint8Array() },
    { ...vote, validator: "stranger" },
    { ...vote, validator: "__proto__" },
    { ...vote, validator: "c" },
    { ...vote, height: 7 },
    { ...vote, height: 0 },
    { ...vote, kind: 9 as never },
    { ...vote, round: 3 },
  ];
  const before = network.core("b").votes.length;
  for (const wrong of bad) {
    network.deliver({ from: "a", to: "b", message: { body: { $case: "votes", value: { votes: [wrong] } } } });
    network.deliver({
      from: "a",
      to: "b",
      message: { body: { $case: "proposal", value: { ...body.value, vote: wrong } } },
    });
  }
  const odd: Envelope["message"][] = [
    { body: undefined },
    { body: { $case: "votes", value: { votes: [] } } },
    { body: { $case: "proposal", value: { block: undefined, vote: undefined, proof: [], references: [] } } },
    { body: { $case: "decisions", value: { decisions: [{ block: undefined, commit: [] }], height: 0 } } },
    {
      body: {
        $case: "decisions",
        value: { decisions: [{ block: body.value.block, commit: [vote] }], height: 0 },
      },
    },
    {
      body: {
        $case: "status",
        value: { height: 1, round: 2 ** 31, previous: "", seen: [], requestId: 0, replyTo: 0 },
      },
    },
  ];
  for (const message of odd) network.deliver({ from: "stranger", to: "b", message });
  t.is(network.core("b").votes.length, before);
  t.deepEqual(network.evidence, []);
  network.run(1_000);
  t.deepEqual(network.texts("b"), ["x"]);
});

test("25: a block that is too large or refers to unknown batches gets no vote", (t) => {
  const network = new Network();
  const a = new ByzantineMember(network, "a");
  for (const id of ["b", "c", "d"]) a.answerStatus(id);
  network.run(10);
  // Seven of them fit into a block.
  const batches = [1, 2, 3, 4, 5, 6, 7, 8].map((sequence) => a.batch(sequence, [new Uint8Array(900)]));
  const before = { height: 1, previous: "network", time: 1, validators: [] };
  const huge = a.offer("b", { ...before, batches });
  a.offer("c", { ...before, batches: [] }, [{ origin: "b", sequence: 77, digest: "none" }]);
  const good = a.offer("d", { ...before, batches: batches.slice(0, 7) });
  const prevoted = (id: string): string[] =>
    network
      .core(id)
      .votes.filter(({ validator, kind }) => validator === id && kind === VoteKind.PREVOTE)
      .map(({ block }) => block);
  t.deepEqual(prevoted("b"), [""]);
  t.deepEqual(prevoted("c"), []);
  t.deepEqual(prevoted("d"), [good]);
  t.not(huge, good);
});

test("25: large batches of one member do not prevent those of others", (t) => {
  const network = new Network();
  const a = new ByzantineMember(network, "a");
  for (const id of ["b", "c", "d"]) a.answerStatus(id);
  network.run(10);
  const command = new Uint8Array(900);
  for (const id of ["b", "c", "d"]) {
    a.send(id, { $case: "batch", value: a.batch(1, Array(20).fill(command)) });
    for (let sequence = 2; sequence < 40; sequence++)
      a.send(id, { $case: "batch", value: a.batch(sequence, Array(8).fill(command)) });
  }
  network.propose("b", "x");
  network.run(3_000);
  for (const id of ["b", "c", "d"]) t.true(network.texts(id).includes("x"));
});

test("25: data that a block's hash does not cover cannot be enlarged in transit", (t) => {
  const network = new Network();
  network.run(10);
  network.propose("a", "x");
  network.run(100, among("a", "b", "c"));
  let grown = 0;
  network.run(3_000, (messages) => {
    const { body } = messages.message;
    if (messages.to !== "d" || body?.$case !== "decisions" || grown > 0)
      return messages.to !== "d" || grown > 0;
    const decisions = structuredClone(body.value.decisions);
    for (const { block } of decisions)
      for (const batch of block!.batches) batch.signature = new Uint8Array(2 ** 20);
    grown += decisions[0]!.block!.batches.length;
    network.deliver({
      ...messages,
      message: { body: { $case: "decisions", value: { ...body.value, decisions } } },
    });
    t.is(network.core("d").inspection.commitIndex, 0);
    return true;
  });
  t.is(grown, 1);
  t.deepEqual(network.texts("d"), ["x"]);
});

test("commands with an invalid id are rejected", (t) => {
  const network = new Network();
  const a = new ByzantineMember(network, "a");
  for (const id of ["b", "c", "d"]) a.answerStatus(id);
  network.run(10);
  for (const number of [0, -1, 0.5, 2 ** 60, Number.NaN, Number.POSITIVE_INFINITY])
    for (const id of ["b", "c", "d"])
      a.send(id, { $case: "batch", value: a.batch(1, [new Uint8Array(1)], number) });
  network.run(3_000);
  t.is(network.core("b").inspection.commitIndex, 0);
  for (const id of ["b", "c", "d"]) a.send(id, { $case: "batch", value: a.batch(1, [new Uint8Array(1)], 7) });
  network.run(3_000);
  t.is(network.texts("c").length, 1);
});

test("log time follows the clocks of most members, regardless of one proposer and of start times", (t) => {
  const network = new Network();
  network.members.delete("d");
  network.run(60_000);
  network.join("d");
  const d = new ByzantineMember(network, "d");
  for (const id of ["a", "b", "c"]) d.answerStatus(id);
  network.run(10);
  const began = network.now;
  const times: number[] = [];
  for (let i = 0; i < 24; i++) {
    // Makes another member propose in between, so that d is the proposer regularly.
    if (i % 2 === 1) {
      network.propose("b", "between");
      network.run(500);
    }
    const { height, previous } = network.core("a").inspection;
    // Nine seconds ahead, whenever it proposes.
    const block = { height, previous, time: (times.at(-1) ?? 0) + 9_000, batches: [], validators: [] };
    for (const id of ["a", "b", "c"]) d.offer(id, block, [], { height });
    network.propose("a", `${i}`);
    network.run(1_000);
    times.push(network.members.get("a")!.applied.at(-1)!.time);
  }
  t.is(network.texts("a").length, 36);
  t.true(times.at(-1)! - times[0]! < network.now - began + 10_000, `${times}`);
  t.true(times.at(-1)! - times[0]! > (network.now - began) / 2, `${times}`);
});

test("26: false claims about a member's height do not delay others", (t) => {
  const network = new Network();
  const d = new ByzantineMember(network, "d");
  for (const id of ["a", "b", "c"]) d.answerStatus(id);
  for (const height of [1_000, 3, 2 ** 40, 0, 1]) {
    for (const id of ["a", "b", "c"]) {
      d.send(id, { $case: "decisions", value: { decisions: [], height } });
      d.send(id, {
        $case: "status",
        value: { height, round: 0, previous: "", seen: [], requestId: 0, replyTo: 0 },
      });
    }
    network.propose("a", `${height}`);
    network.run(3_000);
  }
  t.is(network.texts("b").length, 5);
});

test("a repeated batch is added to the chain only once", (t) => {
  const network = new Network();
  network.propose("a", "x");
  const batches = network.messages.filter(({ message }) => message.body?.$case === "batch");
  network.run(1_000);
  for (let i = 0; i < 3; i++) {
    for (const batch of batches) network.deliver(batch);
    network.propose("b", `${i}`);
    network.run(1_000);
  }
  t.deepEqual(network.texts("d"), ["x", "0", "1", "2"]);
});

/** Runs the network with a fixed message delay. */
function runSlowly(network: Network, delayMs: number, until: () => boolean): void {
  const inTransit: { readonly at: number; readonly envelope: Envelope }[] = [];
  while (!until()) {
    for (const envelope of network.messages.splice(0))
      inTransit.push({ at: network.now + delayMs, envelope });
    const deadlines = [...network.members.values()].map(({ core }) => core.deadline);
    network.now = Math.max(network.now, Math.min(inTransit[0]?.at ?? Number.POSITIVE_INFINITY, ...deadlines));
    for (const [id, { core }] of network.members)
      if (core.deadline <= network.now) {
        core.advance(network.now);
        network.drain(id);
      }
    while (inTransit[0] !== undefined && inTransit[0].at <= network.now)
      network.deliver(inTransit.shift()!.envelope);
  }
}

test("timeouts grow in a slow group, and shrink when it is fast again", (t) => {
  const network = new Network();
  const delayMs = 450;
  const began = Array.from({ length: 10 }, (_, i) => {
    const { now } = network;
    network.propose("a", `${i}`);
    runSlowly(network, delayMs, () => ids.every((id) => network.texts(id).length > i));
    return now;
  });
  // Proposals never arrive within the initial 300 ms, and the first blocks took up to 15 times the message delay.
  t.true(network.now - began[4]! <= 6 * 5 * delayMs, began.join());
  const adaptive = new AdaptiveTimeouts({ proposeTimeoutMs: 300, voteTimeoutMs: 100, roundTimeoutMs: 50 });
  const after = [
    [3, 1_000],
    [0, 1_000],
    [1, 299],
    [0, 10],
  ].map(([round, tookMs]) => {
    adaptive.learn(round!, tookMs!);
    return adaptive.timeouts.proposeTimeoutMs;
  });
  t.deepEqual(after, [450, 450, 375, 337]);
});
