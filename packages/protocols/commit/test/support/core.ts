import { CommitCore, type CommitCoreOptions } from "../../src/core/commit-core.ts";
import type { CommitEffect, MessageKind, Task } from "../../src/core/effects.ts";
import type { Message } from "../../src/gen/commit.ts";

export type Kind = MessageKind;

/** A core with one participant, `store`. */
export function newCore(id: string, options: Partial<CommitCoreOptions>, now: number = 0): CommitCore {
  return new CommitCore(
    {
      node: id,
      log: "log",
      createdAt: 0,
      acceptorsChangedAt: 0,
      upgradedAt: 0,
      hasCommitted: () => false,
      mayBeForgotten: () => false,
      firstSerial: 0,
      resendIntervalMs: 100,
      alone: new Set(["store"]),
      undelivered: [],
      promises: [],
      incarnation: 1,
      names: ["store"],
      shared: new Set(),
      sharedData: new Set(),
      rememberedMax: 4,
      heuristics: [],
      observe: () => {},
      termination: "coordinator",
      acceptors: [],
      voters: [],
      memberships: [],
      horizon: 0,
      membershipsMax: 10,
      ...options,
    },
    now,
  );
}

/** Lets a core know that the logs of the acceptors or voters are older than all transactions. */
export function hearAcceptors(core: CommitCore, acceptors: Iterable<string>): void {
  for (const from of acceptors) core.receive(from, message("", { $case: "decidesSince", value: 0 }), 0);
}

/** A core whose participant has recovered, without its first effects. */
export function node(
  id: string,
  { recovered = true, ...options }: Partial<CommitCoreOptions> & { readonly recovered?: boolean } = {},
): CommitCore {
  const core = newCore(id, options);
  hearAcceptors(core, options.acceptors ?? options.voters ?? []);
  if (recovered) core.participants.recovered("store", [], 0);
  core.drain();
  return core;
}

export function sent(effects: readonly CommitEffect[]): { to: string; kind: Kind }[] {
  return effects.flatMap((effect) =>
    effect.type === "send" ? [{ to: effect.to, kind: effect.message.kind! }] : [],
  );
}

export function tasks(effects: readonly CommitEffect[]): Task["type"][] {
  return effects.flatMap((effect) => (effect.type === "task" ? [effect.task.type] : []));
}

export const message = (transaction: string, kind: Kind): Message => ({
  transaction,
  participant: "store",
  kind,
});

/** The effects that wait for a write. */
export function afterWrites(effects: readonly CommitEffect[]): CommitEffect[] {
  return effects.flatMap((effect) => (effect.type === "persist" ? effect.whenDurable : []));
}
