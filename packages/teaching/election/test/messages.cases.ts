import test from "ava";
import { type Algorithm, Lockstep } from "../simulation/lockstep.ts";
import { BullyCore } from "../src/core/bully-core.ts";
import { RingCore } from "../src/core/ring-core.ts";

/** The leader, the highest of n nodes, has failed and one node notices. Returns the messages until all follow the next one. */
function messagesOf(Core: Algorithm, n: number, noticedBy: number): number {
  const net = Lockstep.orphaned(Core, n, noticedBy);
  let messages = 0;
  net.onSent = ({ message }) => {
    if (message.kind?.$case !== "taken") messages++;
  };
  net.runUntilAllFollow(String.fromCharCode(97 + n - 2));
  return messages;
}

const sizes = [3, 5, 8, 16];

test("the Bully sends n messages at best and n(n - 1) at worst, including those to the failed leader", (t) => {
  for (const n of sizes) {
    // The next leader notices: it asks the node above it and announces itself to all others.
    t.is(messagesOf(BullyCore, n, n - 2), n);
    // The lowest id notices: each node asks all above it.
    t.is(messagesOf(BullyCore, n, 0), n * (n - 1));
  }
});

test("the ring of n sends 2n messages at best and 3n - 1 at worst, and each lap meets the failed leader once", (t) => {
  for (const n of sizes.map((size) => size - 1)) {
    t.is(messagesOf(RingCore, n + 1, n - 1), 2 * n + 2);
    // The node after the next leader notices: its id passes nearly all nodes before a higher one replaces it.
    t.is(messagesOf(RingCore, n + 1, 0), 3 * n - 1 + 2);
  }
});
