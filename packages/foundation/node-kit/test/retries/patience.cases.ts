import test from "ava";
import { Patience } from "../../src/index.ts";

test("a limit doubles up to its maximum, and asks for one warning in a series", (t) => {
  const patience = new Patience(100, 1_000);
  const series = () => Array.from({ length: 5 }, () => `${patience.expired()} ${patience.ms}`);
  t.deepEqual(series(), ["false 200", "false 400", "true 800", "false 1000", "false 1000"]);
  patience.succeeded(1);
  t.is(series()[2], "true 1000");
});

test("parallel attempts double a limit once", (t) => {
  const patience = new Patience(100);
  for (let i = 0; i < 10; i++) t.false(patience.expired(100));
  t.is(patience.ms, 200);
});

test("a limit follows slow attempts, and returns when they become fast", (t) => {
  const patience = new Patience(100);
  const limits = [300, 300, 1, 1, 1].map((tookMs) => {
    patience.succeeded(tookMs);
    return patience.ms;
  });
  t.deepEqual(limits, [600, 600, 300, 150, 100]);
});
