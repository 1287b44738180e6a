import { readdirSync, readFileSync } from "node:fs";
import { cpus } from "node:os";

/** Linux reports times in hundredths of a second. */
const tickMs = 10;

/** The CPU time of the whole machine since its start. */
export function busyMs(): number {
  return cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0);
}

/**
 * The CPU time of these processes and their descendants, with all threads. PostgreSQL and Redis do work in child processes.
 * This process counts without its descendants, which are the other contenders. Outside Linux, the whole machine counts.
 */
export function processorMs(pids: readonly number[]): number {
  if (process.platform !== "linux") return busyMs();
  const { user, system } = process.cpuUsage();
  const all = readdirSync("/proc").map(Number).filter(Number.isInteger).flatMap(usageOf);
  const treeMs = (pid: number): number =>
    all.reduce((sum, one) => sum + (one.pid === pid ? one.ms : one.parent === pid ? treeMs(one.pid) : 0), 0);
  return pids.reduce((sum, pid) => sum + (pid === process.pid ? (user + system) / 1_000 : treeMs(pid)), 0);
}

function usageOf(pid: number): { readonly pid: number; readonly parent: number; readonly ms: number }[] {
  try {
    // See proc_pid_stat(5). The program's name may contain spaces, and the four times include the children that have ended.
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1)!.split(" ").map(Number);
    return [
      { pid, parent: fields[1]!, ms: tickMs * fields.slice(11, 15).reduce((sum, ticks) => sum + ticks) },
    ];
  } catch {
    // The process has just ended.
    return [];
  }
}
