import { randomBytes } from "node:crypto";
import type { AddressInfo } from "node:net";
import { isLoopback } from "@coterie/node-kit/web-server";
import { type Endpoint, RequestRefusedError, SettingsError } from "@coterie/server/internal";
import { Problem, wholeNumber } from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance } from "fastify";
import { NodeStartError } from "../../errors.ts";
import { createBareServer, listen, refuseUnknownRoutes } from "../../http/bare.ts";
import { forwardDocuments } from "../documents/forward.ts";
import { type Lab, processFaults } from "../lab.ts";
import { liveRoute } from "../page-server/live.ts";
import { pageRoutes } from "../page-server/routes.ts";
import type { Member } from "../supervisor/member.ts";
import { freePorts } from "../supervisor/ports.ts";
import { labTraceRoutes } from "../trace/lab-routes.ts";
import { forward } from "./forward.ts";
import { guard } from "./guard.ts";

const routes =
  "POST /lab/kill/NODE, /lab/pause/NODE, /lab/resume/NODE, /lab/restart/NODE, /lab/add, /lab/remove/NODE, /lab/cut/NODE[/OTHER], /lab/heal[/NODE[/OTHER]], /lab/slow/NODE/OTHER/MS, /lab/part[/NODE,NODE], /lab/rumor/NODE, /lab/load/on and off, /lab/bank/on and off; GET /live and /trace";

/** The text that `curl ADDRESS` prints. */
const hints = (
  origin: string,
): string => `Open ${origin} in a browser to see the cluster and inject faults. Or here:

  curl -X PUT -d hello ${origin}/kv/greeting    write a key, through a running node
  curl ${origin}/kv/greeting                    read it
  curl -X POST ${origin}/lab/kill/n1            kill a node
  curl -X POST ${origin}/lab/restart/n1         start it again

The routes are: ${routes}.
`;

interface NodesRoute {
  Params: { id?: string; other?: string; ms?: string; ids?: string };
}

const delayMsMax = 60_000;

/** Serves the laboratory's page, and the routes for fault injection. */
export function createLabServer(lab: Lab, token: string | undefined): FastifyInstance {
  const server = createBareServer();
  guard(server, token);
  refuseUnknownRoutes(server, routes);
  pageRoutes(server, { hints });
  liveRoute(server, () => lab.view());
  forward(server, ["/kv/*", "/entry"], () => lab.reachable());

  forwardDocuments(server, () => lab.reachable());
  labTraceRoutes(server, () => lab.members);

  const memberOf = (id: string | undefined): Member | undefined => {
    if (id === undefined) return undefined;
    const found = lab.members.find((member) => member.id === id);
    if (found) return found;
    const all = lab.members.map((member) => member.id).join(", ");
    throw new Problem(404, "UNKNOWN_NODE", `There is no node ${id.slice(0, 64)}. The nodes are ${all}.`);
  };
  const on = (
    path: string,
    act: (member: Member, other: Member | undefined, params: NodesRoute["Params"]) => unknown,
  ): void => {
    server.post<NodesRoute>(`/lab/${path}`, async ({ params }) => {
      try {
        await act(memberOf(params.id)!, memberOf(params.other), params);
      } catch (error) {
        if (error instanceof NodeStartError) throw new Problem(409, "NOT_STARTED", error.message);
        if (error instanceof SettingsError || error instanceof RequestRefusedError)
          throw new Problem(409, "NOT_CHANGED", error.message);
        throw error;
      }
      return { done: true };
    });
  };
  for (const how of processFaults) on(`${how}/:id`, (member) => lab.change(how, member));
  on("add", () => lab.add());
  on("remove/:id", (member) => lab.remove(member));
  on("cut/:id", (member) => lab.cut(member));
  on("cut/:id/:other", (member, other) => lab.cut(member, other));
  on("heal", () => lab.heal());
  on("heal/:id", (member) => lab.heal(member));
  on("heal/:id/:other", (member, other) => lab.heal(member, other));
  on("slow/:id/:other/:ms", (member, other, { ms }) =>
    lab.slow(member, other!, wholeNumber("The delay in milliseconds", ms!, [0, delayMsMax], "DELAY_INVALID")),
  );
  on("part", () => lab.part([]));
  on("part/:ids", (_, __, { ids }) => lab.part(ids!.split(",").map((id) => memberOf(id)!)));
  on("load/on", () => lab.load(true));
  on("load/off", () => lab.load(false));
  on("bank/on", () => lab.teller.on());
  on("bank/off", () => lab.teller.off());
  server.get("/lab/bank/steps", () => lab.teller.steps());
  return server;
}

export interface OpenLab extends AsyncDisposable {
  readonly origin: string;
  /** The address to open in a browser. It contains the token, if the server requires one. */
  readonly address: string;
}

/**
 * Serves the lab's page at the given endpoint. By default, listens on loopback, on `port` or, if `port` is in use, on a free
 * port. Throws `SettingsError`.
 */
export async function openLab(lab: Lab, asked: Endpoint | undefined, port: number): Promise<OpenLab> {
  const host = asked?.host ?? "127.0.0.1";
  const token = isLoopback(host) ? undefined : randomBytes(16).toString("base64url");
  const server = createLabServer(lab, token);
  if (asked === undefined)
    await server.listen({ host, port }).catch(async () => {
      const [free] = await freePorts(1, host);
      await server.listen({ host, port: free! });
    });
  else await listen(server, asked, "page");
  const { port: at } = server.server.address() as AddressInfo;
  const origin = `http://${host.includes(":") ? `[${host}]` : host}:${at}`;
  return {
    origin,
    address: token === undefined ? origin : `${origin}/?token=${token}`,
    [Symbol.asyncDispose]: () => server.close(),
  };
}
