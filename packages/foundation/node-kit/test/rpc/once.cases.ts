import test from "ava";
import { envelope, kinds } from "../../src/rpc/envelope.ts";
import { Once } from "../../src/rpc/once.ts";

const request = (id, incarnation = 7) => envelope(kinds.request, incarnation, id);

test("a stored response belongs to one call of one process of one node", (t) => {
  const once = new Once(10);
  const answer = envelope(kinds.response, 7, 1);
  t.is(once.begin("a", request(1)), "new");
  t.is(once.begin("a", request(1)), "underway");
  once.keep("a", request(1), answer);
  t.is(once.begin("a", request(1)), answer);
  for (const [from, other] of [
    ["b", request(1)],
    ["a", request(2)],
    ["a", request(1, 8)],
  ])
    t.is(once.begin(from, other), "new");
});

test("the oldest responses are discarded first, and a running call never", (t) => {
  const once = new Once(2);
  const end = (id) => once.keep("a", request(id), envelope(kinds.response, 7, id));
  for (const id of [1, 2, 3, 4]) t.is(once.begin("a", request(id)), "new");
  for (const id of [2, 3, 4]) end(id);
  t.is(once.begin("a", request(1)), "underway");
  t.is(once.begin("a", request(3)).id, 3);
  end(1);
  t.is(once.begin("a", request(1)).id, 1);
  t.is(once.begin("a", request(4)).id, 4);
  t.is(once.begin("a", request(3)), "new");
});
