// Takes the place of a generated app's examples.ts, as a user's own code does. A trial calls the actions over IPC.
import { setTimeout as sleep } from "node:timers/promises";

export async function runExamples(host, stack): Promise<void> {
  let writer: Promise<unknown>;
  let isWriting = false;
  const actions = {
    add: (count = 1) =>
      Promise.all(Array.from({ length: count }, () => stack.counter.propose({ add: 1 }))).then(() => {}),
    total: () => stack.counter.read(null),
    status: () => stack.counter.status(),
    tag: (tag) => stack.tags.add(tag),
    tags: () => stack.tags.values(),
    propose: (value) => stack.choice.propose(value),
    isAcceptor: () => stack.choice.isAcceptor,
    transfer: (to, amount) => stack.bank.transfer(to, amount),
    balances: () => stack.bank.balances(),
    members: () => Object.fromEntries(stack.members.members().map(({ id, state }) => [id, state])),
    owners: () => Array.from({ length: 30 }, (_, key) => stack.ring.owner(`key ${key}`)),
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
