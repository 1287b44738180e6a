// The socket on which a node serves its machine. Any user can reach its address, so both ends prove with a key that they were told
// about it.
import { randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { after } from "./timers.ts";

type Address = { readonly path: string } | { readonly host: string; readonly port: number };

/** A connection carries either the calls of a client, or an HTTP request that the other process has received. */
export type Purpose = "calls" | "http";

/** What a process needs to connect. */
export interface Endpoint {
  readonly address: Address;
  readonly keys: Readonly<Record<Purpose | "node", string>>;
}

/** How long the other end may take to send its key. */
const greetingMs = 5_000;
const keyLength = 32;

const randomText = (): string => randomBytes(keyLength / 2).toString("hex");

/** An address that disappears with its process. */
function newAddress(): Address {
  if (process.platform === "linux") return { path: `\0coterie-local-${randomText()}` };
  if (process.platform === "win32") return { path: `\\\\.\\pipe\\coterie-${randomText()}` };
  return { host: "127.0.0.1", port: 0 };
}

/** Resolves with the name of the key that the other end sends, and leaves the socket paused. Otherwise destroys the socket. */
function keyOn<Name extends string>(
  socket: Socket,
  keys: Readonly<Record<Name, string>>,
): Promise<Name | undefined> {
  socket.on("error", () => {});
  const cancel = after(greetingMs, () => socket.destroy());
  let received: Buffer = Buffer.alloc(0);
  const matches = (name: Name): boolean =>
    received.length === keyLength && timingSafeEqual(received, Buffer.from(keys[name]));
  return new Promise<Name | undefined>((resolve) => {
    const onData = (chunk: Buffer): void => {
      received = Buffer.concat([received, chunk]);
      if (received.length < keyLength) return;
      socket.off("data", onData).pause();
      const name = (Object.keys(keys) as Name[]).find(matches);
      if (name === undefined) socket.destroy();
      resolve(name);
    };
    socket.on("data", onData).once("close", () => resolve(undefined));
  }).finally(cancel);
}

/** Listens without keeping the process running. Throws errors of the system. */
export async function listenLocally(
  accept: (socket: Socket, purpose: Purpose) => void,
): Promise<Endpoint & Disposable> {
  const [others, node] = [{ calls: randomText(), http: randomText() }, randomText()];
  const server = createServer({ noDelay: true }, async (socket) => {
    const purpose = await keyOn(socket.unref(), others);
    if (purpose === undefined) return;
    socket.write(node);
    accept(socket, purpose);
  }).unref();
  // If a connection cannot be accepted, for instance without a free file descriptor, the client tries again.
  server.on("error", () => {});
  const wanted = newAddress();
  // Exclusive, because the primary of `node:cluster` would otherwise own the socket.
  await once(server.listen({ ...wanted, exclusive: true }), "listening");
  const address = "path" in wanted ? wanted : { ...wanted, port: (server.address() as AddressInfo).port };
  return { address, keys: { ...others, node }, [Symbol.dispose]: () => void server.close() };
}

/** Resolves with a paused socket, which does not keep the process running; with undefined if the node does not answer. */
export async function connectLocally(
  { address, keys }: Endpoint,
  purpose: Purpose,
  signal?: AbortSignal,
): Promise<Socket | undefined> {
  if (signal?.aborted) return undefined;
  const socket = connect({ ...address, noDelay: true }).unref();
  const giveUp = (): void => void socket.destroy();
  signal?.addEventListener("abort", giveUp);
  const answered = keyOn(socket, { node: keys.node }).finally(() =>
    signal?.removeEventListener("abort", giveUp),
  );
  socket.write(keys[purpose]);
  return (await answered) && socket;
}
