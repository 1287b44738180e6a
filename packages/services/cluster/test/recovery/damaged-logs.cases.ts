// When a node deletes damaged data, and what it notes on its disk first.

import { NewerDataError } from "@coterie/host";
import { confirmLeader } from "@coterie/service-kit/internal/node";
import { JournalCorruptError, openAtomicFile } from "@coterie/storage";
import test from "ava";
import { Origin } from "../../src/node/founding/origin.ts";
import { OpenServices } from "../../src/node/open-services.ts";
import { DamagedLogs } from "../../src/recovery/damaged-logs.ts";
import { nodeServices } from "../../src/services/list.ts";
import { outcomeOf, silent, surroundings } from "../support/fakes.ts";

const damage = () => new JournalCorruptError("journal", 0, "a flipped bit");
const journal = "raft-groups/journal";

/** The founder a, whose journal has one file. */
async function founder(founders = "abc", up = founders) {
  const scene = surroundings(up);
  const { host, answers } = scene;
  const origin = await Origin.open(host);
  await origin.decide([...founders]);
  await origin.join(1, []);
  await host.disk.createFolder(journal);
  await (await host.disk.open(`${journal}/0.journal`, { create: true }))[Symbol.asyncDispose]();
  /** Each group is `name`, `name?` if the node only believes that it leads, or `name-` if it follows. */
  const lead = (id, text) => {
    const all = text.split(" ");
    const stateOf = (one) => [one.replace(/\W/, ""), { role: one.endsWith("-") ? "follower" : "leader" }];
    answers[id] = (method, names) => {
      if (method !== confirmLeader) return Object.fromEntries(all.map(stateOf));
      return names.every((name) => all.includes(name)) ? [1] : silent();
    };
  };
  for (const id of "bc") answers[id] = silent;
  const logs = new DamagedLogs({ ...scene, origin, warn: host.warn });
  const hasJournal = async () => (await host.disk.list(journal)).length > 0;
  const open = async () => ((await hasJournal()) ? Promise.reject(damage()) : "groups");
  return { ...scene, origin, logs, lead, hasJournal, open };
}

test("damaged logs: the journal is deleted only once every group that any node has is led by a majority of others", async (t) => {
  for (const [atB, atC, deletes] of [
    ["cluster store", "cluster- store-", true],
    ["cluster store-", "cluster- store", true],
    ["cluster store?", "cluster? store", true],
    ["cluster store?", "cluster- store-", false],
    ["cluster? store", "cluster- store-", false],
    ["cluster", "cluster- store-", false],
    ["store", "store-", false],
  ]) {
    const { logs, lead, clock, host, open, hasJournal } = await founder();
    lead("a", "cluster store");
    lead("b", atB);
    lead("c", atC);
    const opening = outcomeOf(logs.openAll(open));
    await clock.pass(1_000);
    const { firstVoters, isMember, isDiscarding } = await Origin.open(host);
    t.deepEqual(
      [opening.value, await hasJournal(), logs.isRepairing, host.health.problems.length],
      deletes ? ["groups", false, true, 0] : [undefined, true, false, 1],
      `${atB}, ${atC}`,
    );
    t.deepEqual(
      [firstVoters, isMember, isDiscarding],
      deletes ? [[], false, false] : [[..."abc"], true, false],
    );
  }
});

test("damaged logs: only a single founder that finds no other node gives up, and others warn each minute", async (t) => {
  for (const [founders, known, call, givesUp] of [
    ["a", "", ({ logs, open }) => logs.openAll(open), true],
    ["a", "b", ({ logs, open }) => logs.openAll(open), false],
    ["abc", "", ({ logs, open }) => logs.openAll(open), false],
    ["a", "", ({ logs }) => logs.discard({}, "cluster", damage(), undefined), true],
    ["a", "", ({ logs }) => logs.discard({}, "store", damage(), ["a", "b"]), false],
  ]) {
    const scene = await founder(founders, "a");
    scene.membership.set(known, "failed");
    const outcome = outcomeOf(call(scene));
    await scene.clock.pass(4_999);
    t.is(outcome.is, "pending");
    await scene.clock.pass(65_001);
    const warnings = scene.warnings.filter((text) => text.includes("keeps the files")).length;
    t.deepEqual([outcome.is, warnings], givesUp ? ["JournalCorruptError", 0] : ["pending", 2]);
    t.true(await scene.hasJournal());
  }
});

test("damaged logs: a wait that is aborted deletes nothing, even if the confirmation arrives at that moment", async (t) => {
  for (const end of ["signal", "host", "node"]) {
    const { logs, lead, answers, host, open, hasJournal } = await founder();
    const stop = new AbortController();
    const ends = { signal: () => stop.abort(), host: () => host.fail(), node: () => logs[Symbol.dispose]() };
    lead("b", "cluster");
    const answer = answers.b;
    answers.b = (method, names) => {
      if (method === confirmLeader) ends[end]();
      return answer(method, names);
    };
    await t.throwsAsync(logs.openAll(open, stop.signal), { any: true });
    t.deepEqual([await hasJournal(), host.health.problems], [true, []], end);
  }
});

test("damaged logs: other errors delete nothing, and an interrupted deletion is completed without the others", async (t) => {
  const { logs, lead, origin, host, open, hasJournal } = await founder();
  lead("b", "cluster store");
  await t.throwsAsync(logs.openAll(silent), { message: "No answer." });
  await t.throwsAsync(logs.discard({}, "store", new Error("Other."), [..."abc"]), { message: "Other." });
  await t.throwsAsync(logs.discard({}, "store", damage(), ["a"]), { code: "JOURNAL_CORRUPT" });
  await origin.update({ firstVoters: undefined });
  await t.throwsAsync(logs.openAll(open), { code: "JOURNAL_CORRUPT" });
  t.true(await hasJournal());
  lead("b", "cluster-");
  await origin.update({ firstVoters: [], isDiscarding: true });
  await t.throwsAsync(logs.openAll(silent));
  t.deepEqual([await hasJournal(), origin.isDiscarding], [false, true]);
  let isClosed = false;
  host.disk.rename = silent;
  await t.throwsAsync(logs.openAll(async () => ({ [Symbol.asyncDispose]: () => (isClosed = true) })));
  t.true(isClosed);
});

test("damaged logs: a node gives up being a first voter of a group before it deletes that group", async (t) => {
  const { logs, lead, host, warnings } = await founder();
  lead("b", "cluster store queues coordination-");
  const first = [];
  const destroy = async () => {
    const stored = await Origin.open(host);
    const names = ["store", "queues"].filter((name) => stored.mayFound(name, 1));
    first.push(`${names} ${stored.firstVoters}`);
  };
  await Promise.all(["store", "queues"].map((name) => logs.discard({ destroy() {} }, name, damage())));
  await destroy();
  await logs.discard({ destroy }, "cluster", damage());
  const other = await founder();
  other.lead("b", "store");
  const check = async () => first.push((await Origin.open(other.host)).mayFound("store", 1));
  await other.logs.discard({ destroy: check }, "store", damage());
  t.deepEqual(first, [" a,b,c", " ", false]);
  logs.repaired();
  t.regex(warnings.at(-1), /the group store and the group queues and the group cluster/);
  t.false(logs.isRepairing);
});

test("damaged logs: documents that have vanished are fetched again, unless no other node has them", async (t) => {
  const { logs, origin, host } = await founder();
  await logs.checkDocuments(["a"]);
  await logs.checkDocuments(["a"]);
  t.deepEqual([(await Origin.open(host)).hasDocuments, logs.isRepairing], [true, false]);
  const other = await founder();
  await other.origin.update({ hasDocuments: origin.hasDocuments });
  for (let i = 0; i < 2; i++)
    await t.throwsAsync(other.logs.checkDocuments(["a"]), { code: "JOURNAL_CORRUPT" });
  await other.logs.checkDocuments(["a", "b"]);
  t.deepEqual([other.logs.isRepairing, other.host.health.metrics().damageFound], [true, 1]);
});

test("origin: a folder is a first voter only of groups that no other folder of its node can have had", async (t) => {
  for (const [voters, restoredAt, marks, founds] of [
    ["abc", 0, [], ""],
    ["abc", 0, [1], "store queues"],
    ["", 0, [1], "queues"],
    ["abc", 2, [1], "queues"],
    ["abc", 0, [7], ""],
    ["abc", 0, [7, 1], "queues"],
  ]) {
    const host = { ...surroundings().host, restoredAt };
    const origin = await Origin.open(host);
    await origin.decide([...voters]);
    for (const mark of marks) await origin.join(mark, ["store"]);
    const stored = await Origin.open(host);
    const names = ["store", "queues"].filter((name) => stored.mayFound(name, 1));
    t.is(names.join(" "), founds, `${voters} ${restoredAt} ${marks}`);
  }
});

test("origin: the file first-voters is converted once, and is then removed", async (t) => {
  const { host } = surroundings();
  const path = "cluster/first-voters";
  const write = async (text) => (await openAtomicFile(host.disk, path)).replace(Buffer.from(text));
  const names = () => host.disk.list("cluster");
  const spoil = async (disk) => {
    await using file = await disk.open(path, { create: true });
    await file.write(0, [Buffer.from("damaged")]);
  };
  await write('["a","b"]');
  const origin = await Origin.open(host);
  t.deepEqual([origin.firstVoters, origin.isMember], [["a", "b"], true]);
  await origin.update({ firstVoters: [] });
  for (const change of [() => write('["a","b"]'), () => spoil(host.disk)]) {
    await change();
    t.deepEqual(
      [(await Origin.open(host)).firstVoters, (await names()).includes("first-voters")],
      [[], false],
    );
  }
  let scrub = null;
  origin.scrub({ scrub: (steps) => (scrub = steps), damaged() {}, repaired() {} });
  await host.disk.remove("cluster/origin");
  await Array.fromAsync(scrub());
  t.true((await names()).includes("origin"));
  const earlier = surroundings().host;
  await earlier.disk.createFolder("cluster");
  await spoil(earlier.disk);
  await t.throwsAsync(Origin.open(earlier), undefined, "the only copy of the first voters is not discarded");
});

test("services: a service that does not open leaves no group, is reported once, and is tried again", async (t) => {
  const { host, warnings, clock } = surroundings();
  const [steps, groups] = [[], new Map()];
  let failure = damage();
  const raft = {
    open: (name, { voters }) => steps.push(`open ${name} ${voters}`) && Promise.reject(failure),
    close: async (name) => void steps.push(`close ${name}`),
  };
  const discard = async (name, error) => {
    if (error.code !== "JOURNAL_CORRUPT") throw error;
    steps.push(`discard ${name}`);
  };
  const checkDocuments = () => Promise.reject(damage());
  const services = new OpenServices({
    serviceList: nodeServices,
    versions: { limit() {} },
    host,
    raft,
    groups,
    shards: surroundings().shards,
    quotas: { disk: { logBounds: () => undefined } },
    options: {},
    discard,
    checkDocuments,
  });
  for (const name of ["store", "queues", "coordination"]) {
    const calls = [services.open(name, { voters: ["a"] }), services.open(name, { voters: ["a"] })];
    for (const call of calls) await t.throwsAsync(call, { is: failure });
    const once = [`open ${name} a`, `close ${name}`, `discard ${name}`, `open ${name} `, `close ${name}`];
    t.deepEqual(steps.splice(0), once);
  }
  await t.throwsAsync(services.open("documents", { voters: ["a"] }));
  t.deepEqual(steps.splice(0), ["close documents"]);
  failure = new Error("The disk is full.");
  await t.throwsAsync(services.open("store", { voters: ["a"] }), { is: failure });
  t.deepEqual([warnings.length, services.names, groups.size, host.failed.aborted], [4, [], 0, false]);
  failure = new NewerDataError("The log has a later format", "9.0.0");
  await t.throwsAsync(services.open("store", { voters: ["a"] }), { is: failure });
  await services[Symbol.asyncDispose]();
  t.deepEqual([host.failed.reason, clock.alarms.size], [failure, 0]);
});
