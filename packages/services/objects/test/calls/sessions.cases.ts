import test from "ava";
import { noSessions, recall, remember } from "../../src/core/calls/sessions.ts";
import { decodeRecord, encodeRecord, noRecord } from "../../src/core/storage/record.ts";

const call = (session: string, number: number, floor = 1, since = 10) => ({ session, number, floor, since });

test("a call is known until its caller has the result, and is never new again", (t) => {
  let sessions = remember(noSessions, call("a", 1), "0=1", 0);
  sessions = remember(sessions, call("a", 3), "0=2", 0);
  t.deepEqual(
    [1, 2, 3].map((number) => recall(sessions, call("a", number))),
    ["0=1", undefined, "0=2"],
  );
  sessions = remember(sessions, call("a", 4, 3), "0=3", 0);
  t.deepEqual(
    [1, 2, 3].map((number) => recall(sessions, call("a", number))),
    [null, null, "0=2"],
  );
});

test("a call of an evicted session is not taken for a new call", (t) => {
  let sessions = noSessions;
  for (let i = 0; i < 64; i++) sessions = remember(sessions, call(`s${i}`, 1, 1, 10 + i), "0=", 0);
  t.is(recall(sessions, call("s0", 1)), "0=");
  sessions = remember(sessions, call("s64", 1, 1, 80), "0=", 0);
  t.is(recall(sessions, call("s0", 1)), null);
  t.is(recall(sessions, call("s0", 2, 2, 11)), undefined);
});

test("a record drops large results, and still knows that their calls were applied", (t) => {
  const large = `0="${"x".repeat(100_000)}"`;
  const sessions = remember(remember(noSessions, call("a", 1), large, 0), call("a", 2), large, 0);
  const stored = decodeRecord(encodeRecord({ ...noRecord, sessions })).sessions;
  t.deepEqual([recall(stored, call("a", 1)), recall(stored, call("a", 2))], [null, large]);
});
