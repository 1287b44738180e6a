import { spawn } from "node:child_process";

/** Ends the ranks if their launcher dies. Dispose of it once they have ended. */
export interface Watchdog extends Disposable {
  /** Sets the ids of the processes that are running. */
  watch(pids: readonly number[]): void;
}

/** Each line of its input lists the running ranks. The input ends when the launcher dies. */
const program = `
const [directory, killAfterMs] = process.argv.slice(-2);
let pids = [];
const send = (signal) => {
  pids = pids.filter((pid) => {
    try { return process.kill(pid, signal); } catch { return false; }
  });
};
const lines = require("node:readline").createInterface({ input: process.stdin });
lines.on("line", (line) => (pids = JSON.parse(line)));
lines.on("close", async () => {
  send("SIGTERM");
  for (let ms = 0; pids.length > 0 && ms < Number(killAfterMs); ms += 50) {
    await require("node:timers/promises").setTimeout(50);
    send(0);
  }
  send("SIGKILL");
  require("node:fs").rmSync(directory, { recursive: true, force: true });
});`;

/** The watchdog is a separate process, because a rank that computes cannot notice the death of its launcher. */
export function startWatchdog(directory: string, killAfterMs: number): Watchdog {
  const child = spawn(process.execPath, ["-e", program, directory, String(killAfterMs)], {
    stdio: ["pipe", "ignore", "ignore"],
    env: { ...process.env, NODE_OPTIONS: "" },
  });
  // The ranks can run without a watchdog.
  child.on("error", () => {});
  child.stdin?.on("error", () => {});
  child.unref();
  return {
    watch: (pids) => void child.stdin?.write(`${JSON.stringify(pids)}\n`),
    [Symbol.dispose]: () => void child.kill("SIGKILL"),
  };
}
