import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import type { ExecutionContext } from "ava";
import { WebSocket } from "ws";
import { z } from "zod";
import { type ConnectOptions, connectObjects } from "../../src/client/index.ts";
import { type GatewayOptions, RefusedError, serveObjects } from "../../src/gateway/index.ts";
import { defineObject, type Objects } from "../../src/index.ts";

export const definitions = {
  counter: defineObject({
    initial: { count: 0 },
    types: {} as { message: number | string },
    methods: {
      add({ state, broadcast }, amount: number) {
        for (let i = 0; i < amount; i++) broadcast(++state.count);
        return state.count;
      },
      count: ({ state }) => state.count,
      shout: ({ broadcast }, text: string) => broadcast(text),
      caller: ({ caller }) => caller,
      echo: (_, value: unknown) => value,
      fail(_, { isPublic }: { isPublic: boolean }): void {
        throw isPublic ? new RefusedError("Not today.") : new Error("The password is 1234.");
      },
    },
    browser: {
      add: z.string().transform(Number).or(z.int()),
      count: true,
      caller: true,
      echo: z.object({
        at: z.coerce.date().optional(),
        link: z
          .string()
          .transform((text) => new URL(text))
          .optional(),
        any: z.unknown().optional(),
        tree: z.json().optional(),
      }),
      fail: z.object({ isPublic: z.boolean() }),
    },
  }),
  hidden: defineObject({ initial: {}, methods: {} }),
};

/** A gateway on a loopback port, whose connections the test can cut. */
export async function served(
  t: ExecutionContext,
  objects: Objects<typeof definitions>,
  options?: Partial<GatewayOptions>,
) {
  const gateway = serveObjects(objects, { authorize: () => "write", ...options });
  const sockets = new Set<Socket>();
  const state = { isDown: false };
  const server = createServer((_, response) => response.writeHead(503).end());
  server.on("upgrade", (request, socket, head) => {
    if (state.isDown) return void socket.destroy();
    sockets.add(socket as Socket);
    gateway.upgrade(request, socket, head);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const cut = (isDown = false) => {
    state.isDown = isDown;
    for (const socket of sockets) socket.destroy();
  };
  t.teardown(async () => {
    await gateway[Symbol.asyncDispose]();
    cut();
    server.close();
  });
  return { gateway, sockets, state, cut, url: `ws://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

export function client(t: ExecutionContext, url: string | string[], options?: ConnectOptions) {
  const connected = connectObjects<typeof definitions>(url, options);
  t.teardown(() => connected.close());
  return connected;
}

/** A page that writes its messages by hand. */
export async function rawPage(t: ExecutionContext, url: string, origin?: string, host?: string) {
  const socket = new WebSocket(url, ["coterie.objects.2", "coterie.objects.1.check"], {
    ...(origin && { origin }),
    ...(host && { headers: { host } }),
  });
  // biome-ignore lint/suspicious/noExplicitAny: the tests look at any field.
  const received: any[] = [];
  socket.on("message", (data) => received.push(JSON.parse(String(data))));
  const closed = new Promise((resolve) => socket.on("close", resolve));
  t.teardown(() => socket.terminate());
  await once(socket, "open");
  const send = (message: unknown) => socket.send(JSON.stringify(message));
  const open = (channel: number, session = "0".repeat(32)) =>
    send({ kind: "open", channel, type: "counter", name: "a", token: "", session });
  const ofKind = (kind: string) => received.filter((message) => message.kind === kind);
  return { socket, closed, send, open, ofKind };
}
