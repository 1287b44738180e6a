import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";

const replyMsMax = 120_000;

/** A program in any language that replies to each line of JSON with one line, and exits at the end of its input. */
export class LineProcess implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;
  readonly #closed: Promise<unknown>;

  constructor([program, ...args]: readonly string[]) {
    this.#child = spawn(program!, args, { stdio: ["pipe", "pipe", "inherit"] });
    // `ask` reports a process that has ended.
    this.#child.stdin!.on("error", () => {});
    this.#lines = createInterface({ input: this.#child.stdout! })[Symbol.asyncIterator]();
    this.#closed = new Promise((resolve) => this.#child.once("close", resolve));
  }

  get pid(): number {
    return this.#child.pid!;
  }

  async ask<Reply>(order: { readonly do: string; readonly [field: string]: unknown }): Promise<Reply> {
    this.#child.stdin!.write(`${JSON.stringify(order)}\n`);
    const timer = setTimeout(() => this.signal("SIGKILL"), replyMsMax);
    const { done, value } = await this.#lines.next();
    clearTimeout(timer);
    if (done) throw new Error(`${this.#child.spawnargs.join(" ")} did not reply to "${order.do}"`);
    return JSON.parse(value);
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.signal("SIGKILL");
    await this.#closed;
  }
}

/** The other end of a `LineProcess`, for Node.js. */
export async function serveLines<Order>(obey: (order: Order) => unknown): Promise<never> {
  for await (const line of createInterface({ input: process.stdin }))
    console.log(JSON.stringify((await obey(JSON.parse(line))) ?? null));
  process.exit();
}
