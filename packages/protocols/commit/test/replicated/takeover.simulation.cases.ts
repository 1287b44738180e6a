import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { createCoordinator, postgres } from "../../src/index.ts";

/** As much of a PostgreSQL server as prepares transactions. `hook` sees each statement first, and its node. */
function server() {
  const [prepared, ended] = [new Set(), []];
  const state = { prepared, ended, hook() {} };
  const run = async (text, node) => {
    await state.hook(text, node);
    const [command] = text.split(" ");
    const gid = /'(coterie:[^%]*)'$/.exec(text)?.[1];
    if (command === "PREPARE") prepared.add(gid);
    else if (gid && prepared.delete(gid)) ended.push(command);
    else if (gid) throw Object.assign(new Error("unknown"), { code: "42704", severity: "ERROR" });
    const row = { pid: 1, xid: "1", position: null, standbys: "", status: "committed" };
    if (state.isBusy) row.state = "active";
    const rows = text.startsWith("SELECT gid") ? [...prepared].map((gid) => ({ gid })) : [row];
    return { command, rows: text.includes("pg_terminate") ? [] : rows, rowCount: 1 };
  };
  const pool = (node) => {
    const query = (text) => run(text, node);
    return { query, connect: async () => ({ processID: 1, query, release() {}, on() {}, off() {} }) };
  };
  return Object.assign(state, { pool });
}

async function copies(program = { deployment: "shop" }) {
  const servers = [server(), server()];
  const world = new World({
    seed: 1,
    nodes: program.nodes ?? 3,
    // A sole voter with an empty folder would otherwise wait for the dead coordinator.
    machines: { peers: () => [] },
    async start(host, ids) {
      const { deployment, voters = ids } = program;
      const participants = servers.map((one, i) =>
        postgres({ name: `db${i}`, pool: one.pool(host.id), deployment }),
      );
      const coordinator = await createCoordinator(host, {
        participants,
        termination: "replicated",
        log: createRaft,
        voters,
      });
      const work = (tx) => Promise.all(participants.map((one) => tx.on(one).query("UPDATE t")));
      return { coordinator, participants, transfer: (options) => coordinator.transaction(work, options) };
    },
  });
  await world.runFor(5_000);
  return {
    ...{ world, servers },
    /** Lets n1 die with its second branch prepared, and the first one committed. */
    async halve(options) {
      servers[1].hook = (text) => text.startsWith("COMMIT") && new Promise(() => {});
      world.on("n1", (node) => void node.transfer(options).catch(() => {}));
      await world.until(() => servers[0].ended.length > 0, 5_000);
      world.crash("n1");
      servers[1].hook = () => {};
    },
    endings: () => servers.map(({ ended }) => ended.join()),
    hasWarned: (text) => world.warnings.some((one) => text.test(one.text)),
  };
}

test("the survivors finish a dead node's commit", async (t) => {
  const g = await copies();
  await g.halve();
  t.true(await g.world.until(() => g.servers[1].prepared.size === 0, 10_000));
  t.deepEqual([g.endings(), g.world.warnings], [["COMMIT", "COMMIT"], []]);
});

test("the survivors leave the branch of a node that responds", async (t) => {
  const g = await copies();
  const statements = [];
  g.servers[1].hook = (text) => text.startsWith("PREPARE") && new Promise(() => {});
  g.servers[0].hook = (text) => void statements.push(text);
  g.world.on("n1", (node) => void node.transfer({ timeoutMs: 60_000 }));
  await g.world.runFor(4_500);
  t.like(g.world.node("n2").coordinator.inDoubt(), [{ participant: "db0/peers", coordinator: "n1" }]);
  t.false(statements.some((text) => /^(COMMIT|ROLLBACK)/.test(text)));
});

const cuts = {
  "refuses it": () => Promise.reject(new Error("connect ECONNREFUSED")),
  "does not answer it": () => new Promise(() => {}),
};

for (const [how, cut] of Object.entries(cuts))
  for (const verb of ["COMMIT", "ROLLBACK"])
    test(`the others finish the ${verb} of a running node whose database ${how} [slow]`, async (t) => {
      const g = await copies();
      const [west, east] = g.servers;
      const events = [];
      const listen = (id, name) => g.world.node(id).coordinator.on(name, () => events.push(`${id} ${name}`));
      for (const id of g.world.ids) for (const name of ["damage", "trouble"]) listen(id, name);
      let isCut = false;
      east.hook = (text, node) => {
        isCut ||= text.startsWith(verb);
        return isCut && node === "n1" && cut();
      };
      if (verb === "ROLLBACK")
        west.hook = (text) => text.includes("PREPARE TRANSACTION") && cuts["refuses it"]();
      g.world.on("n1", (node) => void node.transfer());
      t.true(await g.world.until(() => east.ended.length > 0, 12_000));
      t.deepEqual([isCut, east.ended], [true, [verb]]);

      // The owner reaches its database again, and finds the branch ended.
      east.hook = () => {};
      await g.world.runFor(20_000);
      for (const id of g.world.ids)
        t.like(g.world.node(id).coordinator.metrics(), { open: 0, undelivered: 0, in_doubt: 0 });
      t.deepEqual(g.world.node("n1").coordinator.metrics().damage_total, 0);
      t.deepEqual(
        events.filter((event) => event !== "n1 trouble"),
        [],
      );
      t.false(g.hasWarned(/Start (that )?node/));
    });

test("the others leave a slow commit to its running owner [slow]", async (t) => {
  const g = await copies();
  const [answer, senders] = [Promise.withResolvers(), new Set()];
  g.servers[1].hook = (text, node) => text.startsWith("COMMIT") && senders.add(node) && answer.promise;
  g.world.on("n1", (node) => void node.transfer());
  await g.world.runFor(9_500);
  t.like(g.world.node("n2").coordinator.inDoubt(), [{ participant: "db1/peers" }]);
  g.world.on("n1", answer.resolve);
  await g.world.until(() => g.servers[1].ended.length > 0, 400);
  t.deepEqual([g.endings(), [...senders]], [["COMMIT", "COMMIT"], ["n1"]]);
});

test("the others leave an undecided transaction to its running owner, and do not say to start it [slow]", async (t) => {
  const g = await copies();
  // The server reports that it is still working on the vote.
  g.servers[1].isBusy = true;
  g.servers[1].hook = (text) => text.includes("PREPARE TRANSACTION") && new Promise(() => {});
  g.world.on("n1", (node) => void node.transfer({ timeoutMs: 60_000 }));
  await g.world.runFor(30_000);
  t.deepEqual(g.endings(), ["", ""]);
  t.true(g.hasWarned(/in doubt at db0\/peers .* If node n1 runs, make sure that it reaches/));
  t.true(g.hasWarned(/stayed prepared in db0 .* If it runs, check that it reaches db0/));
  t.false(g.hasWarned(/Start (that )?node/));
});

for (const [why, program, options] of [
  ["without the option", {}],
  ["if it has a key", { deployment: "shop" }, { key: "order" }],
])
  test(`a dead node's branch stays, with a warning, ${why} [slow]`, async (t) => {
    const g = await copies(program);
    await g.halve(options);
    await g.world.runFor(30_000);
    t.deepEqual(g.endings(), ["COMMIT", ""]);
    t.true(g.hasWarned(/of node n1 has stayed prepared in db1/));
  });

for (const [what, change] of Object.entries({
  "a log that was replaced": ({ world }, id) => world.wipe(id),
  "a copy with another name": (_, __, program) => (program.deployment = "copy"),
}))
  test(`${what} ends no branch of the original [slow]`, async (t) => {
    const program = { deployment: "shop" };
    const g = await copies(program);
    await g.halve();
    for (const id of ["n2", "n3"]) g.world.crash(id);
    for (const id of g.world.ids) change(g, id, program);
    for (const id of what.includes("log") ? g.world.ids : ["n2", "n3"]) g.world.start(id);
    await g.world.runFor(30_000);
    t.deepEqual(g.endings(), ["COMMIT", ""]);
    t.is((await g.world.call("n2", (node) => node.transfer())).status, "committed");
  });

const apart = { deployment: "shop", nodes: 3, voters: ["n3"] };

test("a survivor's open question does not reach a log that was replaced", async (t) => {
  const g = await copies(apart);
  await g.halve();
  await g.world.until(() => g.world.node("n2").coordinator.inDoubt().length > 0, 10_000);
  g.world.crash("n3");
  await g.world.runFor(5_000);
  t.is(g.world.node("n2").coordinator.inDoubt().length, 1);
  g.world.wipe("n3");
  g.world.start("n3");
  await g.world.runFor(20_000);
  t.deepEqual([g.endings(), g.world.node("n2").coordinator.inDoubt()], [["COMMIT", ""], []]);
});

test("an owner that has outlived its log still learns what the new log has decided", async (t) => {
  const g = await copies(apart);
  await g.world.call("n1", (node) => node.transfer());
  for (const { ended } of g.servers) ended.length = 0;
  g.world.crash("n3");
  g.world.wipe("n3");
  g.world.start("n3");
  await g.world.runFor(2_000);
  await g.halve();
  g.world.start("n1");
  await g.world.runFor(10_000);
  t.deepEqual(g.endings(), ["COMMIT", "COMMIT"]);
});

test("a coordinator's node does not take over the branch of an owner that responds", async (t) => {
  const g = await copies();
  const [vote, commits] = [Promise.withResolvers(), []];
  g.servers[0].hook = (text) => text.startsWith("COMMIT") && commits.push(text) && vote.later();
  g.servers[1].hook = (text) => text.startsWith("PREPARE") && vote.promise;
  vote.later = () =>
    new Promise((resolve) => g.world.host("n2").clock.wake(g.world.host("n2").clock.now() + 50, resolve));
  g.world.on("n1", ({ coordinator, participants: [west, east] }) => {
    const remote = { node: "n2", name: west.name, session: west.session };
    void coordinator.transaction((tx) =>
      Promise.all([remote, east].map((one) => tx.on(one).query("UPDATE t"))),
    );
  });
  await g.world.runFor(4_500);
  t.like(g.world.node("n1").coordinator.inDoubt(), [{ participant: "db0/peers" }]);
  g.world.on("n1", vote.resolve);
  await g.world.runFor(5_000);
  t.deepEqual([g.endings(), commits.length], [["COMMIT", "COMMIT"], 1]);
});

test("an owner recovers its branch without the option, and its ids are no longer with it", async (t) => {
  const program = { deployment: "shop" };
  const g = await copies(program);
  await g.halve();
  const [gid] = g.servers[1].prepared;
  for (const id of ["n2", "n3"]) g.world.crash(id);
  program.deployment = undefined;
  for (const id of g.world.ids) g.world.start(id);
  await g.world.runFor(10_000);
  t.deepEqual(g.endings(), ["COMMIT", "COMMIT"]);
  const { transaction } = await g.world.call("n1", (node) => node.transfer());
  t.is(gid.split(":")[4].length, transaction.split(":")[1].length);
});

test("the option needs one name, and warns without a replicated log", async (t) => {
  const world = new World({ seed: 1, nodes: 1, start: (host) => ({ host }) });
  const open = (...names) =>
    world.call("n1", ({ host }) =>
      createCoordinator(host, {
        participants: names.map((deployment, i) =>
          postgres({ name: `db${i}`, pool: server().pool(), deployment }),
        ),
      }),
    );
  await t.throwsAsync(open("a:b"), { message: /deployment/ });
  await t.throwsAsync(open("shop", "other"), { message: /the deployments shop and other/ });
  await t.throwsAsync(open("shop"), { name: "OptionError", message: /needs termination: "replicated"/ });
});
