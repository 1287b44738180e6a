import test from "ava";
import { NoLeaderWarning } from "../../src/node/operator-warnings.ts";

test("a stopped member does not warn, even if it learns only afterwards that it no longer leads", (t) => {
  const waiting = new Set<() => void>();
  const clock = {
    now: () => 0,
    wake: (_: number, act: () => void) => {
      waiting.add(act);
      return () => waiting.delete(act);
    },
  };
  const warning = new NoLeaderWarning({ id: "a", clock, warn() {} } as never, "g", 100, () => ["a", "b"]);
  t.is(waiting.size, 1);
  warning.stop();
  warning.hasLeader(false);
  t.is(waiting.size, 0);
});
