import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import type { Socket } from "node:net";

/** Which of these processes has opened an accepted connection. On loopback, the address does not tell. It needs Linux. */
export function ownerOf(
  { remotePort = 0, localPort = 0 }: Socket,
  pids: ReadonlyMap<string, number>,
): string | undefined {
  if (pids.size === 0) return undefined;
  const hex = (port: number): string => port.toString(16).toUpperCase().padStart(4, "0");
  const line = new RegExp(`:${hex(remotePort)} \\w+:${hex(localPort)}(?: +\\S+){6} +(\\d+)`);
  const inode = line.exec(readFileSync("/proc/net/tcp", "latin1"))?.[1];
  for (const [node, pid] of pids)
    for (const descriptor of ifPresent(() => readdirSync(`/proc/${pid}/fd`)) ?? [])
      if (ifPresent(() => readlinkSync(`/proc/${pid}/fd/${descriptor}`)) === `socket:[${inode}]`) return node;
  return undefined;
}

/** A process may end, or close a descriptor, at any time. */
function ifPresent<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
