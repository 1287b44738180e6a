import test from "ava";
import { clusterRoutes } from "../../src/management/routes/cluster.ts";
import { RulesKeeper } from "../../src/node/cluster/rules-keeper.ts";

/** A node that has not yet applied the `committed` rules, in a cluster whose oldest member knows `supported`. */
function start(committed, supported, vhosts = []) {
  const state = { rules: 0, vhosts: new Set(vhosts) };
  const log = {
    supported,
    barrier: async () => Object.assign(state, { rules: committed }),
    async propose({ rules }) {
      if (rules > log.supported) throw Object.assign(new Error(), { name: "MembersBehindError" });
      state.rules = rules;
    },
  };
  return { state, log, keeper: new RulesKeeper(log, { state }) };
}

test("only a new cluster of new members activates the rules that prevent a rollback by itself", async (t) => {
  for (const [committed, supported, expected, vhosts] of [
    [0, 5, 5],
    [0, 4, 4],
    [0, 3, 3],
    [0, 5, 4, ["/"]],
    [2, 5, 3],
    [3, 5, 3],
    [4, 5, 4],
  ]) {
    const { state, log, keeper } = start(committed, supported, vhosts);
    await keeper.step();
    log.supported = 5;
    await keeper.step();
    t.deepEqual([state.rules, keeper.hasWork, keeper.isFounding], [expected, false, false]);
  }
});

test("a new cluster of new members gets the latest rules with its first entry", async (t) => {
  const { state, log, keeper } = start(0, 5);
  const { propose } = log;
  log.propose = (entry) => propose(entry).then(() => Promise.reject(new Error("The node has crashed.")));
  await t.throwsAsync(keeper.step());
  t.is(state.rules, 5);
});

test("an operator can activate the latest rules once all members support them", async (t) => {
  const { state, log, keeper } = start(3, 3);
  await keeper.step();
  t.deepEqual([await keeper.activate(4), state.rules], [false, 3]);
  log.supported = 4;
  t.deepEqual([await keeper.activate(4), state.rules], [true, 4]);
  t.deepEqual([await keeper.activate(5), state.rules], [false, 4]);
  log.supported = 5;
  t.deepEqual([await keeper.activate(5), state.rules], [true, 5]);
});

test("each feature flag activates its own version of the rules", async (t) => {
  const { state, log, keeper } = start(3, 4);
  await keeper.step();
  const request = { server: { rules: keeper, machine: { state } }, query: new URLSearchParams() };
  const call = (line, name) =>
    clusterRoutes.find(([one]) => one === line)[2]({ ...request, params: { name } });
  const enable = (name) => call("PUT feature-flags/:name/enable", name);
  const disabled = () =>
    call("GET feature-flags").json.flatMap(({ name, state }) => (state === "disabled" ? name : []));
  t.deepEqual(disabled(), ["keep_transient", "strict_delivery"]);
  await t.throwsAsync(enable("strict_delivery"), { message: /Upgrade and start all nodes/ });
  log.supported = 5;
  await enable("keep_transient");
  t.deepEqual([state.rules, disabled()], [4, ["strict_delivery"]]);
  await enable("strict_delivery");
  t.deepEqual([state.rules, disabled()], [5, []]);
});

test("a node warns once of the disabled flag, but not while it is behind or its cluster is being founded", async (t) => {
  for (const [answers, expected] of [
    [[3, 3, 3, 3], 1],
    [[3, 4, 4], 0],
    [[null, null, null, 4], 0],
    [[null, null, 3, 3], 1],
  ]) {
    const { state, log, keeper } = start(3, 4);
    const warnings = [];
    const host = { warn: (text) => warnings.push(text) };
    await keeper.step();
    for (const rules of answers) {
      log.barrier = async () => (rules ? Object.assign(state, { rules }) : Promise.reject(new Error()));
      await Promise.all([keeper.warnOfFlag(host), keeper.warnOfFlag(host)]);
    }
    t.is(warnings.length, expected);
    for (const text of warnings) t.regex(text, /keep_transient\/enable.*cannot roll back/);
  }
});
