import type { Operation, Suite } from "@coterie/simulation";
import { type Server, startServer } from "./server.ts";

interface Call {
  readonly op: "write" | "read";
  readonly word: string;
}

interface Found {
  readonly server: string;
  readonly words: readonly string[];
}

/** Checks that a server never loses a change that it has reported as stored, and that no word appears twice. */
function judge(history: readonly Operation<Call>[]): string | undefined {
  const answered = history.filter(({ outcome }) => outcome === "ok");
  for (const { input, output, invokedAt } of answered) {
    const { server, words } = output as Found;
    if (new Set(words).size < words.length) return `${server} holds a word twice: ${words.join(" ")}`;
    for (const earlier of answered) {
      const { server: at } = earlier.output as Found;
      if (earlier.input.op !== "write" || at !== server || earlier.completedAt! >= invokedAt) continue;
      if (!words.includes(earlier.input.word))
        return `${server} stored ${earlier.input.word}, and had lost it when a page came to ${input.op}`;
    }
  }
  return undefined;
}

/** Servers that share one document, and pages that visit them. */
export const suite: Suite<Server, Call> = {
  name: "crdt-sync",
  nodes: [1, 3],
  node: startServer,
  workload: {
    draw: (random, { client, index }) => ({
      op: random.float() < 0.6 ? "write" : "read",
      word: `${client}.${index}`,
    }),
    perform: async (server, { op, word }): Promise<Found> => ({
      server: server.id,
      words: await server.visit(op === "write" ? word : undefined),
    }),
    judge,
  },
};
