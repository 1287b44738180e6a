// Takes the place of the WebSocket. A client sends its token in the first frame, and the node answers as it does to an upgrade.

import type { Host, NodeId, Random } from "@coterie/host";
import { errorText } from "@coterie/node-kit";
import { AccessDeniedError, type Carrier, Link } from "@coterie/service-kit/internal/remote";
import { acceptSimulated, type SimulatedDialer } from "@coterie/service-kit/internal/testing";
import type { NodeGateway } from "../../src/gateway/node-gateway.ts";
import { hashOf } from "../../src/tokens/tokens.ts";

/** `gateway` returns undefined while the node starts. */
export function serveClients(host: Host, gateway: () => NodeGateway | undefined): void {
  acceptSimulated(host, (carrier, from) => {
    let isClosed = false;
    const admit = async (node: NodeGateway | undefined, token: string): Promise<void> => {
      if (node === undefined) throw new Error("The connection was refused.");
      const access = await node.admit(hashOf(token));
      if (isClosed) return;
      carrier.send(Buffer.from("101"));
      const ended = Promise.withResolvers<void>();
      void ended.promise.then(node.acceptRemote(withEnd(carrier, ended.resolve), access, from));
    };
    carrier.listen({
      frame: (frame) =>
        void admit(gateway(), Buffer.from(frame).toString()).catch((error: unknown) => {
          carrier.send(Buffer.from(`${error instanceof AccessDeniedError ? 401 : 503} ${errorText(error)}`));
          carrier.close();
        }),
      closed() {
        isClosed = true;
      },
    });
  });
}

function withEnd(carrier: Carrier, onEnd: () => void): Carrier {
  return {
    bufferedBytes: 0,
    send: (frame) => carrier.send(frame),
    pause: (isPaused) => carrier.pause(isPaused),
    listen: (listener) =>
      carrier.listen({
        frame: (frame) => listener.frame(frame),
        bytes: () => listener.bytes?.(),
        closed(reason) {
          onEnd();
          listener.closed(reason);
        },
      }),
    close() {
      onEnd();
      carrier.close();
    },
  };
}

/** A link that tries the nodes in turn. */
export function linkTo(
  nodes: () => readonly NodeId[],
  token: string,
  {
    host,
    dialer,
    random,
  }: { readonly host: Host; readonly dialer: SimulatedDialer; readonly random: Random },
): Link {
  let next = random.between(0, 59);
  const dial = (signal: AbortSignal): Promise<Carrier> =>
    new Promise((resolve, reject) => {
      const id = nodes()[next++ % nodes().length]!;
      const carrier = dialer.connect(id);
      signal.addEventListener("abort", () => carrier.close());
      carrier.listen({
        frame(frame) {
          const text = Buffer.from(frame).toString();
          if (text === "101") resolve(carrier);
          else reject(text.startsWith("401") ? new AccessDeniedError(text) : new Error(text));
        },
        closed: (reason) => reject(new Error(reason)),
      });
      carrier.send(Buffer.from(token));
    });
  return new Link({ clock: host.clock, random, dial });
}
