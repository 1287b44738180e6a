import { generateKeys, type Transport } from "@coterie/transport";
import test, { type ExecutionContext } from "ava";
import { text } from "../support/text.ts";
import { listenOnLoopback, until } from "../support/zmq.ts";

/** Returns the messages that the server has handled. */
function echo(server: Transport): string[] {
  const handled: string[] = [];
  const channel = server.open("text", text);
  channel.receive((from, message) => {
    handled.push(message);
    channel.send(from, message);
  });
  return handled;
}

function callerOf(t: ExecutionContext, client: Transport, server: Transport) {
  const answers: string[] = [];
  const channel = client.open("text", text);
  channel.receive((_, message) => answers.push(message));
  client.connect(server.id, server.address);
  const send = (message: string): boolean => channel.send(server.id, message);
  const call = (message: string): Promise<void> => {
    send(message);
    return until(t, () => answers.includes(message), `${message} is answered`);
  };
  return { send, call };
}

for (const isRevoked of [false, true])
  test.serial(
    `disconnect: a peer that sends again is ${isRevoked ? "refused without" : "heard with"} its key`,
    async (t) => {
      const [own, theirs] = [generateKeys(), generateKeys()];
      const peers = new Map([["a", theirs.publicKey]]);
      const server = await listenOnLoopback(t, "server", { security: { ...own, peers }, onRefused() {} });
      const security = { ...theirs, peers: new Map([["server", own.publicKey]]) };
      const handled = echo(server);
      const a = callerOf(t, await listenOnLoopback(t, "a", { security, onRefused() {} }), server);
      await a.call("before");
      if (isRevoked) peers.delete("a");
      server.disconnect("a");
      a.send("after");
      await until(t, () => handled.length > 1 || server.metrics().refusedKeys! > 0, "the server decides");
      t.deepEqual(handled, isRevoked ? ["before"] : ["before", "after"]);
    },
  );
