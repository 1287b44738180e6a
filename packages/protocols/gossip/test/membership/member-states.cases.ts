// When suspicions end, and what is gossiped and reported about them.
import { seededRandom } from "@coterie/host";
import test from "ava";
import { LocalHealth } from "../../src/core/failure-detector/local-health.ts";
import { MemberStates } from "../../src/core/membership/member-states.ts";
import { membershipSettings } from "../../src/core/membership/settings.ts";
import { State } from "../../src/gen/membership.ts";

const { ALIVE, SUSPECT, DEAD, LEFT } = State;
const recordOf = (id, state, incarnation, accuser = "") => ({
  ...{ id, state, incarnation, accuser },
  ...{ address: `memory://${id}`, metadata: new Uint8Array() },
});

/** A member that knows a to d. Suspicions last between 4 and 24 seconds. */
function open(changes, contacts) {
  const [told, asked] = [[], []];
  const emit = ({ change, record }) => change && told.push(`${record.id} ${change}`);
  const settings = membershipSettings("lan", changes);
  const states = new MemberStates(
    recordOf("me", ALIVE, 1),
    settings,
    new LocalHealth(8),
    seededRandom(1),
    emit,
    { requestRecord: (id) => asked.push(id), replyMs: () => 0, watch: () => () => false, ...contacts },
  );
  // Only this member's own verdict makes another one dead.
  const hear = (now, ...record) =>
    states.merge(recordOf(...record), record[1] === DEAD ? "me" : "x", "gossip", now);
  for (const id of "abcd") hear(0, id, ALIVE, 1);
  const at = (now) => states.advance(now) ?? told.splice(0).join();
  at(0);
  const gossip = () => states.gossipQueue.take(10_000, 1).items.map(({ id, accuser }) => id + accuser);
  gossip();
  return { states, hear, at, gossip, asked };
}

test("each suspicion ends at its own time, which a stall extends and a confirmation shortens", (t) => {
  const { states, hear, at, gossip } = open();
  states.suspect("a", 0);
  hear(1_000, "b", SUSPECT, 1, "c");
  hear(2_000, "new", SUSPECT, 1, "c");
  states.postpone(500);
  t.deepEqual([at(2_000), states.deadline], ["a suspected,b suspected,new joined,new suspected", 22_500]);
  gossip();
  const confirmations = [..."cdae"].map(
    (accuser) => hear(3_000, "b", SUSPECT, 1, accuser) ?? gossip().join(),
  );
  t.deepEqual([confirmations, states.deadline], [["", "bd", "ba", ""], 3_500]);
  t.deepEqual([5_499, 5_500, 24_500, 26_500].map(at), ["", "b failed", "a failed", "new failed"]);
  t.is(states.deadline, Infinity);
});

test("a suspected member is asked once, and a slow network and moving data extend its time", (t) => {
  let moves = 2;
  const { states, at, asked } = open({}, { replyMs: () => 5_000, watch: () => () => moves-- > 0 });
  states.suspect("a", 0);
  t.deepEqual([at(21_999), asked], ["a suspected", []]);
  const steps = Array.from({ length: 5 }, () => `${states.deadline} ${at(states.deadline)}`.trim());
  t.deepEqual([steps, asked], [["22000", "24000", "29000", "30000", "31000 a failed"], ["a"]]);
});

test("a refutation ends a suspicion, and a suspicion of the next incarnation begins again", (t) => {
  const { states, hear, at } = open();
  for (const id of "ab") states.suspect(id, 0);
  hear(10_000, "a", ALIVE, 2);
  hear(10_000, "b", SUSPECT, 2, "c");
  hear(10_000, "c", ALIVE, 2);
  t.deepEqual([at(33_999), at(34_000)], ["a suspected,b suspected,a updated,b suspected", "b failed"]);
  states.suspect("b", 35_000);
  t.is(states.deadline, Infinity);
});

test("flapping members are reported at their own times, unless they have gone, and departures are no flaps", (t) => {
  const { states, hear, at } = open({ flapsMax: 1, flapHalfLifeMs: 1_000 });
  for (const [now, id, state] of [
    [0, "a", DEAD],
    [0, "b", DEAD],
    [500, "c", DEAD],
    [500, "d", LEFT],
  ])
    for (const incarnation of [1, 2]) {
      hear(now, id, state, incarnation);
      hear(now, id, ALIVE, incarnation + 1);
    }
  t.true(at(500).endsWith("c failed,d left,d joined,d left,d joined"));
  hear(600, "b", LEFT, 3);
  t.deepEqual([at(1_999), at(2_000), states.deadline], ["", "a joined", 2_500]);
  states.suspect("a", 2_000);
  states.removeAll();
  t.deepEqual([at(99_000), states.deadline], ["a suspected,a failed,d failed", Infinity]);
});

test("a member is removed forgetAfterMs after it has gone, however long it was known", (t) => {
  const { states, hear } = open({ forgetAfterMs: 1_000 });
  hear(5_000, "a", DEAD, 1);
  hear(5_500, "a", DEAD, 2);
  t.deepEqual(
    [5_999, 6_000].map((now) => states.removeExpired(now) ?? states.members.size),
    [4, 3],
  );
});

test("a member is asked for its record if it is ahead of it, or if a claim about it cannot be believed", (t) => {
  const { states, hear, asked } = open();
  const high = 2 ** 52 + 2 ** 30;
  states.heard("a", 1);
  hear(0, "a", DEAD, high);
  t.deepEqual([asked.splice(0), states.size], [["a"], 5]);
  for (const incarnation of [high, 1]) states.heard("a", incarnation);
  hear(0, "a", DEAD, high);
  t.deepEqual([asked, states.size], [["a"], 4]);
  states.merge(recordOf("b", ALIVE, high), "b", "gossip", 0);
  states.merge(recordOf("new", ALIVE, high), "new", "gossip", 0);
  for (const id of ["b", "new"]) hear(0, id, DEAD, high);
  t.is(states.members.gone.size, 3);
});

test("a node that starts over gossips only about itself", (t) => {
  const { states, hear, gossip } = open();
  hear(0, "a", DEAD, 1);
  t.deepEqual([states.removeAll(), gossip()], [["memory://b", "memory://c", "memory://d"], ["me"]]);
});
