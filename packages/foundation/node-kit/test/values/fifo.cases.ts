import { Fifo } from "@coterie/node-kit";
import test from "ava";

test("a Fifo behaves like an array", (t) => {
  const [fifo, array] = [new Fifo(), []];
  const steps = "shift push push push shift push unshift unshift shift shift shift shift shift shift push";
  for (const [item, step] of steps.split(" ").entries()) {
    const [got, expected] = [fifo[step](item), array[step](item)];
    if (step === "shift") t.is(got, expected);
    t.deepEqual([[...fifo], fifo.length, fifo.first], [array, array.length, array[0]]);
  }
});
