// Jobs, steps and alarms that share a process with the cause of its crashes.
import test from "ava";
import { crashNextToOthers } from "../support/suspects.ts";

for (const guilty of [undefined, "job", "step", "alarm"] as const)
  for (const afterMs of [0, 2_000, 20_000])
    for (const others of [{}, { jobs: guilty ? 1 : 3, steps: 4, stepMs: 300_000 }])
      test.serial(
        `only the cause is parked: ${guilty ?? "kills"} after ${afterMs} ms, ${JSON.stringify(others)}`,
        async (t) => {
          const { crashes, ...rest } = await crashNextToOthers({ guilty, afterMs, ...others });
          t.deepEqual(rest, { unfinished: 0, parked: guilty ? 1 : 0 });
          t.true(crashes >= 5 && crashes <= (guilty === "job" ? 10 : 7), `${crashes} crashes`);
        },
      );
