// The handler that task-threads.test.ts runs in worker threads.
import { spawn } from "node:child_process";
import { threadId } from "node:worker_threads";

export default async function handle(job) {
  const { input, attempt, progress, write, postpone } = job;
  if (input === "child") {
    const child = spawn(process.execPath, ["-e", "setTimeout(() => {}, 30_000)"], { signal: job.signal });
    progress(child.pid);
    await new Promise((resolve) => child.on("error", () => {}).on("close", resolve));
  }
  if (input === "deaf") for (progress(job.signal.aborted); ;);
  if (input === "declined") {
    const { NonRetryableError } = await import("@coterie/service-kit/internal");
    throw Object.assign(new NonRetryableError("No"), { name: "Declined", code: 402 });
  }
  if (input?.file) {
    await write(input.file);
    return { input, base64: input.file.toString("base64") };
  }
  if (input === "class") return { price: new (class Money {})() };
  if (input === "function") return [() => {}];
  if (input === "url") return new Map([["a", new URL("file:///")]]);
  if (input === "spin") for (progress("spinning"); ;);
  if (input === "exit" && attempt === 1) process.exit(3);
  if (input === "stray" && attempt === 1) await new Promise(() => setImmediate(() => null.stray));
  if (input === "postpone" && attempt === 1) postpone(20);
  if (input === "large") await write("x".repeat(100_000));
  if (input === "throw")
    throw Object.assign(new RangeError("Too wide", { cause: new Error("Inner") }), {
      code: "WIDE",
      status: 413,
    });
  if (input === "report") {
    for (let i = 1; i <= 100_000; i++) progress(i);
    for (const word of ["a", "b"]) await write(word);
  }
  return { threadId, attempt };
}
