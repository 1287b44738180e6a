// Takes the place of a generated app's examples.ts, as a user's own code does. A trial calls the actions over IPC.
import { setTimeout as sleep } from "node:timers/promises";

export async function runExamples(host, stack, _logger, signal): Promise<void> {
  let writer: Promise<unknown>;
  let isWriting = false;
  let traffic: Promise<unknown>;
  const actions = {
    add: (count = 1) =>
      Promise.all(Array.from({ length: count }, () => stack.counter.propose({ add: 1 }))).then(() => {}),
    total: () => stack.counter.read(null),
    visits: () => stack.visits.read(null),
    status: () => stack.counter.status(),
    tag: (tag) => stack.tags.add(tag),
    tags: () => stack.tags.values(),
    propose: (value) => stack.choice.propose(value),
    isFounder: () => stack.choice.isFounder,
    transfer: (to, amount) => stack.bank.transfer(to, amount),
    balances: () => stack.bank.balances(),
    members: () => Object.fromEntries(stack.members.members().map(({ id, state }) => [id, state])),
    owners: () => Array.from({ length: 30 }, (_, key) => stack.ring.owner(`key ${key}`)),
    voters: () => stack.groups.all.map((group) => group.status().voters.toSorted().join()),
    /** Adds, tags and transfers one after the other until `stopTraffic`, which returns what was acknowledged and what has failed. */
    startTraffic() {
      isWriting = true;
      const done = { adds: 0, tags: [], transfers: 0, failed: { adds: 0, tags: 0, transfers: 0 } };
      const repeat = async (kind, pauseMs, call) => {
        for (; isWriting && !signal.aborted; await sleep(pauseMs))
          await call().catch(() => done.failed[kind]++);
      };
      const addTag = (tag) => stack.tags.add(tag).then(() => done.tags.push(tag));
      traffic = Promise.all([
        repeat("adds", 20, () => stack.counter.propose({ add: 1 }).then(() => done.adds++)),
        repeat("tags", 200, () => addTag(crypto.randomUUID())),
        stack.bank &&
          repeat("transfers", 100, () =>
            stack.bank.transfer("n2", 1, { from: "n1" }).then(() => done.transfers++),
          ),
      ]).then(() => done);
    },
    stopTraffic() {
      isWriting = false;
      return traffic;
    },
    crashAt(point) {
      host.reach = (reached) => reached === point && process.kill(process.pid, "SIGKILL");
    },
    /** Starts a write every few milliseconds, without waiting for the earlier ones, and without retries. */
    startWriting() {
      isWriting = true;
      writer = (async () => {
        const writes = [];
        for (; isWriting; await sleep(5))
          writes.push(stack.counter.propose({ add: 1 }).then(() => "ok", String));
        return Promise.all(writes);
      })();
    },
    stopWriting() {
      isWriting = false;
      return writer;
    },
  };
  process.on("message", async ({ call, action, args }) => {
    try {
      process.send({ call, result: await actions[action](...args) });
    } catch (error) {
      process.send({ call, error: String(error) });
    }
  });
  // The node must end by itself.
  process.channel.unref();
}
