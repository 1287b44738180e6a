import test from "ava";
import { check } from "../src/check.ts";
import { type Edit, wordsOf } from "../src/words.ts";

const blocks = (text: string): string[][] => text.split("\n").map(wordsOf);
const before = blocks("S1 W1 \nW2 ");
const typed: Edit = { kind: "typed", words: ["A3 "], intended: blocks("S1 W1 A3 \nW2 ") };
const faults = (after: string, ...edits: Edit[]): string => check(before, edits, blocks(after)).join("; ");

test("the check finds words that are lost, repeated, torn or moved", (t) => {
  t.is(faults("S1 W1 A3 \nW2 ", typed), "");
  t.is(faults("S1 W1 \nW2 ", typed), '"A3 " is lost');
  t.is(faults("S1 A3 \nW2 ", typed), '"W1 " is lost');
  t.regex(faults("S1 W1 A3 A3 \nW2 ", typed), /appears 2 times/);
  t.regex(faults("S1 W1 A3 A\nW2 ", typed), /"A" is a piece/);
  t.regex(faults("S1 A3 W1 \nW2 ", typed), /order/);
  t.regex(faults("S1 W1 \nA3 W2 ", typed), /"W1 " and "A3 " belong in one paragraph/);
});

test("the check accepts what a person or the status explains, and nothing more", (t) => {
  const deleted: Edit = { kind: "deleted", words: ["W1 "] };
  t.is(faults("S1 \nW2 ", deleted, deleted), "");
  t.regex(faults("S1 W1 \nW2 ", deleted), /appears 1 times instead of 0/);
  t.regex(faults("S1 \nW2 ", deleted, { kind: "restored", words: ["W1 "] }), /lost/);
  t.is(faults("S1 W1 \nA3 W2 ", typed, { kind: "reshaped", title: "S1 " }), "");
  t.is(faults("S1 W1 A\nW2 ", { ...typed, mayBeLost: true }), "");
  t.regex(faults("S1 W1 B\nW2 ", { ...typed, mayBeLost: true }), /piece/);
});
