import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { setImmediate as turn } from "node:timers/promises";
import { recordsPerTurn } from "../payload.ts";
import { Countdown, type FarEnd, frames, type NearEnd } from "./contender.ts";

/** Plain TCP: length-prefixed frames, corked during a turn. The receiver only counts them. */
export async function farNet(): Promise<FarEnd> {
  const countdown = new Countdown();
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on(
      "data",
      frames(() => countdown.count(1)),
    );
    socket.on("error", () => undefined);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as { port: number };
  return { address: String(port), expect: (count, done) => countdown.expect(count, done) };
}

export async function nearNet(address: string): Promise<NearEnd> {
  const socket: Socket = connect({ port: Number(address), host: "127.0.0.1", noDelay: true });
  await once(socket, "connect");
  return {
    async send(bytes, count) {
      const body = Buffer.alloc(bytes);
      let left = count;
      while (left > 0) {
        let room = true;
        socket.cork();
        for (let i = 0; i < recordsPerTurn && left > 0; i++) {
          // A separate frame for each record, because its content is not known in advance.
          const frame = Buffer.allocUnsafe(4 + bytes);
          frame.writeUInt32LE(bytes, 0);
          frame.set(body, 4);
          room = socket.write(frame);
          left--;
        }
        socket.uncork();
        if (room) await turn();
        else await once(socket, "drain");
      }
    },
    async close() {
      socket.destroy();
    },
  };
}
