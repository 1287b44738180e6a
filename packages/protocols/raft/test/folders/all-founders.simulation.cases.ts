// Founders that have all lost their disks look like a new group. Only their peers know better.

import { all as founders, list } from "@coterie/consensus-suites/test/beginning";
import { hastenFirstElection } from "@coterie/log-engine";
import { World } from "@coterie/simulation";
import test from "ava";
import { createRaft } from "../../src/index.ts";

const open = (host) =>
  createRaft(host, { group: "g", voters: founders.includes(host.id) ? founders : [], stateMachine: list() });
const write = (world) => world.call("n2", (member) => member.propose("item"));

test("wiped founders begin no group while the voters that they had added have it", async (t) => {
  const world = new World({ seed: 1, nodes: 5, start: open });
  await write(world);
  for (const id of ["n4", "n5"]) await world.call("n2", (member) => member.addVoter(id));
  for (const id of founders) world.crash(id);
  for (const id of founders) world.wipe(id);
  await world.runFor(3_000);
  for (const id of founders) world.start(id);
  await t.throwsAsync(write(world), { message: /is new or a copy|has this group/ });
});

test("a peer that has only waited for the group does not hold up its founding", async (t) => {
  let isFirst = true;
  const start = (host) => {
    if (isFirst !== (host.id === "n4")) return {};
    return createRaft(host, {
      group: "g",
      voters: isFirst ? [...founders, "n4"] : founders,
      stateMachine: list(),
    });
  };
  const world = new World({ seed: 1, nodes: 4, start });
  await world.runFor(2_000);
  isFirst = false;
  for (const id of world.ids) world.crash(id);
  for (const id of world.ids) world.start(id);
  await t.notThrowsAsync(write(world));
});

test("founders that call hastenFirstElection do not wait", async (t) => {
  const start = async (host) => {
    const member = await open(host);
    hastenFirstElection(host, member);
    return member;
  };
  const world = new World({ seed: 1, nodes: 3, start });
  await write(world);
  t.true(world.now < 100, `${world.now} ms`);
});
