import { parseArgs } from "node:util";
import { unexpandedVariable, unquote } from "@coterie/options";
import { refuseRepeatedFlags } from "@coterie/options/internal";

export const usage: string = `coterie-broker [--port 5672] [--address 127.0.0.1] [--data FOLDER] [--user NAME:PASSWORD]... [--vhost NAME]...
               [--management 15672|off] [--management-address 127.0.0.1] [--definitions FILE] [--mqtt PORT]
               [--message-bytes-max BYTES] [--http PORT] [--cert FILE --key FILE [--client-ca FILE]]
               [--id NAME --peers NAME=HOST:PORT,NAME=HOST:PORT,... [--secret-file FILE | --insecure]]
               [--listen-peers HOST:PORT] [--advertise HOST:PORT] [--user-file FILE] [--join] [--console PORT]
coterie-broker recover DIRECTORY [--accept-loss]
coterie-broker adopt DIRECTORY

Runs a message broker for RabbitMQ's clients. A single node needs only a data folder. In a cluster, start each node
with its own --id and the same --peers, the addresses that the nodes use among themselves. --secret-file encrypts the
links between nodes with a secret that they share. --insecure turns that off; use it only on a trusted network.

--user                a user; default: guest with the password guest, who can log in from this machine only
--user-file           a file with a line NAME:PASSWORD for each user, which keeps passwords out of the command line
--management          the port of RabbitMQ's HTTP API; default: 15672, or 15671 with --cert, unless that port is in use
--management-address  the address on which the HTTP API listens
--definitions         imports a definitions file in RabbitMQ's format at the start; if it has users, a new broker has no guest
--mqtt                serves MQTT clients on this port, usually 1883
--message-bytes-max   the largest message body, the same on all nodes; default: 16777216
--console             serves web pages, on this machine only, that show queues and messages, and move or purge them
--http                serves the same pages, and also /queues and /metrics
--insecure-console    keeps --console and --http although the broker has users; every user of the machine gets full access
--join                adds this node to the running cluster that --peers names, if its folder is empty
--cert --key          encrypt client connections (amqps) and the HTTP API; files in PEM
--client-ca           requires client certificates signed by this CA
--listen-peers        where this node listens for other nodes, such as 0.0.0.0:7100; default: its entry in --peers
--advertise           where other nodes reach this node; default: its entry in --peers`;

const options = {
  port: { type: "string", default: "5672" },
  address: { type: "string", default: "127.0.0.1" },
  data: { type: "string", default: "broker-data" },
  user: { type: "string", multiple: true },
  "user-file": { type: "string" },
  "secret-file": { type: "string" },
  vhost: { type: "string", multiple: true },
  management: { type: "string" },
  "management-address": { type: "string" },
  definitions: { type: "string" },
  mqtt: { type: "string" },
  "message-bytes-max": { type: "string" },
  http: { type: "string" },
  console: { type: "string" },
  "insecure-console": { type: "boolean", default: false },
  cert: { type: "string" },
  key: { type: "string" },
  "client-ca": { type: "string" },
  id: { type: "string", default: "default" },
  peers: { type: "string" },
  join: { type: "boolean", default: false },
  "listen-peers": { type: "string" },
  advertise: { type: "string" },
  insecure: { type: "boolean", default: false },
  help: { type: "boolean", short: "h" },
} as const;

/** The node's place in the cluster. Addresses are in the transport's form, `tcp://HOST:PORT`. */
interface Membership {
  readonly voters: readonly string[];
  readonly peers: Readonly<Record<string, string>>;
  readonly listen: string;
  /** Undefined if other nodes reach this node at `listen`. */
  readonly advertise: string | undefined;
}

export interface Flags extends Membership {
  readonly help: boolean;
  readonly id: string;
  readonly data: string;
  readonly insecure: boolean;
  readonly join: boolean;
  readonly port: number;
  readonly address: string;
  readonly users: Readonly<Record<string, string>>;
  /** Whether a flag names users. */
  readonly hasUsers: boolean;
  readonly userFile: string | undefined;
  readonly secretFile: string | undefined;
  readonly vhosts: readonly string[];
  /** `isRequired` is false if no flag asks for the HTTP API. */
  readonly management:
    | { readonly port: number; readonly address: string; readonly isRequired: boolean }
    | undefined;
  readonly definitions: string | undefined;
  readonly mqttPort: number | undefined;
  readonly httpPort: number | undefined;
  readonly consolePort: number | undefined;
  readonly insecureConsole: boolean;
  readonly messageBytesMax: number | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
  readonly clientCa: string | undefined;
}

/** Parses the command line. Throws an error that names the invalid flag. */
export function parseFlags(args: readonly string[]): Flags {
  const { values, tokens } = parseArgs({ args: [...args], options, tokens: true });
  refuseRepeatedFlags(tokens, values);
  const { id, data, address, insecure, definitions, cert, key, help = false, vhost: vhosts = ["/"] } = values;
  const { "user-file": userFile, "secret-file": secretFile, join } = values;
  if (insecure && secretFile !== undefined) throw new Error("Give --secret-file or --insecure, not both.");
  if (join && peersOf(values.peers ?? "").size < 2)
    throw new Error("--join needs --peers with this node and the nodes of the cluster.");
  if (values.peers !== undefined) checkPeers(values.peers);
  for (const name of vhosts) checkVhost(name);
  const size = values["message-bytes-max"];
  return {
    ...{ help, id, data, address, insecure, join, vhosts, definitions, cert, key },
    ...membershipOf(id, values.peers ?? "", values["listen-peers"], values.advertise),
    clientCa: values["client-ca"],
    port: portOf("--port", values.port),
    users: usersOf((values.user ?? []).map((text) => ["--user", text])),
    hasUsers: values.user !== undefined || userFile !== undefined,
    userFile,
    secretFile,
    management: managementOf(values.management, values["management-address"], cert !== undefined),
    mqttPort: values.mqtt === undefined ? undefined : portOf("--mqtt", values.mqtt),
    httpPort: values.http === undefined ? undefined : portOf("--http", values.http),
    consolePort: values.console === undefined ? undefined : portOf("--console", values.console),
    insecureConsole: values["insecure-console"],
    messageBytesMax: size === undefined ? undefined : messageBytesOf(size),
  };
}

/** Throws if the name or the password has a part that is hardly meant. The message contains neither. */
function checkUser(what: string, name: string, password: string): void {
  const flaws: readonly (readonly [boolean, string])[] = [
    [/^\s*#/.test(name), "has a name that begins with #. To disable a user, delete the entry."],
    [name !== name.trim(), "has white space around the name. Remove it."],
    [password !== password.trim(), "has white space around the password. Remove it."],
    [/\s#/.test(password), "ends with a comment, which would be part of the password. Remove it."],
    [
      /^["']/.test(name) || unquote(password) !== password,
      "has quotes, which would be part of the name or the password. Remove them.",
    ],
    [unexpandedVariable(password) === password, "has a variable as its password. Give the variable's value."],
    [
      /^(change|replace)[\W_]?(me|this)|^<.+>$|^password$/i.test(password),
      "has a placeholder as its password. Choose a password.",
    ],
    [(name + password).includes("\uFFFD"), "is not valid UTF-8. Convert it."],
  ];
  for (const [isSo, flaw] of flaws) if (isSo) throw new Error(`${what} ${flaw}`);
}

function checkVhost(name: string): void {
  if (name !== unquote(name) || name.includes(","))
    throw new Error(
      `--vhost <${name}> has a comma, quotes or white space around it. Repeat the flag for each name, or add this name through the HTTP API.`,
    );
}

function checkPeers(list: string): void {
  const count = list.split(",").filter((entry) => entry.trim() !== "").length;
  if (count === 0) throw new Error("--peers is empty. To run a single node, leave it out.");
  if (new Set(peersOf(list).values()).size < count)
    throw new Error("--peers repeats a name or an address. Each node needs its own.");
}

const allInterfaces = /^tcp:\/\/(0\.0\.0\.0|\*|\[::\]):/;

function membershipOf(id: string, list: string, listenAt?: string, advertiseAt?: string): Membership {
  const peers = peersOf(list);
  if (peers.size > 0 && !peers.has(id))
    throw new Error(`--peers must include this node, whose --id is ${id}.`);
  for (const [name, at] of peers)
    if (name !== id && allInterfaces.test(at))
      throw new Error(
        `--peers must give the address at which this node reaches ${name}, not ${at.slice(6)}.`,
      );
  const own = peers.get(id);
  const listen = listenAt === undefined ? (own ?? "tcp://127.0.0.1:*") : tcp("--listen-peers", listenAt);
  const reached = advertiseAt === undefined ? (own ?? listen) : tcp("--advertise", advertiseAt);
  if (allInterfaces.test(reached))
    throw new Error(
      `${reached.slice(6)} means all interfaces: set --advertise to the HOST:PORT at which other nodes reach ${id}.`,
    );
  return {
    voters: peers.size === 0 ? [id] : [...peers.keys()],
    peers: Object.fromEntries([...peers].filter(([name]) => name !== id)),
    listen,
    advertise: reached === listen ? undefined : reached,
  };
}

function tcp(name: string, text: string): string {
  if (!/^[^/]+:\d+$/.test(text)) throw new Error(`${name} must be HOST:PORT, not ${text}.`);
  return `tcp://${text}`;
}

function peersOf(text: string): ReadonlyMap<string, string> {
  const entries = text.split(",").filter((entry) => entry.trim() !== "");
  return new Map(
    entries.map((entry) => {
      const [, name, at] = /^([\w.-]+)=(.+:\d+)$/.exec(entry.trim()) ?? [];
      if (name === undefined || at === undefined)
        throw new Error(
          `--peers must be a comma-separated list of NAME=HOST:PORT, and ${JSON.stringify(entry)} is not.`,
        );
      return [name, `tcp://${at}`] as const;
    }),
  );
}

function managementOf(
  port: string | undefined,
  address: string | undefined,
  isSecure: boolean,
): Flags["management"] {
  if (port === "off") return undefined;
  return {
    port: portOf("--management", port ?? (isSecure ? "15671" : "15672")),
    address: address ?? "127.0.0.1",
    isRequired: port !== undefined || address !== undefined,
  };
}

function portOf(name: string, text: string): number {
  const port = Number(text);
  if (!Number.isInteger(port) || port < 0 || port > 65_535 || text.trim() === "")
    throw new Error(`${name} must be a port, not ${text}.`);
  return port;
}

function messageBytesOf(text: string): number {
  const bytes = Number(text);
  if (!Number.isInteger(bytes) || bytes < 1_024 || bytes > 536_870_912)
    throw new Error(`--message-bytes-max must be a number of bytes from 1024 to 536870912, not ${text}.`);
  return bytes;
}

/** Reads entries of the form NAME:PASSWORD. Errors name an entry by its `place`. */
export function usersOf(entries: readonly (readonly [place: string, text: string])[]): Flags["users"] {
  const users = new Map<string, string>();
  for (const [place, text] of entries) {
    const at = text.indexOf(":");
    if (at < 1 || at === text.length - 1) throw new Error(`${place} must be NAME:PASSWORD.`);
    const [name, password] = [text.slice(0, at), text.slice(at + 1)];
    checkUser(place, name, password);
    if (users.has(name)) throw new Error(`${place} repeats a user. Give each user once.`);
    users.set(name, password);
  }
  return Object.fromEntries(users);
}
