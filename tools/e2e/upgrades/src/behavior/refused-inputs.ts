import { defineTask } from "@coterie/cluster";
import { type Behaviors, codeOf } from "./behavior.ts";

const validate = (value: unknown) => (value === "good" ? { value } : { issues: [{ message: "unknown" }] });
const input = { "~standard": { version: 1, vendor: "test", validate } } as const;

export const refusedInputs: Behaviors = {
  "a refused input uses up no rate": {
    promised: "ok",
    async run({ tasks }) {
      await tasks.work(defineTask("job", { input, rateMax: 1, rateWindowMs: 86_400_000 }), () => {});
      await tasks.add("job", "bad");
      return codeOf(tasks.run("job", "good", { timeoutMs: 4_000 }));
    },
  },
  "a refused input fails rather than expires": {
    promised: "failed",
    async run({ tasks }) {
      await tasks.work(defineTask("job", { input }), () => {});
      const id = await tasks.add("job", "bad", { ttlMs: 3_000 });
      await codeOf(tasks.result(id));
      return (await tasks.get(id))?.status;
    },
  },
};
