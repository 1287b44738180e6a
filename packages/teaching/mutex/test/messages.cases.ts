import type { NodeId } from "@coterie/host";
import test from "ava";
import { MaekawaCore } from "../src/core/maekawa-core.ts";
import type { MutexCore, MutexCoreOptions } from "../src/core/mutex-core.ts";
import { quorumOf } from "../src/core/quorum.ts";
import { RicartAgrawalaCore } from "../src/core/ricart-agrawala-core.ts";

const idsOf = (n: number): NodeId[] => Array.from({ length: n }, (_, i) => `n${String(i).padStart(3, "0")}`);

/** The messages of one acquisition without competition, including its release. */
function messagesOf(Core: new (options: MutexCoreOptions) => MutexCore, n: number): number {
  const nodes = idsOf(n);
  const cores = new Map(
    nodes.map((id) => [id, new Core({ id, nodes, process: 1, resendIntervalMs: 1_000 })] as const),
  );
  let inside = false;
  const carry = (): void => {
    for (let moved = true; moved;) {
      moved = false;
      for (const [from, core] of cores)
        for (const effect of core.drain()) {
          if (effect.type === "entered") inside = true;
          if (effect.type !== "send") continue;
          cores.get(effect.to)!.receive(from, effect.message, 0);
          moved = true;
        }
    }
  };
  const sent = (): number => [...cores.values()].reduce((sum, core) => sum + core.sent, 0);
  for (const core of cores.values()) core.advance(0);
  carry();
  const before = sent();
  const core = cores.get(nodes[0]!)!;
  core.enter(1);
  carry();
  if (!inside) throw new Error("did not enter");
  core.leave(2);
  carry();
  return sent() - before;
}

test("Ricart and Agrawala send 2(n - 1) messages per acquisition", (t) => {
  for (const n of [2, 3, 9, 16]) t.is(messagesOf(RicartAgrawalaCore, n), 2 * (n - 1));
});

test("Maekawa sends three messages to and from each other quorum member: 6(√n - 1) in a full square", (t) => {
  for (const side of [2, 3, 4, 5]) t.is(messagesOf(MaekawaCore, side ** 2), 6 * (side - 1));
});

test("any two quorums intersect, each node is in its own, and none is larger than 2√n", (t) => {
  for (let n = 1; n <= 20; n++) {
    const nodes = idsOf(n);
    const quorums = nodes.map((id) => quorumOf(id, nodes));
    for (const [i, one] of quorums.entries()) {
      t.true(one.includes(nodes[i]!) && one.length <= 2 * Math.ceil(Math.sqrt(n)));
      t.true(quorums.every((other) => other.some((id) => one.includes(id))));
    }
  }
});
