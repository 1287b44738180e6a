import { setTimeout as sleep } from "node:timers/promises";
import type { Behaviors } from "./behavior.ts";

export const schedules: Behaviors = {
  "a schedule goes on when another program schedules its job": {
    promised: true,
    async run({ tasks, allowed }) {
      const other = await (await allowed("queues:write")).tasks();
      let runs = 0;
      await tasks.work("job", () => void runs++);
      tasks.every("job", "* * * * * *");
      await tasks.storedSchedules();
      await other.every("job", "0 3 29 2 *").stored;
      const before = runs;
      for (let i = 0; i < 80 && runs < before + 4; i++) await sleep(100);
      return runs >= before + 4;
    },
  },
};
