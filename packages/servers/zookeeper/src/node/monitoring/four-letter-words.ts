import type { ClientConnection, Server } from "../server.ts";
import {
  isServing,
  modeOf,
  monitoredValues,
  nameOf,
  nodeCount,
  notServing,
  outstanding,
  portOf,
  resetConnections,
  resetServer,
  traceMask,
  version,
  watched,
  watchedBySession,
} from "./statistics.ts";

/** Words that work without a leader. */
const always = new Set(["ruok", "isro", "envi", "conf"]);

const hex = (value: bigint | number): string => `0x${BigInt.asUintN(64, BigInt(value)).toString(16)}`;

/** Returns the response to a four-letter word. */
export function answerWord(server: Server, word: string): string {
  const { words, readOnly } = server.settings;
  // Read-only clients use this word to find a server that accepts writes.
  const isAsked = readOnly && word === "isro";
  if (!words.includes("*") && !words.includes(word) && !isAsked)
    return `${word} is not executed because it is not in the whitelist.\n`;
  const answer = answers[word];
  if (answer === undefined) return "";
  if (!isServing(server) && !always.has(word)) return `${notServing}\n`;
  return answer(server);
}

/** The average latency, in Java's format for doubles. */
const averageOf = ({ latency }: Server): string => {
  const average = Math.round(latency.average * 10_000) / 10_000;
  return Number.isInteger(average) ? `${average}.0` : `${average}`;
};

function summary(server: Server): string {
  const { counters, connections, zxid, latency } = server;
  return [
    `Latency min/avg/max: ${Math.round(latency.min)}/${averageOf(server)}/${Math.round(latency.max)}`,
    `Received: ${counters.received}`,
    `Sent: ${counters.sent}`,
    `Connections: ${connections.size}`,
    `Outstanding: ${outstanding(server)}`,
    `Zxid: ${hex(zxid)}`,
    `Mode: ${modeOf(server)}`,
    `Node count: ${nodeCount(server)}`,
    "",
  ].join("\n");
}

const lineOf = ({ address, port, queued, received, sent }: ClientConnection): string =>
  ` /${address}:${port}[1](queued=${queued},recved=${received},sent=${sent}`;

function monitored(server: Server): string {
  const values = {
    version,
    server_state: modeOf(server),
    ...monitoredValues(server),
    avg_latency: averageOf(server),
  };
  return Object.entries(values)
    .map(([name, value]) => `zk_${name}\t${value}\n`)
    .join("");
}

const listed = (lines: Iterable<string>): string => [...lines].map((line) => `\t${line}\n`).join("");

function dump({ tree, sessions }: Server): string {
  const ids = [...sessions.keys()];
  const owners = [...tree.ephemerals].map(([id, paths]) => `${hex(id)}:\n${listed(paths)}`);
  return [
    `SessionTracker dump:\nSession Sets (${ids.length}):\n${listed(ids.map(hex))}`,
    `ephemeral nodes dump:\nSessions with Ephemerals (${owners.length}):\n${owners.join("")}`,
  ].join("");
}

const sessionOf = (watcher: unknown): string => hex((watcher as ClientConnection).session);

const answers: Readonly<Record<string, (server: Server) => string>> = {
  ruok: () => "imok",
  isro: ({ isReadOnly, status }) => (isReadOnly ? "ro" : status.leader === null ? "null" : "rw"),
  srvr: (server) => `Zookeeper version: ${version}\n${summary(server)}`,
  stat: (server) =>
    `Zookeeper version: ${version}\nClients:\n${[...server.connections].map((one) => `${lineOf(one)})\n`).join("")}\n${summary(server)}`,
  mntr: monitored,
  envi: () =>
    `Environment:\nzookeeper.version=${version}\nhost.name=localhost\njava.version=none\nnode.version=${process.versions.node}\n`,
  conf: ({ settings, address, secureAddress, sessionMs }) =>
    [
      `clientPort=${portOf(settings.plain ? address : undefined)}`,
      `secureClientPort=${portOf(secureAddress)}`,
      `tickTime=${settings.tickMs}`,
      `maxClientCnxns=${settings.connectionsPerAddressMax}`,
      `minSessionTimeout=${sessionMs.shortest}`,
      `maxSessionTimeout=${sessionMs.longest}`,
      "",
    ].join("\n"),
  cons: ({ connections }) =>
    [...connections]
      .map((one) => {
        const { session, timeoutMs, openedAt, lastOperation } = one;
        return `${lineOf(one)},sid=${hex(session)},lop=${nameOf(lastOperation)},est=${openedAt},to=${timeoutMs})\n`;
      })
      .join(""),
  wchs: (server) => {
    const { connections, paths, total } = watched(server);
    return `${connections} connections watching ${paths} paths\nTotal watches:${total}`;
  },
  wchp: ({ watches }) =>
    [...watches.all()].map(([path, all]) => `${path}\n${listed([...all].map(sessionOf))}`).join(""),
  wchc: (server) =>
    [...watchedBySession(server)].map(([session, all]) => `${hex(session)}\n${listed(all)}`).join(""),
  gtmk: () => `${traceMask}`,
  dump,
  dirs: () => "datadir_size: 0\nlogdir_size: 0\n",
  crst: (server) => {
    resetConnections(server);
    return "Connection stats reset.\n";
  },
  srst: (server) => {
    resetServer(server);
    return "Server stats reset.\n";
  },
};
