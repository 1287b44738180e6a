import { once } from "node:events";
import { OptionError } from "@coterie/host";
import { simulatedAddress, World } from "@coterie/simulation";
import { openAtomicFile } from "@coterie/storage";
import { createRpc } from "@coterie/transport";
import test from "ava";
import { createStack, MembershipError, NotBegunError } from "../src/index.ts";

const founders = ["n1", "n2", "n3"];

/** Three founders, and n4, which can join. The nodes in `upgraded` run a release with a second part. */
async function cluster() {
  const [upgraded, removed, joining] = [new Set(), new Set(), new Set()];
  const world = new World({
    seed: 1,
    nodes: 4,
    async start(host) {
      const { id } = host;
      if (id === "n4" && !joining.has(id)) return {};
      const listed = joining.has(id) ? [...founders, id] : founders;
      const first = (part) => part.founders("first");
      const second = (part) => part.founders("second");
      return createStack(host, {
        name: "app",
        rpc: createRpc(host),
        addresses: Object.fromEntries(listed.map((one) => [one, simulatedAddress(one)])),
        founds: !joining.has(id),
        parts: upgraded.has(id) ? { first, second } : { first },
        onRemoved: () => removed.add(id),
      });
    },
  });
  const restart = async (id, how = "kill") => {
    world.crash(id, how);
    world.start(id);
    await world.runFor(1_000);
    await world.call(id, (stack) => stack.join());
    await world.call(id, (stack) => stack.checkReady());
  };
  await world.runFor(1_000);
  for (const id of founders) await world.call(id, (stack) => stack.join());
  return { world, upgraded, removed, joining, restart };
}

test("a new group names the nodes that lack it, and begins with the members of that time", async (t) => {
  const { world, upgraded, joining, restart } = await cluster();
  joining.add("n4");
  await restart("n4");
  for (const id of ["n4", "n1"]) {
    upgraded.add(id);
    await restart(id);
  }
  t.deepEqual(world.node("n4").parts.first, { ids: founders, isFounder: false });
  t.like(
    t.throws(() => world.node("n1").parts.second, { instanceOf: NotBegunError }),
    { code: "STACK_NOT_BEGUN", missing: ["n2", "n3"], mayCommit: false },
  );
  for (const id of ["n2", "n3"]) {
    upgraded.add(id);
    await restart(id);
  }
  await world.runFor(1_000);
  for (const id of world.ids) t.deepEqual(world.node(id).parts.second, { ids: world.ids, isFounder: true });
});

test("a node warns if it joins while a group is rolled back", async (t) => {
  const { world, upgraded, joining, restart } = await cluster();
  for (const id of founders) await restart(upgraded.add(id) && id);
  upgraded.clear();
  await restart(joining.add("n4") && "n4");
  t.regex(world.warnings.map(({ text }) => text).join(), /lacks group "second", so n4 does not get its data/);
});

test("an idle node makes one call every three seconds", async (t) => {
  const { world } = await cluster();
  await world.runFor(30_000);
  const before = world.network.counts.sent;
  await world.runFor(60_000);
  // Each call is a request and a response.
  t.is(world.network.counts.sent - before, 3 * 20 * 2);
});

test("a node that was removed while it was down learns it, and cannot join", async (t) => {
  const { world, removed, restart } = await cluster();
  world.crash("n3", "kill");
  await world.call("n1", (stack) => stack.remove("n3"));
  t.deepEqual(world.node("n2").roster.members(), ["n1", "n2"]);
  await t.throwsAsync(restart("n3"), { instanceOf: MembershipError, message: "n3 was removed." });
  t.deepEqual([...removed], ["n3"]);
});

test("a listener of the roster that is added during a change is not called for that change", async (t) => {
  const { world } = await cluster();
  const { roster } = world.node("n1");
  let [changes, later] = [0, 0];
  roster.onChange(() => changes++ === 0 && roster.onChange(() => later++));
  await world.call("n1", (stack) => stack.remove("n3"));
  t.is(later, changes - 1);
});

test("a removal changes nothing without most members, or for an unknown node", async (t) => {
  const { world } = await cluster();
  const remove = (id) => world.call("n1", (stack) => stack.remove(id));
  await t.throwsAsync(remove("n9"), { message: /no such node\. Its members are n1, n2, n3/ });
  world.crash("n2", "kill");
  await t.throwsAsync(remove("n3"), { message: /Most of the members n1, n2 must answer/ });
  t.deepEqual(world.node("n1").roster.members(), founders);
});

test("wrong options and a repeated name of a group are refused", async (t) => {
  const world = new World({ seed: 1, nodes: 1, start: async (host) => ({ host, rpc: createRpc(host) }) });
  await world.runFor(100);
  const addresses = { n1: simulatedAddress("n1") };
  const same = (part) => part.founders("same");
  for (const [wrong, message] of [
    [{ addresses: { n2: "tcp://127.0.0.1:1" } }, /must include this node/],
    [{ founds: "yes" }, /founds/],
    [{ parts: { one: 1 } }, /map names to functions/],
    [{ parts: { one: same, two: same } }, /has a group "same" already/],
  ]) {
    const open = ({ host, rpc }) =>
      createStack(host, { name: "app", rpc, addresses, founds: true, parts: {}, ...wrong });
    await t.throwsAsync(world.call("n1", open), { instanceOf: OptionError, message });
  }
});

test("a founder passes no voters once it has voted, and a join obeys its timeout", async (t) => {
  const given = [];
  const group = {
    on() {},
    addVoter: async () => {},
    status: () => ({ leader: "n1", voters: ["n1"], learners: [] }),
  };
  let hasSecond = false;
  const world = new World({
    seed: 1,
    nodes: 1,
    start(host) {
      const first = (part) => part.group("first", async (voters) => given.push(voters) && group);
      const second = (part) => part.founders("second").then(() => once(part.signal, "abort"));
      const addresses = { n1: simulatedAddress("n1") };
      const parts = hasSecond ? { first, second } : { first };
      return createStack(host, { name: "app", rpc: createRpc(host), addresses, founds: true, parts });
    },
  });
  await world.runFor(5_000);
  t.deepEqual({ ...world.node("n1").parts }, { first: group });
  hasSecond = true;
  world.crash("n1", "kill");
  world.start("n1");
  await world.runFor(5_000);
  t.deepEqual(given, [["n1"], []]);
  const joined = world.call("n1", (stack) => stack.join({ timeoutMs: 100 }));
  await t.throwsAsync(joined, { message: /Part "second" is still opening/ });
  await world.call("n1", (stack) => stack.close());
});

test("a group of an app of 1.0.0 opens without voters, and is refused if it has never begun", async (t) => {
  const world = new World({ seed: 1, nodes: 1, start: async (host) => ({ host, rpc: createRpc(host) }) });
  await world.runFor(100);
  const addresses = { n1: simulatedAddress("n1") };
  const open = (name, voters) =>
    world.call("n1", async ({ host, rpc }) => {
      await (await openAtomicFile(host.disk, `raft/${name}/journal`)).replace(new Uint8Array(1));
      const part = (one) =>
        one.group(name, async (given) => ({ given, on() {}, status: () => ({ voters }) }));
      await using stack = await createStack(host, {
        name: "app",
        rpc,
        addresses,
        founds: true,
        parts: { part },
      });
      return stack.parts.part.given;
    });
  t.deepEqual([await open("begun", ["n1"]), await open("begun", ["n1"])], [[], []]);
  for (const _ of [1, 2])
    await t.throwsAsync(open("blank", []), { message: /Move the group's folder, such as raft\/blank/ });
});

test("a caller that changes the list of founders does not change the roster", async (t) => {
  const { world } = await cluster();
  const { roster } = world.node("n1");
  roster.founders.reverse();
  t.deepEqual(roster.founders, founders);
});
