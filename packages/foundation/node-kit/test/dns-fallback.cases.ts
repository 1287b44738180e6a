import { mock } from "node:test";
import { setImmediate } from "node:timers/promises";
import test from "ava";
import { LastAnswers } from "../src/network/dns-fallback.ts";

test.serial("the previous answer stands in for a slow one, unless the name has failed since", async (t) => {
  mock.timers.enable({ apis: ["setTimeout"] });
  t.teardown(() => mock.timers.reset());
  const answers = new LastAnswers();
  const askSlowly = async (value, ms) => {
    const { promise, resolve } = Promise.withResolvers();
    const asked = answers.ask("name", () => promise);
    t.is(answers.ask("name", t.fail), asked);
    mock.timers.tick(ms);
    resolve(value);
    await setImmediate();
    return asked;
  };
  t.is(await askSlowly(1, 9_000), 1);
  t.is(await askSlowly(2, 999), 2);
  t.is(await askSlowly(3, 1_000), 2);
  t.is(await askSlowly(4, 1_000), 3);
  await t.throwsAsync(answers.ask("name", () => Promise.reject(new Error("unknown"))));
  t.is(await askSlowly(5, 9_000), 5);
});
