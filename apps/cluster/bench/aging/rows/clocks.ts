import * as clocks from "@coterie/clocks";
import { type Row, row, three, two } from "../row.ts";

export const rows: Readonly<Record<string, Row>> = {
  "clocks.lamport": row(1_000_000, () => {
    const [a, b] = two.map((id) => clocks.createLamportClock(id));
    return () => b!.receive(a!.tick());
  }),
  "clocks.hybrid": row(1_000_000, () => {
    const [a, b] = two.map(() => clocks.createHybridClock({ wall: Date.now }));
    return () => b!.receive(a!.now());
  }),
  "clocks.vector": row(120_000, () => {
    const all = three.map((id) => clocks.createVectorClock(id));
    return (at) => all[at % 3]!.receive(all[(at + 1) % 3]!.send());
  }),
  "clocks.matrix": row(48_000, () => {
    const all = three.map((id) => clocks.createMatrixClock(id, three));
    return (at) => all[at % 3]!.receive(all[(at + 1) % 3]!.send());
  }),
  "clocks.context": row(1_000_000, () => {
    const context = clocks.mutableCausalContext();
    // Each run of 64 events arrives in reverse order.
    return (at) => context.add("a", (at ^ 63) + 1);
  }),
  "clocks.siblings": row(120_000, () => {
    let set = clocks.dottedVersionVectorSet<number>();
    return (at) => (set = set.update(three[at % 3]!, at, set.join()));
  }),
  "clocks.intervalTree": row(120_000, () => {
    let clock = clocks.intervalTreeClock();
    return () => {
      const [left, right] = clock.fork();
      clock = left.event().join(right.event());
    };
  }),
  "clocks.stability": row(48_000, () => {
    const tracker = clocks.createStabilityTracker(three);
    return (at) => {
      tracker.join(`guest ${at}`, tracker.stable());
      tracker.observe(three[at % 3]!, clocks.versionVector({ a: at + 1 }));
      tracker.leave(`guest ${at - 3}`);
    };
  }),
  "clocks.delivery": row(600_000, () => {
    const [a, b] = two.map((id) => clocks.createCausalDelivery<number>(id));
    return (at) => [a!.broadcast(at), a!.broadcast(at)].reverse().map((message) => b!.receive(message));
  }),
};
