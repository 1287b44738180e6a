import { OutsideLog } from "@coterie/log-engine/test/outside-log";
import { createQueues } from "@coterie/queue";
import { createTasks } from "@coterie/tasks";
import { defineObject } from "../../src/index.ts";
import { defineWorkflow } from "../../src/workflows/index.ts";
import { cluster, sleep } from "./world.ts";

export interface Scene {
  /** Without guilty code, the process is killed five times. */
  readonly guilty?: "job" | "step" | "alarm";
  /** The time from the start of the guilty code, or of an innocent step, to the crash. */
  readonly afterMs: number;
  readonly jobs?: number;
  readonly steps?: number;
  readonly stepMs?: number;
}

/** Runs long jobs, steps and alarms in a process that keeps crashing, until each of them has ended or is parked. */
export async function crashNextToOthers({ guilty, afterMs, jobs = 2, steps = 2, stepMs = 25_000 }: Scene) {
  const log = new OutsideLog();
  const ended = new Set<string>();
  let [crashes, add] = [0, undefined];
  const nodes = await cluster(
    async (host, own) => {
      const work = async (name: string, ms: number) => {
        const isKilled = !guilty && name === "step0" && crashes < 5;
        if (name === "bad" || isKilled)
          await sleep(host, afterMs).then(() => nodes.crash(host.id, () => crashes++));
        await sleep(host, ms);
        ended.add(name);
      };
      const tasks = createTasks(host, await createQueues(host, { log: log.on(own), voters: ["n1"] }));
      await tasks.work("job", ({ input }) => work(input, 25_000), { concurrency: 10 });
      add = (name: string) => tasks.add("job", name, { delayMs: 1_000 });
      return {
        step: defineWorkflow({
          recoveryMs: stepMs / 10,
          async run(run) {
            await run.sleep("begin", 1_000);
            await run.step("work", () => work(run.id, stepMs), { holdMsMax: 2 * stepMs });
          },
        }),
        alarm: defineObject({
          initial: 0,
          methods: { start: (object) => object.setAlarm({ afterMs: 1_000 }) },
          onAlarm: (object) => work(object.name, 25_000),
        }),
      };
    },
    { nodes: 1, logs: [log], options: { methodTimeoutMs: 30_000 } },
  );
  const start = (kind: string, name: string) =>
    kind === "job" ? nodes.ask("n1", () => add(name)) : nodes.call("n1", kind, name, "start");
  for (const [kind, count] of Object.entries({ job: jobs, step: steps, alarm: 2 }))
    for (let i = 0; i < count; i++) await start(kind, `${kind}${i}`);
  if (guilty) await start(guilty, "bad");
  const parked = () =>
    nodes.warnings.filter((text) => /is blocked\. Its|is parked, |failed permanently/.test(text));
  const total = jobs + steps + 2;
  const isOver = () => ended.size + parked().length >= total + (guilty ? 1 : 0);
  while (!isOver() && nodes.world.now < 3_600_000) await nodes.world.runFor(5_000);
  return { crashes, unfinished: total - ended.size, parked: parked().length };
}
