import type { Server } from "../../node/server.ts";
import { badRequest } from "../http-error.ts";
import { nodeName, ok, type Reply, type Request, type Route, splitAddress } from "../route.ts";

const unitDays: Readonly<Record<string, number>> = { days: 1, weeks: 7, months: 30, years: 365 };

const passed = (details: object = {}): Reply => ok({ status: "ok", ...details });
const failed = (reason: string, details: object = {}): Reply => ({
  status: 503,
  json: { status: "failed", reason, ...details },
});

export async function readiness(server: Server): Promise<Reply> {
  const reason = await server.whyNotReady();
  return reason === undefined ? passed() : failed(reason);
}

function alarms({ server }: Request): Reply {
  const alarms = [{ node: nodeName(server.id), resource: "disk" }];
  return server.isFull ? failed("The broker is full, and blocks publishers.", { alarms }) : passed();
}

function belowConnectionLimit({ server }: Request): Reply {
  return server.isCrowded ? failed("This node has reached its limit of connections.") : passed();
}

/** Fails if the cluster would lose its majority without this node. */
function quorumCritical({ server }: Request): Reply {
  const { voters } = server.members;
  if (voters.join() === server.id) return passed({ reason: "single node cluster" });
  const others = voters.filter((id) => id !== server.id && server.isVoting(id));
  if (server.leader !== null && 2 * others.length > voters.length) return passed();
  return failed("All queues would lose their majority if this node stopped.", { queues: [] });
}

function portListener({ listeners, params }: Request): Reply {
  if (!/^\d{1,5}$/.test(params.name)) badRequest("The port must be a number.");
  const port = Number(params.name);
  const ports = listeners.map(({ address }) => splitAddress(address).port);
  return ports.includes(port) ? passed({ port }) : failed("No active listener", { missing: port, ports });
}

function protocolListener({ listeners, params }: Request): Reply {
  const protocols = listeners.map(({ protocol }) => protocol);
  const normal = (name: string): string =>
    name
      .toLowerCase()
      .replace(/^(amqp|mqtt)[\d._-]+/, "$1")
      .replace(/^(amqp|mqtt)(s|\+tls|\/tls|\+ssl)$/, "$1/ssl");
  const missing = params.name.split(",").filter((name) => !protocols.includes(normal(name)));
  return missing.length === 0 ? passed({ protocols }) : failed("No active listener", { protocols, missing });
}

function certificateExpiration({ server, params }: Request): Reply {
  if (!/^\d+$/.test(params.name) || !Object.hasOwn(unitDays, params.kind))
    badRequest(`Give a number and one of ${Object.keys(unitDays).join(", ")}.`);
  const seconds = server.certificates.metrics().certificateExpiryTimestampSeconds;
  if (seconds === undefined) return passed();
  // The date as OpenSSL writes it.
  const [, day, month, year, time] = new Date(seconds * 1_000).toUTCString().split(" ");
  const validTo = `${month} ${day!.replace(/^0/, " ")} ${time} ${year} GMT`;
  const until = server.clock.wall() + Number(params.name) * unitDays[params.kind]! * 86_400_000;
  const expired = [{ node: nodeName(server.id), protocol: "amqp/ssl", certfile_expires_on: [validTo] }];
  return seconds * 1_000 > until ? passed() : failed("Certificates expiring", { expired });
}

const ready = ({ server }: Request): Promise<Reply> => readiness(server);

const checks: Readonly<Record<string, Route[2]>> = {
  "aliveness-test/:vhost": ready,
  "healthchecks/node": ready,
  "health/checks/virtual-hosts": ready,
  "health/checks/is-in-service": ready,
  "health/checks/metadata-store/initialized": ready,
  "health/checks/metadata-store/initialized/with-data": ready,
  "health/checks/ready-to-serve-clients": (request) =>
    request.server.isCrowded ? belowConnectionLimit(request) : ready(request),
  "health/checks/alarms": alarms,
  "health/checks/local-alarms": alarms,
  "health/checks/below-node-connection-limit": belowConnectionLimit,
  "health/checks/node-is-quorum-critical": quorumCritical,
  "health/checks/port-listener/:name": portListener,
  "health/checks/protocol-listener/:name": protocolListener,
  "health/checks/certificate-expiration/:name/:kind": certificateExpiration,
};

export const healthRoutes: readonly Route[] = Object.entries(checks).map(([path, check]) => [
  `GET ${path}`,
  "management",
  check,
]);
