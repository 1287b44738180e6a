// Sessions of members that have closed.
import { Registers } from "@coterie/log-engine/contract";
import { World } from "@coterie/simulation";
import test from "ava";
import { createRaftGroups, StoppedError } from "../../src/index.ts";

test("a retry ends without denying an effect after the groups of its host have closed", async (t) => {
  const world = new World({ seed: 1, nodes: 1, start: (host) => createRaftGroups(host, {}) });
  const error = await world.call("n1", async (groups) => {
    const member = await groups.open("g", { voters: ["n1"], stateMachine: new Registers() });
    const [session, command] = [await member.openSession(), { key: "k", value: 1 }];
    await session.propose(command);
    await groups[Symbol.asyncDispose]();
    return session.retry(session.sequence, command).catch((error) => error);
  });
  t.true(error instanceof StoppedError);
  t.true(error.mayCommit);
});
