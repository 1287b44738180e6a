import test from "ava";
import { Namesakes } from "../src/namesakes.ts";

test("a voter's refusal outlasts its silence, and ends when it is admitted", async (t) => {
  const [clock, warnings] = [{ now: () => now }, []];
  let [now, isUp] = [0, false];
  const namesakes = new Namesakes({
    id: "a",
    clock,
    warn: (text) => warnings.push(text),
    async discover(address) {
      if (!isUp) throw new Error("no answer");
      namesakes.found("c", address);
    },
  });
  namesakes.refusedBy("c", "tcp://127.0.0.1:1");
  await new Promise(setImmediate);
  t.false(namesakes.holdsBack("c"), "the first question has no answer");
  [now, isUp] = [2_000, true];
  t.true(namesakes.holdsBack("c"));
  isUp = false;
  for (; now < 20_000; now += 2_000) {
    await new Promise(setImmediate);
    t.true(namesakes.holdsBack("c"));
  }
  t.is(warnings.length, 1);
  t.regex(warnings[0], /To begin without the data, start c with an empty folder/);
  namesakes.admitted("c");
  t.false(namesakes.holdsBack("c"));
});
