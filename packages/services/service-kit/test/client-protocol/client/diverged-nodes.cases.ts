// These gateways only refuse calls, and ask no client to move.
import { DivergedError } from "@coterie/log-engine";
import test from "ava";
import { gatewaysOf } from "../support/gateways.ts";

const once = { isChange: true, isOnce: true };

/** `refuses(node, value)` says whether a node refuses a command. */
function nodesThat(refuses, count = 3) {
  const applied = [];
  const methods = (_, node) => ({
    propose: {
      async run(value) {
        if (await refuses(node, value)) throw new DivergedError("g", 1, [], "Call chooseState.");
        return applied.push(value) && node;
      },
    },
  });
  return { applied, ...gatewaysOf(methods, { count }) };
}

test("refused commands take effect once and in order on a node that has not diverged", async (t) => {
  const { applied, client, until } = nodesThat((node) => node < 2);
  const { link } = client();
  const calls = [1, 2, 3].map((value) => link.call("test.propose", value, { ...once, timeoutMs: 30_000 }));
  t.deepEqual(await until(Promise.all(calls)), [2, 2, 2]);
  t.deepEqual(applied, [1, 2, 3]);
});

test("the search for a node that has not diverged passes over dead and frozen nodes", async (t) => {
  const { client, connect, until } = nodesThat((node) => node === 0);
  const dead = () => Promise.reject(new Error("refused"));
  const frozen = () => new Promise(() => {});
  const dials = [0, dead, dead, frozen, 0, 1];
  const dial = async () => {
    const next = dials.shift();
    return typeof next === "number" ? connect(next).near : next();
  };
  t.is(await until(client({ dial }).link.call("test.propose", 1, once)), 1);
});

test("a refused command is not repeated after a later one has taken effect", async (t) => {
  const { applied, client, until } = nodesThat((node, value) => node === 0 && value === 2);
  const { link } = client();
  const calls = [1, 2, 3].map((value) => link.call("test.propose", value, once).catch(({ name }) => name));
  t.deepEqual(await until(Promise.all(calls)), [0, "DivergedError", 0]);
  t.deepEqual(applied, [1, 3]);
});

test("a refused command is repeated after an earlier one has taken effect late", async (t) => {
  const { applied, clock, client, until } = nodesThat((node, value) =>
    value === 1 ? new Promise((end) => clock.wake(clock.now() + 500, () => end(false))) : node === 0,
  );
  const { link } = client();
  t.deepEqual(
    await until(Promise.all([1, 2].map((value) => link.call("test.propose", value, once)))),
    [0, 1],
  );
  t.deepEqual(applied, [1, 2]);
});

test("calls with short time limits get the diverged node's error, and cause no endless search", async (t) => {
  const { client, clock, failure } = nodesThat(() => true, 1);
  const { link, wires } = client();
  while (clock.now() < 9_000) {
    const error = await failure(link.call("test.propose", 1, { ...once, timeoutMs: 300 }));
    t.like(error, { name: "DivergedError", mayCommit: false });
    await clock.pass(100);
  }
  t.true(wires.length < 15);
});

test("the clients of a diverged node look for another less and less often", async (t) => {
  const { gateways, client, clock, until } = gatewaysOf(
    { echo: { run: () => 1 } },
    { isDiverged: () => true },
  );
  const { link, wires } = client();
  await until(link.call("test.echo", null));
  for (let second = 0; second < 60; second++) {
    gateways[0].checkDivergence();
    for (let step = 0; step < 10; step++) await clock.pass(100);
  }
  // Each search meets the node twice.
  t.is(wires.length, 1 + 2 * 6);
});
