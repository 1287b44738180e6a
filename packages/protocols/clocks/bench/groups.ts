// The clocks that keep a vector for each member. The baseline keeps plain objects, and computes nothing from them.
import { type Bench, opsPerSecond } from "@coterie/bench";
import { createMatrixClock, createStabilityTracker, matrixStamp, versionVector } from "@coterie/clocks";

export async function groups(bench: Bench): Promise<void> {
  for (const size of [10, 300]) {
    const ids = Array.from({ length: size }, (_, i) => `node-${i}`);
    const row = Object.fromEntries(ids.map((id, i) => [id, 40 + i]));
    const json = { owner: ids[0]!, rows: Object.fromEntries(ids.map((id) => [id, row])) };
    const [vector, stamp, text] = [versionVector(row), matrixStamp(json), JSON.stringify(json)];
    const sender = createMatrixClock(ids[0]!, ids, stamp);
    const receiver = createMatrixClock(ids[1]!, ids, stamp);
    const copy = (): unknown => ids.map(() => ({ ...row }));
    const parse = (): unknown => JSON.parse(text);
    const cases: Record<string, readonly [ours: () => unknown, baseline: () => unknown]> = {
      "create a stability tracker": [() => createStabilityTracker(ids, vector).stable(), copy],
      "restore a matrix clock": [() => createMatrixClock(ids[0]!, ids, stamp).stable(), parse],
      "send and receive a matrix": [() => receiver.receive(sender.send()), parse],
    };
    for (const [name, [ours, baseline]] of Object.entries(cases))
      await bench.compare({
        case: `${name}, ${size} members`,
        unit: "µs",
        better: "lower",
        ours: () => microsEach(ours),
        peers: { "plain objects": () => microsEach(baseline) },
      });
  }
}

function microsEach(work: () => unknown): number {
  const repeat = (n: number): void => {
    for (let i = 0; i < n; i++) work();
  };
  return 1e6 / opsPerSecond(repeat, 50);
}
