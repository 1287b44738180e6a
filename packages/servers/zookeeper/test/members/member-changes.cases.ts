// What `reconfig` asks of the log, and what its client learns, if the log refuses, fails or changes its leader.
import { StoppedError, TimeoutError } from "@coterie/host";
import { MembersChangeError, NotLeaderError } from "@coterie/log-engine";
import test from "ava";
import { code, op } from "../../src/core/codes.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { creating, reading, readStat } from "../support/client.ts";
import { HeldServer } from "../support/held-server.ts";

const line = (id, role = "participant") => `server.${id}=h${id}:1:2:${role};0.0.0.0:3`;
const configuration = `${line(1)}\n${line(2)}\nversion=0`;
const asking = (joining, leaving = "", from = -1) =>
  new JuteWriter().text(joining).text(leaving).text("").long(from);

/** The leader of the voters 1 and 2. Its log fails with each of `failures` before it makes a change. */
async function start(options = {}) {
  const [changes, failures] = [[], []];
  const changeMembers = async ({ voters, learners, addresses = {} }) => {
    changes.push(`${voters} | ${learners} | ${Object.entries(addresses).flat()}`);
    if (failures.length > 0) throw failures.shift();
    Object.assign(held.status, { voters, learners });
  };
  const held = await HeldServer.start(
    { configuration, reconfig: true, superUsers: ["x509:admin"], tickMs: 10_000, ...options },
    { changeMembers },
  );
  Object.assign(held.status, { voters: ["1", "2"], learners: [] });
  const connect = () => held.connect(200_000, { subject: "admin" });
  const client = await connect();
  const shown = async () =>
    (await (await connect()).call(op.getData, reading("/zookeeper/config"))).record.text();
  return { held, client, connect, shown, changes, failures };
}

test("new servers join with their addresses, removed ones go on following, and each change has a new version", async (t) => {
  const { client, shown, changes } = await start();
  let version = 0;
  for (const [joining, leaving, change] of [
    [`${line(3)},${line(9, "observer")}`, "", "1,2,3 |  | 3,tcp://h3:1"],
    [line(4), "1", "2,3,4 | 1 | 4,tcp://h4:1"],
    ["", "2", "3,4 | 2,1 | "],
    [line(1), "", "1,3,4 | 2 | "],
    [line(3, "observer"), "", "1,4 | 3,2 | "],
    ["", "9", undefined],
  ]) {
    t.is(await client.errorOf(op.reconfig, asking(joining, leaving, version + 1)), code.badVersion);
    const { error, record, zxid } = await client.call(op.reconfig, asking(joining, leaving, version));
    const text = record.text();
    t.deepEqual([error, changes.shift(), text], [code.ok, change, await shown()]);
    t.is(readStat(record).mzxid, Number(zxid));
    version = Number.parseInt(text.split("version=")[1], 16);
    t.is(version, Number(zxid) - 1);
  }
});

test("a change is tried again after a temporary error, and ends with the old servers after any other", async (t) => {
  const refusals = (...reasons) => reasons.map((reason) => new MembersChangeError(reason));
  const others = [NotLeaderError, TimeoutError, StoppedError].map(({ prototype }) =>
    Object.create(prototype),
  );
  const temporary = [...refusals("in-progress", "changed", "leadership-lost"), ...others];
  for (const failure of [...temporary, ...refusals("behind", "unreachable")]) {
    const { held, client, shown, changes, failures } = await start();
    failures.push(failure);
    client.send(op.reconfig, asking(line(3)));
    await held.settle();
    await held.settle(500);
    const isDone = temporary.includes(failure);
    t.deepEqual(
      [client.replies.pop().error, changes.length, (await shown()) === configuration],
      isDone ? [code.ok, 2, false] : [code.newConfigNoQuorum, 1, true],
    );
    t.is(await client.errorOf(op.reconfig, asking(line(4))), code.ok);
  }
});

test("a change whose last entry is lost is completed without a second change of the voters", async (t) => {
  const { held, client, changes } = await start();
  client.send(op.reconfig, asking(line(3), "2"));
  await held.pass(0);
  held.calls.pop().finish();
  await held.pass(0);
  held.calls.pop().reject(new Error("no majority"));
  await held.settle();
  t.deepEqual(client.replies, []);
  await held.settle(500);
  t.deepEqual([client.replies[0].error, changes.length], [code.ok, 1]);
});

test("a follower leaves a change to the leader, and carries it out when it is elected, also after a snapshot", async (t) => {
  const { held, client, connect, shown, changes } = await start();
  held.status.leader = "2";
  await client.call(op.reconfig, asking(line(3)));
  t.is(await (await connect()).errorOf(op.reconfig, asking(line(4))), code.reconfigInProgress);
  const restarted = await start();
  await restarted.held.machine.restore(held.machine.snapshot());
  await restarted.held.settle();
  t.is(restarted.changes.length, 1);
  await held.settle(19_999);
  t.false(client.socket.destroyed);
  await held.settle(1);
  t.deepEqual([client.socket.destroyed, client.replies, changes], [true, [], []], "the outcome is unknown");
  held.status.leader = "1";
  await held.settle(500);
  t.regex(await shown(), /server\.3/);
});

test("a change fails if the configuration does not list the voters that the log has", async (t) => {
  for (const voters of [["1"], ["1", "5"], ["1", "2", "5"], ["1", "2", "3", "5"]]) {
    const { held, client, changes } = await start();
    held.status.voters = voters;
    t.deepEqual([await client.errorOf(op.reconfig, asking(line(3))), changes], [code.newConfigNoQuorum, []]);
  }
});

test("a change needs the option, a configuration and the session's latest connection, and a stop ends its attempts", async (t) => {
  for (const [options, error] of [
    [{ reconfig: false }, code.reconfigDisabled],
    [{ configuration: "" }, code.unimplemented],
    [{ superUsers: [] }, code.noAuth],
  ])
    t.is(await (await start(options)).client.errorOf(op.reconfig, asking(line(3))), error);
  const { held, client, changes, failures } = await start();
  const moved = await held.connect(200_000, { ...client.welcome, subject: "admin" });
  await client.call(op.reconfig, asking(line(3)));
  t.deepEqual([client.socket.destroyed, changes], [true, []]);
  failures.push(new MembersChangeError("in-progress"));
  await moved.call(op.reconfig, asking(line(3)));
  await held.server[Symbol.asyncDispose]();
  await held.settle(1_000);
  t.is(changes.length, 1);
});

test("the only voter after a recovery readmits the servers of the latest configuration, unless a change is pending", async (t) => {
  for (const [state, expected] of [
    ["initial", ["2"]],
    ["changed", ["3"]],
    ["pending", null],
  ]) {
    const before = await start();
    if (state === "pending") before.held.status.leader = "2";
    if (state !== "initial") await before.client.call(op.reconfig, asking(line(3), "2"));
    let readmitted = null;
    const changeMembers = async ({ learners }) => (readmitted = learners);
    const held = await HeldServer.start(
      { configuration, voters: ["1", "2"] },
      { changeMembers, on: () => () => {} },
    );
    Object.assign(held.status, { leader: null, voters: ["1"], learners: [] });
    await held.machine.restore(before.held.machine.snapshot());
    const channel = { send() {}, receive() {}, [Symbol.dispose]() {} };
    held.host.transport = { open: () => channel };
    held.server.keepVotes();
    await held.settle();
    t.deepEqual(readmitted, expected);
  }
});

test("a client cannot request a reconfiguration by creating the node that stands for one", async (t) => {
  const { client, changes } = await start();
  const path = "/zookeeper/reconfig";
  const request = creating(path, `${line(1)}\nversion=1`);
  const multi = new JuteWriter().int(op.create).bool(false).int(-1).raw(request.finish());
  t.is(await client.errorOf(op.create, request), code.reconfigDisabled);
  t.is(await client.errorOf(op.multi, multi.int(-1).bool(true).int(-1)), code.reconfigDisabled);
  t.deepEqual([await client.errorOf(op.exists, reading(path)), changes], [code.noNode, []]);
  t.is(await client.errorOf(op.create, creating("/a", path)), code.ok);
});
