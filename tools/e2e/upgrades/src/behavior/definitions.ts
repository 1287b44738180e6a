import { defineTask } from "@coterie/cluster";
import type { Behaviors } from "./behavior.ts";

export const definitions: Behaviors = {
  "an option stays while a running worker declares it": {
    promised: "2",
    async run({ tasks, queues }) {
      await tasks.work(defineTask("mail", { rateMax: 2 }), () => {});
      await tasks.run("mail", 1);
      await tasks.work(defineTask("mail"), () => {});
      return String((await queues.existing("mail").options()).rateMax);
    },
  },
};
