import test from "ava";
import * as fc from "fast-check";
import { bootstrap, firstMembersOf } from "../../src/core/bootstrap.ts";
import { Members, MembersHistory, votersExcept } from "../../src/core/members.ts";

const member = (id, rest = {}) => ({ id, address: "", ...rest });

test("voters of both sides of a joint configuration vote, and learners only receive the log", (t) => {
  const members = new Members(7, {
    voters: [
      member("a", { priority: 2 }),
      member("b", { priority: 5 }),
      member("w", { witness: true, priority: 9 }),
    ],
    outgoing: [member("b", { priority: 5 }), member("c")],
    learners: [member("l")],
  });
  t.true(members.isJoint);
  t.deepEqual(members.all, ["a", "b", "w", "c", "l"]);
  t.deepEqual(
    ["a", "b", "c", "w", "l", "x"].map((id) => members.isVoter(id)),
    [true, true, true, true, false, false],
  );
  t.is(members.witness, "w");
  t.deepEqual(
    ["a", "w", "l"].map((id) => members.isWitness(id)),
    [false, true, false],
  );
  t.deepEqual(
    ["a", "b", "c", "w", "x"].map((id) => members.priority(id)),
    [2, 5, 0, 0, 0],
  );
  t.deepEqual(
    ["b", "a", "c"].map((id) => members.prioritiesAbove(id)),
    [0, 1, 2],
  );
  t.deepEqual(votersExcept(members, "b"), ["a", "w", "c"]);
  t.is(members.weights, undefined);

  const plain = new Members(1, { voters: [member("a", { priority: 3 })], outgoing: [], learners: [] });
  t.false(plain.isJoint);
  t.is(plain.witness, null);
  t.is(plain.prioritiesAbove("x"), 1, "a node that may not lead comes after all that may");
});

test("weights are known for both sides, and a missing weight is 0", (t) => {
  const voters = [member("a", { set: 0, weight: 2 }), member("b", { set: 1 })];
  const members = new Members(1, {
    voters,
    outgoing: voters.slice(0, 1),
    learners: [],
    commitQuorum: 1,
    outgoingCommitQuorum: 2,
  });
  t.deepEqual(
    [...members.weights],
    [
      ["a", { set: 0, weight: 2 }],
      ["b", { set: 1, weight: 0 }],
    ],
  );
  t.deepEqual([...members.outgoingWeights], [["a", { set: 0, weight: 2 }]]);
  t.deepEqual([members.commitQuorum, members.outgoingCommitQuorum], [1, 2]);
});

test("after any changes, truncations and compactions, the history has the configuration of each index", async (t) => {
  const step = fc.tuple(
    fc.constantFrom("add", "add", "truncate", "forget", "reset"),
    fc.integer({ min: 1, max: 9 }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 25 }), (steps) => {
      const at = (index) => new Members(index, { voters: [], outgoing: [], learners: [] });
      const history = new MembersHistory(at(0));
      let model = [0];
      let applied = 0;
      for (const [name, by] of steps) {
        const last = model.at(-1);
        if (name === "add") {
          model.push(last + by);
          history.add(at(last + by));
        } else if (name === "truncate") {
          const from = Math.max(applied + 1, last - by);
          model = model.filter((index, i) => i === 0 || index < from);
          t.is(history.truncate(from), model.at(-1) !== last);
        } else if (name === "forget") {
          applied += by;
          history.forgetBefore(applied);
          while (model.length > 1 && model[1] <= applied) model.shift();
        } else if (by === 9) {
          applied = last + by;
          model = [applied];
          history.reset(at(applied));
        }
        t.is(history.current.index, model.at(-1));
        for (let index = model[0]; index <= model.at(-1) + 1; index++) {
          t.is(
            history.at(index).index,
            model.findLast((one) => one <= index),
          );
        }
        t.is(history.at(-1).index, model[0], "the oldest known one, before all others");
      }
    }),
  );
});

test("the first members are described by everything that decides which votes count", (t) => {
  const first = (id, parts) => bootstrap(id, { group: "g", voters: ["b", "a"], ...parts });
  for (const [parts, text] of [
    [{}, "a, b"],
    [{ priorities: { a: 3 } }, "a, b"],
    [{ witness: "b" }, "a, b (witness)"],
    [{ commitQuorum: 1 }, "a, b; 1 commit"],
    [{ weights: [{ a: 2 }, { b: 1 }] }, "a (weighs 2 in set 1), b (weighs 1 in set 2)"],
  ]) {
    const { configuration } = first("a", parts);
    t.is(configuration.firstMembers, text);
    t.is(firstMembersOf(configuration), text);
  }
});

test("the first record of a journal has the members, and whether this node is a witness", (t) => {
  const parts = { group: "g", voters: ["b", "a"], witness: "b", priorities: { a: 3, b: 0 } };
  const voters = [member("a", { priority: 3 }), member("b", { witness: true })];
  const configuration = { voters, outgoing: [], learners: [], firstMembers: "a, b (witness)" };
  t.deepEqual(bootstrap("a", parts), { group: "g", configuration });
  t.deepEqual(bootstrap("b", parts), { group: "g", configuration, witness: true });
  t.deepEqual(bootstrap("c", { group: "g", voters: [], commitQuorum: 2 }), {
    group: "g",
    configuration: { voters: [], outgoing: [], learners: [] },
  });
});
