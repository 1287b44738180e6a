import { defaultPrefix } from "@coterie/objects/internal/remote";
import type { Access } from "@coterie/service-kit/internal/gateway";
import { type ApiAnswer, type ApiRequest, json, type Routes } from "@coterie/service-kit/internal/http-api";
import type { ClusterHandle } from "../../cluster.ts";
import type { Inspector } from "../../inspector.ts";
import { runStatuses } from "./openapi.ts";
import { idempotencyKey, malformed, numberOf } from "./values.ts";

/** The routes with which an operator finds and ends runs. */
export function runRoutes({ host }: ClusterHandle, inspector: () => Inspector, access: Access): Routes {
  const acting =
    (action: "cancel" | "end" | "resume") =>
    async (request: ApiRequest): Promise<ApiAnswer> => {
      const { name: type, moreNames, wait } = request;
      access.demand("objects", "write", type);
      const id = idempotencyKey(request) ?? `http ${host.clock.wall()} ${host.random.uint32()}`;
      const text = "An operator has cancelled the run.";
      return json(
        await inspector().act({ prefix: defaultPrefix, type, name: moreNames![0]!, action, id, text }, wait),
      );
    };
  return {
    "/workflows/{type}": {
      async GET(request) {
        const { name: type, query, wait } = request;
        access.demand("objects", "read", type);
        const statuses = runStatuses.filter((one) => one === (query.status ?? one));
        if (statuses.length === 0) throw malformed(`status must be one of ${runStatuses.join(", ")}.`);
        const page = { after: query.after, limit: numberOf(request, "limit") };
        const { runs, next } = await inspector().runs(
          { prefix: defaultPrefix, type, statuses, ...page },
          wait,
        );
        return json({
          runs: runs.map(({ name: id, status, startedAt, endedAt, error }) => ({
            id,
            status,
            startedAt,
            endedAt,
            error,
          })),
          next,
        });
      },
    },
    "/workflows/{type}/{run}/cancel": { POST: acting("cancel") },
    "/workflows/{type}/{run}/end": { POST: acting("end") },
    "/workflows/{type}/{run}/resume": { POST: acting("resume") },
  };
}
