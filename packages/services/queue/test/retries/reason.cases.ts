import test from "ava";
import { reasonOf } from "../../src/index.ts";
import { warningOf } from "../../src/node/retries/reason.ts";

test("a reason keeps causes, inner errors and status codes, but no other properties", (t) => {
  const refused = new AggregateError([new Error("refused by a"), new Error("refused by b")]);
  const expected: [unknown, string][] = [
    [Object.assign(new Error("plain"), { code: "E" }), "plain"],
    [refused, "AggregateError: refused by a; refused by b"],
    [new TypeError("fetch failed", { cause: new Error("why", { cause: 5 }) }), "fetch failed: why: 5"],
    [new Error("Not sent: why.", { cause: new Error("why") }), "Not sent: why."],
    [{ status: 429, message: "slow down", token: "secret" }, "slow down (status 429)"],
    [{ status: 429, token: "secret" }, "an object without a message (status 429)"],
    [{ toString: () => "own text" }, "own text"],
  ];
  for (const [thrown, reason] of expected) t.is(reasonOf(thrown), reason);
  t.is(warningOf({ message: "slow down" }), "slow down");
});

test("a reason is bounded, even if causes are endless or cannot be read", (t) => {
  const endless = (depth: number): object => ({
    message: `${depth}`,
    get cause() {
      return endless(depth + 1);
    },
  });
  t.is(reasonOf(endless(1)), "1: 2: 3: 4: 5: 6: 7: 8");
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  t.is(reasonOf(new Error("outer", { cause: proxy })), "outer: an error that cannot be shown as text");
  t.regex(reasonOf(new Error("outer", { cause: "x".repeat(5_000) })), /^outer: x{992}…$/);
});
