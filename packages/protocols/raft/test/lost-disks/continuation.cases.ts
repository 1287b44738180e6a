// Which histories a member ignores, as a table. The receiver is c. The sender has continued from a copy of a's folder.
import test from "ava";
import { isOlderCopy } from "../../src/core/lost-disks/continuation.ts";

const theirs = { membersIndex: 5, voters: ["a"], term: 2_000 };
const earlier = { membersIndex: 2, voters: ["a"], term: 1_100 };

for (const [what, facts, isIgnored] of [
  ["a voter that was promoted after the copy", {}, true],
  ["such a voter, although the sender has made it a voter too", { isTakenForVoter: true }, true],
  ["such a voter after more elections than were skipped", { lastTerm: 3_000 }, true],
  ["such a voter whose history has another continuation", { lastTerm: 1_101, own: earlier }, true],

  ["a learner", { voters: "a" }, false],
  ["a voter that was removed before the copy", { index: 4 }, false],
  ["a voter of the copy", { id: "a" }, false],
  ["a restored voter", { isRestored: true }, false],
  ["a voter that has stored the continuation", { lastTerm: 2_001, own: theirs }, false],
  [
    "a voter that got its entries under an earlier release",
    { lastTerm: 2_001, isTakenForVoter: true },
    false,
  ],
])
  test(`${what} ${isIgnored ? "ignores" : "hears"} a continuation`, (t) => {
    const { voters = "abc", index = 9, isTakenForVoter = false, ...rest } = facts;
    const members = { index, isVoter: (id) => voters.includes(id) };
    const receiver = { id: "c", members, isRestored: false, lastTerm: 3, own: undefined, ...rest };
    t.is(isOlderCopy(receiver, theirs, isTakenForVoter), isIgnored);
  });
