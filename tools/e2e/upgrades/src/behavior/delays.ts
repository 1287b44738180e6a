// Delays whose time has passed.
import { type Behaviors, codeOf } from "./behavior.ts";

export const delays: Behaviors = {
  "a negative delay means now": {
    promised: ["ok", "ok", 201, 0, "ok", "ok"],
    async run({ tasks, queues, http }) {
      const queue = await queues.open("notes");
      await queue.put(1);
      await tasks.work("poll", ({ attempt, postpone }) => (attempt === 1 ? postpone(-5) : "ok"));
      return [
        await codeOf(tasks.add("remind", 1, { delayMs: -5 })),
        await codeOf(tasks.reschedule(await tasks.add("remind", 2, { delayMs: 60_000 }), -5)),
        (await http("POST", "/jobs/remind?delayMs=-5", "3")).status,
        (await tasks.counts("remind")).delayed,
        await codeOf((await queue.get()).requeue({ delayMs: -5 })),
        await tasks.run("poll", null, { attemptsMax: 1 }).catch(() => "failed"),
      ];
    },
  },
};
