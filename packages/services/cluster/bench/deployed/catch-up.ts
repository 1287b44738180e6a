import { rm } from "node:fs/promises";
import type { Checkout } from "./checkout.ts";
import { ask, startProcess } from "./coterie.ts";
import { kill, Processes } from "./processes.ts";

const patienceMs = 300_000;

export interface FilledNode extends AsyncDisposable {
  /** The milliseconds from the start of an empty node's process until it holds all keys, and has written one. */
  catchUpMs(): Promise<number>;
}

/** Starts one node with so many keys of 1 KB. In each round, another node joins it and leaves again. */
export async function fillNode(checkout: Checkout, keys: number, rounds: number): Promise<FilledNode> {
  await using stack = new AsyncDisposableStack();
  const processes = stack.use(new Processes());
  const ids = Array.from({ length: rounds + 1 }, (_, i) => `n${i}`);
  const [first, ...empty] = await processes.variablesOf(ids, 1);
  await ask(await startProcess(processes, checkout, first!), { do: "fill", keys }, patienceMs);
  const started = stack.move();
  return {
    async catchUpMs() {
      const variables = empty.pop()!;
      const began = performance.now();
      const node = await startProcess(processes, checkout, variables, patienceMs);
      await ask(node, { do: "catch up", keys }, patienceMs);
      const tookMs = performance.now() - began;
      await ask(node, { do: "leave" });
      await kill(node);
      await rm(variables.COTERIE_DATA!, { recursive: true });
      return tookMs;
    },
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}
