// What a client needs for `status`, `ready`, `backup` and the other members of a handle that are about the nodes.

import { BusyError, sleepUntil, withoutContext } from "@coterie/node-kit";
import {
  type Call,
  type Caller,
  fieldsOf,
  flag,
  type Gateway,
  type Method,
  type Methods,
  optional,
  text,
  whole,
} from "@coterie/service-kit/internal/gateway";
import type { ClusterHandle, ClusterStatus, Decision, ReadyOptions, TransferOptions } from "../cluster.ts";
import { ClusterBackupError } from "../errors.ts";
import type { Measurements, NodeMeter } from "../metrics/node-meter.ts";
import type { MetricsHistoryOptions } from "../metrics-history.ts";
import { readableStatus } from "../problems/readable.ts";
import { demandBackup, localAccess } from "../tokens/token-keeper.ts";

/** A node as its client sees it. */
export interface View {
  readonly status: ClusterStatus;
  /** Only for clients on the node's machine. */
  readonly metrics: Readonly<Record<string, number>> | undefined;
  /** Like `metrics`. */
  readonly measurements?: Measurements | undefined;
  readonly isRemoved: boolean;
  /** Asks a client on the node's machine to finish its work, because the node leaves. */
  readonly mustFinish?: boolean;
}

/** The clients on a node's machine cannot use another node, so their work ends when the node leaves. */
export interface LocalWork {
  mustFinish: boolean;
  /** The connections whose clients will report the end of their work, and have not done so yet. */
  readonly unfinished: WeakSet<object>;
}

export interface Operated<Value> {
  readonly value: Value;
  readonly view: View;
}

export type SentDecision = Omit<Decision, "error"> & { readonly error: string | undefined };

/** The clients that watch a node get its view this often. */
const viewEveryMs = 1_000;
const decisionsMax = 100;
/** Counts against a client's rate. */
const viewCalls = 20;
const backupsMax = 2;
const name = text(200);

export function operatorMethods(
  gateway: Gateway,
  {
    cluster,
    ready,
    meter,
  }: { readonly cluster: ClusterHandle; readonly ready: ClusterHandle["ready"]; readonly meter: NodeMeter },
  local: LocalWork,
): Methods {
  const { clock } = gateway.host;
  const decisions: SentDecision[] = [];
  let decided = 0;
  let isRemoved = false;
  cluster.on("decision", ({ group, change, error }) => {
    decided++;
    if (decisions.push({ group, change, error: error?.message }) > decisionsMax) decisions.shift();
  });
  cluster.on("removed", () => {
    isRemoved = true;
  });
  const viewFor = (caller: Caller, status: ClusterStatus = cluster.status()): View => {
    caller.charge(viewCalls);
    if (caller.access !== localAccess)
      return { status: readableStatus(caller.access, status), metrics: undefined, isRemoved };
    return {
      status,
      metrics: cluster.metrics(),
      measurements: meter.measure(),
      isRemoved,
      mustFinish: local.mustFinish,
    };
  };
  let tick: Promise<ClusterStatus> | undefined;
  const nextStatus = async (): Promise<ClusterStatus> => {
    await sleepUntil(clock, clock.now() + viewEveryMs, gateway.closed);
    tick = undefined;
    return cluster.status();
  };
  /** How many decisions each connection knows. */
  const told = new WeakMap<Caller, number>();
  const operation = (right: "read" | "write", run: (argument: never, call: Call) => unknown): Method => ({
    async run(argument, call): Promise<Operated<unknown>> {
      call.caller.access.demand("cluster", right, "");
      return { value: await run(argument as never, call), view: viewFor(call.caller) };
    },
  });
  const waitOf = ({ signal, timeoutMs }: Call): ReadyOptions => ({ signal, timeoutMs });
  return {
    status: operation("read", () => null),
    watch: {
      isPoll: true,
      async run(isUnfinished: unknown, { caller }): Promise<Operated<readonly SentDecision[]>> {
        caller.access.demand("cluster", "read", "");
        if (isUnfinished === true && caller.access === localAccess) local.unfinished.add(caller);
        else local.unfinished.delete(caller);
        const known = told.get(caller);
        // The first answer on a connection comes at once, because this may be another node.
        if (known !== undefined) tick ??= withoutContext(nextStatus);
        const status = known === undefined ? undefined : await tick;
        told.set(caller, decided);
        const value = decisions.slice(Math.max(0, decisions.length - (decided - (known ?? decided))));
        return { value, view: viewFor(caller, status) };
      },
    },
    ready: operation("read", (sent, call) =>
      ready({ ...fieldsOf<ReadyOptions>("ready", sent, { allVoters: flag }), ...waitOf(call) }),
    ),
    reports: operation("read", async (ms, call) => [
      ...(await cluster.reports({
        signal: call.signal,
        timeoutMs: Math.min(whole("timeoutMs", ms), call.timeoutMs),
      })),
    ]),
    metricsHistory: operation("read", (sent, { caller }) => {
      // The history names all queues.
      caller.access.demand("queues", "read", "");
      const fields = { period: optional(name), queue: optional(text(1_000)) };
      return meter.history(
        fieldsOf<{ period?: string; queue?: string }>(
          "metricsHistory",
          sent,
          fields,
        ) as MetricsHistoryOptions,
      );
    }),
    remove: operation("write", (id, call) => cluster.remove(name("id", id), waitOf(call))),
    transfer: operation("write", (sent, call) => {
      const fields = { group: optional(name), to: optional(name) };
      return cluster.transferLeadership({
        ...fieldsOf<TransferOptions>("transfer", sent, fields),
        ...waitOf(call),
      });
    }),
    raiseVersion: operation("write", (_, call) => cluster.raiseVersion(waitOf(call))),
    ...backupMethods(cluster),
  };
}

/** The client asks for one chunk after another. A backup ends with its connection. */
function backupMethods(cluster: ClusterHandle): Methods {
  const open = new WeakMap<Caller, Map<number, AsyncIterator<Uint8Array>>>();
  const end = (backups: Map<number, AsyncIterator<Uint8Array>> | undefined, number: number): void => {
    backups
      ?.get(number)
      ?.return?.()
      .catch(() => {});
    backups?.delete(number);
  };
  const backupsOf = (caller: Caller): Map<number, AsyncIterator<Uint8Array>> => {
    if (!open.has(caller)) {
      const backups = new Map<number, AsyncIterator<Uint8Array>>();
      open.set(caller, backups);
      caller.closed.addEventListener("abort", () => {
        for (const number of backups.keys()) end(backups, number);
      });
    }
    return open.get(caller)!;
  };
  return {
    backup: {
      isPoll: true,
      async run(sent, { caller }): Promise<Uint8Array | null> {
        demandBackup(caller.access);
        const fields = { number: whole, isFirst: flag, timeoutMs: whole };
        const { number, isFirst, timeoutMs } = fieldsOf<{
          number: number;
          isFirst: boolean;
          timeoutMs: number;
        }>("backup", sent, fields);
        const backups = backupsOf(caller);
        if (isFirst) {
          end(backups, number);
          if (backups.size >= backupsMax)
            throw new BusyError(`This client already reads ${backupsMax} backups.`);
          backups.set(number, cluster.backup({ signal: caller.closed, timeoutMs })[Symbol.asyncIterator]());
        }
        const chunks = backups.get(number);
        if (chunks === undefined)
          throw new ClusterBackupError(
            "The backup is incomplete, because the client has lost its node. Take another backup.",
          );
        return (await chunks.next()).value ?? null;
      },
    },
    endBackup: { run: (number, { caller }) => end(open.get(caller), whole("number", number as number)) },
  };
}
