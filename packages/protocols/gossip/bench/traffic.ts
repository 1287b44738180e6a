import { connect, type Socket } from "node:net";

/** What has passed the proxies. */
export interface Traffic {
  bytes: number;
  connections: number;
  readonly open: Set<Socket>;
}

/** Connects a client with a member's port, and counts both directions. */
export function forward(client: Socket, port: number, traffic: Traffic): void {
  traffic.connections++;
  const member = connect({ port, host: "127.0.0.1", noDelay: true });
  for (const [from, to] of [
    [client, member],
    [member, client],
  ] as const) {
    traffic.open.add(from);
    from.on("data", ({ length }) => {
      traffic.bytes += length;
    });
    from.on("error", () => to.destroy()).on("close", () => traffic.open.delete(from));
    from.pipe(to);
  }
}
