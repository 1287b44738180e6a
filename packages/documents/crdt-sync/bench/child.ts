import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";

export interface Child<Order> extends AsyncDisposable {
  ask<Answer>(order: Order): Promise<Answer>;
}

/** Runs a program of this folder in a new process, which answers orders. */
export function start<Order extends { do: string }>(
  program: string,
  args: readonly string[],
  orderMsMax = 600_000,
): Child<Order> {
  const execArgv = ["--conditions=@coterie/source", "--expose-gc", "--disable-warning=ExperimentalWarning"];
  const child = fork(join(import.meta.dirname, program), args, {
    execArgv,
    stdio: ["ignore", "ignore", "inherit", "ipc"],
  });
  const ended = new AbortController();
  const exit = once(child, "exit").finally(() => ended.abort());
  return {
    async ask(order) {
      child.send(order);
      const signal = AbortSignal.any([ended.signal, AbortSignal.timeout(orderMsMax)]);
      const [answer] = await once(child, "message", { signal }).catch(() => {
        throw new Error(`${program} has ended or timed out during "${order.do}"; check \`ulimit -n\``);
      });
      return answer;
    },
    async [Symbol.asyncDispose]() {
      child.kill("SIGKILL");
      await exit;
    },
  };
}
