import test from "ava";
import * as fc from "fast-check";
import { ValidatorSet } from "../src/core/validators.ts";

const set = (...powers: number[]): ValidatorSet =>
  ValidatorSet.first(powers.map((power, i) => ({ id: "abcdefgh"[i]!, publicKey: "", power })));

function turns(from: ValidatorSet, count: number): string {
  let text = "";
  for (let at = from; text.length < count; at = at.next()) text += at.proposer(0);
  return text;
}

test("validators propose in proportion to their power, in the order of Tendermint's specification", (t) => {
  t.is(turns(set(1, 3), 8), "babbbabb");
  t.is(turns(set(10, 20, 30, 40), 10), "dcbdacdbcd");
  t.is(turns(set(1, 1, 1, 1), 8), "abcdabcd");
});

test("the next round's proposer is the same as the next height's", (t) => {
  const powers = set(3, 5, 7, 11);
  t.is([0, 1, 2, 3, 4, 5, 6, 7].map((round) => powers.proposer(round)).join(""), turns(powers, 8));
});

test("a quorum is more than two thirds, whatever the powers, and exact up to 2^50", async (t) => {
  t.false(set(1, 1, 1).isQuorum(2));
  t.true(set(1, 1, 1, 1).isQuorum(3));
  t.false(set(2 ** 49, 2 ** 48, 2 ** 48 - 2).isQuorum((2 / 3) * (2 ** 50 - 2) - 2 / 3));
  await fc.assert(
    fc.property(
      fc.array(fc.integer({ min: 1, max: 2 ** 46 }), { minLength: 1, maxLength: 8 }),
      fc.nat(100),
      (powers, share) => {
        const validators = set(...powers);
        const power = Math.floor((validators.total * share) / 100);
        t.is(validators.isQuorum(power), BigInt(power) * 3n > BigInt(validators.total) * 2n);
        // Without a quorum, the others have at least a third.
        if (!validators.isQuorum(power)) t.true((validators.total - power) * 3 >= validators.total);
      },
    ),
  );
});

test("21: a new validator proposes after all others, and removed ones never do", (t) => {
  const four = set(1, 1, 1, 1);
  const member = (id: string, power = 1) => ({ id, publicKey: "", power });
  const joined = four.next().withMembers([..."abcde"].map((id) => member(id)));
  t.regex(turns(joined, 100), /^[a-d]{4,8}e/);
  t.is([...turns(joined, 1_000)].filter((id) => id === "e").length, 199);
  const left = four.withMembers([member("b"), member("c")]);
  t.regex(turns(left, 6), /^(bc|cb)+$/);
  t.is(turns(four.withMembers([member("z")]), 3), "zzz");
});
