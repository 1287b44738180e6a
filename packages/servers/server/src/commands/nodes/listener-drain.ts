import type { Server, ServerResponse } from "node:http";
import { Server as NetServer } from "node:net";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";

/** How long the connections stay open after the last answer, and at most. */
const lingerMs = { quiet: 250, max: 1_000 };
const acceptMsMax = 100;

/**
 * Returns a function that closes the server and its node. `server.close()` would cut the connections that are between two
 * requests, and a caller whose next request is on its way could not know its outcome. So the answers end the connections.
 */
export function drainingClose(server: Server): (closeNode: () => unknown) => Promise<void> {
  let [accepted, usedAt, isClosing] = [0, Number.NEGATIVE_INFINITY, false];
  const open = new Set<ServerResponse>();
  const noteUse = (): void => {
    usedAt = performance.now();
  };
  server.on("connection", () => {
    accepted++;
    noteUse();
  });
  server.prependListener("request", (_, response: ServerResponse) => {
    if (isClosing) response.setHeader("connection", "close");
    open.add(response);
    response.once("finish", noteUse).once("close", () => open.delete(response));
  });
  /** Node.js takes a connection for idle while it still sends a complete answer. */
  const closeIdle = (): void => {
    if (![...open].some((response) => response.writableEnded)) server.closeIdleConnections();
  };
  return async (closeNode) => {
    const since = performance.now();
    isClosing = true;
    // The system resets the connections that wait to be accepted, and Node.js may accept only one in each turn.
    await nextTurn();
    for (let seen = -1; seen < accepted && performance.now() < since + acceptMsMax; await nextTurn())
      seen = accepted;
    let isEmpty = false;
    NetServer.prototype.close.call(server, () => {
      isEmpty = true;
    });
    const linger = async (): Promise<void> => {
      while (!isEmpty && performance.now() < Math.min(usedAt + lingerMs.quiet, since + lingerMs.max))
        await sleep(10);
      // Timers run before the sockets are read, so a request may have arrived unseen.
      await nextTurn();
    };
    try {
      // The node may take seconds to close. A proxy would get a refusal on each idle connection of its pool.
      await Promise.all([closeNode(), linger().then(closeIdle)]);
      await linger();
    } finally {
      server.close().closeAllConnections();
    }
  };
}
