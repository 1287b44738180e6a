import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, createServer, connect as dial, type Socket } from "node:net";
import { join } from "node:path";
import type { ExecutionContext } from "ava";

const main = join(import.meta.dirname, "../src/main.ts");

/** Starts the server in its own process, which can be killed. */
export async function server(
  t: ExecutionContext,
  folder: string,
  port: number,
): Promise<{ port: number; child: ChildProcess }> {
  const child = spawn(process.execPath, ["--conditions=@coterie/source", main, String(port), folder], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  t.teardown(() => child.kill("SIGKILL"));
  const [line] = await Promise.race([once(child.stdout, "data"), once(child, "exit")]);
  if (child.exitCode !== null) throw new Error("The server has ended before it listened.");
  return { child, port: Number(/:(\d+)\//.exec(String(line))![1]) };
}

/** A proxy to the server that can be cut. The browsers' offline mode would keep WebSockets open. */
export async function connection(t: ExecutionContext, port: number) {
  const sockets = new Set<Socket>();
  let isCut = false;
  const proxy = createServer((socket) => {
    if (isCut) {
      socket.destroy();
      return;
    }
    const beyond = dial(port, "127.0.0.1");
    for (const [one, other] of [
      [socket, beyond],
      [beyond, socket],
    ] as const) {
      sockets.add(one);
      one.on("error", () => other.destroy());
      one.on("close", () => {
        sockets.delete(one);
        other.destroy();
      });
      one.pipe(other);
    }
  });
  proxy.listen(0, "127.0.0.1");
  await once(proxy, "listening");
  const cut = (): void => {
    isCut = true;
    for (const socket of sockets) socket.destroy();
  };
  t.teardown(() => {
    cut();
    proxy.close();
  });
  return {
    address: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}/`,
    cut,
    heal: () => {
      isCut = false;
    },
  };
}
