import test from "ava";
import { ballotOf, nextBallot } from "../src/core/log/ballots.ts";
import { Message } from "../src/gen/paxos.ts";
import { SynodMessage, SynodRecord } from "../src/gen/synod.ts";

// Bytes as released versions have sent and stored them. Their encoding must never change. Messages that Paxos shares
// with Raft are recorded in Raft's tests.

const ballot = { number: 3, priority: 0, node: "n2", life: 5_000_000_001 };
const proposal = { ballot, value: Uint8Array.of(1, 2, 3) };

function recorded<Value>(
  name: string,
  codec: { encode(value: Value): { finish(): Uint8Array }; decode(bytes: Uint8Array): Value },
  value: Value,
  hex: string,
): void {
  test(`the encoding of ${name} has not changed`, (t) => {
    t.is(Buffer.from(codec.encode(value).finish()).toString("hex"), hex);
    t.like(codec.decode(Uint8Array.from(Buffer.from(hex, "hex"))), value as never);
  });
}

recorded(
  "what a node remembers of an agreement",
  SynodRecord,
  { promised: ballot, accepted: proposal, chosen: Uint8Array.of(9), lives: 7 },
  "0a0c08031a026e322081e497d01212130a0c08031a026e322081e497d01212030102031a01092007",
);
recorded(
  "a promise of an acceptor",
  SynodMessage,
  { body: { $case: "promise", value: { ballot, accepted: proposal } }, quorums: "a,b,c/2/2" },
  "12230a0c08031a026e322081e497d01212130a0c08031a026e322081e497d01212030102034a09612c622c632f322f32",
);
recorded(
  "a candidate's question for all entries at once",
  Message,
  { term: 130_819, body: { $case: "prepare", value: { transfer: true, firstMembers: "a, b" } } },
  "0883fe07220808011204612c2062",
);
recorded(
  "an acceptor's answer",
  Message,
  { term: 130_819, body: { $case: "promise", value: { granted: true, lastIndex: 300, lastTerm: 65_281 } } },
  "0883fe072a09080110ac021881fe03",
);
recorded(
  "what is lent",
  Message,
  { term: 130_819, body: { $case: "lend", value: { prevIndex: 3, prevTerm: 65_281, entries: [] } } },
  "0883fe073a0608031081fe03",
);

test("the encoding of ballots as terms has not changed", (t) => {
  t.deepEqual(ballotOf(130_819), { number: 1, priority: 255, node: 3 });
  const members = { voters: ["a", "b", "c"], outgoing: [], prioritiesAbove: () => 0 };
  t.is(nextBallot(130_817, "c", members as never), 196_355);
});
