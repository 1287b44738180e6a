// The list of problems.
import type { Behaviors } from "./behavior.ts";

export const problems: Behaviors = {
  "the list of problems has a queue that is almost full": {
    promised: ["full-queue"],
    async run({ queues, http }) {
      await (await queues.open("mail", { bytesMax: 100_000 })).put("x".repeat(90_000));
      const { attention } = (await (await http("GET", "/problems")).json()) as {
        attention: { kind: string }[];
      };
      return attention.map(({ kind }) => kind).filter((kind) => kind !== "disk");
    },
  },
};
