// A member with its host: what it lets into the state machine, and what it tells its listeners.
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { FakeSignatures } from "../../simulation/fake-signatures.ts";
import { chainOf, openBft } from "../../src/node/create-bft.ts";

const validatorsOf = (ids) => ids.map((id) => ({ id, publicKey: FakeSignatures.keyOf(id) }));

/** Members whose state is the last command. `optionsOf` returns further options of a member. */
async function open(nodes, optionsOf) {
  const world = new World({
    seed: 1,
    nodes,
    start(host, ids) {
      const machine = stateMachine({
        initial: { last: [] },
        apply: (state, last) => void Object.assign(state, { last }),
        query: (state) => state.last,
      });
      const options = {
        group: "notes",
        validators: validatorsOf(ids),
        privateKey: "quick",
        stateMachine: machine,
      };
      return openBft(host, { ...options, ...optionsOf(host.id, machine) }, new FakeSignatures(host.id));
    },
  });
  await world.until(() => world.ids.every((id) => world.node(id)), 10_000);
  const outcomeOf = async (id, act) => {
    let outcome = null;
    world.on(id, (member) =>
      act(member).then(
        (value) => (outcome = { value }),
        ({ name }) => (outcome = { value: name }),
      ),
    );
    await world.until(() => outcome !== null, 60_000);
    return outcome.value;
  };
  return { world, outcomeOf };
}

test("a command that the others cannot decode, or that is too large for them, never reaches their state machines", async (t) => {
  const refuse = (machine) => {
    const { encode, decode } = machine.commands;
    const check = (command) => (command === "unknown" ? JSON.parse("") : command);
    return Object.assign(machine, { commands: { encode, decode: (bytes) => check(decode(bytes)) } });
  };
  for (const command of ["unknown", "x".repeat(200)]) {
    const { outcomeOf } = await open(4, (id, machine) =>
      id === "n4" ? {} : { commandBytesMax: 100, stateMachine: refuse(machine) },
    );
    t.is(await outcomeOf("n4", (member) => member.propose(command, { timeoutMs: 500 })), "TimeoutError");
    t.deepEqual(await outcomeOf("n1", (member) => member.read(null)), []);
  }
});

test("an invalid answer of `elect` stops the member, and an empty one changes nothing", async (t) => {
  const [own] = validatorsOf(["n1"]);
  for (const answer of [[own, { ...own, id: "n2" }], [{ ...own, power: 0.5 }], [null], "n1"]) {
    const { world, outcomeOf } = await open(1, () => ({ elect: null }));
    await outcomeOf("n1", (member) => member.propose([{ ...own, power: 2 }]));
    await outcomeOf("n1", (member) => member.propose([]));
    await outcomeOf("n1", (member) => member.read(null));
    t.like(world.node("n1").status(), { validators: [{ power: 2 }] });
    world.on("n1", (member) => member.propose(answer).catch(() => {}));
    await world.runFor(100);
    t.regex(world.failures[0].error.message, /invalid list of validators/);
  }
});

test("a listener that is added after a member has failed hears of the failure", async (t) => {
  const failing = stateMachine({ initial: {}, apply: () => JSON.parse(""), query: () => null });
  const { world, outcomeOf } = await open(1, () => ({ stateMachine: failing }));
  world.node("n1").on("failed", () => {});
  await outcomeOf("n1", (member) => member.propose("x"));
  const heard = [];
  world.node("n1").on("failed", ({ error }) => heard.push(error.name));
  await world.runFor(10);
  t.deepEqual(heard, ["StateMachineError"]);
});

test("the name of a chain depends on its group and on each field of its validators, and not on their order", (t) => {
  const [a, b] = validatorsOf(["a", "b"]);
  t.is(chainOf("g", [a, b]), chainOf("g", [{ ...b, power: 1 }, a]));
  const others = [{}, { id: "c" }, { publicKey: "x" }, { power: 2 }].map((more) =>
    chainOf("g", [a, { ...b, ...more }]),
  );
  t.is(new Set([...others, chainOf("h", [a, b])]).size, 5);
});

test("a timeout says so if the member is not a validator", async (t) => {
  const { world, outcomeOf } = await open(3, () => ({ validators: validatorsOf(["n1", "n2"]) }));
  world.crash("n2");
  const wait = { timeoutMs: 200 };
  for (const [name, ...args] of [["propose", "x"], ["read", null], ["barrier"], ["openSession"]]) {
    const messageOf = (id: string): Promise<string> =>
      outcomeOf(id, (member) => member[name](...args, wait).catch(({ message }) => message));
    t.regex(await messageOf("n3"), /n3, is not a validator/);
    t.notRegex(await messageOf("n1"), /not a validator/);
  }
});
