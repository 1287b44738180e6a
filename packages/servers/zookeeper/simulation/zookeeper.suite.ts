import type { Operation, Suite } from "@coterie/simulation";
import { createZab } from "@coterie/zab";
import { Server } from "../src/node/server.ts";
import { settingsOf } from "../src/options.ts";
import { Session } from "./session.ts";

interface Call {
  readonly op: "write" | "read";
  readonly client: number;
  readonly path: string;
  readonly value: string;
}

/** Worlds run one at a time, so these are the sessions of the current one. */
let sessions: Session[] = [];

function sessionOf({ client }: Call): Session {
  sessions[client] ??= new Session();
  return sessions[client];
}

/** Each acknowledged write must have its own version. */
function judge(history: readonly Operation<Call>[]): string | undefined {
  const written = new Set<string>();
  for (const { input, outcome, output } of history) {
    if (outcome !== "ok" || input.op !== "write") continue;
    const version = `version ${output} of ${input.path}`;
    if (written.has(version)) return `${version} was written twice`;
    written.add(version);
  }
  return undefined;
}

/**
 * Clients that move their sessions between servers, some of which lose the majority and become read-only. A session must never see
 * an earlier state than before, and its watches must fire before it can see the change.
 */
export const suite: Suite<Server, Call> = {
  name: "zookeeper",
  nodes: [3, 5],
  async node(host, voters) {
    const log: Parameters<typeof settingsOf>[0]["log"] = (logHost, options) =>
      createZab(logHost, {
        ...options,
        electionTimeoutMs: 300,
        heartbeatIntervalMs: 30,
        snapshotEntries: 50,
        trailingEntries: 5,
      });
    const server = new Server(host, settingsOf({ log, voters, tickMs: 500, readOnly: true, epochs: true }));
    await server.join();
    return server;
  },
  isChief: ({ status }) => status.leader === status.id,
  // A first write takes three commits, and the leader may be the node whose links stay bad.
  callTimeoutMs: 6_000,
  invariants: () => {
    sessions = [];
    return [
      {
        name: "a session never goes back, and watches fire first",
        check: () => sessions.find((session) => session?.fault !== undefined)?.fault,
      },
    ];
  },
  workload: {
    draw: (random, { client, index }) => ({
      op: random.between(1, 3) === 1 ? "write" : "read",
      client,
      path: `/${"abc"[random.between(0, 2)]}`,
      value: `${client}/${index}`,
    }),
    perform: (server, call) =>
      call.op === "write"
        ? sessionOf(call).write(server, call.path, call.value)
        : sessionOf(call).read(server, call.path),
    judge,
  },
};
