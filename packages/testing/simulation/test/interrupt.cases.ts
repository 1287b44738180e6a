import test from "ava";
import { interruptCall, jsonCodec, World } from "../src/index.ts";

/** A node that asks the other node for a number. Each option is a mistake that a test should find. */
function startAsking(host, { isForgotten = true, isAbortable = true, keepsListener = false } = {}) {
  const channel = host.transport.open("numbers", jsonCodec());
  const waiting = new Map();
  let asked = 0;
  channel.receive((from, { id, answer }) => {
    if (answer === undefined) channel.send(from, { id, answer: id * 2 });
    else waiting.get(id)?.(answer);
  });
  return {
    waiting,
    async ask({ signal, timeoutMs }) {
      const id = ++asked;
      const ended = Promise.withResolvers();
      const fail = () => ended.reject(signal.reason ?? new Error("timeout"));
      const cancel = host.clock.wake(host.clock.now() + timeoutMs, fail);
      if (isAbortable) signal.addEventListener("abort", fail);
      waiting.set(id, ended.resolve);
      channel.send(host.id === "n1" ? "n2" : "n1", { id });
      try {
        const answer = await ended.promise;
        waiting.delete(id);
        return answer;
      } finally {
        cancel();
        if (isForgotten) waiting.delete(id);
        if (!keepsListener) signal.removeEventListener("abort", fail);
      }
    },
  };
}

function interrupted(mistake) {
  const world = new World({ seed: 1, nodes: 2, start: (host) => startAsking(host, mistake) });
  return interruptCall(world, {
    at: "n1",
    call: (node, wait) => node.ask(wait),
    left: (node) => node.waiting.size,
  });
}

test("a call that cleans up passes, whatever interrupts it", async (t) => {
  t.true((await interrupted({})) >= 3);
});

test("the error says what an interruption has left behind, and when it happened", async (t) => {
  await t.throwsAsync(interrupted({ isForgotten: false }), {
    message: /^abort after 0\.\d+ ms: the interrupted call left something behind/,
  });
  await t.throwsAsync(interrupted({ isAbortable: false }), { message: /did not end within 0 ms/ });
  await t.throwsAsync(interrupted({ keepsListener: true }), { message: /left 1 listeners on its signal/ });
});
