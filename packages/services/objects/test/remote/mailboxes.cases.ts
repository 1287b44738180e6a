import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { Mailboxes } from "../../src/remote/mailboxes.ts";

const { signal } = new AbortController();

function connect(boxes: Mailboxes) {
  const ended = new AbortController();
  const caller = { id: "client", closed: ended.signal };
  boxes.open(caller);
  return { take: () => boxes.take(caller, signal), end: () => ended.abort() };
}

test("mailboxes: the end of a client's earlier connection leaves its new mailbox alone", async (t) => {
  const boxes = new Mailboxes(new ManualClock());
  const [earlier, later] = [connect(boxes), connect(boxes)];
  const [poll, message] = [later.take(), { outcome: "1" }];
  earlier.end();
  t.true(boxes.deliver("node", "@client", message));
  t.deepEqual(await poll, [["node", message]]);
  later.end();
  t.false(boxes.deliver("node", "@client", message));
});

test("mailboxes: a message may exceed a mailbox, and gives its room back whether it is taken or not", async (t) => {
  const boxes = new Mailboxes(new ManualClock());
  const deliver = (length: number): boolean =>
    boxes.deliver("node", "@client", { outcome: "x".repeat(length) });
  for (let round = 0; round < 10; round++) {
    const { take, end } = connect(boxes);
    for (const lengths of [[2 ** 24 + 1], [1, 2]]) {
      for (const length of lengths) deliver(length);
      t.deepEqual(
        (await take()).map(([, { outcome }]) => outcome.length),
        lengths,
      );
    }
    deliver(2 ** 24);
    end();
  }
});
