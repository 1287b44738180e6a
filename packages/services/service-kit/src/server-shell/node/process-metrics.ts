import { readdirSync, readFileSync } from "node:fs";
import type { MetricsText } from "@coterie/node-kit/internal";

const descriptions: Readonly<Record<string, string>> = {
  process_resident_memory_bytes: "Memory that the process occupies, in bytes.",
  process_cpu_seconds_total: "CPU time that the process has used, in seconds.",
  process_start_time_seconds: "When the process started, in seconds since 1970.",
  process_open_fds: "Number of open files and sockets.",
  process_max_fds: "The limit for open files and sockets.",
};

export function addProcessMetrics(text: MetricsText): void {
  for (const [name, value] of Object.entries(processMetrics())) text.add(name, value, descriptions[name]);
}

/** The metrics of this process, under the names that Prometheus' client libraries use. */
export function processMetrics(): Record<string, number> {
  const { user, system } = process.cpuUsage();
  const values: Record<string, number> = {
    process_resident_memory_bytes: process.memoryUsage.rss(),
    process_cpu_seconds_total: (user + system) / 1_000_000,
    process_start_time_seconds: performance.timeOrigin / 1_000,
  };
  try {
    const [, max] = /^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8")) ?? [];
    values.process_open_fds = readdirSync("/proc/self/fd").length;
    if (max !== undefined) values.process_max_fds = Number(max);
  } catch {
    // Only Linux has these files.
  }
  return values;
}
