import type { RaftStatus } from "@coterie/raft";
import { whyNotReady } from "@coterie/service-kit/internal/node";
import type { Calls } from "../calls.ts";
import { EtcdError } from "../errors.ts";
import * as wire from "../gen/etcd.ts";
import { statusOf } from "../grpc/status.ts";
import type { Backend } from "../service/backend.ts";
import type { Members } from "../service/members.ts";

export interface HttpAnswer {
  readonly status: number;
  readonly type: string;
  readonly text: string;
}

/** Throws the reason if the check fails. */
type Check = () => unknown;

const readMs = 5_000;
const starting = "the server is starting";
const noVote = "the member has no vote until it has caught up";

/** etcd's health checks over HTTP. They need no login. */
export class Health {
  /** Whether clients can connect. */
  isStarted = false;
  successes = 0;
  failures = 0;
  readonly #backend: Backend;
  /** The checks below `/livez` and `/readyz`, by name. */
  readonly #checks: ReadonlyMap<string, Readonly<Record<string, Check>>>;

  constructor(backend: Backend, members: Pick<Members, "isLearner" | "awaitsVote">) {
    this.#backend = backend;
    const serializable_read = () => this.#read(true);
    const readyz = {
      data_corruption: () => {
        if (backend.shared.alarms.some(({ type }) => type === "CORRUPT"))
          throw new Error("alarm activated: CORRUPT");
      },
      serializable_read,
      linearizable_read: async () => {
        // The vote has a check of its own, which callers can exclude.
        const reason = await whyNotReady(backend.host, backend.api.log, undefined);
        if (reason !== undefined || !this.isStarted) throw new Error(reason ?? starting);
      },
      non_learner: () => {
        if (members.isLearner) throw new Error("not supported for learner");
        if (members.awaitsVote) throw new Error(noVote);
      },
    };
    this.#checks = new Map<string, Record<string, Check>>([
      ["livez", { serializable_read }],
      ["readyz", readyz],
    ]);
  }

  /** Returns undefined if the path is not that of a health check. */
  answer(path: string, query: URLSearchParams): Promise<HttpAnswer> | undefined {
    const excluded = query.getAll("exclude");
    if (path === "/health") return this.#health(excluded, query.get("serializable") === "true");
    const [, kind = "", only] = /^\/(\w+)(?:\/(\w+))?$/.exec(path) ?? [];
    const all = this.#checks.get(kind);
    if (all === undefined || (only !== undefined && !Object.hasOwn(all, only))) return undefined;
    const checks = Object.entries(all).filter(([name]) => (only ? name === only : !excluded.includes(name)));
    return runChecks(checks, query.has("verbose"));
  }

  async #health(excluded: readonly string[], isSerializable: boolean): Promise<HttpAnswer> {
    const alarm = this.#backend.shared.alarms.find(({ type }) => !excluded.includes(type));
    const { leader, lostDiskSeenBy }: Partial<RaftStatus> = this.#backend.api.status();
    let reason = "";
    if (alarm) reason = `ALARM ${alarm.type}`;
    else if (!isSerializable && leader === null) reason = "RAFT NO LEADER";
    else if (!isSerializable && lostDiskSeenBy) reason = noVote;
    else
      await this.#read(isSerializable).catch((error: Error) => {
        reason = `RANGE ERROR:${error.message}`;
      });
    if (reason === "") this.successes++;
    else this.failures++;
    const text = JSON.stringify({ health: String(reason === ""), reason });
    return { status: reason === "" ? 200 : 503, type: "application/json", text };
  }

  async #read(isSerializable: boolean): Promise<void> {
    const { api, host } = this.#backend;
    host.failed.throwIfAborted();
    if (!isSerializable && !this.isStarted) throw new Error(starting);
    const options = { timeoutMs: readMs, ...(isSerializable && { consistency: "stale" as const }) };
    await api.read({ revision: 0, if: [], do: [], else: [] }, options);
  }
}

async function runChecks(checks: readonly [string, Check][], isVerbose: boolean): Promise<HttpAnswer> {
  let [report, isHealthy] = ["", true];
  for (const [name, check] of checks)
    try {
      await check();
      report += `[+]${name} ok\n`;
    } catch (error) {
      report += `[-]${name} failed: ${(error as Error).message}\n`;
      isHealthy = false;
    }
  const text = isHealthy ? `${isVerbose ? report : ""}ok\n` : `${report}\n`;
  return { status: isHealthy ? 200 : 503, type: "text/plain; charset=utf-8", text };
}

const [serving, serviceUnknown] = [1, 3];

/** Adds gRPC's health service. As in etcd, it only says that the server is running. */
export function addGrpcHealth(calls: Calls): void {
  const { HealthRequest, HealthResponse } = wire;
  calls.unary("/grpc.health.v1.Health/Check", HealthRequest, HealthResponse, async ({ service }) => {
    if (service !== "") throw new EtcdError(statusOf("NotFound"), "unknown service", "");
    return { status: serving };
  });
  calls.stream("/grpc.health.v1.Health/Watch", HealthRequest, HealthResponse, async (stream) => {
    for await (const { service } of stream.requests) {
      await stream.write({ status: service === "" ? serving : serviceUnknown });
      break;
    }
    const { signal } = stream;
    if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve));
  });
}
