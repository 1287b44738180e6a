import test from "ava";
import { churn } from "./support/churn.ts";

for (let seed = 1; seed <= 60; seed++)
  test.serial(`churn ${seed}: no horizon passes a value that its node lacks`, (t) => {
    t.is(churn(seed), undefined);
  });
