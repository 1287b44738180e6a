import test from "ava";
import { Message } from "../src/gen/zab.ts";

// Bytes as released versions have sent them. Their encoding must never change. Messages that Zab shares with Raft are
// recorded in Raft's tests.

const history = { epoch: 3, index: 300 };

for (const [name, body, hex] of [
  ["a question for a leader", { $case: "look", value: { firstMembers: "a, b" } }, "080412060a04612c2062"],
  [
    "its answer",
    { $case: "notification", value: { free: true, history, eligible: true } },
    "08041a0b08011205080310ac021801",
  ],
  ["a nomination", { $case: "nominate", value: {} }, "08042200"],
  ["a new epoch", { $case: "newEpoch", value: { transfer: true } }, "08042a020801"],
  [
    "a promise of an epoch",
    { $case: "ackEpoch", value: { granted: true, history } },
    "0804320908011205080310ac02",
  ],
] as const)
  test(`the encoding of ${name} has not changed`, (t) => {
    const bytes = Message.encode({ term: 4, body }).finish();
    t.is(Buffer.from(bytes).toString("hex"), hex);
    t.like(Message.decode(bytes), { term: 4, body });
  });
