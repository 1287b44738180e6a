// A member's log stays bounded.
import { sleep } from "@coterie/host";
import { World } from "@coterie/simulation";
import test from "ava";
import { createRaft, createRaftGroups } from "../../src/index.ts";

const same = { encode: (bytes) => bytes, decode: (bytes) => bytes };
const command = new Uint8Array(2 ** 19);

for (const [role, slow] of [
  ["leader", "n1"],
  ["follower", "n2"],
])
  test(`a ${role} takes no commands while its snapshot lags, and goes on afterwards [slow]`, async (t) => {
    let isSlow = false;
    using world = new World({
      seed: 1,
      nodes: 2,
      start(host, voters) {
        const stateMachine = {
          commands: same,
          results: same,
          apply: () => new Uint8Array(),
          query() {},
          async *snapshot() {
            while (isSlow && host.id === slow) await sleep(host.clock, 10);
            yield new Uint8Array(1);
          },
          async restore() {},
        };
        const limits = { snapshotBytes: 2 ** 20, journalSegmentBytes: 1, timeoutMs: 100_000 };
        const timing = { heartbeatIntervalMs: 2_000, electionTimeoutMs: 8_000, priorities: { n1: 1 } };
        return createRaft(host, { ...limits, ...timing, group: "g", voters, stateMachine });
      },
    });
    t.true(await world.until(() => world.node("n2")?.status().leader === "n1", 100_000));
    isSlow = true;
    let count = 0;
    await world.call("n2", (member) => {
      void (async () => {
        for (; count < 24; count++) await member.propose(command);
      })();
    });
    await world.runFor(2_000);
    t.true(count >= 18 && count <= 20, `${count} commands`);
    isSlow = false;
    t.true(await world.until(() => count === 24, 400), "no member waits for a timeout");
  });

test("a shared journal frees large entries soon after their snapshot [slow]", async (t) => {
  const stateMachine = {
    commands: same,
    results: same,
    apply: () => new Uint8Array(),
    query() {},
    async *snapshot() {},
    async restore() {},
  };
  using world = new World({
    seed: 1,
    nodes: 1,
    async start(host, voters) {
      const groups = await createRaftGroups(host, { journalSegmentBytes: 1 });
      return groups.open("g", { voters, stateMachine, snapshotBytes: 2 ** 20, trailingBytes: 0 });
    },
  });
  t.true(await world.until(() => world.node("n1")?.status().leader === "n1", 10_000));
  for (let i = 0; i < 48; i++) await world.call("n1", (member) => member.propose(command));
  const { usedBytes } = world.platter("n1");
  t.true(usedBytes < 22 * command.length, `${usedBytes} bytes`);
});
