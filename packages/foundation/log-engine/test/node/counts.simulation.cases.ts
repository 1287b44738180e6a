import { pick, World } from "@coterie/simulation";
import { countsOf } from "@coterie/transport/test/counts";
import test from "ava";
import { Registers } from "../../src/contract/registers.ts";
import { createFixedLeaderLog } from "../../src/testing/test-log.ts";

const put = { key: "x", value: 1 };
/** The log itself, sequence numbers, totals, offsets, and what a session keeps so that a command can be repeated. */
const lasting = `Column EntryPlaces FixedLeaderCore GroupCommitter.#offset GroupCommitter.#writes LogReader.#fetched RecordReader
  Resident SimulatedFile SparseBytes LogNode.#reads Persistence.#ticket Proposer.#total Readers.#next
  SendWindow.#passedCost SendWindow.#passedCount Slabs.#used SparsePolicy SyncTimes WriteTimer
  Session.#answered Session.#sequence Session.#unanswered Sessions.#bytes UseOrder`;

test.serial(
  "the counts of a log return to their start, however a crowd of calls is broken off [slow]",
  async (t) => {
    using world = new World({
      seed: "counts",
      nodes: 2,
      async start(host, voters) {
        const log = await createFixedLeaderLog(host, { group: "g", voters, stateMachine: new Registers() });
        const session = await log.openSession();
        const calls = [
          (wait) => log.propose(put, wait),
          (wait) => session.propose(put, wait),
          (wait) => log.read("x", wait),
        ];
        return { host, log, session, calls };
      },
    });
    const settle = async () => {
      await world.runFor(20_000);
      for (const id of world.ids)
        await world.call(id, ({ calls }) => Promise.all(calls.map((call) => call())));
      await world.runFor(2_000);
      const nodes = world.ids.map((id) => world.node(id));
      const ports = nodes.flatMap(({ host }) => [
        host,
        host.clock,
        host.disk,
        host.transport,
        world.platter(host.id),
      ]);
      return countsOf(nodes, lasting, ports);
    };
    const before = await settle();
    let failed = 0;
    for (const isCut of [false, true]) {
      for (const id of world.ids)
        world.on(id, ({ host: { clock, random }, calls }) => {
          for (let i = 0; i < 400; i++) {
            const stop = new AbortController();
            pick(
              random,
              calls,
            )({ signal: stop.signal, timeoutMs: pick(random, [1, 5, 500]) }).catch(() => failed++);
            clock.wake(clock.now() + pick(random, [0, 3, 900]), () => stop.abort());
          }
        });
      await world.runFor(1);
      if (isCut) world.at(world.now + 1_000, world.partition(["n1"], ["n2"]));
      t.deepEqual(await settle(), before);
    }
    t.true(failed > 100);
  },
);
