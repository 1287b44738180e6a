import test from "ava";
import { filtered, founded } from "./add-voter.ts";

/** The tests of `removeVoter` that every protocol must pass. */
export function testRemoveVoter(name, create) {
  async function grown(settings) {
    const g = await founded(create, settings);
    await g.grow();
    await g.world.runFor(2_000);
    return { ...g, remove: (on, ...args) => g.run(on, (member) => member.removeVoter(...args)) };
  }

  test.serial(
    `removeVoter, ${name}: removes a dead node, a follower and a leader, but not the last voter`,
    async (t) => {
      const g = await grown({ nodes: 4 });
      g.world.crash("n4");
      for (const [on, id, left] of [
        ["n2", "n4", "n1,n2,n3"],
        ["n3", "n3", "n1,n2"],
        ["n1", "n1", "n2"],
      ]) {
        t.is(g.leader(), "n1");
        t.is(await g.remove(on, id), "done");
        await g.world.runFor(5_000);
        t.is(g.status("n2").voters.join(), left);
        const { membersIndex } = g.status("n2");
        t.is(await g.remove(on, id), "done");
        t.is(g.status("n2").membersIndex, membersIndex);
      }
      t.true(g.status("n3").isRemoved);
      t.regex(g.warnings.join(), /Nothing was removed from group "g": "n4"/);
      t.like(await g.remove("n2", "n2"), { name: "MembersChangeError", reason: "no-such-configuration" });
      t.regex((await g.remove("n3", "n2")).message, /n3 is not a member/);
      t.is(await g.write(1, 1), "done");
    },
  );

  test.serial(`removeVoter, ${name}: if all voters leave at once, one stays [slow]`, async (t) => {
    const g = await grown({ nodes: 5 });
    const calls = g.world.ids.map((id) => g.begin(id, (member) => member.removeVoter(id)));
    const endings = [];
    for (const call of calls) endings.push(await g.end(call));
    const stays = g.world.ids.filter((_, i) => endings[i] !== "done");
    t.deepEqual(g.status(g.leader()).voters, stays);
    t.like(
      endings.filter((ending) => ending !== "done"),
      [{ reason: "no-such-configuration" }],
    );
  });

  test.serial(
    `removeVoter, ${name}: keeps a reachable majority, and outlasts its leader [slow]`,
    async (t) => {
      const g = await grown({ nodes: 3 });
      // The leader has not noticed this failure yet.
      g.world.crash("n3");
      t.regex((await g.remove("n2", "n2")).message, /group "g".*without a reachable majority/);
      g.world.crash("n1");
      const call = g.begin("n2", (member) => member.removeVoter("n1"));
      g.world.start("n3");
      t.is(await g.end(call), "done");
      t.deepEqual(g.status("n2").voters, ["n2", "n3"]);
    },
  );

  test.serial(`removeVoter, ${name}: a leader that is cut off reports no removal [slow]`, async (t) => {
    const g = await grown();
    g.world.partition(["n1"], ["n2", "n3"]);
    t.is((await g.remove("n1", "n4", { timeoutMs: 500 })).name, "TimeoutError");
  });

  test.serial(`removeVoter, ${name}: an earlier leader changes nothing, and still adds voters`, async (t) => {
    // Groups that share a host send their messages in batches.
    const forget = (message) => {
      if (Object(message) !== message || ArrayBuffer.isView(message)) return message;
      delete message.removal;
      Object.values(message).forEach(forget);
      return message;
    };
    const wrap = (host) => (host.id === "n1" ? filtered(host, forget) : host);
    const g = await founded(create, { wrap });
    await g.add("n1", "n2");
    const adding = g.begin("n2", (member) => member.addVoter("n3"));
    for (const id of ["n1", "n2"]) {
      const error = await g.run("n2", (member) => member.removeVoter(id));
      t.regex(String(error), /OptionError: The leader n1 runs an earlier release, which lacks removeVoter/);
    }
    t.is(await g.end(adding), "done");
    t.deepEqual(g.status("n1").voters, g.world.ids);
  });
}
