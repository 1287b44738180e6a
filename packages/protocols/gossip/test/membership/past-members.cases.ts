// Many past members must not displace the present ones.
import { seededRandom } from "@coterie/host";
import test from "ava";
import { Healing } from "../../src/core/membership/healing.ts";
import { UserEvents } from "../../src/core/membership/user-events.ts";
import { State } from "../../src/gen/membership.ts";

test("a member that has just failed is tried soon, despite many that failed long ago", (t) => {
  const dead = (id, since) => ({ since, record: { id, state: State.DEAD } });
  const gone = new Set([dead("new", 0), ...Array.from({ length: 2_000 }, () => dead("old", -3_600_000))]);
  const states = { size: 3, members: { gone, inService: 2 }, removeExpired() {} };
  const tried = new Set();
  const parts = { states, intervalMs: 1_000, random: seededRandom(1), syncWith: (id) => tried.add(id) };
  const healing = new Healing(parts, [], 0);
  for (let i = 0; i < 40; i++) healing.advance(healing.deadline);
  t.deepEqual([...tried].sort(), ["new", "old"]);
});

test("past origins do not displace the event numbers of an active one [slow]", (t) => {
  const events = new UserEvents("me", 0);
  const receive = (origin, number) =>
    events.receive({ origin, number, name: "e", payload: new Uint8Array(), queryTimeoutMs: 0 });
  receive("active", 1);
  for (let i = 1; i < 20_000; i++) receive(`pod-${i}`, 1);
  t.deepEqual([receive("active", 2), receive("last", 1), receive("active", 2)], [true, true, false]);
});
