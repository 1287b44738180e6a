import { fromLatin1, keysWithPrefix, toLatin1 } from "@coterie/store/internal/face";
import { type Calls, signalOf } from "../../calls.ts";
import * as errors from "../../etcd-errors.ts";
import * as wire from "../../gen/etcd.ts";
import type { Backend, Caller } from "../backend.ts";
import { keyValue } from "../kv/operations.ts";
import { WaitQueue } from "./wait-queue.ts";

const entryOf = ({ key, rev, lease }: wire.LeaderKey) => ({ key: toLatin1(key), created: rev, lease });

/** Adds the calls of etcd's service Election. The candidate with the oldest key is the leader, and its value is announced. */
export function addElections(calls: Calls, backend: Backend): void {
  const queueOf = (name: Uint8Array, caller: Caller) => new WaitQueue(backend, caller, toLatin1(name));

  calls.unary(
    "Election/Campaign",
    wire.CampaignRequest,
    wire.CampaignResponse,
    async ({ name, lease: given, value }, caller, call) => {
      const signal = signalOf(call);
      const queue = queueOf(name, caller);
      const entry = await queue.join(given, toLatin1(value));
      await queue.waitForTurn(entry, signal);
      const { key, created, lease, revision } = entry;
      return {
        header: backend.header(revision),
        leader: { name, key: fromLatin1(key), rev: created, lease },
      };
    },
  );
  calls.unary("Election/Proclaim", wire.ProclaimRequest, wire.Acknowledged, async (request, caller) => {
    const { leader, value } = request;
    if (leader === undefined) throw errors.leaderMissing();
    const revision = await queueOf(leader.name, caller).setValue(entryOf(leader), toLatin1(value));
    return { header: backend.header(revision) };
  });
  calls.unary("Election/Resign", wire.ResignRequest, wire.Acknowledged, async ({ leader }, caller) => {
    if (leader === undefined) throw errors.leaderMissing();
    const revision = await queueOf(leader.name, caller).leave(entryOf(leader));
    return { header: backend.header(revision) };
  });
  calls.unary("Election/Leader", wire.LeaderRequest, wire.LeaderResponse, async ({ name }, caller) => {
    const { entry, revision } = await queueOf(name, caller).first();
    if (entry === undefined) throw errors.noneElected();
    return { header: backend.header(revision), kv: keyValue(entry) };
  });

  /** Sends the leader and the leader's value whenever either changes. */
  const observe = async (
    name: Uint8Array,
    caller: Caller,
    write: (response: wire.LeaderResponse) => Promise<void> | undefined,
    signal: AbortSignal,
  ): Promise<void> => {
    const queue = queueOf(name, caller);
    const { api } = backend;
    const position = api.follow(keysWithPrefix(`${toLatin1(name)}/`), api.revision);
    let leader: string | undefined;
    let sent = 0;
    const send = (kv: wire.KeyValue): Promise<void> | undefined => {
      leader = toLatin1(kv.key);
      sent = kv.modRevision;
      return write({ header: backend.header(sent), kv });
    };
    const sendFirst = async (): Promise<void> => {
      const { entry } = await queue.first();
      leader = undefined;
      if (entry !== undefined) await send(keyValue(entry));
    };
    await sendFirst();
    while (!signal.aborted) {
      api.changes.check();
      const step = position.next();
      if (step === undefined) await api.changes.next([signal]);
      for (const change of step?.changes ?? []) {
        if (change.revision <= sent) continue;
        if (leader === undefined || (change.key === leader && change.version === 0)) await sendFirst();
        else if (change.key === leader) await send(keyValue(change));
      }
    }
  };
  calls.stream("Election/Observe", wire.LeaderRequest, wire.LeaderResponse, async (stream, caller) => {
    const { requests, write, signal } = stream;
    for await (const { name } of requests) return observe(name, caller, write, signal);
  });
}
