import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { EtcdGroup, LineProcess, LinkProxy, Servers, withoutCircuitBreaker } from "@coterie/bench";
import { freePorts } from "@coterie/test-support";
import type { Orders, Settings } from "./member.ts";
import { firstSuccess, latencyMs, warmUp } from "./timing.ts";

export const ids = ["a", "b", "c"];

/** Three voters with encrypted links, behind their own proxy. A member's number is its place in `ids`. */
export interface System {
  readonly proxy: LinkProxy;
  /** Resolves with -1 if there is no leader. */
  leader(): Promise<number>;
  warmUp(at: number): Promise<unknown>;
  latencyMs(at: number, call: "read" | "write"): Promise<number>;
  firstWrite(at: number): Promise<unknown>;
  kill(member: number): void;
  /** Resolves once the member has written again. */
  restart(member: number): Promise<unknown>;
  /** Resolves with MiB/s. */
  transfer?(kind: "snapshot" | "stream", from: number, to: number, mebibytes: number): Promise<number>;
}

export async function startCoterie(stack: AsyncDisposableStack, checkout: string): Promise<System> {
  const proxy = stack.use(new LinkProxy());
  const { directory } = stack.use(await Servers.open());
  const secret = randomBytes(32).toString("hex");
  const ports = await freePorts(ids.length);
  const peers: Record<string, string> = {};
  for (const [n, id] of ids.entries()) peers[id] = `tcp://127.0.0.1:${await proxy.front(id, ports[n]!)}`;
  const program = [process.execPath, ...process.execArgv, join(import.meta.dirname, "member.ts")];
  const members: LineProcess[] = [];
  const ask = <Name extends keyof Orders>(n: number, name: Name, ...args: Parameters<Orders[Name]>) =>
    members[n]!.ask<Awaited<ReturnType<Orders[Name]>>>({ do: name, args });
  async function start(n: number): Promise<void> {
    const [id, listen] = [ids[n]!, `tcp://127.0.0.1:${ports[n]}`];
    const settings: Settings = { checkout, id, secret, directory: join(directory, id), listen, peers };
    members[n] = stack.use(new LineProcess([...program, JSON.stringify(settings)]));
    await proxy.identify(id, members[n].pid);
  }
  for (const n of ids.keys()) await start(n);
  for (const n of ids.keys()) await ask(n, "write");
  return {
    proxy,
    leader: async () => (await Promise.all(ids.map((_, n) => ask(n, "leads")))).indexOf(true),
    warmUp: (at) => ask(at, "warmUp"),
    latencyMs: (at, call) => ask(at, "latencyMs", call),
    firstWrite: (at) => ask(at, "firstWrite"),
    kill: (n) => members[n]!.signal("SIGKILL"),
    restart: (n) => start(n).then(() => ask(n, "write")),
    async transfer(kind, from, to, mebibytes) {
      await ask(from, "setPayload", mebibytes);
      if (kind === "stream") return ask(to, "receiveStream", mebibytes, ids[from]!);
      await ask(to, "close");
      await ask(from, "takeSnapshot");
      const rate = await ask(to, "receiveSnapshot", mebibytes);
      await ask(to, "write");
      return rate;
    },
  };
}

/** This process calls each server without delay. */
export async function startEtcd(stack: AsyncDisposableStack, etcd3: unknown): Promise<System> {
  const proxy = stack.use(new LinkProxy());
  const command = ["etcd", "--log-level", "error", "--peer-auto-tls"] as const;
  const group = stack.use(await EtcdGroup.start(withoutCircuitBreaker(etcd3), command, proxy));
  const value = randomBytes(100);
  const callsAt = (n: number) => ({
    write: () => group.client(n).put("key").value(value).exec(),
    read: () => group.client(n).get("key").buffer(),
  });
  return {
    proxy,
    leader: () => group.leader(),
    warmUp: (at) => warmUp(callsAt(at)),
    latencyMs: (at, call) => latencyMs(callsAt(at)[call]),
    firstWrite: (at) => firstSuccess(callsAt(at).write),
    kill: (n) => group.kill(n),
    restart: (n) => group.restart(n),
  };
}
