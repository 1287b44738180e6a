import { createRaft } from "@coterie/raft";
import type { Suite } from "@coterie/simulation";
import { latestRules } from "../src/core/rules.ts";
import { Server } from "../src/node/server.ts";
import { DiskOverflow } from "../src/node/storage/disk-overflow.ts";
import { settingsOf } from "../src/options.ts";
import { Client, type Known, nothingKnown, queue, stream } from "./client.ts";

interface Call {
  readonly op: "publish" | "settle" | "leave";
  readonly text: string;
}

const probe: Call = { op: "publish", text: "probe" };

/** Worlds run one at a time, so this is the state of the current one. */
let known: Known = nothingKnown();
let usualClients: Map<Server, Promise<Client>> = new Map();
/** These clients never leave, so that the queue has a consumer in the end. */
let probeClients: Map<Server, Promise<Client>> = new Map();

/** The node's client. Connects a new one if the last has lost its connection. */
async function clientOf(server: Server, clients: Map<Server, Promise<Client>>): Promise<Client> {
  if (server.machine.state.rules < latestRules) throw new Error("the broker has no streams yet");
  const client = await clients.get(server)?.catch(() => undefined);
  if (client !== undefined && !client.isGone) return client;
  const entering = Client.enter(server, known);
  clients.set(server, entering);
  return entering;
}

/** Whether a member's copy of the queue is empty, without unacknowledged messages, and the stream's consumers are at its end. */
function isDone({ machine }: Server): boolean {
  const { queues } = machine.state.vhost("/");
  const [work, history] = [queues.get(queue), queues.get(stream)];
  if (work === undefined || history?.lastPosition !== work.lastPosition) return false;
  const isRead = [...history.consumers].every(({ cursor }) => cursor!.position > history.lastPosition);
  return isRead && work.size === 0 && work.unacked === 0;
}

/** At every node, clients publish, consume and disconnect. */
export const suite: Suite<Server, Call> = {
  name: "broker",
  nodes: [3, 5],
  async node(host, voters) {
    const log: Parameters<typeof settingsOf>[0]["log"] = (logHost, options) =>
      // The short timeout makes nodes propose entries with unknown outcomes again and again.
      createRaft(logHost, { ...options, snapshotEntries: 50, trailingEntries: 5, timeoutMs: 200 });
    // Segments of one byte: each message behind the first one becomes a segment.
    const overflow = (await DiskOverflow.open(host.disk, 1))!;
    const server = new Server(host, settingsOf({ log, voters }), overflow);
    await server.join();
    return server;
  },
  isChief: (server) => server.isLeader,
  livenessMs: 400_000,
  invariants: () => {
    known = nothingKnown();
    usualClients = new Map();
    probeClients = new Map();
    return [
      {
        name: "an acknowledged message is never delivered again, and an offset keeps its message",
        check: () => known.fault,
      },
    ];
  },
  converged: (servers) =>
    servers.every(isDone) && [...known.confirmed].every((text) => known.arrived.has(text)),
  workload: {
    draw: (random, { client, index }) => {
      const form = random.float();
      return { op: form < 0.75 ? "publish" : form < 0.95 ? "settle" : "leave", text: `${client}/${index}` };
    },
    async perform(server, { op, text }) {
      const client = await clientOf(server, text === probe.text ? probeClients : usualClients);
      // Some clients only publish, so that messages stay in the queue.
      if (op === "settle" || text === probe.text) client.consume();
      if (op === "publish") return client.publish(text);
      return op === "settle" ? client.settle() : client.leave();
    },
    probe,
  },
};
