import { simulate } from "@coterie/simulation";
import test from "ava";
import { suite } from "../../simulation/objects-clients.suite.ts";
import { suite as deployments } from "../../simulation/objects-clients-deployments.suite.ts";
import { suite as shards } from "../../simulation/objects-shards.suite.ts";
import { box, owners, withClients } from "../support/clients.ts";
import { upTo } from "../support/store.ts";

test("clients: the simulation suites pass while gateways are killed and connections are cut", async (t) => {
  for (const each of [
    { ...suite, seed: 2, twice: true },
    { ...suite, seed: 3 },
    { ...deployments, seed: 1 },
    { ...shards, seed: 1 },
  ]) {
    const report = await simulate(each);
    t.true(report.ok, report.story);
  }
});

test("clients: with many workers, a join is one write, and each worker reads only its own alarms", async (t) => {
  const ids = upTo(20).map((i) => `w${i}`);
  const scene = await withClients(Object.fromEntries(ids.map((id, i) => [id, `n${1 + (i % 2)}`])));
  const { world, open, ask, revision } = scene;
  for (const id of ids.slice(1)) await open(id, { box });
  await world.runFor(500);
  const before = revision();
  await open("w0", { box });
  await world.runFor(2_500);
  t.is(revision() - before, 1, "the registration");

  const read = new Set();
  for (const id of ids) {
    const { link } = world.node(id);
    const call = link.call.bind(link);
    link.call = async (method, ...rest) => {
      const reply = await call(method, ...rest);
      if (method === "objects.due") for (const { name } of reply.value.dues) read.add(`${name} ${id}`);
      return reply;
    };
  }
  const all = (method) =>
    ask("w0", (objects) => Promise.all(upTo(30).map((i) => objects.call("box", `${i}`, method))));
  await all("ring");
  await world.runFor(500);
  t.deepEqual(await all("rang"), Array(30).fill("!"));
  t.deepEqual([...read].sort(), (await owners(scene, "w0", 30)).map((id, i) => `${i} ${id}`).sort());
});
