// Which messages a member ignores, as a table. The receiver is c. The sender has continued from a copy of a's folder.
import test from "ava";
import { isOlderCopy } from "../../src/core/lost-disks/continuation.ts";

const continuation = { membersIndex: 5, voters: ["a"], term: 2_000 };
const highTerm = { term: 3_000, lastTerm: 3_000 };
const moved = { ...highTerm, own: { membersIndex: 5, voters: ["a"], term: 2_900 } };
const follower = { leads: false };

for (const [what, facts, said, isIgnored] of [
  ["a voter that was promoted after the copy", {}, {}, true],
  ["such a voter, although the sender has made it a voter too", {}, { toNonVoter: false }, true],
  ["such a voter, if the sender only follows", {}, follower, true],
  ["such a voter after more elections than were skipped", highTerm, {}, true],
  ["such a voter with a restored folder", { isRestored: true }, {}, true],
  ["a voter with another continuation, if the sender follows", moved, follower, true],
  [
    "a leader with another continuation, if the sender's term is later",
    { ...moved, leads: true },
    { ...follower, term: 3_001 },
    true,
  ],

  ["a learner", { voters: "a" }, {}, false],
  ["a voter that was removed before the copy", { index: 4 }, {}, false],
  ["a voter of the copy", { id: "a" }, {}, false],
  [
    "a restored voter, if the sender is restored too",
    { isRestored: true },
    { ...follower, newborn: true },
    false,
  ],
  ["a voter that has stored the continuation", { ...highTerm, own: continuation }, {}, false],
  ["a voter that has stored its entries without the continuation", highTerm, { toNonVoter: false }, false],
  ["such a voter, if the sender lags behind its promotion", highTerm, follower, false],
  [
    "a voter with a later continuation, if the sender is restored",
    moved,
    { ...follower, newborn: true },
    false,
  ],
  ["a leader with a later continuation, if the sender lags", { ...moved, leads: true }, follower, false],
])
  test(`a continuation is ${isIgnored ? "ignored" : "heard"} by ${what}`, (t) => {
    const { voters = "abc", index = 9, ...rest } = facts;
    const members = { index, isVoter: (id) => voters.includes(id) };
    const receiver = { id: "c", members, isRestored: false, leads: false, term: 3, lastTerm: 3, ...rest };
    t.is(
      isOlderCopy(receiver, { continuation, leads: true, term: 2_001, toNonVoter: true, ...said }),
      isIgnored,
    );
  });
